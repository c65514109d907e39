//! Lost object to what may depend on it. Proxies keep what they have of that.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::{Kind, Manifest};
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{Host, HostPattern, MeshInfo, Namespace, ObjectRef};

use super::addresses::own_workload_key;
use super::hosts::Hosts;
use super::input::SharedInput;
use super::policies::{Selection, Targets};
use super::stage::{Stage, Subject};
use super::store::Store;
use crate::inventory::{LostObject, Outline, SharedInventory};
use crate::mesh_config::ROOT_NAMESPACE;
use crate::object::{has_labels, namespace_of_key, reference_of};
use crate::resolve::local::LocalCluster;

/// The lost objects of a cluster, each with its reach.
pub struct Losses<'a> {
    /// In the order of the inventory.
    pub all: Vec<(&'a LostObject, Reach)>,
    /// `None` if nothing is lost, which costs nothing then.
    lookup: Option<Lookup<'a>>,
}

/// What may depend on one object.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reach {
    /// Workloads that might let more in without it.
    pub guarded: Names,
    /// Workloads whose configuration might differ.
    pub workloads: Names,
    /// Services whose endpoints or routes might differ.
    pub services: Names,
    /// Hosts outside the mesh.
    pub entries: Names,
    /// Secrets that proxies might lose.
    pub secrets: Names,
}

/// Some of the names `<namespace>/<name>`. An element `<namespace>/` stands for all of a namespace, and an empty one for all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Names(pub BTreeSet<String>);

struct Lookup<'a> {
    local: &'a LocalCluster,
    store: Store,
    root: String,
}

impl Names {
    /// Whether it has a name.
    pub fn contains(&self, name: &str) -> bool {
        ["", &format!("{}/", namespace_of_key(name)), name].iter().any(|element| self.0.contains(*element))
    }

    fn overlaps(&self, other: &Self) -> bool {
        self.0.iter().any(|name| other.contains(name)) || other.0.iter().any(|name| self.contains(name))
    }

    fn one(element: String) -> Self {
        Self([element].into())
    }

    /// A namespace, or all if it is `root`.
    fn scope(object: Option<&ObjectRef>, root: &str) -> Self {
        Self::one(object.filter(|it| it.namespace != root).map(|it| format!("{}/", it.namespace)).unwrap_or_default())
    }

    fn only(&self, names: impl IntoIterator<Item = String>) -> Self {
        Self(names.into_iter().filter(|name| self.contains(name)).collect_tree())
    }
}

impl<'a> Losses<'a> {
    /// Resolves them.
    pub fn new(inventory: &'a SharedInventory, local: &'a LocalCluster) -> Self {
        if inventory.lost.is_empty() {
            return Self { all: Vec::new(), lookup: None };
        }
        let store = names_of(inventory, local);
        let lookup = Lookup { local, root: store.mesh_config.root_namespace.clone(), store };
        let reach = |lost: &LostObject| match (lost.kind(), &lost.object, &lost.outline) {
            (Some(kind), Some(object), Some(outline)) => lookup.of_outline(kind, object, outline),
            (kind, object, _) => of_kind(kind, object.as_ref(), &lookup.root),
        };
        Self { all: inventory.lost.iter().map(|lost| (lost, reach(lost))).collect(), lookup: Some(lookup) }
    }

    /// A lost object because of which a change of `manifest` may not reach running proxies.
    pub fn holding_up(&self, manifest: &Manifest) -> Option<&'a LostObject> {
        let lookup = self.lookup.as_ref()?;
        let outline = Outline::of(manifest.kind(), &manifest.to_json().ok()?["spec"]);
        let own = lookup.of_outline(manifest.kind(), &reference_of(manifest.key()), &outline);
        let overlaps = |held: &Reach| {
            own.workloads.overlaps(&held.workloads)
                || own.services.overlaps(&held.services)
                || own.entries.overlaps(&held.entries)
        };
        self.all.iter().find(|(_, held)| overlaps(held)).map(|(lost, _)| *lost)
    }
}

