//! Plans the installation in the cluster that `--on` specifies, which either has hub nodes or will get its first node.

use anyhow::Result;
use hint::Hint;
use kube::Client;

use super::machines::Machines;
use super::membership::Membership;
use crate::cli::{IMAGE, NewCluster};
use crate::kubernetes::home::{Home, HubInstallation};
use crate::kubernetes::manifests::voter_services;
use crate::kubernetes::preflight::{self, Facts};
use crate::kubernetes::settings::HubSettings;
use crate::kubernetes::values::{HubValues, Installer};
use crate::kubernetes::{hub_address, hub_plan, risks};

/// What is, or will be, installed in a cluster.
pub(super) struct Planned {
    pub(super) installation: HubInstallation,
    /// What a first node there would expose.
    pub(super) risks: Vec<String>,
}

/// Plans the installation in the cluster of a context. This function changes nothing.
pub(super) async fn plan(
    client: &Client,
    context: &str,
    files: &Machines,
    membership: &Membership,
    wanted: &NewCluster,
) -> Result<Planned> {
    let home = Home::at(files.home.clone());
    let records = home.installations()?;
    let cluster_uid = hub_plan::cluster_uid(client).await?;
    let facts = Facts::gather(client).await?;

    let known = records.iter().find(|record| record.cluster_uid == cluster_uid);
    let mut installation = match known {
        Some(record) => HubInstallation { context: context.to_owned(), ..record.clone() },
        None => first_node(context, cluster_uid, files, &facts, &records),
    };
    hub_plan::adopt_running(client, &mut installation).await?;

    if known.is_none() {
        hub_plan::adopt_fixed_settings(client, &mut installation).await?;
    }

    let has_members = installation.has_members(membership);
    if !has_members {
        check_unused(client, &home, &installation, membership).await?;
    }
    if has_members || membership.nodes.is_empty() && !installation.voters.is_empty() {
        return wanted.check_absent(context).map(|()| Planned { installation, risks: Vec::new() });
    }

    // Nodes that the cluster still has were removed while it was down, or belong to a hub that has been replaced.
    installation.truncate(0);
    let current = records.iter().find(|record| record.has_members(membership));
    if let Some(current) = current {
        installation.image.clone_from(&current.image);
    }
    if wanted.platform.reset_values {
        installation.settings = HubSettings::default();
    }

    let patches = [wanted.platform.read()?, vec![wanted.patch()]].concat();
    HubValues::patch(&mut installation, hub_address::service_type(&facts.nodes), &patches, Installer::Hubctl)?;
    if installation.mesh_id != files.mesh_id {
        return Err(Hint::error(format!("values.meshId: the hub has the mesh ID {}", files.mesh_id), "remove the key"));
    }

    let platform = &facts.platform.load_balancers;
    installation.settings.service.keep_internal_on(platform, &[].into());
    preflight::report(&facts, preflight::of_hub(&facts, &installation, 1, true), wanted.skip_preflight)?;

    let first_service = |it: &HubInstallation| voter_services(it.service_type, &it.effective_settings().service, 1);
    let earlier = current.or(records.first()).map(first_service).unwrap_or_default();
    let risks = risks::of_moving(&earlier, &first_service(&installation), platform);
    Ok(Planned { installation, risks })
}

/// Creates the record for a cluster that gets its first node.
///
/// The record inherits the settings of a cluster that already has the hub, so that limits such as
/// `loadBalancerSourceRanges` apply here too.
fn first_node(
    context: &str,
    cluster_uid: String,
    files: &Machines,
    facts: &Facts,
    records: &[HubInstallation],
) -> HubInstallation {
    let model = records.iter().find(|record| !record.voters.is_empty()).or(records.first());
    let mut settings = model.map(|record| record.settings.clone()).unwrap_or_default();
    // Reserved addresses belong to the other cluster.
    settings.service.per_pod.clear();

    // A cluster that was created again under its context takes the place of the one that is gone.
    let predecessor = records.iter().find(|record| record.context == context);
    HubInstallation {
        context: context.to_owned(),
        cluster_uid,
        location: predecessor.map_or_else(|| Some(context.to_owned()), |record| record.location.clone()),
        mesh_id: files.mesh_id.clone(),
        image: model.map_or(IMAGE, |record| &record.image).to_owned(),
        service_type: hub_address::service_type(&facts.nodes),
        storage_class: None,
        voters: Vec::new(),
        node_ids: [].into(),
        other_nodes: [].into(),
        settings,
        defaults: facts.platform.defaults(),
    }
}

/// Fails if the cluster has another hub, or if the hub already has members in a location with this cluster's name.
async fn check_unused(
    client: &Client,
    home: &Home,
    installation: &HubInstallation,
    membership: &Membership,
) -> Result<()> {
    let context = &installation.context;
    if hub_plan::has_foreign_hub(client, home).await? {
        return Err(Hint::error(
            format!("--on: {context} has the nodes of another hub"),
            "choose another cluster, or pass that hub's credential with --operator",
        ));
    }

    match membership.nodes.iter().find(|(_, node)| node.location == installation.location) {
        None => Ok(()),
        Some((id, _)) => Err(Hint::error(
            format!("--on: the cluster of {context} does not have node {id}, which was added there"),
            format!("check KUBECONFIG; if the node is lost, run `hubctl hub remove {id}` first"),
        )),
    }
}
