//! `hubctl drain`: moves the callers of other clusters away from a cluster, or with `--all` every caller.

mod callers;
mod forecast;
mod open;
pub(super) mod policies;
mod remains;
mod sites;
mod times;
mod wait;

use std::time::Duration;

use ::mesh::model::ClusterName;
use admin_api::agent::{Dependence, GetDependence};
use anyhow::Result;
use api::hub::{DrainClusterRequest, DrainOptions};
use futures_util::future::{join_all, select_ok};
use hint::Hint;
use hub_client::HubClient;
use serde_json::json;

use crate::cli::Drain;
use crate::context::Context;
use crate::failure;
use crate::installation::{Cluster, Installation};
use crate::output::{self, note};
use forecast::Forecast;
use times::ANSWER_TIMEOUT;

/// How long an agent may take to answer.
const AGENT_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) async fn run(context: &Context, options: Drain) -> Result<u8> {
    let cluster = ClusterName::new(options.name.clone())?;
    if options.dry_run {
        return dry_run(context, &cluster, &options).await;
    }

    let over = options.over;
    if options.drill.is_some_and(|drill| drill <= over) {
        let hint = "the ramp is part of the drill; raise --for or lower --over";
        return Err(Hint::error(format!("--for must be longer than --over, which is {over} s"), hint));
    }

    let client = super::cluster::client(context, &options.credential, &cluster).await?;
    if options.wait {
        context.require_clusters()?;
    }
    if options.all && !options.force {
        sites::check_other_site(context, &client, cluster.as_str()).await?;
    }
    if options.all {
        Box::pin(check_evacuation(context, &cluster, options.force)).await?;
    }

    let revision = request(&client, &cluster, &options).await?;
    announce(&cluster, &options);
    let state = if options.all { "evacuating" } else { "draining" };
    let mut document = json!({"cluster": cluster, "state": state, "revision": revision});

    let mut is_done = true;
    if options.wait {
        // The checks before the drain did not wait long for a silent cluster.
        let remains = wait::until_idle(&context.current_installation().await?, cluster.as_str(), &options).await;
        is_done = remains.is_idle();
        if !context.output.is_document() {
            remains.print()?;
        }
        remains.incomplete.iter().for_each(|gap| note(&format!("warning: {gap}")));
        note(&remains.conclusion(cluster.as_str()));
        document["idle"] = is_done.into();
        document["remaining"] = serde_json::to_value(remains)?;
    } else if options.all && !wait::is_confirmed_soon(context, cluster.as_str()).await {
        note(&format!("warning: the agents of {cluster} have not confirmed it; until they do, its own callers stay"));
    }

    if context.output.is_document() {
        output::document(context.output, &document)?;
    }
    Ok(u8::from(!is_done))
}

/// A cluster that does not answer may be the reason for the evacuation, so it does not prevent one.
async fn check_evacuation(context: &Context, cluster: &ClusterName, is_forced: bool) -> Result<()> {
    let asking = async { forecast(context, &context.installation().await?, cluster, ANSWER_TIMEOUT).await };
    let Ok(Ok(forecast)) = tokio::time::timeout(2 * ANSWER_TIMEOUT, Box::pin(asking)).await else {
        note(&format!("warning: cannot tell which services and policies depend on {cluster}; try --dry-run"));
        return Ok(());
    };
    forecast.warnings().iter().for_each(|line| note(line));
    if forecast.unprotected.is_empty() || is_forced {
        return Ok(());
    }
    let hint = "apply these policies in the other clusters, or pass --force";
    Err(Hint::error(format!("other clusters would serve requests that {cluster} denies"), hint))
}

