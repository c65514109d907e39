//! Calls to the other nodes, and what this node learns from them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hub_state::{FeatureLevel, format};
use mesh::VERSION_MIN;
use parking_lot::{Mutex, MutexGuard};
use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tonic::{Code, Status};

use super::contacts::Contacts;
use super::envelope::{Envelope, undecodable};
use super::messages::{NodeRequest, NodeResponse, NodeStatus};
use super::transport::{PeerMessage, Transport};
use crate::raft_types::NodeId;
use crate::storage::{LogStore, Participation, Replica, StoreError};
use crate::succession::{Superseded, supersedes};
use crate::timing::Timing;

/// The other nodes, as one node sees them.
pub(crate) struct Peers {
    transport: Box<dyn Transport>,
    /// The location of this node.
    pub(super) location: Option<String>,
    replica: Replica,
    pub(crate) log: LogStore,
    contacts: Mutex<Contacts>,
    timing: watch::Sender<Timing>,
    /// The participation state, as stored on disk.
    participation: watch::Sender<Participation>,
    saving_participation: tokio::sync::Mutex<()>,
    yielding: AtomicBool,
    silent: AtomicBool,
    /// Set when a member turns out to belong to a hub that has replaced this one.
    superseded: watch::Sender<Option<Superseded>>,
}

impl Peers {
    pub(crate) fn new(
        transport: Box<dyn Transport>,
        location: Option<String>,
        replica: Replica,
        log: LogStore,
        participation: Participation,
        timing: Timing,
    ) -> Arc<Self> {
        Arc::new(Self {
            transport,
            location,
            replica,
            log,
            contacts: Mutex::default(),
            timing: watch::Sender::new(timing),
            participation: watch::Sender::new(participation),
            saving_participation: tokio::sync::Mutex::default(),
            yielding: AtomicBool::new(false),
            silent: AtomicBool::new(false),
            superseded: watch::Sender::new(None),
        })
    }

    /// Resolves when a probe has shown that another hub has replaced this one.
    pub(crate) async fn superseded(&self) -> Option<Superseded> {
        *self.superseded.subscribe().wait_for(Option::is_some).await.ok()?
    }

