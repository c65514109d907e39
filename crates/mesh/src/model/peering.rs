//! Who dials whom, when some clusters accept no connections (ADR 36).

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::names::ClusterName;

/// In [`Connectivity::relay_for`]: every member that asks.
pub const EVERY_CLUSTER: &str = "*";
/// The most relays of one cluster.
pub const RELAYS_MAX: usize = 8;
/// The most names in [`Connectivity::relay_for`].
pub const RELAY_CLIENTS_MAX: usize = 256;

/// What a cluster announces with its gateways.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Connectivity {
    /// Its gateways accept no connections.
    pub outbound_only: bool,
    /// It is reachable, and its version knows reverse connections.
    pub accepts_reverse: bool,
    /// The clusters that it wants as relays.
    pub relays: BTreeSet<ClusterName>,
    /// The clusters for which it agrees to relay, or [`EVERY_CLUSTER`].
    pub relay_for: BTreeSet<String>,
}

/// How flows get to another cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reach {
    /// Local gateways dial its gateways.
    #[default]
    Direct,
    /// Its gateways dial the local ones.
    Reverse,
    /// Both dial one of these relays.
    Relayed(Vec<ClusterName>),
    /// Neither accepts connections, and they have no common relay.
    NoRelay,
}

impl Reach {
    /// The relays that flows can take.
    pub fn relays(&self) -> &[ClusterName] {
        match self {
            Self::Relayed(relays) => relays,
            Self::Direct | Self::Reverse | Self::NoRelay => &[],
        }
    }
}

/// The tunnels between the local cluster and another one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Peering {
    /// How flows get there.
    pub reach: Reach,
    /// Its flows can get here only over connections that local gateways dial.
    pub awaits_reverse: bool,
    /// It relays for the local cluster.
    pub is_relay: bool,
    /// The local cluster relays for it.
    pub is_relay_client: bool,
}

type Announced<'a> = (&'a ClusterName, &'a Connectivity);

impl Peering {
    /// The peering with `other`. The relays are among `members`.
    pub fn between(own: Announced<'_>, other: Announced<'_>, members: &BTreeMap<ClusterName, Connectivity>) -> Self {
        let named = own.1.relays.iter().filter_map(|name| members.get_key_value(name));
        let common = named.filter(|relay| relays_for(*relay, own) && relays_for(*relay, other));
        let common: Vec<_> = common.map(|(name, _)| name.clone()).collect();
        let reach = match (own.1.outbound_only, other.1.outbound_only) {
            (_, false) => Reach::Direct,
            (false, true) => Reach::Reverse,
            (true, true) if common.is_empty() => Reach::NoRelay,
            (true, true) => Reach::Relayed(common),
        };
        Self {
            reach,
            awaits_reverse: own.1.outbound_only && other.1.accepts_reverse,
            is_relay: relays_for(other, own),
            is_relay_client: relays_for(own, other),
        }
    }

    /// Whether each of the two clusters dials the other for its own flows.
    pub fn is_symmetric(&self) -> bool {
        *self == Self::default()
    }
}

/// Both must agree. A relay is reachable and its clients are not, so no path has two relays.
fn relays_for((relay_name, relay): Announced<'_>, (client_name, client): Announced<'_>) -> bool {
    let is_offered = [EVERY_CLUSTER, client_name.as_str()].iter().any(|name| relay.relay_for.contains(*name));
    !relay.outbound_only && client.outbound_only && is_offered && client.relays.contains(relay_name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::cluster;

    fn peering(own: &str, other: &str) -> Peering {
        let member = |(name, outbound_only, relays, relay_for): (&str, bool, &str, &str)| {
            let connectivity = Connectivity {
                outbound_only,
                accepts_reverse: !outbound_only && name != "old",
                relays: relays.split_whitespace().map(cluster).collect(),
                relay_for: relay_for.split_whitespace().map(str::to_owned).collect(),
            };
            (cluster(name), connectivity)
        };
        let members = [
            ("open", false, "", "*"),
            ("picky", false, "open", "a b"),
            ("old", false, "", ""),
            ("a", true, "open picky gone c", ""),
            ("b", true, "open picky c", ""),
            ("c", true, "picky", "*"),
            ("d", true, "", ""),
        ];
        let members = BTreeMap::from(members.map(member));
        let of = |name| members.get_key_value(&cluster(name)).unwrap();
        Peering::between(of(own), of(other), &members)
    }

    #[test]
    fn the_outbound_only_cluster_dials() {
        assert!(peering("open", "picky").is_symmetric() && peering("picky", "open").is_symmetric());
        assert_eq!(peering("open", "d"), Peering { reach: Reach::Reverse, ..Peering::default() });
        assert_eq!(peering("d", "open"), Peering { awaits_reverse: true, ..Peering::default() });
        assert!(!peering("d", "old").awaits_reverse, "it has not announced that it accepts them");
    }

    #[test]
    fn a_relay_needs_the_consent_of_all_three_and_must_be_reachable() {
        assert_eq!(peering("a", "b").reach, Reach::Relayed(vec![cluster("open"), cluster("picky")]));
        for (own, other) in [("a", "c"), ("c", "a"), ("a", "d"), ("d", "a")] {
            assert_eq!(peering(own, other), Peering { reach: Reach::NoRelay, ..Peering::default() }, "{own} {other}");
        }
        assert!(peering("a", "picky").is_relay && peering("picky", "a").is_relay_client);
        assert!(!peering("c", "picky").is_relay && !peering("picky", "c").is_relay_client);
    }
}