/// Returns the hub's revision.
async fn request(client: &HubClient, cluster: &ClusterName, options: &Drain) -> Result<u64> {
    let over_ms = options.over.saturating_mul(1000);
    let for_ms = options.drill.map(|seconds| seconds.saturating_mul(1000));
    let is_plain = !options.all && for_ms.is_none();
    let options = (!is_plain).then(|| DrainOptions { cluster: cluster.to_string(), all: options.all, for_ms });

    Ok(client.drain_cluster(DrainClusterRequest { cluster: cluster.to_string(), over_ms, options }).await?.revision)
}

fn announce(cluster: &ClusterName, Drain { over, all, drill, .. }: &Drain) {
    note(&format!(
        "traffic to {cluster} decreases over {over} s; after that it receives only requests that no other cluster can \
         serve"
    ));
    if *all {
        note(
            "its own callers move too, and its ingress gateways fail /healthz/serving while another cluster can serve their routes",
        );
    } else {
        note("its own callers and visitors stay; to move them too, add --all");
    }
    if let Some(seconds) = drill {
        note(&format!("this is a drill, which ends {seconds} s after its start"));
    }
    note(&format!("run `hubctl clusters` to see the progress, or `hubctl undrain {cluster}` to stop draining"));
}

/// Prints what would happen to each service if the cluster were switched off. The exit code is 1 if a service would
/// fail, if the outcomes are incomplete, or if the evacuation would be rejected.
async fn dry_run(context: &Context, cluster: &ClusterName, options: &Drain) -> Result<u8> {
    let installation = context.installation().await?;
    let mut forecast = forecast(context, &installation, cluster, AGENT_TIMEOUT).await?;
    if let Ok(own) = installation.cluster(cluster.as_str()) {
        let streams = open::streams(own, true).await;
        forecast.open_streams = callers::rows(streams.found.open);
        forecast.incomplete.extend(streams.gap);
    }

    output::print(context.output, &forecast.table(), &forecast)?;
    forecast.warnings().iter().for_each(|line| note(line));
    if forecast.failing.is_empty() && forecast.is_complete() {
        note(&format!("no service fails if {cluster} is switched off"));
    }

    let mut is_rejected = false;
    if options.all && !options.force {
        is_rejected = !forecast.unprotected.is_empty();
        if let Ok(hub) = context.hub()
            && let Err(error) = sites::check_other_site(context, &hub, cluster.as_str()).await
        {
            note(&failure::describe(&error));
            is_rejected = true;
        }
    }
    Ok(u8::from(is_rejected || !forecast.failing.is_empty() || !forecast.is_complete()))
}

async fn forecast(
    context: &Context,
    installation: &Installation,
    cluster: &ClusterName,
    timeout: Duration,
) -> Result<Forecast> {
    let route = GetDependence { cluster: cluster.to_string() };
    let members = tokio::time::timeout(ANSWER_TIMEOUT, async { super::mesh::members(&context.hub()?).await });
    let (answers, members) =
        tokio::join!(join_all(installation.clusters.iter().map(|it| ask(it, &route, timeout))), Box::pin(members));
    // Members that the command cannot reach may have callers too.
    let mut members = members.ok().and_then(Result::ok).unwrap_or_default();
    members.extend(installation.unreadable.iter().map(|it| it.cluster.clone()));
    if !members.contains(&route.cluster) {
        installation.cluster(&route.cluster)?;
    }
    let mut by_cluster = std::collections::BTreeMap::new();
    by_cluster.extend(members.into_iter().map(|name| (name, None)));
    by_cluster.extend(installation.clusters.iter().map(|it| it.name.clone()).zip(answers));
    Ok(Forecast::of(cluster.as_str(), &by_cluster))
}

/// The answer of whichever agent has one first.
async fn ask(cluster: &Cluster, route: &GetDependence, timeout: Duration) -> Option<Dependence> {
    cluster.agents.first()?;
    let asked = cluster
        .agents
        .iter()
        .map(|agent| Box::pin(async { agent.admin.get_document(route, timeout).await.ok().flatten().ok_or(()) }));
    Some(select_ok(asked).await.ok()?.0)
}
