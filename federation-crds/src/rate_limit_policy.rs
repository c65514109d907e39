//! RateLimitPolicy (`isthmus.dev`): rate limits of workloads and gateways. Istio has no such kind.
//!
//! A request that exceeds a limit gets a 429, whose header fields `RateLimit` and `RateLimit-Policy` tell when to retry.

mod descriptor;

use std::collections::BTreeMap;
use std::time::Duration;

use crate::istio::virtual_service::StringMatch;
use crate::istio::{PolicyTargetReference, WorkloadSelector};
use crate::message::message;
use crate::parsed::Parsed;

pub use descriptor::Descriptor;

message! {
    /// The specification of a RateLimitPolicy.
    kube(
        group = "isthmus.dev",
        version = "v1alpha1",
        kind = "RateLimitPolicy",
        shortname = "rlp",
        doc = "RateLimitPolicy limits the rate of requests that workloads and gateways accept."
    )
    struct RateLimitPolicySpec {
        /// Selects the workloads. If omitted, the policy applies to all workloads in the namespace, or to the whole mesh if
        /// it is in the root namespace.
        selector: Option<WorkloadSelector>,
        /// Services, Gateways, HTTPRoutes and GRPCRoutes in the policy's namespace to target instead of workloads.
        target_refs: Vec<PolicyTargetReference>,
        /// The rate limits. A request counts against every limit that it matches, and is rejected if any of them is
        /// exceeded. Optional if `maxBodyBytes` is set.
        limits: Vec<Limit>,
        /// Maximum size of a request body in bytes, from 1 to 2^53. A larger request gets 413, immediately if it declares
        /// its length. If omitted, bodies of any size are streamed in bounded memory.
        max_body_bytes: Option<i64>,
    }

    /// One rate limit: a token bucket that refills at a steady rate, for each combination of the values in `by`.
    struct Limit {
        /// Name of the limit in response headers and logs. Defaults to the policy's name.
        name: Option<String>,
        /// The limit applies to requests that match any of these conditions. Defaults to all requests.
        #[serde(rename = "match")]
        matches: Vec<LimitMatch>,
        /// Request attributes whose values each get a separate bucket: `path`, `method`, `host`, `identity`, `remoteIp`,
        /// `{header: name}`, `{queryParameter: name}` or `{claim: name}`. If omitted, all requests share one bucket.
        by: Vec<Descriptor>,
        /// Number of requests allowed in each `per` interval.
        required requests: i64,
        /// Length of the interval, from `1s` to `24h`.
        required per: Parsed<Duration>,
        /// Maximum burst of requests. Defaults to `requests`.
        burst: Option<i64>,
        /// Who shares the buckets. With `proxy`, the default, each sidecar or gateway pod counts separately. With
        /// `cluster`, all selected pods of the cluster count together.
        scope: Option<String>,
        /// With `scope: cluster`, how long a request waits for the agent before the proxy decides with a local bucket,
        /// from `1ms` to `10s`. Defaults to `20ms`.
        timeout: Option<Parsed<Duration>>,
    }

    /// Conditions that must all match, as in a VirtualService.
    struct LimitMatch {
        /// Match on the path.
        uri: Option<StringMatch>,
        /// Makes `exact` and `prefix` matches on `uri` case-insensitive.
        ignore_uri_case: Option<bool>,
        /// Match on the HTTP method.
        method: Option<StringMatch>,
        /// Match on the host that the client requested, including the port if the client sent one.
        authority: Option<StringMatch>,
        /// Headers that must match, by name.
        headers: BTreeMap<String, StringMatch>,
        /// Headers that must not match.
        without_headers: BTreeMap<String, StringMatch>,
        /// Query parameters that must match, by name.
        query_params: BTreeMap<String, StringMatch>,
    }
}

impl Limit {
    /// Whether it has `scope: cluster`.
    pub fn is_shared(&self) -> bool {
        self.scope.as_deref() == Some("cluster")
    }
}

/// The groups and kinds of the routes that a RateLimitPolicy can target.
pub const ROUTE_TARGETS: [(&str, &str); 2] =
    [("gateway.networking.k8s.io", "HTTPRoute"), ("gateway.networking.k8s.io", "GRPCRoute")];
