//! Lets Linux wake a thread when the wall clock is set, or the machine resumes. See `timerfd_create(2)`.

use std::os::fd::AsFd as _;

use nix::poll::{PollFd, PollFlags, poll};
use nix::sys::time::TimeSpec;
use nix::sys::timerfd::{ClockId, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags};

/// The longest wait. The kernel does not know of a clock that a preloaded library shifts.
const WAIT_MAX_MS: u16 = 5000;
/// A time in the 23rd century, at which the timer would expire if no jump cancelled it.
const NEVER: TimeSpec = TimeSpec::new(8_000_000_000, 0);

pub(super) struct JumpAlarm(TimerFd);

impl JumpAlarm {
    pub(super) fn new() -> nix::Result<Self> {
        let timer = TimerFd::new(ClockId::CLOCK_REALTIME, TimerFlags::TFD_CLOEXEC | TimerFlags::TFD_NONBLOCK)?;
        let flags = TimerSetTimeFlags::TFD_TIMER_ABSTIME | TimerSetTimeFlags::TFD_TIMER_CANCEL_ON_SET;
        timer.set(Expiration::OneShot(NEVER), flags)?;
        Ok(Self(timer))
    }

    /// Blocks until the clock has jumped since the last call, or for five seconds.
    pub(super) fn wait(&self) -> nix::Result<()> {
        let has_jumped = poll(&mut [PollFd::new(self.0.as_fd(), PollFlags::POLLIN)], WAIT_MAX_MS)? > 0;
        // Reading the timer clears the report, and the timer goes on reporting later jumps.
        if has_jumped { self.0.wait() } else { Ok(()) }
    }
}
