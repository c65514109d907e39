//! Reads the directories in which operators and `hubctl` put one small file for each entry.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

/// The entries of a directory.
pub(crate) struct Entries<K, V> {
    pub(crate) values: BTreeMap<K, V>,
    /// False if something could not be read, and is left out.
    pub(crate) is_complete: bool,
}

/// Calls `read` for each file. It returns `None` for a file that is no entry. A missing directory is empty. Blocking.
pub(crate) fn read_entries<K: Ord, V, E>(
    directory: &Path,
    read: impl Fn(&Path) -> Option<Result<(K, V), E>>,
) -> Entries<K, V> {
    let files = std::fs::read_dir(directory);
    let is_listed = files.as_ref().err().is_none_or(|error| error.kind() == io::ErrorKind::NotFound);
    let mut entries = Entries { values: BTreeMap::new(), is_complete: is_listed };

    for file in files.into_iter().flatten() {
        match file.map(|file| read(&file.path())) {
            Ok(None) => {}
            Ok(Some(Ok((key, value)))) => drop(entries.values.insert(key, value)),
            Ok(Some(Err(_))) | Err(_) => entries.is_complete = false,
        }
    }
    entries
}
