//! A file that an access log appends to.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::path::PathBuf;

/// Opens the file for each batch of lines, so that a rotated or deleted file is created again.
pub(crate) struct LogFile {
    path: PathBuf,
    /// Whether the last write failed. Only the first failure in a row is logged.
    is_failing: bool,
}

impl LogFile {
    pub(crate) fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), is_failing: false }
    }
}

impl Write for LogFile {
    fn write(&mut self, lines: &[u8]) -> io::Result<usize> {
        let file = OpenOptions::new().append(true).create(true).open(&self.path);
        let written = file.and_then(|mut file| file.write_all(lines));
        if let Some(error) = written.as_ref().err().filter(|_| !self.is_failing) {
            let (path, hint) =
                (self.path.display(), "mount a writable volume at the file's directory, or use /dev/stdout");
            tracing::warn!(%path, %error, hint, "cannot write the access log; its lines are dropped");
        }
        self.is_failing = written.is_err();
        written.map(|()| lines.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
