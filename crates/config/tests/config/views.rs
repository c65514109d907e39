//! The view of a proxy in a compiled cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::resolve::addresses::workload_key;
use config::{Compiled, LocalCluster, LocalService};
use mesh::model::{MeshInfo, Service, ServiceName, View, Workload, WorkloadConfig, read_document};

pub(crate) fn mesh_info() -> MeshInfo {
    MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: "east".parse().unwrap(),
        trust_domain: "east.demo".parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    }
}

/// The view of a pod that knows every service, after its configuration has travelled as a document.
pub(crate) fn view(local: &LocalCluster, compiled: &Compiled, pod: &str) -> View {
    let document = serde_json::to_vec(&compiled.workloads.get(pod).cloned().unwrap_or_default()).unwrap();
    assert!(document.len() < 15 << 20, "the proxy cannot receive {} bytes", document.len());
    let (config, unknown) = read_document::<WorkloadConfig>(&document).unwrap();
    assert_eq!(unknown, [""; 0]);
    let by_name = |service: Service| (service.name.clone(), Arc::new(service));
    View {
        mesh: Some(mesh_info().into()),
        services: local.services.iter().map(|(name, it)| service(name, it, compiled)).map(by_name).collect(),
        service_entries: compiled.entries.values().cloned().map(by_name).collect(),
        workload: Some(Workload { config: config.into(), ..local.workloads[pod].clone() }.into()),
        ..View::default()
    }
}

fn service(name: &ServiceName, local: &LocalService, compiled: &Compiled) -> Service {
    let mut endpoints = local.endpoints.clone();
    for endpoint in &mut endpoints {
        let plain = compiled.plain_ports.get(&workload_key(name.namespace(), endpoint)).cloned().unwrap_or_default();
        endpoint.plain_ports = endpoint.ports.values().copied().filter(|port| plain.contains(*port)).collect();
    }
    Service {
        name: name.clone(),
        ports: local.ports.clone(),
        endpoints,
        cluster_addresses: local.addresses.clone(),
        is_defined_locally: false,
        config: compiled.services.get(name).cloned().unwrap_or_default().into(),
        global: false,
        headless: local.headless,
        export: None,
        clusterset_addresses: Vec::new(),
        imports: BTreeMap::new(),
        listeners: BTreeMap::new(),
    }
}
