//! The fields of a [`RouteDecision`] that clients read.

use mesh::model::{ClusterTraffic, Destination, HttpRule, ObjectRef, TrafficPolicy};
use mesh::request::RouteDecision;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::lenient::or_default;
use crate::raw::Raw;
use crate::view::GroupKey;

/// Where a request may go. A policy or rule that this version cannot read is `None`.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Decision {
    /// The revision of the view.
    pub revision: u64,
    /// `<namespace>/<name>`, if the host names a service.
    pub service: Option<String>,
    /// The service port.
    pub port: u16,
    /// The protocol of the port.
    pub protocol: String,
    /// The subset that a rule chose.
    pub subset: Option<String>,
    /// What the proxy does.
    pub outcome: Outcome,
    /// The HTTP rule that matched.
    #[serde(deserialize_with = "or_default")]
    pub rule: Option<HttpRule>,
    /// The traffic policy of the destination.
    #[serde(deserialize_with = "or_default")]
    pub policy: Option<TrafficPolicy>,
    /// The DestinationRule that the policy comes from.
    #[serde(deserialize_with = "or_default")]
    pub policy_origin: Option<ObjectRef>,
    /// The timeout of connecting to one target, in milliseconds.
    pub connect_timeout: u64,
    /// The timeout of the whole request, in milliseconds.
    pub timeout: Option<u64>,
    /// The retry policy.
    #[serde(deserialize_with = "or_default")]
    pub retry: Retry,
    /// The faults that were drawn for this request.
    #[serde(deserialize_with = "or_default")]
    pub fault: InjectedFault,
    /// The destinations of copies of the request.
    #[serde(deserialize_with = "or_default")]
    pub mirrors: Vec<Destination>,
    /// Set when equal requests go to the same endpoint.
    #[serde(deserialize_with = "or_default")]
    pub affinity: Option<Affinity>,
    /// Set when other clusters are considered.
    #[serde(rename = "across", deserialize_with = "or_default")]
    pub cross_cluster: Option<CrossCluster>,
    /// The steps of the decision.
    pub reasons: Vec<Reason>,
}

impl From<&RouteDecision> for Raw<Decision> {
    fn from(decision: &RouteDecision) -> Self {
        Self::of_model(decision)
    }
}

impl Decision {
    /// The tiers of targets, best first; empty unless the request is forwarded.
    pub fn tiers(&self) -> &[Tier] {
        match &self.outcome {
            Outcome::Forward { tiers } => tiers,
            _ => &[],
        }
    }

    /// The targets of all tiers.
    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        self.tiers().iter().flat_map(|tier| &tier.targets)
    }
}

/// What a proxy does with a request.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "outcome")]
pub enum Outcome {
    /// Sends it to a target of the first tier that has a usable one.
    Forward {
        /// Best first.
        tiers: Vec<Tier>,
    },
    /// Connects to the requested host, which is outside the mesh.
    Passthrough,
    /// Responds with a redirect.
    Redirect {
        /// The 3xx status.
        status: u16,
        /// The value of `Location`.
        location: String,
    },
    /// Responds with the rule's direct response.
    Direct,
    /// Rejects it.
    #[default]
    Refuse,
    /// An outcome of a newer proxy.
    #[serde(untagged)]
    Unknown {
        /// Its name.
        outcome: String,
    },
}

/// Targets of equal preference.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Tier {
    /// At least one target.
    pub targets: Vec<Target>,
}

/// One endpoint or group to send to.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "target")]
pub enum Target {
    /// An endpoint of the local cluster.
    Local(LocalTarget),
    /// A host outside the mesh.
    Named(NamedTarget),
    /// A group of endpoints in another cluster.
    Remote(RemoteTarget),
    /// A kind of target of a newer proxy.
    #[serde(untagged)]
    Unknown {
        /// The name of the kind.
        target: String,
    },
}

impl Target {
    /// The cluster of a remote target.
    pub fn cluster(&self) -> Option<&str> {
        match self {
            Self::Remote(remote) => Some(&remote.cluster),
            _ => None,
        }
    }
}

/// An endpoint of the local cluster.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct LocalTarget {
    /// The name of the pod.
    pub endpoint: String,
    /// The pod's address and port.
    pub address: String,
    /// The identity that its sidecar must present; `None` for plain text.
    pub expected: Option<String>,
    /// Its share of the tier's traffic.
    pub weight: u32,
}

/// A host that is resolved by DNS.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct NamedTarget {
    /// The name to resolve.
    pub host: String,
    /// The port to connect to.
    pub port: u16,
    /// Its share of the tier's traffic.
    pub weight: u32,
}

/// A group of endpoints in another cluster.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct RemoteTarget {
    /// Set if the target is one pod of the group.
    pub pod: Option<String>,
    /// The cluster of the group.
    pub cluster: String,
    /// What the endpoints have in common.
    pub group: GroupKey,
    /// The server must present one of these identities.
    pub expected: Vec<String>,
    /// Whether a gateway presents the identity because the servers have no sidecar.
    pub unmeshed: bool,
    /// Its share of the tier's traffic.
    pub weight: u32,
}

/// When a request is sent again.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Retry {
    /// Whether a rule set the policy.
    pub configured: bool,
    /// The maximum number of retries.
    pub attempts: u32,
    /// The timeout of each attempt, in milliseconds.
    pub per_try_timeout: Option<u64>,
    /// The conditions, as in Istio's `retryOn`.
    pub on: Vec<String>,
    /// The delay before the first retry, in milliseconds.
    pub backoff: u64,
}

/// The faults of one request.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct InjectedFault {
    /// The delay before forwarding, in milliseconds.
    pub delay: Option<u64>,
    /// The status that is returned instead of forwarding.
    pub abort: Option<Raw<mesh::model::AbortStatus>>,
}

/// What selects the endpoint of equal requests.
#[derive(Debug, Clone, Deserialize)]
pub struct Affinity {
    /// The hash of the request.
    pub hash: u64,
}

/// How requests are divided between the local cluster and others.
#[derive(Debug, Clone, Deserialize)]
pub struct CrossCluster {
    /// The ClusterTrafficPolicy, or the defaults.
    pub rules: ClusterTraffic,
}

/// One step of a decision.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Reason {
    /// Its name, such as `no-endpoint`.
    #[serde(rename = "reason")]
    pub name: String,
    /// The other fields, which depend on the name.
    #[serde(flatten)]
    pub fields: Map<String, Value>,
}

impl Reason {
    /// The name of the denial, if this step rejected the request.
    pub fn denial(&self) -> Option<&str> {
        self.fields.get("denial")?.as_str()
    }
}
