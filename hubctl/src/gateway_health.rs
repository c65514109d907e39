//! The state of each Gateway of a cluster, for `check` and `verify-install`. It is what `analyze` finds, so the three agree.

use std::collections::BTreeMap;

use config::analyze::{ClusterManifests, codes};
use config::{Finding, Severity, key_of};
use federation_crds::ManifestKey;

/// One Gateway or ListenerSet.
pub(crate) struct GatewayHealth {
    pub(crate) name: String,
    /// Of its worst problem.
    pub(crate) severity: Option<Severity>,
    pub(crate) detail: String,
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
        let name = format!("{} {}/{}", key.kind.as_str(), key.namespace, key.name);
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

fn describe(Finding { path, message, hint, .. }: &Finding, count: usize) -> String {
    let place = if path.is_empty() { String::new() } else { format!("{path}: ") };
    let others = if count > 1 { format!(" (`hubctl analyze` shows {} more)", count - 1) } else { String::new() };
    let hint = if hint.is_empty() { String::new() } else { format!("; hint: {hint}") };
    format!("{place}{message}{others}{hint}")
}
