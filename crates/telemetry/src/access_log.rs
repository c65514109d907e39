//! The access log: one line for every request or connection, on stdout or in other files.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Condvar, Mutex, MutexGuard, RwLock};
use prometheus_client::metrics::counter::Counter;
use serde::Serialize;
use tokio::sync::oneshot;

use crate::log_file::LogFile;
use crate::registry::Registry;

/// The path that [`AccessLog::record_to`] takes for the process's standard error.
pub const STDERR_PATH: &str = "/dev/stderr";
/// How many other files a process writes to in its lifetime. Each has a thread; lines for more files are dropped.
const FILES_MAX: usize = 32;
/// How many bytes wait for a slow reader before lines are dropped.
const PENDING_MAX: usize = 2 << 20;
/// The longest line, in bytes; longer ones are dropped.
const LINE_MAX: usize = 16 * 1024;
/// How long the writer lets lines gather. Waking it for each would cost a request two context switches.
const GATHER: Duration = Duration::from_millis(10);
/// What a buffer keeps of its capacity when nothing is logged.
const IDLE_CAPACITY: usize = 16 * 1024;

thread_local! {
    /// The line that is being made, outside the lock.
    static LINE: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Hands lines to a thread that writes them, so that a slow reader never holds up a request: what does not fit the buffer
/// is dropped and counted in `isthmus_access_log_dropped_total`. Clones are the same log.
#[derive(Debug, Clone)]
pub struct AccessLog {
    writer: Option<Arc<WriterHandle>>,
    /// The writers of other files, by path.
    files: Arc<RwLock<BTreeMap<String, Arc<WriterHandle>>>>,
    dropped: Counter,
}

/// Ends the writer when the last clone of the log is dropped.
#[derive(Debug)]
struct WriterHandle(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    pending: Mutex<Pending>,
    wake: Condvar,
}

#[derive(Debug, Default)]
struct Pending {
    lines: Vec<u8>,
    flushes: Vec<oneshot::Sender<()>>,
    /// The writer sleeps until it is woken; otherwise it comes by itself.
    is_idle: bool,
    is_closed: bool,
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Pending> {
        self.pending.lock()
    }
}

impl WriterHandle {
    fn start(writer: impl Write + Send + 'static, lost: Counter) -> io::Result<Arc<Self>> {
        let shared = Arc::new(Shared::default());
        let of_thread = Arc::clone(&shared);
        std::thread::Builder::new()
            .name("access-log".to_owned())
            .spawn(move || write_lines(writer, &of_thread, &lost))?;
        Ok(Arc::new(Self(shared)))
    }
}

impl Drop for WriterHandle {
    fn drop(&mut self) {
        self.0.lock().is_closed = true;
        self.0.wake.notify_one();
    }
}

impl AccessLog {
    /// Writes to stdout. An error says that no thread could be started.
    pub fn stdout(registry: &Registry) -> io::Result<Self> {
        Self::to_writer(io::stdout(), registry)
    }

    /// Writes to anything, from a thread of its own.
    pub fn to_writer(writer: impl Write + Send + 'static, registry: &Registry) -> io::Result<Self> {
        let dropped: Counter = registry.make("isthmus_access_log_dropped", "Access log lines dropped");
        Ok(Self { writer: Some(WriterHandle::start(writer, dropped.clone())?), files: Arc::default(), dropped })
    }

    /// Writes nothing.
    pub fn disabled() -> Self {
        Self { writer: None, files: Arc::default(), dropped: Counter::default() }
    }

    /// Logs a line, which is written within some milliseconds; never waits for that.
    pub fn record(&self, entry: &impl Serialize) {
        self.record_with(|line| serde_json::to_writer(line, entry));
    }

    /// Like `record`, but for an entry that `write` appends, without a final line break.
    pub fn record_with(&self, write: impl FnOnce(&mut Vec<u8>) -> serde_json::Result<()>) {
        if let Some(writer) = &self.writer {
            self.append(writer, write);
        }
    }

    /// Like `record_with`, but for the file at `path`, which has its own buffer, so that a slow file does not hold up
    /// other logs.
    pub fn record_to(&self, path: &str, write: impl FnOnce(&mut Vec<u8>) -> serde_json::Result<()>) {
        match self.file(path) {
            Some(writer) => self.append(&writer, write),
            None => _ = self.dropped.inc(),
        }
    }

    fn file(&self, path: &str) -> Option<Arc<WriterHandle>> {
        if let Some(known) = self.files.read().get(path) {
            return Some(Arc::clone(known));
        }
        let mut files = self.files.write();
        if !files.contains_key(path) && files.len() < FILES_MAX {
            let started = match path {
                STDERR_PATH => WriterHandle::start(io::stderr(), self.dropped.clone()),
                _ => WriterHandle::start(LogFile::new(path), self.dropped.clone()),
            };
            files.insert(path.to_owned(), started.ok()?);
        }
        files.get(path).cloned()
    }

    fn append(&self, WriterHandle(shared): &WriterHandle, write: impl FnOnce(&mut Vec<u8>) -> serde_json::Result<()>) {
        let is_taken = LINE.with_borrow_mut(|line| {
            line.clear();
            line.shrink_to(LINE_MAX);
            if write(line).is_err() || line.len() >= LINE_MAX {
                return false;
            }
            line.push(b'\n');
            let mut pending = shared.lock();
            if pending.lines.len() + line.len() > PENDING_MAX {
                return false;
            }
            pending.lines.extend_from_slice(line);
            if std::mem::take(&mut pending.is_idle) {
                drop(pending);
                shared.wake.notify_one();
            }
            true
        });
        if !is_taken {
            self.dropped.inc();
        }
    }

    /// How many lines were dropped so far.
    pub fn dropped(&self) -> u64 {
        self.dropped.get()
    }

    /// Waits until all that was recorded before is written, at most for `limit`; returns whether it is. Called once at
    /// the end of a process.
    pub async fn flush(&self, limit: Duration) -> bool {
        let files: Vec<_> = self.files.read().values().cloned().collect();
        let request = |writer: &Arc<WriterHandle>| {
            let (done, written) = oneshot::channel();
            writer.0.lock().flushes.push(done);
            writer.0.wake.notify_one();
            written
        };
        let requests: Vec<_> = self.writer.iter().chain(&files).map(request).collect();
        let deadline = tokio::time::Instant::now() + limit;
        let mut is_written = true;
        for written in requests {
            is_written &= matches!(tokio::time::timeout_at(deadline, written).await, Ok(Ok(())));
        }
        is_written
    }
}

fn write_lines(mut writer: impl Write, shared: &Shared, lost: &Counter) {
    let is_urgent = |pending: &Pending| pending.is_closed || !pending.flushes.is_empty();
    let mut lines = Vec::new();
    loop {
        let mut pending = shared.lock();
        shared.wake.wait_while_for(&mut pending, |pending| !is_urgent(pending), GATHER);
        if pending.lines.is_empty() && !is_urgent(&pending) {
            pending.is_idle = true;
            pending.lines.shrink_to(IDLE_CAPACITY);
            lines.shrink_to(IDLE_CAPACITY);
            shared.wake.wait_while(&mut pending, |pending| pending.is_idle && !is_urgent(pending));
            pending.is_idle = false;
        }
        std::mem::swap(&mut lines, &mut pending.lines);
        let (flushes, is_closed) = (std::mem::take(&mut pending.flushes), pending.is_closed);
        drop(pending);
        make_harmless(&mut lines);
        if writer.write_all(&lines).and_then(|()| writer.flush()).is_ok() {
            // Nobody may be waiting any more.
            flushes.into_iter().for_each(|done| done.send(()).unwrap_or_default());
        } else {
            lost.inc_by(lines.iter().filter(|byte| **byte == b'\n').count() as u64);
        }
        lines.clear();
        if is_closed {
            return;
        }
    }
}

/// People read logs in terminals, and clients choose much of a line.
fn make_harmless(lines: &mut Vec<u8>) {
    // Without an early exit the compiler checks many bytes at once.
    if lines.iter().fold(0, |highest, byte| highest.max(*byte)) >= 0x7f {
        *lines = admin_api::harmless::encoded(&String::from_utf8_lossy(lines)).as_bytes().to_vec();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, mpsc};

    use parking_lot::Mutex;

    use super::*;

    #[derive(Clone, Default)]
    struct SharedBuffer(Arc<Mutex<Vec<u8>>>);

    impl Write for SharedBuffer {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// Blocks in its first write until it is released.
    struct BlockedWriter(mpsc::Receiver<()>);

    impl Write for BlockedWriter {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let _ = self.0.recv();
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[tokio::test]
    async fn each_record_is_one_line_of_json() {
        let out = SharedBuffer::default();
        let log = AccessLog::to_writer(out.clone(), &Registry::default()).unwrap();
        log.record(&serde_json::json!({"path": "/a\nb"}));
        log.record(&serde_json::json!({"path": "/c"}));
        assert!(log.flush(Duration::from_secs(10)).await);
        let text = String::from_utf8(out.0.lock().clone()).unwrap();
        assert_eq!(text, "{\"path\":\"/a\\nb\"}\n{\"path\":\"/c\"}\n");
    }

    #[test]
    fn a_reader_that_is_stuck_holds_up_nobody_and_the_drops_are_counted() {
        let (go_on, stuck) = mpsc::channel();
        let log = AccessLog::to_writer(BlockedWriter(stuck), &Registry::default()).unwrap();
        let line = "x".repeat(1000);
        for _ in 0..3 * PENDING_MAX / line.len() {
            log.record(&line);
        }
        assert!(log.dropped() > 0);
        drop(go_on);
    }

    /// Sends each write.
    struct Writes(mpsc::Sender<usize>);

    impl Write for Writes {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let _ = self.0.send(bytes.len());
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn lines_are_written_without_a_flush_and_at_most_once_in_each_interval() {
        let (sender, writes) = mpsc::channel();
        let began = std::time::Instant::now();
        let log = AccessLog::to_writer(Writes(sender), &Registry::default()).unwrap();
        (0..10_000).for_each(|_| log.record(&1));
        let (mut bytes, mut count) = (0, 0);
        while bytes < 20_000 {
            (bytes, count) = (bytes + writes.recv_timeout(Duration::from_secs(60)).unwrap(), count + 1);
        }
        assert!(GATHER * count <= began.elapsed(), "{count} writes in {:?}", began.elapsed());
        drop(log);
        assert!(writes.recv().is_err(), "the writer ends with the log");
    }

    #[test]
    fn a_line_that_is_too_long_is_dropped_and_counted() {
        let log = AccessLog::to_writer(SharedBuffer::default(), &Registry::default()).unwrap();
        log.record(&"x".repeat(LINE_MAX));
        assert_eq!(log.dropped(), 1);
    }
}
