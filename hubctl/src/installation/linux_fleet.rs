//! A fleet as an installation: its plan knows every process and address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use config::analyze::ClusterManifests;
use federation_crds::Manifest;
use fleet::kind::KindCluster;
use fleet::plan::{ClusterPlan, EDGE_NAMESPACE, EdgePlan, Plan, PodPlan, at, port};
use fleet::{Fleet, NetworkMode};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, MeshInfo, SYSTEM_NAMESPACE, Workload};
use tokio::net::TcpSocket;

use super::fleet::RunningFleet;
use super::kubernetes::NamedContext;
use super::listener::Listener;
use super::model::{Cluster, EdgeGateway, Pod, Process, Sidecar};
use crate::manifests;

impl RunningFleet for Fleet {
    fn name(&self) -> String {
        self.plan().name.to_string()
    }

    fn directory(&self) -> &Path {
        self.layout.root()
    }

    fn kind_contexts(&self) -> Option<Vec<NamedContext>> {
        let named = |name: String| NamedContext { context: KindCluster::of(self, &name).context, cluster: Some(name) };
        let contexts = self.plan().clusters.iter().map(|cluster| named(cluster.name.to_string()));
        (self.plan().ground == NetworkMode::Kind).then(|| contexts.collect())
    }

    fn clusters(&self) -> Vec<Cluster> {
        self.plan().clusters.iter().map(|plan| cluster(self.plan(), plan)).collect()
    }

    fn agent_directory(&self, cluster: &str) -> PathBuf {
        self.layout.agent(cluster)
    }

    fn manifest_directory(&self, cluster: &str) -> PathBuf {
        self.layout.manifests(cluster)
    }

    fn manifests(&self, newer: &[Manifest], of: Option<&ClusterName>) -> Vec<ClusterManifests> {
        manifests(self, newer, of)
    }

    fn names_of_addresses(&self, cluster: &str) -> BTreeMap<IpAddr, String> {
        let plans = self.plan().clusters.iter().filter(|plan| plan.name.as_str() == cluster);
        let pods = plans.flat_map(|plan| &plan.pods);
        pods.map(|pod| (pod.ip.into(), format!("{}/{}", pod.namespace, pod.name))).collect_tree()
    }

    fn pods_behind(&self, cluster: &str, service: &str) -> Vec<String> {
        pods_behind(self, cluster, service)
    }

    fn socket_beside(&self, address: IpAddr) -> Result<Option<TcpSocket>> {
        let socket = self.network_of(address)?.map(fleet::NetworkNamespace::socket);
        socket.transpose().context("cannot enter its network namespace")
    }
}

fn cluster(mesh: &Plan, plan: &ClusterPlan) -> Cluster {
    let system = |role: &str, name: &str, ip| Process {
        name: name.to_owned(),
        node: format!("{role}~{SYSTEM_NAMESPACE}/{name}"),
        admin: Listener::Socket(at(ip, port::ADMIN)),
    };
    Cluster {
        name: plan.name.to_string(),
        mesh_id: mesh.mesh.to_string(),
        hub_roots: [].into(),
        trust_domain: plan.trust_domain.to_string(),
        agent: Listener::Socket(at(plan.agent, port::ADMIN)),
        agents: vec![system("agent", "agent", plan.agent)],
        gateways: plan.gateways.iter().map(|gateway| system("gateway", &gateway.name, gateway.ip)).collect(),
        edges: plan.edges.iter().map(edge).collect(),
        dns: vec![system("dns", "dns", plan.dns)],
        resolver: Listener::Socket(plan.resolver()),
        pods: plan.pods.iter().map(pod).collect(),
        namespaces: plan.pods.iter().map(|pod| pod.namespace.to_string()).collect_tree(),
    }
}

fn edge(plan: &EdgePlan) -> EdgeGateway {
    EdgeGateway {
        process: Process {
            name: plan.name.clone(),
            node: format!("edge~{EDGE_NAMESPACE}/{}", plan.name),
            admin: Listener::Socket(at(plan.ip, port::ADMIN)),
        },
        workload: plan.name.clone(),
        role: plan.role.as_str(),
        namespace: EDGE_NAMESPACE.to_owned(),
        service_account: plan.service_account.clone(),
    }
}

