//! Moves bytes from one socket to another within the kernel (`splice`).
//!
//! Pipes have a quota for each user, and take two descriptors. So a process has few, and a flow holds one only while it has
//! bytes in it. Without a pipe, a flow copies.

use std::io;
use std::os::fd::OwnedFd;
use std::task::{Context, Poll, ready};

use nix::fcntl::{FcntlArg, OFlag, SpliceFFlags, fcntl, splice};
use parking_lot::{Mutex, MutexGuard};
use tokio::io::Interest;
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, SemaphorePermit};

/// The size of a pipe in bytes.
const CAPACITY: i32 = 256 << 10;

/// One permit for each pipe that exists. Their descriptors are among those that the shares leave free.
static PIPES: Semaphore = Semaphore::const_new(32);
/// Empty pipes.
static SPARE: Mutex<Vec<Pipe>> = Mutex::new(Vec::new());

/// A pipe, and the bytes in it. Dropping it discards them.
#[derive(Debug)]
pub struct Pipe {
    reader: OwnedFd,
    writer: OwnedFd,
    len: usize,
    _permit: SemaphorePermit<'static>,
}

impl Pipe {
    /// An empty pipe, if the process may have one.
    pub(super) fn take() -> Option<Self> {
        let spare = spare().pop();
        spare.or_else(|| {
            let permit = PIPES.try_acquire().ok()?;
            let (reader, writer) = nix::unistd::pipe2(OFlag::O_CLOEXEC | OFlag::O_NONBLOCK).ok()?;
            fcntl(&writer, FcntlArg::F_SETPIPE_SZ(CAPACITY)).ok()?;
            Some(Self { reader, writer, len: 0, _permit: permit })
        })
    }

    /// Keeps the pipe for any other flow, but only if it is empty.
    pub(super) fn give_back(self) {
        if self.len == 0 {
            spare().push(self);
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Fills an empty pipe with what the socket has, so a call that would block waits for the socket.
    pub(crate) fn poll_fill(&mut self, cx: &mut Context<'_>, socket: &TcpStream) -> Poll<io::Result<usize>> {
        let fill = || splice(socket, None, &self.writer, None, CAPACITY as usize, SpliceFFlags::SPLICE_F_NONBLOCK);
        let count = ready!(poll_when_ready(cx, socket, Interest::READABLE, fill))?;
        self.len += count;
        Poll::Ready(Ok(count))
    }

    /// Passes some of its bytes to the socket.
    pub(crate) fn poll_drain(&mut self, cx: &mut Context<'_>, socket: &TcpStream) -> Poll<io::Result<usize>> {
        let drain = || splice(&self.reader, None, socket, None, self.len, SpliceFFlags::SPLICE_F_NONBLOCK);
        let count = ready!(poll_when_ready(cx, socket, Interest::WRITABLE, drain))?;
        self.len -= count;
        Poll::Ready(Ok(count))
    }
}

fn poll_when_ready(
    cx: &mut Context<'_>,
    socket: &TcpStream,
    interest: Interest,
    call: impl Fn() -> nix::Result<usize>,
) -> Poll<io::Result<usize>> {
    loop {
        ready!(if interest.is_readable() { socket.poll_read_ready(cx) } else { socket.poll_write_ready(cx) })?;
        match socket.try_io(interest, || call().map_err(io::Error::from)) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            result => return Poll::Ready(result),
        }
    }
}

fn spare() -> MutexGuard<'static, Vec<Pipe>> {
    SPARE.lock()
}
