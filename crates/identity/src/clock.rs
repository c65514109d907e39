//! Reads the wall clock, and waits for a time of it. The clock may jump: it is set, or the machine was suspended.
//!
//! One thread watches for that on behalf of the process, so an idle connection needs no timer that fires every second.

#[cfg(target_os = "linux")]
mod alarm;

use std::ops::Range;
use std::sync::LazyLock;
use std::time::{Duration, Instant, SystemTime};

use tokio::sync::watch;

/// How often the two clocks are compared where the kernel does not report a jump.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How far the two clocks may drift apart before the difference counts as a jump.
const TOLERANCE: Duration = Duration::from_millis(200);

/// The local clock, in Unix milliseconds.
pub fn now_ms() -> u64 {
    unix_ms(SystemTime::now())
}

/// A time in Unix milliseconds; 0 before 1970.
pub fn unix_ms(time: SystemTime) -> u64 {
    let since = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Changes after each jump. Closed if there is no thread to watch.
static JUMPS: LazyLock<watch::Receiver<()>> = LazyLock::new(|| {
    let (jumps, watching) = watch::channel(());
    let mut reference = Reading::now();
    let watcher = std::thread::Builder::new().name("clock".to_owned()).spawn(move || {
        #[cfg(target_os = "linux")]
        let alarm = alarm::JumpAlarm::new();
        loop {
            #[cfg(target_os = "linux")]
            let has_waited = alarm.as_ref().is_ok_and(|alarm| alarm.wait().is_ok());
            #[cfg(not(target_os = "linux"))]
            let has_waited = false;
            if !has_waited {
                #[expect(clippy::disallowed_methods, reason = "this thread has no runtime, and outlives all of them")]
                std::thread::sleep(CHECK_INTERVAL);
            }

            let now = Reading::now();
            if now.has_jumped_since(reference) {
                reference = now;
                jumps.send_replace(());
            }
        }
    });
    if let Err(error) = watcher {
        tracing::warn!(
            %error,
            "cannot start the thread that watches the clock; each connection checks the clock itself"
        );
    }
    watching
});

/// Both clocks at one moment.
#[derive(Clone, Copy)]
struct Reading {
    wall: SystemTime,
    monotonic: Instant,
}

impl Reading {
    fn now() -> Self {
        Self { wall: SystemTime::now(), monotonic: Instant::now() }
    }

    fn has_jumped_since(self, earlier: Self) -> bool {
        let expected = earlier.wall + self.monotonic.duration_since(earlier.monotonic);
        self.wall.duration_since(expected).unwrap_or_else(|behind| behind.duration()) > TOLERANCE
    }
}

/// Resolves when the wall clock has passed `time`. It always pauses, so it may be called in a loop.
///
/// It is less than a second late, or up to five more after a jump that the kernel does not report.
pub(crate) async fn wait_until_after(time: SystemTime) {
    wait_on(time, SystemTime::now, JUMPS.clone()).await;
}

/// Resolves when the wall clock has passed the end of `span`, or has been set back to before its start.
pub async fn wait_until_outside(span: Range<SystemTime>) {
    tokio::select! {
        () = wait_until_after(span.end) => {}
        () = wait_until_set_back(span.start, SystemTime::now, JUMPS.clone()) => {}
    }
}

async fn wait_until_set_back(time: SystemTime, now: impl Fn() -> SystemTime, mut jumps: watch::Receiver<()>) {
    while now() >= time {
        next_jump(&mut jumps).await;
    }
}

/// Resolves when the clock may have jumped.
async fn next_jump(jumps: &mut watch::Receiver<()>) {
    if jumps.changed().await.is_err() {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn wait_on(time: SystemTime, now: impl Fn() -> SystemTime, mut jumps: watch::Receiver<()>) {
    jumps.mark_unchanged();
    let mut left = time.duration_since(now()).unwrap_or_default();
    loop {
        // A little longer, or the clock may show just `time`.
        let _due = tokio::time::timeout(left + Duration::from_millis(20), next_jump(&mut jumps)).await;
        let Ok(still) = time.duration_since(now()) else { return };
        left = still;
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn a_jump_is_what_the_monotonic_clock_does_not_account_for() {
        let first = Reading::now();
        for (wall_ms, expected) in [(10_000, false), (10_150, false), (9_850, false), (10_300, true), (0, true)] {
            let (wall, monotonic) = (Duration::from_millis(wall_ms), Duration::from_secs(10));
            let later = Reading { wall: first.wall + wall, monotonic: first.monotonic + monotonic };
            assert_eq!(later.has_jumped_since(first), expected, "{wall_ms}");
        }
    }

    /// How long a wait for three hours takes, and how often it reads a clock that is set ahead after one.
    async fn wait(ahead: Duration, is_watched: bool) -> (u64, u32) {
        let (began, reads) = (tokio::time::Instant::now(), Cell::new(0));
        let now = || {
            reads.set(reads.get() + 1);
            SystemTime::UNIX_EPOCH + began.elapsed() + if began.elapsed() >= HOUR { ahead } else { Duration::ZERO }
        };
        let (jumps, watching) = watch::channel(());
        let jumps = is_watched.then_some(jumps);
        let jump = async {
            tokio::time::sleep(HOUR).await;
            jumps.iter().for_each(|jumps| jumps.send_replace(()));
        };
        tokio::join!(wait_on(SystemTime::UNIX_EPOCH + 3 * HOUR, now, watching), jump);
        (began.elapsed().as_secs(), reads.get())
    }

    #[tokio::test(start_paused = true)]
    async fn a_wait_reads_the_clock_only_at_its_ends_and_after_a_jump() {
        assert_eq!(wait(Duration::ZERO, true).await, (3 * 3600, 3));
        assert_eq!(wait(HOUR, true).await, (2 * 3600, 3));
        assert_eq!(wait(5 * HOUR, true).await, (3600, 2));
    }

    /// A certificate is valid during all of its last second, in which its connections ask again and again.
    #[tokio::test(start_paused = true)]
    async fn a_time_that_has_passed_still_lets_other_tasks_run() {
        let other = tokio::spawn(async {});
        wait_until_after(SystemTime::UNIX_EPOCH).await;
        assert!(other.is_finished());
    }

    /// Each wait has a clone of one receiver, which has seen no jump ever.
    #[tokio::test(start_paused = true)]
    async fn a_jump_from_before_the_wait_does_not_skip_its_pause() {
        let ((jumps, watching), began) = (watch::channel(()), tokio::time::Instant::now());
        jumps.send_replace(());
        wait_on(SystemTime::UNIX_EPOCH, SystemTime::now, watching).await;
        assert!(!began.elapsed().is_zero());
    }

    #[tokio::test(start_paused = true)]
    async fn without_the_thread_a_jump_is_still_noticed() {
        assert_eq!(wait(5 * HOUR, false).await.0, 3600);
    }

    #[tokio::test(start_paused = true)]
    async fn a_clock_that_is_set_back_ends_a_wait_only_before_the_start() {
        let start = SystemTime::UNIX_EPOCH + 5 * HOUR;
        let ((jumps, watching), now) = (watch::channel(()), Cell::new(start + 2 * HOUR));
        let mut waiting = std::pin::pin!(wait_until_set_back(start, || now.get(), watching));
        for (time, has_ended) in [(start + HOUR, false), (start - HOUR, true)] {
            now.set(time);
            jumps.send_replace(());
            assert_eq!(tokio::time::timeout(HOUR, &mut waiting).await.is_ok(), has_ended);
        }
    }
}
