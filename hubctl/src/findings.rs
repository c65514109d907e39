//! Findings of analysis, for people and for programs.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use config::analyze::{ClusterManifests, analyze_mesh, check_key_pairs, codes};
use config::{Finding, Severity};
use identity::KeyPairError;
use mesh::model::{ClusterName, Secret};
use serde::Serialize;
use serde_json::{Value, json};

/// ACME clients renew a certificate of 90 days when 30 are left.
const EXPIRY_WARNING: Duration = Duration::from_secs(14 * 24 * 3600);

/// All findings about clusters, with those about certificates as they are now.
pub(crate) fn of_clusters(clusters: &[ClusterManifests]) -> BTreeMap<ClusterName, Vec<Finding>> {
    let now = SystemTime::now();
    let check = |secret: &Secret| {
        identity::check_key_pair(&secret.certificate, &secret.private_key, now).map_err(|error| error.to_string())
    };
    let mut found = analyze_mesh(clusters);
    for cluster in clusters {
        let found = found.entry(cluster.mesh.cluster.clone()).or_default();
        found.extend(expiring(cluster, now));
        check_key_pairs(cluster, check, found);
    }
    found
}

fn expiring(cluster: &ClusterManifests, now: SystemTime) -> impl Iterator<Item = Finding> {
    let check = |secret: &Secret| match [now, now + EXPIRY_WARNING]
        .map(|at| identity::check_key_pair(&secret.certificate, &secret.private_key, at))
    {
        [Ok(()), Err(KeyPairError::Expired(when))] => Err(format!("its certificate expires on {when}")),
        _ => Ok(()),
    };
    let mut found = Vec::new();
    check_key_pairs(cluster, check, &mut found);
    let hint = "renew the certificate, or check that its automatic renewal works";
    found.into_iter().map(|it| Finding {
        code: codes::EXPIRES_SOON,
        severity: Severity::Warning,
        hint: hint.to_owned(),
        ..it
    })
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
pub(crate) fn document(cluster: &impl Serialize, finding: &Finding) -> Value {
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
