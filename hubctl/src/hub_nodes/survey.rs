//! What the hub's nodes say about themselves, asked all at once and without a quorum.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use api::hub::StatusResponse;
use futures_util::future::join_all;
use hub_client::{HubClient, HubError};
use mesh::CollectTree as _;

use super::membership::Membership;

/// What was answered at each address.
pub(crate) struct Survey(pub(crate) BTreeMap<String, Result<StatusResponse, HubError>>);

/// The status of the node at an address.
#[derive(Clone, Copy)]
pub(crate) struct Answer<'a> {
    pub(crate) address: &'a str,
    pub(crate) status: &'a StatusResponse,
}

impl Survey {
    /// Asks the node at each address, and waits no longer than `within`.
    pub(crate) async fn ask(hub: &HubClient, addresses: Vec<String>, within: Duration) -> Self {
        let hub = hub.clone().with_deadline(within);
        let answers = join_all(addresses.iter().map(|address| hub.status_of(address))).await;
        Self(addresses.into_iter().zip(answers).collect_tree())
    }

    /// The addresses at which a node runs, the best first: those that know a leader, then those that do not, and then
    /// those that do not show their status to this credential.
    pub(crate) fn best_addresses(&self) -> Vec<&str> {
        let mut answers = self.answers();
        answers.sort_by_key(|answer| answer.status.leader_id == 0);

        let denying = self.0.iter().filter(|(_, answer)| answer.as_ref().is_err_and(|error| error.code().is_some()));
        answers.iter().map(|answer| answer.address).chain(denying.map(|(address, _)| address.as_str())).collect()
    }

    /// The nodes that answered, the most advanced first. A restored hub has higher revisions than what it came from.
    pub(crate) fn answers(&self) -> Vec<Answer<'_>> {
        let answers = self.0.iter().filter_map(|(address, it)| Some(Answer { address, status: it.as_ref().ok()? }));
        let mut answers: Vec<_> = answers.collect();
        answers.sort_by_key(|Answer { status, .. }| {
            std::cmp::Reverse((status.revision, status.applied_index, status.leader_id == status.node_id))
        });
        answers
    }

    /// Fails if nodes are running but none accepts the credential, which must not look like an outage.
    pub(crate) fn accepted(self) -> Result<Self> {
        let rejections = self.0.values().filter_map(|answer| answer.as_ref().err()).filter(|it| it.is_from_node());
        match rejections.max_by_key(|error| error.code().is_some()).filter(|_| self.answers().is_empty()) {
            Some(HubError::Unreachable { source, .. }) => anyhow::bail!("{}", source.message()),
            Some(error) => anyhow::bail!("{error}"),
            None => Ok(self),
        }
    }

    /// The answer of one node.
    pub(crate) fn of(&self, id: u64) -> Option<Answer<'_>> {
        self.answers().into_iter().find(|answer| answer.status.node_id == id)
    }

    /// The members, as the most advanced node knows them.
    pub(crate) fn membership(&self) -> Membership {
        self.answers().first().map(|answer| answer.status.into()).unwrap_or_default()
    }
}
