//! `join-cluster --from-backup`: whether a backup fits the command, and the values that it supplies.

use std::path::Path;
use std::time::SystemTime;

use anyhow::{Context as _, Result};
use hint::Hint;
use identity::TrustBundle;
use mesh::model::TrustDomain;

use super::own_hub;
use crate::cli::JoinCluster;
use crate::context::Context;
use crate::kubernetes::backup::Backup;
use crate::kubernetes::manifests::{Gateways, Member};
use crate::kubernetes::values::Patch;
use crate::output::note;
use crate::selection::Identity;

/// Reads a backup, and rejects it unless the cluster can join with it.
pub(super) async fn read(context: &Context, path: &Path, options: &JoinCluster) -> Result<Backup> {
    let unusable = || format!("--from-backup: {} cannot be used", path.display());
    let file = std::fs::read(path)
        .map_err(|error| Hint::error(error.to_string(), "pass a file of `hubctl cluster backup`"))
        .with_context(unusable)?;
    let backup = Backup::decode(&file).with_context(unusable)?;

    check_options(&backup, options, SystemTime::now()).with_context(unusable)?;
    if !options.install.skip_preflight {
        let context = context.of_mesh("--ca-hash", Identity::of_roots([options.ca_hash.clone()]));
        let bundles = own_hub::bundles(&context).await.unwrap_or_default();
        let registered = bundles.get(&options.name).map(|bundle| &bundle.trust);
        check_mesh(&backup, &options.ca_hash, registered).with_context(unusable)?;
    }

    note(&format!("using the backup of {} from {}", backup.cluster, backup.created_at));
    Ok(backup)
}

fn check_options(backup: &Backup, options: &JoinCluster, now: SystemTime) -> Result<()> {
    let cluster = &backup.cluster;
    let ca = backup.ca()?;
    if cluster.as_str() != options.name {
        let hint = format!("use a backup of {}, or create the token with --cluster {cluster}", options.name);
        return Err(Hint::error(format!("it is a backup of {cluster}, not of {}", options.name), hint));
    }

    let default = TrustDomain::of_cluster(cluster, &backup.mesh_id);
    let wanted = options.trust_domain.as_deref().unwrap_or(default.as_str());
    let saved = ca.trust_domain();
    if wanted != saved.as_str() {
        let hint = format!("create the token with --trust-domain {saved}");
        return Err(Hint::error(format!("its CA has the trust domain {saved}, not {wanted}"), hint));
    }

    if ca.not_after() <= now {
        return Err(Hint::error(
            "its CA has expired",
            "use a newer backup, or join with a new CA; see docs/operations/clusters.md",
        ));
    }

    // Without settings, the defaults would apply and silently turn manual acceptance off.
    if backup.member()?.is_none() && options.install.platform.values.is_empty() && !options.install.helm_values {
        let hint = "add --helm-values and install the chart with your values, or pass the settings with --values";
        return Err(Hint::error("it has no settings, because hubctl did not install the cluster", hint));
    }
    Ok(())
}

/// Fails unless the backup belongs to the mesh that the cluster joins.
///
/// Two meshes can have the same ID and the same cluster names, so only roots tell them apart. The hub's root may have
/// been rotated, so the CA that the hub has `registered` for the cluster is compared if it is known.
fn check_mesh(backup: &Backup, hub_root: &str, registered: Option<&TrustBundle>) -> Result<()> {
    let cluster = &backup.cluster;
    let ca = backup.ca()?;
    match registered {
        Some(bundle) if bundle.roots().iter().any(|root| ca.has_key_of(root)) => Ok(()),
        Some(_) => Err(Hint::error(
            format!("the hub knows {cluster} with another CA, so the backup is outdated or from another mesh"),
            "use a backup from after the last rotation, or join with a new CA; see docs/operations/clusters.md",
        )),
        None if backup.hub_roots.iter().any(|root| root.eq_ignore_ascii_case(hub_root)) => Ok(()),
        None => Err(Hint::error(
            format!("it is from a mesh {:?} whose hub had another root than --ca-hash", backup.mesh_id.as_str()),
            "use a backup from this mesh; if the hub's root was rotated or replaced, pass --skip-preflight",
        )),
    }
}

/// The saved installation, to which the patches of the command apply. `None` if Helm managed the cluster.
pub(super) fn saved_member(backup: &Backup, cluster_uid: &str, patches: &[Patch]) -> Result<Option<Member>> {
    let Some(mut member) = backup.member()? else { return Ok(None) };
    if backup.cluster_uid != cluster_uid {
        leave_addresses_behind(&mut member.gateways, patches)?;
    }
    Ok(Some(member))
}

/// The addresses of the old cluster do not lead to a new one.
fn leave_addresses_behind(saved: &mut Gateways, patches: &[Patch]) -> Result<()> {
    let addresses = std::mem::take(&mut saved.addresses);
    let keys = ["/gateways/addresses", "/gateways/serviceType", "/gateways/outboundOnly"];
    if addresses.is_empty() || saved.outbound_only || patches.iter().any(|it| keys.iter().any(|key| it.names(key))) {
        return Ok(());
    }

    Err(Hint::error(
        format!("--from-backup: the gateway addresses {} may lead to the old cluster", addresses.join(",")),
        "pass this cluster's addresses with --gateway-address, or pass --gateway-service-type to use those of its Services",
    ))
}

#[cfg(test)]
mod tests;
