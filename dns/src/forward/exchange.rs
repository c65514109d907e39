//! One query to one name server: UDP first, TCP when the response is truncated or may be forged.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use hickory_proto::op::{Edns, Message, MessageType, Query, ResponseCode};
use hickory_proto::rr::Name;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

use super::query_options::{Flags, UDP_PAYLOAD};

/// Maximum datagrams that do not match the query; more of them suggest a spoofing attempt.
const MAX_MISMATCHES: usize = 16;

/// A response, and whether it needed TCP.
#[derive(Debug)]
pub(crate) struct UpstreamAnswer {
    pub(crate) answer: Message,
    pub(crate) over_tcp: bool,
}

/// Sends a query and waits for its response. `query_timeout` applies to each transport.
pub(crate) async fn exchange(
    server: SocketAddr,
    question: &Query,
    flags: Flags,
    query_timeout: Duration,
) -> io::Result<UpstreamAnswer> {
    let mut randomized = question.clone();
    randomized.set_name(with_random_case(question.name(), &rand::random::<[u8; 32]>()));
    let mut message = request(randomized, flags, true);
    let mut answer = with_timeout(query_timeout, over_udp(server, &message)).await?;
    // Servers without EDNS return FORMERR (RFC 6891, section 7).
    let no_edns = matches!(answer.as_ref().map(|it| it.metadata.response_code), Some(ResponseCode::FormErr));
    if no_edns && answer.as_ref().is_some_and(|answer| answer.edns.is_none()) && !flags.dnssec_ok {
        message = request(message.queries[0].clone(), flags, false);
        answer = with_timeout(query_timeout, over_udp(server, &message)).await?;
    }
    let over_tcp = answer.as_ref().is_none_or(|answer| answer.metadata.truncation);
    let answer = match answer {
        Some(answer) if !over_tcp => answer,
        _ => with_timeout(query_timeout, self::over_tcp(server, &message)).await?,
    };
    Ok(UpstreamAnswer { answer: restore_case(answer, question.name()), over_tcp })
}

fn request(question: Query, flags: Flags, edns: bool) -> Message {
    // The id is random.
    let mut message = Message::query();
    message.metadata.recursion_desired = flags.recursion_desired;
    message.metadata.checking_disabled = flags.checking_disabled;
    // Servers report validation only when asked (RFC 6840, section 5.7), and the response is cached for all clients.
    message.metadata.authentic_data = true;
    message.add_query(question);
    if edns {
        let mut edns = Edns::new();
        edns.set_max_payload(UDP_PAYLOAD).set_version(0).set_dnssec_ok(flags.dnssec_ok);
        message.set_edns(edns);
    }
    message
}

/// The name in random letter case: servers echo the question unchanged, so an off-path attacker has to guess the case
/// (draft-vixie-dnsext-dns0x20).
fn with_random_case(name: &Name, bits: &[u8; 32]) -> Name {
    let mut position = 0_usize;
    let mut flip = |byte: &u8| {
        if !byte.is_ascii_alphabetic() {
            return *byte;
        }
        let upper = bits[(position / 8) % 32] >> (position % 8) & 1 == 1;
        position += 1;
        if upper { byte.to_ascii_uppercase() } else { byte.to_ascii_lowercase() }
    };
    let labels: Vec<Vec<u8>> = name.iter().map(|label| label.iter().map(&mut flip).collect()).collect();
    match Name::from_labels(labels) {
        Ok(mut random) => {
            random.set_fqdn(true);
            random
        }
        Err(_) => name.clone(),
    }
}

/// The response with the original letter case of the name.
fn restore_case(mut answer: Message, name: &Name) -> Message {
    for query in &mut answer.queries {
        query.set_name(name.clone());
    }
    for record in answer.answers.iter_mut().chain(&mut answer.authorities).chain(&mut answer.additionals) {
        if record.name == *name {
            record.name = name.clone();
        }
    }
    answer
}

async fn with_timeout<T>(query_timeout: Duration, exchange: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(query_timeout, exchange).await.unwrap_or_else(|_| Err(io::Error::from(io::ErrorKind::TimedOut)))
}

/// Uses a new socket for every query: an off-path attacker has to guess its random port, the random id and the random case.
/// `None`: the caller should retry over TCP, which is harder to spoof.
async fn over_udp(server: SocketAddr, query: &Message) -> io::Result<Option<Message>> {
    let any: SocketAddr = match server {
        SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
        SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
    };
    let socket = UdpSocket::bind(any).await?;
    socket.connect(server).await?;
    socket.send(&query.to_vec().map_err(io::Error::other)?).await?;
    let mut buffer = vec![0; usize::from(UDP_PAYLOAD).max(4096)];
    for _ in 0..MAX_MISMATCHES {
        let length = socket.recv(&mut buffer).await?;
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
    let same = answer.metadata.id == query.metadata.id
        && answer.metadata.message_type == MessageType::Response
        && answer.queries == query.queries;
    let exact = answer.queries.iter().zip(&query.queries).all(|(own, sent)| own.name().eq_case(sent.name()));
    match (same, exact) {
        (true, true) => ResponseMatch::Exact,
        (true, false) => ResponseMatch::OtherCase,
        (false, _) => ResponseMatch::None,
    }
}

#[cfg(test)]
mod tests {
    use std::str::FromStr as _;

    use hickory_proto::rr::RecordType;

    use super::*;

    #[test]
    fn the_case_of_a_query_is_randomized_and_restored() {
        let name = Name::from_str("www.Example-1.org.").unwrap();
        let random = with_random_case(&name, &[0b1010_1010; 32]);
        assert_eq!(random, name);
        assert!(!random.eq_case(&name), "{random}");
        assert!(with_random_case(&name, &[0; 32]).eq_case(&name.to_lowercase()));
        let query = request(Query::query(random.clone(), RecordType::A), Flags::default(), true);
        let mut answer = Message::response(query.metadata.id, query.metadata.op_code);
        answer.add_queries(query.queries.iter().cloned());
        assert_eq!(match_response(&answer, &query), ResponseMatch::Exact);
        answer.queries[0].set_name(name.to_lowercase());
        assert_eq!(match_response(&answer, &query), ResponseMatch::OtherCase);
        assert!(restore_case(answer.clone(), &name).queries[0].name().eq_case(&name));
        answer.metadata.id = answer.metadata.id.wrapping_add(1);
        assert_eq!(match_response(&answer, &query), ResponseMatch::None);
    }
}
