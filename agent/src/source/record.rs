//! The record of the files' last good texts, `state/manifests.json`, with which a broken file keeps its objects over a
//! restart.
//!
//! **Guarantee:** a change is recorded before it applies, unless it changes only the meshed pods of EndpointSlices. Those are
//! recorded after a delay, as soon as their file has an error, and at shutdown.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::Files;
use crate::state::{self, StateError};
use crate::work::write_delay;

/// How long endpoints wait at most.
const DELAY_MAX: Duration = Duration::from_secs(60);
/// The pause after a write that has failed.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The files as they were last in effect. Blocking.
pub(crate) fn restore(path: &Path) -> Result<Files, StateError> {
    match state::read(path) {
        Err(StateError::Damaged { path, why }) => {
            tracing::error!(
                path = %path.display(),
                why,
                "the saved copy of the last good manifests is damaged; using only the manifest directory"
            );
            Ok(Files::with_damaged_record())
        }
        texts => Ok(Files::restore(texts?.unwrap_or_default())),
    }
}

/// The writer of the record.
pub(crate) struct Record {
    path: PathBuf,
    /// What it has; `None` after a write that has failed.
    stored: Option<Files>,
    /// When it has to be written, if it is behind.
    due: Option<Instant>,
}

impl Record {
    /// The record at `path` has `files`, unless its last write has failed.
    pub(crate) fn new(path: PathBuf, files: &Files) -> Self {
        let stored = state::failures::below(&path).is_empty().then(|| files.clone());
        Self { path, stored, due: None }
    }

    /// When to call [`Self::update`], even if nothing changes.
    pub(crate) fn due(&self) -> Option<Instant> {
        self.due
    }

    /// Writes the record if that is due. Blocking.
    pub(crate) fn update(&mut self, files: &Files, now: Instant) {
        let may_wait = self.stored.as_ref().is_some_and(|stored| {
            !stored.is_record_damaged && stored != files && files.has_only_other_endpoints_than(stored)
        });
        if !may_wait || *self.due.get_or_insert(now + write_delay(files.count()).min(DELAY_MAX)) <= now {
            self.flush(files);
        }
    }

    /// Writes the record if it is behind. Blocking.
    pub(crate) fn flush(&mut self, files: &Files) {
        // A damaged record stays, so that the next run knows as little as this one.
        let is_current = |stored: &Files| !stored.is_record_damaged && stored.digests() == files.digests();
        let written = match files.is_record_damaged || self.stored.as_ref().is_some_and(is_current) {
            true => Ok(()),
            false => state::write(&self.path, &files.texts()),
        };

        // `state` reports later failures.
        if let (Err(error), Some(_)) = (&written, &self.stored) {
            tracing::warn!(error = error as &dyn std::error::Error, "failed to save the last good manifests");
        }
        self.stored = written.is_ok().then(|| files.clone());
        self.due = written.is_err().then(|| Instant::now() + RETRY_INTERVAL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::tests::scan_of;

    const SLICE: &str = "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, \
                         metadata: {name: web, annotations: {isthmus.dev/meshed: 'true', isthmus.dev/mtls: permissive}}, \
                         endpoints: [{addresses: [10.0.0.1]}]}";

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
