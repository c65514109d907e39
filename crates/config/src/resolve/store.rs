//! The inputs of all computations (ADR 44).
//!
//! **Invariant:** a method that returns an input records the read. The public fields need no record, because everything
//! is computed again if one of them changes.

use std::hash::Hash;
use std::net::IpAddr;
use std::sync::Arc;

use federation_crds::{Kind, Manifest, ManifestKey};
use imbl::OrdMap;
use incremental::{Graph, Input};
use mesh::model::{Endpoint, Labels, MeshInfo, Namespace, ServiceName, Workload, changed_keys, changed_shared_keys};

use super::gateway_labels::is_labelled_as_gateway;
use super::input::{ImportedService, SharedInput};
use super::local::{LocalCluster, LocalService};
use super::scoping::Scoping;
use super::service_outline::ServiceOutline;
use super::stage::{Stage, Subject};
use crate::finding::Finding;
use crate::inventory::{Configuration, Pod, Unread};
use crate::mesh_config::MeshConfig;
use crate::object::namespace_of_key;

/// One version of a cluster, and what was computed from it. Clones share both.
#[derive(Debug, Clone)]
pub(crate) struct Store {
    pub(crate) graph: Graph,
    pub(crate) mesh: MeshInfo,
    /// Its collectors are not resolved.
    pub(crate) mesh_config: Arc<MeshConfig>,
    pub(crate) scoping: Arc<Scoping>,
    pub(crate) cluster_domain: Option<String>,
    manifests: Configuration,
    local: Arc<LocalCluster>,
    outlines: OrdMap<ServiceName, Arc<ServiceOutline>>,
    imported: OrdMap<ServiceName, ImportedService>,
}

