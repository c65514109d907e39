//! The references of the Gateway API: Gateway to class and pods, route to Gateway, and what ReferenceGrants allow.
//!
//! A Gateway runs only on pods of its own namespace, because they get its Secrets. Every other reference crosses a
//! namespace only if the other side allows it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::gateway_api::{
    AllowedNamespaces, ApiGateway, GROUP, GatewayClass, ListenerSet, ParentReference, Reference, ReferenceGrantSpec,
};
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::CollectTree as _;
use mesh::model::{Labels, Origin};

use super::hosts::cluster_service;
use super::scoping::NAME_LABEL;
use super::stage::Stage;
use super::store::Store;
use crate::gateway_status::Proxies;
use crate::mesh_config::{MeshConfig, NamespaceSelector};
use crate::object::{self, has_labels, namespace_of_key};

/// The controller of our GatewayClasses.
pub const CONTROLLER: &str = "isthmus.dev/gateway-controller";
/// Our GatewayClass, which needs no object.
pub const CLASS: &str = "isthmus";
/// Istio's controller, whose classes are served if MeshConfig says so.
pub const ISTIO_CONTROLLER: &str = "istio.io/gateway-controller";
/// Istio's GatewayClass.
pub const ISTIO_CLASS: &str = "istio";
/// The label of the pods that run a Gateway of their namespace.
pub const GATEWAY_NAME_LABEL: &str = "gateway.networking.k8s.io/gateway-name";

/// The kinds that can hold root certificates.
pub(crate) const ROOT_KINDS: [Kind; 2] = [Kind::ConfigMap, Kind::Secret];

/// The objects of the Gateway API that concern this mesh.
#[derive(Default, PartialEq)]
pub(crate) struct GatewayApi {
    /// The GatewayClass objects of all controllers, by name.
    pub(crate) classes: BTreeMap<String, Arc<GatewayClass>>,
    serves_istio: bool,
    /// The Gateways of our classes, oldest first.
    pub(crate) gateways: Vec<ServedGateway>,
    /// The Gateways of all controllers.
    pub(crate) all_gateways: BTreeSet<ManifestKey>,
    /// The ListenerSets that name one of our Gateways, oldest first.
    pub(crate) listener_sets: Vec<ServedListenerSet>,
    /// The BackendTLSPolicies, oldest first.
    pub(crate) backend_policies: Vec<Manifest>,
    /// By namespace.
    grants: BTreeMap<String, Vec<ReferenceGrantSpec>>,
    namespace_labels: BTreeMap<String, Labels>,
}

/// A Gateway of one of our classes.
#[derive(PartialEq)]
pub(crate) struct ServedGateway {
    pub(crate) manifest: Manifest,
    pub(crate) gateway: Arc<ApiGateway>,
    /// `<namespace>/<name>`.
    pub(crate) name: String,
    pub(crate) controller: &'static str,
    pub(crate) proxies: Proxies,
    /// The labels of its pods, any set of them.
    selectors: Vec<Labels>,
}

/// A ListenerSet that names one of our Gateways.
#[derive(PartialEq)]
pub(crate) struct ServedListenerSet {
    pub(crate) manifest: Manifest,
    pub(crate) set: Arc<ListenerSet>,
    /// An index into [`GatewayApi::gateways`].
    pub(crate) gateway: usize,
    /// Whether the Gateway's `allowedListeners` include it.
    pub(crate) is_allowed: bool,
}

impl ServedGateway {
    /// Whether it runs on the pod `<namespace>/<name>`, provided that the pod has no sidecar.
    pub(crate) fn runs_on(&self, pod: &str, labels: &Labels) -> bool {
        namespace_of_key(pod) == self.manifest.namespace() && self.selectors.iter().any(|it| has_labels(labels, it))
    }
}

/// The proxies of a Gateway and the selectors of their pods, or why it can have none.
type FoundProxies = Result<(Proxies, Vec<Labels>), String>;

impl GatewayApi {
    /// The kinds that it is resolved from.
    pub(super) const KINDS: [Kind; 6] = [
        Kind::GatewayClass,
        Kind::ApiGateway,
        Kind::ListenerSet,
        Kind::ReferenceGrant,
        Kind::BackendTlsPolicy,
        Kind::Namespace,
    ];

