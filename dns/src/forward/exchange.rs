//! One query to one upstream, in random letter case.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use dns_exchange::{Exchanged, UDP_PAYLOAD};
use hickory_proto::op::{Edns, Message, Query};
use hickory_proto::rr::Name;

use super::query_options::Flags;

/// Sends a query and waits for its response. `query_timeout` applies to each transport.
pub(crate) async fn exchange(
    server: SocketAddr,
    question: &Query,
    flags: Flags,
    query_timeout: Duration,
) -> io::Result<Exchanged> {
    let mut randomized = question.clone();
    randomized.set_name(with_random_case(question.name(), &rand::random::<[u8; 32]>()));

    let exchanged = dns_exchange::exchange(server, request(randomized, flags), query_timeout).await?;
    Ok(Exchanged { answer: restore_case(exchanged.answer, question.name()), ..exchanged })
}

fn request(question: Query, flags: Flags) -> Message {
    // The id is random.
    let mut message = Message::query();
    message.metadata.recursion_desired = flags.recursion_desired;
    message.metadata.checking_disabled = flags.checking_disabled;
    // Servers report validation only when asked (RFC 6840, section 5.7), and the response is cached for all clients.
    message.metadata.authentic_data = true;
    message.add_query(question);

    let mut edns = Edns::new();
    edns.set_max_payload(UDP_PAYLOAD).set_version(0).set_dnssec_ok(flags.dnssec_ok);
    message.set_edns(edns);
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

        let query = request(Query::query(random, RecordType::A), Flags::default());
        assert!(restore_case(query, &name).queries[0].name().eq_case(&name));
    }
}
