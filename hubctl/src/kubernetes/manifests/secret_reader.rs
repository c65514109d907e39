//! The agent's permission to read Secrets in a namespace: the certificates that Gateways and DestinationRules name.

use anyhow::Result;
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::model::Namespace;

use super::parts::{cluster_metadata, profile_metadata};
use super::roles::{READ, account, role_ref, rule};
use crate::kubernetes::object::Object;

/// In a namespace of `join-cluster --secrets-in`.
pub(super) fn granted(namespace: &Namespace) -> Result<[Object; 2]> {
    objects(ObjectMeta { namespace: Some(namespace.to_string()), ..cluster_metadata("agent", "isthmus-secret-reader") })
}

/// In a namespace with ingress or egress gateways; it goes with them.
pub(super) fn for_gateways(namespace: &Namespace) -> Result<[Object; 2]> {
    objects(profile_metadata("agent", namespace.as_str(), "isthmus-gateway-secret-reader"))
}

fn objects(metadata: ObjectMeta) -> Result<[Object; 2]> {
    let role_ref = role_ref("Role", metadata.name.as_deref().unwrap_or_default());
    Ok([
        Object::new(&Role { metadata: metadata.clone(), rules: Some(vec![rule("", &["secrets"], READ)]) })?,
        Object::new(&RoleBinding { metadata, role_ref, subjects: Some(vec![account("agent")]) })?,
    ])
}
