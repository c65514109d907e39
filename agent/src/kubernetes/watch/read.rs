//! From an object of the API server to what the mesh reads of it.

use config::{Outline, Substitute};
use federation_crds::{
    ConfigMap, EndpointSlice, Kind, Manifest, Namespace, Rejected, Secret, Service, parse_served, validate,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::core::{DynamicObject, PartialObjectMeta};
use kube::{Resource, ResourceExt as _};
use serde_json::Value;

use super::gateways::is_gateway_service;
use super::lost;
use super::observed::{Content, Refusal};
use super::pods::locality;
use super::target::is_of_gateway_api;

/// What errors say of an object's origin.
const ORIGIN: &str = "kubernetes";
/// Annotations that say when and how an object was written. Its content is what counts.
const HISTORY: [&str; 2] =
    ["kubectl.kubernetes.io/last-applied-configuration", "endpoints.kubernetes.io/last-change-trigger-time"];
/// The prefix of our own labels.
const OWN_PREFIX: &str = "isthmus.dev/";

/// The content of an object, or why it is rejected.
pub(super) type Read = Result<Option<Content>, Refusal>;

pub(super) fn service(mut service: Service) -> Read {
    if !is_gateway_service(&service) {
        service.status = None;
    }
    service.metadata = metadata(service.metadata);
    checked(Manifest::Service(service.into()))
}

pub(super) fn endpoint_slice(mut slice: EndpointSlice) -> Read {
    slice.metadata = metadata(slice.metadata);
    slice.endpoints.iter_mut().for_each(Vec::shrink_to_fit);
    slice.ports.iter_mut().for_each(Vec::shrink_to_fit);
    // Kubernetes copies the labels of the Service, ours too, and on a slice they mean nothing.
    slice.metadata.labels.iter_mut().for_each(|labels| labels.retain(|key, _| !key.starts_with(OWN_PREFIX)));
    checked(Manifest::EndpointSlice(slice.into()))
}

pub(super) fn config_map(mut map: ConfigMap) -> Read {
    map.metadata = metadata(map.metadata);
    checked(Manifest::ConfigMap(map.into()))
}

/// A ConfigMap with root certificates. Its other keys can be large.
pub(super) fn roots(mut map: ConfigMap) -> Read {
    map.data.iter_mut().for_each(|data| data.retain(|key, _| key == "ca.crt"));
    config_map(ConfigMap { binary_data: None, ..map })
}

pub(super) fn secret(mut secret: Secret) -> Read {
    secret.metadata = metadata(secret.metadata);
    checked(Manifest::Secret(secret.into()))
}

pub(super) fn namespace(namespace: PartialObjectMeta<Namespace>) -> Read {
    let ObjectMeta { name, labels, .. } = namespace.metadata;
    let metadata = ObjectMeta { name, labels, ..ObjectMeta::default() };
    Ok(Some(Content::Manifest(Manifest::Namespace(Namespace { metadata, ..Namespace::default() }.into()))))
}

pub(super) fn node(node: &impl Resource) -> Content {
    Content::Node(locality(node.labels()))
}

/// An object of a CRD.
pub(super) fn custom(kind: Kind, object: DynamicObject) -> Read {
    let mut value = object.data;
    let was_in_force = lost::was_in_force(&value["status"]);
    let uid = object.metadata.uid.clone();
    let outline = Box::new(Outline::of(kind, &value["spec"]));
    let metadata = serde_json::to_value(metadata(object.metadata)).map_err(|error| error.to_string())?;
    if let Value::Object(members) = &mut value {
        members.insert("metadata".to_owned(), metadata);
    }
    let error = match parse_served(kind, value.clone(), ORIGIN) {
        Ok(manifest) => return Ok(Some(Content::Manifest(manifest))),
        Err(errors) => errors.to_string(),
    };

    let substitute = substitute(Rejected::new(kind, value));
    if is_of_gateway_api(kind) {
        // A rejection without a UID keeps no earlier content: the object's conditions must describe what is in effect.
        return Err(Refusal { substitute, ..error.into() });
    }
    Err(Refusal { error: if was_in_force { lost::marked(error) } else { error }, uid, outline, substitute })
}

fn checked(manifest: Manifest) -> Read {
    match validate(&manifest, ORIGIN).and_then(|()| config::mesh_config::validate(&manifest, ORIGIN)) {
        Ok(()) => Ok(Some(Content::Manifest(manifest))),
        Err(errors) => Err(Refusal {
            uid: manifest.metadata().uid.clone(),
            substitute: substitute(Rejected::of_manifest(&manifest)),
            ..errors.to_string().into()
        }),
    }
}

fn substitute(rejected: Option<Rejected>) -> Option<Manifest> {
    Some(Substitute::of(&rejected?)?.manifest)
}

/// The members that users write, and those that tell objects apart. The others change without a change of the object.
fn metadata(all: ObjectMeta) -> ObjectMeta {
    let annotations = all.annotations.map(|mut annotations| {
        annotations.retain(|key, _| !HISTORY.contains(&key.as_str()));
        annotations
    });
    ObjectMeta {
        name: all.name,
        namespace: all.namespace,
        labels: all.labels,
        annotations,
        creation_timestamp: all.creation_timestamp,
        generation: all.generation,
        uid: all.uid,
        ..ObjectMeta::default()
    }
}
