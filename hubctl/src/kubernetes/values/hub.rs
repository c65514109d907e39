//! The values of the hub's nodes in one cluster.

use std::collections::BTreeMap;

use anyhow::Result;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Document, Installer, Patch, merge, typed};
use crate::hub_nodes::membership::{Addresses, Node, Nodes};
use crate::kubernetes::home::{Address, HubInstallation};
use crate::kubernetes::manifests::{HUB_PODS_MAX, Hub, ServiceType, Voter};
use crate::kubernetes::profile::DNS_LABEL;
use crate::kubernetes::settings::{HubSettings, Workloads};

/// The Helm values of the hub's chart.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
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

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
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

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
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

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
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

/// Only the charts have PodMonitors.
#[derive(Debug, Default, Clone, Serialize, Deserialize, JsonSchema)]
pub(super) struct PodMonitorValues {
    /// Whether to create PodMonitors. The Prometheus Operator's CRDs must be installed.
    enabled: bool,
    /// Labels that your Prometheus selects PodMonitors by: `{release: kube-prometheus-stack}`.
    labels: BTreeMap<String, String>,
    /// Scrape interval, such as `15s`. Defaults to the interval of your Prometheus.
    #[schemars(pattern(r"^([0-9]+(ms|s|m|h))+$"))]
    interval: Option<String>,
}

const NODES_HINT: &str = "remove the key; use --voters and --address, or `hubctl hub add` and `hubctl hub remove`";

impl Document for HubValues {
    const ALTERNATIVES: &[&[&str]] = &[];
    const FIXED: &[(&str, &str)] = &[("nodes", NODES_HINT), ("location", NODES_HINT), ("otherNodes", NODES_HINT)];
    const OF_HELM: &[&str] = &["podMonitor"];

    fn check_flattened(values: &Value) -> Result<()> {
        typed::<Workloads>(values)?;
        typed::<HubSettings>(values).map(drop)
    }
}

impl HubValues {
    /// The values that the operator has chosen.
    pub(crate) fn of(installation: &HubInstallation) -> Self {
        let node = |(id, Address { api, join }): (u64, Address)| NodeValues { id, api, join };
        Self {
            mesh_id: installation.mesh_id.to_string(),
            image: installation.image.clone(),
            service_type: installation.service_type,
            storage_class: installation.storage_class.clone(),
            nodes: installation.node_ids().into_iter().zip(installation.voters.clone()).map(node).collect(),
            location: installation.location.clone(),
            other_nodes: other_nodes(&installation.other_nodes),
            pod_monitor: PodMonitorValues::default(),
            settings: installation.settings.clone(),
        }
    }

    /// The values for the chart, which knows no defaults of platforms. `chosen` has the keys that only the chart acts on.
    pub(crate) fn for_helm(hub: &Hub, chosen: Option<Self>) -> Self {
        let node = |Voter { id, advertised, .. }: &Voter| NodeValues {
            id: *id,
            api: advertised.api.clone(),
            join: advertised.join.clone(),
        };

        Self {
            mesh_id: hub.mesh_id.to_string(),
            image: hub.image.clone(),
            service_type: hub.service_type,
            storage_class: hub.storage_class.clone(),
            nodes: hub.voters.iter().map(node).collect(),
            location: hub.location.clone(),
            other_nodes: other_nodes(&hub.other_nodes),
            pod_monitor: chosen.map(|it| it.pod_monitor).unwrap_or_default(),
            settings: hub.settings.clone(),
        }
    }

    /// Applies the patches to an installation, and returns its values. `default_type` is that of the cluster's platform.
    pub(crate) fn patch(
        installation: &mut HubInstallation,
        default_type: ServiceType,
        patches: &[Patch],
        installer: Installer,
    ) -> Result<Self> {
        let installed = Self::of(installation);
        let defaults = Self {
            service_type: default_type,
            storage_class: None,
            settings: HubSettings::default(),
            ..installed.clone()
        };
        let values = merge(&defaults, &installed, patches, installer)?;
        values.settings.check()?;

        installation.mesh_id = values.mesh_id.parse().map_err(|error| anyhow::anyhow!("--mesh-id: {error}"))?;
        installation.image.clone_from(&values.image);
        installation.service_type = values.service_type;
        installation.storage_class.clone_from(&values.storage_class);
        installation.settings = values.settings.clone();
        Ok(values)
    }
}

fn other_nodes(nodes: &Nodes) -> Option<Vec<OtherNodeValues>> {
    let other = |(id, Node { addresses, advertised, location, .. })| OtherNodeValues {
        id,
        own: addresses.into(),
        advertised: advertised.map(Into::into),
        location,
    };
    (!nodes.is_empty()).then(|| nodes.clone().into_iter().map(other).collect())
}
