//! Gateway to pods.
//!
//! As in Istio, a Gateway selects pods of every namespace, so that teams can share an ingress gateway. That gives a pod
//! listeners, which only a gateway process opens. Whether a pod is configured as a gateway in every other respect is never
//! up to another namespace.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::istio::Gateway;
use federation_crds::{Kind, Manifest};
use incremental::Table;
use mesh::CollectTree as _;
use mesh::model::Labels;

use super::gateway_api::GatewayApi;
use super::gateway_labels::{GATEWAY_LABEL, is_labelled_as_gateway};
use super::stage::Stage;
use super::store::Store;
use crate::object::{self, has_labels};

/// The label of the pods that the agent deploys for a Gateway of the Gateway API. They are not shared, so an Istio Gateway
/// of another namespace cannot select them.
pub const MANAGED_LABEL: &str = "gateway.isthmus.dev/managed";

/// With any value but `true`, this label keeps the Istio Gateways of other namespaces off a pod.
const SHARED_LABEL: &str = "gateway.isthmus.dev/shared";

const GATEWAY_PODS: Table<str, ()> = Table::declare();

/// A workload whose proxy is not known to be a sidecar.
#[derive(Debug, Clone, Copy)]
struct Proxy<'a> {
    /// `<namespace>/<pod>`.
    key: &'a str,
    labels: &'a Labels,
}

/// All Gateways and their pods.
#[derive(PartialEq)]
pub(crate) struct Gateways {
    /// Oldest first.
    all: Vec<ResolvedGateway>,
    /// Indexes into `all`, by `<namespace>/<name>`.
    by_name: BTreeMap<String, usize>,
    /// The class and the workloads of each of our Gateways of the Gateway API, by `<namespace>/<name>`.
    of_api: BTreeMap<String, (String, BTreeSet<String>)>,
    /// The workloads that are configured as gateways.
    pub(crate) gateway_pods: BTreeSet<String>,
}

/// One Gateway.
#[derive(PartialEq)]
pub(crate) struct ResolvedGateway {
    pub(crate) manifest: Manifest,
    pub(crate) gateway: Arc<Gateway>,
    /// `<namespace>/<name>`.
    pub(crate) name: String,
    /// The workloads that run it, by `<namespace>/<pod>`.
    pub(crate) pods: BTreeSet<String>,
}

impl Proxy<'_> {
    /// An empty selector selects only Istio's usual gateways, because without Kubernetes it would match sidecars, too.
    fn runs(&self, gateway: &Gateway) -> bool {
        match &gateway.spec.selector {
            selector if selector.is_empty() => self.labels.get(GATEWAY_LABEL).is_some_and(|it| it.contains("gateway")),
            selector => has_labels(self.labels, selector),
        }
    }

    fn is_shared(&self) -> bool {
        !self.labels.contains_key(MANAGED_LABEL) && self.labels.get(SHARED_LABEL).is_none_or(|value| value == "true")
    }
}

impl Store {
    /// Whether a workload is configured as a gateway: no Sidecar applies to it, it trusts the proxies in front of it, and
    /// it reads the Secrets of DestinationRules.
    pub(crate) fn is_gateway(&self, pod: &str) -> bool {
        GATEWAY_PODS.has(&self.graph, pod)
    }
}

impl Gateways {
    pub(crate) fn of(store: &Store) -> Arc<Self> {
        store.memo(Stage::Names, &(), |store, ()| {
            let manifests = store.objects(&[Kind::Gateway]);
            let api = GatewayApi::of(store);
            let root = &store.mesh_config.root_namespace;
            // In a directory any pod may run a Gateway, so the coming and going of pods matters only if there is one.
            let all = match manifests.is_empty() && api.gateways.is_empty() {
                true => Self::resolve(&manifests, &api, store.labelled_gateways(), root),
                false => Self::resolve(&manifests, &api, store.possible_gateways(), root),
            };
            all.gateway_pods.iter().for_each(|pod| GATEWAY_PODS.write(&store.graph, pod, ()));
            all
        })
    }

