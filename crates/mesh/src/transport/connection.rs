//! Which connection of which gateway a new flow takes.

use std::time::Duration;

use super::{FlowClass, Grade, Transport};
use crate::timers::ANSWER_TIMEOUT;

/// Streams that a gateway lets its peer have open on one connection.
pub const STREAMS_PER_CONNECTION: u32 = 4096;
/// A connection with this many flows gets no more. The other streams are for probes and pod watches.
const FLOWS_MAX: usize = STREAMS_PER_CONNECTION as usize - 16;

/// How many streams to allow a QUIC peer that has some open. The limit stays far ahead, so that the peer learns of it in time. It does
/// not jump to the maximum, because quinn keeps buffers for every allowed stream, and probes alone fill those.
pub fn stream_limit(open: usize) -> u32 {
    const HEADROOM: usize = 8;
    u32::try_from((open * HEADROOM).next_power_of_two()).unwrap_or(u32::MAX).min(STREAMS_PER_CONNECTION)
}

/// How long a new stream waits for the peer to allow it. A peer that can still raise its [`stream_limit`] may take as long for that as
/// for any answer. Otherwise the connection is full, and another one should be tried soon.
pub fn open_timeout(transport: Transport, open: usize) -> Duration {
    let may_rise = transport == Transport::Quic && open <= STREAMS_PER_CONNECTION as usize / 2;
    if may_rise { ANSWER_TIMEOUT } else { Duration::from_millis(500) }
}

/// One connection to a gateway of the destination cluster.
#[derive(Debug, Clone, PartialEq)]
pub struct ConnectionLoad {
    /// The remote gateway; connections of the same gateway have the same number.
    pub gateway: usize,
    /// What it runs over.
    pub transport: Transport,
    /// The transport that its gateway prefers at present.
    pub preferred: Transport,
    /// Whether it takes new flows.
    pub usable: bool,
    /// It is [doubted](super::PathHealth::is_doubted).
    pub suspect: bool,
    /// The quality of its link.
    pub grade: Grade,
    /// Active flows.
    pub flows: usize,
    /// Flows among them that are bulk now.
    pub bulk: usize,
    /// The share that it should have, 0 to 1; a connection that returned starts slowly.
    pub share: f64,
}

/// The connection for a new flow, as an index into `connections`; `None` if none is usable and has room.
///
/// First the gateway: if possible a responsive one without heavy loss, and then the one with the fewest flows for the
/// average share of its connections. Then, of its responsive connections
/// over the transport that it prefers (over the other if there is none), one by class: a small flow avoids
/// bulk; a bulk flow goes where the least bulk is, but leaves one connection free of bulk as long as there is another.
/// `tie` (0 to 1) decides among equals.
pub fn pick_connection(connections: &[ConnectionLoad], class: FlowClass, tie: f64) -> Option<usize> {
    let mut gateways: Vec<(usize, Vec<usize>)> = Vec::new();
    for (index, connection) in connections.iter().enumerate().filter(|(_, it)| it.usable && it.flows < FLOWS_MAX) {
        match gateways.iter_mut().find(|(gateway, _)| *gateway == connection.gateway) {
            Some((_, members)) => members.push(index),
            None => gateways.push((connection.gateway, vec![index])),
        }
    }
    let candidates = gateways.into_iter().map(|(_, members)| eligible(connections, members));
    let scored: Vec<([bool; 2], f64, Vec<usize>)> = candidates
        .map(|members| {
            let of = |index: &usize| &connections[*index];
            let suspect = members.iter().map(of).all(|it| it.suspect);
            let lossy = members.iter().map(of).any(|it| it.grade == Grade::Bad);
            let flows: usize = members.iter().map(|index| of(index).flows).sum();
            // The mean: how many connections there are says nothing about what the gateway behind them can take.
            let share = members.iter().map(|index| of(index).share).sum::<f64>() / count(members.len());
            ([suspect, lossy], count(flows + 1) / share.max(f64::MIN_POSITIVE), members)
        })
        .collect();
    let best = scored.iter().min_by(|a, b| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1)))?;
    let equal: Vec<&Vec<usize>> = scored
        .iter()
        .filter(|it| it.0 == best.0 && it.1.total_cmp(&best.1).is_eq())
        .map(|(_, _, members)| members)
        .collect();
    let members = draw(&equal, tie)?;
    pick_by_class(connections, members, class)
}

/// Of one gateway's usable connections those that count: no suspects unless there is nothing else, and the preferred
/// transport if it has any.
fn eligible(connections: &[ConnectionLoad], members: Vec<usize>) -> Vec<usize> {
    let members = filter_or_all(members, |index| !connections[*index].suspect);
    filter_or_all(members, |index| connections[*index].transport == connections[*index].preferred)
}

