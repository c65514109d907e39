//! Keeps a quiet connection in the kernel's connection tracking, on which the capture rules depend.
//!
//! The kernel forgets a half-closed connection after 60 seconds without a packet, and the rules then reset it. An init
//! container may not change that timeout (`nf_conntrack_tcp_timeout_close_wait`), but any packet restarts it.

use std::io;
use std::os::fd::AsFd;
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};

/// Short enough that one probe may be lost.
const PROBE_INTERVAL: Duration = Duration::from_secs(20);
/// A peer that stands still keeps its connection for 15 minutes, about as long as TCP retransmits data.
const PROBES: u32 = 45;

/// Enables keep-alive probes, unless the socket already sends them often enough. Accepted connections inherit the
/// setting from their listener.
pub fn keep_tracked(socket: &impl AsFd) -> io::Result<()> {
    let socket = SockRef::from(socket);
    let sooner = TcpKeepalive::new().with_time(PROBE_INTERVAL);
    if !socket.keepalive()? {
        socket.set_tcp_keepalive(&sooner.with_interval(PROBE_INTERVAL).with_retries(PROBES))
    } else if socket.tcp_keepalive_time()? > PROBE_INTERVAL {
        socket.set_tcp_keepalive(&sooner.with_interval(socket.tcp_keepalive_interval()?.min(PROBE_INTERVAL)))
    } else {
        Ok(())
    }
}
