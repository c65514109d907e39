//! The state of each Gateway of a cluster, for `check` and `verify-install`. It is what `analyze` finds, so the three agree.

use std::collections::BTreeMap;

use anyhow::Result;
use config::analyze::{ClusterManifests, codes};
use config::resolve::secrets::how_to_grant;
use config::{Finding, Severity, key_of};
use federation_crds::ManifestKey;
use kube::Client;

use crate::installation::{certificates_in_use, stored_manifests};
use crate::kubernetes::deployed_gateways;
use crate::kubernetes::settings::MemberSettings;
use crate::output::note;

/// One Gateway or ListenerSet.
pub(crate) struct GatewayHealth {
    pub(crate) name: String,
    /// Of its worst problem.
    pub(crate) severity: Option<Severity>,
    pub(crate) detail: String,
}

impl GatewayHealth {
    /// The row that says why the others are missing or incomplete.
    pub(crate) fn unchecked(error: &anyhow::Error) -> Self {
        Self {
            name: "Gateways".to_owned(),
            severity: Some(Severity::Warning),
            detail: format!("not fully checked: {error:#}"),
        }
    }
}

/// An operator who may not read the certificates still learns what the pods and the status show.
pub(crate) async fn on_kubernetes(client: &Client) -> Result<Vec<GatewayHealth>> {
    // No finding about a Gateway depends on the names of the cluster and the mesh.
    let mesh = crate::manifests::single_cluster(Vec::new(), &[])?.mesh;
    let (cluster, secrets) = stored_manifests(client, mesh).await?;
    let Err(error) = secrets else { return Ok(of_cluster(&cluster)) };
    let outages = cluster.found.iter().filter(|it| it.code == codes::GATEWAY_DOWN).filter_map(|it| {
        Some(GatewayHealth { name: name(&key_of(&it.object)?), severity: Some(it.severity), detail: describe(it, 1) })
    });
    Ok(outages.chain([GatewayHealth::unchecked(&error)]).collect())
}

/// Names the gateways and certificates that the agent is about to lose with these settings.
pub(crate) async fn warn_of_losses(client: &Client, settings: &MemberSettings) {
    deployed_gateways::warn_of_abandoned(client, settings).await;
    let Some(is_revoked) = deployed_gateways::revoked(client, settings).await else { return };
    let in_use = certificates_in_use(client).await.unwrap_or_else(|error| {
        note(&format!("warning: cannot tell whether the agent loses access to certificates: {error:#}"));
        Vec::new()
    });
    for key in in_use.iter().filter(|key| is_revoked(&key.namespace)) {
        note(&format!(
            "warning: {key} is in use, and the agent loses access to it unless another Role grants it\nhint: {}",
            how_to_grant(key)
        ));
    }
}

pub(crate) fn of_cluster(cluster: &ClusterManifests) -> Vec<GatewayHealth> {
    let mut gateways = cluster.gateways();
    // A Gateway that cannot be parsed is known only by its status.
    for key in cluster.found.iter().filter(|it| it.code == codes::GATEWAY_DOWN).filter_map(|it| key_of(&it.object)) {
        gateways.entry(key).or_default();
    }
    if gateways.is_empty() {
        return Vec::new();
    }
    let mut problems = BTreeMap::<_, Vec<_>>::new();
    for finding in crate::findings::of_clusters(std::slice::from_ref(cluster)).into_values().flatten() {
        if finding.severity == Severity::Error
            || [codes::EXPIRES_SOON, codes::NO_MATCHING_WORKLOADS].contains(&finding.code)
        {
            problems.entry(key_of(&finding.object)).or_default().push(finding);
        }
    }
    let judge = |(key, pods): (ManifestKey, Vec<String>)| {
        let name = name(&key);
        let own = problems.remove(&Some(key)).unwrap_or_default();
        let worst = own.iter().max_by_key(|it| it.severity);
        let detail = match worst {
            Some(worst) => describe(worst, own.iter().filter(|it| it.severity == worst.severity).count()),
            None => format!("its listeners and certificates are valid; pods: {}", pods.len()),
        };
        GatewayHealth { name, severity: worst.map(|it| it.severity), detail }
    };
    gateways.into_iter().map(judge).collect()
}

fn name(key: &ManifestKey) -> String {
    format!("{} {}/{}", key.kind.as_str(), key.namespace, key.name)
}

fn describe(Finding { path, message, hint, .. }: &Finding, count: usize) -> String {
    let place = if path.is_empty() { String::new() } else { format!("{path}: ") };
    let others = if count > 1 { format!(" (`hubctl analyze` shows {} more)", count - 1) } else { String::new() };
    let hint = if hint.is_empty() { String::new() } else { format!("; hint: {hint}") };
    format!("{place}{message}{others}{hint}")
}
