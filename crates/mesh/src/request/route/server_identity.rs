//! `subjectAltNames` with `ISTIO_MUTUAL`: the identities that a DestinationRule accepts from servers.

use super::decision::RouteDecision;
use super::locality::TargetCandidate;
use super::tier::Target;
use crate::model::{Reason, SpiffeId};

/// Removes the targets that would authenticate with an identity that the policy does not list.
pub(super) fn keep_accepted(candidates: &mut Vec<TargetCandidate<'_>>, decision: &mut RouteDecision) {
    let accepted = &decision.policy.server_identities;
    if accepted.is_empty() {
        return;
    }
    let before = candidates.len();
    candidates.retain_mut(|candidate| match &mut candidate.target {
        Target::Local { expected, .. } => expected.as_ref().is_some_and(|identity| is_listed(accepted, identity)),
        Target::Remote { expected, .. } => {
            expected.retain(|identity| is_listed(accepted, identity));
            !expected.is_empty()
        }
        Target::Hostname { .. } => false,
    });
    if candidates.len() < before {
        let text = format!("{} endpoints have an identity that tls.subjectAltNames omits", before - candidates.len());
        decision.reasons.push(Reason::Note { text });
    }
}

fn is_listed(accepted: &[String], identity: &SpiffeId) -> bool {
    let in_any_cluster = format!("spiffe://cluster.local/ns/{}/sa/{}", identity.namespace(), identity.account());
    accepted.contains(&identity.to_string()) || accepted.contains(&in_any_cluster)
}