/// The inputs that are not entries of an [`Input`].
#[derive(Hash)]
enum Read<'a> {
    Object(&'a ManifestKey),
    Kind(Kind),
    KindIn(Kind, &'a str),
    ServicesIn(&'a Namespace),
    WorkloadsIn(&'a str),
    PossibleGateways,
    LabelledGateways,
    UnmeshedWorkloads,
    PodAddress(IpAddr),
}

impl Store {
    /// A store that has computed nothing yet.
    pub(crate) fn new(input: &SharedInput) -> Self {
        let mesh_config = Arc::clone(input.manifests.settings());
        Self {
            graph: Graph::default(),
            mesh: input.mesh.clone(),
            scoping: Arc::new(scoping_of(input, &mesh_config)),
            cluster_domain: input.local.cluster_domain.clone(),
            mesh_config,
            manifests: input.manifests.clone(),
            local: Arc::clone(&input.local),
            outlines: input
                .local
                .services
                .iter()
                .map(|(name, it)| (name.clone(), Arc::new(ServiceOutline::of(it))))
                .collect(),
            imported: input.imported.clone(),
        }
    }

    /// Whether the store can be updated to `input`.
    pub(crate) fn has_settings_of(&self, input: &SharedInput) -> bool {
        let changed = input.manifests.changed_since(&self.manifests);
        self.mesh == input.mesh
            && self.manifests.mesh_config() == input.manifests.mesh_config()
            && self.cluster_domain == input.local.cluster_domain
            && (changed.iter().all(|key| key.kind != Kind::Namespace)
                || *self.scoping == scoping_of(input, &self.mesh_config))
    }

    /// Takes the next version of the cluster. Returns the subjects that may have come or gone.
    pub(crate) fn update(&mut self, input: &SharedInput) -> Vec<Subject> {
        let mut subjects = Vec::new();
        for key in input.manifests.changed_since(&self.manifests) {
            self.graph.touch(&Read::Object(key));
            self.graph.touch(&Read::Kind(key.kind));
            self.graph.touch(&Read::KindIn(key.kind, &key.namespace));
            subjects.push(Subject::Object(key.clone()));
        }
        for name in changed_shared_keys(&self.imported, &input.imported) {
            self.imported().touch(name);
            subjects.push(Subject::Service(name.clone()));
        }
        self.manifests = input.manifests.clone();
        self.imported = input.imported.clone();

        let before = std::mem::replace(&mut self.local, Arc::clone(&input.local));
        for key in changed_keys(&before.unread, &input.local.unread) {
            self.graph.touch(&Read::Object(key));
        }
        for name in changed_shared_keys(&before.services, &input.local.services) {
            self.services_with_endpoints().touch(name);
            self.graph.touch(&Read::ServicesIn(name.namespace()));
            let outline = input.local.services.get(name).map(|it| Arc::new(ServiceOutline::of(it)));
            if self.outlines.get(name) != outline.as_ref() {
                self.services().touch(name);
                self.outlines.remove(name);
                self.outlines.extend(outline.map(|it| (name.clone(), it)));
                subjects.push(Subject::Service(name.clone()));
            }
        }
        subjects.extend(self.touch_pods(&before));
        subjects
    }

    fn touch_pods(&self, before: &LocalCluster) -> Vec<Subject> {
        for address in self.local.pod_addresses.changed_since(&before.pod_addresses) {
            self.graph.touch(&Read::PodAddress(address));
        }
        if !changed_shared_keys(&before.unmeshed_workloads, &self.local.unmeshed_workloads).is_empty() {
            self.graph.touch(&Read::UnmeshedWorkloads);
        }
        let pods = changed_shared_keys(&before.pods, &self.local.pods);
        pods.iter().for_each(|key| self.pods().touch(key));
        let workloads = changed_shared_keys(&before.workloads, &self.local.workloads);
        for key in &workloads {
            self.workloads().touch(key);
            self.graph.touch(&Read::WorkloadsIn(namespace_of_key(key)));
        }
        for key in pods.iter().chain(&workloads) {
            let versions = [before, &self.local].map(|local| possible_gateway(local, key));
            if versions[0] != versions[1] {
                self.graph.touch(&Read::PossibleGateways);
                if versions.into_iter().flatten().any(is_labelled_as_gateway) {
                    self.graph.touch(&Read::LabelledGateways);
                }
            }
        }
        workloads.into_iter().cloned().map(Subject::Workload).collect()
    }

    /// Keeps a computation for a subject if that exists, and otherwise releases it.
    pub(crate) fn follow(
        &self,
        stage: Stage,
        subject: &Subject,
        compute: impl Fn(&Self, &Subject) + Send + Sync + 'static,
    ) {
        let exists = match subject {
            Subject::Object(key) => self.manifests.get(key).is_some(),
            Subject::Service(name) => self.has_service(name),
            Subject::Workload(key) => self.local.workloads.contains_key(key),
            Subject::Entries | Subject::Gateways | Subject::Mesh => true,
        };
        let own = subject.clone();
        match exists {
            true => self.graph.keep(stage as u8, subject, move |store| compute(store, &own)),
            false => self.graph.release(stage as u8, subject),
        }
    }

    /// All subjects. No computation may call it.
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        let objects = self.manifests.iter().map(|it| Subject::Object(it.key()));
        let services = self.outlines.keys().chain(self.imported.keys()).cloned().map(Subject::Service);
        let workloads = self.local.workloads.keys().cloned().map(Subject::Workload);
        objects.chain(services).chain(workloads).chain([Subject::Entries, Subject::Gateways, Subject::Mesh]).collect()
    }

    /// See [`Graph::memo`].
    pub(crate) fn memo<K, V>(
        &self,
        stage: Stage,
        key: &K,
        function: impl Fn(&Self, &K) -> V + Send + Sync + 'static,
    ) -> Arc<V>
    where
        K: Hash + Clone + Send + Sync + 'static,
        V: PartialEq + Send + Sync + 'static,
    {
        self.graph.memo(self, stage as u8, function, key)
    }

    /// Adds findings of the running computation.
    pub(crate) fn report(&self, findings: impl IntoIterator<Item = Finding>) {
        findings.into_iter().for_each(|finding| self.graph.output(finding));
    }

    /// An object, unless `discoverySelectors` exclude it.
    pub(crate) fn object(&self, key: &ManifestKey) -> Option<&Manifest> {
        self.graph.read(&Read::Object(key));
        self.manifests.get(key).filter(|it| !self.scoping.ignores(it))
    }

    pub(crate) fn service_object(&self, name: &ServiceName) -> Option<&federation_crds::Service> {
        let object = self.object(&crate::object::key(Kind::Service, name.namespace().as_str(), name.name()))?;
        if let Manifest::Service(service) = object { Some(service) } else { None }
    }

    /// The objects of some kinds, without those that `discoverySelectors` exclude.
    pub(crate) fn objects(&self, kinds: &[Kind]) -> Vec<&Manifest> {
        kinds.iter().for_each(|kind| self.graph.read(&Read::Kind(*kind)));
        kinds.iter().flat_map(|kind| self.manifests.of_kind(*kind)).filter(|it| !self.scoping.ignores(it)).collect()
    }

    /// The same for one kind and namespace.
    pub(crate) fn objects_in(&self, kind: Kind, namespace: &str) -> Vec<&Manifest> {
        self.graph.read(&Read::KindIn(kind, namespace));
        self.manifests.in_namespace(kind, namespace).filter(|it| !self.scoping.ignores(it)).collect()
    }

    /// What is wrong with the fields of MeshConfig.
    pub(crate) fn mesh_config_findings(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        MeshConfig::read(self.manifests.mesh_config(), &mut findings);
        findings
    }

    pub(crate) fn unread(&self, key: &ManifestKey) -> Option<(&ManifestKey, &Unread)> {
        self.graph.read(&Read::Object(key));
        self.local.unread.get_key_value(key)
    }

    /// The pods without a sidecar and the hosts that gateways serve, by `<namespace>/<name>`.
    pub(crate) fn unmeshed_workloads(&self) -> impl Iterator<Item = (&String, &Workload)> {
        self.graph.read(&Read::UnmeshedWorkloads);
        self.local.unmeshed_workloads.iter().map(|(key, unmeshed)| (key, &unmeshed.workload))
    }

    /// The local services.
    pub(crate) fn services(&self) -> Input<'_, ServiceName, Arc<ServiceOutline>> {
        Input::new(&self.graph, "outlines", &self.outlines)
    }

    /// The local Services that export a host outside the cluster, given in lower case.
    pub(crate) fn exporters_of(&self, host: &str) -> impl Iterator<Item = &ServiceName> {
        let is_host = move |name: &str| name.trim_end_matches('.').eq_ignore_ascii_case(host);
        let all = self.services().iter();
        all.filter(move |(_, it)| it.is_exported && it.external_name.as_deref().is_some_and(is_host))
            .map(|(name, _)| name)
    }

    /// The same as [`Self::services`], with all details. Whoever reads one runs again whenever one of its pods changes.
    pub(crate) fn services_with_endpoints(&self) -> Input<'_, ServiceName, LocalService> {
        Input::new(&self.graph, "services", &self.local.services)
    }

    pub(crate) fn services_in(&self, namespace: &Namespace) -> impl Iterator<Item = &LocalService> {
        self.graph.read(&Read::ServicesIn(namespace));
        self.local.services.iter().filter(move |(name, _)| name.namespace() == namespace).map(|(_, it)| it)
    }

    pub(crate) fn endpoints(&self, name: &ServiceName) -> &[Endpoint] {
        self.services_with_endpoints().get(name).map_or(&[], |service| &service.endpoints)
    }

    /// Services that remote clusters export to this one.
    pub(crate) fn imported(&self) -> Input<'_, ServiceName, ImportedService> {
        Input::new(&self.graph, "imported", &self.imported)
    }

    /// Whether a service is local or imported.
    pub(crate) fn has_service(&self, name: &ServiceName) -> bool {
        self.services().contains_key(name) || self.imported().contains_key(name)
    }

    /// Whether a local Service is part of the clusterset service of its name only if it is exported. The label
    /// `isthmus.dev/global` and `clustersetEndpoints: all` also declare that the two are the same.
    pub(crate) fn needs_export_to_join(&self, name: &ServiceName) -> bool {
        self.mesh_config.exported_only && self.services().get(name).is_some_and(|service| !service.global)
    }

    pub(crate) fn pods(&self) -> Input<'_, String, Pod> {
        Input::new(&self.graph, "pods", &self.local.pods)
    }

    /// The namespaces of the pods that report an address, newest first, and whether the newest pod is meshed.
    pub(crate) fn pods_at(&self, address: IpAddr) -> (Vec<&str>, bool) {
        self.graph.read(&Read::PodAddress(address));
        let all = &self.local.pod_addresses;
        (all.namespaces_at(address).collect(), all.meshed_pod(address).is_some())
    }

    pub(crate) fn workloads(&self) -> Input<'_, String, Workload> {
        Input::new(&self.graph, "workloads", &self.local.workloads)
    }

    pub(crate) fn workloads_in(&self, namespace: &str) -> impl Iterator<Item = (&String, &Workload)> + use<'_> {
        self.graph.read(&Read::WorkloadsIn(namespace));
        // `0` is the character after `/`.
        self.local.workloads.range(format!("{namespace}/")..format!("{namespace}0"))
    }

    /// The labels of the workloads that are not known to have a sidecar.
    pub(crate) fn possible_gateways(&self) -> impl Iterator<Item = (&String, &Labels)> {
        self.graph.read(&Read::PossibleGateways);
        self.local.workloads.keys().filter_map(|key| Some((key, possible_gateway(&self.local, key)?)))
    }

    /// Those of [`Self::possible_gateways`] that are labelled as gateways.
    pub(crate) fn labelled_gateways(&self) -> impl Iterator<Item = (&String, &Labels)> {
        self.graph.read(&Read::LabelledGateways);
        let possible = self.local.workloads.keys().filter_map(|key| Some((key, possible_gateway(&self.local, key)?)));
        possible.filter(|(_, labels)| is_labelled_as_gateway(labels))
    }
}

fn possible_gateway<'a>(local: &'a LocalCluster, key: &str) -> Option<&'a Labels> {
    local.pods.get(key).is_none_or(|pod| !pod.has_sidecar).then(|| Some(&*local.workloads.get(key)?.labels))?
}

fn scoping_of(input: &SharedInput, mesh_config: &MeshConfig) -> Scoping {
    Scoping::new(&Vec::from_iter(input.manifests.of_kind(Kind::Namespace).cloned()), mesh_config)
}
