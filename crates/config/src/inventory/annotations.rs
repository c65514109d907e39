//! Pods of a directory of manifests: annotations of an EndpointSlice describe the pods of its endpoints.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use federation_crds::{
    EndpointSlice, LOCALITY_ANNOTATION, MESHED_ANNOTATION, MTLS_ANNOTATION, Manifest, POD_LABELS_ANNOTATION,
    SERVICE_ACCOUNT_ANNOTATION, SERVICE_NAME_LABEL,
};
use k8s_openapi::api::core::v1::ObjectReference;
use k8s_openapi::api::discovery::v1::Endpoint;
use mesh::CollectTree as _;
use mesh::model::{Labels, MtlsMode};

use super::{Inventory, Pod};
use crate::object;

/// What slices say of a pod. Those of several Services may describe the same one: what one leaves out, another adds.
#[derive(Debug, Clone, Default)]
struct Description {
    account: Option<String>,
    meshed: Option<bool>,
    mtls: Option<MtlsMode>,
    locality: Option<String>,
    labels: Labels,
    addresses: Vec<IpAddr>,
}

impl Inventory {
    /// The inventory of a directory. It has no Pod objects: annotations of the EndpointSlices describe the pods.
    pub fn from_manifests(manifests: Vec<Manifest>) -> Self {
        read_pods(manifests)
    }
}

/// Makes a pod of every endpoint. Afterwards each endpoint names its pod, and a slice with unusable annotations has no
/// endpoints.
fn read_pods(mut manifests: Vec<Manifest>) -> Inventory {
    let mut slices: Vec<&mut EndpointSlice> = manifests
        .iter_mut()
        .filter_map(|manifest| match manifest {
            Manifest::EndpointSlice(slice) => Some(Arc::make_mut(slice)),
            _ => None,
        })
        .collect();
    // Where slices contradict each other, the result must not depend on the files that contain them.
    slices.sort_by(|a, b| key(a).cmp(&key(b)));
    let mut pods: BTreeMap<String, Description> = BTreeMap::new();
    let mut problems = Vec::new();
    for slice in slices {
        let own_name = slice.metadata.name.clone().unwrap_or_default();
        match read_annotations(slice) {
            Ok(description) => {
                let contradicted = add_endpoints(&mut pods, slice, &description);
                problems.extend(contradicted.into_iter().map(|(pod, annotation)| {
                    format!(
                        "EndpointSlice {own_name}: annotation {annotation}: another slice has a different value \
                         for pod {pod}; hint: give all slices of a pod the same annotations"
                    )
                }));
            }
            Err(why) => {
                problems.push(format!("EndpointSlice {own_name}: {why}"));
                slice.endpoints = None;
            }
        }
    }
    manifests.retain(|manifest| !only_describes_clients(manifest));
    remove_aliases(&mut pods);
    let pods = pods.into_iter().map(|(key, description)| (key, Pod::from(description))).collect();
    Inventory { manifests, pods, problems, ..Inventory::default() }
}

/// Whether a slice lists unmeshed pods that serve no Service, so that gateways can identify them as clients.
fn only_describes_clients(manifest: &Manifest) -> bool {
    let Manifest::EndpointSlice(slice) = manifest else { return false };
    let is_meshed = slice.metadata.annotations.as_ref().and_then(|all| all.get(MESHED_ANNOTATION));
    let has_service = slice.metadata.labels.as_ref().is_some_and(|all| all.contains_key(SERVICE_NAME_LABEL));
    !has_service && is_meshed.is_some_and(|value| value == "false")
}

/// Removes the unmeshed pods that only repeat the address of a meshed pod, so that their endpoints resolve to that pod.
/// Only the pod's own namespace may declare an unmeshed server at the same address.
fn remove_aliases(pods: &mut BTreeMap<String, Description>) {
    let namespace = |key: &str| key.split('/').next().unwrap_or_default().to_owned();
    let meshed = pods.iter().filter(|(_, pod)| pod.meshed == Some(true));
    let meshed: BTreeMap<IpAddr, String> = meshed
        .flat_map(|(key, pod)| pod.addresses.iter().map(move |address| (*address, namespace(key))))
        .collect_tree();
    pods.retain(|key, pod| {
        let mut owners = pod.addresses.iter().filter_map(|address| meshed.get(address));
        pod.meshed == Some(true) || owners.all(|owner| pod.meshed.is_some() && *owner == namespace(key))
    });
}

fn key(slice: &EndpointSlice) -> (&str, Option<&str>) {
    (object::namespace(&slice.metadata), slice.metadata.name.as_deref())
}

