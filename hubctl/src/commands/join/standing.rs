//! Whether a cluster that has just joined has its name, or runs beside another instance.

use std::time::Duration;

use admin_api::agent::{GetMembership, Membership, Standing};
use anyhow::Result;
use kube::Client;
use tokio::time::{Instant, sleep};

use crate::installation::recorded::{self, RecordedMember};
use crate::kubernetes::{agent_secrets, pod_admin};
use crate::output::note;

/// The hub decides once the holder's lease has expired, and the other members have reported that its gateways are gone.
const DECISION_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Records the context, and returns whether its cluster has the name. Later commands keep using the instance that serves.
pub(super) async fn record(client: &Client, cluster: &str, context: &str) -> Result<bool> {
    let deadline = Instant::now() + DECISION_TIMEOUT;
    let mut membership = ask(client).await;
    while membership.as_ref().is_some_and(|it| it.standing == Standing::Waiting) && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
        membership = ask(client).await;
    }
    if let Some(membership) = membership {
        recorded::add_instance(&membership.instance, context)?;
        if let Some(problem) = membership.problem(cluster) {
            note(&format!("warning: the cluster publishes nothing: {problem}"));
            return Ok(false);
        }
    }

    let hub_roots = agent_secrets::mesh(client).await.unwrap_or_default().roots;
    recorded::add(RecordedMember { cluster: cluster.to_owned(), context: context.to_owned(), hub_roots })?;
    Ok(true)
}

/// `None` if no agent answers.
async fn ask(client: &Client) -> Option<Membership> {
    pod_admin::ask_agents(client, &GetMembership).await.into_iter().next()
}
