//! What is in effect instead of a rejected restriction that has no last valid version (ADR 52).
//!
//! A substitute is an ordinary object, so the compiler and the proxies need no second set of rules. It denies what the
//! rejected object may have meant, within the namespace and the selector that can be read.

mod authorization;
mod draft;
mod mesh_config;
mod rate_limits;
mod scope;
mod traffic;

use federation_crds::{Kind, Manifest, Rejected};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde::Deserialize as _;
use serde_json::{Value, json};

use self::draft::Draft;

/// Marks a substitute. Validation rejects an object with this annotation, so no user can set it.
const ANNOTATION: &str = "isthmus.dev/substitute";

/// The object that takes the place of a rejected one.
#[derive(Debug, Clone, PartialEq)]
pub struct Substitute {
    /// What the compiler gets.
    pub manifest: Manifest,
    /// What it does, such as `denies all requests to all workloads in namespace shop`.
    pub effect: String,
}

impl Substitute {
    /// `None` if the object cannot have restricted anything, so that leaving it out opens nothing.
    pub fn of(rejected: &Rejected) -> Option<Self> {
        let draft = match rejected.kind {
            Kind::AuthorizationPolicy => authorization::of_policy(rejected)?,
            Kind::RequestAuthentication => authorization::of_token_rules(rejected),
            Kind::PeerAuthentication => traffic::of_peer_authentication(rejected)?,
            Kind::Sidecar => traffic::of_sidecar(rejected)?,
            Kind::ClusterTrafficPolicy => traffic::of_cluster_policy(rejected)?,
            Kind::BackendTlsPolicy => traffic::of_backend_tls(rejected)?,
            Kind::DestinationRule => traffic::of_destination_rule(rejected)?,
            Kind::RateLimitPolicy => rate_limits::of_policy(rejected),
            Kind::ConfigMap => mesh_config::of_config_map(rejected)?,
            _ => return None,
        };

        let field = if draft.kind == Kind::ConfigMap { "data" } else { "spec" };
        let object = json!({
            "apiVersion": draft.kind.api_versions()[0],
            "kind": draft.kind.as_str(),
            "metadata": metadata(rejected, &draft),
            field: draft.content,
        });
        Some(Self { manifest: Manifest::unvalidated(draft.kind, object)?, effect: draft.effect })
    }
}

/// Whether an object is a [`Substitute`], which no user has written.
pub fn is_substitute(manifest: &Manifest) -> bool {
    manifest.metadata().annotations.as_ref().is_some_and(|all| all.contains_key(ANNOTATION))
}

/// Access logs and `hubctl explain` show the name. One of another kind gets a colon, which no valid name has.
fn metadata(rejected: &Rejected, draft: &Draft) -> Value {
    let written = &rejected.object["metadata"];
    let own_name = rejected.name.as_deref().unwrap_or("unnamed");
    let prefix = if draft.kind == rejected.kind { String::new() } else { format!("{}:", rejected.kind) };
    let created = Time::deserialize(&written["creationTimestamp"]).ok();
    json!({
        "name": format!("{prefix}{own_name}"),
        "namespace": rejected.namespace,
        "uid": written["uid"].as_str(),
        "generation": written["generation"].as_i64(),
        "creationTimestamp": if draft.is_oldest { json!("1970-01-01T00:00:00Z") } else { json!(created) },
        "annotations": {ANNOTATION: "true"},
    })
}

#[cfg(test)]
mod tests;
