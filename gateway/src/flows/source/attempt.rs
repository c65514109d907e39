//! Sends the beginning of a flow until a gateway of the other cluster accepts it.
//!
//! The header and up to 16 KiB of first bytes are buffered. When the connection fails or is doubted before the
//! response, the same bytes go over another one. That is safe because the remote gateway connects only once it has a
//! header, and no byte of a response was received: what an endpoint may have received over the failed connection was
//! incomplete (the inner TLS handshake cannot have finished).
//!
//! A stream that is reset while its connection is up is not retried: the remote gateway may have accepted the flow and
//! its endpoint may have reset it, and a reset discards the response in flight.

use std::sync::Arc;
use std::time::Duration;

use api::tunnel::{Accepted, Header, Reply, reply};
use bytes::{Bytes, BytesMut};
use mesh::model::Denial;
use mesh::timers::ANSWER_TIMEOUT;
use proxy::hbone::{H2Reader, Responder};
use proxy::transport::tunnel;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

use crate::paths::{Connection, FlowGuard};
use crate::tunnel::stream::{TunnelIo, is_reset};

/// How many first bytes are buffered.
const PREFIX_MAX: usize = 16 * 1024;

/// How long after a stream error its connection may turn out to have failed.
const CONNECTION_GRACE: Duration = Duration::from_millis(250);

/// Why a flow was not accepted over a connection.
#[derive(Debug)]
pub(crate) enum AttemptError {
    /// The client is gone.
    Abandoned,
    /// The remote gateway denied it.
    Denied { denial: Denial, message: String, by: String },
    /// The connection failed; the flow is retriable on another one.
    Connection(String),
    /// The stream ended without a response while its connection is up.
    Reset(String),
}

/// A flow that was accepted.
pub(crate) struct AcceptedFlow {
    pub(crate) io: TunnelIo,
    pub(crate) accepted: Accepted,
    pub(crate) flow_guard: FlowGuard,
}

/// A flow that is not accepted yet.
pub(crate) struct Attempt {
    frame: Bytes,
    reader: H2Reader,
    responder: Responder,
    /// The first bytes, whether sent or not.
    prefix: BytesMut,
    /// The client has ended its direction.
    client_ended: bool,
}

impl Attempt {
    /// Returns the responder if the header is too long for a frame.
    pub(crate) fn new(header: &Header, reader: H2Reader, responder: Responder) -> Result<Self, (Responder, String)> {
        match tunnel::to_frame(header) {
            Ok(frame) => Ok(Self { frame, reader, responder, prefix: BytesMut::new(), client_ended: false }),
            Err(error) => Err((responder, error.to_string())),
        }
    }

    /// Resets the flow as the remote side did.
    pub(crate) fn reset(self) {
        self.responder.reset(h2::Reason::CANCEL);
    }

    /// Returns the responder, so that the caller can send a denial.
    pub(crate) fn into_responder(self) -> Responder {
        self.responder
    }

    /// For the copy that follows; the bytes are those that were sent already.
    pub(crate) fn into_parts(self) -> (H2Reader, Responder, Bytes) {
        (self.reader, self.responder, self.prefix.freeze())
    }

    /// Opens a stream on `connection`, sends header and first bytes at once, and waits for the answer.
    pub(crate) async fn open(&mut self, connection: &Arc<Connection>) -> Result<AcceptedFlow, AttemptError> {
        // A flow counts while it waits for its stream, so that a burst spreads over the connections.
        let flow_guard = connection.begin_flow();
        let mut io = tokio::select! {
            biased;
            opened = connection.open_flow() => opened.map_err(AttemptError::Connection)?,
            why = connection.until_unusable() => return Err(AttemptError::Connection(why)),
        };
        let answered = tokio::select! {
            answered = timeout(ANSWER_TIMEOUT, self.exchange(&mut io)) => answered,
            why = connection.until_unusable() => return Err(AttemptError::Connection(why)),
        };
        let reply = match answered {
            Ok(Ok(reply)) => reply,
            Ok(Err(ReplyError::Abandoned)) => return Err(AttemptError::Abandoned),
            Ok(Err(ReplyError::Reset(why))) => return Err(AttemptError::Reset(why)),
            Ok(Err(ReplyError::Failed(why))) if connection.wire.is_going_away() => {
                return Err(AttemptError::Connection(why));
            }
            Ok(Err(ReplyError::Failed(why))) => {
                return Err(match timeout(CONNECTION_GRACE, connection.wire.closed()).await {
                    Ok(_) => AttemptError::Connection(why),
                    Err(_) => AttemptError::Reset(why),
                });
            }
            Err(_) => return Err(AttemptError::Reset("no response was received".to_owned())),
        };
        match reply.reply {
            Some(reply::Reply::Accepted(accepted)) => Ok(AcceptedFlow { io, accepted, flow_guard }),
            Some(reply::Reply::Denied(denied)) => {
                // An unknown reason of a newer gateway is forwarded as the closest one.
                let denial = Denial::from_wire(&denied.reason).unwrap_or(Denial::Policy);
                Err(AttemptError::Denied { denial, message: denied.message, by: denied.by })
            }
            None => Err(AttemptError::Reset("the response is empty".to_owned())),
        }
    }

