//! What the file system says about files without their content being read.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// File systems round the time of a change by at most this much.
const TIME_RESOLUTION: Duration = Duration::from_secs(1);

/// One version of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stamp {
    inode: u64,
    size: u64,
    /// The time of the last change of the content or the permissions. No program can set it.
    changed_at: Duration,
}

impl Stamp {
    /// The stamp of the file with this metadata.
    pub fn of(metadata: &Metadata) -> Self {
        let seconds = metadata.ctime().try_into().unwrap_or(0);
        let changed_at = Duration::new(seconds, metadata.ctime_nsec().try_into().unwrap_or(0));
        Self { inode: metadata.ino(), size: metadata.len(), changed_at }
    }

    /// Whether a change after `now` must give another stamp. Two changes in close succession can have the same time.
    pub fn is_distinct_from_later(&self, now: SystemTime) -> bool {
        now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().abs_diff(self.changed_at) > TIME_RESOLUTION
    }
}

/// The stamp of a file, or those of the visible files in a directory, by name. Links are followed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Stamps(BTreeMap<OsString, Result<Stamp, io::ErrorKind>>);

impl Stamps {
    /// Blocking.
    pub(super) fn read(path: &Path) -> Self {
        let stamp = |path: &Path| std::fs::metadata(path).map(|it| Stamp::of(&it)).map_err(|error| error.kind());
        let stamps = match std::fs::read_dir(path) {
            Ok(entries) => {
                let visible = entries.flatten().filter(|it| !it.file_name().as_encoded_bytes().starts_with(b"."));
                visible.map(|entry| (entry.file_name(), stamp(&entry.path()))).collect()
            }
            Err(error) if error.kind() == io::ErrorKind::NotADirectory => [(OsString::new(), stamp(path))].into(),
            Err(error) => [(OsString::new(), Err(error.kind()))].into(),
        };
        Self(stamps)
    }

    /// See [`Stamp::is_distinct_from_later`].
    pub(super) fn are_distinct_from_later(&self, now: SystemTime) -> bool {
        self.0.values().flatten().all(|stamp| stamp.is_distinct_from_later(now))
    }

    /// Whether a writer may still be at work: a file has gone, is empty, or was changed in place. Editors and Git remove
    /// a file before they write it again.
    pub(super) fn may_be_unfinished(&self, before: &Self) -> bool {
        let stamp = |all: &Self, name| all.0.get(name).copied()?.ok();
        before.0.keys().chain(self.0.keys()).any(|name| match (stamp(before, name), stamp(self, name)) {
            (old, new) if old == new => false,
            (old, Some(new)) => new.size == 0 || old.is_some_and(|old| old.inode == new.inode),
            (_, None) => true,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_or_replaced_file_counts_as_finished() {
        let directory = tempfile::tempdir().unwrap();
        let file = |name: &str| directory.path().join(name);
        let mut last = Stamps::read(directory.path());
        let mut is_unfinished_after = |change: &dyn Fn() -> io::Result<()>| {
            change().unwrap();
            let before = std::mem::replace(&mut last, Stamps::read(directory.path()));
            (before != last).then(|| last.may_be_unfinished(&before))
        };

        assert_eq!(is_unfinished_after(&|| std::fs::write(file("a"), "1")), Some(false));
        assert_eq!(is_unfinished_after(&|| std::fs::write(file(".next"), "22")), None);
        assert_eq!(is_unfinished_after(&|| std::fs::rename(file(".next"), file("a"))), Some(false));
        assert_eq!(is_unfinished_after(&|| std::fs::write(file("a"), "333")), Some(true));
        assert_eq!(is_unfinished_after(&|| std::fs::write(file("b"), "")), Some(true));
        assert_eq!(is_unfinished_after(&|| std::fs::remove_file(file("a"))), Some(true));
        assert!(!last.are_distinct_from_later(SystemTime::now() - TIME_RESOLUTION / 2));
        assert!(last.are_distinct_from_later(SystemTime::now() + 2 * TIME_RESOLUTION));
    }
}