    pub(crate) fn of(store: &Store) -> Arc<Self> {
        store.memo(Stage::Names, &(), |store, ()| {
            Self::resolve(&store.objects(&Self::KINDS), &store.mesh_config, &|gateway| proxies_of(gateway, store))
        })
    }

    pub(super) fn resolve(
        manifests: &[&Manifest],
        config: &MeshConfig,
        proxies: &dyn Fn(&ApiGateway) -> FoundProxies,
    ) -> Self {
        let mut api = Self { serves_istio: config.serves_istio_class, ..Self::default() };
        for manifest in manifests.iter().copied() {
            let ManifestKey { namespace, name, .. } = manifest.key();
            match manifest {
                Manifest::GatewayClass(class) => drop(api.classes.insert(name, Arc::clone(class))),
                Manifest::ReferenceGrant(grant) => api.grants.entry(namespace).or_default().push(grant.spec.clone()),
                Manifest::BackendTlsPolicy(_) => api.backend_policies.push(manifest.clone()),
                Manifest::Namespace(it) => api.namespace_labels.extend(it.metadata.labels.clone().map(|it| (name, it))),
                _ => {}
            }
        }
        for &manifest in manifests {
            let Manifest::ApiGateway(gateway) = manifest.clone() else { continue };
            api.all_gateways.insert(manifest.key());
            let Some(controller) = api.controller_of(&gateway.spec.gateway_class_name) else { continue };
            let (proxies, selectors) = proxies(&gateway).unwrap_or_else(|why| (Proxies::Unusable(why), Vec::new()));
            let name = format!("{}/{}", manifest.namespace(), gateway.metadata.name.as_deref().unwrap_or_default());
            api.gateways.push(ServedGateway {
                manifest: manifest.clone(),
                gateway,
                name,
                controller,
                proxies,
                selectors,
            });
        }
        api.gateways.sort_by(|a, b| object::by_age(&a.manifest, &b.manifest));
        api.backend_policies.sort_by(object::by_age);
        api.listener_sets = api.served_listener_sets(manifests);
        api
    }

    fn served_listener_sets(&self, manifests: &[&Manifest]) -> Vec<ServedListenerSet> {
        let by_key: BTreeMap<ManifestKey, _> =
            self.gateways.iter().enumerate().map(|(index, it)| (it.manifest.key(), (index, it))).collect_tree();
        let served = |manifest: &Manifest| {
            let Manifest::ListenerSet(set) = manifest else { return None };
            let (gateway, parent) = *by_key.get(&parent_key(manifest, &set.spec.parent_ref)?)?;
            let allowed = parent.gateway.spec.allowed_listeners.as_ref().and_then(|it| it.namespaces.as_ref());
            let is_allowed = allowed.is_some_and(|it| it.from.is_some())
                && self.allows(allowed, parent.manifest.namespace(), manifest.namespace());
            Some(ServedListenerSet { manifest: manifest.clone(), set: Arc::clone(set), gateway, is_allowed })
        };
        let mut sets: Vec<_> = manifests.iter().copied().filter_map(served).collect();
        sets.sort_by(|a, b| api_age(&a.manifest).cmp(&api_age(&b.manifest)));
        sets
    }

