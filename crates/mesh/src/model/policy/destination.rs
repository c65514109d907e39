//! How clients talk to a service: DestinationRule, with inheritance between levels already resolved.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::limit::{millis, optional_millis};
use super::{ConnectionPool, ObjectRef, RetryBudget, Visibility};
use crate::model::{Labels, Namespace};

/// The rules of one host: one DestinationRule, or several of one namespace merged.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DestinationRules {
    /// The (first) DestinationRule; MeshConfig or the Service for defaults.
    pub origin: ObjectRef,
    /// The namespaces that see it.
    #[serde(default)]
    pub visible_to: Visibility,
    /// It is in the namespace of the service, or in the root namespace: it applies to clients of all namespaces. A rule
    /// of any other namespace applies to clients of its own namespace only.
    pub of_service: bool,
    /// Only clients with these labels, of the object's own namespace (`workloadSelector`); empty = all.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub workload_selector: Labels,
    /// The policy without a subset.
    pub policy: PortPolicies,
    /// Subsets by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub subsets: BTreeMap<String, Subset>,
}

impl DestinationRules {
    /// Whether these are defaults of MeshConfig or the Service, not of a DestinationRule.
    pub fn is_default(&self) -> bool {
        self.origin.kind != "DestinationRule"
    }

    /// Whether the rules apply to a client.
    pub fn applies_to(&self, namespace: &Namespace, labels: &Labels) -> bool {
        let own = self.origin.namespace == namespace.as_str();
        if self.workload_selector.is_empty() {
            return (own || self.of_service) && self.visible_to.includes(namespace);
        }
        own && self.workload_selector.iter().all(|(key, value)| labels.get(key) == Some(value))
    }

    /// Whether the rules are only for clients in their own namespace.
    pub fn is_private(&self) -> bool {
        !self.workload_selector.is_empty() || self.visible_to.is_only(&self.origin.namespace)
    }
}

/// A named part of a service's endpoints.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Subset {
    /// Labels that its endpoints (or remote groups) have; empty = all.
    pub labels: Labels,
    /// How clients talk to it.
    pub policy: PortPolicies,
}

/// Policies of a destination or a subset.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct PortPolicies {
    /// For every port without its own policy.
    pub any: Arc<TrafficPolicy>,
    /// `portLevelSettings`, already merged as Istio merges them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ports: BTreeMap<u16, Arc<TrafficPolicy>>,
}

impl PortPolicies {
    /// The policy of a port.
    pub fn of_port(&self, port: u16) -> &Arc<TrafficPolicy> {
        self.ports.get(&port).unwrap_or(&self.any)
    }
}

/// How clients talk to endpoints.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct TrafficPolicy {
    /// Which endpoint gets a request.
    #[serde(default)]
    pub balancer: Balancer,
    /// Which localities come first.
    #[serde(default)]
    pub locality: LocalityPolicy,
    /// Slow start of new endpoints.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warmup: Option<Warmup>,
    /// Limits of connections and requests.
    #[serde(default)]
    pub pool: ConnectionPool,
    /// Outlier detection; `None` = not configured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outlier: Option<OutlierDetection>,
    /// TLS towards the endpoints.
    #[serde(default)]
    pub tls: ClientTls,
    /// `tls.sni` with `ISTIO_MUTUAL`, which the server's policies see as `connection.sni`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mesh_sni: Option<String>,
    /// Limit of concurrent retries; `None` = only `ConnectionPool::max_retries`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_budget: Option<RetryBudget>,
    /// HAProxy's PROXY protocol towards the endpoints, 1 or 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proxy_protocol: Option<u8>,
    /// `tunnel`: connections go through an HTTP proxy, which connects to this target.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tunnel: Option<TunnelSettings>,
    /// `subjectAltNames` with [`ClientTls::Mutual`]: only servers with one of these SPIFFE IDs are used; empty = all. The
    /// trust domain `cluster.local` stands for that of any cluster that has the service.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub server_identities: Vec<String>,
}

/// `tunnel`: each connection is a CONNECT (or POST) to the destination, which connects to this target.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TunnelSettings {
    /// POST instead of CONNECT.
    pub post: bool,
    /// The target host.
    pub host: String,
    /// The port that the tunnel's proxy is asked to connect to.
    pub port: u16,
}

/// `loadBalancer.simple` and `consistentHash`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Balancer {
    /// Picks two endpoints at random and uses the one with fewer requests (Istio's default).
    #[default]
    LeastRequest,
    /// In turn.
    RoundRobin,
    /// A random endpoint.
    Random,
    /// The original destination address.
    Passthrough,
    /// By a hash of the request, so that equal requests go to the same endpoint.
    ConsistentHash {
        /// What is hashed.
        key: HashKey,
        /// The consistent hashing algorithm.
        table: HashTable,
    },
}

