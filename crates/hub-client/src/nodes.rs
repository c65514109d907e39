//! The nodes that a client knows, and which of them to try next.

use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use tonic::transport::Channel;

use crate::connection::ConnectedSince;
use crate::repeated::Streams;

/// A node's address and its channel.
#[derive(Clone)]
pub(crate) struct Node {
    pub(crate) address: String,
    pub(crate) channel: Channel,
    pub(crate) connected_since: ConnectedSince,
    pub(crate) streams: Arc<Streams>,
    /// Cancelled when another channel has replaced this one.
    pub(crate) replaced: CancellationToken,
}

impl Node {
    pub(crate) fn new(address: String, (channel, connected_since): (Channel, ConnectedSince)) -> Self {
        Self { address, channel, connected_since, streams: Arc::default(), replaced: CancellationToken::new() }
    }
}

/// All known nodes; `first` is the one that answered last.
pub(crate) struct Nodes {
    all: Vec<Node>,
    first: usize,
}

impl Nodes {
    pub(crate) fn new(all: Vec<Node>) -> Self {
        Self { all, first: 0 }
    }

    /// The node to try as the `attempt`-th, from 0: the last good one, then the others in turn, repeatedly.
    pub(crate) fn at(&self, attempt: usize) -> Option<Node> {
        let count = self.all.len();
        (count > 0).then(|| self.all[(self.first + attempt) % count].clone())
    }

    pub(crate) fn count(&self) -> usize {
        self.all.len()
    }

    pub(crate) fn find(&self, address: &str) -> Option<Node> {
        self.all.iter().find(|node| node.address == address).cloned()
    }

    pub(crate) fn addresses(&self) -> Vec<String> {
        self.all.iter().map(|node| node.address.clone()).collect()
    }

    /// This node answered: begin with it from now on.
    pub(crate) fn prefer(&mut self, address: &str) {
        if let Some(index) = self.all.iter().position(|node| node.address == address) {
            self.first = index;
        }
    }

    /// This node failed: begin with the next, unless another has become the first meanwhile.
    pub(crate) fn avoid(&mut self, address: &str) {
        if self.all.get(self.first).is_some_and(|node| node.address == address) {
            self.first = (self.first + 1) % self.all.len();
        }
    }

    /// Replaces the channel of an unresponsive node, unless that was done before, and cancels whatever still waits on
    /// the old one.
    pub(crate) fn replace_channel(&mut self, unresponsive: &Node, renewed: Node) {
        if unresponsive.replaced.is_cancelled() {
            return;
        }
        unresponsive.replaced.cancel();
        if let Some(node) = self.all.iter_mut().find(|node| node.address == unresponsive.address) {
            *node = renewed;
        }
    }

    /// Cancels the watches on nodes that are not among `addresses`. Call it before these addresses replace the set of
    /// nodes.
    pub(crate) fn end_watches_except(&self, addresses: &[String]) {
        let dropped = self.all.iter().filter(|node| !addresses.is_empty() && !addresses.contains(&node.address));
        dropped.for_each(|node| node.replaced.cancel());
    }

    /// Replaces the set; the preferred node stays preferred if it is still one.
    pub(crate) fn replace(&mut self, all: Vec<Node>) {
        let preferred = self.all.get(self.first).map(|node| node.address.clone());
        *self = Self::new(all);
        if let Some(address) = preferred {
            self.prefer(&address);
        }
    }
}

#[cfg(test)]
mod tests {
    use tonic::transport::Endpoint;

    use super::*;

    fn node(name: &str) -> Node {
        Node::new(
            name.to_owned(),
            (Endpoint::from_static("http://127.0.0.1:1").connect_lazy(), ConnectedSince::default()),
        )
    }

    fn nodes(names: &[&str]) -> Vec<Node> {
        names.iter().map(|name| node(name)).collect()
    }

    fn order(nodes: &Nodes) -> Vec<String> {
        (0..nodes.count()).filter_map(|attempt| nodes.at(attempt)).map(|node| node.address).collect()
    }

    #[tokio::test]
    async fn the_last_good_node_comes_first_and_a_failed_one_last() {
        let mut known = Nodes::new(nodes(&["a", "b", "c"]));
        known.prefer("b");
        assert_eq!(order(&known), ["b", "c", "a"]);
        known.avoid("b");
        assert_eq!(order(&known), ["c", "a", "b"]);
        known.avoid("a");
        assert_eq!(order(&known), ["c", "a", "b"], "only the first node can be moved away from");
        known.replace(nodes(&["x", "c"]));
        assert_eq!(order(&known), ["c", "x"]);
        known.replace(Vec::new());
        assert!(known.at(0).is_none());
    }

    #[tokio::test]
    async fn an_unresponsive_channel_is_replaced_once() {
        let mut known = Nodes::new(nodes(&["a", "b"]));
        let unresponsive = known.find("b").unwrap();
        known.replace_channel(&unresponsive, node("b"));
        assert!(unresponsive.replaced.is_cancelled());
        let renewed = known.find("b").unwrap();
        known.replace_channel(&unresponsive, node("b"));
        assert!(!renewed.replaced.is_cancelled(), "another call had replaced it before");
        assert!(!known.find("a").unwrap().replaced.is_cancelled());
    }
}
