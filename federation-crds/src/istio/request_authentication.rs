//! RequestAuthentication (`security.istio.io`): which tokens are verified.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::target::{PolicyTargetReference, WorkloadSelector};
use crate::message::message;
use crate::parsed::Parsed;

message! {
    /// The specification of a RequestAuthentication.
    kube(group = "security.istio.io", version = "v1", kind = "RequestAuthentication", shortname = "ra")
    struct RequestAuthenticationSpec {
        /// Selects the workloads. If omitted, the policy applies to all workloads in the namespace, or to the whole
        /// mesh if it is in the root namespace.
        selector: Option<WorkloadSelector>,
        /// A single object to target instead of selecting workloads.
        target_ref: Option<PolicyTargetReference>,
        /// Objects to target instead of selecting workloads.
        target_refs: Vec<PolicyTargetReference>,
        /// Rules for verifying JWTs, by issuer.
        jwt_rules: Vec<JwtRule>,
    }

    /// How to verify the tokens of one issuer.
    struct JwtRule {
        /// The token's `iss`.
        issuer: String,
        /// The token's `aud` must contain one of these values. If empty, any audience is accepted.
        audiences: Vec<String>,
        /// URL from which the keys are fetched.
        jwks_uri: Option<String>,
        /// The older spelling of `jwksUri`.
        #[serde(rename = "jwks_uri")]
        jwks_uri_alias: Option<String>,
        /// The keys as an inline JSON Web Key Set.
        jwks: Option<String>,
        /// Headers that carry a token.
        from_headers: Vec<JwtHeader>,
        /// Query parameters that carry a token.
        from_params: Vec<String>,
        /// Cookies that carry a token.
        from_cookies: Vec<String>,
        /// Keep the token in the request.
        forward_original_token: Option<bool>,
        /// Header to set to the token's payload, base64url-encoded.
        output_payload_to_header: Option<String>,
        /// Headers to set to individual claims.
        output_claim_to_headers: Vec<ClaimToHeader>,
        /// Timeout for fetching keys. Defaults to 5s.
        timeout: Option<Parsed<Duration>>,
        /// Claims other than `scope` whose value is a space-separated list.
        space_delimited_claims: Vec<String>,
        /// Whether a request must have a token from this issuer. Defaults to `OPTIONAL`.
        presence: Presence,
    }

    /// A header that carries a token.
    struct JwtHeader {
        /// Header name.
        required name: String,
        /// Prefix before the token, such as `"Bearer "`.
        prefix: String,
    }

    /// Copies a claim to a header.
    struct ClaimToHeader {
        /// Name of the header to set.
        required header: String,
        /// Name of the claim. Use `a.b` for a nested claim.
        required claim: String,
    }
}

/// Whether a request must have a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Presence {
    /// A request without one passes.
    #[default]
    Optional,
    /// A request without one gets 401.
    Required,
}

impl JwtRule {
    /// `jwksUri` in either spelling.
    pub fn keys_uri(&self) -> Option<&str> {
        self.jwks_uri.as_deref().or(self.jwks_uri_alias.as_deref()).filter(|uri| !uri.is_empty())
    }
}