/// The reach of an object of which only kind and namespace are known, or not even those.
fn of_kind(kind: Option<Kind>, object: Option<&ObjectRef>, root: &str) -> Reach {
    let guarded = match kind {
        Some(
            Kind::VirtualService
            | Kind::DestinationRule
            | Kind::ServiceEntry
            | Kind::Gateway
            | Kind::Secret
            | Kind::ServiceExport
            | Kind::ServiceImport
            | Kind::ClusterTrafficPolicy
            | Kind::RateLimitPolicy
            | Kind::ResponsePolicy
            | Kind::Telemetry
            | Kind::GatewayClass
            | Kind::ApiGateway
            | Kind::HttpRoute
            | Kind::GrpcRoute
            | Kind::TlsRoute
            | Kind::TcpRoute
            | Kind::UdpRoute
            | Kind::ListenerSet
            | Kind::BackendTlsPolicy
            | Kind::ReferenceGrant,
        ) => Names::default(),
        // MeshConfig names the root namespace, the authorizers and how paths are compared.
        Some(Kind::ConfigMap) => Names::scope(object, ROOT_NAMESPACE),
        // Policies find their workloads by Services, EndpointSlices and WorkloadEntries.
        _ => Names::scope(object, root),
    };
    let all = || Names::scope(None, root);
    match kind {
        Some(Kind::AuthorizationPolicy | Kind::RequestAuthentication) => {
            Reach { workloads: guarded.clone(), guarded, ..Reach::default() }
        }
        Some(Kind::Telemetry) => Reach { workloads: Names::scope(object, root), ..Reach::default() },
        _ => Reach { guarded, workloads: all(), services: all(), entries: all(), secrets: all() },
    }
}

