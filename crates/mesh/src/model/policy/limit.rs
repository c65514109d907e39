//! Rate limits (RateLimitPolicy, ours: Istio has none), and how durations are written.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{HttpMatch, Origin};

/// One limit of a workload or gateway: a token bucket per value of its descriptors.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RateLimit {
    /// Where it comes from; its name is the policy's in the `RateLimit` header fields.
    pub origin: Origin,
    /// Requests that it applies to, any of them; empty = all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub matches: Vec<HttpMatch>,
    /// Each combination of values has a bucket of its own; empty = one for all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(rename = "by")]
    pub descriptors: Vec<Descriptor>,
    /// Requests allowed in [`Self::per`].
    pub requests: u32,
    /// The time window of the limit.
    #[serde(with = "millis")]
    pub per: Duration,
    /// The bucket's size; at least [`Self::requests`] unless configured otherwise.
    pub burst: u32,
    /// Set if all proxies of the cluster that have this limit share its buckets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<SharedLimit>,
}

/// The settings of a limit with `scope: cluster`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedLimit {
    /// How long a request waits for the agent before a local bucket decides.
    #[serde(with = "millis")]
    pub timeout: Duration,
}

/// The limits of the policies that target a route.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct RouteLimits {
    /// The rate limits. All rules of the route count in the same buckets.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rates: Vec<Arc<RateLimit>>,
    /// The smallest body limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<Arc<BodyLimit>>,
}

impl RateLimit {
    /// Names the limit's buckets, beginning with `<namespace>/<policy>/`. The position of a shared limit is no part of
    /// it, because proxies and agents learn of a new order at different times.
    pub fn id(&self) -> String {
        let Origin { object, path, name } = &self.origin;
        let position = if self.shared.is_some() { "" } else { path };
        [&object.namespace, "/", &object.name, "/", name.as_deref().unwrap_or_default(), position].concat()
    }
}

/// The size of the limit, and who shares it.
impl fmt::Display for RateLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} requests in {} ms, bursts of {}", self.requests, self.per.as_millis(), self.burst)?;
        self.shared.map_or(Ok(()), |shared| write!(f, ", {shared}"))
    }
}

impl fmt::Display for SharedLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "shared in the cluster (local if the agent takes over {} ms)", self.timeout.as_millis())
    }
}

/// A request body size limit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BodyLimit {
    /// Where it comes from.
    pub origin: Origin,
    /// Maximum size in bytes.
    pub max_bytes: u64,
}

/// A property of a request that selects its bucket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Descriptor {
    /// The path without its query.
    Path,
    /// One bucket per HTTP method.
    Method,
    /// One bucket per authority.
    Host,
    /// A header by lower-case name; absent = the empty value.
    Header(String),
    /// A query parameter.
    QueryParameter(String),
    /// The SPIFFE id authenticated by mTLS.
    Identity,
    /// A claim of the verified token, nested by `.`.
    Claim(String),
    /// The client's address, behind trusted hops.
    RemoteIp,
}

/// Serializes a duration as whole milliseconds.
pub(crate) mod millis {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(value: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u64(u64::try_from(value.as_millis()).unwrap_or(u64::MAX))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
        u64::deserialize(deserializer).map(Duration::from_millis)
    }
}

/// Whole milliseconds, or nothing.
pub(crate) mod optional_millis {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(crate) fn serialize<S: Serializer>(value: &Option<Duration>, serializer: S) -> Result<S::Ok, S::Error> {
        value.map(|value| u64::try_from(value.as_millis()).unwrap_or(u64::MAX)).serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
        Option::<u64>::deserialize(deserializer).map(|value| value.map(Duration::from_millis))
    }
}
