//! `hubctl hub recover`: restores the hub onto the nodes in one cluster, from the state of the surviving nodes.
//!
//! **Invariant:** that state is in a file before any node is stopped, so an interrupted command can be repeated.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::hub::BackupRequest;
use hint::Hint;
use hub_state::backup::Backup;
use identity::files;
use mesh::CollectTree as _;

use super::{backup, members, restore};
use crate::cli::{NewCluster, NodeDirectories, Recover};
use crate::context::Context;
use crate::hub_nodes::admin::Admin;
use crate::hub_nodes::membership::{Membership, Nodes};
use crate::hub_nodes::places::Places;
use crate::hub_nodes::platform::Platform;
use crate::output::note;

/// The file in the hub directory that holds the state of the surviving nodes until the recovered hub runs.
const STATE_FILE: &str = "recovery.backup";
/// How long to wait for the hub to confirm that it has a quorum. This is longer than an election takes.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) async fn run(context: &Context, options: Recover) -> Result<u8> {
    let timeout = options.timeout.duration();
    let places = Places::find(context, NodeDirectories::default(), timeout)?;
    let admin = Admin::new(context)?;
    let quorum_client = admin.hub.clone().with_deadline(QUORUM_TIMEOUT);
    let (survey, confirmed) = tokio::join!(admin.survey(), quorum_client.linearizable_status());
    let membership = survey.accepted()?.membership();

    let has_nodes =
        |name: &String| places.home.installations().is_ok_and(|all| all.iter().any(|it| it.context == *name));
    let is_location = membership.nodes.values().any(|node| node.location.as_ref() == Some(&options.on));
    if !has_nodes(&options.on) && !is_location {
        return Err(has_no_node(&options.on));
    }

    let mut platform = places.cluster(&options.on, &membership, &NewCluster::default()).await?;
    let Platform::Kubernetes(cluster) = &platform else { return Err(has_no_node(&options.on)) };
    let nodes: Nodes = cluster.planned().into_iter().collect_tree();
    if nodes.is_empty() {
        return Err(has_no_node(&options.on));
    }
    platform.files().check_root()?;
    restore::check_version(&platform, options.later)?;

    let path = places.home.path().join(STATE_FILE);
    if let Ok(status) = confirmed {
        let leftover = (!options.consent.dry_run).then_some(path.as_path());
        return with_quorum(context, &Membership::from(&status), &nodes, leftover);
    }

    let file = match backup::download(&admin, BackupRequest { stale: true }).await {
        Err(_) if path.exists() => std::fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?,
        downloaded => downloaded?,
    };
    let state = Backup::decode(&file, identity::sha256).context("the state of the surviving nodes cannot be used")?;
    note(&what_may_be_lost(&state));
    let loss = "makes its nodes a hub with a new history, which the other nodes cannot join".to_owned();
    if !platform.proposal("~ the hub is only the nodes".to_owned(), Some(loss)).is_approved(options.consent)? {
        return Ok(0);
    }

    files::write_private(&path, &file)?;
    cluster.stop().await?;
    let code = Box::pin(restore::start(context, &mut platform, state, nodes, options.later, timeout)).await?;
    std::fs::remove_file(&path).with_context(|| format!("cannot delete {}", path.display()))?;

    note("the old nodes stop when they return; `hubctl check` says how to remove or reuse them");
    Ok(code)
}

/// Handles a hub that still has a quorum. If `nodes` are already its only members, the recovery is complete, and the
/// state file `leftover` is deleted. Otherwise this fails, because a working hub can be moved without losing anything.
fn with_quorum(context: &Context, membership: &Membership, nodes: &Nodes, leftover: Option<&Path>) -> Result<u8> {
    if !membership.nodes.keys().eq(nodes.keys()) {
        return Err(Hint::error(
            "the hub has a quorum, so it needs no recovery",
            "to move it, use `hubctl hub promote` and `hubctl hub remove`, which lose nothing",
        ));
    }

    note("the nodes in this cluster are the hub already");
    // The file exists only if an earlier run was interrupted.
    let _ = leftover.map(std::fs::remove_file);
    members::print(context, &membership.nodes)
}

fn what_may_be_lost(Backup { metadata, state, .. }: &Backup) -> String {
    let last = state.audit().next().map(|entry| {
        format!("\nthe last audited change that they have is {:?}, at {}", entry.action, backup::date(entry.at_ms))
    });
    format!(
        "at {}, the surviving nodes had revision {}{}\n\
         warning: later drains, quotas, join entries, tokens and new credentials are lost, if the other nodes have accepted \
         any. Members bring back joins, removals, scopes, revocations and their exports",
        backup::date(metadata.created_at_ms),
        state.revision(),
        last.unwrap_or_default()
    )
}

fn has_no_node(context: &str) -> anyhow::Error {
    Hint::error(
        format!("--on: the hub has no node in {context}"),
        format!("see `hubctl hub status`; without a surviving node, run `hubctl hub restore FILE --on {context}`"),
    )
}
