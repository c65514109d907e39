//! The objects of an installation, as a pure function of what the operator chose.

mod admission;
mod agent;
mod cni;
mod dns;
mod drain;
mod edge;
mod exposed;
mod gateway;
mod gateway_policy;
mod hub;
mod hub_restore;
mod parts;
mod pod;
mod roles;
mod rollout;
mod secret_reader;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use config::mesh_config::ROOT_NAMESPACE;
use federation_crds::crds::{self, Strictness};
use injection::{Revision, Scope};
use k8s_openapi::api::core::v1::{ConfigMap, Service};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use mesh::model::{ClusterName, Namespace};
use serde::{Deserialize, Serialize};

use super::exposure;
use super::load_balancers::LoadBalancers;
use super::object::Object;
use super::profile::Profile;
use super::settings::{MemberSettings, PlatformDefaults};

pub(crate) use agent::JoinSecret;
pub(crate) use edge::ROLE_LABEL as EDGE_ROLE_LABEL;
pub(crate) use exposed::ServiceType;
pub(crate) use gateway::Gateways;
pub(crate) use hub::{API_PORT, Hub, JOIN_PORT, Voter, node_port, voter_services};
pub(crate) use hub::{
    PODS_MAX as HUB_PODS_MAX, claim_name as hub_claim_name, pod_host as hub_pod_host, pod_name as hub_pod_name,
    secret_name as hub_secret_name,
};
pub(crate) use parts::{
    CNI_NAMESPACE, HUB_NAMESPACE, MANAGED_BY, NAME_LABEL, OF_GATEWAYS, OF_PROFILE, PART_OF, namespace, namespace_of,
};
pub(crate) use roles::{GATEWAY_MANAGER, gateway_manager};
pub(crate) use secret_reader::{SECRET_READER, granted as secret_reader};

/// What a member cluster gets. It is recorded there, so that `join-cluster` and `install` each keep what the other chose.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Member {
    pub(crate) cluster: ClusterName,
    pub(crate) image: String,
    pub(crate) gateways: Gateways,
    pub(crate) profile: Profile,
    /// The images of the revisions beside the default one.
    #[serde(default)]
    pub(crate) revisions: BTreeMap<Revision, String>,
    /// Whether Istio's injector was found when this was installed.
    #[serde(default)]
    pub(crate) beside_istio: bool,
    /// The values that are not about the gateways or the profile.
    #[serde(default)]
    pub(crate) settings: MemberSettings,
    #[serde(default)]
    pub(crate) defaults: PlatformDefaults,
    /// Whether the operator chose to leave the cluster's DNS alone.
    #[serde(default)]
    pub(crate) no_dns: bool,
    /// Namespaces of others whose Secrets the agent may read. The operator may delete such a grant, so the grants are their
    /// own record.
    #[serde(skip)]
    pub(crate) secrets_in: Vec<Namespace>,
    /// Whether the cluster was restored, and has yet to show that it can exchange calls as before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_recovering: bool,
}

impl Member {
    /// The ConfigMap with the record, and its key.
    pub(crate) const RECORD: (&str, &str) = ("installation", "member.json");

    /// A member with nothing but defaults.
    pub(crate) fn new(cluster: ClusterName, image: String) -> Self {
        Self {
            cluster,
            image,
            gateways: Gateways::default(),
            profile: Profile::default(),
            revisions: BTreeMap::new(),
            beside_istio: false,
            settings: MemberSettings::default(),
            defaults: PlatformDefaults::default(),
            no_dns: false,
            secrets_in: Vec::new(),
            is_recovering: false,
        }
    }

    /// Lets the agent read the Secrets of additional namespaces.
    pub(crate) fn grant_secrets(&mut self, namespaces: &[Namespace]) {
        self.secrets_in.extend_from_slice(namespaces);
        self.secrets_in.sort();
        self.secrets_in.dedup();
    }

    /// Asks this platform for an internal load balancer wherever the settings ask another cloud for one.
    pub(crate) fn keep_internal_on(&mut self, platform: &LoadBalancers) {
        self.settings.gateway_service.keep_internal_on(platform, &self.gateways.annotations);
        for annotations in self.profile.edge_gateways.iter_mut().map(|gateway| &mut gateway.service_annotations) {
            annotations.extend(exposure::translation(annotations, platform));
        }
    }

    /// The Services of all gateways.
    pub(crate) fn services(&self) -> Result<Vec<Service>> {
        let objects = [self.gateway_services()?, self.profile_objects()?].concat();
        let services = objects.into_iter().filter(|object| object.resource.kind == "Service");
        Ok(services.map(|object| serde_json::from_value(object.content)).collect::<Result<_, _>>()?)
    }

    /// The operator's settings with the defaults of the platform.
    pub(crate) fn effective_settings(&self) -> MemberSettings {
        self.settings.clone().with(&self.defaults, self.gateways.load_balancer_annotations())
    }

    /// The Services through which other clusters reach the gateways. They are among [`Self::proxies`].
    pub(crate) fn gateway_services(&self) -> Result<Vec<Object>> {
        self.gateways.services(&self.effective_settings()).iter().map(Object::new).collect()
    }

