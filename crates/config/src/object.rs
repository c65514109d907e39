//! Helpers for all kinds: references, age, visibility.

use federation_crds::{Kind, Manifest, ManifestKey};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::model::{Labels, Namespace, ObjectRef, ServiceName};

use crate::finding::{Code, Finding, Severity, codes};

/// Istio's injector adds it to every pod. Isthmus only implies it, because Istio's clients would send such a pod their mTLS.
pub(crate) const IMPLIED_LABEL: (&str, &str) = ("security.istio.io/tlsMode", "istio");

/// The reference to an object in findings and origins.
pub(crate) fn reference(kind: Kind, metadata: &ObjectMeta) -> ObjectRef {
    reference_of(ManifestKey::of(kind, metadata))
}

/// The reference to the object with a key.
pub fn reference_of(key: ManifestKey) -> ObjectRef {
    ObjectRef { kind: key.kind.to_string(), namespace: key.namespace, name: key.name }
}

/// The key of the object that a finding or a rule refers to.
pub fn key_of(reference: &ObjectRef) -> Option<ManifestKey> {
    ManifestKey::parse(&reference.kind, &reference.namespace, &reference.name)
}

pub(crate) fn key(kind: Kind, namespace: &str, name: &str) -> ManifestKey {
    ManifestKey { kind, namespace: namespace.to_owned(), name: name.to_owned() }
}

/// The namespace of an object.
pub(crate) fn namespace(metadata: &ObjectMeta) -> &str {
    metadata.namespace.as_deref().unwrap_or("default")
}

/// The namespace of `<namespace>/<name>`.
pub(crate) fn namespace_of_key(key: &str) -> &str {
    key.split('/').next().unwrap_or_default()
}

/// Whether `labels` has all of the `wanted` ones.
pub(crate) fn has_labels(labels: &Labels, wanted: &Labels) -> bool {
    wanted.iter().all(|(key, value)| labels.get(key) == Some(value))
}

/// The sort key: oldest first, then name and namespace; objects without a creation time are the newest.
pub(crate) fn age(metadata: &ObjectMeta) -> (i64, &str, &str) {
    let created = metadata.creation_timestamp.as_ref().map_or(i64::MAX, |time| time.0.as_second());
    (created, metadata.name.as_deref().unwrap_or_default(), namespace(metadata))
}

/// Orders objects by [`age`].
pub(crate) fn by_age(one: &Manifest, other: &Manifest) -> std::cmp::Ordering {
    age(one.metadata()).cmp(&age(other.metadata()))
}

/// A finding about a field of an object, with the severity of its code.
pub(crate) fn finding(object: &ObjectRef, path: impl Into<String>, code: Code, message: impl Into<String>) -> Finding {
    Finding {
        object: object.clone(),
        path: path.into(),
        code,
        severity: codes::info(code).map_or(Severity::Error, |info| info.severity),
        message: message.into(),
        hint: String::new(),
    }
}

impl Finding {
    /// Adds a hint.
    pub(crate) fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = hint.into();
        self
    }
}

pub(crate) fn service_name(namespace: &Option<String>, name: &Option<String>) -> Option<ServiceName> {
    let namespace = Namespace::new(namespace.as_deref().unwrap_or("default")).ok()?;
    ServiceName::new(namespace, name.as_deref()?).ok()
}
