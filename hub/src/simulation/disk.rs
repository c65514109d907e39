//! A simulated machine: its disk, its wall clock, and the life of the process on it.

use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use redb::{BackendError, StorageBackend};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::dice::Dice;
use super::files::{BlockFile, Folder, Rows, WholeFile};
use crate::environment::Environment;
use crate::storage::{Directory, Durability, Jobs, Pair, RedbStore, Store, StoreError, Volume, WriteBatch};

/// What outlives a process.
#[derive(Debug, Default)]
pub(super) struct Host {
    log: BlockFile,
    pub(super) snapshots: Folder,
    rows: Option<Rows>,
    /// The power fails at the write or sync that finds this at zero.
    pub(super) writes_until_power_cut: Option<u64>,
    /// The most milliseconds that a job of storage takes.
    pub(super) latency_ms: u64,
    /// Added for jobs on snapshots.
    pub(super) snapshot_latency_ms: u64,
    pub(super) full: bool,
    /// There is space for entries, but not for a snapshot.
    pub(super) nearly_full: bool,
    pub(super) clock_offset_ms: u64,
}

/// One process on a host; clones are the same process. Once it has ended, nothing that it does has an effect.
#[derive(Debug, Clone)]
pub(super) struct Process {
    host: Arc<Mutex<Host>>,
    pub(super) ended: CancellationToken,
    dice: Dice,
    booted: Instant,
}

impl Process {
    /// On a new host.
    pub(super) fn new(dice: Dice) -> Self {
        Self { host: Arc::default(), ended: CancellationToken::new(), dice, booted: Instant::now() }
    }

    /// The next process on the same host.
    pub(super) fn successor(&self) -> Self {
        Self { ended: CancellationToken::new(), ..self.clone() }
    }

    pub(super) fn host(&self) -> MutexGuard<'_, Host> {
        self.host.lock()
    }

    /// The kernel keeps what was written; sled had some of it in buffers of its own.
    pub(super) fn kill(&self) {
        self.ended.cancel();
        self.host().rows.iter_mut().for_each(|rows| rows.crash(&self.dice));
    }

    pub(super) fn cut_power(&self) {
        self.kill();
        let mut host = self.host();
        host.writes_until_power_cut = None;
        host.log.cut_power(&self.dice.fork());
        host.snapshots.cut_power(&self.dice);
    }

    fn reading(&self) -> io::Result<MutexGuard<'_, Host>> {
        if self.ended.is_cancelled() { Err(io::Error::other("the process has ended")) } else { Ok(self.host()) }
    }

    fn writing(&self) -> io::Result<MutexGuard<'_, Host>> {
        let left = self.reading()?.writes_until_power_cut;
        match left {
            Some(0) => self.cut_power(),
            left => self.host().writes_until_power_cut = left.map(|left| left - 1),
        }
        self.reading()
    }
}

impl Environment for Process {
    fn now_ms(&self) -> u64 {
        1_800_000_000_000 + crate::timing::millis(self.booted.elapsed()) + self.host().clock_offset_ms
    }

    fn random(&self) -> u128 {
        self.dice.number(0..u64::MAX).into()
    }

    fn disk_full(&self) -> Option<String> {
        self.host().full.then(|| "the disk is full".to_owned())
    }
}

impl Volume for Process {
    fn path(&self) -> &Path {
        Path::new("simulated")
    }

    fn has_log(&self) -> bool {
        !self.host().log.cached.is_empty()
    }

    fn open_log(&self) -> Result<Box<dyn Store>, StoreError> {
        if !self.has_log() {
            // As in a data directory, a new log appears whole or not at all.
            self.host().writes_until_power_cut = None;
        }
        Ok(Box::new(RedbStore::open_with(|builder| builder.create_with_backend(self.clone()))?))
    }

    fn has_rows(&self) -> bool {
        self.host().rows.is_some()
    }

    fn open_rows(&self) -> Result<Box<dyn Store>, StoreError> {
        self.writing()?.rows.get_or_insert_default();
        Ok(Box::new(self.clone()))
    }

    fn set_rows_aside(&self) -> io::Result<()> {
        self.writing().map(|mut host| host.rows = None)
    }

    fn open_snapshots(&self) -> io::Result<Box<dyn Directory>> {
        Ok(Box::new(self.clone()))
    }

    fn spawn_worker(&self, name: &str, mut jobs: Jobs) -> io::Result<()> {
        let (process, is_for_snapshots) = (self.clone(), name.ends_with("snapshots"));
        telemetry::spawn(async move {
            while let Some(job) = jobs.recv().await {
                let least = if is_for_snapshots { process.host().snapshot_latency_ms } else { 0 };
                let most = least + process.host().latency_ms + 3;
                process.dice.pause(least..most).await;
                job();
            }
        });
        Ok(())
    }
}

impl StorageBackend for Process {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.reading()?.log.cached.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let (host, range) = (self.reading()?, offset as usize..offset as usize + out.len());
        out.copy_from_slice(host.log.cached.get(range).ok_or(io::Error::from(io::ErrorKind::UnexpectedEof))?);
        Ok(())
    }

    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.writing()?.log.set_length(length as usize);
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.writing()?.log.sync();
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.writing()?.log.write(offset as usize, data);
        Ok(())
    }
}

impl Directory for Process {
    fn names(&self) -> io::Result<Vec<String>> {
        Ok(self.reading()?.snapshots.files.keys().cloned().collect())
    }

    fn read(&self, name: &str) -> io::Result<Vec<u8>> {
        Ok(self.reading()?.snapshots.files.get(name).ok_or(io::ErrorKind::NotFound)?.content.clone())
    }

    fn write(&mut self, name: &str, content: &[u8]) -> io::Result<()> {
        if self.host().nearly_full {
            return Err(io::ErrorKind::StorageFull.into());
        }
        self.writing()?.snapshots.files.insert(name.to_owned(), WholeFile { content: content.to_vec(), synced: false });
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        let files = &mut self.writing()?.snapshots.files;
        let file = files.remove(from).ok_or(io::ErrorKind::NotFound)?;
        files.insert(to.to_owned(), file);
        Ok(())
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        self.writing()?.snapshots.files.remove(name).map(drop).ok_or(io::ErrorKind::NotFound.into())
    }

    fn sync_file(&mut self, name: &str) -> io::Result<()> {
        self.writing()?.snapshots.files.get_mut(name).ok_or(io::ErrorKind::NotFound)?.synced = true;
        Ok(())
    }

    fn sync_names(&mut self) -> io::Result<()> {
        self.writing().map(|mut host| host.snapshots.sync_names())
    }
}

impl Store for Process {
    fn commit(&mut self, batch: WriteBatch, _: Durability) -> Result<(), StoreError> {
        self.writing()?.rows.as_mut().unwrap().commit(batch);
        Ok(())
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(self.reading()?.rows.as_ref().unwrap().rows.get(key).cloned())
    }

    fn scan(&self, range: Range<Vec<u8>>, accept: &mut dyn FnMut(&Pair) -> bool) -> Result<Vec<Pair>, StoreError> {
        let host = self.reading()?;
        let pairs = host.rows.as_ref().unwrap().rows.range(range).map(|(key, value)| (key.clone(), value.clone()));
        Ok(pairs.take_while(accept).collect())
    }

    fn last(&self, range: Range<Vec<u8>>) -> Result<Option<Pair>, StoreError> {
        Ok(self.scan(range, &mut |_| true)?.pop())
    }
}
