//! What the API server has: a mirror that watches fill, and that answers of writes bring up to date.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use imbl::OrdMap;
use k8s_openapi::api::core::v1::Namespace;
use kube::ResourceExt as _;
use kube::api::{DynamicObject, PartialObjectMeta};
use kube::runtime::watcher::Event;
use mesh::model::ServiceName;
use serde_json::Value;

use super::objects::{FIELD_MANAGER, Part, PartKey, SERVICE_NAME, derived_name, failover_prefix, is_ours};

/// The clusterset addresses of services.
pub(crate) type ClustersetAddresses = OrdMap<ServiceName, Vec<IpAddr>>;

/// The objects of one watch.
#[derive(Debug, Clone, PartialEq)]
struct Mirror<T> {
    objects: BTreeMap<(String, String), T>,
    /// What a new list contains so far.
    listing: BTreeMap<(String, String), T>,
    complete: bool,
}

impl<T> Default for Mirror<T> {
    fn default() -> Self {
        Self { objects: BTreeMap::new(), listing: BTreeMap::new(), complete: false }
    }
}

impl<T> Mirror<T> {
    /// Applies an event of a watch; `read` gives an object's namespace, name and what is kept of it.
    fn handle_event<K>(&mut self, event: Event<K>, read: impl Fn(K) -> (String, String, T)) {
        let entry = |object| {
            let (namespace, name, kept) = read(object);
            ((namespace, name), kept)
        };
        match event {
            Event::Init => self.listing.clear(),
            Event::InitApply(object) => self.listing.extend([entry(object)]),
            Event::InitDone => {
                self.objects = std::mem::take(&mut self.listing);
                self.complete = true;
            }
            Event::Apply(object) => self.objects.extend([entry(object)]),
            Event::Delete(object) => drop(self.objects.remove(&entry(object).0)),
        }
    }
}

impl<T: Clone> Mirror<T> {
    /// Copies the objects of a namespace from a name on, for as long as their names match.
    fn copy_to(&self, part: &mut Self, namespace: &str, first: &str, matches: impl Fn(&str) -> bool) {
        let following = self.objects.range((namespace.to_owned(), first.to_owned())..);
        let found = following.take_while(|((other, name), _)| other == namespace && matches(name));
        part.objects.extend(found.map(|(at, object)| (at.clone(), object.clone())));
    }
}

/// All that is known of the API server. Empty and incomplete before the first lists.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Observed {
    /// Whether each namespace takes new objects.
    namespaces: Mirror<bool>,
    /// Every ServiceImport, also those of others.
    imports: Mirror<Value>,
    /// Derived Services.
    services: Mirror<Value>,
    /// The EndpointSlices of the derived Services, and the failover slices.
    slices: Mirror<Value>,
    /// The cluster IPs of the derived Services.
    addresses: ClustersetAddresses,
}

impl Observed {
    /// Whether everything was listed at least once.
    pub(crate) fn is_complete(&self) -> bool {
        self.namespaces.complete && self.imports.complete && self.services.complete && self.slices.complete
    }

    /// Applies an event of the watch on the objects of a part.
    pub(crate) fn handle_event(&mut self, part: Part, event: Event<DynamicObject>) {
        match event {
            Event::Apply(object) => self.handle_written(&key_of(part, &object), Some(object)),
            Event::Delete(object) => self.handle_written(&key_of(part, &object), None),
            Event::InitDone if part == Part::Service => {
                self.services.handle_event(event, read_object);
                self.addresses = self.services.objects.iter().filter_map(|(at, it)| addresses_of(at, it)).collect();
            }
            Event::Init | Event::InitApply(_) | Event::InitDone => {
                self.mirror_mut(part).handle_event(event, read_object)
            }
        }
    }

    /// Applies an event of the watch on namespaces.
    pub(crate) fn handle_namespace(&mut self, event: Event<PartialObjectMeta<Namespace>>) {
        self.namespaces.handle_event(event, |namespace| {
            let metadata = namespace.metadata;
            (String::new(), metadata.name.unwrap_or_default(), metadata.deletion_timestamp.is_none())
        });
    }

    /// Applies the answer to a write: `None` if the object is gone.
    pub(crate) fn handle_written(&mut self, key: &PartKey, object: Option<DynamicObject>) {
        let at = (key.namespace.clone(), key.name.clone());
        let objects = &mut self.mirror_mut(key.part).objects;
        let before = match object {
            Some(object) => objects.insert(at.clone(), read_object(object).2),
            None => objects.remove(&at),
        };

        if key.part == Part::Service {
            let old = before.and_then(|it| addresses_of(&at, &it));
            let new = self.services.objects.get(&at).and_then(|it| addresses_of(&at, it));
            if old != new {
                old.iter().for_each(|(service, _)| drop(self.addresses.remove(service)));
                self.addresses.extend(new);
            }
        }
    }

