//! RequestAuthentication.

use std::sync::Arc;
use std::time::Duration;

use federation_crds::istio::request_authentication::{JwtRule, Presence};
use federation_crds::{Kind, Manifest, OptionalField as _};
use mesh::model::{JwksSource, KeyServer, ObjectRef, Origin, TokenHeader, TokenRule};

use super::scope::Scoped;
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::policies::Policy;

/// Istio's default timeout for fetching keys.
const FETCH_TIMEOUT: Duration = Duration::from_secs(5);

/// Reads all policies, in an order that does not depend on that of the manifests.
pub(super) fn read(resolved: &Resolved<'_>) -> Vec<Scoped<TokenRule>> {
    let mut scoped = Vec::new();
    for Policy { manifest, selection: scope } in resolved.policies.iter() {
        let Manifest::RequestAuthentication(policy) = manifest else { continue };
        let origin = Arc::new(object::reference(Kind::RequestAuthentication, &policy.metadata));
        for (index, rule) in policy.spec.jwt_rules.iter().enumerate() {
            let path = format!("spec.jwtRules[{index}]");
            let part = Arc::new(token_rule(&origin, path, rule));
            scoped.push(Scoped { scope: scope.clone(), part });
        }
    }
    scoped
}

/// The servers of the rules that fetch their keys.
pub(super) fn key_servers(resolved: &Resolved<'_>, rules: &[Scoped<TokenRule>]) -> Vec<Scoped<KeyServer>> {
    let server = |Scoped { scope, part: rule }: &Scoped<TokenRule>| {
        let target = resolved.calls().key_server(&rule.keys, &rule.origin.object.namespace)?;
        let root = Some(resolved.mesh_config.root_namespace.clone());
        Some(Scoped { scope: scope.clone(), part: Arc::new(KeyServer { rule: rule.origin.clone(), target, root }) })
    };
    rules.iter().filter_map(server).collect()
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
