//! Sends a PostgreSQL client on to its next host when its server cannot be connected to (ADR 45).

use std::time::Duration;

use bytes::BytesMut;
use mesh::model::Denial;
use mesh::request::{NO_ENCRYPTION, PostgresHello, blame, cannot_connect_now};
use mesh::timers::{CONNECT_WITHOUT_ANSWER, FAILURE_MEMORY, HANDSHAKE_TIMEOUT, OVERDUE_MIN};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout};

use super::inspect::first_bytes;
use super::stream::OpaqueFlow;
use crate::io::detect::Rewind;
use crate::io::stream::BoxedStream;
use crate::outbound::Engine;
use crate::outbound::context::OriginalDestination;

/// The pause between attempts for a client that is kept waiting.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// A client sends a GSSENCRequest, an SSLRequest and a StartupMessage at most.
const HELLOS_MAX: usize = 3;

/// What becomes of a client whose flow could not be opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Sequel {
    /// It still waits, so the server is tried again.
    Retry,
    /// It has been told to try its next host.
    Told,
    Reset,
}

/// Why a server cannot be connected to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Absence {
    /// Nothing has answered, so a client without a mesh would still be connecting.
    Silent,
    /// A client without a mesh would have been refused.
    Refused,
}

impl OpaqueFlow {
    /// `None` if the flow is open, or has failed for another reason, such as a policy.
    fn absence(&self, waited: Duration) -> Option<Absence> {
        let error = self.established.as_ref().err().filter(|_| self.record.retriable)?;
        let is_unreachable = blame(&error.facts()).is_unreachable;
        let has_timed_out = is_unreachable && waited >= self.decision.connect_timeout;

        if has_timed_out || error.denial == Some(Denial::ClusterUnreachable) {
            Some(Absence::Silent)
        } else {
            (is_unreachable || error.denial == Some(Denial::NoEndpoint)).then_some(Absence::Refused)
        }
    }
}

impl Engine {
    /// Decides how the connection of a flow goes on if it could not be opened. Only PostgreSQL clients get no reset.
    pub(super) async fn sequel_of(
        &self,
        flow: &mut OpaqueFlow,
        io: &mut Rewind<BoxedStream>,
        dialled: &OriginalDestination,
        accepted_at: Instant,
    ) -> Sequel {
        let waited = accepted_at.elapsed();
        let Some(absence) = flow.absence(waited).filter(|_| waited < CONNECT_WITHOUT_ANSWER) else {
            return Sequel::Reset;
        };

        // libpq speaks at once, and a client that waits for its server should learn of the failure soon.
        let _may_be_silent = timeout(OVERDUE_MIN.saturating_sub(waited), first_bytes(io)).await;
        let Some(hello) = PostgresHello::of(&io.peek_now()) else { return Sequel::Reset };

        let server = (dialled.host.clone(), dialled.port);
        let needs_tls =
            hello == PostgresHello::EncryptionRequest && !self.tls_only_clients.condition(&server).is_reachable();
        match absence {
            Absence::Silent => keep_waiting(io).await,
            // Such a client leaves when TLS is declined, so only its timeout gets it to another pod.
            Absence::Refused if needs_tls && flow.decision.client_choice.is_some() => {
                match waited + RETRY_INTERVAL * 2 < flow.decision.connect_timeout {
                    true => keep_waiting(io).await,
                    false => Sequel::Reset,
                }
            }
            Absence::Refused if needs_tls => Sequel::Reset,
            Absence::Refused => {
                if timeout(HANDSHAKE_TIMEOUT, decline(io)).await.is_ok_and(|it| it.is_some()) {
                    return Sequel::Told;
                }
                self.tls_only_clients.entry(&server).lock().record_refusal(Instant::now().into_std() + FAILURE_MEMORY);
                Sequel::Reset
            }
        }
    }
}

/// Leaves the client without an answer for a while, as it would be without a mesh.
async fn keep_waiting(io: &mut Rewind<BoxedStream>) -> Sequel {
    // The client sends nothing more until it gets an answer, so the second read ends only when the client leaves.
    let mut read = BytesMut::with_capacity(io.peek_now().len() + 1);
    let has_left =
        io.read_buf(&mut read).await.is_err() || timeout(RETRY_INTERVAL, io.read_buf(&mut read)).await.is_ok();
    io.unread(read.freeze());
    if has_left { Sequel::Reset } else { Sequel::Retry }
}

/// Answers as a server that is starting does. `None` if the client leaves first, because it requires encryption.
async fn decline(io: &mut Rewind<BoxedStream>) -> Option<()> {
    for _ in 0..HELLOS_MAX {
        let mut hello = BytesMut::with_capacity(1024);
        io.read_buf(&mut hello).await.ok()?;
        match PostgresHello::of(&hello)? {
            PostgresHello::EncryptionRequest => io.write_all(NO_ENCRYPTION).await.ok()?,
            PostgresHello::Startup => {
                io.write_all(&cannot_connect_now()).await.ok()?;
                return io.shutdown().await.ok();
            }
        }
        io.flush().await.ok()?;
    }
    None
}
