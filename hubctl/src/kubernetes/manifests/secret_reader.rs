//! The agent's permission to read Secrets in a namespace: the certificates that Gateways and DestinationRules name.

use anyhow::Result;
use k8s_openapi::api::rbac::v1::{PolicyRule, Role, RoleBinding, RoleRef, Subject};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::model::{Namespace, SYSTEM_NAMESPACE};

use super::parts::{cluster_metadata, profile_metadata};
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
    let rule = PolicyRule {
        api_groups: Some(vec![String::new()]),
        resources: Some(vec!["secrets".to_owned()]),
        verbs: ["get", "list", "watch"].map(str::to_owned).into(),
        ..PolicyRule::default()
    };
    let agent = Subject {
        kind: "ServiceAccount".to_owned(),
        name: "agent".to_owned(),
        namespace: Some(SYSTEM_NAMESPACE.to_owned()),
        api_group: None,
    };
    let role_ref = RoleRef {
        api_group: Some("rbac.authorization.k8s.io".to_owned()),
        kind: "Role".to_owned(),
        name: metadata.name.clone().unwrap_or_default(),
    };
    Ok([
        Object::new(&Role { metadata: metadata.clone(), rules: Some(vec![rule]) })?,
        Object::new(&RoleBinding { metadata, role_ref, subjects: Some(vec![agent]) })?,
    ])
}
