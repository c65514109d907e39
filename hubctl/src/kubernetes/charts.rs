//! The values of the Helm charts in `deploy/charts`.
//!
//! A chart's objects, schema, defaults and README are generated from [`super::manifests`] and these types (`generate`). Its
//! templates only put the values into those objects, and `tests` compares the outcome with what `hubctl` applies.

#[cfg(test)]
mod generate;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use anyhow::Result;
use injection::Revision;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::manifests::{Gateways, Grants, HUB_PODS_MAX, Hub, Member, ServiceType, Voter};
use super::profile::{DNS_LABEL, Profile};
use super::settings::{HubSettings, MemberSettings};
use crate::hub_nodes::membership::{Addresses, Node};

/// A member cluster.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ClusterValues {
    /// Cluster name, which must match the join token. It cannot be changed.
    #[schemars(pattern(DNS_LABEL))]
    cluster: String,
    /// Isthmus container image.
    image: String,
    /// How the cluster joins: with `hub` and `caHash` if the hub lists it, with a `token` too, or with only a `credential`.
    join: Option<JoinValues>,
    /// The east-west gateways.
    gateways: Gateways,
    /// Namespaces in which the agent may read Secrets referenced by Gateways and DestinationRules.
    #[schemars(inner(pattern(DNS_LABEL)))]
    secrets_in: Vec<String>,
    /// Images of additional revisions, by revision name: `{canary: isthmus:0.7.0}`.
    #[schemars(with = "BTreeMap<String, String>")]
    #[schemars(extend("propertyNames" = {"pattern": "^[a-z0-9]([-a-z0-9]{0,30}[a-z0-9])?$", "not": {"const": "default"}}))]
    revisions: BTreeMap<Revision, String>,
    /// Install alongside Istio, leaving its injection labels and CRDs to Istio. Detected automatically, except by
    /// `helm template` and tools that use it.
    beside_istio: bool,
    /// Whether to install and upgrade CRDs. CRDs installed by others are not changed, and no CRD is ever deleted.
    crds: bool,
    /// Whether the CRDs of Istio's kinds reject unknown fields. By default, each CRD does unless that would change a
    /// stored object. `helm template` cannot read stored objects, so with it no CRD is strict by default.
    strict_crds: Option<bool>,
    /// PodMonitors of the Prometheus Operator, for the pods of this chart and for all sidecars and gateways.
    pod_monitor: PodMonitorValues,
    #[serde(flatten)]
    profile: Profile,
    #[serde(flatten)]
    settings: MemberSettings,
}

/// Only the charts have PodMonitors.
#[derive(Debug, Default, Serialize, JsonSchema)]
struct PodMonitorValues {
    /// Whether to create PodMonitors. The Prometheus Operator's CRDs must be installed.
    enabled: bool,
    /// Labels that your Prometheus selects PodMonitors by: `{release: kube-prometheus-stack}`.
    labels: BTreeMap<String, String>,
    /// Scrape interval, such as `15s`. Defaults to the interval of your Prometheus.
    #[schemars(pattern(r"^([0-9]+(ms|s|m|h))+$"))]
    interval: Option<String>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct JoinValues {
    /// Addresses of the hub's join listeners, as `host:port`.
    #[schemars(default, with = "Vec<String>", length(min = 1))]
    hub: Option<Vec<String>>,
    /// Single-use join token, for a cluster that the hub does not list. Omit it once the cluster is a member.
    #[schemars(default, with = "String")]
    token: Option<String>,
    /// Hash of the hub's root certificate, `sha256:…`.
    #[schemars(default, with = "String")]
    ca_hash: Option<String>,
    /// Text of a credential for sites, as with `--set-file join.credential=FILE`. Omit it once the cluster is a member.
    credential: Option<String>,
    /// Trust domain, if the token was created for one other than `<cluster>.<mesh>`.
    trust_domain: Option<String>,
}

/// Never prints the token's secret.
impl std::fmt::Debug for JoinValues {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JoinValues").field("hub", &self.hub).finish_non_exhaustive()
    }
}

