//! Selectors and targets of policies: rules that several kinds share.

use std::ops::Deref;

use crate::error::FieldErrors;
use crate::istio::{PolicyTargetReference, WorkloadSelector};

/// Kinds that a policy may target, with their groups. The first four are Istio's.
const TARGETS: [(&str, &str); 5] = [
    ("", "Service"),
    ("networking.istio.io", "ServiceEntry"),
    ("gateway.networking.k8s.io", "Gateway"),
    ("gateway.networking.k8s.io", "GatewayClass"),
    ("networking.istio.io", "Gateway"),
];

/// At most one of selector, `targetRef` and `targetRefs`, each well formed.
/// `more` has the groups and kinds that this policy may target in addition to [`TARGETS`].
pub(super) fn check(
    more: &[(&str, &str)],
    selector: Option<&WorkloadSelector>,
    target_ref: Option<&PolicyTargetReference>,
    target_refs: &[PolicyTargetReference],
    errors: &mut FieldErrors,
) {
    let kinds = [&TARGETS, more].concat();
    let set =
        usize::from(selector.is_some()) + usize::from(target_ref.is_some()) + usize::from(!target_refs.is_empty());
    if set > 1 {
        errors.add(
            "spec",
            "only one of selector, targetRef and targetRefs can be set",
            "keep one: targetRefs for gateways and services, selector for workloads",
        );
    }
    check_selector(selector, errors);
    if let Some(target) = target_ref {
        check_target(target, &kinds, "spec.targetRef", errors);
    }
    for (index, target) in target_refs.iter().enumerate() {
        check_target(target, &kinds, &format!("spec.targetRefs[{index}]"), errors);
    }
}

/// Labels of a selector: as those of objects, without wildcards.
pub(super) fn check_selector(selector: Option<&WorkloadSelector>, errors: &mut FieldErrors) {
    let Some(selector) = selector else { return };
    let path = "spec.selector.matchLabels";
    for (key, value) in &selector.match_labels {
        if key.contains('*') || value.contains('*') {
            errors.add(
                format!("{path}[{key:?}]"),
                "wildcards are not supported in a selector",
                "use the full label value",
            );
        }
    }
    if !selector.match_labels.iter().any(|(key, value)| key.contains('*') || value.contains('*')) {
        super::metadata::check_labels(&selector.match_labels, path, errors);
    }
}

fn check_target(target: &PolicyTargetReference, kinds: &[(&str, &str)], path: &str, errors: &mut FieldErrors) {
    if target.name.is_empty() {
        errors.add(format!("{path}.name"), "is required", "specify the name of the target");
    }
    if target.namespace.as_deref().is_some_and(|namespace| !namespace.is_empty()) {
        let hint = "create the policy in the target's namespace";
        errors.add(format!("{path}.namespace"), "must not be set: a target must be in the policy's namespace", hint);
    }
    let group = if target.group == "core" { "" } else { target.group.as_str() };
    if !kinds.contains(&(group, target.kind.as_str())) {
        let possible: Vec<_> = kinds
            .iter()
            .map(|(group, kind)| format!("{kind} ({})", if group.is_empty() { "core" } else { group }))
            .collect();
        let message = format!("{} of group {:?} cannot be a target", target.kind, target.group);
        errors.add(format!("{path}.kind"), message, format!("valid values: {}", possible.join(", ")));
    }
}

/// Rejects empty values.
pub(super) fn no_empty(values: &[impl Deref<Target = str>], path: &str, errors: &mut FieldErrors) {
    for (index, _) in values.iter().enumerate().filter(|(_, value)| value.is_empty()) {
        errors.add(format!("{path}[{index}]"), "must not be empty", "remove it, or set a value");
    }
}
