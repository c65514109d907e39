//! Policies for inbound traffic: PeerAuthentication, RequestAuthentication, AuthorizationPolicy, limits.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use super::limit::millis;
use super::{BodyLimit, ConnectionPool, InboundListener, ObjectRef, Origin, RateLimit, StringMatch};
use crate::model::{CallTarget, ProviderAddress};

/// All inbound policies of a workload or gateway.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct InboundPolicy {
    /// Which transport is accepted; `None` = [`crate::model::Workload::mtls`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mtls: Option<PeerPolicyRule>,
    /// By port of the workload.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub port_mtls: BTreeMap<u16, PeerPolicyRule>,
    /// Tokens to verify. A request with an invalid token is rejected; one without a token has no claims.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tokens: Vec<Arc<TokenRule>>,
    /// Where the keys of `tokens` are fetched.
    #[serde(default, skip_serializing_if = "<[KeyServer]>::is_empty")]
    pub key_servers: Arc<[KeyServer]>,
    /// Authorization policies; their order does not matter.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub authorization: Vec<Arc<AuthorizationRules>>,
    /// Rate limits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "limits")]
    pub rate_limits: Vec<Arc<RateLimit>>,
    /// Request body size limits; the smallest applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub body_limits: Vec<Arc<BodyLimit>>,
    /// Limits of connections to the application (`Sidecar.inboundConnectionPool`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<ConnectionPool>,
    /// A Sidecar's settings for single ports of the workload (`ingress`).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub listeners: BTreeMap<u16, InboundListener>,
    /// Number of trusted hops in `x-forwarded-for` (MeshConfig `gatewayTopology.numTrustedProxies`).
    #[serde(default)]
    pub trusted_hops: u32,
    /// The root namespace, unless it is `istio-system`. Its gateways may report their clients to a sidecar.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub root_namespace: Option<String>,
    /// All workloads of these namespaces may report their clients (MeshConfig `isthmus.trustedProxyNamespaces`).
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub trusted_proxy_namespaces: BTreeSet<String>,
    /// Set for every gateway that has authorization policies. Only gateways of 0.6.0 read it: without it, they let a
    /// mesh identity grant access at a port without `ISTIO_MUTUAL`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub grants_as_istio: bool,
    /// The trust domains outside the mesh that a gateway's rules name. Only their client certificates can gain access.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub partner_domains: BTreeSet<String>,
}

impl InboundPolicy {
    /// Whether a rule has a condition on `connection.sni`.
    pub fn reads_sni(&self) -> bool {
        let rules = self.authorization.iter().flat_map(|policy| &policy.rules);
        rules.flat_map(|rule| &rule.when).any(|condition| condition.key == ConditionKey::Sni)
    }

    /// The limits of a port: its own, else the workload's; with the port if they are its own, because they are then
    /// counted separately.
    pub fn pool_of(&self, port: u16) -> Option<(&ConnectionPool, Option<u16>)> {
        let own = self.listeners.get(&port).and_then(|listener| listener.pool.as_ref());
        own.map(|own| (own, Some(port))).or(self.pool.as_ref().map(|pool| (pool, None)))
    }
}

/// Which transport is accepted (Istio's PeerAuthentication modes).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MtlsMode {
    /// Both.
    #[default]
    Permissive,
    /// mTLS only.
    Strict,
    /// Plain text only.
    Disable,
}

/// A PeerAuthentication mode and its origin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PeerPolicyRule {
    /// The PeerAuthentication that sets the mode.
    pub origin: ObjectRef,
    /// The mTLS mode.
    pub mode: MtlsMode,
}

