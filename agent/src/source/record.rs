//! The record of the files' last good texts, `state/manifests.json`, with which a broken file keeps its objects over a
//! restart.
//!
//! **Guarantee:** a change is recorded before it applies, unless it changes only the meshed pods of EndpointSlices. In a
//! large directory it goes into a file of updates. The main file has every change after a delay, as soon as a file has an
//! error, and at shutdown.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use discovery::write_delay;

use super::Files;
use super::updates::Updates;
use crate::state::{self, StateError};

/// How long a change waits at most for the main file.
const DELAY_MAX: Duration = Duration::from_secs(60);
/// The pause after a write that has failed.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The files as they were last in effect. Blocking.
pub(crate) fn restore(path: &Path) -> Result<Files, StateError> {
    match read_texts(path) {
        Err(StateError::Damaged { path, why }) => {
            tracing::error!(
                path = %path.display(),
                why,
                "the saved copy of the last good manifests is damaged; using only the manifest directory"
            );
            Ok(Files::with_damaged_record())
        }
        texts => Ok(Files::restore(texts?)),
    }
}

fn read_texts(path: &Path) -> Result<BTreeMap<String, String>, StateError> {
    let mut texts = state::read(path)?.unwrap_or_default();
    state::read::<Updates>(&updates_path(path))?.unwrap_or_default().apply(&mut texts);
    Ok(texts)
}

fn updates_path(main_file: &Path) -> PathBuf {
    main_file.with_file_name("manifest-updates.json")
}

/// The writer of the record.
pub(crate) struct Record {
    path: PathBuf,
    /// `None` if it is not known what the files have, as after a write that has failed.
    stored: Option<Stored>,
    /// When the main file has to be written, if it is behind.
    due: Option<Instant>,
}

/// What the record has.
struct Stored {
    in_main_file: Files,
    with_updates: Files,
}

impl Stored {
    fn without_updates(files: &Files) -> Self {
        Self { in_main_file: files.clone(), with_updates: files.clone() }
    }
}

impl Record {
    /// The main file at `path` has `files`, unless there are updates or its last write has failed.
    pub(crate) fn new(path: PathBuf, files: &Files) -> Self {
        let is_known = state::failures::below(&path).is_empty() && !updates_path(&path).exists();
        Self { path, stored: is_known.then(|| Stored::without_updates(files)), due: None }
    }

    /// When to call [`Self::update`], even if nothing changes.
    pub(crate) fn due(&self) -> Option<Instant> {
        self.due
    }

    /// Writes what is due. Blocking.
    pub(crate) fn update(&mut self, files: &Files, now: Instant) {
        let due = self.due.unwrap_or_else(|| now + write_delay(files.count()).min(DELAY_MAX));
        if now < due && self.record_without_main_file(files) {
            self.due = Some(due);
        } else {
            self.flush(files);
        }
    }

    /// Writes the updates, unless only endpoints have changed. Returns whether the main file is behind and may stay so.
    fn record_without_main_file(&mut self, files: &Files) -> bool {
        let Some(Stored { in_main_file, with_updates }) = &mut self.stored else { return false };
        if in_main_file.is_record_damaged || in_main_file == files || !files.has_only_valid_changes_since(in_main_file)
        {
            return false;
        }
        if files.has_only_other_endpoints_than(with_updates) {
            return true;
        }

        let Some(updates) = Updates::between(in_main_file, files) else { return false };
        *with_updates = files.clone();
        state::write(&updates_path(&self.path), &updates).is_ok()
    }

    /// Brings the main file up to date. Blocking.
    pub(crate) fn flush(&mut self, files: &Files) {
        // A damaged record stays, so that the next run knows as little as this one.
        let written = if files.is_record_damaged { Ok(()) } else { self.write_main_file(files) };

        // `state` reports later failures.
        if let (Err(error), Some(_)) = (&written, &self.stored) {
            tracing::warn!(error = error as &dyn std::error::Error, "failed to save the last good manifests");
        }
        self.stored = written.is_ok().then(|| Stored::without_updates(files));
        self.due = written.is_err().then(|| Instant::now() + RETRY_INTERVAL);
    }

