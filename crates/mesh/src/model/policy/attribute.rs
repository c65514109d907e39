//! The facts about a request or connection that expressions and access log formats can read.

use http::HeaderName;

/// One fact about a request or connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Attribute {
    /// The first request header with this name.
    RequestHeader(HeaderName),
    /// The first response header with this name.
    ResponseHeader(HeaderName),
    /// The HTTP method.
    Method,
    /// The `host` or `:authority` of a request.
    Authority,
    /// The path without the query string.
    Path,
    /// The path with the query string.
    PathAndQuery,
    /// The query string, without `?`.
    Query,
    /// `HTTP/1.0`, `HTTP/1.1` or `HTTP/2`.
    Protocol,
    /// The `x-request-id` header, after the proxy has set it.
    RequestId,
    /// The `user-agent` header.
    UserAgent,
    /// The `x-forwarded-for` header, after a gateway has extended it.
    ForwardedFor,
    /// The start, as a duration since the Unix epoch.
    StartTime,
    /// The time from the first byte to the last.
    Duration,
    /// Bytes of the request body, or bytes from the client of a connection.
    BytesReceived,
    /// Bytes of the response body, or bytes to the client of a connection.
    BytesSent,
    /// The HTTP status; 0 for a request without a response, and missing for a connection.
    Status,
    /// What produced the response, such as `via_upstream`.
    StatusDetails,
    /// The response flags as text, such as `UF,URX`.
    Flags,
    /// The response flags as Envoy's bit mask.
    FlagBits,
    /// The gRPC status code.
    GrpcStatus,
    /// The error message.
    Error,
    /// The number of attempts to reach an endpoint.
    Attempts,
    /// A part of the client's address.
    SourceAddress(AddressPart),
    /// A part of the address that the client connected to.
    DestinationAddress(AddressPart),
    /// The server name in the client's TLS handshake.
    ServerName,
    /// Whether the client authenticated to this proxy with mutual TLS.
    MutualTls,
    /// The SPIFFE ID that the client authenticated with at this proxy.
    PeerIdentity,
    /// The endpoint that the proxy connected to.
    Upstream,
    /// Istio's cluster name for the destination.
    UpstreamCluster,
    /// The rule that matched.
    Route,
    /// The trace id, if tracing is enabled.
    TraceId,
    /// A field of the client's workload.
    Source(WorkloadField),
    /// A field of the server's workload.
    Destination(WorkloadField),
    /// A field of the proxy's own workload.
    Local(WorkloadField),
    /// An environment variable of the proxy.
    Environment(String),
}

/// A part of a socket address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AddressPart {
    /// `ip:port`.
    Whole,
    /// The IP address.
    Ip,
    /// The port.
    Port,
}

/// A field of a workload's metadata.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkloadField {
    /// The name of the pod.
    Pod,
    /// The name of the workload, such as its Deployment.
    Workload,
    /// Its namespace.
    Namespace,
    /// Its cluster.
    Cluster,
    /// Its SPIFFE ID.
    Identity,
    /// Its `app` label.
    App,
    /// Its `version` label.
    Version,
    /// Its canonical service.
    Service,
    /// Its canonical revision.
    Revision,
}

/// The types of attributes and expressions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ValueType {
    Bool,
    Int,
    Text,
    Duration,
}

impl ValueType {
    /// The name in CEL.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Bool => "bool",
            Self::Int => "int",
            Self::Text => "string",
            Self::Duration => "duration",
        }
    }
}