    /// The controller of a class, if the class is ours.
    pub(crate) fn controller_of(&self, class: &str) -> Option<&'static str> {
        let ours =
            [(CLASS, CONTROLLER)].into_iter().chain(self.serves_istio.then_some((ISTIO_CLASS, ISTIO_CONTROLLER)));
        let declared = self.classes.get(class).map(|it| it.spec.controller_name.as_str());
        let mut matching = ours.filter(|(name, controller)| declared.map_or(*name == class, |it| it == *controller));
        matching.next().map(|(_, controller)| controller)
    }

    /// Whether an object may refer to the object `to`, which is a group, a kind, a namespace and a name.
    pub(crate) fn may_refer(&self, from: &Manifest, [group, kind, namespace, name]: [&str; 4]) -> bool {
        let referrer = [GROUP, from.kind().as_str(), from.namespace()];
        let allows = |grant: &ReferenceGrantSpec| {
            grant.from.iter().any(|it| [&it.group, &it.kind, &it.namespace] == referrer)
                && grant
                    .to
                    .iter()
                    .any(|it| [&it.group, &it.kind] == [group, kind] && it.name.as_ref().is_none_or(|it| it == name))
        };
        namespace == from.namespace() || self.grants.get(namespace).is_some_and(|grants| grants.iter().any(allows))
    }

    /// Whether an object in `own` accepts the routes or ListenerSets of a namespace. An invalid setting accepts none.
    pub(crate) fn allows(&self, allowed: Option<&AllowedNamespaces>, own: &str, namespace: &str) -> bool {
        match allowed.and_then(|it| it.from.as_deref()).unwrap_or("Same") {
            "Same" => own == namespace,
            "All" => true,
            "Selector" => allowed.and_then(|it| NamespaceSelector::of(it.selector.as_ref()?)).is_some_and(|selector| {
                let mut labels = self.namespace_labels.get(namespace).cloned().unwrap_or_default();
                labels.insert(NAME_LABEL.to_owned(), namespace.to_owned());
                selector.matches(&labels)
            }),
            _ => false,
        }
    }

    /// Whether the listener of a Gateway or ListenerSet accepts the routes of a namespace.
    pub(crate) fn listener_allows(&self, listener: &Origin, namespace: &str) -> bool {
        let key = object::key_of(&listener.object);
        let of_sets = self.listener_sets.iter().map(|it| (&it.manifest, &it.set.spec.listeners));
        let mut all = self.gateways.iter().map(|it| (&it.manifest, &it.gateway.spec.listeners)).chain(of_sets);
        let Some((owner, specs)) = all.find(|(owner, _)| key == Some(owner.key())) else { return false };
        specs.iter().filter(|it| listener.name.as_ref() == Some(&it.name)).any(|it| {
            let allowed = it.allowed_routes.as_ref().and_then(|allowed| allowed.namespaces.as_ref());
            self.allows(allowed, owner.namespace(), namespace)
        })
    }

    /// The object that a reference leads to, if it has one of the kinds and may be referred to. The default is the first.
    pub(crate) fn follow(
        &self,
        from: &Manifest,
        to: &Reference,
        kinds: &[Kind],
    ) -> Result<ManifestKey, ReferenceError> {
        let is_named = |kind: &Kind| to.group.is_empty() && to.kind.as_ref().is_none_or(|it| it == kind.as_str());
        let kind = kinds.iter().copied().find(is_named).ok_or(ReferenceError::WrongKind)?;
        let namespace = to.namespace.as_deref().unwrap_or_else(|| from.namespace());
        let key = ManifestKey { kind, namespace: namespace.to_owned(), name: to.name.clone() };
        match self.may_refer(from, ["", kind.as_str(), namespace, &to.name]) {
            true => Ok(key),
            false => Err(ReferenceError::NotGranted(key)),
        }
    }

    /// The Secrets and ConfigMaps that our Gateways may have.
    pub(super) fn material(&self) -> BTreeSet<ManifestKey> {
        let mut key_pairs = Vec::new();
        let mut roots = Vec::new();
        let mut separate = Vec::new();
        let of_sets =
            self.listener_sets.iter().filter(|it| it.is_allowed).map(|it| (&it.manifest, &it.set.spec.listeners));
        for (owner, listeners) in
            self.gateways.iter().map(|it| (&it.manifest, &it.gateway.spec.listeners)).chain(of_sets)
        {
            let named = listeners.iter().flat_map(|it| &it.tls).flat_map(|tls| &tls.certificate_refs);
            key_pairs.extend(named.map(|to| (owner, to)));
            let with_mode =
                listeners.iter().flat_map(|it| &it.tls).filter(|it| it.options.contains_key(TERMINATE_MODE));
            let first = with_mode.filter_map(|tls| tls.certificate_refs.first());
            separate.extend(first.map(|to| self.follow(owner, &separate_roots(to), &[Kind::Secret])));
        }
        for ServedGateway { manifest, gateway, .. } in &self.gateways {
            let Some(tls) = &gateway.spec.tls else { continue };
            key_pairs.extend(tls.backend.iter().flat_map(|it| &it.client_certificate_ref).map(|to| (manifest, to)));
            let settings = tls.frontend.iter().flat_map(|it| it.per_port.iter().map(|it| &it.tls).chain([&it.default]));
            let named = settings.flat_map(|it| &it.validation).flat_map(|it| &it.ca_certificate_refs);
            roots.extend(named.map(|to| (manifest, to)));
        }
        for manifest in self.backend_policies.iter().filter(|_| !self.gateways.is_empty()) {
            let Manifest::BackendTlsPolicy(policy) = manifest else { continue };
            roots.extend(policy.spec.validation.iter().flat_map(|it| &it.ca_certificate_refs).map(|to| (manifest, to)));
        }
        let key_pairs = key_pairs.into_iter().map(|(from, to)| self.follow(from, to, &[Kind::Secret])).chain(separate);
        key_pairs.chain(roots.into_iter().map(|(from, to)| self.follow(from, to, &ROOT_KINDS))).flatten().collect_tree()
    }
}

