//! Clusters behind contexts of the kubeconfig as an installation: the labels of pods say what they are, and their listeners
//! are reached through the API server.

mod gateways;
pub(super) mod imports;
mod namespace;
mod objects;
mod pods;
pub(super) mod read;
pub(super) mod unmeshed;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use admin_api::agent::GetMesh;
use admin_api::gateway::GetView;
use admin_api::view::MeshIdentity;
use anyhow::{Context as _, Result};
use config::analyze::{ClusterManifests, Kubernetes};
use federation_crds::Manifest;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::api::ListParams;
use kube::{Api, Client};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, MeshId, MeshInfo, TrustDomain};

use super::model::Cluster;
use crate::kubernetes::{client, cluster_dns};
use crate::manifests;
use crate::output::note;

/// Timeout of a request to an agent or gateway.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// One context, and the cluster that it was joined as, if it was joined from here.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NamedContext {
    pub(crate) context: String,
    pub(crate) cluster: Option<String>,
}

/// Clients by the names of the clusters.
#[derive(Clone, Default)]
pub(super) struct Clients(BTreeMap<String, Client>);

impl std::fmt::Debug for Clients {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

impl Clients {
    pub(super) fn get(&self, cluster: &str) -> Option<&Client> {
        self.0.get(cluster)
    }

