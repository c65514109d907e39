//! The members of a hub, and what follows from them.

use std::collections::BTreeMap;

use anyhow::Result;
use api::hub as pb;
use hint::Hint;
use hub_client::{Advertised, Member};
pub(crate) use hub_state::backup::{Addresses, Node};
use mesh::CollectTree as _;

/// Nodes by id.
pub(crate) type Nodes = BTreeMap<u64, Node>;

/// What a node of the hub says about all.
#[derive(Debug, Clone, Default)]
pub(crate) struct Membership {
    pub(crate) nodes: Nodes,
    /// The highest id that a node has or had.
    pub(crate) highest_id: u64,
}

impl From<&pb::StatusResponse> for Membership {
    fn from(status: &pb::StatusResponse) -> Self {
        let nodes: Nodes = status.members.iter().map(|member| (member.id, from_wire(member))).collect_tree();
        Self { highest_id: nodes.keys().copied().fold(status.highest_node_id, u64::max), nodes }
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

    /// The member that has one of these addresses.
    pub(crate) fn at(&self, wanted: &Addresses) -> Option<u64> {
        let is_wanted = |address: &String| *address == wanted.api || *address == wanted.join;
        let mut nodes = self.nodes.iter();
        nodes.find(|(_, node)| is_wanted(&node.addresses.api) || is_wanted(&node.addresses.join)).map(|(id, _)| *id)
    }

    /// Rejects addresses that a member already uses.
    pub(crate) fn check_free(&self, addresses: &Addresses) -> Result<()> {
        let Some(id) = self.at(addresses) else { return Ok(()) };
        let hint = format!("use another address; if node {id} is lost, run `hubctl hub replace {id}`");
        Err(Hint::error(format!("--address: node {id} already uses this address"), hint))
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
        (id, Node { voter: true, addresses: Addresses { api, join }, advertised })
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
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_voters_count_for_the_warning() {
        let mut nodes = voters((1..=4).map(|id| format!("{id}=n{id}:1,n{id}:2").parse().unwrap()).collect());
        assert!(even_voters(&nodes).unwrap().contains("4 voters tolerate no more failures than 3"));
        nodes.get_mut(&4).unwrap().voter = false;
        assert_eq!(even_voters(&nodes), None);
    }
}
