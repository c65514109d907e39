//! Sends one query to one name server: UDP first, and TCP when the response is truncated or may be forged.
//!
//! The caller chooses the servers and their order. hickory's pool is not used, because it hides the response's header,
//! and ignores the bare FORMERR with which some servers reject EDNS.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use hickory_proto::op::{Message, MessageType, ResponseCode};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

/// The UDP payload size for EDNS, which avoids IP fragmentation (DNS Flag Day 2020).
pub const UDP_PAYLOAD: u16 = 1232;
/// The largest datagram that is read. Some servers send more than [`UDP_PAYLOAD`].
const DATAGRAM_MAX: usize = 4096;
/// Maximum datagrams that do not match the query; more of them suggest a spoofing attempt.
const MAX_MISMATCHES: usize = 16;
/// The silence after which a datagram is sent again, so that one loss does not use up a long timeout.
const RESEND_AFTER: Duration = Duration::from_secs(2);

/// A response, and whether it needed TCP.
#[derive(Debug)]
pub struct Exchanged {
    /// The response, with any response code.
    pub answer: Message,
    /// The query was repeated over TCP.
    pub over_tcp: bool,
}

/// Sends a query and waits for its response. `query_timeout` applies to each transport.
///
/// A server that answers FORMERR is asked again without EDNS, unless the query needs EDNS for DNSSEC. That code comes
/// from servers without EDNS (RFC 6891, section 7), and from some that do not know an option.
pub async fn exchange(server: SocketAddr, mut query: Message, query_timeout: Duration) -> io::Result<Exchanged> {
    let mut answer = with_timeout(query_timeout, over_udp(server, &query)).await?;

    let is_rejected = answer.as_ref().is_some_and(|it| it.metadata.response_code == ResponseCode::FormErr);
    if is_rejected && query.edns.take_if(|edns| !edns.flags().dnssec_ok).is_some() {
        answer = with_timeout(query_timeout, over_udp(server, &query)).await?;
    }

    match answer.filter(|answer| !answer.metadata.truncation) {
        Some(answer) => Ok(Exchanged { answer, over_tcp: false }),
        None => Ok(Exchanged { answer: with_timeout(query_timeout, over_tcp(server, &query)).await?, over_tcp: true }),
    }
}

/// Whether a code concerns the server and not the name, so that another server may answer.
pub fn is_server_failure(code: ResponseCode) -> bool {
    matches!(code, ResponseCode::ServFail | ResponseCode::Refused | ResponseCode::NotImp | ResponseCode::FormErr)
}

async fn with_timeout<T>(query_timeout: Duration, exchange: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(query_timeout, exchange).await.unwrap_or_else(|_| Err(io::Error::from(io::ErrorKind::TimedOut)))
}

/// Uses a new socket for every query: an off-path attacker has to guess its random port, the id and the name's case.
/// `None`: the caller should retry over TCP, which is harder to spoof.
async fn over_udp(server: SocketAddr, query: &Message) -> io::Result<Option<Message>> {
    let any: SocketAddr = match server {
        SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
        SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
    };
    let socket = UdpSocket::bind(any).await?;
    socket.connect(server).await?;

    let datagram = query.to_vec().map_err(io::Error::other)?;
    socket.send(&datagram).await?;

    let mut buffer = vec![0; DATAGRAM_MAX];
    for _ in 0..MAX_MISMATCHES {
        let length = loop {
            match timeout(RESEND_AFTER, socket.recv(&mut buffer)).await {
                Ok(received) => break received?,
                Err(_) => socket.send(&datagram).await?,
            };
        };

        let Ok(answer) = Message::from_vec(&buffer[..length]) else { continue };
        match match_response(&answer, query) {
            ResponseMatch::Exact => return Ok(Some(answer)),
            // A server that does not preserve the case, or a forged response.
            ResponseMatch::OtherCase => return Ok(None),
            // A stray or forged datagram; the response may still arrive.
            ResponseMatch::None => {}
        }
    }
    Ok(None)
}

