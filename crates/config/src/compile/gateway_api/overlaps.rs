//! Finds the TLS listeners of one port whose host names overlap. A browser may reuse a connection to one for the other.

use std::collections::BTreeMap;

use mesh::CollectTree as _;

use super::gateway::Gateway;

/// Looks up the wildcards above each host, so that thousands of listeners are not compared in pairs.
pub(super) fn mark(gateway: &mut Gateway<'_>) {
    let all = gateway.groups.iter_mut().flat_map(|group| &mut group.listeners);
    let mut listeners: Vec<_> = all.filter(|it| it.spec.tls.is_some() && it.holds_its_place()).collect();
    let by_host: BTreeMap<_, _> =
        listeners.iter().enumerate().map(|(index, it)| ((it.port, it.host.as_str().to_owned()), index)).collect_tree();
    for ((port, host), &index) in &by_host {
        let suffixes = host.match_indices('.').map(|(at, _)| &host[at..]).chain([""]);
        let wildcards = suffixes.filter_map(|suffix| by_host.get(&(*port, format!("*{suffix}"))));
        for &other in wildcards.filter(|other| **other != index) {
            listeners[index].overlaps = true;
            listeners[other].overlaps = true;
        }
    }
}
