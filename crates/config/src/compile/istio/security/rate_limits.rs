//! The RateLimitPolicies of workloads.

use federation_crds::Manifest;
use mesh::model::{BodyLimit, RateLimit};

use super::scope::Scoped;
use crate::compile::request_limits::{body_limit, rate_limits};
use crate::finding::Finding;
use crate::resolve::Resolved;
use crate::resolve::policies::Policy;

/// Rate limits and body size limits.
#[derive(Default)]
pub(super) struct RequestLimits {
    pub(super) rates: Vec<Scoped<RateLimit>>,
    pub(super) bodies: Vec<Scoped<BodyLimit>>,
}

/// Reads all policies, in an order that does not depend on that of the manifests.
pub(super) fn read(resolved: &Resolved<'_>, findings: &mut Vec<Finding>) -> RequestLimits {
    let mut limits = RequestLimits::default();
    for Policy { manifest, selection: scope } in resolved.policies.iter() {
        let Manifest::RateLimitPolicy(policy) = manifest else { continue };
        for limit in rate_limits(policy) {
            match limit {
                Ok(part) => limits.rates.push(Scoped { scope: scope.clone(), part }),
                Err(finding) => findings.push(*finding),
            }
        }
        limits.bodies.extend(body_limit(policy).map(|part| Scoped { scope: scope.clone(), part }));
    }
    limits
}
