//! The loop that keeps one connection between two gateways up, whichever of them dials.

use std::time::Duration;

use backoff::Backoff;
use mesh::timers::HANDSHAKE_TIMEOUT;
use tokio::time::{Instant, sleep, timeout};

/// An attempt sends packets after 0, 1 and 3 s (RFC 9002 §6.2.2, RFC 6298 §5). With these pauses between attempts, they
/// reach a gateway within 3 s of its return.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(1));

/// One end of a connection.
pub(crate) trait Redial {
    type Connection;

    /// Whether the other end dials, and so backs off.
    fn is_passive(&self) -> bool {
        false
    }

    async fn until_wanted(&self);

    async fn connect(&self) -> Result<Self::Connection, String>;

    /// Uses the connection, and returns when another may be needed.
    async fn hold(&self, connection: Self::Connection);

    fn record_failure(&self, error: &str);

    async fn attempt(&self) -> Option<Self::Connection> {
        let late =
            if self.is_passive() { "the outbound-only gateway has not dialled" } else { "connecting took too long" };
        let connected = timeout(HANDSHAKE_TIMEOUT, Box::pin(self.connect())).await;
        connected.unwrap_or_else(|_| Err(late.to_owned())).inspect_err(|error| self.record_failure(error)).ok()
    }

    /// Never returns.
    async fn keep_connected(&self) {
        let mut backoff = BACKOFF;
        loop {
            self.until_wanted().await;
            let connection = self.attempt().await;
            let connected_at = Instant::now();
            if let Some(connection) = connection {
                self.hold(connection).await;
            }
            // A gateway that closes each connection at once must not be dialled without a pause.
            if self.is_passive() || connected_at.elapsed() > HANDSHAKE_TIMEOUT {
                backoff.reset();
            } else {
                let delay = backoff.next_delay(&mut rand::rng());
                sleep(delay).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    struct Flapping {
        /// `None`: connecting fails.
        lifetime: Option<Duration>,
        attempts: Cell<u32>,
    }

    impl Redial for Flapping {
        type Connection = Duration;

        async fn until_wanted(&self) {}

        async fn connect(&self) -> Result<Duration, String> {
            self.attempts.update(|count| count + 1);
            self.lifetime.ok_or_else(String::new)
        }

        async fn hold(&self, lifetime: Duration) {
            sleep(lifetime).await;
        }

        fn record_failure(&self, _: &str) {}
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_connection_that_has_lasted_is_replaced_at_once() {
        for (millis, expected) in [(None, 60..=125), (Some(1), 60..=125), (Some(5_995), 11..=11)] {
            let end = Flapping { lifetime: millis.map(Duration::from_millis), attempts: Cell::new(0) };
            timeout(Duration::from_secs(60), end.keep_connected()).await.unwrap_err();
            assert!(expected.contains(&end.attempts.get()), "{millis:?}: {:?}", end.attempts);
        }
    }
}
