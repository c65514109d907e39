//! A directory of the file system as a [`Volume`].

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use super::file_lock::wait_for_unlock;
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
        // After this wait, a lock error of redb means that another process was faster.
        if !wait_for_unlock(&path, telemetry::BIND_RETRY_TIMEOUT)? {
            return Err(StoreError::Locked);
        }
        if !path.exists() {
            // redb refuses a file whose creation was interrupted.
            let incomplete = path.with_extension("tmp");
            File::create(&incomplete)?;
            drop(RedbStore::open(&incomplete)?);
            fs::rename(&incomplete, &path)?;
        }
        let log = RedbStore::open(&path)?;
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
        let free = (1..u32::MAX).map(|n| path.with_extension(format!("set-aside-{n}"))).find(|path| !path.exists());
        fs::rename(&path, free.ok_or_else(|| io::Error::other("no free name to move a directory aside"))?)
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

struct Subdirectory(PathBuf);

impl Directory for Subdirectory {
    fn names(&self) -> io::Result<Vec<String>> {
        fs::read_dir(&self.0)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    fn read(&self, name: &str) -> io::Result<Vec<u8>> {
        fs::read(self.0.join(name))
    }

    fn write(&mut self, name: &str, content: &[u8]) -> io::Result<()> {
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
