//! Object to Secret. A Secret goes only to proxies of its own namespace, unless a ReferenceGrant gives it to a Gateway.

use std::collections::BTreeSet;

use federation_crds::{
    ConfigMap, Credential, Kind, Manifest, ManifestKey, Secret, credentials, is_secret_name, secret_name,
};
use mesh::CollectTree as _;
use mesh::model::{SYSTEM_NAMESPACE, changed_shared_keys};

use super::gateway_api::{CA_SUFFIX, GatewayApi};
use super::gateways::Gateways;
use super::scoping::Scoping;
use super::store::Store;
use crate::gateway_status::Proxies;
use crate::inventory::{Inventory, Pod, SharedInventory, Unread};
use crate::mesh_config::{MeshConfig, ROOT_NAMESPACE};
use crate::object::namespace_of_key;

/// The Secrets with the cluster's CA. No object may name them. The agent's other Secrets are recognized by their labels.
const OF_THE_CA: [&str; 2] = ["ca", "cacerts"];

/// Secrets, and ConfigMaps with root certificates.
pub type WantedSecrets = BTreeSet<ManifestKey>;

/// The Secrets of a cluster.
pub(crate) struct Secrets<'a> {
    pub(crate) store: &'a Store,
}

/// What a name leads to.
pub(crate) struct ResolvedSecret<'a> {
    /// `<namespace>/<name>`; if there is no such Secret, where it is expected.
    pub(crate) key: String,
    pub(crate) secret: Option<&'a Secret>,
    /// Set if it is unknown whether the Secret exists.
    pub(crate) unread: Option<UnreadObject<'a>>,
}

/// A Secret or ConfigMap that may exist.
#[derive(Clone, Copy)]
pub(crate) struct UnreadObject<'a> {
    key: &'a ManifestKey,
    pub(crate) why: Unread,
}

impl UnreadObject<'_> {
    pub(crate) fn message(self) -> String {
        match self.why {
            Unread::Forbidden => format!("the agent is forbidden to read {}", self.key),
            Unread::Pending => format!("the agent has not read {} yet", self.key),
        }
    }

    pub(crate) fn hint(self) -> String {
        if self.why == Unread::Pending {
            return "if this lasts, see the agent's log".to_owned();
        }
        how_to_grant(self.key)
    }
}

/// The hint that lets the agent read an object. The command is safe to paste, because [`wanted`] has only valid names.
pub fn how_to_grant(ManifestKey { kind, namespace, name }: &ManifestKey) -> String {
    let plural = kind.descriptor().plural;
    let role = format!("isthmus-{plural}-{name}");
    format!(
        "run `kubectl -n {namespace} create role {role} --verb get --resource {plural} --resource-name {name} && \
         kubectl -n {namespace} create rolebinding {role} --role {role} --serviceaccount {SYSTEM_NAMESPACE}:agent`"
    )
}

/// The Secrets and ConfigMaps that the objects of a cluster name, whether they exist or not. No others need to be read, and each
/// name is one that a Secret can have.
pub fn wanted(inventory: &Inventory) -> WantedSecrets {
    let config = MeshConfig::read(&inventory.manifests, &mut Vec::new());
    let scoping = Scoping::new(&inventory.manifests, &config);
    let manifests: Vec<&Manifest> = inventory.manifests.iter().filter(|it| !scoping.ignores(it)).collect();
    // Which pods run such a Gateway does not decide where its Secrets are.
    let api = GatewayApi::resolve(&manifests, &config, &|_| Ok((Proxies::Managed, Vec::new())));
    let MeshConfig { root_namespace: root, federation, .. } = config;
    let pods = inventory.pods.iter().filter(|(_, pod)| may_run_gateways(pod));
    let gateways = Gateways::resolve(&manifests, &api, pods.map(|(key, pod)| (key, &*pod.labels)), &root);
    let mut wanted = WantedSecrets::new();
    let mut add = |namespace: &str, name: String| {
        let is_of_the_ca = namespace == SYSTEM_NAMESPACE && OF_THE_CA.contains(&name.as_str());
        if is_secret_name(&name) && !is_of_the_ca {
            wanted.insert(ManifestKey { kind: Kind::Secret, namespace: namespace.to_owned(), name });
        }
    };
    federation.endpoint.and_then(|endpoint| endpoint.credential_name).into_iter().for_each(|name| add(&root, name));
    let (secrets, config_maps): (Vec<_>, Vec<_>) = api.material().into_iter().partition(|key| key.kind == Kind::Secret);
    secrets.into_iter().for_each(|key| add(&key.namespace, key.name));
    for object in manifests {
        for Credential { name, is_key_pair, .. } in credentials(object) {
            for namespace in places(object, &gateways, &root) {
                add(namespace, name.to_owned());
                if is_key_pair && matches!(object, Manifest::Gateway(_)) {
                    add(namespace, format!("{name}{CA_SUFFIX}"));
                }
            }
        }
    }
    // MeshConfig is always read.
    let is_other =
        |key: &ManifestKey| is_secret_name(&key.name) && [&key.namespace, &key.name] != [ROOT_NAMESPACE, "istio"];
    wanted.extend(config_maps.into_iter().filter(is_other));
    wanted
}

