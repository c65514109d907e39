//! Reads the files of the directory from disk.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use federation_crds::{FILE_MAX, is_manifest_name};
use file_changes::Stamp;

use super::file::{TOO_LARGE, UNREADABLE_PREFIX};

/// The content of each YAML and JSON file of a directory, or why the directory cannot be read. A file that cannot be read
/// has a marker for its content, so that it is reported and keeps its objects while the other files apply.
pub type Scan = Result<BTreeMap<String, Arc<Vec<u8>>>, String>;

/// Whether the directory and all of its files could be read.
pub(super) fn is_complete(scan: &Scan) -> bool {
    scan.as_ref().is_ok_and(|files| files.values().all(|content| !content.starts_with(UNREADABLE_PREFIX)))
}

/// Reads a directory again and again, but only the files that have changed.
pub(super) struct Scanner {
    directory: PathBuf,
    known: BTreeMap<String, KnownFile>,
}

struct KnownFile {
    /// `None` if it has to be read again in any case.
    stamp: Option<Stamp>,
    content: Arc<Vec<u8>>,
}

impl Scanner {
    pub(super) fn new(directory: PathBuf) -> Self {
        Self { directory, known: BTreeMap::new() }
    }

    /// Blocking.
    pub(super) fn scan(&mut self) -> Scan {
        let failed = |error: io::Error| format!("{} cannot be read: {error}", self.directory.display());
        let mut before = std::mem::take(&mut self.known);

        for entry in std::fs::read_dir(&self.directory).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let Ok(name) = entry.file_name().into_string() else { continue };
            if !is_manifest_name(&name) {
                continue;
            }

            let file = match read(&entry.path(), before.remove(&name)) {
                Ok(file) => file,
                // Removed since it was listed.
                Err(error) if error.kind() == io::ErrorKind::NotFound => None,
                Err(error) => {
                    let content = [UNREADABLE_PREFIX, error.to_string().as_bytes()].concat();
                    Some(KnownFile { stamp: None, content: Arc::new(content) })
                }
            };
            self.known.extend(file.map(|file| (name, file)));
        }
        Ok(self.known.iter().map(|(name, file)| (name.clone(), Arc::clone(&file.content))).collect())
    }
}

/// `None` if the path is not that of a regular file.
fn read(path: &Path, known: Option<KnownFile>) -> io::Result<Option<KnownFile>> {
    let now = SystemTime::now();
    let metadata = std::fs::metadata(path)?;
    if !metadata.is_file() {
        return Ok(None);
    }

    let stamp = Some(Stamp::of(&metadata)).filter(|stamp| stamp.is_distinct_from_later(now));
    if stamp.is_some() && known.as_ref().is_some_and(|known| known.stamp == stamp) {
        return Ok(known);
    }

    let content = if metadata.len() > FILE_MAX as u64 { TOO_LARGE.to_vec() } else { std::fs::read(path)? };
    // The same `Arc` is compared without reading it.
    let same = known.map(|known| known.content).filter(|known| **known == content);
    Ok(Some(KnownFile { stamp, content: same.unwrap_or_else(|| Arc::new(content)) }))
}

#[cfg(test)]
mod tests {
    #[test]
    fn json_and_capitals_are_read_but_no_hidden_file_or_backup() {
        let directory = tempfile::tempdir().unwrap();
        for name in ["a.yaml", "b.YML", "c.json", ".d.yaml", "e.yaml~", "yaml"] {
            std::fs::write(directory.path().join(name), "{}").unwrap();
        }

        let scan = super::Scanner::new(directory.path().to_owned()).scan();
        assert_eq!(Vec::from_iter(scan.unwrap().into_keys()), ["a.yaml", "b.YML", "c.json"]);
    }
}
