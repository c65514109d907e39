//! What the Kubernetes source hands over.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::SystemTime;

use admin_api::agent::FileStatus;
use config::{Configuration, LostObject, Outline, SharedInventory};
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::CollectTree as _;
use mesh::model::ObjectRef;

use super::gateways::gateways;
use super::observed::{Content, Observed, Refusal, Watched};
use super::pods::PodRecord;
use super::target::{Watch, is_of_gateway_api};
use crate::config::GatewayConfig;
use crate::source::PodContact;

const SLICES: Watch = Watch::Manifests(Kind::EndpointSlice);

/// The cluster as the API server describes it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Objects {
    /// What is in effect. `None` until every kind was listed once: half a configuration lets in what the other half
    /// forbids. The same `Arc` as before if nothing in it changed.
    pub(crate) inventory: Option<Arc<SharedInventory>>,
    /// The east-west gateways.
    pub(crate) gateways: Vec<GatewayConfig>,
    /// Each kind with the number of its objects, and each object that is rejected, in the form of `/debug/source`.
    pub(crate) status: Vec<FileStatus>,
    /// The reason for each rejected object outside the Gateway API. An earlier version of the object may be in effect.
    pub(crate) refused: BTreeMap<ManifestKey, String>,
    /// The kinds of the Gateway API that were listed, each with the version in which the cluster serves it.
    pub(crate) gateway_api: BTreeMap<Kind, &'static str>,
    /// The releases of the Gateway API that its CRDs are from; `None` for a CRD that does not say.
    pub(crate) gateway_api_releases: BTreeSet<Option<String>>,
    /// When the agent lost the ability to watch some or all objects. The last known state stays in effect.
    pub(crate) lost_since: Option<SystemTime>,
    /// Whether the known pods are up to date.
    pub(crate) pod_contact: PodContact,
}

/// What the compiler reads; `previous` is the last result. It reads only the objects that changed.
pub(super) fn inventory(observed: &mut Observed, previous: &SharedInventory) -> SharedInventory {
    let mut changed = observed.take_changed();
    let mut keys = changed.remove(&Watch::Pods).unwrap_or_default();
    if changed.remove(&Watch::Nodes).is_some() {
        keys.extend(pods(observed, "").map(|(key, _)| key.to_owned()));
    }
    let locality = |node: &str| match observed.content(&Watch::Nodes, node)? {
        Content::Node(locality) => Some(locality.clone()),
        _ => None,
    };
    let mut pods = previous.pods.clone();
    for key in keys {
        match observed.content(&Watch::Pods, &key) {
            Some(Content::Pod(pod)) => pods.insert(key, pod.describe(locality)),
            _ => pods.remove(&key),
        };
    }
    let mut slices = previous.slices.clone();
    for key in changed.remove(&SLICES).unwrap_or_default() {
        slices.set(&key, observed.content(&SLICES, &key).and_then(as_manifest));
    }
    let mut manifests = previous.manifests.clone();
    for (watch, keys) in changed {
        let (Watch::Manifests(kind) | Watch::Secret(ManifestKey { kind, .. })) = watch else { continue };
        for key in keys {
            let (namespace, name) = key.split_once('/').unwrap_or(("", &key));
            let object = ManifestKey { kind, namespace: namespace.to_owned(), name: name.to_owned() };
            manifests.set(&object, observed.content(&watch, &key).and_then(as_manifest));
        }
    }
    set_substitutes(observed, &mut manifests);
    let cluster_domain = crate::kubernetes::cluster_domain::detected();
    SharedInventory {
        manifests,
        slices,
        pods,
        problems: Vec::new(),
        lost: lost(observed),
        cluster_domain,
        allows_all_external_hosts: false,
        unread: previous.unread.clone(),
    }
}

/// Replaces the previous substitutes with those of the objects that are rejected now.
fn set_substitutes(observed: &mut Observed, manifests: &mut Configuration) {
    let rejected = observed.watches().flat_map(|(_, watched)| watched.refused());
    let wanted = rejected.filter_map(|(_, object)| object.substitute());
    let wanted: BTreeMap<_, _> = wanted.map(|it| (it.key(), it.clone())).collect_tree();

    for key in std::mem::replace(&mut observed.substituted, wanted.keys().cloned().collect()) {
        if !wanted.contains_key(&key) && manifests.get(&key).is_some_and(config::is_substitute) {
            manifests.set(&key, None);
        }
    }
    for (key, substitute) in &wanted {
        manifests.set(key, Some(substitute));
    }
}