/// Whether other roots are trusted if this object does not exist, so that its absence must be certain.
pub fn has_fallback(key: &ManifestKey) -> bool {
    key.name.ends_with(CA_SUFFIX)
}

/// Whether [`wanted`] can differ between two versions. It reads only what differs.
pub fn may_want_others(before: &SharedInventory, after: &SharedInventory) -> bool {
    let pods = changed_shared_keys(&before.pods, &after.pods).into_iter();
    let mut versions = pods.flat_map(|key| before.pods.get(key).into_iter().chain(after.pods.get(key)));
    let keys = after.manifests.changed_since(&before.manifests).into_iter();
    let mut objects = keys.flat_map(|key| before.manifests.get(key).into_iter().chain(after.manifests.get(key)));
    before.manifests.mesh_config() != after.manifests.mesh_config()
        || objects.any(|it| GatewayApi::KINDS.contains(&it.kind()) || !credentials(it).is_empty())
        || versions.any(may_run_gateways)
}

fn may_run_gateways(pod: &Pod) -> bool {
    pod.meshed && !pod.has_sidecar
}

/// The namespaces in which the Secrets of an object are looked for. For a Gateway these are the namespaces of its pods.
pub(crate) fn places<'a>(object: &'a Manifest, gateways: &'a Gateways, root: &'a str) -> BTreeSet<&'a str> {
    let ManifestKey { kind, namespace, name } = object.key();
    if kind != Kind::Gateway {
        return [object.namespace(), root].into();
    }
    let pods = gateways.get(&format!("{namespace}/{name}")).into_iter().flat_map(|it| &it.pods);
    pods.map(|pod| namespace_of_key(pod)).collect_tree()
}

impl<'a> Secrets<'a> {
    pub(crate) fn config_map(&self, key: &ManifestKey) -> Option<&'a ConfigMap> {
        if let Manifest::ConfigMap(map) = self.store.object(key)? { Some(map) } else { None }
    }

    /// A Secret of one namespace. That of a Gateway is in the namespace of the pod that runs the Gateway.
    pub(crate) fn get(&self, namespace: &str, written: &str) -> ResolvedSecret<'a> {
        self.named(namespace, secret_name(written))
    }

    /// A Secret by its exact name.
    pub(crate) fn named(&self, namespace: &str, name: &str) -> ResolvedSecret<'a> {
        let key = format!("{namespace}/{name}");
        let object = crate::object::key(Kind::Secret, namespace, name);
        let secret =
            if let Some(Manifest::Secret(secret)) = self.store.object(&object) { Some(&**secret) } else { None };
        ResolvedSecret { secret, key, unread: self.unread(&object).filter(|_| secret.is_none()) }
    }

    pub(crate) fn unread(&self, key: &ManifestKey) -> Option<UnreadObject<'a>> {
        self.store.unread(key).map(|(key, why)| UnreadObject { key, why: *why })
    }

    /// The Secret of a DestinationRule: in the rule's namespace, else in the root namespace, where gateways run.
    pub(crate) fn of_rule(&self, namespace: &str, written: &str) -> ResolvedSecret<'a> {
        let own = self.get(namespace, written);
        let of_root = self.get(&self.store.mesh_config.root_namespace, written);
        if own.secret.is_none() && of_root.secret.is_some() { of_root } else { own }
    }
}
