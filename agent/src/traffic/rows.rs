//! The compact forms in which the store keeps edges and their counts. Pure.

use admin_api::live::{Counts, EdgeKey, Observer, Peer, Protocol};
use prost::encoding::{decode_varint, encode_varint};

/// The longest text in a key, in bytes: that of a DNS name.
const TEXT_MAX: usize = 253;

/// Appends a row: the id of the edge, a mask of the numbers that are not zero, those numbers, and the latency buckets.
pub(super) fn write_row(rows: &mut Vec<u8>, id: usize, counts: &Counts) {
    let numbers = counts.numbers();
    encode_varint(id as u64, rows);
    rows.push(numbers.iter().rev().fold(0, |mask, number| mask << 1 | u8::from(*number != 0)));
    numbers.into_iter().filter(|number| *number != 0).for_each(|number| encode_varint(number, rows));
    rows.push(counts.latency.buckets().len() as u8);
    for (bucket, count) in counts.latency.buckets() {
        rows.push(bucket as u8);
        encode_varint(count, rows);
    }
}

/// Calls `visit` with the id and the counts of each row.
pub(super) fn read_rows(mut rows: &[u8], mut visit: impl FnMut(usize, &Counts)) {
    let mut counts = Counts::default();
    while let Some(id) = read_row(&mut rows, &mut counts) {
        visit(id, &counts);
    }
}

fn read_row(rows: &mut &[u8], counts: &mut Counts) -> Option<usize> {
    let byte = |rows: &mut &[u8]| rows.split_off_first().copied();
    if rows.is_empty() {
        return None;
    }
    let (id, mask) = (decode_varint(rows).ok()?, byte(rows)?);
    for (index, number) in counts.numbers_mut().into_iter().enumerate() {
        *number = if mask >> index & 1 == 1 { decode_varint(rows).ok()? } else { 0 };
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
    let EdgeKey { observer, source, destination, service, protocol, reason, mtls } = key;
    let observer = match observer {
        Observer::Client => "c",
        Observer::Server => "s",
        Observer::Gateway => "g",
    };
    let ends = [source, destination].into_iter().flat_map(|end| [&*end.cluster, &*end.namespace, &*end.workload]);
    let others = [observer, service, protocol.as_str(), reason.as_deref().unwrap_or(""), if *mtls { "m" } else { "" }];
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
    }
}