    /// `proxies` are the keys and labels of the workloads that are not known to have a sidecar.
    pub(super) fn resolve<'a>(
        manifests: &[&Manifest],
        api: &GatewayApi,
        proxies: impl Iterator<Item = (&'a String, &'a Labels)>,
        root: &str,
    ) -> Self {
        let proxies: Vec<Proxy<'a>> = proxies.map(|(key, labels)| Proxy { key, labels }).collect();
        let mut gateway_pods: BTreeSet<String> = proxies
            .iter()
            .filter(|proxy| is_labelled_as_gateway(proxy.labels))
            .map(|proxy| proxy.key.to_owned())
            .collect_tree();
        let mut all = Vec::new();
        for manifest in manifests.iter().copied() {
            let Manifest::Gateway(gateway) = manifest else { continue };
            let (own, name) = (manifest.namespace(), gateway.metadata.name.as_deref().unwrap_or_default());
            let may_select =
                |it: &&Proxy<'_>| it.is_shared() || [root, object::namespace_of_key(it.key)].contains(&own);
            let pods: BTreeSet<String> = proxies
                .iter()
                .filter(may_select)
                .filter(|it| it.runs(gateway))
                .map(|it| it.key.to_owned())
                .collect_tree();
            // The root namespace is where shared gateways run, whatever their labels are.
            let may_decide = |pod: &&String| own == root || [own, root].contains(&object::namespace_of_key(pod));
            gateway_pods.extend(pods.iter().filter(may_decide).cloned());
            all.push(ResolvedGateway {
                manifest: manifest.clone(),
                gateway: Arc::clone(gateway),
                name: format!("{own}/{name}"),
                pods,
            });
        }
        all.sort_by(|a, b| object::by_age(&a.manifest, &b.manifest));
        let by_name = all.iter().enumerate().map(|(index, it)| (it.name.clone(), index)).collect_tree();
        let mut of_api = BTreeMap::new();
        for served in &api.gateways {
            let pods: BTreeSet<String> = proxies
                .iter()
                .filter(|it| served.runs_on(it.key, it.labels))
                .map(|it| it.key.to_owned())
                .collect_tree();
            gateway_pods.extend(pods.clone());
            of_api.insert(served.name.clone(), (served.gateway.spec.gateway_class_name.clone(), pods));
        }
        Self { all, by_name, of_api, gateway_pods }
    }

    /// The workloads that run the Gateway `<namespace>/<name>` of the Gateway API; `None` if it is not one of ours.
    pub(crate) fn pods_of_api_gateway(&self, name: &str) -> Option<&BTreeSet<String>> {
        self.of_api.get(name).map(|(_, pods)| pods)
    }

    /// The workloads that run any Gateway of a GatewayClass; `None` if none of our Gateways has the class.
    pub(crate) fn pods_of_class(&self, class: &str) -> Option<impl Iterator<Item = &String>> {
        let mut gateways = self.of_api.values().filter(move |(of, _)| *of == class).peekable();
        gateways.peek()?;
        Some(gateways.flat_map(|(_, pods)| pods))
    }

    /// All Gateways, oldest first.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &ResolvedGateway> {
        self.all.iter()
    }

    /// A Gateway by `<namespace>/<name>`.
    pub(crate) fn get(&self, name: &str) -> Option<&ResolvedGateway> {
        self.all.get(*self.by_name.get(name)?)
    }

    /// The Gateways that a workload runs, oldest first.
    pub(crate) fn run_by(&self, pod: &str) -> impl Iterator<Item = &ResolvedGateway> {
        self.all.iter().filter(move |gateway| gateway.pods.contains(pod))
    }

    /// The workloads that run a Gateway of either API.
    pub(crate) fn running(&self) -> BTreeSet<&String> {
        self.all.iter().map(|it| &it.pods).chain(self.of_api.values().map(|it| &it.1)).flatten().collect_tree()
    }
}
