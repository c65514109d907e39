//! Findings of analysis, for people and for programs.

use std::collections::BTreeMap;
use std::time::SystemTime;

use config::analyze::{ClusterManifests, analyze_mesh, check_key_pairs};
use config::{Finding, Severity};
use mesh::model::{ClusterName, Secret};
use serde_json::{Value, json};

/// All findings about clusters, with those about certificates as they are now.
pub(crate) fn of_clusters(clusters: &[ClusterManifests]) -> BTreeMap<ClusterName, Vec<Finding>> {
    let now = SystemTime::now();
    let check = |secret: &Secret| {
        identity::check_key_pair(&secret.certificate, &secret.private_key, now).map_err(|error| error.to_string())
    };
    let mut found = analyze_mesh(clusters);
    for cluster in clusters {
        check_key_pairs(cluster, check, found.entry(cluster.mesh.cluster.clone()).or_default());
    }
    found
}

/// One line per finding, as `istioctl analyze` writes them, with the hint below. `several` adds the names of the clusters.
pub(crate) fn render<'a>(findings: impl IntoIterator<Item = (&'a ClusterName, &'a Finding)>, several: bool) -> String {
    let line = |(cluster, finding): (&ClusterName, &Finding)| match several {
        true => format!("{cluster}: {finding}\n"),
        false => format!("{finding}\n"),
    };
    findings.into_iter().map(line).collect()
}

/// The findings as a JSON document.
pub(crate) fn document(cluster: &ClusterName, finding: &Finding) -> Value {
    json!({
        "cluster": cluster,
        "code": finding.code,
        "severity": finding.severity,
        "object": finding.object.to_string(),
        "path": finding.path,
        "message": finding.message,
        "hint": finding.hint,
    })
}

/// Whether one of them is an error.
pub(crate) fn has_error<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> bool {
    findings.into_iter().any(|finding| finding.severity == Severity::Error)
}
