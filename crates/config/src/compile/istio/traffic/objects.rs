//! Helpers for all objects: reference, age, visibility, findings.

use std::sync::Arc;

use federation_crds::{Kind, Manifest};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::model::{Namespace, ObjectRef, Visibility};

use crate::finding::{Code, Finding, codes};

/// The metadata that compilation needs of an object.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Object {
    pub(super) reference: Arc<ObjectRef>,
    pub(super) namespace: Namespace,
    /// Unix seconds; objects without a creation time are the newest.
    created: i64,
}

impl Object {
    /// `None` if the namespace is invalid, which validation rejects.
    pub(super) fn of(kind: Kind, metadata: &ObjectMeta) -> Option<Self> {
        let namespace = Namespace::new(metadata.namespace.as_deref().unwrap_or("default")).ok()?;
        let reference = Arc::new(crate::object::reference(kind, metadata));
        let created = metadata.creation_timestamp.as_ref().map_or(i64::MAX, |time| time.0.as_second());
        Some(Self { reference, namespace, created })
    }

    /// Istio's order: oldest first, then by name and namespace.
    pub(super) fn age(&self) -> (i64, &str, &str) {
        (self.created, &self.reference.name, &self.reference.namespace)
    }
}

/// The objects of one kind in Istio's order.
pub(super) fn in_order<'a, T>(
    manifests: &[&'a Manifest],
    pick: impl Fn(&'a Manifest) -> Option<&'a T>,
) -> Vec<(Object, &'a T)> {
    let mut found: Vec<_> = manifests
        .iter()
        .copied()
        .filter_map(|manifest| {
            pick(manifest).and_then(|it| Some((Object::of(manifest.kind(), manifest.metadata())?, it)))
        })
        .collect();
    found.sort_by(|(a, _), (b, _)| a.age().cmp(&b.age()));
    found
}

/// Whether a namespace may see both.
pub(crate) fn overlap(a: &Visibility, b: &Visibility) -> bool {
    match (a, b) {
        (Visibility::Namespaces(a), Visibility::Namespaces(b)) => !a.is_disjoint(b),
        (Visibility::Namespaces(some), _) | (_, Visibility::Namespaces(some)) => !some.is_empty(),
        _ => true,
    }
}

pub(super) fn union(a: Visibility, b: &Visibility) -> Visibility {
    match (a, b) {
        (Visibility::Namespaces(a), Visibility::Namespaces(b)) => Visibility::Namespaces(&a | b),
        _ => Visibility::Everywhere,
    }
}

/// Collects findings about one object.
pub(super) struct Notes<'a> {
    pub(super) object: Arc<ObjectRef>,
    pub(super) findings: &'a mut Vec<Finding>,
}

impl Notes<'_> {
    /// Adds a finding with the severity of its code.
    pub(super) fn add(
        &mut self,
        code: Code,
        path: impl Into<String>,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) {
        self.findings.push(crate::object::finding(&self.object, path, code, message).hint(hint));
    }

    /// Adds a finding for a value that passes validation but does not compile. It has no effect.
    pub(super) fn not_compiled(&mut self, path: impl Into<String>, why: impl std::fmt::Display) {
        self.add(codes::NOT_COMPILED, path, why.to_string(), "correct the field; until then it has no effect");
    }
}
