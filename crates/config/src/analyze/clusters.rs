//! Findings between clusters: conflicting exports, and differing configuration.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, Host, MeshInfo, Namespace, ObjectRef, Secret, ServiceName, ServicePort};

use super::analyzer::Analyzer;
use super::credentials;
use super::excerpt::{self, Gaps};
use super::exported_routing::Hashing;
use super::findings::Findings;
use super::kubernetes::{self, Kubernetes};
use super::members::{KnownNames, Members};
use super::moved_calls::SharedServices;
use crate::compile::configured::Configured;
use crate::finding::Finding;
use crate::finding::codes;
use crate::inventory::{Configuration, Inventory};
use crate::resolve::Resolved;
use crate::resolve::gateway_api::GatewayApi;
use crate::resolve::gateways::Gateways;
use crate::resolve::input::{ImportedGroup, ImportedService, Input};
use crate::resolve::local::{LocalCluster, LocalService};
use crate::resolve::store::Store;

/// One cluster of a mesh, as its manifests describe it.
#[derive(Debug, Clone)]
pub struct ClusterManifests {
    /// Its mesh, name and trust domain.
    pub mesh: MeshInfo,
    /// The objects in the cluster.
    pub manifests: Vec<Manifest>,
    /// The services, endpoints and workloads among them.
    pub local: LocalCluster,
    /// What is not known of it.
    pub gaps: Gaps,
    /// What was found while the objects were read.
    pub found: Vec<Finding>,
    /// The members that are known in addition to the analyzed clusters.
    pub members: Members,
    /// Set if the objects were read from a Kubernetes API server.
    pub kubernetes: Option<Kubernetes>,
}

impl ClusterManifests {
    /// Reads the cluster's services and workloads from its manifests.
    pub fn new(mesh: MeshInfo, manifests: Vec<Manifest>) -> Self {
        let inventory = Inventory::from_manifests(manifests);
        let local = crate::resolve::local::build(&inventory, &mesh.trust_domain);
        Self {
            mesh,
            manifests: inventory.manifests,
            local,
            gaps: Gaps::default(),
            found: Vec::new(),
            members: Members::default(),
            kubernetes: None,
        }
    }

    /// The cluster that a chart or a dump describes. `others` are its objects of other kinds, among them pods and workloads.
    pub fn of_files(mesh: MeshInfo, manifests: Vec<Manifest>, others: &[serde_json::Value]) -> Self {
        let (inventory, gaps) = excerpt::inventory(manifests, others);
        let local = crate::resolve::local::build(&inventory, &mesh.trust_domain);
        let manifests = inventory.manifests;
        Self { mesh, manifests, local, gaps, found: Vec::new(), members: Members::default(), kubernetes: None }
    }

    /// Keeps what was found of stored objects, unless one of `newer` replaces the object.
    pub fn with_found(self, mut found: Vec<Finding>, newer: &[Manifest]) -> Self {
        let replaced: BTreeSet<ManifestKey> = newer.iter().map(Manifest::key).collect_tree();
        found.retain(|finding| crate::key_of(&finding.object).is_none_or(|key| !replaced.contains(&key)));
        Self { found, ..self }
    }

    /// Adds the pods that a chart would start, so that the selectors and subsets beside them find them.
    pub fn add_pods(&mut self, others: &[serde_json::Value]) {
        if others.is_empty() {
            return;
        }
        let services = self.manifests.iter().filter(|manifest| matches!(manifest, Manifest::Service(_)));
        let Self { local, gaps, .. } = Self::of_files(self.mesh.clone(), services.cloned().collect(), others);
        for (key, workload) in local.workloads.into_iter().filter(|(key, _)| !gaps.partly_known.contains(key)) {
            self.local.workloads.entry(key).or_insert(workload);
        }
        for (name, service) in local.services {
            let Some(own) = self.local.services.get_mut(&name) else { continue };
            let described = service
                .endpoints
                .iter()
                .filter(|endpoint| !gaps.partly_known.contains(&format!("{}/{}", name.namespace(), endpoint.name)));
            own.endpoints.extend(described.cloned());
        }
    }

