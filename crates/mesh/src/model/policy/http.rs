//! HTTP routes of a host: VirtualService `http`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{
    Destination, HeaderEdits, HeaderOperations, HttpMatch, ObjectRef, Origin, Rewrite, RouteLimits, SessionPersistence,
    StringMatch, TcpRule, TlsRule, Visibility, WeightedDestination,
};
use crate::model::{Namespace, RetryPolicy};

/// The gateway name for sidecars.
pub const MESH_GATEWAY: &str = "mesh";

/// The routes of one host from one VirtualService (its delegates included).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HostRoutes {
    /// The VirtualService that defines the routes.
    pub origin: ObjectRef,
    /// The namespaces that see it.
    #[serde(default)]
    pub visible_to: Visibility,
    /// Gateways that it is for: [`MESH_GATEWAY`] or `<namespace>/<gateway>`.
    pub gateways: BTreeSet<String>,
    /// HTTP rules; the first match applies. Empty: the object has no HTTP rules for the host.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub http: Vec<Arc<HttpRule>>,
    /// TLS rules (by SNI), for connections whose TLS is passed through.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tls: Vec<Arc<TlsRule>>,
    /// TCP rules.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tcp: Vec<Arc<TcpRule>>,
    /// For sidecars: the wildcard by which the object has the host, unless it names the host itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wildcard: Option<super::HostPattern>,
}

impl HostRoutes {
    /// Where each rule comes from.
    pub fn rule_origins(&self) -> impl Iterator<Item = &Origin> {
        let of_connections = self.tls.iter().map(|it| &it.origin).chain(self.tcp.iter().map(|it| &it.origin));
        self.http.iter().map(|it| &it.origin).chain(of_connections)
    }
}

/// The merged routes of the Gateway API for some ports and clients of a service. A client gets the first that applies.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AttachedRoutes {
    /// The parent is the ServiceImport, so they are for the clusterset name and not for the cluster's own.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub clusterset: bool,
    /// The only namespace whose clients they are for; `None` if the routes are in the service's namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consumer: Option<Namespace>,
    /// Ports of the service.
    pub ports: BTreeSet<u16>,
    /// Either HTTP rules or one TCP rule. The origin is the oldest route.
    pub routes: Arc<HostRoutes>,
}

/// One HTTP rule.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HttpRule {
    /// Where it comes from.
    pub origin: Origin,
    /// Any of them; empty = everything.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "super::compact::list")]
    pub matches: Vec<HttpMatch>,
    /// What to do.
    pub action: HttpAction,
    /// The destinations of weight 0. They are exported, and tell a rollout from a rule that pins a version.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unweighted: Vec<Destination>,
    /// Changes of the request before it is forwarded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rewrite: Option<Rewrite>,
    /// Timeout of the whole request, including retries; `None` = none (Istio's default).
    #[serde(default, skip_serializing_if = "Option::is_none", with = "super::limit::optional_millis")]
    pub timeout: Option<Duration>,
    /// `None` = the default policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry: Option<std::sync::Arc<RetryPolicy>>,
    /// Faults to inject; see also [`Self::require_external_auth`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fault: Option<FaultInjection>,
    /// Copies of requests to other destinations; their responses are discarded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mirrors: Vec<Mirror>,
    /// Cross-origin rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cors: Option<CorsPolicy>,
    /// Header operations of the whole rule.
    #[serde(default, skip_serializing_if = "HeaderOperations::is_empty")]
    pub headers: HeaderOperations,
    /// The authorizer that must allow each request. Set it with [`Self::require_external_auth`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_auth: Option<Arc<ExternalAuth>>,
    /// Keeps each session at one pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sessions: Option<Arc<SessionPersistence>>,
    /// What a gateway enforces for the rule's route.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limits: Option<Arc<RouteLimits>>,
}

impl HttpRule {
    /// Whether the rule or one of its destinations rewrites requests.
    pub fn has_rewrite(&self) -> bool {
        self.rewrite.is_some()
            || matches!(&self.action, HttpAction::Route(all) if all.iter().any(|it| it.rewrite.is_some()))
    }

    /// Puts the rule behind an authorizer. The rule also gets a fault that answers every request with 500, which only a
    /// gateway that understands the authorizer skips. Older proxies would otherwise forward the requests unchecked, or leave
    /// them to another rule.
    pub fn require_external_auth(&mut self, auth: ExternalAuth) {
        let abort = AbortFault { share: FractionalPercent::ALL, with: AbortStatus::Http(500) };
        self.fault = Some(FaultInjection { delay: None, abort: Some(abort) });
        self.external_auth = Some(Arc::new(auth));
    }

    /// The faults that the rule's author asked for.
    pub fn configured_fault(&self) -> Option<&FaultInjection> {
        self.fault.as_ref().filter(|_| self.external_auth.is_none())
    }
}

