//! `hubctl hub restore`. The new history is made here, once, so that all nodes begin from the same bytes.

use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::{Code, HubClient, HubError, Member};
use hub_state::backup::{Backup, Metadata, Source};
use hub_state::{FeatureLevel, Grants, HistoryId};
use mesh::CollectTree as _;
use mesh::model::{MeshId, SpiffeId};

use super::{backup, members};
use crate::cli::{LaterDecisions, NodeAddress, Restore};
use crate::context::Context;
use crate::hub_nodes::admin::{Admin, api_addresses, save_addresses};
use crate::hub_nodes::membership::{Membership, Nodes, voters};
use crate::hub_nodes::places::Places;
use crate::hub_nodes::platform::{Platform, only_for_machines};
use crate::hub_nodes::survey::Survey;
use crate::kubernetes::home::HubInstallation;
use crate::output::note;
use crate::selection::Identity;

/// Longer than a running agent takes to find the hub again.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(10);
const CONFIRMATION_POLL_INTERVAL: Duration = Duration::from_millis(250);

pub(super) async fn run(context: &Context, options: Restore) -> Result<u8> {
    let backup = backup::read(&options.file)?;
    check_origin(&backup, &context.operator()?.mesh_id, &context.mesh()?.identity)?;

    let timeout = options.timeout.duration();
    let places = Places::find(context, options.directories, timeout)?;
    let mut platform = match &options.on {
        Some(name) => places.cluster(name, &Membership::default(), &options.cluster).await?,
        None => {
            options.cluster.check_absent("the hub's place")?;
            places.only().await?
        }
    };
    platform.files().check_root()?;
    check_version(&platform, options.later)?;
    check_stopped(context, &places, &platform).await?;

    let has_data = matches!(&platform, Platform::Kubernetes(cluster) if !cluster.planned().is_empty());
    let loss = has_data.then(|| "replaces the data in the volumes of the hub's nodes".to_owned());
    let change =
        format!("~ restores revision {} of {}", backup.state.revision(), backup::date(backup.metadata.created_at_ms));
    if !platform.proposal(change, loss).is_approved(options.consent)? {
        return Ok(0);
    }

    let nodes = match options.members.is_empty() {
        true => former_nodes(&platform, &backup, options.voters).await?,
        false => named_nodes(&platform, options.members)?,
    };
    start(context, &mut platform, backup, nodes, options.later, timeout).await
}

/// Fails unless the backup is of this hub. Two hubs can have the same mesh ID, so their roots are compared too.
fn check_origin(backup: &Backup, mesh_id: &MeshId, hub: &Identity) -> Result<()> {
    let hint = "pass the credential for the backup's hub with --operator";
    if backup.metadata.mesh_id != *mesh_id {
        return Err(Hint::error(
            format!("the backup belongs to mesh {}, not to {mesh_id}", backup.metadata.mesh_id),
            hint,
        ));
    }

    if backup.hub_roots.is_empty() {
        note(&format!(
            "warning: the backup does not record the root of its hub, so only its mesh ID was compared\nhint: check that \
             these are your clusters: {}",
            backup::clusters(&backup.state).join(", ")
        ));
    } else if !Identity::of_roots(backup.hub_roots.clone()).is_same(hub) {
        let message =
            format!("the backup belongs to another hub, which also has the mesh ID {mesh_id} but another root");
        return Err(Hint::error(message, hint));
    }
    Ok(())
}

/// Fails if the installed image is known to be of the previous release, which cannot run feature level 6.
pub(super) fn check_version(platform: &Platform, later: LaterDecisions) -> Result<()> {
    let Platform::Kubernetes(cluster) = platform else { return Ok(()) };
    let image = &cluster.installation().image;
    if later.keep_feature_level || !image.ends_with(&format!(":{}", mesh::VERSION_MIN)) {
        return Ok(());
    }

    Err(Hint::error(
        format!("the hub's image is {image}, which cannot take later decisions back"),
        "pass --keep-feature-level, and then repeat every later removal, scope and revocation",
    ))
}

/// Starts a new history from the backup on stopped nodes, and tells the operator which changes to repeat.
pub(super) async fn start(
    context: &Context,
    platform: &mut Platform,
    backup: Backup,
    nodes: Nodes,
    later: LaterDecisions,
    timeout: Duration,
) -> Result<u8> {
    let operator = context.operator()?;
    let grants = match later {
        LaterDecisions { keep_feature_level: true, .. } if backup.state.feature_level() < FeatureLevel::TAGGED => None,
        LaterDecisions { decline_joins: true, .. } => Some(Grants::Declined),
        _ => Some(Grants::OnceConfirmed),
    };
    let restored = new_history(backup, nodes.clone(), &operator.id()?, grants)?;
    platform.restore(&nodes, &restored.encode(identity::sha256)).await?;
    save_addresses(&context.operator_file()?, &nodes)?;

    if !matches!(platform, Platform::Machines(_)) {
        // The credential has the new addresses now.
        let hub = context.operator()?.client()?.with_deadline(timeout);
        match hub.linearizable_status().await {
            Err(error) if error.code() == Some(Code::PermissionDenied) => note(
                "warning: the restored hub runs, but rejects this credential; use another, or --operator <hub directory>",
            ),
            status => drop(status.context("the nodes are restored, but are not serving")?),
        }
    }
    if matches!(platform, Platform::Kubernetes(_)) {
        crate::commands::certificates::enable_renewal(&platform.files().home).await;
    }
    if grants.is_some() && !matches!(platform, Platform::Machines(_)) && restored.state.awaits_confirmation() {
        wait_for_confirmation(&context.operator()?.client()?).await;
    }
    if !api_addresses(&nodes).iter().any(|address| operator.api_addresses.contains(address)) {
        note(&format!(
            "warning: no node has an address of the old hub; agents can find the restored hub only through an old \
             address\nhint: for each cluster, run `hubctl install --context CONTEXT --hub-address {}`",
            api_addresses(&nodes).join(",")
        ));
    }
    note(&format!("the clusters in the backup: {}", backup::clusters(&restored.state).join(", ")));
    if grants.is_some() {
        note(
            "members bring back later joins, removals, scopes and revocations when they reconnect; `hubctl hub decisions` \
             lists them\nrepeat any other change since the backup: drains, quotas, join entries, new credentials and tokens",
        );
    } else {
        note("warning: repeat every change since the backup at once, above all removals, scopes and revocations");
    }
    members::print(context, &nodes)
}