/// One `jwtRules` entry of a RequestAuthentication.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TokenRule {
    /// Where it comes from.
    pub origin: Origin,
    /// The `iss` that it applies to; empty = any issuer.
    pub issuer: String,
    /// Any of them must be in `aud`; empty = any audience.
    #[serde(default)]
    pub audiences: Vec<String>,
    /// Source of the keys that verify tokens.
    pub keys: JwksSource,
    /// Headers with the prefix before the token.
    #[serde(default)]
    pub from_headers: Vec<TokenHeader>,
    /// Query parameters.
    #[serde(default)]
    pub from_params: Vec<String>,
    /// Cookies. With no location at all: `Authorization: Bearer ` and the parameter `access_token`.
    #[serde(default)]
    pub from_cookies: Vec<String>,
    /// Keep the token in the request for the application.
    #[serde(default)]
    pub forward: bool,
    /// Header that gets the payload, base64url.
    #[serde(default)]
    pub payload_to_header: Option<String>,
    /// Header ← claim (nested by `.`).
    #[serde(default)]
    pub claims_to_headers: Vec<(String, String)>,
    /// Timeout for fetching keys (default 5 s).
    #[serde(with = "millis")]
    pub timeout: Duration,
    /// Claims besides `scope` whose text is a list separated by spaces.
    #[serde(default)]
    pub space_delimited_claims: Vec<String>,
    /// A request without a token that this rule accepts is rejected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub required: bool,
}

impl TokenRule {
    /// Whether it applies to tokens with this `iss`.
    pub fn applies_to(&self, issuer: &str) -> bool {
        self.issuer.is_empty() || self.issuer == issuer
    }
}

/// The server of the `jwksUri` or the issuer of a [`TokenRule`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyServer {
    /// The origin of the rule.
    pub rule: Origin,
    /// What the host of its URL refers to.
    pub target: CallTarget,
    /// The root namespace, whose ServiceEntries also apply to a server that the issuer's discovery document names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
}

/// A header that contains a token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TokenHeader {
    /// Lower-case name.
    pub name: String,
    /// The prefix before the token, such as `Bearer `.
    #[serde(default)]
    pub prefix: String,
}

/// Where keys come from.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JwksSource {
    /// A JSON Web Key Set (RFC 7517).
    Inline(String),
    /// Fetched, cached, and fetched again when it expires or a token names an unknown key.
    Uri(String),
    /// Keys fetched from the `jwks_uri` of this issuer (OpenID Connect Discovery 1.0 §4).
    Issuer(String),
}

impl JwksSource {
    /// The URL of the keys or of the issuer; `None` for inline keys.
    pub fn url(&self) -> Option<&str> {
        match self {
            Self::Inline(_) => None,
            Self::Uri(url) | Self::Issuer(url) => Some(url),
        }
    }

    /// A URL of keys as messages show it: without the user information and the query, which can hold credentials. The URL
    /// may be invalid.
    pub fn redact_url(url: &str) -> String {
        let (address, query) = url.split_once('?').map_or((url, ""), |(address, _)| (address, "?…"));
        let (scheme, rest) = address.split_at(address.find("://").map_or(0, |start| start + "://".len()));
        match rest.rsplit_once('@') {
            Some((_, server)) => format!("{scheme}…@{server}{query}"),
            None => format!("{address}{query}"),
        }
    }
}

/// One AuthorizationPolicy that selects the workload.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AuthorizationRules {
    /// The AuthorizationPolicy that defines the rules.
    pub origin: ObjectRef,
    /// The action on a match.
    pub action: AuthorizationAction,
    /// Any of them; empty = nothing matches.
    #[serde(default)]
    pub rules: Vec<AuthorizationRule>,
    /// `istio.io/dry-run`: it is evaluated and logged, and changes nothing.
    #[serde(default)]
    pub dry_run: bool,
}

/// `action`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AuthorizationAction {
    /// With at least one such policy, requests that match none of them are denied.
    Allow,
    /// Requests that match are denied.
    Deny,
    /// Requests that match are marked in the access log.
    Audit,
    /// Requests that match are first checked by an external authorizer.
    Custom(Arc<ExternalAuthorizer>),
}

impl AuthorizationAction {
    /// What a match of a rule's positive lists, such as `hosts`, means for a request.
    pub fn effect(&self) -> Effect {
        if matches!(self, Self::Allow) { Effect::Grants } else { Effect::Restricts }
    }
}