    fn write_main_file(&self, files: &Files) -> Result<(), StateError> {
        let is_current = |stored: &Files| !stored.is_record_damaged && stored.digests() == files.digests();
        if !self.stored.as_ref().is_some_and(|stored| is_current(&stored.in_main_file)) {
            state::write(&self.path, &files.texts())?;
        }
        state::remove_local(&updates_path(&self.path))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::tests::scan_of;

    const SLICE: &str = "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, \
                         metadata: {name: web, annotations: {isthmus.dev/meshed: 'true', isthmus.dev/mtls: permissive}}, \
                         endpoints: [{addresses: [10.0.0.1]}]}";

    fn service(name: &str) -> String {
        format!("---\n{{apiVersion: v1, kind: Service, metadata: {{name: {name}}}, spec: {{ports: [{{port: 80}}]}}}}\n")
    }

    #[test]
    fn a_large_record_is_rewritten_only_after_a_delay_or_an_error() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("manifests.json");
        let many = String::from_iter((0..100).map(|number| service(&format!("s{number}"))));
        let mut files = Files::default();
        let mut record = Record::new(path.clone(), &files);
        let start = Instant::now();
        let mut is_in_main_file = |text: Option<&str>, elapsed: Duration| {
            let small = text.map(|text| ("small.yaml", text));
            files.handle_scan(scan_of(&Vec::from_iter(small.into_iter().chain([("many.yaml", many.as_str())]))));
            record.update(&files, start + elapsed);
            assert_eq!(restore(&path).unwrap().texts(), files.texts());
            state::read(&path).unwrap() == Some(files.texts())
        };
        let [one, two] = ["one", "two"].map(service);

        assert!(is_in_main_file(None, Duration::ZERO));
        assert!(!is_in_main_file(Some(&one), Duration::ZERO));
        assert!(is_in_main_file(None, Duration::ZERO), "nothing differs any more");

        assert!(!is_in_main_file(Some(&one), Duration::ZERO));
        assert!(is_in_main_file(Some(&one), DELAY_MAX));

        assert!(!is_in_main_file(None, DELAY_MAX));
        assert!(!is_in_main_file(Some(&two), DELAY_MAX));
        assert!(is_in_main_file(Some("kind: Nonsense"), DELAY_MAX), "0.6.0 needs the last good text");
    }

    #[test]
    fn an_update_does_not_count_after_an_earlier_release_has_recorded_its_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("manifests.json");
        let update = serde_json::json!({"files": {"a.yaml": {"replaces": null, "value": service("old")}}});
        std::fs::write(updates_path(&path), update.to_string()).unwrap();
        assert_eq!(read_texts(&path).unwrap()["a.yaml"], service("old"));

        let texts = BTreeMap::from([("a.yaml".to_owned(), service("new"))]);
        state::write(&path, &texts).unwrap();
        assert_eq!(read_texts(&path).unwrap(), texts);
    }

    #[test]
    fn only_endpoints_wait_to_be_recorded() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("manifests.json");
        let mut files = Files::default();
        let mut record = Record::new(path.clone(), &files);
        let start = Instant::now();
        let mut is_recorded = |text: &str, elapsed: Duration| {
            files.handle_scan(scan_of(&[("a.yaml", text)]));
            record.update(&files, start + elapsed);
            let is_recorded = restore(&path).unwrap().manifests() == files.manifests();
            assert_eq!(record.due().is_none(), is_recorded);
            is_recorded
        };
        let moved = SLICE.replace("10.0.0.1", "10.0.0.2");

        assert!(is_recorded(SLICE, Duration::ZERO));
        assert!(!is_recorded(&moved, Duration::ZERO));
        assert!(is_recorded(&moved, DELAY_MAX));

        assert!(!is_recorded(SLICE, DELAY_MAX));
        assert!(is_recorded("kind: Nonsense", DELAY_MAX), "now only the record has the slice");

        assert!(is_recorded(SLICE, DELAY_MAX));
        assert!(is_recorded(&SLICE.replace("permissive", "strict"), DELAY_MAX), "this removes access");

        for text in [SLICE, &moved] {
            assert!(is_recorded(&text.replace("'true'", "'false'"), DELAY_MAX), "an address identifies a client");
        }
    }
}
