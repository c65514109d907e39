//! The routes of an agent.

mod dependence;
mod discovery;
mod exports;
mod imports;
mod membership;
mod source;
mod trust;

use crate::route::route;
use crate::view::MeshIdentity;
pub use dependence::{Dependence, GetDependence, IngressDependence, Restriction, ServiceDependence};
pub use discovery::{Addresses, Client, Clients, DISCOVERY_LEVEL_MIN, Progress, Snapshot, VERSION_MIN, VirtualPort};
pub use exports::{
    Condition, Export, ExportContent, ExportedWeights, Exports, Gateway, GatewaySet, Group, SplitWeight,
};
pub use imports::{
    AwaitedCluster, ImportedBundle, ImportedCluster, ImportedExport, ImportedGateways, Imports, RefusedFact,
};
pub use membership::{Membership, Standing};
pub use source::{FileStatus, Finding, LocalService, LostObject, Source};
pub use trust::{BundleEndpoint, FederatedDomain, Federation, Revocations, ServedRevocations, SpiffeBundle};

route! {
    /// Which cluster of which mesh this is; null before the first snapshot.
    GetMesh, "/debug/mesh", Option<MeshIdentity>
}
route! {
    /// Whether this instance has the cluster's name, and the cluster's scope.
    GetMembership, "/debug/membership", Membership
}
route! {
    /// What the agent has read from its directory or from Kubernetes.
    GetSource, "/debug/source", Source
}
route! {
    /// What this cluster exports.
    GetExports, "/debug/exports", Exports
}
route! {
    /// What the agent has accepted from other clusters, and what it has rejected.
    GetImports, "/debug/imports", Imports
}
route! {
    /// The connected proxies.
    GetClients, "/debug/clients", Clients
}
route! {
    /// The backends of service addresses, for unmeshed pods.
    GetAddresses, "/debug/addresses", Addresses
}
route! {
    /// The versions of the resources that proxies receive.
    GetSnapshot, "/debug/snapshot", Snapshot
}
route! {
    /// The revocations that the agent has read, and those that proxies receive.
    GetRevocations, "/debug/revocations", Revocations
}
route! {
    /// The state of SPIFFE federation.
    GetFederation, "/debug/federation", Federation
}
route! {
    /// While this cluster is evacuated, the percentage that proxies are told to keep in it.
    GetEvacuation, "/debug/evacuation", Option<u32>
}