fn as_manifest(content: &Content) -> Option<&Manifest> {
    match content {
        Content::Manifest(manifest) => Some(manifest),
        _ => None,
    }
}

fn lost(observed: &Observed) -> Vec<LostObject> {
    let mut lost = Vec::new();
    for (watch, watched) in observed.watches() {
        if let (Watch::Secret(ManifestKey { kind: Kind::Secret, namespace, name }), true) = (watch, watched.is_overdue)
        {
            let object = ObjectRef { kind: "Secret".into(), namespace: namespace.clone(), name: name.clone() };
            let error = format!("{object} could not be read when the agent started");
            lost.push(LostObject { object: Some(object), error, outline: Some(Outline::default()) });
        }
        let Watch::Manifests(kind) = watch else { continue };
        lost.extend(watched.refused().filter_map(|(key, object)| {
            let (Refusal { error, outline, .. }, (namespace, name)) = (object.lost()?.clone(), key.split_once('/')?);
            let object = ObjectRef { kind: kind.to_string(), namespace: namespace.into(), name: name.into() };
            Some(LostObject { object: Some(object), error, outline: Some(*outline) })
        }));
    }
    lost
}

/// The pods whose `<namespace>/<name>` begins with `prefix`.
pub(super) fn pods<'a>(observed: &'a Observed, prefix: &'a str) -> impl Iterator<Item = (&'a str, &'a PodRecord)> {
    observed.contents_below(&Watch::Pods, prefix).filter_map(|(key, content)| match content {
        Content::Pod(pod) => Some((key, pod)),
        _ => None,
    })
}

/// Everything but the inventory. `previous` are the gateways until now.
pub(super) fn objects(observed: &Observed, previous: &[GatewayConfig]) -> Objects {
    let system = format!("{}/", mesh::model::SYSTEM_NAMESPACE);
    let gateway_pods =
        pods(observed, &system).filter_map(|(key, pod)| Some((key.rsplit('/').next()?, pod.gateway.as_deref()?)));
    let services =
        observed.contents_below(&Watch::Manifests(Kind::Service), &system).filter_map(|(_, content)| match content {
            Content::Manifest(Manifest::Service(service)) => Some(service.as_ref()),
            _ => None,
        });
    let (gateways, unreachable) = gateways(gateway_pods, services, previous);
    let unreachable = unreachable.into_iter().map(|(pod, why)| FileStatus {
        file: format!("pods/{}/{pod}", mesh::model::SYSTEM_NAMESPACE),
        objects: 0,
        error: Some(format!("the gateway is skipped: {why}")),
        is_rejected: false,
    });
    let status = observed.watches().flat_map(|(watch, watched)| status(watch, watched));
    let status: Vec<FileStatus> = status.chain(unreachable).collect();
    let (gateway_api, lost_since) = (gateway_api(observed), observed.lost_since());
    Objects {
        inventory: None,
        gateways,
        refused: refused(&status),
        status,
        gateway_api,
        gateway_api_releases: releases(observed),
        lost_since,
        pod_contact: pod_contact(observed),
    }
}

fn pod_contact(observed: &Observed) -> PodContact {
    match observed.watches().find(|(watch, _)| **watch == Watch::Pods).and_then(|(_, watched)| watched.lost.as_ref()) {
        None => PodContact::Watching,
        Some((since, loss)) if loss.forbidden => PodContact::ForbiddenSince(*since),
        Some((since, _)) => PodContact::LostSince(*since),
    }
}

fn releases(observed: &Observed) -> BTreeSet<Option<String>> {
    let release = |(_, content): (&str, &Content)| match content {
        Content::Definition(kind, _, release) if is_of_gateway_api(*kind) => Some(release.clone()),
        _ => None,
    };
    observed.contents(&Watch::Definitions).filter_map(release).collect_tree()
}

