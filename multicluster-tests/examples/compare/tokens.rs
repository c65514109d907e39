//! The JSON Web Tokens that clients send, and what makes both servers require them. The tokens expire in 2100.

use serde_json::{Value, json};

use super::envoy::typed;

pub(crate) const RS256: &str = include_str!("tokens/RS256.jwt").trim_ascii_end();
pub(crate) const ES256: &str = include_str!("tokens/ES256.jwt").trim_ascii_end();
const KEYS: &str = include_str!("tokens/jwks.json").trim_ascii_end();
const ISSUER: &str = "https://issuer.example";

/// The policies of the workload `authenticated`.
pub(crate) fn policies() -> String {
    format!(
        "
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {{name: authenticated, namespace: default}}
spec:
  selector: {{matchLabels: {{app: authenticated}}}}
  jwtRules: [{{issuer: '{ISSUER}', audiences: [shop], jwks: '{KEYS}'}}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {{name: authenticated, namespace: default}}
spec:
  selector: {{matchLabels: {{app: authenticated}}}}
  rules: [{{from: [{{source: {{requestPrincipals: ['*']}}}}]}}]
"
    )
}

/// Envoy's filter, with its cache of verified tokens, which is off by default.
pub(crate) fn envoy_filter() -> Value {
    let provider =
        json!({"issuer": ISSUER, "audiences": ["shop"], "local_jwks": {"inline_string": KEYS}, "jwt_cache_config": {}});
    let rule = json!({"match": {"prefix": "/"}, "requires": {"provider_name": "issuer"}});
    let config = json!({"providers": {"issuer": provider}, "rules": [rule]});

    json!({"name": "jwt", "typed_config": typed("filters.http.jwt_authn.v3.JwtAuthentication", config)})
}
