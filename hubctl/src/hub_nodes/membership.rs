//! The members of a hub, and what follows from them.

use std::collections::BTreeMap;

use anyhow::Result;
use api::hub as pb;
use hint::Hint;
use hub_client::{Advertised, Member};
use hub_state::backup;
pub(crate) use hub_state::backup::Addresses;
use hub_state::{FeatureLevel, Refusal};
use mesh::CollectTree as _;
use serde::{Deserialize, Serialize};

/// A node of the hub.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Node {
    /// True for a voter, false for a learner.
    pub(crate) voter: bool,
    /// The addresses at which other nodes in the same location reach this node.
    pub(crate) addresses: Addresses,
    /// The addresses at which clients and nodes in other locations reach this node, if they differ from `addresses`.
    pub(crate) advertised: Option<Addresses>,
    /// The cluster or machine that the node was added to; `None` for the location where the hub was installed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) location: Option<String>,
}

/// Converts a node of a backup. A backup has no locations, because a hub is always restored in a single location.
impl From<backup::Node> for Node {
    fn from(backup::Node { voter, addresses, advertised }: backup::Node) -> Self {
        Self { voter, addresses, advertised, location: None }
    }
}

impl From<Node> for backup::Node {
    fn from(Node { voter, addresses, advertised, .. }: Node) -> Self {
        Self { voter, addresses, advertised }
    }
}

/// Nodes by id.
pub(crate) type Nodes = BTreeMap<u64, Node>;

/// What a node of the hub says about all.
#[derive(Debug, Clone, Default)]
pub(crate) struct Membership {
    pub(crate) nodes: Nodes,
    /// The highest id that a node has or had.
    pub(crate) highest_id: u64,
    pub(crate) feature_level: FeatureLevel,
}

impl From<&pb::StatusResponse> for Membership {
    fn from(status: &pb::StatusResponse) -> Self {
        let nodes: Nodes = status.members.iter().map(|member| (member.id, from_wire(member))).collect_tree();
        let highest_id = nodes.keys().copied().fold(status.highest_node_id, u64::max);
        Self { nodes, highest_id, feature_level: FeatureLevel::new(status.feature_level) }
    }
}

impl Membership {
    /// The member with this ID.
    pub(crate) fn get(&self, id: u64) -> Result<&Node> {
        self.nodes.get(&id).ok_or_else(|| {
            let ids: Vec<String> = self.nodes.keys().map(u64::to_string).collect();
            Hint::error(format!("node {id} is not a member of the hub"), format!("the members are {}", ids.join(", ")))
        })
    }

    /// Returns the ID of the member in the same location as `wanted` that uses one of the addresses of `wanted`.
    pub(crate) fn at(&self, wanted: &Node) -> Option<u64> {
        let is_wanted = |address: &String| *address == wanted.addresses.api || *address == wanted.addresses.join;
        let mut nodes = self.nodes.iter().filter(|(_, node)| node.location == wanted.location);
        nodes.find(|(_, node)| is_wanted(&node.addresses.api) || is_wanted(&node.addresses.join)).map(|(id, _)| *id)
    }

    /// Rejects addresses that a member already uses.
    pub(crate) fn check_free(&self, node: &Node) -> Result<()> {
        if let Some(id) = self.at(node) {
            let hint = format!("use another address; if node {id} is lost, run `hubctl hub replace {id}`");
            return Err(Hint::error(format!("--address: node {id} already uses this address"), hint));
        }

        // Between locations, the advertised address is all that tells two nodes apart.
        let all = || self.nodes.values().chain([node]);
        let is_shared = |address: &&String| all().filter(|it| for_clients(it).api == **address).count() > 1;
        match all().map(|it| &for_clients(it).api).find(is_shared) {
            Some(address) if all().any(|it| it.location != node.location) => Err(Hint::error(
                format!("--advertise: two nodes would be reached at {address}"),
                "in a hub with nodes in several clusters, give each node an address of its own",
            )),
            _ => Ok(()),
        }
    }

    /// Fails unless the hub can have nodes outside the place where it was installed.
    pub(crate) fn check_locations(&self) -> Result<()> {
        let (needed, current) = (FeatureLevel::RECOVERY, self.feature_level);
        if current >= needed { Ok(()) } else { Err(Refusal::FeatureLevel { needed, current }.into()) }
    }

    /// Returns true if the hub's nodes are in more than one location.
    pub(crate) fn is_spread(&self) -> bool {
        self.nodes.values().zip(self.nodes.values().skip(1)).any(|(one, next)| one.location != next.location)
    }

    /// The members and one more node.
    pub(crate) fn with(&self, id: u64, node: &Node) -> Nodes {
        let mut nodes = self.nodes.clone();
        nodes.insert(id, node.clone());
        nodes
    }
}

/// Where agents and operators reach a node.
pub(crate) fn for_clients(node: &Node) -> &Addresses {
    node.advertised.as_ref().unwrap_or(&node.addresses)
}

/// `voter` or `learner`.
pub(crate) fn role(node: &Node) -> &'static str {
    if node.voter { "voter" } else { "learner" }
}

/// A warning, if one voter fewer would survive as many failures.
pub(crate) fn even_voters(nodes: &Nodes) -> Option<String> {
    let voters = nodes.values().filter(|node| node.voter).count();
    (voters > 0 && voters.is_multiple_of(2))
        .then(|| format!("warning: {voters} voters tolerate no more failures than {}; add or remove one", voters - 1))
}

/// Voters as `--member` names them.
pub(crate) fn voters(members: Vec<Member>) -> Nodes {
    let voter = |Member { id, api, join, advertised }| {
        let advertised = advertised.map(|Advertised { api, join }| Addresses { api, join });
        (id, Node { voter: true, addresses: Addresses { api, join }, advertised, location: None })
    };
    members.into_iter().map(voter).collect_tree()
}

fn from_wire(member: &pb::Member) -> Node {
    let advertised =
        Addresses { api: member.advertised_api_address.clone(), join: member.advertised_join_address.clone() };
    Node {
        voter: member.voter,
        addresses: Addresses { api: member.api_address.clone(), join: member.join_address.clone() },
        advertised: Some(advertised).filter(|advertised| !advertised.api.is_empty()),
        location: Some(member.location.clone()).filter(|location| !location.is_empty()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_in_two_locations_may_share_a_name_but_no_advertised_address() {
        let node = |text: &str| voters(vec![text.parse().unwrap()]).remove(&1).unwrap();
        let in_west = |text| Node { location: Some("west".to_owned()), ..node(text) };
        let hub = Membership { nodes: [(1, node("1=pod:1,pod:2,lb:1,lb:2"))].into(), ..Membership::default() };

        assert!(hub.check_free(&node("1=pod:1,pod:2,other:1,other:2")).is_err());
        assert!(hub.check_free(&node("1=next:1,next:2,lb:1,lb:2")).is_ok(), "behind one load balancer");
        assert!(hub.check_free(&in_west("1=pod:1,pod:2,other:1,other:2")).is_ok());
        assert!(hub.check_free(&in_west("1=pod:1,pod:2,lb:1,lb:2")).is_err());
    }

    #[test]
    fn only_voters_count_for_the_warning() {
        let mut nodes = voters((1..=4).map(|id| format!("{id}=n{id}:1,n{id}:2").parse().unwrap()).collect());
        assert!(even_voters(&nodes).unwrap().contains("4 voters tolerate no more failures than 3"));
        nodes.get_mut(&4).unwrap().voter = false;
        assert_eq!(even_voters(&nodes), None);
    }
}