impl Lookup<'_> {
    fn of_outline(&self, kind: Kind, object: &ObjectRef, outline: &Outline) -> Reach {
        let scope = Names::scope(Some(object), &self.root);
        let none = Reach::default();
        let itself = Names::one(format!("{}/{}", object.namespace, object.name));
        match kind {
            Kind::AuthorizationPolicy | Kind::RequestAuthentication | Kind::Sidecar => {
                let workloads = self.selected(object, outline, scope);
                Reach { guarded: workloads.clone(), workloads, ..none }
            }
            // Clients learn from a service's endpoints where mTLS is switched off.
            Kind::PeerAuthentication => {
                let workloads = self.selected(object, outline, scope);
                Reach { services: self.services_of(&workloads), guarded: workloads.clone(), workloads, ..none }
            }
            Kind::RateLimitPolicy | Kind::ResponsePolicy | Kind::Telemetry => {
                Reach { workloads: self.selected(object, outline, scope), ..none }
            }
            Kind::Gateway => Reach { workloads: self.gateway_pods(outline, &scope), secrets: scope, ..none },
            Kind::VirtualService | Kind::DestinationRule => {
                let workloads = self.gateway_pods(&Outline::default(), &scope);
                let secrets = if kind == Kind::DestinationRule { scope.clone() } else { Names::default() };
                Reach { workloads, secrets, ..self.of_hosts(object, outline, scope) }
            }
            Kind::ServiceEntry | Kind::ClusterTrafficPolicy => self.of_hosts(object, outline, scope),
            Kind::WorkloadEntry => Reach { guarded: itself.clone(), workloads: itself, entries: scope, ..none },
            Kind::ServiceExport | Kind::ServiceImport | Kind::Service => Reach { services: itself, ..none },
            Kind::Secret => Reach { secrets: itself, ..none },
            Kind::EndpointSlice | Kind::ConfigMap | Kind::Namespace => none,
            // On Kubernetes these keep no last valid version, so they are never lost.
            Kind::GatewayClass
            | Kind::ApiGateway
            | Kind::HttpRoute
            | Kind::GrpcRoute
            | Kind::TlsRoute
            | Kind::TcpRoute
            | Kind::UdpRoute
            | Kind::ListenerSet
            | Kind::BackendTlsPolicy
            | Kind::ReferenceGrant => none,
        }
    }

    fn selected(&self, object: &ObjectRef, outline: &Outline, scope: Names) -> Names {
        let targets = Targets { labels: Some(&outline.labels), target_refs: &outline.targets, ..Targets::default() };
        match self.store.selection(&targets, object, &mut Vec::new()) {
            Selection::Pods(pods) => Names(pods),
            Selection::Labels { labels, .. } if labels.is_empty() => scope,
            selection => {
                let stand_ins = self.local.unmeshed_workloads.iter().map(|(key, pod)| (key, &pod.workload));
                let selected = self.local.workloads.iter().chain(stand_ins).filter(|it| selection.selects(it.0, it.1));
                Names(selected.map(|(key, _)| key.clone()).collect_tree())
            }
        }
    }

    /// The pods that may run a Gateway with this selector. Not only those that run one: theirs may be what is lost.
    fn gateway_pods(&self, outline: &Outline, scope: &Names) -> Names {
        let pods = self.store.possible_gateways().filter(|(_, labels)| has_labels(labels, &outline.labels));
        scope.only(pods.map(|(key, _)| key.clone()))
    }

    fn services_of(&self, workloads: &Names) -> Names {
        let services = self.local.services.iter().filter(|(name, service)| {
            let mut pods = service.endpoints.iter().filter_map(|it| own_workload_key(name.namespace(), it));
            pods.any(|pod| workloads.contains(&pod))
        });
        Names(services.map(|(name, _)| name.to_string()).collect_tree())
    }

    fn of_hosts(&self, object: &ObjectRef, outline: &Outline, scope: Names) -> Reach {
        let Ok(namespace) = Namespace::new(&object.namespace) else { return Reach::default() };
        let mut reach = Reach::default();
        let hosts = Hosts { store: &self.store };
        let mut has_any_service = outline.hosts.is_empty();
        for host in &outline.hosts {
            match hosts.host(host, &namespace) {
                Host::Cluster(name) | Host::Clusterset(name) => {
                    reach.services.0.extend(scope.only([name.to_string()]).0)
                }
                Host::External(name) => {
                    has_any_service |= name == "*" || (name.starts_with('*') && name.ends_with(".local"));
                    reach.entries = scope.clone();

                    // The gateways originate TLS by the rule for an exported host's name.
                    let pattern = name.parse::<HostPattern>().ok();
                    let exported = self.local.exported_hosts.iter();
                    let covered =
                        exported.filter(|(_, host)| pattern.as_ref().is_some_and(|it| it.matches(&host.name)));
                    reach.services.0.extend(scope.only(covered.map(|(service, _)| service.to_string())).0);
                }
                Host::Pod { .. } | Host::Address(_) | Host::Invalid(_) | Host::Unresolved(_) => has_any_service = true,
            }
        }
        if has_any_service { Reach { services: scope.clone(), entries: scope, ..reach } } else { reach }
    }
}

/// A store that resolves the hosts and targets of this cluster alone.
#[expect(clippy::expect_used, reason = "the names are constants")]
fn names_of(inventory: &SharedInventory, local: &LocalCluster) -> Store {
    // No reference depends on the cluster's own identity.
    let mesh = MeshInfo {
        mesh_id: "mesh".parse().expect("a name"),
        cluster: "own".parse().expect("a name"),
        trust_domain: "own.mesh".parse().expect("a name"),
        roots: Vec::new(),
        bundle_serial: 0,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let input = SharedInput {
        manifests: inventory.manifests.clone(),
        local: Arc::new(local.clone()),
        mesh,
        imported: OrdMap::new(),
    };
    let store = Store::new(&input);
    for entry in store.objects(&[Kind::ServiceEntry]) {
        store.follow(Stage::Names, &Subject::Object(entry.key()), Hosts::index_entry);
    }
    store.graph.settle(&store);
    store
}
