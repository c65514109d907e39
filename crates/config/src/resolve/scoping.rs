//! Which namespaces are part of the mesh (`discoverySelectors`), and which of them see an object (`exportTo`).

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{Labels, Namespace, SYSTEM_NAMESPACE, Visibility};

use crate::mesh_config::{EntryVisibility, ExportDefaults, MeshConfig, NamespaceSelector, ROOT_NAMESPACE};

/// The label that Kubernetes gives every namespace.
pub(super) const NAME_LABEL: &str = "kubernetes.io/metadata.name";

/// The kinds that are ignored outside the selected namespaces. Policies for a namespace's own pods stay in effect there,
/// so that removing a label from a namespace does not open its pods.
const NEED_DISCOVERY: [Kind; 13] = [
    Kind::VirtualService,
    Kind::DestinationRule,
    Kind::Gateway,
    Kind::ServiceEntry,
    Kind::ServiceExport,
    Kind::ClusterTrafficPolicy,
    Kind::ApiGateway,
    Kind::HttpRoute,
    Kind::GrpcRoute,
    Kind::TlsRoute,
    Kind::TcpRoute,
    Kind::UdpRoute,
    Kind::ListenerSet,
];

/// The scoping settings of a cluster, applied to its namespaces.
#[derive(Debug, PartialEq)]
pub(crate) struct Scoping {
    defaults: ExportDefaults,
    selectors: Vec<NamespaceSelector>,
    /// Whether a namespace is selected, if its name alone does not tell. The mesh's own namespaces always are.
    declared: BTreeMap<String, bool>,
    /// `serviceEntryVisibility`, with the labels of the declared namespaces.
    entries: Option<(EntryVisibility, BTreeMap<String, Labels>)>,
}

impl Scoping {
    pub(crate) fn new(manifests: &[Manifest], config: &MeshConfig) -> Self {
        let (defaults, selectors) = (config.export_defaults.clone(), config.discovery_selectors.clone());
        let namespaces = || {
            let all = manifests.iter().filter(|it| it.kind() == Kind::Namespace).map(Manifest::metadata);
            all.map(|it| (it.name.clone().unwrap_or_default(), it.labels.clone().unwrap_or_default()))
        };
        let entries = config.entry_visibility.clone().map(|limits| (limits, namespaces().collect_tree()));
        let mut scoping = Self { defaults, selectors, declared: BTreeMap::new(), entries };
        if scoping.selectors.is_empty() {
            return scoping;
        }
        for (name, labels) in namespaces() {
            let is_selected = scoping.matches(&name, labels);
            if is_selected != scoping.matches(&name, Labels::new()) {
                scoping.declared.insert(name, is_selected);
            }
        }
        let own = [config.root_namespace.as_str(), ROOT_NAMESPACE, SYSTEM_NAMESPACE];
        scoping.declared.extend(own.map(|name| (name.to_owned(), true)));
        scoping
    }

    /// Whether `discoverySelectors` select a namespace.
    pub(crate) fn includes(&self, namespace: &str) -> bool {
        self.selectors.is_empty()
            || self.declared.get(namespace).copied().unwrap_or_else(|| self.matches(namespace, Labels::new()))
    }

    /// Whether an object has no effect because its namespace is not selected.
    pub(crate) fn ignores(&self, manifest: &Manifest) -> bool {
        NEED_DISCOVERY.contains(&manifest.kind()) && !self.includes(manifest.namespace())
    }

    /// The namespaces that see an object of `own` with this `exportTo`.
    pub(crate) fn visibility(&self, kind: Kind, export_to: &[String], own: &Namespace) -> Visibility {
        let exported = self.exported(kind, export_to, own);
        let (Kind::ServiceEntry, Some((limits, namespaces))) = (kind, &self.entries) else { return exported };
        let mut labels = namespaces.get(own.as_str()).cloned().unwrap_or_default();
        labels.insert(NAME_LABEL.to_owned(), own.to_string());
        limits.limit(exported, own, &labels)
    }

    fn exported(&self, kind: Kind, export_to: &[String], own: &Namespace) -> Visibility {
        let export_to = match kind {
            _ if !self.includes(own.as_str()) => return Visibility::Namespaces(BTreeSet::new()),
            _ if !export_to.is_empty() => export_to,
            Kind::VirtualService => &self.defaults.virtual_services,
            Kind::DestinationRule => &self.defaults.destination_rules,
            _ => &self.defaults.services,
        };
        if export_to.is_empty() || export_to.iter().any(|name| name == "*") {
            return Visibility::Everywhere;
        }
        let named = export_to.iter().filter_map(|name| match name.as_str() {
            "." => Some(own.clone()),
            "~" => None,
            name => Namespace::new(name).ok(),
        });
        Visibility::Namespaces(named.collect_tree())
    }

    fn matches(&self, name: &str, mut labels: Labels) -> bool {
        labels.insert(NAME_LABEL.to_owned(), name.to_owned());
        self.selectors.iter().any(|selector| selector.matches(&labels))
    }
}