/// The `ExternalAuth` filter of an HTTPRoute (GEP-1494). Header names are in lower case.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExternalAuth {
    /// The authorizer, with its port.
    pub backend: Destination,
    /// Checks use Envoy's gRPC service instead of HTTP.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub grpc: bool,
    /// Prepended to the path of an HTTP check.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub path_prefix: String,
    /// The client's headers that the authorizer gets. If it is empty, a gRPC authorizer gets all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub request_headers: Vec<String>,
    /// The headers of an HTTP authorizer's response that the backend gets; empty = all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub response_headers: Vec<String>,
    /// The largest body in bytes, if the authorizer gets the body.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body_max: Option<u16>,
    /// The edits of a filter that precedes this one. Values are plain text.
    #[serde(default, skip_serializing_if = "HeaderEdits::is_empty")]
    pub earlier_edits: HeaderEdits,
}

/// What an HTTP rule does with a request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HttpAction {
    /// Forward to one of these, by weight. At least one.
    Route(#[serde(deserialize_with = "super::compact::list")] Vec<WeightedDestination>),
    /// A redirect response.
    Redirect(Redirect),
    /// A response of the proxy itself.
    Direct(DirectResponse),
}

/// `redirect`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Redirect {
    /// The new path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uri: Option<String>,
    /// Replaces the matched prefix instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prefix_rewrite: Option<String>,
    /// The new authority.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authority: Option<String>,
    /// The new scheme.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheme: Option<String>,
    /// The new port.
    #[serde(default)]
    pub port: RedirectPort,
    /// 301, 302, 303, 307 or 308.
    pub status: u16,
}

/// Where a redirect's port comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RedirectPort {
    /// As in the request's authority, unless the scheme changes.
    #[default]
    AsRequested,
    /// This one.
    Number(u16),
    /// The scheme's default port, which is omitted.
    ProtocolDefault,
    /// The port that the request arrived on.
    FromRequest,
    /// Never that of the request's authority: this one, else the new scheme's default, else the one it arrived on.
    Replaced(Option<u16>),
}

/// `directResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectResponse {
    /// 200 to 599.
    pub status: u16,
    /// At most 1 MiB.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub body: Vec<u8>,
}

/// A share of requests in parts per million, exact to Envoy's finest step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FractionalPercent(u32);

impl FractionalPercent {
    /// All.
    pub const ALL: Self = Self(1_000_000);

    /// From a percentage; `None` outside of 0 to 100.
    pub fn of_percent(percent: f64) -> Option<Self> {
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "between 0 and 1,000,000")]
        (0.0..=100.0).contains(&percent).then(|| Self((percent * 10_000.0).round() as u32))
    }

    /// Whether a random number (any, evenly distributed) is within the share.
    pub fn hits(self, draw: u32) -> bool {
        u64::from(draw) * 1_000_000 < u64::from(self.0) << 32
    }

    /// In percent.
    pub fn percent(self) -> f64 {
        f64::from(self.0) / 10_000.0
    }
}

/// `fault`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct FaultInjection {
    /// Wait before forwarding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delay: Option<DelayFault>,
    /// Respond instead of forwarding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub abort: Option<AbortFault>,
}

/// `fault.delay`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DelayFault {
    /// The share of affected requests.
    pub share: FractionalPercent,
    /// How long to delay the request.
    #[serde(with = "super::limit::millis")]
    pub delay: Duration,
}

/// `fault.abort`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AbortFault {
    /// The share of affected requests.
    pub share: FractionalPercent,
    /// The response status.
    pub with: AbortStatus,
}

/// The response of an injected abort.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AbortStatus {
    /// An HTTP status.
    Http(u16),
    /// A gRPC status code, in an HTTP 200 for gRPC clients; others get the mapped HTTP status.
    Grpc(u32),
}

/// A copy of requests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mirror {
    /// Where it goes.
    pub destination: Destination,
    /// Otherwise `-shadow` is appended to the authority.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_authority: bool,
    /// The share of copied requests.
    pub share: FractionalPercent,
}

/// `corsPolicy`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CorsPolicy {
    /// Origins that are allowed.
    pub allow_origins: Vec<StringMatch>,
    /// `Access-Control-Allow-Methods`.
    #[serde(default)]
    pub allow_methods: Vec<String>,
    /// `Access-Control-Allow-Headers`.
    #[serde(default)]
    pub allow_headers: Vec<String>,
    /// `Access-Control-Expose-Headers`.
    #[serde(default)]
    pub expose_headers: Vec<String>,
    /// `Access-Control-Max-Age`.
    #[serde(default, with = "super::limit::optional_millis")]
    pub max_age: Option<Duration>,
    /// `Access-Control-Allow-Credentials`; `None` leaves it out.
    #[serde(default)]
    pub allow_credentials: Option<bool>,
    /// Preflights from other origins go to the application (`FORWARD`, the default); else the proxy responds.
    #[serde(default)]
    pub answer_unmatched_preflights: bool,
}