/// The members that satisfy `wanted`, or all if none does.
fn filter_or_all(members: Vec<usize>, wanted: impl Fn(&usize) -> bool) -> Vec<usize> {
    if members.iter().any(&wanted) { members.into_iter().filter(wanted).collect() } else { members }
}

fn pick_by_class(connections: &[ConnectionLoad], members: &[usize], class: FlowClass) -> Option<usize> {
    let bulk = |index: &usize| count(connections[*index].bulk) / connections[*index].share.max(f64::MIN_POSITIVE);
    let flows = |index: &usize| count(connections[*index].flows + 1) / connections[*index].share.max(f64::MIN_POSITIVE);
    let calmest = |members: &[usize]| {
        members.iter().copied().min_by(|a, b| bulk(a).total_cmp(&bulk(b)).then(flows(a).total_cmp(&flows(b))))
    };
    match class {
        FlowClass::Small => calmest(members),
        FlowClass::Bulk => {
            // The first of those with the least bulk stays free for small flows, in every call.
            let reserved = members.iter().copied().min_by(|a, b| bulk(a).total_cmp(&bulk(b)));
            let rest: Vec<usize> = members.iter().copied().filter(|index| Some(*index) != reserved).collect();
            calmest(&rest).or(reserved)
        }
    }
}

fn draw<T: Copy>(equal: &[T], tie: f64) -> Option<T> {
    // Lengths are tiny and `tie` is below 1, so the product is a small non-negative number.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "small and not negative")]
    let index = (tie.clamp(0.0, 1.0) * count(equal.len())) as usize;
    equal.get(index.min(equal.len().checked_sub(1)?)).copied()
}

/// Counts are far below 2^32, where f64 is exact.
fn count(count: usize) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

/// The receive window of one of `connections` connections, in bytes, so that all together stay near `budget`: never
/// more than `most`, and never less than `stream`, the window of one of its streams.
pub fn window_share(budget: u64, connections: usize, stream: u64, most: u64) -> u64 {
    let connections = u64::try_from(connections.max(1)).unwrap_or(u64::MAX);
    (budget / connections).clamp(stream.min(most), most)
}