/// What it means for a request that it matches a rule or a list. In doubt, a match restricts but does not grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// A match can let the request in: an ALLOW rule, or an exception of another rule.
    Grants,
    /// A match can keep the request out.
    Restricts,
}

impl Effect {
    /// The effect of the negative list, such as `notHosts`.
    pub fn opposite(self) -> Self {
        match self {
            Self::Grants => Self::Restricts,
            Self::Restricts => Self::Grants,
        }
    }
}

/// `extensionProviders` of MeshConfig: `envoyExtAuthzHttp` and `envoyExtAuthzGrpc`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExternalAuthorizer {
    /// The provider's name.
    pub name: String,
    /// Its service and port.
    pub destination: ProviderAddress,
    /// Timeout of one check (default 600 s in Istio).
    #[serde(with = "millis")]
    pub timeout: Duration,
    /// Allow requests when it is unavailable.
    pub fail_open: bool,
    /// Response status when it is unavailable and requests are not allowed then.
    pub status_on_error: u16,
    /// Include up to this many bytes of the body.
    #[serde(default)]
    pub body: Option<ExternalAuthorizerBody>,
    /// The protocol of checks.
    pub protocol: ExternalAuthorizerProtocol,
}

/// `includeRequestBodyInCheck`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExternalAuthorizerBody {
    /// Maximum number of body bytes to send to the authorizer.
    pub max_bytes: u32,
    /// Send a part of a larger body; else such a request is rejected with 413.
    pub allow_partial: bool,
}

/// HTTP or gRPC.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ExternalAuthorizerProtocol {
    /// `envoy.service.auth.v3.Authorization/Check`.
    Grpc,
    /// A request with the same method, path and chosen headers; 200 allows.
    Http {
        /// Prepended to the path.
        path_prefix: String,
        /// Headers of the client's request to include, besides the fixed ones.
        include_request_headers: Vec<StringMatch>,
        /// Headers that are added to the check. Values may have operators (`mesh::request::render_check_header`).
        add_request_headers: BTreeMap<String, String>,
        /// Headers of an allowing response that are set on the request.
        upstream_headers: Vec<StringMatch>,
        /// Headers of a denying response that go to the client.
        downstream_headers_on_deny: Vec<StringMatch>,
        /// Headers of an allowing response that go to the client.
        downstream_headers_on_allow: Vec<StringMatch>,
    },
}

/// One rule: one source, one operation and all conditions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AuthorizationRule {
    /// Where it comes from.
    pub origin: Origin,
    /// Any of them; empty = any source.
    #[serde(default)]
    pub from: Vec<SourceMatch>,
    /// Any of them; empty = any operation.
    #[serde(default)]
    pub to: Vec<OperationMatch>,
    /// All of them.
    #[serde(default)]
    pub when: Vec<Condition>,
}

/// A pair of lists: one of `any` must match (empty = no condition) and none of `not`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AnyNot<T> {
    /// Any of them; empty = all.
    #[serde(default = "Vec::new")]
    pub any: Vec<T>,
    /// None of them.
    #[serde(default = "Vec::new")]
    pub not: Vec<T>,
}

impl<T> Default for AnyNot<T> {
    fn default() -> Self {
        Self { any: Vec::new(), not: Vec::new() }
    }
}

impl<T> AnyNot<T> {
    /// Whether there is no condition.
    pub fn is_empty(&self) -> bool {
        self.any.is_empty() && self.not.is_empty()
    }

    /// Whether a value satisfies both lists. An absent value matches no element.
    pub fn fits(&self, mut matches: impl FnMut(&T) -> bool) -> bool {
        (self.any.is_empty() || self.any.iter().any(&mut matches)) && !self.not.iter().any(matches)
    }

    /// Like [`Self::fits`] in a rule with this effect. Each element is compared with the effect of its list.
    pub fn fits_with(&self, effect: Effect, matches: impl Fn(&T, Effect) -> bool) -> bool {
        (self.any.is_empty() || self.any.iter().any(|element| matches(element, effect)))
            && !self.not.iter().any(|element| matches(element, effect.opposite()))
    }
}

