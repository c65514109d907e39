//! The agent's permission to read Secrets in a namespace: the certificates that Gateways and DestinationRules name.

use anyhow::Result;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::model::Namespace;

use super::parts::{cluster_metadata, profile_metadata};
use super::roles::{READ, for_agent, rule};
use crate::kubernetes::object::Object;

/// The name of the Role of `join-cluster --secrets-in`.
pub(crate) const SECRET_READER: &str = "isthmus-secret-reader";

/// In a namespace of `join-cluster --secrets-in`.
pub(crate) fn granted(namespace: &Namespace) -> Result<[Object; 2]> {
    objects(ObjectMeta { namespace: Some(namespace.to_string()), ..cluster_metadata("agent", SECRET_READER) })
}

/// In a namespace with ingress or egress gateways; it goes with them.
pub(super) fn for_gateways(namespace: &Namespace) -> Result<[Object; 2]> {
    objects(profile_metadata("agent", namespace.as_str(), "isthmus-gateway-secret-reader"))
}

fn objects(metadata: ObjectMeta) -> Result<[Object; 2]> {
    for_agent(metadata, vec![rule("", &["secrets"], READ)])
}
