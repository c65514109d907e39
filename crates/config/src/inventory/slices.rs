//! The EndpointSlices of a cluster, with an index of the services, pods and addresses that they mention.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use federation_crds::{EndpointSlice, Manifest, SERVICE_NAME_LABEL};
use imbl::{OrdMap, OrdSet};
use k8s_openapi::api::discovery::v1::Endpoint;
use mesh::CollectTree as _;
use mesh::model::changed_shared_keys;

use crate::object::namespace;

/// EndpointSlices by `<namespace>/<name>`. Clones share the maps.
#[derive(Debug, Clone, Default)]
pub struct Slices {
    /// The values are manifests because manifests are compared by address first.
    by_key: OrdMap<Arc<str>, Manifest>,
    /// Everything that a slice mentions, with the key of the slice.
    mentions: OrdSet<(Mention, Arc<str>)>,
}

/// Something that slices are looked up by.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mention {
    /// The service of the slice, as `<namespace>/<name>`.
    Service(Box<str>),
    /// The pod in the `targetRef` of an endpoint, as `<namespace>/<name>`.
    Pod(Box<str>),
    /// The address of an endpoint.
    Address(IpAddr),
}

impl Slices {
    /// Adds, replaces or removes the slice with the key `<namespace>/<name>`.
    pub fn set(&mut self, key: &str, slice: Option<&Manifest>) {
        let known = self.by_key.get_key_value(key);
        if known.map(|(_, known)| known) == slice {
            return;
        }
        let key = known.map_or_else(|| key.into(), |(key, _)| Arc::clone(key));
        let replaced = match slice {
            Some(slice) => self.by_key.insert(Arc::clone(&key), slice.clone()),
            None => self.by_key.remove(&key),
        };
        let [before, after] = [replaced.as_ref(), slice].map(|it| it.and_then(as_slice).map(mentions_of));
        let before = before.unwrap_or_default();
        let after = after.unwrap_or_default();
        for mention in before.difference(&after) {
            self.mentions.remove(&(mention.clone(), Arc::clone(&key)));
        }
        for mention in after.difference(&before) {
            self.mentions.insert((mention.clone(), Arc::clone(&key)));
        }
    }

    /// Exactly these slices. Of two slices with the same name, the first one counts.
    pub(super) fn followed_by(&self, slices: Vec<Manifest>) -> Self {
        let key = |slice: &Manifest| {
            format!("{}/{}", namespace(slice.metadata()), slice.metadata().name.as_deref().unwrap_or_default())
        };
        let mut wanted = BTreeMap::new();
        for slice in slices {
            wanted.entry(key(&slice)).or_insert(slice);
        }
        let mut next = self.clone();
        for key in self.by_key.keys().filter(|key| !wanted.contains_key(&***key)) {
            next.set(key, None);
        }
        for (key, slice) in &wanted {
            next.set(key, Some(slice));
        }
        next
    }

    /// All slices, in the order of their keys.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Manifest> {
        self.by_key.values()
    }

    /// The old and the new version of each slice that differs from `before`.
    pub(crate) fn changed_since<'a>(&'a self, before: &'a Self) -> impl Iterator<Item = &'a EndpointSlice> {
        let keys = changed_shared_keys(&before.by_key, &self.by_key).into_iter();
        keys.flat_map(move |key| before.by_key.get(key).into_iter().chain(self.by_key.get(key))).filter_map(as_slice)
    }

    /// The slices that mention any of these, each once.
    pub(crate) fn mentioning(&self, mentions: impl IntoIterator<Item = Mention>) -> Vec<&Manifest> {
        let mut keys = BTreeSet::new();
        let lowest = Arc::<str>::from("");
        for mention in mentions {
            let from = self.mentions.range((mention.clone(), Arc::clone(&lowest))..);
            keys.extend(from.take_while(|(other, _)| *other == mention).map(|(_, key)| key));
        }
        keys.into_iter().filter_map(|key| self.by_key.get(key)).collect()
    }
}

/// The index follows from the slices.
impl PartialEq for Slices {
    fn eq(&self, other: &Self) -> bool {
        self.by_key == other.by_key
    }
}

impl Mention {
    pub(crate) fn service((namespace, name): (&str, &str)) -> Self {
        Self::Service(format!("{namespace}/{name}").into())
    }

    pub(crate) fn pod((namespace, name): (&str, &str)) -> Self {
        Self::Pod(format!("{namespace}/{name}").into())
    }
}

pub(crate) fn as_slice(manifest: &Manifest) -> Option<&EndpointSlice> {
    match manifest {
        Manifest::EndpointSlice(slice) => Some(slice),
        _ => None,
    }
}

/// Namespace and name of a slice's service. The name is empty if the slice has no label for it.
pub(crate) fn service_of(slice: &EndpointSlice) -> (&str, &str) {
    let name = slice.metadata.labels.as_ref().and_then(|labels| labels.get(SERVICE_NAME_LABEL));
    (namespace(&slice.metadata), name.map_or("", String::as_str))
}

/// The name in an endpoint's `targetRef`, if that is a pod of the slice's namespace.
pub(crate) fn named_pod<'a>(endpoint: &'a Endpoint, namespace: &str) -> Option<&'a str> {
    let target = endpoint.target_ref.as_ref()?;
    let own = target.namespace.as_deref().is_none_or(|other| other == namespace);
    target.name.as_deref().filter(|_| own && target.kind.as_deref() == Some("Pod"))
}

/// The address that proxies use of an endpoint.
pub(crate) fn address_of(endpoint: &Endpoint) -> Option<IpAddr> {
    endpoint.addresses.first()?.parse().ok()
}

fn mentions_of(slice: &EndpointSlice) -> BTreeSet<Mention> {
    let namespace = namespace(&slice.metadata);
    let endpoints = || slice.endpoints.iter().flatten();
    let pods = endpoints().filter_map(|endpoint| Some(Mention::pod((namespace, named_pod(endpoint, namespace)?))));
    let addresses = endpoints().filter_map(address_of).map(Mention::Address);
    pods.chain(addresses).chain([Mention::service(service_of(slice))]).collect_tree()
}
