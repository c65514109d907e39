//! ALLOW policies whose `targetRefs` name a Service.
//!
//! Istio's sidecars ignore them. Isthmus applies them to the Service's pods, but not where they would open a pod that the
//! other ALLOW policies close.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::Manifest;
use mesh::model::{AuthorizationAction, AuthorizationRules, ObjectRef};

use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::policy_index::Policy;

/// The policies that target a Service, and whether they also have targets of other kinds.
pub(super) struct ServiceTargets(BTreeMap<ObjectRef, bool>);

impl ServiceTargets {
    pub(super) fn read(policies: &[Arc<Policy>]) -> Self {
        let mut found = BTreeMap::new();
        for manifest in policies.iter().map(|it| &it.manifest) {
            let Manifest::AuthorizationPolicy(policy) = manifest else { continue };
            let mut targets = policy.spec.target_ref.iter().chain(&policy.spec.target_refs);
            if targets.clone().any(|target| target.kind == "Service") {
                found.insert(object::reference_of(manifest.key()), targets.any(|target| target.kind != "Service"));
            }
        }
        Self(found)
    }

    /// Removes those of a pod's policies that would admit what Istio denies.
    pub(super) fn remove_widening(
        &self,
        policies: &mut Vec<Arc<AuthorizationRules>>,
        is_gateway: bool,
        findings: &mut Vec<Finding>,
    ) {
        let allows = |policy: &AuthorizationRules| policy.action == AuthorizationAction::Allow && !policy.dry_run;
        let is_by_service = |policy: &AuthorizationRules| {
            self.0.get(&policy.origin).is_some_and(|has_other_targets| !(is_gateway && *has_other_targets))
        };
        let Some(other) = policies.iter().find(|it| allows(it) && !is_by_service(it)).cloned() else { return };
        for ignored in policies.extract_if(.., |it| allows(it) && is_by_service(it)) {
            let message = format!("allows nothing at the pods that {} also selects, as in Istio", other.origin);
            let finding = object::finding(&ignored.origin, "spec.targetRefs", codes::OBJECT_WITHOUT_EFFECT, message);
            findings.push(finding.hint("select the Service's pods with spec.selector instead"));
        }
    }
}