/// Adds the description to the pods of a slice. Returns pods with the annotations that contradict an earlier slice's.
fn add_endpoints(
    pods: &mut BTreeMap<String, Description>,
    slice: &mut EndpointSlice,
    description: &Description,
) -> Vec<(String, &'static str)> {
    let namespace = object::namespace(&slice.metadata).to_owned();
    let own_name = slice.metadata.name.clone().unwrap_or_default();
    let mut contradicted = Vec::new();
    for (index, endpoint) in slice.endpoints.iter_mut().flatten().enumerate() {
        let name = pod_name(&own_name, index, endpoint);
        let pod = pods.entry(format!("{namespace}/{name}")).or_default();
        contradicted.extend(pod.merge(description).into_iter().map(|annotation| (name.clone(), annotation)));
        let addresses = endpoint.addresses.iter().filter_map(|address| address.parse::<IpAddr>().ok());
        pod.addresses.extend(addresses);
        endpoint.target_ref =
            Some(ObjectReference { kind: Some("Pod".to_owned()), name: Some(name), ..ObjectReference::default() });
    }
    contradicted
}

/// The name of the pod of an endpoint, given the name of its slice and its position there.
pub(super) fn pod_name(slice: &str, index: usize, endpoint: &Endpoint) -> String {
    let target = endpoint.target_ref.as_ref().and_then(|target| target.name.clone());
    target.unwrap_or_else(|| format!("{slice}-{index}"))
}

impl Description {
    /// Adds what is not known yet. Returns the annotations that say something else than what is known.
    fn merge(&mut self, other: &Self) -> Vec<&'static str> {
        let other_label = |(key, value)| self.labels.get(key).is_some_and(|known| known != value);
        let differs = [
            (MESHED_ANNOTATION, self.meshed.zip(other.meshed).is_some_and(|(known, other)| known != other)),
            (POD_LABELS_ANNOTATION, other.labels.iter().any(other_label)),
            (SERVICE_ACCOUNT_ANNOTATION, fill(&mut self.account, &other.account)),
            (MTLS_ANNOTATION, fill(&mut self.mtls, &other.mtls)),
            (LOCALITY_ANNOTATION, fill(&mut self.locality, &other.locality)),
        ];
        // A pod has a sidecar if one slice says so.
        self.meshed = self.meshed.max(other.meshed);
        for (key, value) in &other.labels {
            self.labels.entry(key.clone()).or_insert_with(|| value.clone());
        }
        differs.into_iter().filter(|(_, differs)| *differs).map(|(annotation, _)| annotation).collect()
    }
}

/// Sets `known` if it is not; returns whether the other value contradicts it.
fn fill<T: Clone + PartialEq>(known: &mut Option<T>, other: &Option<T>) -> bool {
    if known.is_none() {
        known.clone_from(other);
    }
    other.is_some() && known != other
}

impl From<Description> for Pod {
    fn from(description: Description) -> Self {
        let mut addresses = description.addresses;
        addresses.sort();
        addresses.dedup();
        let unknown = Self::default();
        Self {
            service_account: description.account.unwrap_or(unknown.service_account),
            labels: description.labels.into(),
            addresses,
            meshed: description.meshed.unwrap_or(unknown.meshed),
            mtls: description.mtls.unwrap_or(unknown.mtls),
            locality: description.locality.unwrap_or_default(),
            ..unknown
        }
    }
}

fn read_annotations(slice: &EndpointSlice) -> Result<Description, String> {
    let empty = BTreeMap::new();
    let annotations = slice.metadata.annotations.as_ref().unwrap_or(&empty);
    let meshed = match annotations.get(MESHED_ANNOTATION).map(String::as_str) {
        None => None,
        Some("false") => Some(false),
        Some("true") => Some(true),
        Some(other) => {
            return Err(format!(
                "annotation {MESHED_ANNOTATION}: invalid value {other:?}: expected \"true\" or \"false\""
            ));
        }
    };
    let mtls = match annotations.get(MTLS_ANNOTATION).map(String::as_str) {
        None => None,
        Some("permissive") => Some(MtlsMode::Permissive),
        Some("strict") => Some(MtlsMode::Strict),
        Some(other) => {
            return Err(format!(
                "annotation {MTLS_ANNOTATION}: invalid value {other:?}: expected \"permissive\" or \"strict\""
            ));
        }
    };
    Ok(Description {
        account: annotations.get(SERVICE_ACCOUNT_ANNOTATION).cloned(),
        meshed,
        mtls,
        locality: annotations.get(LOCALITY_ANNOTATION).cloned(),
        labels: parse_labels(annotations.get(POD_LABELS_ANNOTATION).map(String::as_str).unwrap_or_default())?,
        addresses: Vec::new(),
    })
}

fn parse_labels(text: &str) -> Result<Labels, String> {
    let pairs = text.split(',').map(str::trim).filter(|pair| !pair.is_empty());
    let pair = |pair: &str| match pair.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.to_owned(), value.to_owned())),
        _ => Err(format!("annotation {POD_LABELS_ANNOTATION}: invalid value {pair:?}: expected key=value")),
    };
    pairs.map(pair).collect()
}
