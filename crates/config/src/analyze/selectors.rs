//! Selectors that select nothing that their object applies to.

use federation_crds::{Kind, Manifest};
use mesh::model::{Labels, ServiceName, Workload};

use super::excerpt::Gaps;
use super::findings::Findings;
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::gateway_labels::GATEWAY_LABEL;
use crate::resolve::gateways::Gateways;
use crate::resolve::policies::{Level, Selection};
use crate::resolve::policy_index::Policy;

/// Whether a workload in scope has the labels, or too little is known to say that none has. It visits all workloads.
fn may_select(resolved: &Resolved<'_>, gaps: &Gaps, labels: &Labels, in_scope: &dyn Fn(&Workload) -> bool) -> bool {
    let mut candidates = resolved.workloads().iter().filter(|(_, workload)| in_scope(workload)).peekable();
    (gaps.excerpt && candidates.peek().is_none())
        || candidates.any(|(pod, workload)| gaps.may_have(pod, &workload.labels, labels))
}

pub(super) fn check_gateways(resolved: &Resolved<'_>, gateways: &Gateways, gaps: &Gaps, findings: &mut Findings) {
    for gateway in gateways.iter().filter(|gateway| gateway.pods.is_empty()) {
        let labels = &gateway.gateway.spec.selector;
        // The pods of a chart say nothing about the gateways of the cluster.
        if labels.is_empty()
            || (gaps.excerpt && may_select(resolved, gaps, labels, &|it| it.labels.contains_key(GATEWAY_LABEL)))
        {
            continue;
        }
        let message = format!("no gateway has the labels {}", describe(labels));
        let hint = "start an ingress or egress gateway with these labels, or correct the selector";
        findings.add_for(&gateway.manifest, codes::REFERENCED_RESOURCE_NOT_FOUND, "spec.selector", message, hint);
    }
}

pub(super) fn check_policy(resolved: &Resolved<'_>, policy: &Policy, gaps: &Gaps, findings: &mut Findings) {
    let Policy { manifest, selection } = policy;
    let has_gaps = gaps.excerpt || !gaps.partly_known.is_empty();
    if let Selection::Labels { namespace, labels } = selection
        && !labels.is_empty()
        && resolved.selected_by(policy).next().is_none()
        && !selects_unmeshed_server(resolved, policy)
        && !(has_gaps && may_select(resolved, gaps, labels, &|workload| selection.may_be_in(workload)))
    {
        let place = namespace.as_ref().map(|namespace| format!(" in namespace {namespace}")).unwrap_or_default();
        let message = format!("no workload with a sidecar has the labels {}{place}", describe(labels));
        let path =
            if manifest.kind() == Kind::Sidecar { "spec.workloadSelector.labels" } else { "spec.selector.matchLabels" };
        let hint = "correct the selector, or the labels of the pods";
        findings.add_for(manifest, codes::NO_MATCHING_WORKLOADS, path, message, hint);
    }
    if manifest.kind() == Kind::ResponsePolicy && selects_only_sidecars(resolved, gaps, policy) {
        let message = "the policy selects no ingress or egress gateway, and sidecars do not apply it".to_owned();
        let hint = "create the policy in the gateway's namespace and select the gateway; for the response headers of \
                    calls between workloads, use a VirtualService";
        findings.add_for(manifest, codes::OBJECT_WITHOUT_EFFECT, "spec", message, hint);
    }
    if !gaps.excerpt {
        check_unmeshed_targets(resolved, manifest, findings);
    }
}

/// Whether gateways apply the policy for a server without a sidecar. A Sidecar is only about outbound traffic.
fn selects_unmeshed_server(resolved: &Resolved<'_>, policy: &Policy) -> bool {
    policy.manifest.kind() != Kind::Sidecar
        && resolved.unmeshed_workloads().any(|(key, workload)| policy.selection.selects(key, workload))
}

/// Reports the Services of a RateLimitPolicy whose pods have nothing that could count local requests.
fn check_unmeshed_targets(resolved: &Resolved<'_>, manifest: &Manifest, findings: &mut Findings) {
    let Manifest::RateLimitPolicy(policy) = manifest else { return };
    for (index, target) in policy.spec.target_refs.iter().enumerate().filter(|(_, it)| it.kind == "Service") {
        let Ok(name) = format!("{}/{}", manifest.namespace(), target.name).parse::<ServiceName>() else { continue };
        let endpoints = resolved.endpoints(&name);
        if !endpoints.is_empty() && endpoints.iter().all(|endpoint| endpoint.identity.is_none()) {
            let message = format!("no pod of {name} has a sidecar, so requests from this cluster are not limited");
            let hint = "add sidecars, or target the HTTPRoute or Gateway in front of the Service";
            let path = &format!("spec.targetRefs[{index}]");
            findings.add_for(manifest, codes::NO_MATCHING_WORKLOADS, path, message, hint);
        }
    }
}

fn selects_only_sidecars(resolved: &Resolved<'_>, gaps: &Gaps, policy: &Policy) -> bool {
    let mut selected = resolved.selected_by(policy).peekable();
    // An excerpt may lack the gateways of a namespace, or the labels that identify a pod as a gateway.
    let is_known = !gaps.excerpt || policy.selection.level() == Level::Workload;
    is_known
        && selected.peek().is_some()
        && selected.all(|pod| !resolved.is_gateway(&pod) && !gaps.partly_known.contains(&pod))
}

fn describe(labels: &Labels) -> String {
    labels.iter().map(|(key, value)| format!("{key}={value}")).collect::<Vec<_>>().join(",")
}
