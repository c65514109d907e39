//! A directory of the file system as a [`Volume`].

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::redb_store::RedbStore;
use super::sled_store::SledStore;
use super::store::{Store, StoreError};
use super::volume::{Directory, Jobs, LOG, ROWS, SNAPSHOTS, Volume};

/// The `data_dir` of a node.
pub(crate) struct DataDir(pub(crate) PathBuf);

impl Volume for DataDir {
    fn path(&self) -> &Path {
        &self.0
    }

    fn has_log(&self) -> bool {
        self.0.join(LOG).exists()
    }

    fn open_log(&self) -> Result<Box<dyn Store>, StoreError> {
        let path = self.0.join(LOG);
        if !path.exists() {
            // redb rejects a file whose creation was interrupted.
            let incomplete = path.with_extension("tmp");
            File::create(&incomplete)?;
            drop(RedbStore::open(&incomplete)?);
            fs::rename(&incomplete, &path)?;
        }
        let log = open_when_unlocked(&path, telemetry::BIND_RETRY_TIMEOUT)?;
        // redb syncs its file, but not the name of it.
        sync(&self.0)?;
        Ok(Box::new(log))
    }

    fn has_rows(&self) -> bool {
        self.0.join(ROWS).exists()
    }

    fn open_rows(&self) -> Result<Box<dyn Store>, StoreError> {
        Ok(Box::new(SledStore::open(&self.0.join(ROWS))?))
    }

    fn set_rows_aside(&self) -> io::Result<()> {
        let path = self.0.join(ROWS);
        // Keep the first copy and the latest one. The first may be the only remaining data if rebuilding fails, and
        // more than two copies could fill the disk.
        let [first, latest] = [1, 2].map(|number| path.with_extension(format!("set-aside-{number}")));
        if !first.exists() {
            return fs::rename(&path, first);
        }

        if latest.exists() {
            fs::remove_dir_all(&latest)?;
        }
        fs::rename(&path, latest)
    }

    fn open_snapshots(&self) -> io::Result<Box<dyn Directory>> {
        let path = self.0.join(SNAPSHOTS);
        fs::create_dir_all(&path)?;
        Ok(Box::new(Subdirectory(path)))
    }

    fn spawn_worker(&self, name: &str, mut jobs: Jobs) -> io::Result<()> {
        let work = move || {
            while let Some(job) = jobs.blocking_recv() {
                job();
            }
        };
        std::thread::Builder::new().name(name.to_owned()).spawn(work).map(drop)
    }
}

/// After `kill -9` the lock of the previous process lasts until its last thread has ended.
#[expect(clippy::disallowed_methods, reason = "the kernel does not notify when a lock is released")]
fn open_when_unlocked(path: &Path, timeout: Duration) -> Result<RedbStore, StoreError> {
    let deadline = Instant::now() + timeout;
    let mut opened = RedbStore::open(path);
    if matches!(opened, Err(StoreError::Locked)) {
        tracing::warn!(path = %path.display(), "another process still holds it; waiting for that process to exit");
    }
    while matches!(opened, Err(StoreError::Locked)) && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(20));
        opened = RedbStore::open(path);
    }
    opened
}

struct Subdirectory(PathBuf);

impl Directory for Subdirectory {
    fn names(&self) -> io::Result<Vec<String>> {
        fs::read_dir(&self.0)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    fn read(&self, name: &str) -> io::Result<Vec<u8>> {
        fs::read(self.0.join(name))
    }

    fn write(&mut self, name: &str, content: &[u8]) -> io::Result<()> {
        // Filling the disk even for a moment could end the log's engine.
        if !crate::disk::has_room(&self.0, content.len() as u64) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        fs::write(self.0.join(name), content)
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.0.join(from), self.0.join(to))
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        fs::remove_file(self.0.join(name))
    }

    fn sync_file(&mut self, name: &str) -> io::Result<()> {
        sync(&self.0.join(name))
    }

    fn sync_names(&mut self) -> io::Result<()> {
        sync(&self.0)
    }
}

fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lock_of_redb_is_waited_for_but_not_for_ever() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join(LOG);
        let holder = RedbStore::open(&path).unwrap();
        let waiting = std::thread::spawn({
            let path = path.clone();
            move || open_when_unlocked(&path, Duration::from_secs(60)).is_ok()
        });
        assert!(matches!(open_when_unlocked(&path, Duration::from_millis(100)), Err(StoreError::Locked)));
        drop(holder);
        assert!(waiting.join().unwrap());
    }
}