impl Attribute {
    /// The attribute with this name in CEL, as Envoy and Istio define it. Headers have no name of their own.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Some(match name {
            "request.method" => Self::Method,
            "request.host" => Self::Authority,
            "request.path" => Self::PathAndQuery,
            "request.url_path" => Self::Path,
            "request.query" => Self::Query,
            "request.protocol" => Self::Protocol,
            "request.id" => Self::RequestId,
            "request.useragent" => Self::UserAgent,
            "request.scheme" => return Self::request_header(":scheme"),
            "request.referer" => return Self::request_header("referer"),
            "request.duration" | "response.duration" => Self::Duration,
            "request.size" => Self::BytesReceived,
            "response.size" => Self::BytesSent,
            "response.code" => Self::Status,
            "response.code_details" => Self::StatusDetails,
            "response.flags" => Self::FlagBits,
            "response.grpc_status" => Self::GrpcStatus,
            "source.address" => Self::SourceAddress(AddressPart::Whole),
            "source.port" => Self::SourceAddress(AddressPart::Port),
            "destination.address" => Self::DestinationAddress(AddressPart::Whole),
            "destination.port" => Self::DestinationAddress(AddressPart::Port),
            "connection.mtls" => Self::MutualTls,
            "connection.requested_server_name" => Self::ServerName,
            "connection.uri_san_peer_certificate" => Self::PeerIdentity,
            "upstream.address" => Self::Upstream,
            "upstream.transport_failure_reason" => Self::Error,
            "upstream.request_attempt_count" => Self::Attempts,
            "upstream.uri_san_peer_certificate" => Self::Destination(WorkloadField::Identity),
            "xds.cluster_name" | "cluster_name" => Self::UpstreamCluster,
            "xds.route_name" | "route_name" => Self::Route,
            "node.metadata.NAME" | "xds.node.metadata.NAME" => Self::Local(WorkloadField::Pod),
            "node.metadata.NAMESPACE" | "xds.node.metadata.NAMESPACE" => Self::Local(WorkloadField::Namespace),
            "node.metadata.WORKLOAD_NAME" | "xds.node.metadata.WORKLOAD_NAME" => Self::Local(WorkloadField::Workload),
            "node.metadata.CLUSTER_ID" | "xds.node.metadata.CLUSTER_ID" => Self::Local(WorkloadField::Cluster),
            _ => return Self::of_peer(name.strip_prefix("filter_state.").unwrap_or(name)),
        })
    }

    /// Istio's peer metadata: `upstream_peer.app`, `downstream_peer.labels.version.value`.
    fn of_peer(name: &str) -> Option<Self> {
        let (peer, field) = name.split_once('.')?;
        let field = match field.strip_suffix(".value").unwrap_or(field) {
            "name" => WorkloadField::Pod,
            "workload" | "workload_name" => WorkloadField::Workload,
            "namespace" => WorkloadField::Namespace,
            "cluster" | "cluster_id" => WorkloadField::Cluster,
            "app" | "labels.app" => WorkloadField::App,
            "version" | "labels.version" => WorkloadField::Version,
            "service" => WorkloadField::Service,
            "revision" => WorkloadField::Revision,
            _ => return None,
        };
        match peer {
            "downstream_peer" => Some(Self::Source(field)),
            "upstream_peer" => Some(Self::Destination(field)),
            _ => None,
        }
    }

    /// A request header or pseudo-header, in any case; `None` if the name is invalid.
    pub(crate) fn request_header(name: &str) -> Option<Self> {
        Some(match name.to_ascii_lowercase().as_str() {
            ":method" => Self::Method,
            ":authority" | "host" => Self::Authority,
            ":path" => Self::PathAndQuery,
            ":scheme" => Self::RequestHeader(HeaderName::from_static("x-forwarded-proto")),
            "x-request-id" => Self::RequestId,
            "user-agent" => Self::UserAgent,
            "x-forwarded-for" => Self::ForwardedFor,
            name => Self::RequestHeader(name.parse().ok()?),
        })
    }

    /// A response header, in any case; `None` if the name is invalid.
    pub(crate) fn response_header(name: &str) -> Option<Self> {
        name.parse().ok().map(Self::ResponseHeader)
    }

    pub(crate) fn value_type(&self) -> ValueType {
        match self {
            Self::MutualTls => ValueType::Bool,
            Self::StartTime | Self::Duration => ValueType::Duration,
            Self::BytesReceived
            | Self::BytesSent
            | Self::Status
            | Self::FlagBits
            | Self::GrpcStatus
            | Self::Attempts
            | Self::SourceAddress(AddressPart::Port)
            | Self::DestinationAddress(AddressPart::Port) => ValueType::Int,
            _ => ValueType::Text,
        }
    }
}
