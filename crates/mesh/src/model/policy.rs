//! What users configured, compiled into one neutral form: the agent writes it (`config::compile`), decisions read it.
//!
//! Every rule contains its [`Origin`], so that a decision can cite the field and object behind it. Values are valid by
//! construction: invalid regular expressions and weights are rejected before.
//!
//! The types derive serde because they are sent as one document inside a discovery resource (ADR 9), which proxies of
//! other versions read as well:
//!
//! * A new field has a default and is not written while it has it (`skip_serializing_if`).
//! * Older proxies ignore it. If they must not, it belongs in a type with `deny_unknown_fields`, as all conditions do, or is
//!   a new variant of an enum: they leave out the rule or setting around what they do not know
//!   ([`read_document`](crate::model::read_document)).
//! * Whatever decides who gets in is a rule of `authorization`, or a field of one. They never let more in.
//! * For proxies that reject what is new, the agent leaves it out by the same rules
//!   ([`document_for_level_1`](crate::model::document_for_level_1)).
//!
//! Defaults and precedence follow Istio (<https://istio.io/latest/docs/reference/config/networking/>,
//! <https://istio.io/latest/docs/reference/config/security/>).

mod attribute;
mod clusters;
mod compact;
mod destination;
mod expression;
mod gateway;
mod host_index;
mod http;
mod inbound;
pub(crate) mod limit;
mod listener;
mod matching;
mod opaque;
mod operator;
mod path_normalization;
mod pool;
mod response;
mod retry;
mod telemetry;
mod template;
mod tracing;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::model::{Host, Labels, Namespace};

pub use attribute::{AddressPart, Attribute, WorkloadField};
pub use clusters::*;
pub use destination::*;
pub(crate) use expression::{Arithmetic, Comparison, Function, Node};
pub use expression::{Expression, ExpressionError};
pub use gateway::*;
pub use http::*;
pub use inbound::*;
pub(crate) use limit::optional_millis;
pub use limit::{BodyLimit, Descriptor, RateLimit};
pub use listener::*;
pub use matching::*;
pub use opaque::*;
pub(crate) use operator::{FormatSegment, Operator, format_segments};
pub use path_normalization::*;
pub use pool::*;
pub use response::*;
pub use retry::*;
pub use telemetry::*;
pub use template::Template;
pub(crate) use template::{Field, FieldSource, TemplatePart};
pub use tracing::*;

/// An object of a user: `VirtualService default/reviews`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ObjectRef {
    /// `VirtualService`.
    pub kind: String,
    /// Namespace of the object.
    pub namespace: String,
    /// Name of the object.
    pub name: String,
}

impl fmt::Display for ObjectRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}/{}", self.kind, self.namespace, self.name)
    }
}

/// The rule of an object behind a decision or a setting, as logs and `hubctl explain` cite it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Origin {
    /// The object that the configuration comes from.
    pub object: Arc<ObjectRef>,
    /// The path inside it, such as `spec.http[0]`.
    pub path: String,
    /// The rule's own name, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
}

/// `VirtualService default/reviews spec.http[0] (canary)`.
impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.object, self.path)?;
        match &self.name {
            Some(name) => write!(f, " ({name})"),
            None => Ok(()),
        }
    }
}

/// The namespaces that an object is visible to (`exportTo`).
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Visibility {
    /// Every namespace: `"*"`, and the default.
    #[default]
    Everywhere,
    /// These only; `"."` is resolved by the compiler. Empty: none (`"~"`).
    Namespaces(BTreeSet<Namespace>),
}

impl Visibility {
    /// Whether every namespace sees the object.
    pub fn is_everywhere(&self) -> bool {
        *self == Self::Everywhere
    }

    /// Whether a client of this namespace sees the object.
    pub fn includes(&self, namespace: &Namespace) -> bool {
        match self {
            Self::Everywhere => true,
            Self::Namespaces(namespaces) => namespaces.contains(namespace),
        }
    }
}

/// The configuration for clients of one service, in addition to the service itself.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct ServiceConfig {
    /// Routes of the mesh (gateway `mesh`) for the service's host, in order of precedence: only the first that the
    /// client's namespace sees applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub routes: Vec<Arc<HostRoutes>>,
    /// Routes for the clusterset host, if an object refers to that host. Otherwise [`Self::routes`] also apply to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clusterset_routes: Option<Vec<Arc<HostRoutes>>>,
    /// Routes of the Gateway API that have the service as their parent. They replace the routes above at their ports.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attached: Vec<AttachedRoutes>,
    /// Destination rules, in order of precedence for a client that sees them all; see [`DestinationRules::applies_to`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub destinations: Vec<Arc<DestinationRules>>,
    /// Set for what a ServiceEntry (or a VirtualService for a host without a service) added to the registry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entry: Option<ServiceEntryConfig>,
    /// The namespaces that see the service. Others know its addresses at most.
    #[serde(default, skip_serializing_if = "Visibility::is_everywhere")]
    pub visible_to: Visibility,
    /// Set for a Service of type ExternalName: the host that it is an alias of. If the mesh does not have that host,
    /// `entry` defines how to resolve it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alias: Option<Host>,
    /// How requests are divided between clusters; `None` = [`ClusterTraffic::default`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clusters: Option<Arc<ClusterTraffic>>,
    /// `sessionAffinity: ClientIP`: seconds for which a client gets the same endpoint at least. Applies where no
    /// DestinationRule sets a load balancer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_affinity: Option<u32>,
    /// `internalTrafficPolicy: Local`: clients use only the endpoints whose [`NODE_LABEL`](super::NODE_LABEL) they share.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub node_local: bool,
    /// What a newer agent configured and this version does not know.
    #[serde(skip)]
    pub not_understood: Vec<String>,
}

