//! Reads the files of the directory from disk.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use federation_crds::{FILE_MAX, is_manifest_name};

use super::file::{TOO_LARGE, UNREADABLE_PREFIX};

/// Reads the YAML and JSON files of a directory. A file that cannot be read has a marker for its content, so that
/// it is reported and keeps its objects while the other files apply.
pub fn scan(directory: &Path) -> Result<BTreeMap<String, Vec<u8>>, String> {
    let failed = |error: io::Error| format!("{} cannot be read: {error}", directory.display());

    let mut files = BTreeMap::new();
    for entry in std::fs::read_dir(directory).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let Ok(name) = entry.file_name().into_string() else { continue };
        if !is_manifest_name(&name) {
            continue;
        }

        let content = match content(&entry.path()) {
            Ok(content) => content,
            // Removed since it was listed.
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => Some([UNREADABLE_PREFIX, error.to_string().as_bytes()].concat()),
        };
        files.extend(content.map(|content| (name, content)));
    }
    Ok(files)
}

/// `None` if the path is not that of a regular file.
fn content(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let metadata = std::fs::metadata(path)?;
    if !metadata.is_file() {
        return Ok(None);
    }

    if metadata.len() > FILE_MAX as u64 { Ok(Some(TOO_LARGE.to_vec())) } else { std::fs::read(path).map(Some) }
}

#[cfg(test)]
mod tests {
    #[test]
    fn json_and_capitals_are_read_but_no_hidden_file_or_backup() {
        let directory = tempfile::tempdir().unwrap();
        for name in ["a.yaml", "b.YML", "c.json", ".d.yaml", "e.yaml~", "yaml"] {
            std::fs::write(directory.path().join(name), "{}").unwrap();
        }

        assert_eq!(Vec::from_iter(super::scan(directory.path()).unwrap().into_keys()), ["a.yaml", "b.YML", "c.json"]);
    }
}
