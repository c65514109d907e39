//! Limits the kernel's buffers of a TCP socket. A pod pays for them, and they grow to several MiB for a flow that stalls.

use std::io;
use std::os::fd::AsFd;

use socket2::SockRef;

/// Bytes that may wait to be sent. Bytes in flight are not limited, so a long path keeps its speed.
const UNSENT_MAX: u32 = 256 << 10;
/// The receive buffer for a peer on the same machine, in bytes. The kernel doubles it for its own overhead.
const LOCAL_RECEIVE_BUFFER: usize = 256 << 10;

/// Applies the limits; the connections of a listener inherit them. The receive buffer for a peer that is not `is_local` is
/// left to the kernel, which grows it only while it is read quickly.
pub fn bound_buffers(socket: &impl AsFd, is_local: bool) -> io::Result<()> {
    let socket = SockRef::from(socket);
    if is_local {
        socket.set_recv_buffer_size(LOCAL_RECEIVE_BUFFER)?;
    }
    socket.set_tcp_notsent_lowat(UNSENT_MAX)
}