/// Placeholder for the caller's own trust domain in compiled principals and trust domains. It matches only when a
/// request that has moved is evaluated as it would be in the caller's cluster (ADR 39). No identity can have this name.
pub const HOME_TRUST_DOMAIN: &str = "(home)";

/// The `source` of an authorization rule. Principals are without `spiffe://`; the compiler has replaced `cluster.local`
/// by the local trust domain, its aliases and [`HOME_TRUST_DOMAIN`]. A list that restricts also has
/// [`StringMatch::in_every_member`].
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SourceMatch {
    /// `<trust domain>/ns/<namespace>/sa/<account>` authenticated by mTLS.
    #[serde(default)]
    pub principals: AnyNot<StringMatch>,
    /// `<iss>/<sub>` of a verified token.
    #[serde(default)]
    pub request_principals: AnyNot<StringMatch>,
    /// Namespace of the identity.
    #[serde(default)]
    pub namespaces: AnyNot<StringMatch>,
    /// `<namespace>/<account>` of the identity.
    #[serde(default)]
    pub service_accounts: AnyNot<StringMatch>,
    /// Trust domain of the identity.
    #[serde(default)]
    pub trust_domains: AnyNot<StringMatch>,
    /// The address of the connection.
    #[serde(default)]
    pub ip_blocks: AnyNot<IpNet>,
    /// The client's address, behind trusted hops.
    #[serde(default)]
    pub remote_ip_blocks: AnyNot<IpNet>,
}

/// `operation`. On a connection that is not HTTP an ALLOW rule with HTTP fields never matches, and a DENY rule ignores
/// these fields (as in Istio, so that a denial is never weaker than it looks).
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OperationMatch {
    /// The authority, compared without case. A list that restricts also matches it without its port.
    #[serde(default)]
    pub hosts: AnyNot<StringMatch>,
    /// Ports of the workload.
    #[serde(default)]
    pub ports: AnyNot<u16>,
    /// Methods.
    #[serde(default)]
    pub methods: AnyNot<StringMatch>,
    /// Paths, normalized, without the query.
    #[serde(default)]
    pub paths: AnyNot<PathMatch>,
}

/// A path pattern.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PathMatch {
    /// A plain value, or one with `*` at an end.
    Text(StringMatch),
    /// With `{*}` (one segment) or `{**}` (the rest), as segments.
    Template(Vec<TemplateSegment>),
}

/// One segment of a path template.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TemplateSegment {
    /// This text.
    Literal(String),
    /// `{*}`: exactly one segment, not empty.
    One,
    /// `{**}`: any number of segments, also none.
    Many,
}

/// One `when` entry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Condition {
    /// The attribute to compare.
    pub key: ConditionKey,
    /// The values; the key determines how they are compared.
    pub values: AnyNot<ConditionValue>,
}

/// The value of a condition; its kind depends on the key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConditionValue {
    /// Texts.
    Text(StringMatch),
    /// Addresses.
    Block(IpNet),
    /// Ports.
    Port(u16),
}

/// The keys of Istio's authorization conditions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConditionKey {
    /// `request.headers[name]`, lower case.
    Header(String),
    /// `source.ip`.
    SourceIp,
    /// `remote.ip`.
    RemoteIp,
    /// `source.namespace`.
    SourceNamespace,
    /// `source.principal`.
    SourcePrincipal,
    /// `source.serviceAccount`.
    SourceServiceAccount,
    /// `source.trustDomain`.
    SourceTrustDomain,
    /// `request.auth.principal`.
    RequestPrincipal,
    /// `request.auth.audiences`.
    Audiences,
    /// `request.auth.presenter`.
    Presenter,
    /// `request.auth.claims[a][b]`.
    Claim(Vec<String>),
    /// `destination.ip`.
    DestinationIp,
    /// `destination.port`.
    DestinationPort,
    /// `connection.sni`.
    Sni,
}