fn gateway_api(observed: &Observed) -> BTreeMap<Kind, &'static str> {
    let is_listed = |kind: Kind| observed.watches().any(|(watch, it)| *watch == Watch::Manifests(kind) && it.listed);
    let served = observed.contents(&Watch::Definitions).filter_map(|(_, content)| match content {
        Content::Definition(kind, version, _) => Some((*kind, *version)),
        _ => None,
    });
    served.filter(|(kind, _)| is_of_gateway_api(*kind) && is_listed(*kind)).collect_tree()
}

/// The rejected objects, except those of the Gateway API; their lines are `<plural>/<namespace>/<name>`.
fn refused(lines: &[FileStatus]) -> BTreeMap<ManifestKey, String> {
    let key = |line: &FileStatus| {
        let (plural, object) = line.file.split_once('/')?;
        let (namespace, name) = object.split_once('/')?;
        let kind = Kind::ALL.iter().copied().find(|kind| kind.descriptor().plural == plural)?;
        Some(ManifestKey { kind, namespace: namespace.to_owned(), name: name.to_owned() })
    };
    lines.iter().filter_map(|line| Some((key(line)?, line.error.clone()?))).collect_tree()
}

/// One line for the watch, and one for each object that is rejected.
fn status(watch: &Watch, watched: &Watched) -> Vec<FileStatus> {
    let in_force = watched.objects.len() - watched.refused().filter(|(_, object)| object.in_force.is_none()).count();
    let error = match (&watched.lost, watched.listed) {
        (Some((_, loss)), _) => Some(loss.error.clone()),
        (None, false) => Some("the API server has not listed these objects yet".to_owned()),
        (None, true) => None,
    };
    let mut lines = vec![FileStatus { file: watch.to_string(), objects: in_force, error, is_rejected: false }];
    lines.extend(watched.refused().map(|(key, object)| FileStatus {
        file: format!("{watch}/{key}"),
        objects: usize::from(object.in_force.is_some()),
        error: object.refused.as_ref().map(|refusal| refusal.error.clone()),
        is_rejected: true,
    }));
    lines
}

#[cfg(test)]
mod tests {
    use federation_crds::{EndpointSlice, Service};
    use k8s_openapi::api::core::v1::{Node, Pod};
    use kube::core::{DynamicObject, ObjectMeta};
    use serde::de::DeserializeOwned;
    use serde_json::Value;

    use super::super::observed::Change;
    use super::super::read;
    use super::*;

    /// The lists of an API server, as it writes them.
    const CLUSTER: &str = include_str!("tests/cluster.json");

    fn observe<K: DeserializeOwned>(
        observed: &mut Observed,
        watch: Watch,
        meta: impl Fn(&K) -> &ObjectMeta,
        read: impl Fn(K) -> read::Read,
    ) {
        let lists: Value = serde_json::from_str(CLUSTER).expect("JSON");
        let objects: Vec<K> = serde_json::from_value(lists[watch.to_string()]["items"].clone()).expect("objects");
        assert!(!objects.is_empty(), "{watch}");
        for object in objects {
            let (namespace, name) = (meta(&object).namespace.clone(), meta(&object).name.clone().expect("a name"));
            let key = namespace.map_or(name.clone(), |namespace| format!("{namespace}/{name}"));
            observed.handle(&watch, Change::Set(key, read(object)), SystemTime::UNIX_EPOCH);
        }
        observed.handle(&watch, Change::Listed, SystemTime::UNIX_EPOCH);
    }

    fn cluster() -> Observed {
        let mut observed = Observed::default();
        let all = &mut observed;
        observe(all, Watch::Manifests(Kind::Service), |service: &Service| &service.metadata, read::service);
        observe(
            all,
            Watch::Manifests(Kind::EndpointSlice),
            |slice: &EndpointSlice| &slice.metadata,
            read::endpoint_slice,
        );
        for kind in [Kind::ServiceExport, Kind::ClusterTrafficPolicy] {
            let custom = |object| read::custom(kind, object);
            observe(all, Watch::Manifests(kind), |object: &DynamicObject| &object.metadata, custom);
        }
        observe(all, Watch::Nodes, |node: &Node| &node.metadata, |node| Ok(Some(read::node(&node))));
        observe(all, Watch::Pods, |pod: &Pod| &pod.metadata, |pod| Ok(PodRecord::read(pod).map(Content::Pod)));
        observed
    }