/// The input of a consistent hash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HashKey {
    /// A header by lower-case name; a request without it goes to any endpoint.
    Header(String),
    /// A cookie; with a lifetime (0: session cookie) it is set when missing.
    Cookie {
        /// Cookie name.
        name: String,
        /// Cookie path.
        path: Option<String>,
        /// Its lifetime; `None`: it is never set.
        #[serde(default, with = "optional_millis")]
        ttl: Option<Duration>,
        /// Further attributes of the cookie when it is set, such as `SameSite` → `Strict`.
        #[serde(default)]
        attributes: Vec<(String, String)>,
    },
    /// The client's address.
    SourceIp,
    /// A query parameter.
    QueryParameter(String),
}

/// The algorithm of consistent hashing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HashTable {
    /// Ketama, with at least this many points (Istio's default: 1024).
    Ring {
        /// Points.
        minimum_size: u32,
    },
    /// Maglev, with a table of this prime size (default 65537).
    Maglev {
        /// Size.
        size: u32,
    },
}

/// `localityLbSetting`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LocalityPolicy {
    /// Localities are ignored (`enabled: false`, or no outlier detection).
    #[default]
    Ignore,
    /// Nearest first: same subzone, zone, region, then the region that `failover` names, then the rest.
    Failover {
        /// From region → to region.
        regions: Vec<(String, String)>,
    },
    /// `failoverPriority`: the more leading labels match the client's, the better; `key` or `key=value`.
    Priority {
        /// The labels to compare, most important first.
        labels: Vec<String>,
    },
    /// Fixed shares: by locality of the client (prefix with `*`), shares in percent of localities of endpoints.
    Distribute {
        /// First that matches.
        rules: Vec<Distribution>,
    },
}

/// One `distribute` entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Distribution {
    /// Locality of the client, such as `us-west/zone1/*`.
    pub from: String,
    /// Locality of endpoints → percent; sums to 100.
    pub to: BTreeMap<String, u32>,
}

/// `warmup`: a new endpoint gets a growing share.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Warmup {
    /// How long it grows.
    #[serde(with = "millis")]
    pub duration: Duration,
    /// Where it begins, in percent (Istio's default: 10).
    pub minimum_percent: f64,
    /// Its curve; 1 is linear.
    pub aggression: f64,
}

/// `outlierDetection`. A count of `None` (Istio: 0) switches that detector off.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutlierDetection {
    /// Consecutive 5xx responses (default 5). Connection failures count as well, unless they are split.
    pub consecutive_5xx: Option<u32>,
    /// Consecutive 502, 503 or 504 responses.
    pub consecutive_gateway: Option<u32>,
    /// Consecutive connection failures, when they are split (default 5).
    pub consecutive_local_origin: Option<u32>,
    /// Connection failures are counted separately.
    pub split_local_origin: bool,
    /// How often ejected endpoints are checked (default 10 s).
    #[serde(with = "millis")]
    pub interval: Duration,
    /// Ejection time × the number of ejections so far (default 30 s).
    #[serde(with = "millis")]
    pub base_ejection_time: Duration,
    /// At most this share of the endpoints is ejected, in percent, at least one (default 10).
    pub max_ejection_percent: u32,
    /// Below this share of healthy endpoints, in percent, ejections are ignored (default 0).
    pub min_health_percent: u32,
    /// Statuses that count as errors instead of 5xx; empty = 5xx.
    #[serde(default)]
    pub error_codes: Vec<u16>,
}

impl Default for OutlierDetection {
    fn default() -> Self {
        Self {
            consecutive_5xx: Some(5),
            consecutive_gateway: None,
            consecutive_local_origin: Some(5),
            split_local_origin: false,
            interval: Duration::from_secs(10),
            base_ejection_time: Duration::from_secs(30),
            max_ejection_percent: 10,
            min_health_percent: 0,
            error_codes: Vec::new(),
        }
    }
}

/// TLS of the client towards endpoints.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClientTls {
    /// mTLS of the mesh where the endpoint has a sidecar that accepts it, else none (auto mTLS).
    #[default]
    Auto,
    /// None, not even to endpoints with sidecars.
    Disable,
    /// mTLS of the mesh, always.
    Mutual,
    /// TLS that the proxy originates (`SIMPLE`, or `MUTUAL` with its own certificate).
    Originate(Box<OriginateTls>),
}

/// TLS origination.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub struct OriginateTls {
    /// Present a certificate (`MUTUAL`).
    pub mutual: bool,
    /// Where certificates come from.
    pub material: TlsMaterial,
    /// The name in the ClientHello; `None` = the destination's host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sni: Option<String>,
    /// The server's certificate must have one of these names; empty = the SNI.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subject_alt_names: Vec<String>,
    /// Accept any certificate.
    #[serde(default)]
    pub insecure_skip_verify: bool,
}

/// Where certificates and keys come from.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TlsMaterial {
    /// No client certificate; the system's roots.
    #[default]
    System,
    /// A Secret, `<namespace>/<name>` in [`crate::model::View::secrets`].
    Secret(String),
    /// Files on the proxy's machine, reloaded when they change.
    Files {
        /// PEM chain.
        certificate: Option<String>,
        /// PEM key.
        private_key: Option<String>,
        /// PEM roots; `None` = the system's.
        ca: Option<String>,
        /// PEM revocation list.
        crl: Option<String>,
    },
}