/// Maximum bytes of datagrams that wait to be sent on a connection: what its window and RTT let it send within
/// `max_delay`, and at least `least`. What would wait longer arrives too late to be of use.
pub fn max_queued_datagram_bytes(window: u64, rtt: Duration, max_delay: Duration, least: u64) -> u64 {
    let within = u128::from(window) * max_delay.as_micros() / rtt.as_micros().max(1);
    u64::try_from(within).unwrap_or(u64::MAX).max(least)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn datagrams_wait_no_longer_than_they_are_of_use() {
        let (ms, max_delay) = (Duration::from_millis, Duration::from_millis(200));
        let cases = [
            ("a slow connection", 4_000, ms(80), 10_000),
            ("one with ten packets", 14_720, ms(80), 36_800),
            ("a fast one", 1 << 20, ms(1), 200 << 20),
            ("one that may send next to nothing", 1_000, ms(2_000), 4_096),
            ("no round trip yet", 1_000, ms(0), 200_000_000),
        ];
        for (name, window, rtt, expected) in cases {
            assert_eq!(max_queued_datagram_bytes(window, rtt, max_delay, 4_096), expected, "{name}");
        }
    }

    /// `quic flows=3 bulk=1 share=0.5`, `tcp`, `quic down`, `quic suspect`; `|` begins another gateway and `>tcp` says what it prefers.
    fn parse(text: &str) -> Vec<ConnectionLoad> {
        let mut connections = Vec::new();
        for (gateway, part) in text.split('|').enumerate() {
            let (part, preferred) = match part.split_once(">tcp") {
                Some((part, _)) => (part, Transport::Tcp),
                None => (part, Transport::Quic),
            };
            for words in part.split(',') {
                let words: Vec<&str> = words.split_whitespace().collect();
                let value = |name: &str| words.iter().find_map(|word| word.strip_prefix(name));
                connections.push(ConnectionLoad {
                    grade: Grade::Clean,
                    gateway,
                    transport: if words.contains(&"tcp") { Transport::Tcp } else { Transport::Quic },
                    preferred,
                    usable: !words.contains(&"down"),
                    suspect: words.contains(&"suspect"),
                    flows: value("flows=").map_or(0, |it| it.parse().unwrap()),
                    bulk: value("bulk=").map_or(0, |it| it.parse().unwrap()),
                    share: value("share=").map_or(1.0, |it| it.parse().unwrap()),
                });
            }
        }
        connections
    }

    #[test]
    fn flows_take_the_connection_that_suits_them() {
        use FlowClass::{Bulk, Small};
        let cases: &[(&str, FlowClass, Option<usize>)] = &[
            ("quic flows=2, quic flows=1, quic flows=3", Small, Some(1)),
            // A small flow rather joins many small ones than one that is bulk.
            ("quic flows=1 bulk=1, quic flows=9, quic flows=1 bulk=1", Small, Some(1)),
            ("quic flows=4 bulk=2, quic flows=9 bulk=1", Small, Some(1)),
            // Bulk leaves one connection free.
            ("quic, quic, quic", Bulk, Some(1)),
            ("quic, quic flows=1 bulk=1, quic", Bulk, Some(2)),
            ("quic, quic flows=1 bulk=1, quic flows=1 bulk=1", Bulk, Some(1)),
            ("quic flows=1 bulk=1, quic, quic flows=2 bulk=2", Bulk, Some(0)),
            ("quic flows=5 bulk=5", Bulk, Some(0)),
            ("quic down, quic flows=5 bulk=5", Bulk, Some(1)),
            ("quic down", Small, None),
            ("quic down, tcp flows=3", Small, Some(1)),
            // TCP is left as soon as the gateway prefers QUIC, and not before.
            ("quic flows=3, tcp", Small, Some(0)),
            ("quic, tcp flows=3 >tcp", Small, Some(1)),
            ("quic, tcp down >tcp", Small, Some(0)),
            // An unresponsive connection comes last, whatever its load.
            ("quic suspect, quic flows=7", Small, Some(1)),
            ("quic suspect", Small, Some(0)),
            ("quic suspect | quic flows=7", Small, Some(1)),
            // A returned connection gets a tenth of the flows at first.
            ("quic share=0.1, quic flows=8", Small, Some(1)),
            ("quic share=0.1, quic flows=10", Small, Some(0)),
            // Gateways share by what their connections can take.
            ("quic flows=2, quic flows=2 | quic flows=1", Small, Some(2)),
            ("quic flows=1, quic flows=1 | quic flows=1", Small, Some(2)),
            ("quic, quic | quic flows=1", Small, Some(0)),
            ("quic share=0.1, quic share=0.1 | quic flows=8", Small, Some(2)),
            ("quic down, tcp flows=1 >tcp | quic flows=2", Small, Some(1)),
        ];
        for (text, class, expected) in cases {
            assert_eq!(pick_connection(&parse(text), *class, 0.0), *expected, "{class:?} on {text}");
        }
    }

    #[test]
    fn a_connection_without_free_streams_gets_no_flow() {
        let quic = Transport::Quic;
        let calm = |flows| ConnectionLoad {
            grade: Grade::Clean,
            gateway: 0,
            transport: quic,
            preferred: quic,
            usable: true,
            suspect: false,
            flows,
            bulk: 0,
            share: 1.0,
        };
        let connections = [calm(FLOWS_MAX), ConnectionLoad { bulk: 1, ..calm(1) }];
        assert_eq!(pick_connection(&connections, FlowClass::Small, 0.0), Some(1));
    }

    #[test]
    fn equal_gateways_are_chosen_at_random() {
        let connections = parse("quic | quic | quic");
        let picked = [0.0, 0.4, 0.9, 1.0].map(|tie| pick_connection(&connections, FlowClass::Small, tie));
        assert_eq!(picked, [Some(0), Some(1), Some(2), Some(2)]);
    }

    #[test]
    fn windows_shrink_with_the_number_of_connections_and_never_below_one_stream() {
        for (connections, expected) in [(0, 64), (1, 64), (8, 64), (16, 32), (128, 4), (4096, 4)] {
            assert_eq!(window_share(512, connections, 4, 64), expected, "{connections}");
        }
    }

    #[test]
    fn a_gateway_with_heavy_loss_gets_flows_only_if_no_other_responds() {
        let lossy = ConnectionLoad {
            gateway: 0,
            transport: Transport::Quic,
            preferred: Transport::Quic,
            usable: true,
            suspect: false,
            grade: Grade::Bad,
            flows: 0,
            bulk: 0,
            share: 1.0,
        };
        for (suspect, expected) in [(false, 1), (true, 0)] {
            let busy = ConnectionLoad { gateway: 1, grade: Grade::Clean, flows: 500, suspect, ..lossy };
            assert_eq!(pick_connection(&[lossy.clone(), busy], FlowClass::Small, 0.0), Some(expected));
        }
    }
}
