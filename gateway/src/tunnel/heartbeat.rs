//! The first stream of a reverse connection; see `ReverseHello` in `tunnel.proto`.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use api::tunnel::ReverseHello;
use mesh::transport::{Observation, PathAction, PathHealth};
use proxy::io::stream::Io;
use proxy::transport::tunnel;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::opener::Opener;
use super::stream::TunnelIo;
use super::tcp::SocketBytes;
use super::writes::SharedTime;

/// A bit of a heartbeat: earlier ones have had no answer for too long.
const UNANSWERED: u8 = 1;
/// A bit of a heartbeat: it needs an echo only if that differs from the last one. An echo and its acknowledgement would be a
/// third of an idle site's packets.
const ECHO_ONLY_CHANGES: u8 = 2;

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

/// What the gateway that was dialled learns from heartbeats.
#[derive(Debug, Default)]
pub(crate) struct Heartbeats {
    last: SharedTime,
    are_unanswered: AtomicBool,
}

impl Heartbeats {
    pub(crate) fn last(&self) -> Option<std::time::Instant> {
        self.last.get()
    }

    /// Whether the dialler gets no answers from this gateway.
    pub(crate) fn are_unanswered(&self) -> bool {
        self.are_unanswered.load(Ordering::Relaxed)
    }
}

/// Notes heartbeats, and echoes those that need it.
pub(crate) async fn echo(
    mut io: impl Io,
    learned: &Heartbeats,
    is_passed_over: impl Fn() -> bool,
) -> io::Result<Infallible> {
    let mut last_echo = 0;
    loop {
        let beat = io.read_u8().await?;
        learned.last.set(Instant::now().into_std());
        learned.are_unanswered.store(beat & UNANSWERED != 0, Ordering::Relaxed);

        let echo = u8::from(is_passed_over());
        if beat & ECHO_ONLY_CHANGES == 0 || echo != last_echo {
            io.write_u8(echo).await?;
            last_echo = echo;
        }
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

/// What answers a heartbeat, besides its echo.
pub(crate) enum Answers {
    /// QUIC's acknowledgement. Other packets prove nothing, because they keep arriving when only the other direction is lost.
    Acknowledgements(Opener),
    /// Any byte of the TCP socket, because the echo may wait behind a transfer.
    Bytes(Arc<SocketBytes>),
}

impl Answers {
    fn last(&self) -> Option<std::time::Instant> {
        match self {
            Self::Acknowledgements(wire) => wire.answered_at(),
            Self::Bytes(socket) => socket.received_at.get(),
        }
    }

    /// The round trip, if the transport measures it.
    fn rtt(&self) -> Option<Duration> {
        let Self::Acknowledgements(wire) = self else { return None };
        wire.corrected_rtt().or_else(|| wire.quic().map(quinn::Connection::rtt))
    }

    fn next_beat(&self, health: &PathHealth) -> u8 {
        match self {
            _ if !health.is_usable() => UNANSWERED,
            // An acknowledgement wakes nobody, so a doubt ends sooner with an echo.
            Self::Acknowledgements(_) if !health.is_doubted() => ECHO_ONLY_CHANGES,
            Self::Acknowledgements(_) | Self::Bytes(_) => 0,
        }
    }
}

/// Sends heartbeats, and notes whether they are answered.
pub(crate) async fn send(io: impl Io, mut rtt: Duration, answers: Answers, learned: &Echoes) -> io::Result<Infallible> {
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
            written = writer.write_u8(answers.next_beat(&health)), if is_due => {
                written?;
                beats += 1;
                sent_at = Instant::now();
                is_due = false;
            }
            () = sleep_until(deadline.into()) => {}
        }

        let observation = Observation {
            answered_at: echoed_at.max(answers.last()),
            heartbeat_at: None,
            written_at: None,
            bytes: 0,
            rtt: answers.rtt().unwrap_or(rtt),
        };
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
        telemetry::spawn(async move { send(near, rtt, Answers::Bytes(Arc::default()), &Echoes::default()).await });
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

    #[tokio::test]
    async fn a_heartbeat_that_asks_only_for_changes_gets_no_other_echo() {
        let (near, mut far) = tokio::io::duplex(1024);
        far.write_all(&[2, 2, 2, 2, 0, 1]).await.unwrap();
        far.shutdown().await.unwrap();

        let verdicts = std::cell::RefCell::new([false, true, true, false, false, false].into_iter());
        let learned = Heartbeats::default();
        echo(near, &learned, || verdicts.borrow_mut().next().unwrap()).await.unwrap_err();

        let mut echoes = Vec::new();
        far.read_to_end(&mut echoes).await.unwrap();
        assert_eq!(echoes, [1, 0, 0, 0]);
        assert!(learned.are_unanswered() && learned.last().is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_long_round_trip_is_no_outage() {
        for seconds in [1, 3] {
            assert!(changes(Duration::from_secs(seconds), &[]).await.is_empty());
        }
    }
}