async fn over_tcp(server: SocketAddr, query: &Message) -> io::Result<Message> {
    let mut stream = TcpStream::connect(server).await?;
    let bytes = query.to_vec().map_err(io::Error::other)?;
    let mut framed = u16::try_from(bytes.len()).map_err(io::Error::other)?.to_be_bytes().to_vec();
    framed.extend_from_slice(&bytes);
    stream.write_all(&framed).await?;

    let mut buffer = vec![0; usize::from(stream.read_u16().await?)];
    stream.read_exact(&mut buffer).await?;
    let answer = Message::from_vec(&buffer).map_err(io::Error::other)?;
    match match_response(&answer, query) {
        ResponseMatch::None => Err(io::Error::from(io::ErrorKind::InvalidData)),
        _ => Ok(answer),
    }
}

#[derive(Debug, PartialEq)]
enum ResponseMatch {
    Exact,
    OtherCase,
    None,
}

fn match_response(answer: &Message, query: &Message) -> ResponseMatch {
    // A server that rejects a query may not have read its question. Such a response must carry no data.
    let is_bare_failure = is_server_failure(answer.metadata.response_code)
        && answer.queries.is_empty()
        && [&answer.answers, &answer.authorities, &answer.additionals].iter().all(|records| records.is_empty());

    let same = answer.metadata.id == query.metadata.id
        && answer.metadata.message_type == MessageType::Response
        && (answer.queries == query.queries || is_bare_failure);
    let exact = answer.queries.iter().zip(&query.queries).all(|(own, sent)| own.name().eq_case(sent.name()));

    match (same, exact) {
        (true, true) => ResponseMatch::Exact,
        (true, false) => ResponseMatch::OtherCase,
        (false, _) => ResponseMatch::None,
    }
}

#[cfg(test)]
mod tests {
    use hickory_proto::op::Query;
    use hickory_proto::rr::rdata::A;
    use hickory_proto::rr::{Name, RData, Record, RecordType};

    use super::*;

    fn name() -> Name {
        Name::from_ascii("wWw.ExAmple.org.").unwrap()
    }

    fn query() -> Message {
        let mut query = Message::query();
        query.add_query(Query::query(name(), RecordType::A));
        query
    }

    fn bare(query: &Message, code: ResponseCode) -> Message {
        Message::error_msg(query.metadata.id, query.metadata.op_code, code)
    }

    #[test]
    fn a_response_has_the_id_and_the_question_of_its_query() {
        let query = query();
        let mut answer = bare(&query, ResponseCode::NoError);
        answer.add_queries(query.queries.iter().cloned());
        assert_eq!(match_response(&answer, &query), ResponseMatch::Exact);

        answer.queries[0].set_name(name().to_lowercase());
        assert_eq!(match_response(&answer, &query), ResponseMatch::OtherCase);

        answer.metadata.id = answer.metadata.id.wrapping_add(1);
        assert_eq!(match_response(&answer, &query), ResponseMatch::None);
    }

    #[test]
    fn only_a_failure_without_data_may_omit_the_question() {
        let query = query();
        let mut failure = bare(&query, ResponseCode::FormErr);
        assert_eq!(match_response(&failure, &query), ResponseMatch::Exact);

        failure.add_answer(Record::from_rdata(name(), 1, RData::A(A::new(192, 0, 2, 1))));
        for answer in [failure, bare(&query, ResponseCode::NoError), bare(&query, ResponseCode::NXDomain)] {
            assert_eq!(match_response(&answer, &query), ResponseMatch::None, "{answer}");
        }
    }

    #[tokio::test]
    async fn a_lost_datagram_is_sent_again() {
        let server = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let query = query();
        let refusal = bare(&query, ResponseCode::Refused).to_vec().unwrap();
        let answer_second = async {
            server.recv_from(&mut [0; 512]).await.unwrap();
            let (_, client) = server.recv_from(&mut [0; 512]).await.unwrap();
            server.send_to(&refusal, client).await
        };

        let asked = exchange(server.local_addr().unwrap(), query, Duration::from_secs(20));
        let (exchanged, _) = tokio::try_join!(asked, answer_second).unwrap();
        assert_eq!(exchanged.answer.metadata.response_code, ResponseCode::Refused);
    }
}