    /// What the cluster needs to join, in the order in which it is applied. CRDs come before. Only `join-cluster` has a
    /// `join`: the operator may delete that Secret, and nothing brings it back.
    pub(crate) fn control_plane(&self, join: Option<&JoinSecret>) -> Result<Vec<Object>> {
        let mut own_namespace = namespace(mesh::model::SYSTEM_NAMESPACE);
        rollout::request_readiness_gates(&mut own_namespace, &self.gateways.services(&self.effective_settings()));
        let mut objects = vec![Object::new(&own_namespace)?];

        // Before the ClusterRole loses these rules.
        for namespace in BTreeSet::from_iter(&self.settings.managed_gateways_in) {
            objects.extend(gateway_manager(namespace.as_str())?);
        }
        objects.extend(self.record_and_roles()?);
        for namespace in &self.secrets_in {
            objects.extend(secret_reader(namespace)?);
        }
        if let Some(join) = join {
            objects.push(Object::new(&agent::join_secret(join)?)?);
        }

        objects.extend(agent::objects(
            &self.cluster,
            None,
            &self.image,
            &self.profile,
            &self.effective_settings(),
            self.gateways.outbound_only,
        )?);
        for revision in self.revisions.keys() {
            objects.extend(self.agents_of(revision)?);
        }
        objects.extend(self.webhooks()?);
        // Its address is known before anything answers there.
        objects.push(Object::new(&dns::service(&self.settings))?);
        Ok(objects)
    }

    /// The ConfigMap [`Self::RECORD`].
    pub(crate) fn record(&self) -> Result<Object> {
        Object::new(&parts::config_map(Self::RECORD.0, Self::RECORD.1, &serde_json::to_string(self)?))
    }

    /// What the agents of all revisions share.
    pub(crate) fn record_and_roles(&self) -> Result<Vec<Object>> {
        let (roles, policy) = (roles::objects(&self.settings)?, admission::agent_policy(&self.image, &self.settings)?);
        Ok([vec![self.record()?], roles, roles::aggregated(self.beside_istio)?, policy].concat())
    }

    /// Nothing if there is no such revision.
    pub(crate) fn agents_of(&self, revision: &Revision) -> Result<Vec<Object>> {
        let objects = |image: &String| {
            agent::objects(
                &self.cluster,
                Some(revision),
                image,
                &self.profile,
                &self.effective_settings(),
                self.gateways.outbound_only,
            )
        };
        self.revisions.get(revision).map_or(Ok(Vec::new()), objects)
    }

    /// Which agents add sidecars to which pods, and which validate which objects.
    pub(crate) fn webhooks(&self) -> Result<Vec<Object>> {
        let scope = Scope { beside_istio: self.beside_istio, revisions: self.revisions.keys().cloned().collect() };
        Ok(vec![Object::new(&injection::webhook_configuration(&scope))?, admission::validator(&scope)?])
    }

    /// What starts once the cluster is a member: the agent writes the credentials that these pods mount.
    pub(crate) fn proxies(&self) -> Result<Vec<Object>> {
        let settings = self.effective_settings();
        Ok([self.gateways.objects(&self.image, &self.profile, &settings)?, dns::objects(&self.image, &settings)?]
            .concat())
    }

    /// The CNI plugin; and MeshConfig, ingress and egress gateways, in namespaces that belong to the operator.
    pub(crate) fn profile_objects(&self) -> Result<Vec<Object>> {
        let Profile { mesh_config, edge_gateways, cni, .. } = &self.profile;
        let settings = self.effective_settings();
        let mut objects = if cni.enabled { cni::objects(cni, &self.image, &settings.workloads)? } else { Vec::new() };
        if !mesh_config.is_empty() {
            let data = Some([("mesh".to_owned(), serde_saphyr::to_string(mesh_config)?)].into());
            let metadata = parts::profile_metadata("agent", ROOT_NAMESPACE, "istio");
            objects.push(Object::new(&ConfigMap { metadata, data, ..ConfigMap::default() })?);
        }
        for namespace in BTreeSet::from_iter(edge_gateways.iter().map(|gateway| &gateway.namespace)) {
            objects.extend(secret_reader::for_gateways(namespace)?);
        }
        for gateway in edge_gateways {
            objects.extend(edge::objects(gateway, &self.image, &self.profile, &settings)?);
        }
        Ok(objects)
    }

    /// What not every member has, as [`super::wait`] names it.
    pub(crate) fn optional_components(&self) -> Vec<String> {
        let edges = self.profile.edge_gateways.iter().map(|gateway| format!("{}/{}", gateway.namespace, gateway.name));
        let agents = self.revisions.keys().map(|revision| injection::agent_name(Some(revision)));
        agents.chain(self.profile.cni.enabled.then(|| cni::NAME.to_owned())).chain(edges).collect()
    }
}

/// Ours, those of the MCS API, and Istio's.
pub(crate) fn all_crds() -> Vec<CustomResourceDefinition> {
    let crds = crds::crds().into_iter().map(|(_, crd)| crd).chain(crds::istio_crds(Strictness::Strict));
    crds.chain([crds::cluster_property_crd()]).map(labelled).collect()
}

/// The variant of one of [`all_crds`] that stores any content, if there is one.
pub(crate) fn lenient_crd(name: &str) -> Option<CustomResourceDefinition> {
    crds::istio_crds(Strictness::Lenient)
        .into_iter()
        .find(|crd| crd.metadata.name.as_deref() == Some(name))
        .map(labelled)
}

fn labelled(mut crd: CustomResourceDefinition) -> CustomResourceDefinition {
    crd.metadata.labels.get_or_insert_default().extend(parts::to_map([MANAGED_BY, PART_OF]));
    crd
}

#[cfg(test)]
pub(super) mod tests;
