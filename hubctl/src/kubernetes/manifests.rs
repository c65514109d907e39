//! The objects of an installation, as a pure function of what the operator chose.

mod agent;
mod dns;
mod gateway;
mod hub;
mod hub_restore;
mod parts;
mod pod;
mod roles;
mod rollout;
mod secret_reader;

use anyhow::Result;

use super::object::Object;

pub(crate) use agent::JoinSecret;
pub(crate) use gateway::Gateways;
pub(crate) use hub::{API_PORT, Hub, JOIN_PORT, ServiceType, Voter, node_port, voter_services};
pub(crate) use hub::{
    PODS_MAX as HUB_PODS_MAX, claim_name as hub_claim_name, pod_host as hub_pod_host, pod_name as hub_pod_name,
    secret_name as hub_secret_name,
};
pub(crate) use parts::{HUB_NAMESPACE, MANAGED_BY, NAME_LABEL, PART_OF, namespace, namespace_of};

/// What a member cluster gets.
#[derive(Debug, Clone)]
pub(crate) struct Member {
    pub(crate) cluster: mesh::model::ClusterName,
    pub(crate) image: String,
    pub(crate) gateways: Gateways,
    /// Namespaces of others whose Secrets the agent may read.
    pub(crate) secrets_in: Vec<mesh::model::Namespace>,
    pub(crate) join: JoinSecret,
}

impl Member {
    /// What the cluster needs to join, in the order in which it is applied. CRDs come before.
    pub(crate) fn control_plane(&self) -> Result<Vec<Object>> {
        let mut objects = vec![Object::new(&namespace(mesh::model::SYSTEM_NAMESPACE))?];
        objects.extend(roles::objects()?);
        for namespace in &self.secrets_in {
            objects.extend(secret_reader::objects(namespace)?);
        }
        objects.extend(agent::objects(&self.cluster, &self.image, &self.join)?);
        // Without `caBundle`: the agent owns that field.
        objects.push(Object::new(&injection::webhook_configuration(None))?);
        // Its address is known before anything answers there.
        objects.push(Object::new(&dns::service())?);
        Ok(objects)
    }

    /// What starts once the cluster is a member: the agent writes the credentials that these pods mount.
    pub(crate) fn proxies(&self) -> Result<Vec<Object>> {
        Ok([self.gateways.objects(&self.image)?, dns::objects(&self.image)?].concat())
    }
}

#[cfg(test)]
mod tests;
