//! VirtualService (`networking.istio.io`): the routes of hosts.

#![expect(
    missing_docs,
    reason = "the fields are those of https://istio.io/latest/docs/reference/config/networking/virtual-service/"
)]

use std::collections::BTreeMap;
use std::time::Duration;

use ipnet::IpNet;
use mesh::model::{self, AbortStatus, Pattern};

use crate::message::{message, words};
use crate::parsed::Parsed;

message! {
    /// The specification of a VirtualService.
    kube(group = "networking.istio.io", version = "v1", kind = "VirtualService", shortname = "vs")
    struct VirtualServiceSpec {
        hosts: Vec<String>,
        gateways: Vec<String>,
        http: Vec<HttpRoute>,
        tls: Vec<TlsRoute>,
        tcp: Vec<TcpRoute>,
        export_to: Vec<String>,
    }

    /// One HTTP rule.
    struct HttpRoute {
        name: String,
        #[serde(rename = "match")]
        matches: Vec<HttpMatchRequest>,
        route: Vec<HttpRouteDestination>,
        redirect: Option<HttpRedirect>,
        direct_response: Option<HttpDirectResponse>,
        delegate: Option<Delegate>,
        rewrite: Option<HttpRewrite>,
        timeout: Option<Parsed<Duration>>,
        retries: Option<HttpRetry>,
        fault: Option<HttpFault>,
        mirror: Option<Destination>,
        mirrors: Vec<HttpMirror>,
        /// Deprecated: use `mirrorPercentage`.
        mirror_percent: Option<i64>,
        /// Deprecated: use `mirrorPercentage`.
        #[serde(rename = "mirror_percent")]
        mirror_percent_snake: Option<i64>,
        mirror_percentage: Option<Percent>,
        cors_policy: Option<CorsPolicy>,
        headers: Option<Headers>,
    }

    /// Conditions that must all match.
    struct HttpMatchRequest {
        name: String,
        uri: Option<StringMatch>,
        scheme: Option<StringMatch>,
        method: Option<StringMatch>,
        authority: Option<StringMatch>,
        headers: BTreeMap<String, StringMatch>,
        without_headers: BTreeMap<String, StringMatch>,
        query_params: BTreeMap<String, StringMatch>,
        port: i64,
        source_labels: BTreeMap<String, String>,
        source_namespace: String,
        gateways: Vec<String>,
        ignore_uri_case: bool,
        stat_prefix: String,
    }

    /// How a string is matched. If none of `exact`, `prefix` and `regex` is set, the value only has to be present.
    struct StringMatch {
        exact: Option<String>,
        prefix: Option<String>,
        regex: Option<Parsed<Pattern>>,
    }

    /// A destination and its weight.
    struct HttpRouteDestination {
        destination: Option<Destination>,
        weight: i64,
        headers: Option<Headers>,
    }

    /// A service, or a subset of one.
    struct Destination {
        host: String,
        subset: String,
        port: Option<PortSelector>,
    }

    /// A port by number.
    struct PortSelector {
        number: i64,
    }

    /// Header operations.
    struct Headers {
        request: Option<HeaderOperations>,
        response: Option<HeaderOperations>,
    }

    /// Header operations for requests or for responses.
    struct HeaderOperations {
        set: BTreeMap<String, String>,
        add: BTreeMap<String, String>,
        remove: Vec<String>,
    }

    /// An HTTP redirect.
    struct HttpRedirect {
        uri: String,
        prefix_rewrite: String,
        authority: String,
        port: Option<i64>,
        derive_port: Option<DerivePort>,
        scheme: String,
        redirect_code: i64,
    }

    /// A response that the proxy sends directly.
    struct HttpDirectResponse {
        status: i64,
        body: Option<HttpBody>,
    }

    /// The response body.
    struct HttpBody {
        string: Option<String>,
        /// The body as base64-encoded bytes.
        bytes: Option<String>,
    }

    /// Another VirtualService, whose rules replace this rule.
    struct Delegate {
        name: String,
        namespace: String,
    }

    /// Rewrites the path and authority.
    struct HttpRewrite {
        uri: String,
        authority: String,
        uri_regex_rewrite: Option<RegexRewrite>,
    }

    /// Rewrites the path with a regular expression.
    struct RegexRewrite {
        #[serde(rename = "match")]
        pattern: Parsed<Pattern>,
        rewrite: String,
    }

    /// Retry policy.
    struct HttpRetry {
        attempts: i64,
        per_try_timeout: Option<Parsed<Duration>>,
        retry_on: String,
        retry_remote_localities: Option<bool>,
        retry_ignore_previous_hosts: Option<bool>,
        backoff: Option<Parsed<Duration>>,
    }

    /// Fault injection.
    struct HttpFault {
        delay: Option<FaultDelay>,
        abort: Option<FaultAbort>,
    }

    /// Delays requests before forwarding them.
    struct FaultDelay {
        fixed_delay: Option<Parsed<Duration>>,
        exponential_delay: Option<String>,
        percentage: Option<Percent>,
        /// Deprecated: use `percentage`.
        percent: Option<i64>,
    }

    /// Aborts requests with an error instead of forwarding them.
    struct FaultAbort {
        http_status: Option<i64>,
        grpc_status: Option<Parsed<AbortStatus>>,
        http2_error: Option<String>,
        percentage: Option<Percent>,
    }

    /// A percentage from 0 to 100.
    struct Percent {
        value: f64,
    }

    /// Mirrors requests to another destination.
    struct HttpMirror {
        destination: Option<Destination>,
        percentage: Option<Percent>,
    }

    /// Cross-origin resource sharing (CORS) policy.
    struct CorsPolicy {
        allow_origins: Vec<StringMatch>,
        /// Deprecated: use `allowOrigins`.
        allow_origin: Vec<String>,
        allow_methods: Vec<String>,
        allow_headers: Vec<String>,
        expose_headers: Vec<String>,
        max_age: Option<Parsed<Duration>>,
        allow_credentials: Option<bool>,
        unmatched_preflights: UnmatchedPreflights,
    }

    /// One rule for TLS that is passed through.
    struct TlsRoute {
        #[serde(rename = "match")]
        matches: Vec<TlsMatchAttributes>,
        route: Vec<RouteDestination>,
    }

    /// Conditions that must all match.
    struct TlsMatchAttributes {
        sni_hosts: Vec<String>,
        destination_subnets: Vec<Parsed<IpNet>>,
        port: i64,
        source_labels: BTreeMap<String, String>,
        source_namespace: String,
        gateways: Vec<String>,
    }

    /// One TCP rule.
    struct TcpRoute {
        #[serde(rename = "match")]
        matches: Vec<L4MatchAttributes>,
        route: Vec<RouteDestination>,
    }

    /// Conditions that must all match.
    struct L4MatchAttributes {
        destination_subnets: Vec<Parsed<IpNet>>,
        port: i64,
        source_labels: BTreeMap<String, String>,
        source_namespace: String,
        source_subnet: Parsed<IpNet>,
        gateways: Vec<String>,
    }

    /// A destination and its weight.
    struct RouteDestination {
        destination: Option<Destination>,
        weight: i64,
    }
}