    /// Adds the client of a cluster, unless the cluster has one. Returns whether it was added.
    pub(super) fn insert_new(&mut self, cluster: &str, client: Client) -> bool {
        let is_new = !self.0.contains_key(cluster);
        self.0.entry(cluster.to_owned()).or_insert(client);
        is_new
    }
}

/// Which cluster of which mesh this is: its agent says so, or the gateways that once heard it from there.
pub(super) async fn identity(cluster: &Cluster) -> Option<MeshIdentity> {
    if let Ok(Some(mesh)) = cluster.agent.get_document(&GetMesh, REQUEST_TIMEOUT).await {
        return Some(mesh);
    }
    for gateway in &cluster.gateways {
        let view = gateway.admin.get_document(&GetView, REQUEST_TIMEOUT).await.unwrap_or_default();
        if let Some(mesh) = view.read().unwrap_or_default().mesh {
            return Some(mesh);
        }
    }
    None
}

/// The pod names by IP address, including pods without a sidecar.
pub(super) async fn names_of_addresses(clients: &Clients, cluster: &str) -> Result<BTreeMap<IpAddr, String>> {
    let Some(client) = clients.0.get(cluster) else { return Ok(BTreeMap::new()) };
    let all = Api::<Pod>::all(client.clone()).list(&ListParams::default()).await.map_err(client::explain)?;
    let mut names = BTreeMap::new();
    for pod in pods::in_use(all.iter()) {
        let (name, described) = pods::describe(pod);
        let node =
            pod.spec.as_ref().filter(|spec| spec.host_network == Some(true)).and_then(|it| it.node_name.as_ref());
        let name = node.map_or(name, |node| format!("node {node}"));
        names.extend(described.addresses.into_iter().map(|address| (address, name.clone())));
    }
    Ok(names)
}

/// The names of the pods behind a service.
pub(super) async fn pods_behind(clients: &Clients, cluster: &str, service: &str) -> Vec<String> {
    let (Some(client), Some((namespace, name))) = (clients.0.get(cluster), service.split_once('/')) else {
        return Vec::new();
    };
    let slices = Api::<EndpointSlice>::namespaced(client.clone(), namespace);
    let of_service = ListParams::default().labels(&format!("kubernetes.io/service-name={name}"));
    let slices = slices.list(&of_service).await.map(|list| list.items).unwrap_or_default();
    let endpoints = slices.into_iter().flat_map(|slice| slice.endpoints.unwrap_or_default());
    let pods = endpoints.filter_map(|endpoint| endpoint.target_ref?.name);
    pods.collect_tree::<BTreeSet<_>>().into_iter().collect()
}

/// What the agents of all clusters read, with `newer` on top of what one of them has, or each.
pub(super) async fn manifests(
    clusters: &[Cluster],
    clients: &Clients,
    newer: &[Manifest],
    of: Option<&ClusterName>,
) -> Result<Vec<ClusterManifests>> {
    let mut all = Vec::new();
    for cluster in clusters {
        let Some(client) = clients.0.get(&cluster.name) else { continue };
        let newer = if of.is_none_or(|name| name.as_str() == cluster.name) { newer } else { &[] };
        let context = || format!("the objects of {} cannot be read", cluster.name);
        let mut objects = Box::pin(objects::read_all(client)).await.with_context(context)?;
        Box::pin(objects::add_secrets(client, &mut objects)).await.with_context(context)?;

        let read = described(objects, mesh_info(cluster)?, newer);
        let unforwarded_zones = Box::pin(unforwarded_zones(client, &read)).await;
        all.push(ClusterManifests { kubernetes: Some(Kubernetes { unforwarded_zones }), ..read });
    }
    Ok(all)
}

/// The zones of aliases that the cluster's DNS does not forward. Whoever may not read `kube-system` still gets the other
/// findings.
async fn unforwarded_zones(client: &Client, cluster: &ClusterManifests) -> BTreeSet<String> {
    cluster_dns::unforwarded(client, cluster.zones_of_aliases()).await.unwrap_or_else(|error| {
        let name = &cluster.mesh.cluster;
        note(&format!("warning: not analyzed: whether the ExternalName Services of {name} resolve: {error:#}"));
        BTreeSet::new()
    })
}

/// What the agent of one cluster reads, and whether the operator could read all its Secrets too.
pub(crate) async fn stored_manifests(client: &Client, mesh: MeshInfo) -> Result<(ClusterManifests, Result<()>)> {
    let mut objects = Box::pin(objects::read_all(client)).await?;
    let secrets = Box::pin(objects::add_secrets(client, &mut objects)).await;
    Ok((described(objects, mesh, &[]), secrets))
}

/// The Secrets and ConfigMaps that the objects of a cluster name.
pub(crate) async fn certificates_in_use(client: &Client) -> Result<Vec<federation_crds::ManifestKey>> {
    let objects = Box::pin(objects::read_all(client)).await?;
    Ok(config::resolve::secrets::wanted(&objects.inventory).into_iter().collect())
}

/// The `hostNames` that are in effect in a cluster, as its agent decides.
pub(crate) async fn host_names(client: &Client) -> Result<Vec<String>> {
    if !objects::has_host_names(client).await? {
        return Ok(Vec::new());
    }

    let inventory = Box::pin(objects::read_all(client)).await?.inventory;
    // The names do not depend on the trust domain.
    let local = config::local::build(&inventory, &TrustDomain::new("cluster.local")?);
    let manifests = config::Configuration::default().followed_by(&inventory.manifests);
    Ok(config::host_names(&manifests, &local).into_keys().collect())
}

fn described(objects: objects::Objects, mesh: MeshInfo, newer: &[Manifest]) -> ClusterManifests {
    let objects::Objects { mut inventory, mut findings, gateways, .. } = objects;
    inventory.manifests = manifests::overlay(inventory.manifests, newer.to_vec());
    let local = config::local::build(&inventory, &mesh.trust_domain);
    let cluster = ClusterManifests {
        mesh,
        manifests: inventory.manifests,
        local,
        gaps: Default::default(),
        found: Vec::new(),
        members: Default::default(),
        kubernetes: Some(Kubernetes::default()),
    };
    findings.extend(gateways.outages(&cluster.gateways()));
    cluster.with_found(findings, newer)
}

/// A cluster that has not joined yet can be analyzed, too.
pub(super) fn mesh_info(cluster: &Cluster) -> Result<MeshInfo> {
    let name = ClusterName::new(&cluster.name)?;
    let mesh_id = MeshId::new(&cluster.mesh_id).or_else(|_| MeshId::new("local"))?;
    let trust_domain =
        TrustDomain::new(&cluster.trust_domain).unwrap_or_else(|_| TrustDomain::of_cluster(&name, &mesh_id));
    Ok(MeshInfo {
        mesh_id,
        cluster: name,
        trust_domain,
        roots: Vec::new(),
        bundle_serial: 0,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    })
}
