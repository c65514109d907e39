//! Principals that no client can have. In a list that restricts, such a value admits the client that it was meant for.

use mesh::model::{CLUSTER_ZONE, Effect, SpiffeId, StringMatch, TrustDomain};

use crate::istio::authorization_policy::{IdentityPart, IdentityValue};
use crate::validate::rules::{ValidationResult, ensure};

/// A principal whose start or end completes a value with a wildcard.
const EXAMPLE: &str = "a/ns/a/sa/a";

/// Checks that a principal in a list that restricts can match a SPIFFE ID. Other values always pass.
pub fn restricting_principal(value: &IdentityValue<'_>) -> ValidationResult {
    if value.effect == Effect::Grants || value.part == IdentityPart::TrustDomain {
        return Ok(());
    }

    let shown: String = value.text.chars().take(128).collect();
    ensure(
        can_match(value.text, is_spiffe_id),
        format!("invalid principal {shown:?}: no client can have it, so it restricts nothing"),
        "write <trust domain>/ns/<namespace>/sa/<service account>, with at most one * at the start or end; for a \
         namespace in every cluster, write cluster.local/ns/<namespace>/*",
    )
}

/// Whether a principal can match a workload of the mesh, whose path is always `/ns/<namespace>/sa/<account>`.
pub fn can_match_workload(principal: &str) -> bool {
    can_match(principal, is_workload)
}

/// Whether some valid identity matches a principal, which may have a `*` at one end.
fn can_match(principal: &str, is_valid: fn(&str) -> bool) -> bool {
    let mut cuts = (0..=EXAMPLE.len()).map(|index| EXAMPLE.split_at(index));
    match StringMatch::of_policy_value(principal.strip_prefix("spiffe://").unwrap_or(principal)) {
        StringMatch::Exact(whole) => is_valid(&whole),
        StringMatch::Prefix(start) => cuts.any(|(_, end)| is_valid(&format!("{start}{end}"))),
        StringMatch::Suffix(end) => cuts.any(|(start, _)| is_valid(&format!("{start}{end}"))),
        _ => true,
    }
}

fn is_workload(principal: &str) -> bool {
    format!("spiffe://{principal}").parse::<SpiffeId>().is_ok()
}

/// Outside the mesh, a SPIFFE ID can have any path (<https://github.com/spiffe/spiffe/blob/main/standards/SPIFFE-ID.md>).
fn is_spiffe_id(principal: &str) -> bool {
    let is_segment = |segment: &str| {
        !matches!(segment, "" | "." | "..")
            && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
    };
    match principal.split_once('/') {
        Some((CLUSTER_ZONE, _)) => is_workload(principal),
        Some((domain, path)) => TrustDomain::new(domain).is_ok() && path.split('/').all(is_segment),
        None => false,
    }
}
