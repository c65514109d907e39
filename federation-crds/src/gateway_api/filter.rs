//! The filters of routes.

use serde_json::Value;

use super::reference::Reference;
use crate::message::message;

message! {
    /// One filter. Only the field of its type is set.
    struct Filter {
        /// Such as `RequestHeaderModifier`.
        #[serde(rename = "type")]
        required kind: String,
        /// Changes the headers of requests.
        request_header_modifier: Option<HeaderModifier>,
        /// Changes the headers of responses.
        response_header_modifier: Option<HeaderModifier>,
        /// Copies requests to another backend.
        request_mirror: Option<RequestMirror>,
        /// Responds with a redirect.
        request_redirect: Option<RequestRedirect>,
        /// Changes the host or the path.
        url_rewrite: Option<UrlRewrite>,
        /// Applies cross-origin rules.
        cors: Option<Cors>,
        /// Asks another service whether to allow a request.
        external_auth: Option<Value>,
        /// A filter of a particular implementation.
        extension_ref: Option<Reference>,
    }

    /// Changes of headers.
    struct HeaderModifier {
        /// Headers to replace.
        #[schemars(length(max = 16))]
        set: Vec<Header>,
        /// Values to append.
        #[schemars(length(max = 16))]
        add: Vec<Header>,
        /// Headers to remove.
        #[schemars(length(max = 16))]
        remove: Vec<String>,
    }

    /// A header with its value.
    struct Header {
        /// The name.
        required name: String,
        /// The value.
        required value: String,
    }

    /// Copies of requests, whose responses are discarded.
    struct RequestMirror {
        /// Where the copies go.
        required backend_ref: MirrorBackend,
        /// The share of requests to copy; by default, all.
        percent: Option<i32>,
        /// The same share as a fraction.
        fraction: Option<Fraction>,
    }

    /// A Service or ServiceImport that receives copies.
    struct MirrorBackend {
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
    }

    /// A share.
    struct Fraction {
        /// The part.
        required numerator: i32,
        /// The whole; by default, 100.
        denominator: Option<i32>,
    }

    /// A redirect. What it does not set comes from the request.
    struct RequestRedirect {
        /// `http` or `https`.
        scheme: Option<String>,
        /// The host.
        hostname: Option<String>,
        /// The port; by default, that of the new scheme or else of the listener.
        port: Option<i32>,
        /// The path.
        path: Option<PathModifier>,
        /// By default, 302.
        status_code: Option<i32>,
    }

    /// Changes of the host and the path.
    struct UrlRewrite {
        /// The new host.
        hostname: Option<String>,
        /// The new path.
        path: Option<PathModifier>,
    }

    /// A change of the path.
    struct PathModifier {
        /// `ReplaceFullPath` or `ReplacePrefixMatch`.
        #[serde(rename = "type")]
        required kind: String,
        /// Replaces the whole path.
        replace_full_path: Option<String>,
        /// Replaces the prefix that matched.
        replace_prefix_match: Option<String>,
    }

    /// Cross-origin rules.
    struct Cors {
        /// Origins, which may have a wildcard in the host, or `*`.
        #[schemars(length(max = 64))]
        allow_origins: Vec<String>,
        /// Whether requests may have credentials.
        allow_credentials: Option<bool>,
        /// Methods, or `*`.
        #[schemars(length(max = 9))]
        allow_methods: Vec<String>,
        /// Request headers, or `*`.
        #[schemars(length(max = 64))]
        allow_headers: Vec<String>,
        /// Response headers that scripts may read.
        #[schemars(length(max = 64))]
        expose_headers: Vec<String>,
        /// How many seconds browsers may cache a preflight; by default, 5.
        max_age: Option<i32>,
    }
}
