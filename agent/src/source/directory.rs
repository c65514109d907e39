//! Reads the files of the directory from disk.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use federation_crds::FILE_MAX;

use super::file::{TOO_LARGE, UNREADABLE_PREFIX};

/// Reads the files `*.yaml` and `*.yml` of a directory. A file that cannot be read has a marker for its content, so that
/// it is reported and keeps its objects while the other files apply.
pub fn scan(directory: &Path) -> Result<BTreeMap<String, Vec<u8>>, String> {
    let failed = |error: io::Error| format!("{} cannot be read: {error}", directory.display());

    let mut files = BTreeMap::new();
    for entry in std::fs::read_dir(directory).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let Ok(name) = entry.file_name().into_string() else { continue };
        if name.starts_with('.') || !(name.ends_with(".yaml") || name.ends_with(".yml")) {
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
