//! Whether the hub's pods in one cluster can restart now, without costing the hub its quorum.

use std::time::Duration;

use anyhow::Result;
use api::hub::Member;
use hint::Hint;
use kube::Client;

use super::home::{Home, HubInstallation};
use super::{changes, hub_move, hub_plan};

/// The timeout for probing the hub's members. A hub that does not answer in this time has no quorum to lose.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Fails if the installation would restart a voter while a node elsewhere is down, and the hub needs that voter.
pub(crate) async fn check(client: &Client, home: &Home, installation: &HubInstallation) -> Result<()> {
    if installation.other_nodes.is_empty() {
        return Ok(());
    }

    let mut objects = hub_plan::plan(home, installation)?.objects()?;
    objects.retain(|object| object.resource.kind == "StatefulSet");
    let changes = changes::of_applying(client, &objects).await?;
    if !changes.iter().flat_map(|change| &change.differences).any(|line| line.contains("spec.template")) {
        return Ok(());
    }

    let probe = async { anyhow::Ok(hub_move::any_node(home, installation).await?.probe_members().await?) };
    let Ok(Ok(status)) = tokio::time::timeout(TIMEOUT, probe).await else { return Ok(()) };
    let Some(down) = node_to_repair_first(&status.members, &installation.node_ids()) else { return Ok(()) };

    Err(Hint::error(
        format!("node {down} is down, so restarting the nodes in {} would stop the hub", installation.context),
        "repair or remove that node first; `hubctl hub status` shows where it runs, and --skip-preflight restarts anyway",
    ))
}

/// Returns a voter in another location that is down, if the quorum now depends on every running voter. `own` lists the
/// nodes that are about to restart.
fn node_to_repair_first(members: &[Member], own: &[u64]) -> Option<u64> {
    let (running, down): (Vec<_>, Vec<_>) = members.iter().filter(|it| it.voter).partition(|it| it.reachable);
    let quorum = (running.len() + down.len()) / 2 + 1;
    let is_own = |member: &&Member| own.contains(&member.id);

    // If a node in this cluster is down, allow the update, because it may repair that node.
    let stops_hub = running.len() == quorum && running.iter().any(is_own) && !down.iter().any(is_own);
    down.first().map(|member| member.id).filter(|_| stops_hub)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_restart_that_would_end_the_quorum_is_refused() {
        // `r` is a running voter, `d` is a voter that is down, and `l` is a learner. Node 1 is about to restart.
        let cases = [
            ("rrr", None),
            ("rdr", Some(2)),
            ("drr", None),
            ("rdd", None),
            ("rrrrd", None),
            ("rrrdd", Some(4)),
            ("lrdr", None),
            ("rr", None),
        ];

        for (nodes, expected) in cases {
            let member = |(id, it)| Member { id, voter: it != 'l', reachable: it != 'd', ..Member::default() };
            let members = Vec::from_iter((1..).zip(nodes.chars()).map(member));
            assert_eq!(node_to_repair_first(&members, &[1]), expected, "{nodes}");
        }
    }
}
