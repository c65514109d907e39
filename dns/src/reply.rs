//! The content of responses, and answers from the zone: pure functions of the view.

use std::net::IpAddr;
use std::str::FromStr as _;

use hickory_proto::op::{Query, ResponseCode};
use hickory_proto::rr::rdata::{CNAME, PTR, SOA, SRV, TXT};
use hickory_proto::rr::{DNSClass, Name, RData, Record, RecordType};
use mesh::model::View;
use mesh::request::{DNS_TTL, DnsData, DnsOutcome, DnsRecord, Question, QuestionKind, Zone, Zones};

/// The content of a response.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Reply {
    /// The DNS response code.
    pub(crate) code: ResponseCode,
    /// The shim is authoritative for the name (AA).
    pub(crate) authoritative: bool,
    /// The upstream's flag RA: recursion available.
    pub(crate) recursion_available: bool,
    /// The upstream's flag AD: validated.
    pub(crate) authentic_data: bool,
    /// Answers.
    pub(crate) answers: Vec<Record>,
    /// Authority section; the SOA of a negative answer.
    pub(crate) authorities: Vec<Record>,
    /// Additional section without OPT.
    pub(crate) additionals: Vec<Record>,
}

impl Reply {
    /// A response with nothing but its code.
    pub(crate) fn code(code: ResponseCode) -> Self {
        Self {
            code,
            authoritative: false,
            recursion_available: true,
            authentic_data: false,
            answers: Vec::new(),
            authorities: Vec::new(),
            additionals: Vec::new(),
        }
    }

    fn authoritative(code: ResponseCode) -> Self {
        Self { authoritative: true, ..Self::code(code) }
    }
}

/// The result of a lookup in the view.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum ZoneAnswer {
    /// The whole answer.
    Reply(Zone, Reply),
    /// Not in a zone of the shim: query upstreams.
    Forward,
    /// Aliases whose target, the given name, is resolved by upstreams.
    Follow(Vec<Record>, Name),
}

/// Answers from the view, in the client's letter case. `rotation` rotates the addresses, so that clients which use the
/// first one are balanced.
pub(crate) fn answer_from_view(
    view: &View,
    zones: Zones,
    query: &Query,
    without_entries: bool,
    rotation: usize,
) -> ZoneAnswer {
    let (name, record) = (query.name(), query.query_type());
    let text = &lower_case_text(name);
    let decision = mesh::request::resolve(view, zones, &Question { name: text, kind: kind(record), without_entries });
    let zone = decision.zone.unwrap_or(Zone::Clusterset);
    let reply = |reply| ZoneAnswer::Reply(zone, reply);
    if decision.outcome == DnsOutcome::Forward {
        return ZoneAnswer::Forward;
    }
    let class = query.query_class();
    if !matches!(class, DNSClass::IN | DNSClass::ANY) || matches!(record, RecordType::AXFR | RecordType::IXFR) {
        return reply(Reply::code(ResponseCode::Refused));
    }
    if view.mesh.is_none() {
        return reply(Reply::code(ResponseCode::ServFail));
    }
    let records = |records: &[DnsRecord]| records.iter().filter_map(|record| to_wire(record, name, text)).collect();
    let negative = |code| {
        // Hosts of ServiceEntries are in no zone of the shim.
        let authorities = decision.zone.map(|zone| soa(view, zone)).unwrap_or_default();
        Reply { authorities, ..Reply::authoritative(code) }
    };
    reply(match &decision.outcome {
        DnsOutcome::Records(found) => Reply {
            answers: rotated(records(found), rotation),
            additionals: records(&decision.additional),
            ..Reply::authoritative(ResponseCode::NoError)
        },
        DnsOutcome::Soa => Reply { answers: soa(view, zone), ..Reply::authoritative(ResponseCode::NoError) },
        DnsOutcome::NoData => negative(ResponseCode::NoError),
        DnsOutcome::NxDomain => negative(ResponseCode::NXDomain),
        DnsOutcome::Dangling { aliases, exists } => {
            let code = if *exists { ResponseCode::NoError } else { ResponseCode::NXDomain };
            Reply { answers: records(aliases), ..negative(code) }
        }
        DnsOutcome::Follow { aliases, to } => match Name::from_ascii(format!("{to}.")) {
            Ok(to) => return ZoneAnswer::Follow(records(aliases), to),
            Err(_) => negative(ResponseCode::ServFail),
        },
        DnsOutcome::Forward => return ZoneAnswer::Forward,
    })
}

