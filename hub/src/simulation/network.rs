//! The simulated network. It is worse than TCP: each request and each answer is delayed or lost by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hub_state::{FeatureLevel, format};
use parking_lot::{Mutex, MutexGuard};
use tokio_util::sync::CancellationToken;
use tonic::Status;

use super::dice::Dice;
use crate::consensus::Consensus;
use crate::peer::{NodeRequest, NodeStatus, PeerMessage, Transport};
use crate::raft_types::NodeId;

/// The state of all links.
#[derive(Default)]
pub(super) struct Links {
    /// One way.
    pub(super) delay_ms: u64,
    /// Up to this is added, which reorders.
    pub(super) jitter_ms: u64,
    pub(super) loss_percent: u64,
    pub(super) bytes_per_ms: Option<u64>,
    /// From, to.
    pub(super) cut: BTreeSet<(NodeId, NodeId)>,
    /// Nodes that no other can dial. Their own calls get answers.
    pub(super) undialable: BTreeSet<NodeId>,
    /// Nodes that stand for the previous release: they report its level, and must meet no newer format.
    pub(super) previous_release: BTreeSet<NodeId>,
    /// Nodes that report a level below the floor.
    pub(super) outdated: BTreeSet<NodeId>,
    pub(super) listeners: BTreeMap<NodeId, Listener>,
    pub(super) snapshots_installed: u64,
}

impl Links {
    /// The highest feature level that a node reports.
    fn level_of(&self, id: NodeId) -> FeatureLevel {
        if self.outdated.contains(&id) {
            FeatureLevel::MEMBER_CONTROLS
        } else if self.previous_release.contains(&id) {
            FeatureLevel::FLOOR
        } else {
            FeatureLevel::LATEST
        }
    }
}

/// A node that has started.
#[derive(Clone)]
pub(super) struct Listener {
    pub(super) node: Arc<Consensus>,
    pub(super) ended: CancellationToken,
}

impl Listener {
    /// The result of work on the node, unless the node ended first.
    pub(super) async fn serve<T>(&self, work: impl Future<Output = Result<T, Status>>) -> Result<T, Status> {
        let result = self.ended.run_until_cancelled(Box::pin(work)).await.filter(|_| !self.ended.is_cancelled());
        result.unwrap_or_else(|| Err(Status::unavailable("connection reset")))
    }
}

/// Clones share the links.
#[derive(Clone)]
pub(super) struct Network {
    links: Arc<Mutex<Links>>,
    dice: Dice,
}

impl Network {
    pub(super) fn new(dice: Dice) -> Self {
        Self { links: Arc::default(), dice }
    }

    pub(super) fn links(&self) -> MutexGuard<'_, Links> {
        self.links.lock()
    }

    pub(super) fn connect(&self, id: NodeId) -> Result<Listener, Status> {
        let listener = self.links().listeners.get(&id).filter(|listener| !listener.ended.is_cancelled()).cloned();
        listener.ok_or_else(|| Status::unavailable("connection refused"))
    }

    /// `None` if the bytes are lost.
    async fn travel(&self, from: NodeId, to: NodeId, bytes: usize) -> Option<()> {
        let delay = {
            let links = self.links();
            let least = links.delay_ms + links.bytes_per_ms.map_or(0, |rate| bytes as u64 / rate);
            least..least + links.jitter_ms + 2
        };
        self.dice.pause(delay).await;
        let links = self.links();
        (!links.cut.contains(&(from, to)) && !self.dice.percent(links.loss_percent)).then_some(())
    }

    async fn round_trip(self, from: NodeId, to: NodeId, message: PeerMessage) -> Option<Result<Vec<u8>, Status>> {
        self.travel(from, to, message.size()).await?;
        if self.links().undialable.contains(&to) {
            return None;
        }
        let answer = self.deliver(to, message).await;
        self.travel(to, from, 0).await.map(|()| answer)
    }

    async fn deliver(&self, to: NodeId, message: PeerMessage) -> Result<Vec<u8>, Status> {
        let listener = self.connect(to)?;
        let level = self.links().level_of(to);
        if level == FeatureLevel::FLOOR {
            assert!(level_of(&message) <= level, "a node of the previous release got a newer format");
        }

        let is_snapshot = matches!(message, PeerMessage::InstallSnapshot { .. });
        let is_probe = is_probe(&message);
        let answer = listener.serve(listener.node.handle_message(message)).await?;
        self.links().snapshots_installed += u64::from(is_snapshot);
        if !is_probe {
            return Ok(answer);
        }

        let status = NodeStatus { max_feature_level: level, ..serde_json::from_slice(&answer).unwrap() };
        Ok(serde_json::to_vec(&status).unwrap())
    }
}

fn level_of(message: &PeerMessage) -> FeatureLevel {
    let (PeerMessage::Append(data)
    | PeerMessage::Vote(data)
    | PeerMessage::Forward(data)
    | PeerMessage::InstallSnapshot { header: data, .. }) = message;
    format::level_of(data).unwrap()
}

fn is_probe(message: &PeerMessage) -> bool {
    let PeerMessage::Forward(data) = message else { return false };
    matches!(format::decode::<(NodeId, NodeRequest)>(data), Ok((_, NodeRequest::Probe)))
}

/// The network as one process uses it. A node's address is its id.
pub(super) struct Socket {
    pub(super) network: Network,
    pub(super) from: NodeId,
    pub(super) ended: CancellationToken,
}

#[tonic::async_trait]
impl Transport for Socket {
    async fn call(&self, address: &str, message: PeerMessage) -> Result<Vec<u8>, Status> {
        if self.ended.is_cancelled() {
            return Err(Status::unavailable("the process has ended"));
        }
        // A task of its own: a request arrives even if its sender has given up or died.
        let trip = telemetry::spawn(self.network.clone().round_trip(self.from, address.parse().unwrap(), message));
        match trip.await.unwrap() {
            Some(answer) => answer,
            None if self.network.dice.percent(70) => Err(Status::unavailable("connection reset")),
            None => std::future::pending().await,
        }
    }
}
