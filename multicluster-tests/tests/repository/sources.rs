//! The text files of the repository.

use std::path::{Path, PathBuf};

/// The root of the workspace.
pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().expect("the workspace")
}

/// Path and text of each file with one of these extensions. Build output, hidden files and released data are left out.
pub(crate) fn files(extensions: &[&str]) -> Vec<(PathBuf, String)> {
    let released = root().join("multicluster-tests/data/released");
    let (mut pending, mut found) = (vec![root()], Vec::new());
    while let Some(directory) = pending.pop() {
        for path in
            directory.read_dir().expect("a readable directory").map(|entry| entry.expect("a directory entry").path())
        {
            let name = path.file_name().expect("a file name").to_string_lossy();
            if name.starts_with('.') || name == "target" || name == "node_modules" {
                continue;
            }
            if path.is_dir() {
                pending.extend((directory != released).then_some(path));
            } else if path.extension().is_some_and(|extension| extensions.iter().any(|it| extension == *it)) {
                // One case is saved as UTF-16 on purpose.
                let text = String::from_utf8_lossy(&std::fs::read(&path).expect("a readable file")).into_owned();
                found.push((path, text));
            }
        }
    }
    found
}