    async fn exchange(&mut self, io: &mut TunnelIo) -> Result<Reply, ReplyError> {
        let (mut recv, mut send) = tokio::io::split(io);
        let written = send.write_all(&self.frame).await;
        let reply = tunnel::read_frame::<Reply, _>(&mut recv);
        if written.is_err() {
            // A gateway that has too many streams answers without reading.
            return reply.await.map_err(reply_error_from_decode);
        }
        tokio::pin!(reply);
        let mut sent = 0;
        let mut finished = false;
        loop {
            let unsent = sent < self.prefix.len();
            if self.client_ended && !unsent && !finished {
                finished = true;
                let _ = send.shutdown().await;
            }
            let more = !self.client_ended && self.prefix.len() < PREFIX_MAX;
            let prefix = &mut self.prefix;
            let reader = &mut self.reader;
            let event = async {
                if unsent {
                    ExchangeEvent::Wrote(send.write(&prefix[sent..]).await)
                } else if more {
                    // `read_buf` is bounded by what is reserved.
                    prefix.reserve(PREFIX_MAX - prefix.len());
                    ExchangeEvent::Read(reader.read_buf(prefix).await)
                } else {
                    std::future::pending().await
                }
            };
            tokio::select! {
                reply = &mut reply => {
                    let reply = reply.map_err(reply_error_from_decode)?;
                    // Bytes that were read but not sent go before the copy begins.
                    if unsent && matches!(reply.reply, Some(reply::Reply::Accepted(_))) {
                        send.write_all(&self.prefix[sent..]).await.map_err(|error| reply_error_from_io(&error))?;
                    }
                    return Ok(reply);
                }
                step = event => match step {
                    ExchangeEvent::Wrote(Ok(count)) => sent += count,
                    // The remote gateway stops reading when it denies: its response follows. On a connection that has
                    // failed there is none.
                    ExchangeEvent::Wrote(Err(_)) => return reply.await.map_err(reply_error_from_decode),
                    ExchangeEvent::Read(Ok(0)) => self.client_ended = true,
                    ExchangeEvent::Read(Ok(_)) => {}
                    ExchangeEvent::Read(Err(_)) => return Err(ReplyError::Abandoned),
                },
                () = self.responder.abandoned() => return Err(ReplyError::Abandoned),
            }
        }
    }
}

/// An event while the response is awaited.
enum ExchangeEvent {
    Wrote(std::io::Result<usize>),
    Read(std::io::Result<usize>),
}

/// Why a stream got no response.
enum ReplyError {
    /// The client is gone.
    Abandoned,
    /// The remote gateway reset the stream, or sent an invalid response.
    Reset(String),
    /// It failed; so may have its connection.
    Failed(String),
}

fn reply_error_from_decode(error: tunnel::DecodeError) -> ReplyError {
    match error {
        tunnel::DecodeError::Io(error) => reply_error_from_io(&error),
        error => ReplyError::Reset(error.to_string()),
    }
}

fn reply_error_from_io(error: &std::io::Error) -> ReplyError {
    let why = error.to_string();
    if is_reset(error) { ReplyError::Reset(why) } else { ReplyError::Failed(why) }
}
