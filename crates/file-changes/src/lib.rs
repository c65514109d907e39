//! Tells tasks when files have changed, so that none of them polls. A thread looks at the files.
//!
//! **Guarantee:** every change of a followed file is announced, at once if the kernel reports it, and otherwise within
//! two seconds. A change that may be unfinished, such as a removal, is announced up to a quarter of a second later.

mod stamps;

use std::future::pending;
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant, SystemTime};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::inotify::{AddWatchFlags, InitFlags, Inotify};
use parking_lot::Mutex;
use tokio::sync::watch;

pub use stamps::Stamp;
use stamps::Stamps;

/// The kernel reports no change on a network file system, or of the target of a link.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a writer gets to finish. It is also the interval between looks while the kernel grants no watch.
const WRITER_TIME: Duration = Duration::from_millis(250);
/// Changes within this time are announced together.
const BURST_TIME: Duration = Duration::from_millis(20);
/// The pause before files are read again that could not be read.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The changes of some files and directories.
pub struct FileChanges {
    announced: watch::Receiver<()>,
    retry_at: Option<tokio::time::Instant>,
    /// Its thread ends with the last reference.
    _watcher: Arc<Watcher>,
}

impl FileChanges {
    /// Follows files, and the visible files in directories. The paths need not exist.
    ///
    /// All callers share one thread, so the paths must be on the file system that the process needs anyway.
    pub fn of(paths: impl IntoIterator<Item = PathBuf>) -> Self {
        static SHARED: LazyLock<Arc<Watcher>> = LazyLock::new(Watcher::start);
        Self::new(Arc::clone(&SHARED), paths)
    }

    /// Follows a path with a thread of its own, so that a file system that hangs delays the news of no other path.
    pub fn isolated(path: PathBuf) -> Self {
        Self::new(Watcher::start(), [path])
    }

    fn new(watcher: Arc<Watcher>, paths: impl IntoIterator<Item = PathBuf>) -> Self {
        let (announce, mut announced) = watch::channel(());
        for path in paths {
            watcher.add_watch(&path);
            let followed = Followed { announced: Look::at(&path), path, held_since: None, announce: announce.clone() };
            watcher.followed.lock().push(followed);
        }

        announced.mark_changed();
        Self { announced, retry_at: None, _watcher: watcher }
    }

    /// Resolves when the files may have changed since it last did. The first call resolves at once.
    pub async fn next(&mut self) {
        let retry_at = self.retry_at;
        tokio::select! {
            Ok(()) = self.announced.changed() => {}
            () = tokio::time::sleep_until(retry_at.unwrap_or_else(tokio::time::Instant::now)), if retry_at.is_some() => {}
            else => pending().await,
        }
        self.retry_at = None;
    }

    /// Makes [`Self::next`] resolve in a second at the latest. Call it after an error, which can pass without a change
    /// of the files.
    pub fn retry(&mut self) {
        self.retry_at = Some(tokio::time::Instant::now() + RETRY_INTERVAL);
    }
}

/// The state of a path at one moment.
struct Look {
    stamps: Stamps,
    /// Whether the same stamps at a later time mean that nothing has changed.
    is_conclusive: bool,
}

impl Look {
    fn at(path: &Path) -> Self {
        let now = SystemTime::now();
        let stamps = Stamps::read(path);
        Self { is_conclusive: stamps.are_distinct_from_later(now), stamps }
    }
}

struct Followed {
    path: PathBuf,
    announced: Look,
    /// Since when a change is not announced, because it may be unfinished.
    held_since: Option<Instant>,
    announce: watch::Sender<()>,
}

impl Followed {
    /// Announces a change, unless its writer still has time.
    fn handle_look(&mut self, look: Look, now: Instant) {
        let is_held = look.stamps.may_be_unfinished(&self.announced.stamps)
            && now < *self.held_since.get_or_insert(now) + WRITER_TIME;
        if is_held {
            return;
        }

        self.held_since = None;
        if look.stamps != self.announced.stamps || (look.is_conclusive && !self.announced.is_conclusive) {
            self.announced = look;
            self.announce.send_replace(());
        }
    }
}

struct Watcher {
    /// `None` if the user has reached the kernel's limit of instances.
    inotify: Option<Inotify>,
    followed: Mutex<Vec<Followed>>,
}

impl Watcher {
    fn start() -> Arc<Self> {
        let inotify = Inotify::init(InitFlags::IN_NONBLOCK | InitFlags::IN_CLOEXEC).ok();
        let watcher = Arc::new(Self { inotify, followed: Mutex::default() });

        let weak = Arc::downgrade(&watcher);
        std::thread::spawn(move || {
            while let Some(watcher) = weak.upgrade() {
                watcher.look_and_wait();
            }
        });
        watcher
    }