    /// Checks the Services and namespaces against imports from members whose manifests are not known, such as machines.
    pub fn check_imports<'a>(&mut self, imports: impl IntoIterator<Item = &'a ServiceName>) {
        let store = self.store();
        let imports = Vec::from_iter(imports);

        let mut found = Findings::default();
        imports.iter().for_each(|import| super::namesakes::check(&store, import, &mut found));
        if self.kubernetes.is_some() {
            kubernetes::check_namespaces(&self.manifests, imports, &mut found);
        }
        self.found.extend(found.0);
    }

    /// The zones that the cluster's DNS must forward to the DNS shim, because Services of type ExternalName point there.
    pub fn zones_of_aliases(&self) -> BTreeSet<String> {
        kubernetes::aliases(&self.manifests, &self.local).map(|(_, zone)| zone).collect_tree()
    }

    /// The findings that it has because it is a Kubernetes cluster.
    fn findings_on_kubernetes(&self, clusters: &[Self], configured: &Configured) -> Vec<Finding> {
        let Some(cluster) = &self.kubernetes else { return Vec::new() };
        let own = &self.mesh.cluster;

        // The DNS shim answers for a headless import with its pods, which needs no object in the namespace.
        let imports = clusters.iter().filter(|other| other.mesh.cluster != *own).flat_map(|other| {
            let is_imported = |name: &ServiceName| {
                let rules = configured.services.get(name).and_then(|config| config.clusters.as_ref());
                rules.is_none_or(|rules| rules.imports_from(&other.mesh.cluster))
            };
            other.exported_to(own).filter(move |(name, service)| !service.headless && is_imported(name))
        });

        let mut found = Findings::default();
        kubernetes::check_namespaces(&self.manifests, imports.map(|(name, _)| name), &mut found);
        kubernetes::check_headless(&self.local, &mut found);
        kubernetes::check_aliases(&self.manifests, &self.local, cluster, &mut found);
        found.0
    }

    /// The Gateways of both APIs that are meant for Isthmus, and their ListenerSets, each with its pods as `<namespace>/<name>`.
    pub fn gateways(&self) -> BTreeMap<ManifestKey, Vec<String>> {
        let store = self.store();
        let gateways = Gateways::of(&store);
        let api = GatewayApi::of(&store);
        let pods_of = |name: &str| gateways.pods_of_api_gateway(name);
        let of_istio = gateways.iter().map(|it| (&it.manifest, Some(&it.pods)));
        let of_api = api.gateways.iter().map(|it| (&it.manifest, pods_of(&it.name)));
        let sets = api.listener_sets.iter().map(|it| (&it.manifest, pods_of(&api.gateways[it.gateway].name)));
        let all = of_istio.chain(of_api).chain(sets);
        all.map(|(manifest, pods)| (manifest.key(), pods.into_iter().flatten().cloned().collect())).collect_tree()
    }

    /// Its members, together with the analyzed clusters.
    fn members_among(&self, clusters: &[Self]) -> Members {
        let mut members = self.members.clone();
        members.trust_domains.extend(clusters.iter().map(|it| (it.mesh.cluster.clone(), it.mesh.trust_domain.clone())));
        members
    }

    /// For the references that need no table.
    fn store(&self) -> Store {
        let Self { manifests, local, mesh, .. } = self;
        Store::new(&(&Input { manifests, local, mesh, imported: &BTreeMap::new() }).into())
    }

    /// The services that it offers to another cluster.
    pub fn exported_to(&self, cluster: &ClusterName) -> impl Iterator<Item = (&ServiceName, &LocalService)> {
        self.local.services.iter().filter(move |(_, service)| {
            service
                .export
                .as_ref()
                .is_some_and(|export| export.to_clusters.is_empty() || export.to_clusters.contains(cluster))
        })
    }
}

/// The services that the other clusters export to a cluster.
pub fn imports(clusters: &[ClusterManifests], to: &ClusterName) -> BTreeMap<ServiceName, ImportedService> {
    let mut all: BTreeMap<ServiceName, ImportedService> = BTreeMap::new();
    for other in clusters.iter().filter(|other| other.mesh.cluster != *to) {
        for (name, service) in other.exported_to(to) {
            let imported = all.entry(name.clone()).or_default();
            imported.ports.extend(service.ports.iter().map(|port| port.number));
            imported.groups.extend(service.endpoints.iter().map(|endpoint| ImportedGroup {
                cluster: other.mesh.cluster.clone(),
                labels: endpoint.labels.as_ref().clone(),
                locality: endpoint.locality.clone(),
            }));
        }
    }
    all
}

