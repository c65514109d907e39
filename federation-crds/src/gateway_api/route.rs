//! HTTPRoute and GRPCRoute.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::filter::Filter;
use crate::message::message;

/// A route with rules of some kind.
#[derive(JsonSchema, Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RouteSpec<R> {
    /// The Gateways and listeners to attach to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub parent_refs: Vec<ParentReference>,
    /// Host names and wildcards; without any, those of the listeners.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub hostnames: Vec<String>,
    /// The rules.
    #[serde(default = "Vec::<R>::new", skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub rules: Vec<R>,
    /// Whether the route also attaches to default Gateways.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub use_default_gateways: Option<String>,
}

message! {
    /// A Gateway, ListenerSet, Service or ServiceImport, or some of its listeners or ports.
    struct ParentReference {
        /// The API group; by default, that of the Gateway API.
        group: Option<String>,
        /// The kind; by default, `Gateway`.
        kind: Option<String>,
        /// The namespace; by default, the route's.
        namespace: Option<String>,
        /// The name.
        required name: String,
        /// Only the listener with this name.
        section_name: Option<String>,
        /// Only the listeners with this port.
        port: Option<i32>,
    }

    /// One rule of an HTTPRoute.
    struct HttpRouteRule {
        /// Its name.
        name: Option<String>,
        /// A request must meet one of them; without any, every request does.
        #[schemars(length(max = 64))]
        matches: Vec<HttpRouteMatch>,
        /// What is done to requests and responses.
        #[schemars(length(max = 16))]
        filters: Vec<Filter>,
        /// Where requests go.
        #[schemars(length(max = 16))]
        backend_refs: Vec<Backend>,
        /// How long requests may take.
        timeouts: Option<Timeouts>,
        /// When requests are repeated.
        retry: Option<Retry>,
        /// Keeps a session at one pod.
        session_persistence: Option<Value>,
    }

    /// One rule of a GRPCRoute.
    struct GrpcRouteRule {
        /// Its name.
        name: Option<String>,
        /// A call must meet one of them; without any, every call does.
        #[schemars(length(max = 64))]
        matches: Vec<GrpcRouteMatch>,
        /// What is done to calls and responses.
        #[schemars(length(max = 16))]
        filters: Vec<Filter>,
        /// Where calls go.
        #[schemars(length(max = 16))]
        backend_refs: Vec<Backend>,
        /// Keeps a session at one pod.
        session_persistence: Option<Value>,
    }

    /// Conditions that a request must all meet.
    struct HttpRouteMatch {
        /// The path; by default, the prefix `/`.
        path: Option<PathMatch>,
        /// The method.
        method: Option<String>,
        /// Headers.
        #[schemars(length(max = 16))]
        headers: Vec<ValueMatch>,
        /// Query parameters.
        #[schemars(length(max = 16))]
        query_params: Vec<ValueMatch>,
    }

    /// A condition on the path.
    struct PathMatch {
        /// `PathPrefix`, the default, `Exact` or `RegularExpression`.
        #[serde(rename = "type")]
        kind: Option<String>,
        /// By default, `/`.
        value: Option<String>,
    }

    /// A condition on a header or a query parameter.
    struct ValueMatch {
        /// `Exact`, the default, or `RegularExpression`.
        #[serde(rename = "type")]
        kind: Option<String>,
        /// The name.
        required name: String,
        /// The value.
        required value: String,
    }

    /// Conditions that a call must all meet.
    struct GrpcRouteMatch {
        /// The service and method.
        method: Option<MethodMatch>,
        /// Headers.
        #[schemars(length(max = 16))]
        headers: Vec<ValueMatch>,
    }

    /// A condition on the service and method of a call.
    struct MethodMatch {
        /// `Exact`, the default, or `RegularExpression`.
        #[serde(rename = "type")]
        kind: Option<String>,
        /// The service; without it, any.
        service: Option<String>,
        /// The method; without it, any.
        method: Option<String>,
    }

    /// A Service or ServiceImport that receives requests.
    struct Backend {
        /// The API group; empty for a Service.
        group: String,
        /// The kind; by default, `Service`.
        kind: Option<String>,
        /// The namespace; by default, the route's.
        namespace: Option<String>,
        /// The name.
        required name: String,
        /// The port of the service.
        port: Option<i32>,
        /// Its share of the requests; by default, 1.
        weight: Option<i32>,
        /// What is done only to its requests.
        #[schemars(length(max = 16))]
        filters: Vec<Filter>,
    }

    /// How long requests may take. `0s` sets no limit.
    struct Timeouts {
        /// The whole request, including retries.
        request: Option<String>,
        /// Each attempt.
        backend_request: Option<String>,
    }

    /// When requests are repeated.
    struct Retry {
        /// The statuses to retry.
        codes: Vec<i32>,
        /// The most retries.
        attempts: Option<i32>,
        /// The wait before a retry.
        backoff: Option<String>,
    }
}
