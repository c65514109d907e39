//! The compact forms in which the store keeps edges and their counts. Pure.

use admin_api::live::{Counts, EdgeKey, Observer, Outcome, Peer, Protocol};
use prost::encoding::{decode_varint, encode_varint};

/// The longest text in a key, in bytes: that of a DNS name.
const TEXT_MAX: usize = 253;

/// Appends a row: the id of the edge, a mask of the numbers that are not zero, those numbers, the outcomes and the latency
/// buckets.
pub(super) fn write_row(rows: &mut Vec<u8>, id: usize, counts: &Counts) {
    let numbers = counts.numbers();
    encode_varint(id as u64, rows);
    encode_varint(numbers.iter().rev().fold(0, |mask, number| mask << 1 | u64::from(*number != 0)), rows);
    numbers.into_iter().filter(|number| *number != 0).for_each(|number| encode_varint(number, rows));
    rows.push(counts.outcomes.iter().len() as u8);
    for (outcome, count) in counts.outcomes.iter() {
        write_outcome(rows, outcome);
        encode_varint(count, rows);
    }
    rows.push(counts.latency.buckets().len() as u8);
    for (bucket, count) in counts.latency.buckets() {
        rows.push(bucket as u8);
        encode_varint(count, rows);
    }
}

/// Most outcomes have only a status, so its two lowest bits say whether a gRPC status and flags follow.
fn write_outcome(rows: &mut Vec<u8>, outcome: Outcome) {
    let flags = outcome.flags();
    let follows = u64::from(outcome.grpc_status.is_some()) << 1 | u64::from(!flags.is_empty());
    encode_varint(u64::from(outcome.status) << 2 | follows, rows);
    rows.extend(outcome.grpc_status);
    if !flags.is_empty() {
        rows.push(flags.len() as u8);
        rows.extend(flags.bytes());
    }
}

fn read_outcome(rows: &mut &[u8]) -> Option<Outcome> {
    let first = decode_varint(rows).ok()?;
    let grpc_status = if first & 2 == 0 { None } else { Some(byte(rows)?) };
    let length = if first & 1 == 0 { 0 } else { usize::from(byte(rows)?) };
    Some(Outcome::new((first >> 2) as u16, grpc_status, std::str::from_utf8(rows.split_off(..length)?).ok()?))
}

fn byte(rows: &mut &[u8]) -> Option<u8> {
    rows.split_off_first().copied()
}

/// Calls `visit` with the id and the counts of each row.
pub(super) fn read_rows(mut rows: &[u8], mut visit: impl FnMut(usize, &Counts)) {
    let mut counts = Counts::default();
    while let Some(id) = read_row(&mut rows, &mut counts) {
        visit(id, &counts);
    }
}

fn read_row(rows: &mut &[u8], counts: &mut Counts) -> Option<usize> {
    if rows.is_empty() {
        return None;
    }
    let (id, mask) = (decode_varint(rows).ok()?, decode_varint(rows).ok()?);
    for (index, number) in counts.numbers_mut().into_iter().enumerate() {
        *number = if mask >> index & 1 == 1 { decode_varint(rows).ok()? } else { 0 };
    }
    counts.outcomes.clear();
    for _ in 0..byte(rows)? {
        counts.outcomes.add(read_outcome(rows)?, decode_varint(rows).ok()?);
    }
    counts.latency.clear();
    for _ in 0..byte(rows)? {
        counts.latency.add(byte(rows)?.into(), decode_varint(rows).ok()?);
    }
    Some(id as usize)
}

/// Replaces `text` with the fields of a key, one a line. Proxies choose the texts, so these are cut, and control
/// characters are replaced.
pub(super) fn write_key(text: &mut String, key: &EdgeKey) {
    let EdgeKey {
        observer,
        source,
        destination,
        service,
        protocol,
        reason,
        mtls,
        plain_hop,
        claimed,
        unconnected,
        version,
    } = key;

    let observer = match observer {
        Observer::Client => "c",
        Observer::Server => "s",
        Observer::Gateway => "g",
    };
    let ends = [source, destination].into_iter().flat_map(|end| [&*end.cluster, &*end.namespace, &*end.workload]);
    let [mtls, plain_hop, claimed, unconnected] =
        [mtls, plain_hop, claimed, unconnected].map(|is_set| if *is_set { "1" } else { "" });
    let others = [
        observer,
        service,
        protocol.as_str(),
        reason.as_deref().unwrap_or(""),
        mtls,
        plain_hop,
        claimed,
        unconnected,
        version,
    ];

    text.clear();
    for field in ends.chain(others) {
        if field.len() <= TEXT_MAX && field.bytes().all(|byte| byte.is_ascii_graphic()) {
            text.push_str(field);
        } else {
            text.extend(field.chars().take(TEXT_MAX).map(|c| if c.is_ascii_graphic() { c } else { '?' }));
        }
        text.push('\n');
    }
}

/// The key that [`write_key`] wrote.
pub(super) fn read_key(text: &str) -> EdgeKey {
    let mut fields = text.split('\n');
    let mut next = || fields.next().unwrap_or_default();
    let mut peer = || Peer { cluster: next().to_owned(), namespace: next().to_owned(), workload: next().to_owned() };
    let (source, destination) = (peer(), peer());
    EdgeKey {
        source,
        destination,
        observer: match next() {
            "s" => Observer::Server,
            "g" => Observer::Gateway,
            _ => Observer::Client,
        },
        service: next().to_owned(),
        protocol: Protocol::from_name(next()),
        reason: Some(next()).filter(|reason| !reason.is_empty()).map(str::to_owned),
        mtls: !next().is_empty(),
        plain_hop: !next().is_empty(),
        claimed: !next().is_empty(),
        unconnected: !next().is_empty(),
        version: next().to_owned(),
    }
}
