//! Which UDP flows make room when a socket has too many.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::net::IpAddr;
use std::time::Instant;

/// The keys of the flows to end in a table that was full. Each flow has its client, the time of its last datagram and its key.
pub fn udp_flows_to_evict<K>(flows: Vec<(IpAddr, Instant, K)>, max_flows: usize) -> impl Iterator<Item = K> {
    // A sixteenth at once, so that a workload with a new socket for each query does not cause a search for each.
    let excess = flows.len().saturating_sub(max_flows - max_flows.div_ceil(16));
    in_order_of_eviction(flows).take(excess)
}

/// A flow goes the earlier, the more flows its client has that were used more recently.
fn in_order_of_eviction<K>(mut flows: Vec<(IpAddr, Instant, K)>) -> impl Iterator<Item = K> {
    flows.sort_unstable_by_key(|(_, last_sent, _)| Reverse(*last_sent));
    let mut counts: HashMap<IpAddr, usize> = HashMap::new();
    let rank = |(client, last_sent, key)| {
        let newer = *counts.entry(client).and_modify(|count| *count += 1).or_default();
        (Reverse(newer), last_sent, key)
    };
    let mut ranked: Vec<_> = flows.into_iter().map(rank).collect();
    ranked.sort_unstable_by_key(|(newer, last_sent, _)| (*newer, *last_sent));
    ranked.into_iter().map(|(.., key)| key)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_client_with_many_flows_loses_its_own_before_the_older_flow_of_another() {
        let start = Instant::now();
        let quiet = IpAddr::from([10, 0, 0, 1]);
        let busy = IpAddr::from([10, 0, 0, 2]);
        let flow = |second: u64| (if second == 0 { quiet } else { busy }, start + Duration::from_secs(second), second);
        assert_eq!(Vec::from_iter(in_order_of_eviction((0..5).map(flow).collect())), [1, 2, 3, 0, 4]);
        assert_eq!(Vec::from_iter(udp_flows_to_evict((0..32).map(flow).collect(), 32)), [1, 2]);
    }
}