words! {
    /// Where the port of a redirect comes from.
    enum DerivePort { FromProtocolDefault = "FROM_PROTOCOL_DEFAULT", FromRequestPort = "FROM_REQUEST_PORT" }

    /// How preflight requests from origins that do not match are handled.
    enum UnmatchedPreflights { Unspecified = "UNSPECIFIED", Forward = "FORWARD", Ignore = "IGNORE" }
}

impl StringMatch {
    /// The comparison, or why its regular expression cannot be used.
    pub fn read(&self) -> Result<model::StringMatch, String> {
        Ok(match (&self.exact, &self.prefix, &self.regex) {
            (Some(exact), ..) => model::StringMatch::Exact(exact.clone()),
            (_, Some(prefix), _) => model::StringMatch::Prefix(prefix.clone()),
            (.., Some(regex)) => model::StringMatch::Regex(regex.read()?),
            (None, None, None) => model::StringMatch::Present,
        })
    }
}

impl TlsMatchAttributes {
    /// The conditions other than `sniHosts`, which mean the same as in a TCP rule.
    pub fn without_names(&self) -> L4MatchAttributes {
        let Self { sni_hosts: _, destination_subnets, port, source_labels, source_namespace, gateways } = self.clone();
        let source_subnet = Parsed::default();
        L4MatchAttributes { destination_subnets, port, source_labels, source_namespace, source_subnet, gateways }
    }
}

impl Headers {
    /// The headers that are set or added, as field path, name and value. `path` is the rule or the destination.
    pub fn written(&self, path: &str) -> Vec<(String, &String, &String)> {
        let mut written = Vec::new();
        for (side, operations) in [("request", &self.request), ("response", &self.response)] {
            for (word, map) in operations.iter().flat_map(|it| [("set", &it.set), ("add", &it.add)]) {
                let field = |name| format!("{path}.headers.{side}.{word}[{name:?}]");
                written.extend(map.iter().map(|(name, value)| (field(name), name, value)));
            }
        }
        written
    }
}
