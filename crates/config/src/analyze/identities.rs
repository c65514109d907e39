//! Principals and trust domains that match no client, or the clients of more clusters than their text shows.

use federation_crds::istio::authorization_policy::{IdentityPart, IdentityValue};
use federation_crds::{Manifest, can_match_workload, restricting_principal};

use super::findings::Findings;
use crate::compile::istio::security::LocalNames;
use crate::finding::codes;
use crate::resolve::Resolved;

pub(super) fn check(resolved: &Resolved<'_>, manifest: &Manifest, findings: &mut Findings) {
    let Manifest::AuthorizationPolicy(policy) = manifest else { return };
    let names = LocalNames::new(resolved);
    let values = policy.spec.identity_values();

    for value in &values {
        // A cluster can have a stored object that the admission rule rejects.
        if let Err(error) = restricting_principal(value) {
            findings.add_for(manifest, codes::SCHEMA_WARNING, &value.path, error.message, &error.hint);
        } else if has_no_workloads_path(value, &names) {
            let message = format!("{:?} matches no workload of the mesh", value.text);
            let hint = "write <trust domain>/ns/<namespace>/sa/<service account>";
            findings.add_for(manifest, codes::SCHEMA_WARNING, &value.path, message, hint);
        }
    }

    let mut widened =
        values.iter().filter(|value| names.in_every_member(value.text, value.part, value.effect).is_some());
    if let Some(first) = widened.next() {
        let others = match widened.count() {
            0 => String::new(),
            count => format!(", as do {count} more values"),
        };
        let message = format!("{:?} restricts callers from every member of the mesh{others}", first.text);
        let hint = "if the rule is meant for one cluster, write that cluster's trust domain, such as <cluster>.<mesh>";
        findings.add_for(manifest, codes::RESTRICTS_EVERY_MEMBER, &first.path, message, hint);
    }
}

/// Whether a principal has a member's trust domain and a path that no workload has. A literal `*` has another finding.
fn has_no_workloads_path(value: &IdentityValue<'_>, names: &LocalNames<'_>) -> bool {
    value.part == IdentityPart::Principal
        && value.text.split_once('/').is_some_and(|(domain, _)| names.is_of_mesh(domain))
        && !value.text.trim_end_matches('*').contains('*')
        && !can_match_workload(value.text)
}
