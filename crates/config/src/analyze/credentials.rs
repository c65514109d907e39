//! Certificates and keys that Gateways, ListenerSets and DestinationRules present.

use std::collections::BTreeMap;

use mesh::model::Secret;

use super::checks;
use super::clusters::ClusterManifests;
use super::excerpt::Gaps;
use super::findings::{FindingDetails, Findings};
use crate::compile::gateway_api::presented_certificates;
use crate::compile::secrets::material;
use crate::finding::{Finding, codes};
use crate::resolve::Resolved;
use crate::resolve::input::Input;
use crate::resolve::secrets::SecretReference;

/// All findings that need no other cluster's objects. `check` is as for [`check_key_pairs`].
pub fn of_running_cluster(input: &Input<'_>, check: impl Fn(&Secret) -> Result<(), String>) -> Vec<Finding> {
    let mut findings = checks::run(input, &Gaps::default());
    add_rejected(input, check, &mut findings);
    findings
}

/// Adds a finding for each Secret that is named as certificate and key and that `check` rejects. The caller brings the
/// check, because it takes cryptography and a clock.
pub fn check_key_pairs(
    cluster: &ClusterManifests,
    check: impl Fn(&Secret) -> Result<(), String>,
    findings: &mut Vec<Finding>,
) {
    let ClusterManifests { manifests, local, mesh, .. } = cluster;
    add_rejected(&Input { manifests, local, mesh, imported: &BTreeMap::new() }, check, findings);
}

fn add_rejected(input: &Input<'_>, check: impl Fn(&Secret) -> Result<(), String>, findings: &mut Vec<Finding>) {
    let resolved = Resolved::new(input);
    let secrets = &resolved.secrets;
    let mut found = Findings::default();
    for SecretReference { object, credential, namespaces } in &secrets.references {
        let mut named: Vec<_> = namespaces.iter().map(|namespace| secrets.get(namespace, credential.name)).collect();
        // The pods of a Gateway may be unknown. Its Secret is then looked for in the usual places.
        named.extend(namespaces.is_empty().then(|| secrets.of_rule(object.namespace(), credential.name)));
        for named in named.iter().filter(|_| credential.is_key_pair) {
            let Some(Err(why)) = named.secret.map(|secret| check(&material(&named.key, secret))) else { continue };
            let hint = "put a valid certificate and its matching key in the Secret";
            let details =
                FindingDetails { path: &credential.path, message: format!("Secret {}: {why}", named.key), hint };
            found.add_for(object, codes::INVALID_CREDENTIAL, details);
        }
    }
    for certificate in presented_certificates(&resolved) {
        found.0.extend(check(&certificate.secret).err().map(|why| certificate.finding(&why)));
    }
    // Compilation has reported what is not even PEM.
    found.0.retain(|new| {
        !findings.iter().any(|old| (old.code, &old.object, &old.path) == (new.code, &new.object, &new.path))
    });
    findings.extend(found.0);
    findings.sort();
}
