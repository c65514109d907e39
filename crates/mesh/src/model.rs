//! The model of the mesh: validated names, the [`View`] that proxies decide on, and the users' configuration.
//!
//! Values are valid by construction: `api::wire` converts wire messages to these types, or rejects them. Nothing here
//! depends on how decisions are made.

mod backend_scope;
mod call;
mod cluster;
mod clusterset_address;
mod derived;
mod difference;
mod document;
mod edge_role;
mod export;
mod exported_route;
mod host;
mod hosts;
mod labels;
mod level_1;
mod marker;
mod names;
mod peering;
mod policy;
mod reason;
mod regular_expression;
mod scope;
mod scope_check;
mod services;
mod tenure;
mod topology;
mod trust;
mod unmeshed_workload;
mod view;
mod virtual_port;
mod workload;

pub use backend_scope::{BackendScope, is_node_local};
pub use call::{CallTarget, ProviderAddress, UrlServer, has_top_level_domain, may_mean_service};
pub use cluster::{ClusterState, cluster_state, drain_share};
pub use clusterset_address::WithdrawnAddresses;
pub(crate) use clusterset_address::is_in_clusterset_range;
pub use derived::Derived;
pub use difference::{changed_keys, changed_shared_keys};
pub use document::{DocumentError, read_document};
pub use edge_role::EdgeRole;
pub use export::{ClusterExport, Conflict, MergedExport, merge_exports};
pub use exported_route::{ExportedRoute, HASHED_PODS_MAX, SPLITS_MAX, Split};
pub use host::{CLUSTER_ZONE, CLUSTERSET_ZONE, Host, canonical_host};
pub use hosts::{AddressEntry, ClusterLocalHost, HostEntry, HostPod, HostPort, PlainPorts, Pod, PortTransport};
pub use labels::{Labels, NODE_LABEL};
pub use level_1::{Document, document_for_level_1};
pub use marker::{ACKNOWLEDGEMENT, RELAY_REQUEST, is_marker};
pub use names::*;
pub use peering::{Connectivity, EVERY_CLUSTER, Peering, RELAY_CLIENTS_MAX, RELAYS_MAX, Reach};
pub(crate) use policy::optional_millis;
pub use policy::*;
pub use reason::{Denial, Reason};
pub use regular_expression::{PATTERN_COST_MAX, PATTERN_STEPS_MAX, PatternCost, STEPS_PER_PASS};
pub use scope::{Scope, ScopeList, ScopeRecord};
pub use services::*;
pub use tenure::Tenure;
pub use topology::TopologyLabels;
pub(crate) use topology::locality_parts;
pub use trust::{FederatedBundle, Revocations};
pub(crate) use unmeshed_workload::may_dial_as_pod;
pub use view::*;
pub use virtual_port::{VirtualPort, virtual_ports};
pub use workload::{UnmeshedWorkload, Workload, WorkloadPort};
