//! `hubctl undrain` and `hubctl cluster leave`: requested by an operator, or by the cluster itself.

use std::collections::BTreeSet;
use std::time::Duration;

use ::mesh::model::ClusterName;
use anyhow::{Context as _, Result};
use api::hub::{DrainClusterRequest, Kind, LeaveClusterRequest, ReadRequest};
use hint::Hint;
use hub_client::{HubClient, member_client};
use mesh::CollectTree as _;
use serde_json::json;
use tonic::Code;

use crate::cli::{CredentialArgs, Leave, Undrain};
use crate::context::Context;
use crate::output::{self, note};

/// How long a step may take to propagate, before the next one.
const PROPAGATION_DELAY: Duration = Duration::from_secs(3);

pub(super) async fn undrain(context: &Context, options: Undrain) -> Result<u8> {
    let cluster = ClusterName::new(options.name)?;
    let revision =
        client(context, &options.credential, &cluster).await?.undrain_cluster(cluster.as_str()).await?.revision;
    note(&format!("{cluster} receives its normal share of traffic again"));
    print_result(context, &cluster, "undrained", revision)
}

pub(super) async fn leave(context: &Context, options: Leave) -> Result<u8> {
    let cluster = ClusterName::new(options.name)?;
    let client = client(context, &options.credential, &cluster).await?;
    let force = options.force || only_a_marker_would_disappear(&client, &cluster).await?;
    let step = |remove| LeaveClusterRequest { cluster: cluster.to_string(), force, remove };
    let drained = drain_first(&client, &cluster).await?;
    if let Err(error) = client.leave_cluster(step(false)).await {
        if drained {
            client.undrain_cluster(cluster.as_str()).await?;
        }
        return Err(error.into());
    }
    note(&format!("{cluster}'s exports are withdrawn and its tokens are invalid"));
    tokio::time::sleep(PROPAGATION_DELAY).await;
    let revision = match client.leave_cluster(step(true)).await {
        Ok(change) => change.revision,
        // After the first step there is only one reason for this error: the cluster is no longer a member, and the
        // response to an earlier attempt was lost.
        Err(error) if error.code() == Some(Code::FailedPrecondition) => 0,
        Err(error) => return Err(error.into()),
    };
    note(&format!(
        "{cluster} has left; its connections close within 5 s. To let another CA use its name, run `hubctl token \
         create --reuse-name`"
    ));
    print_result(context, &cluster, "left", revision)
}

/// The hub takes the request for a relay for a service, and would keep its last exporter from leaving.
async fn only_a_marker_would_disappear(client: &HubClient, cluster: &ClusterName) -> Result<bool> {
    let request = ReadRequest { kind: Kind::Export.into(), cluster: String::new(), stale: false };
    let keys = client.read(request).await?.resources.into_iter().filter_map(|resource| resource.key);
    let (own, others): (Vec<_>, Vec<_>) = keys.partition(|key| key.cluster == cluster.as_str());
    let others: BTreeSet<_> = others.into_iter().map(|key| key.name).collect_tree();
    let mut alone = own.iter().filter(|key| !others.contains(&key.name)).peekable();
    Ok(alone.peek().is_some() && alone.all(|key| ::mesh::model::is_marker(&key.name)))
}

/// Lets requests in flight complete while new ones go to other clusters. True if the cluster was not draining yet.
async fn drain_first(client: &HubClient, cluster: &ClusterName) -> Result<bool> {
    let request = ReadRequest { kind: Kind::Drain.into(), cluster: cluster.to_string(), stale: false };
    if !client.read(request).await?.resources.is_empty() {
        return Ok(false);
    }
    client.drain_cluster(DrainClusterRequest { cluster: cluster.to_string(), over_ms: 0, options: None }).await?;
    tokio::time::sleep(PROPAGATION_DELAY).await;
    Ok(true)
}

/// A client of the hub for a request about a member.
pub(super) async fn client(context: &Context, credential: &CredentialArgs, cluster: &ClusterName) -> Result<HubClient> {
    if let Some(directory) = &credential.data {
        return member_client(directory).with_context(|| {
            format!("{} is not the data directory of an agent that has joined a mesh", directory.display())
        });
    }
    let client = context.hub()?;
    let members = super::mesh::members(&client).await?;
    if members.is_empty() || members.iter().any(|member| member == cluster.as_str()) {
        return Ok(client);
    }
    Err(Hint::error(
        format!("cluster {cluster} is not a member"),
        format!("available clusters: {}", members.join(", ")),
    ))
}

fn print_result(context: &Context, cluster: &ClusterName, state: &str, revision: u64) -> Result<u8> {
    if context.output.is_document() {
        output::document(context.output, &json!({"cluster": cluster, "state": state, "revision": revision}))?;
    }
    Ok(0)
}
