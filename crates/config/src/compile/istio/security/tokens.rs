//! RequestAuthentication.

use std::sync::Arc;
use std::time::Duration;

use federation_crds::istio::request_authentication::{JwtRule, Presence, RequestAuthentication};
use federation_crds::{Kind, OptionalField as _};
use mesh::model::{JwksSource, KeyServer, ObjectRef, Origin, TokenHeader, TokenRule};

use crate::object;
use crate::resolve::Resolved;

/// Istio's default timeout for fetching keys.
const FETCH_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn read(policy: &RequestAuthentication) -> Vec<Arc<TokenRule>> {
    let origin = Arc::new(object::reference(Kind::RequestAuthentication, &policy.metadata));
    let rules = policy.spec.jwt_rules.iter().enumerate();
    rules.map(|(index, rule)| Arc::new(token_rule(&origin, format!("spec.jwtRules[{index}]"), rule))).collect()
}

/// The server of a rule that fetches its keys.
pub(super) fn key_server(resolved: &Resolved<'_>, rule: &TokenRule) -> Option<KeyServer> {
    let target = resolved.calls().key_server(&rule.keys, &rule.origin.object.namespace)?;
    Some(KeyServer { rule: rule.origin.clone(), target, root: Some(resolved.mesh_config.root_namespace.clone()) })
}

fn token_rule(origin: &Arc<ObjectRef>, path: String, rule: &JwtRule) -> TokenRule {
    let headers = rule.from_headers.iter();
    let claims = rule.output_claim_to_headers.iter();
    TokenRule {
        keys: keys(rule),
        origin: Origin { object: origin.clone(), path, name: None },
        issuer: rule.issuer.clone(),
        audiences: rule.audiences.clone(),
        from_headers: headers
            .map(|header| TokenHeader { name: header.name.to_ascii_lowercase(), prefix: header.prefix.clone() })
            .collect(),
        from_params: rule.from_params.clone(),
        from_cookies: rule.from_cookies.clone(),
        forward: rule.forward_original_token.unwrap_or(false),
        payload_to_header: rule.output_payload_to_header.as_ref().map(|name| name.to_ascii_lowercase()),
        claims_to_headers: claims.map(|pair| (pair.header.to_ascii_lowercase(), pair.claim.clone())).collect(),
        timeout: rule.timeout.value().unwrap_or(FETCH_TIMEOUT),
        space_delimited_claims: rule.space_delimited_claims.clone(),
        required: rule.presence == Presence::Required,
    }
}

fn keys(rule: &JwtRule) -> JwksSource {
    match (rule.jwks.as_deref().filter(|keys| !keys.is_empty()), rule.keys_uri()) {
        (Some(keys), _) => JwksSource::Inline(keys.to_owned()),
        (None, Some(uri)) => JwksSource::Uri(uri.to_owned()),
        (None, None) => JwksSource::Issuer(rule.issuer.clone()),
    }
}
