//! Writes a backup without destroying a file that it does not supersede.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use identity::files;

use crate::output::note;

/// Writes `content` to `path`. A file that is there is moved aside first, unless it is empty or `supersedes` accepts its content.
pub(crate) fn save(path: &Path, content: &[u8], supersedes: impl FnOnce(&[u8]) -> bool) -> Result<()> {
    let is_replaceable = match fs::read(path) {
        Ok(earlier) => earlier.is_empty() || supersedes(&earlier),
        Err(_) => !path.is_file(),
    };

    if !is_replaceable {
        let aside = free_name(path);
        fs::rename(path, &aside).with_context(|| format!("cannot move {} to {}", path.display(), aside.display()))?;
        note(&format!("{} was not an older version of this backup, and is now {}", path.display(), aside.display()));
    }

    Ok(files::write_private(path, content)?)
}

/// The first of `<path>.kept-1`, `<path>.kept-2`, … that does not exist.
fn free_name(path: &Path) -> PathBuf {
    let mut number = 1_u64;
    loop {
        let name = path.with_added_extension(format!("kept-{number}"));
        if name.symlink_metadata().is_err() {
            return name;
        }
        number += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_empty_or_superseded_file_is_lost() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("hub.backup");

        for content in ["", "a1", "a2", "b1", "c1"] {
            let is_same_history = |earlier: &[u8]| earlier.first() == content.as_bytes().first();
            save(&path, content.as_bytes(), is_same_history).unwrap();
        }

        let read = |name: &str| fs::read_to_string(directory.path().join(name)).unwrap();
        assert_eq!(["hub.backup", "hub.backup.kept-1", "hub.backup.kept-2"].map(read), ["c1", "a2", "b1"]);
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 3);
    }
}