impl ClusterValues {
    pub(crate) fn new(member: Member, grants: Option<Grants>) -> Self {
        let settings = member.effective_settings();
        let Member { cluster, image, gateways, profile, revisions, beside_istio, .. } = member;
        let secrets_in = grants.iter().flat_map(|grants| &grants.secrets_in).map(ToString::to_string).collect();
        let join = grants.map(|Grants { join, .. }| JoinValues {
            hub: Some(join.hub),
            token: Some(join.token),
            ca_hash: Some(join.ca_hash),
            credential: None,
            trust_domain: join.trust_domain.map(|domain| domain.to_string()),
        });

        Self {
            cluster: cluster.to_string(),
            image,
            join,
            gateways,
            secrets_in,
            revisions,
            beside_istio,
            crds: true,
            strict_crds: None,
            pod_monitor: PodMonitorValues::default(),
            profile,
            settings,
        }
    }
}

/// The Helm values of the hub's chart.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct HubValues {
    /// Mesh ID, which must match the nodes' certificates.
    #[schemars(pattern(DNS_LABEL))]
    mesh_id: String,
    /// Isthmus container image.
    image: String,
    /// Type of the Services through which other clusters reach the hub nodes.
    service_type: ServiceType,
    /// StorageClass for the hub nodes' volumes. Defaults to the cluster's default StorageClass.
    storage_class: Option<String>,
    /// The hub's pods, `hub-1`, `hub-2`, … Change this list only through `hubctl hub add`, `remove` and `replace`.
    #[schemars(length(min = 1, max = HUB_PODS_MAX))]
    nodes: Vec<NodeValues>,
    /// What the hub calls this cluster, if `hubctl hub add --on` has added it.
    location: Option<String>,
    /// The hub's nodes in other clusters and on machines. `hubctl install hub --helm-values` prints them.
    other_nodes: Option<Vec<OtherNodeValues>>,
    /// A PodMonitor of the Prometheus Operator for the hub's pods.
    pod_monitor: PodMonitorValues,
    #[serde(flatten)]
    settings: HubSettings,
}

#[derive(Debug, Serialize, JsonSchema)]
struct NodeValues {
    /// Raft ID of the node.
    #[schemars(range(min = 1))]
    id: u64,
    /// `host:port` at which agents and operators reach the node's API.
    #[schemars(pattern(HOST_PORT))]
    api: String,
    /// `host:port` at which clusters join.
    #[schemars(pattern(HOST_PORT))]
    join: String,
}

#[derive(Debug, Serialize, JsonSchema)]
struct OtherNodeValues {
    /// Raft ID of the node.
    #[schemars(range(min = 1))]
    id: u64,
    /// Addresses of the node within its own location.
    own: AddressValues,
    /// Addresses of the node for everybody else, if they differ.
    advertised: Option<AddressValues>,
    /// Cluster or machine of the node. The place where the hub was installed has no name.
    location: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct AddressValues {
    /// `host:port` of the API.
    #[schemars(pattern(HOST_PORT))]
    api: String,
    /// `host:port` of the join listener.
    #[schemars(pattern(HOST_PORT))]
    join: String,
}

impl From<Addresses> for AddressValues {
    fn from(Addresses { api, join }: Addresses) -> Self {
        Self { api, join }
    }
}

const HOST_PORT: &str = r"^[\w.:\[\]-]+:[0-9]+$";

impl HubValues {
    pub(crate) fn new(hub: &Hub) -> Self {
        let node = |Voter { id, advertised, .. }: &Voter| NodeValues {
            id: *id,
            api: advertised.api.clone(),
            join: advertised.join.clone(),
        };
        let other = |(id, Node { addresses, advertised, location, .. })| OtherNodeValues {
            id,
            own: addresses.into(),
            advertised: advertised.map(Into::into),
            location,
        };

        Self {
            mesh_id: hub.mesh_id.to_string(),
            image: hub.image.clone(),
            service_type: hub.service_type,
            storage_class: hub.storage_class.clone(),
            nodes: hub.voters.iter().map(node).collect(),
            location: hub.location.clone(),
            other_nodes: (!hub.other_nodes.is_empty())
                .then(|| hub.other_nodes.clone().into_iter().map(other).collect()),
            pod_monitor: PodMonitorValues::default(),
            settings: hub.settings.clone(),
        }
    }
}

/// A file of values. To Helm `null` means that a default is removed, so what is absent is left out.
pub(crate) fn to_yaml(values: &impl Serialize) -> Result<String> {
    let mut values = serde_json::to_value(values)?;
    remove_nulls(&mut values);
    Ok(serde_saphyr::to_string(&values)?)
}

fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.retain(|_, member| !member.is_null());
            members.values_mut().for_each(remove_nulls);
        }
        Value::Array(elements) => elements.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}