    pub(crate) fn contacts(&self) -> MutexGuard<'_, Contacts> {
        self.contacts.lock()
    }

    pub(crate) fn timing(&self) -> Timing {
        *self.timing.borrow()
    }

    pub(crate) fn set_timing(&self, timing: Timing) {
        self.timing.send_replace(timing);
    }

    /// Whether the leader withholds its appends, so that the others elect another: openraft 0.9 cannot step down.
    pub(crate) fn is_silent(&self) -> bool {
        self.silent.load(Ordering::Relaxed)
    }

    /// Whether the leader takes no more commands. With a longer log than the others it could not vote for any of them.
    pub(crate) fn is_yielding(&self) -> bool {
        self.yielding.load(Ordering::Relaxed)
    }

    /// Called once in a heartbeat interval. The silence begins one call later, when the last entry has been sent.
    pub(crate) fn set_yielding(&self, yielding: bool) {
        let was_yielding = self.yielding.swap(yielding, Ordering::Relaxed);
        self.silent.store(was_yielding && yielding, Ordering::Relaxed);
    }

    pub(crate) fn participation(&self) -> watch::Ref<'_, Participation> {
        self.participation.borrow()
    }

    /// The change is visible only once it is durable.
    pub(crate) async fn change_participation(&self, change: impl FnOnce(&mut Participation)) -> Result<(), StoreError> {
        let _saving = self.saving_participation.lock().await;
        let mut changed = self.participation().clone();
        change(&mut changed);
        if changed != *self.participation() {
            self.log.save_participation(&changed).await?;
            self.participation.send_replace(changed);
        }
        Ok(())
    }

    /// Remembers that a node takes part in Raft, before anything that it said is counted.
    pub(crate) async fn witness(&self, node: NodeId) -> Result<(), Status> {
        if self.participation().witnessed.contains(&node) {
            return Ok(());
        }
        let saved = self.change_participation(|participation| participation.witnessed.extend([node])).await;
        saved.map_err(|error| Status::unavailable(error.to_string()))
    }

    /// The envelope for messages to a node, at this node's feature level.
    pub(crate) fn envelope(&self, recipient: NodeId) -> Envelope {
        self.replica.read(|state| Envelope { level: state.feature_level(), history_id: state.history_id(), recipient })
    }

    /// Sends a request to a node.
    pub(crate) async fn forward(
        &self,
        node: NodeId,
        address: &str,
        request: &NodeRequest,
    ) -> Result<NodeResponse, Status> {
        self.call(node, address, PeerMessage::Forward(self.envelope(node).wrap(request))).await
    }

    /// Probes the nodes at these addresses side by side.
    pub(crate) fn probe_all(
        self: &Arc<Self>,
        nodes: impl IntoIterator<Item = (NodeId, String)>,
    ) -> JoinSet<(NodeId, Result<NodeStatus, Status>)> {
        let probe = |(node, address): (NodeId, String)| {
            let peers = Arc::clone(self);
            async move { (node, peers.probe(node, &address).await) }
        };
        nodes.into_iter().map(probe).collect()
    }

    /// Asks a node for its status, in the format that every version reads.
    pub(crate) async fn probe(&self, node: NodeId, address: &str) -> Result<NodeStatus, Status> {
        let envelope = Envelope { level: FeatureLevel::INITIAL, ..self.envelope(node) };

        let sent = Instant::now();
        let answer = self.exchange(address, PeerMessage::Forward(envelope.wrap(&NodeRequest::Probe))).await;
        let rtt = sent.elapsed();

        let status: NodeStatus = match answer {
            Ok(json) => serde_json::from_slice(&json).map_err(|error| Status::internal(error.to_string()))?,
            // The node is so old that it cannot read a probe.
            Err(status) if status.code() == Code::InvalidArgument => NodeStatus::default(),
            Err(status) => return Err(status),
        };
        if self.replica.read(|state| supersedes(&status, state.history_id(), state.revision())) {
            self.superseded.send_replace(Some(Superseded { successor: node }));
        }
        envelope.check_history(status.history_id)?;

        let was_outdated = self.contacts().record_outdated(node, status.is_outdated());
        match self.check_supported(node) {
            Ok(()) => self.contacts().record_answer(node),
            Err(refusal) if !was_outdated => tracing::error!("{}", refusal.message()),
            Err(_) => {}
        }
        self.contacts().record_probe(node, rtt, &status);
        Ok(status)
    }

    /// Rejects a node that is older than [`VERSION_MIN`], until a probe shows that it was upgraded.
    pub(crate) fn check_supported(&self, node: NodeId) -> Result<(), Status> {
        if self.contacts().is_outdated(node) {
            return Err(Status::permission_denied(format!(
                "hub node {node} is older than {VERSION_MIN}, so this node does not work with it; hint: upgrade every \
                 hub node to {VERSION_MIN} first"
            )));
        }
        Ok(())
    }

    pub(super) async fn call<A: DeserializeOwned>(
        &self,
        node: NodeId,
        address: &str,
        message: PeerMessage,
    ) -> Result<A, Status> {
        self.check_supported(node)?;
        let answer = self.exchange(address, message).await?;
        self.contacts().record_answer(node);
        format::decode(&answer).map_err(undecodable)
    }

    async fn exchange(&self, address: &str, message: PeerMessage) -> Result<Vec<u8>, Status> {
        let timeout = self.timing().call_timeout(message.size());
        let answer = tokio::time::timeout(timeout, self.transport.call(address, message)).await;
        answer.map_err(|_| Status::deadline_exceeded(format!("{address} did not respond in time")))?
    }
}
