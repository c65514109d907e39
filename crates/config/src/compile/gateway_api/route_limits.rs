//! The RateLimitPolicies that target routes. Only gateways enforce them: a client's sidecar would limit only itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::{Kind, Manifest};
use mesh::model::{ObjectRef, RouteLimits};

use crate::compile::request_limits::{body_limit, rate_limits};
use crate::finding::{Code, Finding, codes};
use crate::object::{self, reference_of};
use crate::resolve::Resolved;
use crate::resolve::policies::RouteTarget;

/// The most rate limits of one route, because all namespaces share the time of a gateway.
const LIMITS_MAX: usize = 64;

/// The policies whose route has not been seen yet.
pub(super) struct UnclaimedPolicies<'a>(BTreeMap<ObjectRef, Vec<RouteTarget<'a>>>);

/// The policies of one route, oldest first.
#[derive(Default)]
pub(super) struct RoutePolicies<'a>(Vec<RouteTarget<'a>>);

impl<'a> UnclaimedPolicies<'a> {
    pub(super) fn new(resolved: &Resolved<'a>) -> Self {
        Self(resolved.policies.by_route())
    }

    pub(super) fn claim(&mut self, route: &Manifest) -> RoutePolicies<'a> {
        if self.0.is_empty() {
            return RoutePolicies::default();
        }
        RoutePolicies(self.0.remove(&reference_of(route.key())).unwrap_or_default())
    }

    /// Reports the targets that do not exist.
    pub(super) fn report(self, findings: &mut Vec<Finding>) {
        for (ObjectRef { kind, namespace, name }, targets) in self.0 {
            let message = format!("{kind} {namespace}/{name} not found");
            let hint = "put the policy into the route's namespace, and check the route's kind and name";
            findings.extend(targets.iter().map(|it| finding(it, codes::REFERENCED_RESOURCE_NOT_FOUND, &message, hint)));
        }
    }
}

impl RoutePolicies<'_> {
    /// What a gateway enforces. The step for workloads reports the limits that do not compile.
    pub(super) fn limits(&self) -> Option<Arc<RouteLimits>> {
        let policies = || self.0[..self.fitting()].iter().map(|target| target.policy);
        let rates = policies().flat_map(rate_limits).flatten().collect();
        let body = policies().filter_map(body_limit).min_by_key(|limit| limit.max_bytes);
        (!self.0.is_empty()).then(|| Arc::new(RouteLimits { rates, body }))
    }

    /// How many of the policies the route has room for.
    fn fitting(&self) -> usize {
        let mut limits = 0;
        let fits = |target: &&RouteTarget<'_>| {
            limits += target.policy.spec.limits.len();
            limits <= LIMITS_MAX
        };
        self.0.iter().take_while(fits).count()
    }

    /// Reports where the policies have no effect.
    pub(super) fn report(&self, has_gateway: bool, has_sidecars: bool, findings: &mut Vec<Finding>) {
        let (applied, left_out) = self.0.split_at(self.fitting());
        findings.extend(left_out.iter().map(|target| {
            let message = format!("the policy does not apply: the route would have more than {LIMITS_MAX} rate limits");
            finding(target, codes::WITHOUT_EFFECT, &message, "remove limits, or split the route")
        }));
        let (message, hint) = match (has_gateway, has_sidecars) {
            (_, true) => ("calls from sidecars are not limited by their route", "target the Service to limit them"),
            (false, false) => ("no Gateway of Isthmus serves the route", "check the route's parentRefs"),
            (true, false) => return,
        };
        findings.extend(applied.iter().map(|target| finding(target, codes::WITHOUT_EFFECT, message, hint)));
    }
}

fn finding(target: &RouteTarget<'_>, code: Code, message: &str, hint: &str) -> Finding {
    let policy = object::reference(Kind::RateLimitPolicy, &target.policy.metadata);
    object::finding(&policy, format!("spec.targetRefs[{}]", target.index), code, message).hint(hint)
}