    #[test]
    fn nothing_that_an_api_server_adds_makes_an_object_refused() {
        let objects = objects(&cluster(), &[]);
        let refused: Vec<_> = objects.status.iter().filter(|line| line.error.is_some()).collect();
        assert!(refused.is_empty(), "{refused:#?}");
    }

    #[test]
    fn the_inventory_has_what_users_wrote_and_the_pods_that_run() {
        let inventory = inventory(&mut cluster(), &SharedInventory::default()).to_inventory();
        let keys: Vec<String> = inventory.manifests.iter().map(|manifest| manifest.key().to_string()).collect();
        let expected = [
            "Service default/kubernetes",
            "Service kube-system/kube-dns",
            "Service shop/reviews",
            "ServiceExport shop/reviews",
            "ClusterTrafficPolicy shop/reviews",
            "EndpointSlice default/kubernetes",
            "EndpointSlice kube-system/kube-dns-b2v8v",
            "EndpointSlice shop/reviews-2f54t",
        ];
        assert_eq!(keys, expected);
        for metadata in inventory.manifests.iter().map(|manifest| manifest.metadata()) {
            assert_eq!((&metadata.managed_fields, &metadata.resource_version), (&None, &None));
            let annotations = metadata.annotations.iter().flatten().map(|(key, _)| key.as_str());
            assert!(annotations.into_iter().all(|key| key.starts_with("prometheus.io/")), "{metadata:?}");
        }
        // The pod of the Job has ended.
        let pods = ["isthmus-system/gateway-1", "kube-system/kube-proxy-6rk7t", "shop/reviews-6b7bc48559-gqdqc"];
        assert_eq!(inventory.pods.keys().collect::<Vec<_>>(), pods);
        let pod = &inventory.pods[pods[2]];
        assert_eq!((pod.service_account.as_str(), pod.meshed, pod.locality.as_str()), ("reviews", true, "eu/eu-1"));
        assert!(!inventory.pods[pods[1]].meshed);
    }

    #[test]
    fn pods_follow_their_own_changes_and_those_of_their_nodes() {
        const POD: &str = "shop/reviews-6b7bc48559-gqdqc";
        let (mut observed, now) = (cluster(), SystemTime::UNIX_EPOCH);
        let first = inventory(&mut observed, &SharedInventory::default());
        assert!(inventory(&mut observed, &first).pods.ptr_eq(&first.pods));
        for node in observed.contents(&Watch::Nodes).map(|(name, _)| name.to_owned()).collect::<Vec<_>>() {
            observed.handle(&Watch::Nodes, Change::Set(node, Ok(Some(Content::Node("us/us-1".to_owned())))), now);
        }
        let moved = inventory(&mut observed, &first);
        assert_eq!(moved.pods[POD].locality, "us/us-1");
        observed.handle(&Watch::Pods, Change::Remove(POD.to_owned()), now);
        assert_eq!(inventory(&mut observed, &moved).pods, moved.pods.without(POD));
    }

    #[test]
    fn a_change_of_a_slice_keeps_the_list_of_the_other_objects() {
        const SLICE: &str = "shop/reviews-2f54t";
        let replaced = Refusal { uid: Some("another".to_owned()), ..Refusal::default() };
        for change in [Change::Remove(SLICE.to_owned()), Change::Set(SLICE.to_owned(), Err(replaced))] {
            let mut observed = cluster();
            let first = inventory(&mut observed, &SharedInventory::default());
            observed.handle(&SLICES, change, SystemTime::UNIX_EPOCH);
            let next = inventory(&mut observed, &first);
            assert_eq!(first.manifests, next.manifests);
            let mut expected = first.to_inventory();
            expected.manifests.retain(|manifest| manifest.key().name != "reviews-2f54t");
            assert_eq!(next.to_inventory(), expected);
        }
    }

    #[test]
    fn gateways_are_found() {
        let objects = objects(&cluster(), &[]);
        let [gateway] = objects.gateways.as_slice() else { panic!("{:#?}", objects.gateways) };
        assert_eq!((gateway.name.as_str(), gateway.quic.as_str()), ("gateway-1", "172.18.0.2:15443"));
        assert_eq!(gateway.hbone.port(), 15008);
    }
}
