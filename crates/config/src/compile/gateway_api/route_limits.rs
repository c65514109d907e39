//! The RateLimitPolicies that target routes. Only gateways enforce them: a client's sidecar would limit only itself.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::rate_limit_policy::{ROUTE_TARGETS, RateLimitPolicy};
use federation_crds::{Kind, Manifest, ManifestKey};
use incremental::Table;
use mesh::model::RouteLimits;

use crate::compile::request_limits::{body_limit, rate_limits};
use crate::finding::{Code, Finding, codes};
use crate::object::{self};
use crate::resolve::Resolved;

/// The most rate limits of one route, because all namespaces share the time of a gateway.
const LIMITS_MAX: usize = 64;

/// The policies that target each route, with the position in `targetRefs`.
const TARGETS: Table<ManifestKey, (ManifestKey, usize)> = Table::declare();

struct RouteTarget<'a> {
    policy: &'a RateLimitPolicy,
    index: usize,
}

/// The policies of one route, oldest first.
pub(super) struct RoutePolicies<'a>(Vec<RouteTarget<'a>>);

/// Enters a RateLimitPolicy under its routes. Even the root namespace can target only its own.
pub(crate) fn index(resolved: &Resolved<'_>, key: &ManifestKey, findings: &mut Vec<Finding>) {
    let Some(Manifest::RateLimitPolicy(policy)) = resolved.object(key) else { return };
    let mut seen = BTreeSet::new();
    for (index, target) in policy.spec.target_refs.iter().enumerate() {
        let kind =
            Kind::find(&target.group, &target.kind).filter(|_| ROUTE_TARGETS.contains(&(&target.group, &target.kind)));
        let Some(kind) = kind.filter(|kind| seen.insert((*kind, &target.name))) else { continue };
        let route = object::key(kind, &key.namespace, &target.name);
        TARGETS.write(&resolved.graph, &route, (key.clone(), index));
        if resolved.object(&route).is_none() {
            let hint = "put the policy into the route's namespace, and check the route's kind and name";
            let message = format!("{route} not found");
            findings.push(finding(
                &RouteTarget { policy, index },
                codes::REFERENCED_RESOURCE_NOT_FOUND,
                &message,
                hint,
            ));
        }
    }
}

impl<'a> RoutePolicies<'a> {
    pub(super) fn of(resolved: &'a Resolved<'_>, route: &ManifestKey) -> Self {
        let targets =
            TARGETS.all(&resolved.graph, route).into_iter().filter_map(|it| match resolved.object(&it.0)? {
                Manifest::RateLimitPolicy(policy) => Some(RouteTarget { policy, index: it.1 }),
                _ => None,
            });
        let mut targets = Vec::from_iter(targets);
        targets.sort_by_key(|it| object::age(&it.policy.metadata));
        Self(targets)
    }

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
