//! What the kernel still holds of the bytes that were written to a TCP socket.

use std::os::fd::RawFd;
use std::time::Duration;

use nix::libc;

/// The bytes that the peer has not acknowledged; a FIN counts as one. Zero if the kernel does not report them.
pub(crate) fn unacknowledged(socket: RawFd) -> u64 {
    let mut bytes: libc::c_int = 0;
    #[expect(unsafe_code, reason = "no crate in the build wraps this request")]
    // SAFETY: the request writes one `int`, or fails and writes nothing.
    unsafe {
        libc::ioctl(socket, libc::TIOCOUTQ, &raw mut bytes);
    }
    u64::try_from(bytes).unwrap_or(0)
}

/// The time since the kernel last sent data. Zero if the kernel does not report it.
pub(super) fn stalled_for(socket: RawFd) -> Duration {
    let mut length = size_of::<libc::tcp_info>() as libc::socklen_t;
    #[expect(unsafe_code, reason = "no crate in the build wraps this option")]
    // SAFETY: `tcp_info` consists of integers, and the kernel writes at most `length` bytes to it.
    let info = unsafe {
        let mut info: libc::tcp_info = std::mem::zeroed();
        libc::getsockopt(socket, libc::IPPROTO_TCP, libc::TCP_INFO, (&raw mut info).cast(), &raw mut length);
        info
    };
    Duration::from_millis(info.tcpi_last_data_sent.into())
}
