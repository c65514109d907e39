//! Asks the other nodes what they have, and passes newer roots on to them.

use std::collections::BTreeMap;
use std::time::Duration;

use api::hub as pb;
use hub_client::{HubClient, HubError};
use identity::Credentials;
use mesh::CollectTree as _;
use mesh::model::TrustDomain;
use parking_lot::Mutex;
use tokio::task::JoinSet;

use super::roots::Roots;
use crate::node::Node;

/// Shorter than an operator waits for the answer of one node.
const DEADLINE: Duration = Duration::from_secs(2);

/// Clients of the other members, by address.
pub(super) struct Peers {
    credentials: Credentials,
    clients: Mutex<BTreeMap<String, HubClient>>,
}

/// What another member answered.
pub(super) struct PeerReport {
    pub(super) id: u64,
    pub(super) answer: Result<pb::ReportCertificatesResponse, String>,
    client: Option<HubClient>,
}

impl Peers {
    pub(super) fn new(credentials: Credentials) -> Self {
        Self { credentials, clients: Mutex::default() }
    }

    /// Asks all other members at once, learners too.
    pub(super) async fn reports(&self, node: &Node, request: pb::ReportCertificatesRequest) -> Vec<PeerReport> {
        let hub = TrustDomain::of_hub(&node.inner.mesh);
        let members = node.replica().nodes();
        let location = node.consensus().settings.location();
        let mut calls = JoinSet::new();
        for (id, member) in members.iter().filter(|(id, _)| **id != node.id()) {
            calls.spawn(ask(*id, self.client(member.api_from(location), &hub), request));
        }
        let reports = calls.join_all().await;
        // Nodes that did not answer get a new connection, because their names may now resolve to other addresses.
        let answered = reports.iter().filter_map(|report| Some((members.get(&report.id)?, report.client.clone()?)));
        let answered = answered.map(|(member, client)| (member.api_from(location).clone(), client)).collect_tree();
        *self.clients.lock() = answered;
        reports
    }

    /// The summaries of the other nodes. Nodes that have not answered lately are skipped, so that operators do not wait.
    pub(super) async fn summaries(&self, node: &Node) -> Vec<pb::AgentSummary> {
        let hub = TrustDomain::of_hub(&node.inner.mesh);
        let members = node.replica().nodes();
        let location = node.consensus().settings.location();
        let request = pb::ReportCertificatesRequest { with_summaries: true, ..Default::default() };

        let mut calls = JoinSet::new();
        for (id, member) in members.iter().filter(|(id, _)| **id != node.id() && node.consensus().reaches(**id)) {
            calls.spawn(ask(*id, self.client(member.api_from(location), &hub), request));
        }
        let answers = calls.join_all().await.into_iter().flat_map(|report| report.answer);
        answers.flat_map(|answer| answer.summaries).collect()
    }

    fn client(&self, address: &str, hub: &TrustDomain) -> Result<HubClient, HubError> {
        if let Some(known) = self.clients.lock().get(address) {
            return Ok(known.clone());
        }
        Ok(HubClient::new(vec![address.to_owned()], self.credentials.clone(), hub.clone())?.with_deadline(DEADLINE))
    }
}

impl PeerReport {
    /// Sends the roots if the member has older ones, or the same ones without the key. The key goes only to a member's
    /// address, never to whoever asks.
    pub(super) async fn pass_on(&self, roots: &Roots) {
        let (Ok(answer), Some(client), Some(key)) = (&self.answer, &self.client, &roots.key) else { return };
        let theirs = answer.node.as_ref().and_then(|node| node.roots.as_ref());
        let lacks_key = answer.node.as_ref().is_some_and(|node| !node.renews) && theirs == Some(&roots.public);
        if lacks_key || theirs.is_some_and(|theirs| theirs.generation < roots.public.generation) {
            let request = pb::SetRootsRequest { roots: Some(roots.public.clone()), key_pem: key.pem.clone() };
            if let Err(error) = client.set_roots(request).await {
                tracing::warn!(
                    node = self.id,
                    error = &error as &dyn std::error::Error,
                    "failed to send the hub's roots to a node"
                );
            }
        }
    }
}

async fn ask(id: u64, client: Result<HubClient, HubError>, request: pb::ReportCertificatesRequest) -> PeerReport {
    let failed = |why: String| PeerReport { id, answer: Err(why), client: None };
    let client = match client {
        Ok(client) => client,
        Err(error) => return failed(error.to_string()),
    };
    match client.report_certificates(request).await {
        Ok(answer) if answer.node.as_ref().is_some_and(|node| node.id == id) => {
            PeerReport { id, answer: Ok(answer), client: Some(client) }
        }
        Ok(_) => failed("a different node responded at its address".to_owned()),
        Err(HubError::Unreachable { source, .. }) => failed(format!("unreachable: {}", source.message())),
        Err(error) => failed(error.to_string()),
    }
}