    /// The objects that belong to some services, and their namespaces.
    pub(crate) fn of_services(&self, services: &BTreeSet<ServiceName>) -> Self {
        let mut part = Self::default();
        for service in services {
            let namespace = service.namespace().as_str();
            let derived = derived_name(service);
            self.namespaces.copy_to(&mut part.namespaces, "", namespace, |name| name == namespace);
            self.imports.copy_to(&mut part.imports, namespace, service.name(), |name| name == service.name());
            self.services.copy_to(&mut part.services, namespace, &derived, |name| name.starts_with(&derived));
            for prefix in [derived, failover_prefix(service)] {
                self.slices.copy_to(&mut part.slices, namespace, &prefix, |name| name.starts_with(&prefix));
            }
        }
        part
    }

    /// Whether a namespace exists and is not being deleted.
    pub(crate) fn takes_objects(&self, namespace: &str) -> bool {
        self.namespaces.objects.get(&(String::new(), namespace.to_owned())).copied().unwrap_or(false)
    }

    /// The object that contains what a key names.
    pub(crate) fn get(&self, key: &PartKey) -> Option<&Value> {
        self.mirror(key.part).objects.get(&(key.namespace.clone(), key.name.clone()))
    }

    /// The objects that the agent made.
    pub(crate) fn ours(&self) -> impl Iterator<Item = (PartKey, &Value)> {
        let all = [Part::Import, Part::Service, Part::EndpointSlice].into_iter();
        let all = all.flat_map(|part| self.mirror(part).objects.iter().map(move |(at, object)| (part, at, object)));
        let ours = all.filter(|(_, _, object)| is_ours(object));
        ours.map(|(part, (namespace, name), object)| (PartKey::new(part, namespace, name), object))
    }

    /// The clusterset addresses: the cluster IPs of the derived Services. `None` before they were listed.
    pub(crate) fn addresses(&self) -> Option<ClustersetAddresses> {
        self.services.complete.then(|| self.addresses.clone())
    }

    fn mirror(&self, part: Part) -> &Mirror<Value> {
        match part {
            Part::Import | Part::ImportStatus => &self.imports,
            Part::Service => &self.services,
            Part::EndpointSlice => &self.slices,
        }
    }

    fn mirror_mut(&mut self, part: Part) -> &mut Mirror<Value> {
        match part {
            Part::Import | Part::ImportStatus => &mut self.imports,
            Part::Service => &mut self.services,
            Part::EndpointSlice => &mut self.slices,
        }
    }
}

/// The key of an object of a part.
pub(super) fn key_of(part: Part, object: &DynamicObject) -> PartKey {
    PartKey::new(part, &object.namespace().unwrap_or_default(), &object.name_any())
}

/// The service that a derived Service stands for, and its addresses. A copy under another name stands for none.
fn addresses_of((namespace, name): &(String, String), object: &Value) -> Option<(ServiceName, Vec<IpAddr>)> {
    let service = format!("{namespace}/{}", object["metadata"]["labels"][SERVICE_NAME].as_str()?).parse().ok()?;
    let addresses = cluster_ips(object);
    (!addresses.is_empty() && *name == derived_name(&service)).then_some((service, addresses))
}

/// The addresses of a Service, in the order in which the API server has them.
pub(crate) fn cluster_ips(service: &Value) -> Vec<IpAddr> {
    let addresses = service["spec"]["clusterIPs"].as_array().into_iter().flatten();
    addresses.filter_map(|address| address.as_str()?.parse().ok()).collect()
}

/// Whether an object is on its way out.
pub(crate) fn is_terminating(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

fn read_object(mut object: DynamicObject) -> (String, String, Value) {
    // Only the agent's own fields are compared; those of others may be long.
    if let Some(entries) = &mut object.metadata.managed_fields {
        entries.retain(|entry| entry.manager.as_deref() == Some(FIELD_MANAGER));
    }
    let (namespace, name) = (object.metadata.namespace.clone(), object.metadata.name.clone());
    let value = serde_json::to_value(object).unwrap_or_default();
    (namespace.unwrap_or_default(), name.unwrap_or_default(), value)
}
