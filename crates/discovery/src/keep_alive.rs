//! How a proxy and its agent notice that the other is gone.
//!
//! The kernel finds a host that vanished, without waking either process. Pings find a process that hangs; each costs the
//! agent a wake, for every one of its proxies.

use std::io;
use std::os::fd::AsFd;
use std::time::Duration;

/// Time without a frame until an HTTP/2 ping.
pub const PING_INTERVAL: Duration = Duration::from_secs(30);
/// How long its answer may take.
pub const PING_TIMEOUT: Duration = Duration::from_secs(5);
/// Time without a packet until the first probe of TCP.
const PROBE_AFTER: Duration = Duration::from_secs(5);
const PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// A connection ends when probes or data were not acknowledged for so long.
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// Makes the kernel end a connection whose peer is silent for 10 s. Connections inherit it from a listener.
pub fn set_tcp_keep_alive(socket: &impl AsFd) -> io::Result<()> {
    let socket = socket2::SockRef::from(socket);
    socket.set_tcp_keepalive(&socket2::TcpKeepalive::new().with_time(PROBE_AFTER).with_interval(PROBE_INTERVAL))?;
    socket.set_tcp_user_timeout(Some(SILENCE_MAX))
}