/// A name as the view has it: without the last dot, and international labels in their ASCII form.
fn lower_case_text(name: &Name) -> String {
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
    let mut text = String::with_capacity(name.len());
    for label in name.iter() {
        if !label.iter().all(is_plain) {
            // With escapes, so that a dot in a label does not make two.
            text = name.to_ascii();
            break;
        }
        text.extend([str::from_utf8(label).unwrap_or_default(), "."]);
    }
    text.make_ascii_lowercase();
    text.truncate(text.strip_suffix('.').unwrap_or(&text).len());
    text
}

fn kind(record: RecordType) -> QuestionKind {
    match record {
        RecordType::A => QuestionKind::A,
        RecordType::AAAA => QuestionKind::Aaaa,
        RecordType::SRV => QuestionKind::Srv,
        RecordType::TXT => QuestionKind::Txt,
        RecordType::CNAME => QuestionKind::Cname,
        RecordType::PTR => QuestionKind::Ptr,
        RecordType::SOA => QuestionKind::Soa,
        RecordType::ANY => QuestionKind::Any,
        _ => QuestionKind::Other,
    }
}

/// Rotates the records behind the aliases.
fn rotated(mut records: Vec<Record>, rotation: usize) -> Vec<Record> {
    let aliases = records.iter().take_while(|record| record.record_type() == RecordType::CNAME).count();
    let rest = &mut records[aliases..];
    if !rest.is_empty() {
        let by = rotation % rest.len();
        rest.rotate_left(by);
    }
    records
}

/// Keeps the letter case of the queried name.
fn to_wire(record: &DnsRecord, query_name: &Name, query_text: &str) -> Option<Record> {
    let full = |name: &str| Name::from_ascii(format!("{name}.")).ok();
    let name = if record.name == query_text { query_name.clone() } else { full(&record.name)? };
    let data = match &record.data {
        DnsData::Address(IpAddr::V4(address)) => RData::A((*address).into()),
        DnsData::Address(IpAddr::V6(address)) => RData::AAAA((*address).into()),
        DnsData::Port { weight, port, target } => RData::SRV(SRV::new(0, *weight, *port, full(target)?)),
        DnsData::Alias(to) => RData::CNAME(CNAME(full(to)?)),
        DnsData::Name(name) => RData::PTR(PTR(full(name)?)),
        DnsData::Text(text) => RData::TXT(TXT::try_from(text.clone()).ok()?),
    };
    Some(Record::from_rdata(name, record.ttl, data))
}

/// The zone's SOA; its minimum is the TTL of negative answers. The serial is the view's revision.
fn soa(view: &View, zone: Zone) -> Vec<Record> {
    let name = |prefix: &str| Name::from_str(&format!("{prefix}{}.", zone.apex()));
    let (Ok(zone), Ok(server), Ok(mailbox)) = (name(""), name("ns.dns."), name("hostmaster.")) else {
        return Vec::new();
    };
    // Serial numbers wrap (RFC 1982).
    let serial = view.revision as u32;
    let data = SOA::new(server, mailbox, serial, 7200, 1800, 86_400, DNS_TTL);
    vec![Record::from_rdata(zone, DNS_TTL, RData::SOA(data))]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_looked_up_in_lower_case_ascii_with_their_labels_intact() {
        let cases: [(&[&str], &str); 4] = [
            (&[], ""),
            (&["Reviews", "_TCP"], "reviews._tcp"),
            (&["xn--bcher-kva", "example"], "xn--bcher-kva.example"),
            (&["A.b", "c"], "a\\.b.c"),
        ];
        for (labels, text) in cases {
            assert_eq!(lower_case_text(&Name::from_labels(labels.iter().map(|label| label.as_bytes())).unwrap()), text);
        }
    }
}