/// Istio's annotation of a Gateway with the type of its Service.
pub const SERVICE_TYPE_ANNOTATION: &str = "networking.istio.io/service-type";
/// Istio's option of a listener that says how clients are authenticated.
pub(crate) const TERMINATE_MODE: &str = "gateway.istio.io/tls-terminate-mode";
/// Istio's suffix of a credential's name for the Secret with the roots for client certificates.
pub(crate) const CA_SUFFIX: &str = "-cacert";

/// The Secret in which Istio first looks for the roots that go with a certificate.
pub(crate) fn separate_roots(certificate: &Reference) -> Reference {
    Reference { name: format!("{}{CA_SUFFIX}", certificate.name), ..certificate.clone() }
}

/// Why a reference leads to no object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ReferenceError {
    WrongKind,
    NotGranted(ManifestKey),
}

/// The object that a parent reference names, if Isthmus knows its kind.
pub(crate) fn parent_key(from: &Manifest, parent: &ParentReference) -> Option<ManifestKey> {
    let group = parent.group.as_deref().unwrap_or(GROUP);
    // GEP-1294 has this spelling of the empty group.
    let kind = Kind::find(if group == "core" { "" } else { group }, parent.kind.as_deref().unwrap_or("Gateway"))?;
    let namespace = parent.namespace.as_deref().unwrap_or_else(|| from.namespace());
    Some(ManifestKey { kind, namespace: namespace.to_owned(), name: parent.name.clone() })
}

/// The sort key of the Gateway API: oldest first, then by namespace and name.
pub(crate) fn api_age(manifest: &Manifest) -> (i64, &str, &str, Kind) {
    let (created, name, namespace) = object::age(manifest.metadata());
    (created, namespace, name, manifest.kind())
}

/// Pods are selected by labels, not by endpoints, so that a pod keeps its listeners while it starts and ends.
fn proxies_of(gateway: &ApiGateway, store: &Store) -> FoundProxies {
    let domain = store.cluster_domain.as_deref();
    let (own, addresses) = (object::namespace(&gateway.metadata), &gateway.spec.addresses);
    if !addresses.iter().any(|address| address.kind.as_deref() == Some("Hostname")) {
        let label = (GATEWAY_NAME_LABEL.to_owned(), gateway.metadata.name.clone().unwrap_or_default());
        return Ok((Proxies::Managed, vec![[label].into()]));
    }
    let (mut services, mut selectors) = (Vec::new(), Vec::new());
    for address in addresses {
        let host = address.value.as_deref().filter(|_| address.kind.as_deref() == Some("Hostname"));
        let host = host.ok_or("an address of type Hostname cannot be combined with others, and needs a value")?;
        let full = if host.contains('.') { host.to_owned() } else { format!("{host}.{own}.svc.cluster.local") };
        let name =
            cluster_service(&mesh::model::canonical_host(&full, domain)).filter(|it| it.namespace().as_str() == own);
        let name =
            name.ok_or_else(|| format!("{host} is not the name of a Service in the Gateway's namespace {own}"))?;
        let selector = store.service_object(&name).and_then(|it| it.spec.as_ref()?.selector.clone());
        let selector = selector.filter(|labels| !labels.is_empty());
        selectors.push(selector.ok_or_else(|| format!("Service {name} does not exist or has no selector"))?);
        services.push(name);
    }
    Ok((Proxies::Existing(services), selectors))
}
