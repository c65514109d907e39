//! The kinds of resources. A new kind is a message with its conversion in `api`, a field of the [`View`], and one entry
//! of the table here.

use std::fmt;
use std::sync::Arc;

use api::discovery as wire;
use imbl::OrdMap;
use mesh::model::{Service, ServiceName, View};

use crate::resource::{self, Edit, NotUnderstood, ResourceError, ViewField};
use crate::types::{MESH_NAME, REVOCATIONS_NAME, Role, TYPE_URL_PREFIX};

/// What client and server know of a kind.
pub(crate) struct Declaration {
    type_url: &'static str,
    /// Who subscribes to all of it.
    wildcard: &'static [Role],
    /// Who subscribes to it by name.
    on_demand: &'static [Role],
    /// Reads a resource, by name and bytes, into a view.
    pub(crate) put: fn(&mut View, &str, &[u8]) -> Result<NotUnderstood, ResourceError>,
    /// Removes one by name.
    pub(crate) remove: fn(&mut View, &str) -> Result<(), ResourceError>,
    /// Set if it is or contains a service, whose endpoints then travel apart.
    pub(crate) service: Option<ServicePart>,
}

/// Where the service of a kind is.
pub(crate) struct ServicePart {
    pub(crate) in_message: Edit<wire::Service>,
    pub(crate) in_view: fn(&mut View) -> &mut OrdMap<ServiceName, Arc<Service>>,
}

macro_rules! optional {
    () => {
        None
    };
    ($value:expr) => {
        Some($value)
    };
}

/// Declares each `Kind(its message)`. `view` is its field there, and `name` the name of a message. A kind with a
/// configuration document says where its model notes what is `not_understood`. A kind with endpoints says which part of
/// its message is the `service`.
macro_rules! kinds {
    ($(#[$doc:meta] $kind:ident($message:ident) {
        wildcard: [$($wildcard:ident),*], on_demand: [$($on_demand:ident),*], view: $field:ident,
        name: $name:expr,
        $(not_understood: $not_understood:expr,)?
        $(service: $service:expr,)?
    })+) => {
        /// What a resource is.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Kind {
            $(#[$doc] $kind,)+
        }

        impl Kind {
            /// Every kind, in the order in which it is requested and sent: trust before what builds on it.
            pub const ALL: [Kind; [$(Kind::$kind),+].len()] = [$(Kind::$kind),+];

            pub(crate) fn declaration(self) -> Declaration {
                match self {
                    $(Self::$kind => Declaration {
                        type_url: concat!("type.isthmus.dev/isthmus.discovery.v1.", stringify!($message)),
                        wildcard: &[$(Role::$wildcard),*],
                        on_demand: &[$(Role::$on_demand),*],
                        put: |view, name, bytes| {
                            let field = &mut view.$field;
                            resource::put::<wire::$message, _>(field, name, bytes, $name, optional!($($not_understood)?))
                        },
                        remove: |view, name| view.$field.set(name, None),
                        service: optional!($(ServicePart {
                            in_message: |bytes, change| resource::edit::<wire::$message, _>(bytes, change, $service),
                            in_view: |view| &mut view.$field,
                        })?),
                    },)+
                }
            }
        }
    };
}

kinds! {
    /// Who is cut off.
    Revocations(Revocations) {
        wildcard: [Sidecar, Edge, Gateway], on_demand: [], view: revocations,
        name: |_| REVOCATIONS_NAME.to_owned(),
    }
    /// The roots of a trust domain outside the mesh.
    FederatedBundle(FederatedBundle) {
        wildcard: [Sidecar], on_demand: [], view: federated,
        name: |bundle| bundle.trust_domain.clone(),
    }
    /// Another member cluster.
    Cluster(Cluster) {
        wildcard: [Sidecar, Edge, Gateway], on_demand: [], view: clusters,
        name: |cluster| cluster.name.clone(),
    }
    /// An east-west gateway of the local cluster.
    LocalGateway(LocalGateway) {
        wildcard: [Sidecar, Edge, Gateway, Dns], on_demand: [], view: gateways,
        name: |gateway| gateway.name.clone(),
    }
    /// TLS material of a workload's configuration.
    Secret(Secret) {
        wildcard: [Sidecar, Edge], on_demand: [], view: secrets,
        name: |secret| secret.name.clone(),
    }
    /// The client's own workload.
    Workload(Workload) {
        wildcard: [Sidecar, Edge], on_demand: [], view: workload,
        name: |workload| qualified(&workload.namespace, &workload.name),
        not_understood: |workload| &workload.config.not_understood,
    }
    /// An unmeshed pod that gateways serve.
    UnmeshedWorkload(StandIn) {
        wildcard: [Gateway], on_demand: [], view: unmeshed_workloads,
        name: |pod| pod.workload.iter().map(|workload| qualified(&workload.namespace, &workload.name)).collect(),
        not_understood: |pod| &pod.workload.config.not_understood,
    }
    /// A service with its endpoints and imports.
    Service(Service) {
        wildcard: [Gateway], on_demand: [Sidecar, Edge], view: services,
        name: |service| qualified(&service.namespace, &service.name),
        not_understood: |service| &service.config.not_understood,
        service: |service| Some(service),
    }
    /// Who has an address.
    Address(Address) {
        wildcard: [], on_demand: [Sidecar, Edge], view: addresses,
        name: |entry| entry.address.clone(),
    }
    /// A host that configuration adds to the registry.
    Entry(Entry) {
        wildcard: [Sidecar, Edge], on_demand: [], view: service_entries,
        name: |entry| entry.service.iter().map(|service| qualified(&service.namespace, &service.name)).collect(),
        not_understood: |entry| &entry.config.not_understood,
        service: |entry| entry.service.as_mut(),
    }
    /// A host record for the DNS shim.
    HostEntry(HostEntry) {
        wildcard: [Dns], on_demand: [], view: hosts,
        name: |host| qualified(&host.namespace, &host.name),
    }
    /// The mesh and the local cluster. It comes last, so that a first view with `mesh` set is complete.
    Mesh(Mesh) {
        wildcard: [Sidecar, Edge, Gateway, Dns], on_demand: [], view: mesh,
        name: |_| MESH_NAME.to_owned(),
    }
}

impl Kind {
    /// The type URL on the wire.
    pub fn type_url(self) -> &'static str {
        self.declaration().type_url
    }

    /// The kind of a type URL; `None` for one that this version does not know.
    pub fn of_type_url(url: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.type_url() == url)
    }

    /// Whether the role subscribes to it with the wildcard.
    pub(crate) fn is_wildcard_for(self, role: Role) -> bool {
        self.declaration().wildcard.contains(&role)
    }

    /// Whether the role subscribes to it by name.
    pub(crate) fn is_on_demand_for(self, role: Role) -> bool {
        self.declaration().on_demand.contains(&role)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.type_url().trim_start_matches(TYPE_URL_PREFIX))
    }
}

fn qualified(namespace: &str, name: &str) -> String {
    format!("{namespace}/{name}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn type_urls_and_kinds_are_one_to_one() {
        for kind in Kind::ALL {
            assert_eq!(Kind::of_type_url(kind.type_url()), Some(kind));
        }
        assert_eq!(Kind::of_type_url("type.googleapis.com/envoy.config.cluster.v3.Cluster"), None);
        assert_eq!(Kind::LocalGateway.to_string(), "LocalGateway");
    }

    #[test]
    fn the_mesh_comes_last() {
        assert_eq!(Kind::ALL.last(), Some(&Kind::Mesh));
    }
}
