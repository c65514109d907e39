//! The first start of a node: it is admitted, and if the hub is new, exactly one node writes the first membership.

use std::collections::BTreeMap;
use std::time::Duration;

use hub_state::State;
use mesh::CollectTree as _;
use tokio::time::Instant;

use super::admission::{Admission, Inquiry, decide, remedy};
use super::handle::Consensus;
use crate::peer::NodeStatus;
use crate::raft_types::NodeId;

const RETRY_INTERVAL: Duration = Duration::from_millis(100);

impl Consensus {
    /// Returns when the node takes part in Raft, or with the reason why it never may.
    pub(super) async fn seek_admission(&self) -> anyhow::Result<()> {
        let (id, began) = (self.id(), Instant::now());
        let mut addresses = self.other_configured_members();
        let mut reported = None;

        while !self.peers.participation().admitted {
            let mut answers = self.survey(addresses.clone()).await;
            // What the hub before a restore has seen does not count.
            if let Some(restored) = self.replica.read(State::history_id) {
                answers.retain(|_, answer| answer.history_id == Some(restored));
            }

            let configured = self.settings.members.keys().copied().collect_tree();
            let admission = decide(&Inquiry { id, configured, answers: &answers, waited: began.elapsed() });
            match &admission {
                Admission::Admitted => {
                    let admit = self.peers.change_participation(|participation| {
                        participation.admitted = true;
                        participation.began_empty = true;
                    });
                    return Ok(admit.await?);
                }
                Admission::Refused { witness } => anyhow::bail!(
                    "node {id} has no data, but node {witness} knows that it was a member of the hub: reusing this \
                     ID could undo acknowledged writes; hint: {}",
                    remedy(id, &answers)
                ),
                waiting if Some(waiting) == reported.as_ref() => {}
                Admission::WaitFor(nodes) => {
                    tracing::info!(
                        ?nodes,
                        "this node has no data and is waiting for the listed nodes to confirm that its ID is new; \
                         hint: if those nodes are gone, list the current nodes in `members`"
                    );
                }
                Admission::WaitForUpgrade => {
                    tracing::warn!("this node has no data, and is waiting until the outdated nodes are upgraded");
                }
            }

            reported = Some(admission);
            for status in answers.values() {
                if status.location.as_deref() == self.settings.location() {
                    addresses.extend(status.members.clone());
                } else {
                    // Addresses that are already known take precedence, because a node in this location is better
                    // reached at its own address than at its advertised one.
                    addresses = status.advertised.clone().into_iter().chain(addresses).collect_tree();
                }
            }
            addresses.remove(&id);
            tokio::time::sleep(RETRY_INTERVAL).await;
        }

        Ok(())
    }

    /// On the node with the lowest id, if it has no Raft state: waits until a majority of the members (itself included)
    /// reports that there is no hub yet, then initialises one.
    pub(super) async fn form_hub(&self) -> anyhow::Result<()> {
        let members = &self.settings.members;
        while members.keys().next() == Some(&self.id()) && !self.raft.is_initialized().await? {
            let answers = self.survey(self.other_configured_members()).await;
            if answers.values().any(|status| status.last_log_id.is_some()) {
                tracing::warn!("this node has no data but the other hub nodes do; waiting to be added as a member");
                break;
            }
            let ready = answers.values().filter(|status| status.admitted);
            if (ready.count() + 1) * 2 > members.len() && !answers.values().any(NodeStatus::is_outdated) {
                self.raft.initialize(members.clone()).await?;
                tracing::info!(members = members.len(), "a new hub was initialised");
                break;
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        Ok(())
    }

    fn other_configured_members(&self) -> BTreeMap<NodeId, String> {
        let others = self.settings.members.iter().filter(|(id, _)| **id != self.id());
        others.map(|(id, node)| (*id, node.api_from(self.settings.location()).clone())).collect_tree()
    }
}
