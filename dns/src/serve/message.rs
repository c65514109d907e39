//! Decodes queries and encodes responses.

use std::time::Instant;

use dns_exchange::UDP_PAYLOAD;
use hickory_proto::op::{Edns, Message, MessageType, OpCode, ResponseCode};
use mesh::request::{FRESH_ONLY_OPTION, WITHOUT_ENTRIES_OPTION};

use crate::reply::Reply;
use crate::shim::{ClientQuery, Resolution, Shim};

/// The maximum UDP response for a client without EDNS (RFC 1035).
const UDP_PLAIN: u16 = 512;
/// Bytes of a header.
const HEADER: usize = 12;

/// The transport of a query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    /// Datagrams: responses are truncated to the client's payload size.
    Udp,
    /// A connection.
    Tcp,
}

impl Transport {
    fn as_str(self) -> &'static str {
        match self {
            Self::Udp => "udp",
            Self::Tcp => "tcp",
        }
    }
}

/// The progress of a query.
pub(super) enum QueryProgress {
    /// No response: it could go to a spoofed address, or cause a loop.
    Ignored,
    /// The encoded response.
    Answered(Vec<u8>),
    /// Upstreams must be queried.
    Waiting(Box<PendingQuery>),
}

/// A query that waits for upstreams.
pub(super) struct PendingQuery {
    question: Question,
    query: ClientQuery,
    resolution: Resolution,
}

struct Question {
    message: Message,
    transport: Transport,
    started: Instant,
}

impl Shim {
    /// Answers a message; `None` if it is not a query.
    pub async fn handle(&self, bytes: &[u8], transport: Transport) -> Option<Vec<u8>> {
        match self.begin(bytes, transport) {
            QueryProgress::Ignored => None,
            QueryProgress::Answered(bytes) => Some(bytes),
            QueryProgress::Waiting(waiting) => Some(self.finish(*waiting).await),
        }
    }

    /// Answers as far as possible without I/O.
    pub(super) fn begin(&self, bytes: &[u8], transport: Transport) -> QueryProgress {
        let started = Instant::now();
        // Responses to responses could loop.
        if bytes.len() < HEADER || bytes[2] & 0x80 != 0 {
            return QueryProgress::Ignored;
        }
        let message = match Message::from_vec(bytes) {
            Ok(message) => message,
            Err(_) => {
                let id = u16::from_be_bytes([bytes[0], bytes[1]]);
                let message = Message::new(id, MessageType::Query, OpCode::Query);
                let question = Question { message, transport, started };
                return QueryProgress::Answered(self.encode(&question, Reply::code(ResponseCode::FormErr), "invalid"));
            }
        };
        let question = Question { message, transport, started };
        let query = match check_header(&question.message) {
            Err(code) => return QueryProgress::Answered(self.encode(&question, Reply::code(code), "invalid")),
            Ok(query) => query,
        };
        match self.resolve_locally(&query) {
            Resolution::Done(reply, zone) => QueryProgress::Answered(self.encode(&question, reply, zone)),
            resolution => QueryProgress::Waiting(Box::new(PendingQuery { question, query, resolution })),
        }
    }

    pub(super) async fn finish(&self, waiting: PendingQuery) -> Vec<u8> {
        let PendingQuery { question, query, resolution } = waiting;
        let (reply, zone) = self.resolve_upstream(&query, resolution).await;
        self.encode(&question, reply, zone)
    }

    /// SERVFAIL, because too many queries are pending.
    pub(super) fn reject(&self, waiting: PendingQuery) -> Vec<u8> {
        self.encode(&waiting.question, Reply::code(ResponseCode::ServFail), "forward")
    }

    fn encode(&self, question: &Question, reply: Reply, zone: &'static str) -> Vec<u8> {
        let Question { message, transport, started } = question;
        let edns = response_edns(message);
        let mut response = Message::response(message.metadata.id, message.metadata.op_code);
        let metadata = &mut response.metadata;
        metadata.recursion_desired = message.metadata.recursion_desired;
        metadata.checking_disabled = message.metadata.checking_disabled;
        metadata.authoritative = reply.authoritative;
        metadata.recursion_available = reply.recursion_available;
        // Only for clients that understand it (RFC 6840, section 5.8).
        let dnssec_ok = edns.as_ref().is_some_and(|edns| edns.flags().dnssec_ok);
        metadata.authentic_data = reply.authentic_data && (message.metadata.authentic_data || dnssec_ok);
        // Codes above 15 need EDNS.
        metadata.response_code =
            if reply.code.high() > 0 && edns.is_none() { ResponseCode::ServFail } else { reply.code };
        response.add_queries(message.queries.iter().cloned());
        response.answers = reply.answers;
        response.authorities = reply.authorities;
        response.additionals = reply.additionals;
        let limit = match transport {
            Transport::Udp => edns.as_ref().map_or(UDP_PLAIN, Edns::max_payload),
            Transport::Tcp => u16::MAX,
        };
        response.edns = edns;
        self.metrics.record(zone, transport.as_str(), response.metadata.response_code, started.elapsed());
        truncate_to_fit(response, usize::from(limit))
    }
}

/// The whole message if it fits, else as many answers as do, with TC set: some clients never ask again over TCP.
fn truncate_to_fit(mut response: Message, limit: usize) -> Vec<u8> {
    let fitting = |message: &Message| message.to_vec().ok().filter(|bytes| bytes.len() <= limit);
    if let Some(whole) = fitting(&response) {
        return whole;
    }
    // The additional section may be left out without TC (RFC 2181, section 9).
    response.additionals.clear();
    if let Some(short) = fitting(&response) {
        return short;
    }
    response.metadata.truncation = true;
    response.authorities.clear();
    let answers = std::mem::take(&mut response.answers);
    let mut with = |count: usize| {
        response.answers = answers[..count].to_vec();
        fitting(&response)
    };
    // Names are compressed, so only encoding tells the size.
    let counts: Vec<usize> = (1..=answers.len()).collect();
    let most = counts.partition_point(|count| with(*count).is_some());
    with(most).unwrap_or_else(|| response.to_vec().unwrap_or_default())
}

/// Rejects unsupported messages by their header.
fn check_header(message: &Message) -> Result<ClientQuery, ResponseCode> {
    if message.metadata.op_code != OpCode::Query {
        return Err(ResponseCode::NotImp);
    }
    if message.edns.as_ref().is_some_and(|edns| edns.version() != 0) {
        return Err(ResponseCode::BADVERS);
    }
    let [question] = message.queries.as_slice() else { return Err(ResponseCode::FormErr) };
    let has_option = |code: u16| message.edns.as_ref().is_some_and(|edns| edns.option(code.into()).is_some());

    Ok(ClientQuery {
        question: question.clone(),
        recursion_desired: message.metadata.recursion_desired,
        checking_disabled: message.metadata.checking_disabled,
        dnssec_ok: message.edns.as_ref().is_some_and(|edns| edns.flags().dnssec_ok),
        without_entries: has_option(WITHOUT_ENTRIES_OPTION),
        fresh_only: has_option(FRESH_ONLY_OPTION),
    })
}

/// The OPT record of the response if the request had one; unknown options are left out (RFC 6891, section 6.1.2).
fn response_edns(message: &Message) -> Option<Edns> {
    let request_edns = message.edns.as_ref()?;
    let mut edns = Edns::new();
    edns.set_version(0)
        .set_max_payload(request_edns.max_payload().clamp(UDP_PLAIN, UDP_PAYLOAD))
        .set_dnssec_ok(request_edns.flags().dnssec_ok);
    Some(edns)
}