fn pod(plan: &PodPlan) -> Pod {
    let sidecar = || Sidecar {
        admin: Listener::Socket(plan.admin()),
        outbound: Listener::Socket(plan.proxy()),
        is_starting: false,
    };
    Pod {
        name: plan.name.clone(),
        workload: plan.workload.clone(),
        namespace: plan.namespace.to_string(),
        service_account: plan.service_account.clone(),
        labels: plan.labels.clone(),
        sidecar: plan.mesh.then(sidecar),
    }
}

/// By the EndpointSlices of the cluster's directory, which also has those of Services that were applied later.
fn pods_behind(fleet: &Fleet, cluster: &str, service: &str) -> Vec<String> {
    let (namespace, name) = service.split_once('/').unwrap_or_default();
    let objects = fleet::manifests::read_directory(&fleet.layout.manifests(cluster));
    let slices = objects.iter().filter(|object| {
        let metadata = &object["metadata"];
        metadata["labels"]["kubernetes.io/service-name"] == name
            && metadata["namespace"].as_str().unwrap_or("default") == namespace
    });
    let endpoints = slices.flat_map(|slice| slice["endpoints"].as_array().into_iter().flatten());
    let pods: BTreeSet<&str> = endpoints.filter_map(|endpoint| endpoint["targetRef"]["name"].as_str()).collect_tree();
    pods.into_iter().map(str::to_owned).collect()
}

fn manifests(fleet: &Fleet, newer: &[Manifest], of: Option<&ClusterName>) -> Vec<ClusterManifests> {
    if of.is_some() {
        return fleet_manifests(fleet, of.map(|name| (name, newer)));
    }
    let with = |cluster: ClusterManifests| {
        let mut with = ClusterManifests::new(cluster.mesh, manifests::overlay(cluster.manifests, newer.to_vec()));
        for (name, workload) in cluster.local.workloads {
            with.local.workloads.entry(name).or_insert(workload);
        }
        with.with_found(cluster.found, newer)
    };
    fleet_manifests(fleet, None).into_iter().map(with).collect()
}

/// What is in the directories of all clusters of a fleet, with `newer` on top of those of one of them.
fn fleet_manifests(fleet: &Fleet, newer: Option<(&ClusterName, &[Manifest])>) -> Vec<ClusterManifests> {
    let of = |cluster: &ClusterPlan| {
        let newer = newer.filter(|(name, _)| **name == cluster.name).map_or(&[][..], |(_, newer)| newer);
        let mesh = MeshInfo {
            mesh_id: fleet.plan().mesh.clone(),
            cluster: cluster.name.clone(),
            trust_domain: cluster.trust_domain.clone(),
            roots: Vec::new(),
            bundle_serial: 0,
            evacuation: None,
            host_names: Default::default(),
            holder_epoch: mesh::model::HolderEpoch::Untracked,
        };
        let mut read = manifests::of_directory(mesh, &fleet.layout.manifests(cluster.name.as_str()), newer);
        add_clients(&mut read, cluster);
        read
    };
    fleet.plan().clusters.iter().map(of).collect()
}

/// Workloads without a Service are known to the agent by their registration only.
fn add_clients(read: &mut ClusterManifests, cluster: &ClusterPlan) {
    for pod in cluster.pods.iter().filter(|pod| pod.mesh) {
        let workload = || Workload {
            namespace: pod.namespace.clone(),
            name: pod.name.clone(),
            service_account: pod.service_account.clone(),
            labels: pod.labels.clone().into(),
            ports: Vec::new(),
            mtls: mesh::model::MtlsMode::Permissive,
            global_number: None,
            locality: String::new(),
            config: std::sync::Arc::default(),
        };
        read.local.workloads.entry(format!("{}/{}", pod.namespace, pod.name)).or_insert_with(workload);
    }
}
