//! The addresses of a hub node, as the membership stores them.

use std::fmt;

use hub_client::Advertised;
use serde::{Deserialize, Serialize};

/// The addresses of a node. Part of the membership, so that every node knows them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredNode", into = "StoredNode")]
pub(crate) struct HubNode {
    /// `host:port` at which the other nodes reach the API listener.
    pub api: String,
    /// `host:port` of the join listener, reached from where the other nodes are.
    pub join: String,
    /// Where agents, operators and joining clusters reach the node, if not there.
    pub advertised: Option<Advertised>,
    /// The cluster or machine within which `api` is valid; `None` for the location in which the hub was first installed
    /// (ADR 47).
    pub location: Option<String>,
}

/// The longest name of a location, in bytes.
const LOCATION_MAX: usize = 512;

/// Whether a text is a valid name for a location. Control characters are rejected, because the name is printed in
/// operators' terminals.
pub(crate) fn is_location(text: &str) -> bool {
    (1..=LOCATION_MAX).contains(&text.len()) && !text.contains(char::is_control)
}

impl HubNode {
    /// Returns the API address at which a node in `location` reaches this node.
    pub(crate) fn api_from(&self, location: Option<&str>) -> &String {
        if self.location.as_deref() == location { &self.api } else { self.api_for_clients() }
    }

    /// The API address for agents and operators.
    pub(crate) fn api_for_clients(&self) -> &String {
        self.advertised.as_ref().map_or(&self.api, |advertised| &advertised.api)
    }

    /// The address for clusters that join.
    pub(crate) fn join_for_clients(&self) -> &String {
        self.advertised.as_ref().map_or(&self.join, |advertised| &advertised.join)
    }
}

impl fmt::Display for HubNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.api)
    }
}

/// The form in which logs and snapshots contain a node, and nodes exchange it. It has no room for a third field, since
/// postcard stores no names. The advertised addresses therefore follow in `join`, after commas, and then the location.
#[derive(Serialize, Deserialize)]
struct StoredNode {
    api: String,
    join: String,
}

impl From<HubNode> for StoredNode {
    fn from(node: HubNode) -> Self {
        let join = match (node.advertised, node.location) {
            (None, None) => node.join,
            (Some(to), None) => format!("{},{},{}", node.join, to.join, to.api),
            (Some(to), Some(location)) => format!("{},{},{},{location}", node.join, to.join, to.api),
            (None, Some(location)) => format!("{},,,{location}", node.join),
        };
        Self { api: node.api, join }
    }
}

impl From<StoredNode> for HubNode {
    fn from(StoredNode { api, join }: StoredNode) -> Self {
        let parts: Vec<&str> = join.splitn(4, ',').collect();
        let [own, advertised_join, advertised_api, ref location @ ..] = parts[..] else {
            return Self { api, join, advertised: None, location: None };
        };

        let advertised = Advertised { api: advertised_api.to_owned(), join: advertised_join.to_owned() };
        Self {
            api,
            join: own.to_owned(),
            advertised: Some(advertised).filter(|it| !it.api.is_empty()),
            location: location.first().map(|it| (*it).to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(advertised: Option<(&str, &str)>) -> HubNode {
        let advertised = advertised.map(|(api, join)| Advertised { api: api.to_owned(), join: join.to_owned() });
        HubNode { api: "hub-0:7443".to_owned(), join: "hub-0:7444".to_owned(), advertised, location: None }
    }

    #[test]
    fn a_location_survives_whatever_it_is_called() {
        for advertised in [None, Some(("lb:1", "lb:2"))] {
            let expected = HubNode { location: Some("arn:aws:eks:a,b/west".to_owned()), ..node(advertised) };
            assert_eq!(postcard::from_bytes::<HubNode>(&postcard::to_vec(&expected).unwrap()).unwrap(), expected);
        }
    }

    #[test]
    fn only_nodes_in_the_same_location_use_the_own_address() {
        let first = node(Some(("lb:1", "lb:2")));
        let west = HubNode { location: Some("west".to_owned()), ..first.clone() };
        assert_eq!([first.api_from(None), first.api_from(Some("west"))], ["hub-0:7443", "lb:1"]);
        assert_eq!([west.api_from(None), west.api_from(Some("north"))], ["lb:1", "lb:1"]);
        assert_eq!(west.api_from(Some("west")), "hub-0:7443");
    }

    #[test]
    fn a_node_without_advertised_addresses_is_stored_as_in_earlier_builds() {
        let stored = b"\x0ahub-0:7443\x0ahub-0:7444".to_vec();
        assert_eq!(postcard::to_vec(&node(None)).unwrap(), stored);
        assert_eq!(postcard::from_bytes::<HubNode>(&stored).unwrap(), node(None));
    }

    #[test]
    fn advertised_addresses_survive_and_leave_the_form_as_it_was() {
        let expected = node(Some(("203.0.113.5:30443", "203.0.113.5:30444")));
        let stored = postcard::to_vec(&expected).unwrap();
        assert_eq!(postcard::from_bytes::<HubNode>(&stored).unwrap(), expected);
        let (api, join): (String, String) = postcard::from_bytes(&stored).unwrap();
        assert_eq!((api.as_str(), join.as_str()), ("hub-0:7443", "hub-0:7444,203.0.113.5:30444,203.0.113.5:30443"));
    }
}