/// Whether an object names a cluster or a trust domain that is unknown, so that knowing more members could change the
/// findings.
pub fn names_unknown_members(clusters: &[ClusterManifests]) -> bool {
    clusters.iter().any(|cluster| {
        let members = cluster.members_among(clusters);
        let configuration = Configuration::default().followed_by(&cluster.manifests);
        let names = KnownNames::new(&members, &cluster.mesh, configuration.settings());
        cluster.manifests.iter().any(|manifest| !names.check(manifest).is_empty())
    })
}

/// All findings about the clusters of a mesh: about each cluster, and between clusters.
pub fn analyze_mesh(clusters: &[ClusterManifests]) -> BTreeMap<ClusterName, Vec<Finding>> {
    let mut between = compare_clusters(clusters);
    let check = |cluster: &ClusterManifests| {
        let ClusterManifests { manifests, local, mesh, gaps, .. } = cluster;
        let input = Input { manifests, local, mesh, imported: &imports(clusters, &mesh.cluster) };
        let analyzer = Analyzer::of(&input, gaps).with_members(Arc::new(cluster.members_among(clusters)));
        let configured = analyzer.configured();
        let findings = [analyzer.excused_findings(), cluster.findings_on_kubernetes(clusters, configured)].concat();
        (findings, Hashing::of(&input, configured), SharedServices::of(&input, configured))
    };
    let (findings, hashing, shared): (Vec<_>, Vec<_>, Vec<_>) = clusters.iter().map(check).collect();

    let mut all = BTreeMap::new();
    for (((cluster, here), serving), findings) in clusters.iter().zip(&hashing).zip(&shared).zip(findings) {
        let own = &cluster.mesh.cluster;
        let mut found = Findings(findings);
        for (exporter, there) in clusters.iter().zip(&hashing).filter(|(other, _)| other.mesh.cluster != *own) {
            for (service, _) in exporter.exported_to(own) {
                here.compare(service, &exporter.mesh.cluster, there, &mut found);
            }
        }
        for home in &shared {
            serving.report_denied_calls(home, &mut found);
        }
        found.0.extend(between.remove(own).unwrap_or_default());
        found.0.extend(cluster.found.iter().cloned());
        found.0.sort();
        all.insert(own.clone(), found.0);
    }
    all
}

fn compare_clusters(clusters: &[ClusterManifests]) -> BTreeMap<ClusterName, Vec<Finding>> {
    let mut found = BTreeMap::new();
    for (index, a) in clusters.iter().enumerate() {
        for b in &clusters[index + 1..] {
            for (one, other) in [(a, b), (b, a)] {
                let mut findings = Findings::default();
                exports(one, other, &mut findings);
                differences(one, other, &mut findings);
                found.entry(one.mesh.cluster.clone()).or_insert_with(Vec::new).extend(findings.0);
            }
        }
    }
    found
}

/// Reports conflicting exports: the oldest wins (KEP-1645), and clients may use ports that only some clusters have.
fn exports(own: &ClusterManifests, other: &ClusterManifests, findings: &mut Findings) {
    for (name, service) in own.exported_to(&other.mesh.cluster) {
        let Some(theirs) = other.local.services.get(name).filter(|theirs| theirs.export.is_some()) else { continue };
        let object = ObjectRef {
            kind: "ServiceExport".to_owned(),
            namespace: name.namespace().to_string(),
            name: name.name().to_owned(),
        };

        let is_global = |it: &LocalService| it.headless && it.export.as_ref().is_some_and(|it| it.has_global_addresses);
        if is_global(theirs) && !is_global(service) {
            let message = format!(
                "the pods of {name} have global addresses in {} but not here, so addresses that they exchange do not work",
                other.mesh.cluster
            );
            let hint = "set isthmus.dev/pod-addresses: global on the export in every cluster, or in none";
            findings.add(object.clone(), codes::INCONSISTENT_ACROSS_CLUSTERS, "metadata.annotations", message, hint);
        }

        let differing = differing(&service.ports, &theirs.ports);
        if differing.is_empty() {
            continue;
        }
        let message =
            format!("{} also exports {name}, with different settings: {}", other.mesh.cluster, differing.join("; "));
        let hint = "give the Services the same ports and protocols; the oldest export takes precedence";
        findings.add(object, codes::INCONSISTENT_ACROSS_CLUSTERS, "", message, hint);
    }
}

