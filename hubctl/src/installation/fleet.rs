//! A fleet as an installation: its plan knows every process and address.

use std::collections::BTreeSet;

use config::analyze::ClusterManifests;
use federation_crds::Manifest;
use fleet::Fleet;
use fleet::file::{EdgeRole, PortProtocol};
use fleet::plan::{ClusterPlan, EDGE_NAMESPACE, EdgePlan, Plan, PodPlan, at, port};
use mesh::model::{ClusterName, SYSTEM_NAMESPACE, ServicePort};

use super::listener::Listener;
use super::model::{Cluster, EdgeGateway, Import, Pod, Process, Sidecar};
use crate::manifests;

pub(super) fn clusters(plan: &Plan) -> Vec<Cluster> {
    plan.clusters.iter().map(|cluster| self::cluster(plan, cluster)).collect()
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
        trust_domain: plan.trust_domain.to_string(),
        agent: Listener::Socket(at(plan.agent, port::ADMIN)),
        agents: vec![system("agent", "agent", plan.agent)],
        gateways: plan.gateways.iter().map(|gateway| system("gateway", &gateway.name, gateway.ip)).collect(),
        edges: plan.edges.iter().map(edge).collect(),
        dns: vec![system("dns", "dns", plan.dns)],
        resolver: Listener::Socket(plan.resolver()),
        pods: plan.pods.iter().map(pod).collect(),
        namespaces: plan.pods.iter().map(|pod| pod.namespace.to_string()).collect(),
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
        role: match plan.role {
            EdgeRole::Ingress => "ingress",
            EdgeRole::Egress => "egress",
        },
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

/// By the manifests that the clusters have now, because exports may have been applied or deleted since the fleet started.
/// `None` if a file is invalid: only the agent knows its last valid content.
pub(super) fn imports(fleet: &Fleet) -> Option<Vec<Import>> {
    let clusters = manifests::fleet_manifests(fleet, None);
    if clusters.iter().any(|cluster| !cluster.found.is_empty()) {
        return None;
    }
    let mut imports = Vec::new();
    for from in &clusters {
        for to in clusters.iter().map(|to| &to.mesh.cluster).filter(|to| **to != from.mesh.cluster) {
            imports.extend(from.exported_to(to).map(|(name, service)| Import {
                namespace: name.namespace().to_string(),
                name: name.name().to_owned(),
                from: from.mesh.cluster.to_string(),
                to: to.to_string(),
                ports: service.ports.iter().map(probed_port).collect(),
            }));
        }
    }
    Some(imports)
}

/// A port of an unknown protocol is only connected to.
fn probed_port(port: &ServicePort) -> (u16, PortProtocol) {
    (port.number, PortProtocol::parse(port.protocol.as_str()).unwrap_or(PortProtocol::Tcp))
}

/// By the EndpointSlices of the cluster's directory, which also has those of Services that were applied later.
pub(super) fn pods_behind(fleet: &Fleet, cluster: &str, service: &str) -> Vec<String> {
    let (namespace, name) = service.split_once('/').unwrap_or_default();
    let objects = fleet::manifests::read_directory(&fleet.layout.manifests(cluster));
    let slices = objects.iter().filter(|object| {
        let metadata = &object["metadata"];
        metadata["labels"]["kubernetes.io/service-name"] == name
            && metadata["namespace"].as_str().unwrap_or("default") == namespace
    });
    let endpoints = slices.flat_map(|slice| slice["endpoints"].as_array().into_iter().flatten());
    let pods: BTreeSet<&str> = endpoints.filter_map(|endpoint| endpoint["targetRef"]["name"].as_str()).collect();
    pods.into_iter().map(str::to_owned).collect()
}

pub(super) fn manifests(fleet: &Fleet, newer: &[Manifest], of: Option<&ClusterName>) -> Vec<ClusterManifests> {
    if of.is_some() {
        return manifests::fleet_manifests(fleet, of.map(|name| (name, newer)));
    }
    let with = |cluster: ClusterManifests| {
        let mut with = ClusterManifests::new(cluster.mesh, manifests::overlay(cluster.manifests, newer.to_vec()));
        for (name, workload) in cluster.local.workloads {
            with.local.workloads.entry(name).or_insert(workload);
        }
        with.with_found(cluster.found, newer)
    };
    manifests::fleet_manifests(fleet, None).into_iter().map(with).collect()
}