/// The configuration of a ServiceEntry's host.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ServiceEntryConfig {
    /// The ServiceEntry that defines the host.
    pub origin: ObjectRef,
    /// The namespaces that see it.
    #[serde(default)]
    pub visible_to: Visibility,
    /// How endpoints are found.
    pub resolution: Resolution,
    /// `MESH_EXTERNAL`: never mTLS of the mesh, counted as external.
    pub external: bool,
    /// Networks whose addresses belong to this host (`addresses` that are CIDR ranges; single ones are in
    /// `Service::cluster_addresses`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub networks: Vec<ipnet::IpNet>,
    /// Endpoints that are host names; those that are addresses are in `Service::endpoints`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<HostnameEndpoint>,
    /// With [`Resolution::None`]: service port → the port to dial, where they differ. Endpoints have their own ports.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub target_ports: BTreeMap<u16, u16>,
    /// The server's certificate must have one of these names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subject_alt_names: Vec<String>,
}

/// `ServiceEntry.spec.resolution`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Resolution {
    /// The client has already resolved the name: dial the address that it requested.
    None,
    /// The endpoints are listed in the object.
    Static,
    /// The proxy resolves the endpoints' names, or the host itself, by DNS, and balances over all addresses.
    Dns,
    /// As [`Self::Dns`], but resolved again for new connections, with one address at a time.
    DnsRoundRobin,
}

/// An endpoint that is a host name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostnameEndpoint {
    /// The name to resolve.
    pub host: String,
    /// Service port → port of the endpoint.
    pub ports: std::collections::BTreeMap<u16, u16>,
    /// Labels that subsets select by.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
    /// `region/zone/subzone`, or empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub locality: String,
    /// Share among the endpoints; at least 1.
    pub weight: u32,
}

/// The configuration of one workload: who may reach it, and what it may reach. For a gateway also its listeners.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct WorkloadConfig {
    /// Policies for inbound traffic.
    #[serde(default)]
    pub inbound: InboundPolicy,
    /// What it may reach (Sidecar).
    #[serde(default)]
    pub outbound: OutboundPolicy,
    /// Listeners and routes of an ingress or egress gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gateway: Option<GatewayConfig>,
    /// What an ingress or egress gateway does to all of its responses (ResponsePolicy).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub responses: Option<Arc<ResponseRules>>,
    /// How the paths of requests that it sends and receives are normalized (MeshConfig).
    #[serde(default, skip_serializing_if = "PathNormalization::is_default")]
    pub paths: PathNormalization,
    /// Whether its access log has Istio's keys (MeshConfig).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub istio_access_log: bool,
    /// Tracing, access logs and metric overrides (Telemetry and MeshConfig).
    #[serde(default, skip_serializing_if = "Telemetry::is_default")]
    pub telemetry: Telemetry,
    /// The DNS domain of the cluster, unless it is `cluster.local`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_domain: Option<String>,
    /// What a newer agent configured and this version does not know.
    #[serde(skip)]
    pub not_understood: Vec<String>,
}

/// What a workload may reach: `Sidecar.spec.egress` and `outboundTrafficPolicy`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct OutboundPolicy {
    /// The Sidecar that configures it; `None` = the default or MeshConfig.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<ObjectRef>,
    /// Hosts that can be reached; `None` = every one that is visible.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hosts: Option<Vec<EgressHost>>,
    /// How to handle hosts that the mesh does not know, or that are not in [`Self::hosts`].
    #[serde(default)]
    pub unknown: UnknownHosts,
}

/// `<namespace>/<host>` of a Sidecar.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EgressHost {
    /// `None` = every namespace (`*`); `.` is resolved by the compiler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<Namespace>,
    /// The host, or a wildcard.
    pub host: HostPattern,
    /// Only this port; `None` = every one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    /// Hosts that it does not include (`~<namespace>/<host>`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<EgressHost>,
}

/// `outboundTrafficPolicy.mode`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UnknownHosts {
    /// ALLOW_ANY: dial the host that the client requested.
    #[default]
    Allow,
    /// REGISTRY_ONLY: reject unknown destinations.
    Refuse,
    /// `egressProxy`: send it to this destination.
    Through(Destination),
}