fn differing(own: &[ServicePort], theirs: &[ServicePort]) -> Vec<String> {
    let by_number = |ports: &[ServicePort]| -> BTreeMap<u16, ServicePort> {
        ports.iter().map(|port| (port.number, port.clone())).collect_tree()
    };
    let own = by_number(own);
    let theirs = by_number(theirs);
    let numbers: BTreeSet<u16> = own.keys().chain(theirs.keys()).copied().collect_tree();
    let describe = |number: &u16| match (own.get(number), theirs.get(number)) {
        (Some(a), Some(b)) if a.protocol != b.protocol => Some(format!(
            "port {number} is {} in this cluster and {} in the other",
            a.protocol.as_str(),
            b.protocol.as_str()
        )),
        (Some(_), None) => Some(format!("port {number} exists only in this cluster")),
        (None, Some(_)) => Some(format!("port {number} exists only in the other cluster")),
        _ => None,
    };
    numbers.iter().filter_map(describe).collect()
}

/// Reports objects with one name that differ about a shared service. Each cluster has its own configuration, but such a
/// difference is often unintended.
fn differences(own: &ClusterManifests, other: &ClusterManifests, findings: &mut Findings) {
    let theirs: BTreeMap<ManifestKey, &Manifest> =
        other.manifests.iter().map(|manifest| (manifest.key(), manifest)).collect_tree();
    for manifest in &own.manifests {
        let key = manifest.key();
        let Some(namesake) = theirs.get(&key) else { continue };
        let (path, differs) = match (manifest, namesake) {
            (Manifest::VirtualService(a), Manifest::VirtualService(b)) => ("spec", a.spec != b.spec),
            (Manifest::DestinationRule(a), Manifest::DestinationRule(b)) => ("spec", a.spec != b.spec),
            _ => continue,
        };
        let Some(service) = shared(manifest, own, other).filter(|_| differs) else { continue };
        let message = format!(
            "{} has a different object with the same name, and both clusters use {service}",
            other.mesh.cluster
        );
        let hint = "apply the same object to both clusters if their clients should behave the same way";
        findings.add(crate::reference_of(key), codes::DIFFERENT_ACROSS_CLUSTERS, path, message, hint);
    }
}

/// The service among an object's hosts that one of the clusters exports to the other.
fn shared(manifest: &Manifest, own: &ClusterManifests, other: &ClusterManifests) -> Option<ServiceName> {
    let namespace = manifest.key().namespace;
    let hosts: Vec<&String> = match manifest {
        Manifest::VirtualService(object) => object.spec.hosts.iter().collect(),
        Manifest::DestinationRule(object) => vec![&object.spec.host],
        _ => return None,
    };
    let named = hosts.into_iter().filter_map(|host| {
        let parsed = Host::parse(&host.to_ascii_lowercase(), &Namespace::new(namespace.as_str()).ok()?);
        parsed.service().cloned()
    });
    let exported = |name: &ServiceName| {
        own.exported_to(&other.mesh.cluster)
            .chain(other.exported_to(&own.mesh.cluster))
            .any(|(exported, _)| exported == name)
    };
    named.into_iter().find(exported)
}

/// Adds a finding for each Secret that is named as certificate and key and that `check` rejects. The caller brings the
/// check, because it takes cryptography and a clock.
pub fn check_key_pairs(
    cluster: &ClusterManifests,
    check: impl Fn(&Secret) -> Result<(), String>,
    findings: &mut Vec<Finding>,
) {
    let store = cluster.store();
    let resolved = &Resolved::new(&store);
    let of_istio = store.objects(Kind::ALL).into_iter().flat_map(|it| credentials::of_object(resolved, it));
    let pairs = Vec::from_iter(of_istio.chain(credentials::of_gateway_api(resolved)).map(Arc::new));
    findings.extend(credentials::rejected(&pairs, check, &findings.iter().cloned().collect()));
    findings.sort();
}
