//! The first stream of a reverse connection; see `ReverseHello` in `tunnel.proto`.

use std::convert::Infallible;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use api::tunnel::ReverseHello;
use mesh::transport::{Observation, PathAction, PathHealth};
use proxy::io::stream::Io;
use proxy::transport::tunnel;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::stream::TunnelIo;
use super::tcp::SocketBytes;

/// Asks the dialler for its name.
pub(crate) async fn read_hello(io: &mut TunnelIo) -> io::Result<ReverseHello> {
    // A QUIC stream does not exist for the peer until it has carried a byte.
    io.write_u8(0).await?;
    tunnel::read_frame(io).await.map_err(io::Error::other)
}

/// Sends the dialler's hello, after the other gateway has asked for it with [`read_hello`].
pub(crate) async fn send_hello(io: &mut TunnelIo, hello: &ReverseHello) -> io::Result<()> {
    io.read_u8().await?;
    io.write_all(&tunnel::to_frame(hello).map_err(io::Error::other)?).await
}

/// Answers heartbeats, and notes whether the dialler misses the answers.
pub(crate) async fn echo(
    mut io: TunnelIo,
    is_unheard: &AtomicBool,
    is_passed_over: impl Fn() -> bool,
) -> io::Result<Infallible> {
    loop {
        let beat = io.read_u8().await?;
        is_unheard.store(beat & 1 == 1, Ordering::Relaxed);
        io.write_u8(is_passed_over().into()).await?;
    }
}

/// What a dialler learns from the answers to its heartbeats.
#[derive(Debug, Default)]
pub(crate) struct Echoes {
    are_missing: AtomicBool,
    /// The other gateway sends its flows to another process of this name.
    pub(crate) is_passed_over: AtomicBool,
    /// Notified when they go missing or return.
    changed: watch::Sender<()>,
}

impl Echoes {
    pub(crate) fn new(changed: watch::Sender<()>) -> Self {
        Self { changed, ..Self::default() }
    }

    pub(crate) fn are_missing(&self) -> bool {
        self.are_missing.load(Ordering::Relaxed)
    }

    pub(crate) fn set_missing(&self, are_missing: bool) {
        if self.are_missing.swap(are_missing, Ordering::Relaxed) != are_missing {
            self.changed.send_replace(());
        }
    }
}

/// Sends heartbeats, and notes whether they are answered. Over TCP an answer may wait behind a transfer, so all bytes of the
/// `socket` count. QUIC packets prove nothing, because they keep arriving when only the other direction is lost.
pub(crate) async fn send(
    io: impl Io,
    mut rtt: Duration,
    socket: Option<&SocketBytes>,
    learned: &Echoes,
) -> io::Result<Infallible> {
    let mut sent_at = Instant::now();
    let mut health = PathHealth::of_reverse_connection(sent_at.into_std());
    let mut beats = 0;
    let mut echoes = 0;
    let mut echoed_at = None;
    let mut is_due = false;
    let (mut reader, mut writer) = tokio::io::split(io);
    loop {
        let deadline = health.deadline(Instant::now().into_std()).unwrap_or_else(|| health.next_probe());
        tokio::select! {
            biased;
            echo = reader.read_u8() => {
                learned.is_passed_over.store(echo? == 1, Ordering::Relaxed);
                echoes += 1;
                echoed_at = Some(Instant::now().into_std());
                if echoes == beats {
                    rtt = (rtt + sent_at.elapsed()) / 2;
                }
            }
            // On a dead connection, this may never complete.
            written = writer.write_u8(u8::from(!health.is_usable())), if is_due => {
                written?;
                beats += 1;
                sent_at = Instant::now();
                is_due = false;
            }
            () = sleep_until(deadline.into()) => {}
        }

        let answered_at = echoed_at.max(socket.and_then(|it| it.received_at.get()));
        let observation = Observation { answered_at, written_at: None, bytes: 0, rtt };
        let actions = health.observe(Instant::now().into_std(), observation);
        // The other end also learns at once when a silence begins or ends.
        is_due |= actions.iter().any(|action| *action != PathAction::Doubt);
        learned.set_missing(!health.is_usable());
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use mesh::timers::TICK;

    use super::*;

    /// The seconds at which the other end is told that a silence begins or ends.
    async fn changes(rtt: Duration, outages: &[std::ops::Range<u64>]) -> Vec<u64> {
        let (near, mut far) = tokio::io::duplex(1024);
        telemetry::spawn(async move { send(near, rtt, None, &Echoes::default()).await });
        let start = Instant::now();
        let mut echoes = VecDeque::new();
        let mut changes = Vec::new();
        while let second @ ..100 = start.elapsed().as_secs() {
            let is_up = outages.iter().all(|outage| !outage.contains(&second));
            while echoes.pop_front_if(|due| is_up && *due <= Instant::now()).is_some() {
                far.write_u8(0).await.unwrap();
            }
            if let Ok(beat) = tokio::time::timeout(TICK, far.read_u8()).await {
                echoes.push_back(Instant::now() + rtt);
                changes.extend((usize::from(beat.unwrap()) != changes.len() % 2).then_some(second));
            }
        }
        changes
    }

    #[tokio::test(start_paused = true)]
    async fn an_outage_is_noticed_within_three_seconds_also_after_a_long_one() {
        let changes = changes(TICK, &[10..70, 76..90]).await;
        assert!(matches!(changes[..], [10..=13, 70, 76..=79, 90]), "{changes:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_long_round_trip_is_no_outage() {
        for seconds in [1, 3] {
            assert!(changes(Duration::from_secs(seconds), &[]).await.is_empty());
        }
    }
}