/// Until a member has confirmed the restore, the hub would reject the operator's next command.
async fn wait_for_confirmation(hub: &HubClient) {
    let confirmed = async {
        // An error means that the credential was revoked after the backup, which only a member can have reported.
        while hub.recovery().await.is_ok_and(|it| it.confirmed_by.is_none()) {
            tokio::time::sleep(CONFIRMATION_POLL_INTERVAL).await;
        }
    };

    if tokio::time::timeout(CONFIRMATION_TIMEOUT, confirmed).await.is_err() {
        note(
            "warning: no member without a scope has reconnected yet, so the hub accepts changes only from the hub \
             directory\nhint: see `hubctl hub decisions`",
        );
    }
}

/// Two hubs with one root would each have a part of the agents.
async fn check_stopped(context: &Context, places: &Places, platform: &Platform) -> Result<()> {
    match platform {
        #[cfg(fleets)]
        Platform::Fleet(local) => return local.check_stopped(),
        Platform::Kubernetes(kubernetes) => {
            kubernetes.check_stopped().await?;
            let HubInstallation { location, other_nodes, .. } = kubernetes.installation();
            if location.is_none() && other_nodes.is_empty() && places.home.installations()?.len() == 1 {
                return Ok(());
            }
        }
        Platform::Machines(_) => {}
    }

    let hint = "stop every node of the old hub; before that, run `hubctl hub backup --stale` to save its state";
    running_node(&Admin::new(context)?.survey().await).map_or(Ok(()), |message| Err(Hint::error(message, hint)))
}

/// A node that does not accept the credential is running too.
fn running_node(survey: &Survey) -> Option<String> {
    if let Some(answer) = survey.answers().first() {
        return Some(format!("node {} is still running at {}", answer.status.node_id, answer.address));
    }
    let (address, _) = survey.0.iter().find(|(_, answer)| answer.as_ref().is_err_and(HubError::is_from_node))?;
    Some(format!("a node is still running at {address}"))
}

/// Voters where the hub was, which is where the agents look for it.
async fn former_nodes(platform: &Platform, backup: &Backup, count: Option<u8>) -> Result<Nodes> {
    let former: Vec<_> = match platform {
        Platform::Machines(_) => {
            backup::nodes(&backup.metadata).into_iter().filter(|(_, node)| node.voter && !node.is_pod()).collect()
        }
        #[cfg(fleets)]
        Platform::Fleet(local) => local.planned().into_iter().collect(),
        Platform::Kubernetes(kubernetes) => kubernetes.planned(),
    };
    let count = count.map_or(former.len().max(1), usize::from);
    if count > former.len() && matches!(platform, Platform::Machines(_)) {
        let message = format!("--voters: the backup has the addresses of only {}", former.len());
        return Err(Hint::error(message, "specify each node with --member"));
    }
    let highest_id = former.iter().map(|(id, _)| *id).max().unwrap_or_default();
    let mut membership =
        Membership { nodes: former.into_iter().take(count).collect_tree(), highest_id, ..Membership::default() };
    while membership.nodes.len() < count {
        let node = platform.place(&membership, NodeAddress::default()).await?;
        membership.highest_id = platform.next_id(&membership, &node);
        membership.nodes.insert(membership.highest_id, node);
    }
    Ok(membership.nodes)
}

fn named_nodes(platform: &Platform, members: Vec<Member>) -> Result<Nodes> {
    if !matches!(platform, Platform::Machines(_)) {
        return Err(only_for_machines("--member"));
    }
    hub_client::check_members(&members)?;
    Ok(voters(members))
}

fn new_history(
    Backup { metadata, state, .. }: Backup,
    nodes: Nodes,
    actor: &SpiffeId,
    grants: Option<Grants>,
) -> Result<Backup> {
    let nodes = nodes.into_iter().map(|(id, node)| (id, node.into())).collect_tree();
    let now_ms = identity::now_ms();
    Ok(Backup {
        state: state.restored(HistoryId(identity::random()?), now_ms, actor.to_string(), grants),
        metadata: Metadata { created_at_ms: now_ms, source: Source::Restored, nodes, ..metadata },
        // Nodes of the previous release read only the format without them.
        hub_roots: Vec::new(),
    })
}
