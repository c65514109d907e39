//! What members say about themselves, as the hub passes it on (ADR 58).

use std::collections::BTreeMap;
use std::time::Duration;

use api::hub::{ListedSummary, MemberSummary, ProcessCount};
use hub_client::{Code, HubClient, HubError};
use mesh::CollectTree as _;
use serde::Serialize;

use crate::context::Context;
use crate::output::note;

/// A node waits up to two seconds for the other nodes.
const TIMEOUT: Duration = Duration::from_secs(3);

/// The recent summaries, by member.
pub(in crate::commands) type Summaries = BTreeMap<String, Summary>;

/// One member's claim. `MemberSummary` describes the fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(in crate::commands) struct Summary {
    pub(in crate::commands) age_ms: u64,
    pub(in crate::commands) versions: Vec<Processes>,
    #[serde(skip)]
    pub(in crate::commands) reachable: Vec<String>,
    pub(in crate::commands) unreachable: Vec<String>,
    pub(in crate::commands) not_accepted: Vec<String>,
    pub(in crate::commands) revoked: Vec<String>,
    pub(in crate::commands) rejected_facts_of: Vec<String>,
    pub(in crate::commands) omitted_peers: u32,
    pub(in crate::commands) rejected_objects: Vec<String>,
    pub(in crate::commands) rejected_object_count: u32,
    pub(in crate::commands) ca_expires_at_ms: u64,
}

/// How many processes of a member run one component in one version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(in crate::commands) struct Processes {
    pub(in crate::commands) component: String,
    pub(in crate::commands) version: String,
    pub(in crate::commands) processes: u32,
}

/// The hub did not answer the question for summaries, so the states of members that `hubctl` cannot ask are unknown.
#[derive(Debug, thiserror::Error)]
#[error("the hub did not list the members' summaries: {0}; hint: run `hubctl hub status`")]
pub(in crate::commands) struct Unlisted(String);

/// Asks the hub of a command. There are no summaries without a credential for it, or if it is of 0.6.0.
pub(in crate::commands) async fn read(context: &Context) -> Result<Summaries, Unlisted> {
    match context.hub() {
        Ok(client) => read_from(client).await,
        Err(_) => Ok(Summaries::new()),
    }
}

/// Like [`read`], with a given client.
pub(in crate::commands) async fn read_from(client: HubClient) -> Result<Summaries, Unlisted> {
    match tokio::time::timeout(TIMEOUT, Box::pin(list(client.with_deadline(TIMEOUT)))).await {
        Ok(Ok(listed)) => Ok(listed.into_iter().map(|it| (it.cluster.clone(), Summary::from(it))).collect_tree()),
        Ok(Err(error)) if error.code() == Some(Code::Unimplemented) => Ok(Summaries::new()),
        Ok(Err(error)) => Err(Unlisted(hint::split(&error.to_string()).message.to_owned())),
        Err(_) => Err(Unlisted(format!("no answer within {} s", TIMEOUT.as_secs()))),
    }
}

/// Warns of summaries that could not be read, and continues without them.
pub(in crate::commands) fn or_warn(read: Result<Summaries, Unlisted>) -> Summaries {
    read.inspect_err(|error| note(&format!("warning: {error}"))).unwrap_or_default()
}

/// During an upgrade, only some nodes know the call.
async fn list(client: HubClient) -> Result<Vec<ListedSummary>, HubError> {
    let mut answer = client.list_summaries().await;
    for address in client.addresses() {
        if !answer.as_ref().is_err_and(|error| error.code() == Some(Code::Unimplemented)) {
            break;
        }
        client.prefer(&address);
        answer = client.list_summaries().await;
    }
    answer
}

impl From<ListedSummary> for Summary {
    fn from(listed: ListedSummary) -> Self {
        let summary: MemberSummary = listed.summary.unwrap_or_default();
        let processes = |ProcessCount { component, version, processes }| Processes { component, version, processes };
        Self {
            age_ms: listed.age_ms,
            versions: summary.versions.into_iter().map(processes).collect(),
            reachable: summary.reachable,
            unreachable: summary.unreachable,
            not_accepted: summary.not_accepted,
            revoked: summary.revoked,
            rejected_facts_of: summary.rejected_facts_of,
            omitted_peers: summary.omitted_peers,
            rejected_objects: summary.rejected_objects,
            rejected_object_count: summary.rejected_object_count,
            ca_expires_at_ms: summary.ca_expires_at_ms,
        }
    }
}
