//! The first stream of a reverse connection; see `ReverseHello` in `tunnel.proto`.

use std::convert::Infallible;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use api::tunnel::ReverseHello;
use mesh::transport::Heartbeat;
use proxy::transport::tunnel;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::stream::TunnelIo;
use super::tcp::SocketBytes;
use super::ticks::{TICK, next_tick};

/// Asks the dialler for its name.
pub(crate) async fn read_hello(io: &mut TunnelIo) -> io::Result<ReverseHello> {
    // A QUIC stream does not exist for the peer until it has carried a byte.
    io.write_u8(0).await?;
    tunnel::read_frame(io).await.map_err(io::Error::other)
}

/// The counterpart of [`read_hello`].
pub(crate) async fn send_hello(io: &mut TunnelIo, hello: &ReverseHello) -> io::Result<()> {
    io.read_u8().await?;
    io.write_all(&tunnel::to_frame(hello).map_err(io::Error::other)?).await
}

/// Answers heartbeats, and notes whether the dialler misses the answers.
pub(crate) async fn echo(mut io: TunnelIo, is_unheard: &AtomicBool) -> io::Result<Infallible> {
    loop {
        is_unheard.store(io.read_u8().await? == 1, Ordering::Relaxed);
        io.write_u8(0).await?;
    }
}

/// Sends heartbeats, and notes whether they are answered. Over TCP an answer may wait behind a transfer, so all bytes of the
/// `socket` count. QUIC packets prove nothing, because they keep arriving when only the other direction is lost.
pub(crate) async fn send(
    mut io: TunnelIo,
    rtt: Duration,
    socket: Option<&SocketBytes>,
    is_silent: &AtomicBool,
) -> io::Result<Infallible> {
    let mut heartbeat = Heartbeat::new(Instant::now(), rtt);
    let mut received = None;
    let mut is_due = false;
    let (mut reader, mut writer) = tokio::io::split(&mut io);
    loop {
        let beat = [u8::from(is_silent.load(Ordering::Relaxed))];
        tokio::select! {
            biased;
            echo = reader.read_u8() => echo.map(|_| heartbeat.on_echo(Instant::now()))?,
            // On a dead connection, this may never complete.
            written = writer.write(&beat), if is_due => is_due = written? == 0,
            () = next_tick(TICK) => {}
        }
        let now = Instant::now();
        if std::mem::replace(&mut received, socket.map(|it| it.totals().received_bytes)) != received {
            heartbeat.on_progress(now);
        }
        is_due = is_due || heartbeat.take_due(now);
        is_silent.store(heartbeat.is_silent(now), Ordering::Relaxed);
    }
}