    fn look_and_wait(&self) {
        if self.wait_for_event(self.look()) {
            wait_for(&mut [], BURST_TIME);
            self.inotify.iter().for_each(|inotify| while inotify.read_events().is_ok() {});
        }
    }

    /// Looks at every path. Returns the time until the next look.
    fn look(&self) -> Duration {
        let mut all = self.followed.lock();
        all.retain(|followed| !followed.announce.is_closed());

        let mut pause = LOOK_INTERVAL;
        for followed in all.iter_mut() {
            // The directory may have been created or replaced.
            if !self.add_watch(&followed.path) {
                pause = pause.min(WRITER_TIME);
            }
            followed.handle_look(Look::at(&followed.path), Instant::now());
            if let Some(since) = followed.held_since {
                pause = pause.min(WRITER_TIME.saturating_sub(since.elapsed()) + Duration::from_millis(1));
            }
        }
        pause
    }

    /// Watches the directory at `path`, or else the nearest one above it. Returns whether the kernel does so.
    fn add_watch(&self, path: &Path) -> bool {
        let events = AddWatchFlags::IN_CREATE
            | AddWatchFlags::IN_CLOSE_WRITE
            | AddWatchFlags::IN_ATTRIB
            | AddWatchFlags::IN_MOVE
            | AddWatchFlags::IN_MOVE_SELF
            | AddWatchFlags::IN_DELETE;
        let directory = path.ancestors().find(|it| it.is_dir());
        self.inotify.as_ref().zip(directory).is_some_and(|(inotify, it)| inotify.add_watch(it, events).is_ok())
    }

    /// Returns whether the kernel has reported a change within the time.
    fn wait_for_event(&self, timeout: Duration) -> bool {
        wait_for(self.inotify.as_ref().map(|it| PollFd::new(it.as_fd(), PollFlags::POLLIN)).as_mut_slice(), timeout)
    }
}

/// Returns whether one of the descriptors has become ready within the time.
fn wait_for(descriptors: &mut [PollFd<'_>], timeout: Duration) -> bool {
    poll(descriptors, PollTimeout::try_from(timeout).unwrap_or(PollTimeout::MAX)).is_ok_and(|ready| ready > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Makes a change, and reads the file after each announcement until it has the expected content.
    async fn assert_announced(changes: &mut FileChanges, file: &Path, change: impl FnOnce(), expected: Option<&str>) {
        change();
        let announced = async {
            changes.next().await;
            while std::fs::read_to_string(file).ok().as_deref() != expected {
                changes.next().await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), announced).await.unwrap();
    }

    #[tokio::test]
    async fn changes_are_announced_also_in_a_new_directory_and_behind_a_link() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("followed");
        let file = directory.join("a");
        let target = root.path().join("target");
        let changes = &mut FileChanges::of([directory.clone()]);
        changes.next().await;

        let create = || {
            std::fs::create_dir(&directory).unwrap();
            std::fs::write(&target, "1").unwrap();
            std::os::unix::fs::symlink(&target, &file).unwrap();
        };
        assert_announced(changes, &file, create, Some("1")).await;
        assert_announced(changes, &file, || std::fs::write(&target, "2").unwrap(), Some("2")).await;
        assert_announced(changes, &file, || std::fs::remove_dir_all(&directory).unwrap(), None).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_reader_that_has_failed_is_called_again_once() {
        let changes = &mut FileChanges::of([]);
        changes.next().await;
        changes.retry();

        for is_called in [true, false] {
            assert_eq!(tokio::time::timeout(2 * RETRY_INTERVAL, changes.next()).await.is_ok(), is_called);
        }
    }

    #[test]
    fn a_file_that_is_removed_and_written_again_is_never_announced_as_missing() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().to_owned();
        let file = path.join("policy.yaml");
        std::fs::write(&file, "1").unwrap();
        let (announce, mut changes) = watch::channel(());
        let mut followed = Followed { announced: Look::at(&path), path: path.clone(), held_since: None, announce };
        let start = Instant::now();
        let mut is_announced_at = |elapsed: Duration| {
            followed.handle_look(Look::at(&path), start + elapsed);
            changes.borrow_and_update().has_changed()
        };

        std::fs::remove_file(&file).unwrap();
        assert!(!is_announced_at(Duration::ZERO));
        std::fs::write(&file, "").unwrap();
        assert!(!is_announced_at(WRITER_TIME / 2));
        std::fs::write(&file, "22").unwrap();
        assert!(is_announced_at(WRITER_TIME));

        std::fs::remove_file(&file).unwrap();
        assert!(!is_announced_at(2 * WRITER_TIME));
        assert!(is_announced_at(3 * WRITER_TIME), "a removal applies in the end");
    }
}
