//! The join entries in effect, with the keys of their issuers (ADR 51).
//!
//! There is one list at a time: the state's if it has one, and otherwise the list in this node's file.

mod issuer;
mod schedule;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use api::hub as pb;
use hub_state::{Action, FeatureLevel, JoinEntry, JoinImport, NameState, State, Tagged};
use mesh::CollectTree as _;
use mesh::model::ClusterName;
use parking_lot::Mutex;
use settings::joins::ListedCluster;
use tokio::task::JoinSet;
use tonic::Status;

use crate::consensus::HUB_ACTOR;
use crate::join_entry::stored_entry;
use crate::node::Node;
use issuer::{Issuer, SystemTls};

/// The delay before a failed import is proposed again.
const IMPORT_RETRY: Duration = Duration::from_secs(1);

/// The clusters that this node admits without a secret.
pub(crate) struct JoinEntries {
    /// The entries of this node's configuration file.
    of_file: Vec<JoinEntry>,
    /// The list that was in effect when the state was last read.
    latest: Mutex<Option<Arc<List>>>,
}

/// One version of the list.
struct List {
    /// Its [`State::join_list_revision`]; `None` for the list of the file.
    revision: Option<u64>,
    entries: BTreeMap<ClusterName, Listed>,
}

/// One cluster that may join.
#[derive(Clone)]
pub(super) struct Listed {
    pub(super) entry: JoinEntry,
    pub(super) issuer: Arc<Issuer>,
}

impl JoinEntries {
    pub(crate) fn new(of_file: &[ListedCluster]) -> Self {
        Self { of_file: of_file.iter().map(stored_entry).collect(), latest: Mutex::default() }
    }

    pub(super) fn get(&self, state: &State, cluster: &ClusterName) -> Option<Listed> {
        self.in_effect(state).entries.get(cluster).cloned()
    }

    /// The list for this state. An entry keeps its fetched keys as long as it names the same issuer.
    fn in_effect(&self, state: &State) -> Arc<List> {
        let revision = state.join_list_revision();
        let mut latest = self.latest.lock();
        if let Some(list) = latest.as_ref().filter(|list| list.revision == revision) {
            return Arc::clone(list);
        }

        let listed = |entry: &JoinEntry| {
            let known = latest.as_ref().and_then(|list| list.entries.get(&entry.cluster));
            let issuer = match known.filter(|known| known.issuer.is_of(entry)) {
                Some(known) => Arc::clone(&known.issuer),
                None => Arc::new(Issuer::of(entry)),
            };
            (entry.cluster.clone(), Listed { entry: entry.clone(), issuer })
        };
        let entries = match revision {
            Some(_) => state.join_entries().map(listed).collect_tree(),
            None => self.of_file.iter().map(listed).collect_tree(),
        };

        Arc::clone(latest.insert(Arc::new(List { revision, entries })))
    }

    /// Moves the file's entries into the state when that is due, and keeps the issuers' keys current. Runs until the
    /// future is dropped.
    pub(crate) async fn run(self: Arc<Self>, node: Node) {
        tokio::join!(self.hand_over_file(&node), self.refresh_keys(&node));
    }

    /// Each issuer has its own task, so that a stalled issuer delays no other.
    async fn refresh_keys(&self, node: &Node) {
        let system_tls = Arc::new(SystemTls::new());
        // Dropping a set ends its task.
        let mut tasks: BTreeMap<ClusterName, (Arc<Issuer>, JoinSet<()>)> = BTreeMap::new();
        let mut position = node.replica().position();

        loop {
            let list = node.replica().read(|state| self.in_effect(state));

            tasks.retain(|cluster, (issuer, _)| {
                list.entries.get(cluster).is_some_and(|listed| Arc::ptr_eq(&listed.issuer, issuer))
            });
            for (cluster, Listed { issuer, .. }) in &list.entries {
                tasks.entry(cluster.clone()).or_insert_with(|| {
                    let mut task = JoinSet::new();
                    task.spawn(Arc::clone(issuer).refresh_keys(node.clone(), Arc::clone(&system_tls)));
                    (Arc::clone(issuer), task)
                });
            }

            while Arc::ptr_eq(&list, &node.replica().read(|state| self.in_effect(state))) {
                if position.changed().await.is_err() {
                    return;
                }
            }
        }
    }

    /// Waits until the state has a list, and then logs that the file's entries have no effect.
    async fn hand_over_file(&self, node: &Node) {
        if self.of_file.is_empty() {
            return;
        }

        let mut position = node.replica().position();
        while node.feature_level() < FeatureLevel::TAGGED {
            if position.changed().await.is_err() {
                return;
            }
        }

        // The barrier keeps a node that is still catching up from proposing, and from reporting old differences.
        let import = || async {
            node.barrier().await?;
            self.import_if_due(node).await
        };
        while let Err(status) = import().await {
            tracing::debug!(reason = status.message(), "the join entries are not imported yet");
            tokio::time::sleep(IMPORT_RETRY).await;
        }

        let differing = node.replica().read(|state| self.unused(state)).differing;
        tracing::warn!(
            ?differing,
            "the hub's state has the join entries, so `joins` in this node's file has no effect; hint: edit them with \
             `hubctl mesh apply`, and remove `joins` from the file"
        );
    }

    /// Makes the file's entries the state's list, if the state can have one and has none. A file without entries is
    /// never imported, so that it cannot displace the file of another node.
    pub(crate) async fn import_if_due(&self, node: &Node) -> Result<(), Status> {
        let lacks_list =
            |state: &State| state.feature_level() >= FeatureLevel::TAGGED && state.join_list_revision().is_none();
        if self.of_file.is_empty() || !node.replica().read(lacks_list) {
            return Ok(());
        }

        let import = JoinImport { node: node.id(), entries: self.of_file.clone() };
        node.propose(HUB_ACTOR.to_owned(), Action::ImportJoinEntries(Tagged(import))).await?;
        node.barrier().await
    }

    /// The entries of this node's file, once they have no effect.
    pub(crate) fn unused(&self, state: &State) -> pb::UnusedJoins {
        if state.join_list_revision().is_none() {
            return pb::UnusedJoins::default();
        }

        let differing = self.of_file.iter().filter(|entry| state.join_entry(&entry.cluster) != Some(entry));
        pb::UnusedJoins {
            entries: self.of_file.len() as u64,
            differing: differing.map(|entry| entry.cluster.to_string()).collect(),
            ..pb::UnusedJoins::default()
        }
    }

    /// Describes the entries for `hubctl hub joins`.
    pub(crate) fn describe(&self, state: &State) -> Vec<pb::JoinEntry> {
        let list = self.in_effect(state);

        let describe = |Listed { entry, issuer }: &Listed| {
            let scope = if list.revision.is_some() { state.scope_in_file(&entry.cluster) } else { entry.scope.clone() };
            pb::JoinEntry {
                cluster: entry.cluster.to_string(),
                issuer: entry.issuer.clone(),
                state: match state.name_state(&entry.cluster) {
                    NameState::Free => "waiting",
                    NameState::Member => "member",
                    NameState::Removed => "removed",
                }
                .to_owned(),
                scope: scope.as_ref().map(Into::into),
                keys_error: issuer.error().unwrap_or_default(),
            }
        };

        list.entries.values().map(describe).collect()
    }
}
