//! The processes and manifests of a machine. Pure.

use std::net::{Ipv4Addr, SocketAddr};

use federation_crds::{
    EXPORT_TO_ANNOTATION, EXTERNAL_ANNOTATION, FREE_NAME_ANNOTATION, MESHED_ANNOTATION, POD_LABELS_ANNOTATION,
    SERVICE_ACCOUNT_ANNOTATION, UNMESHED_ACCOUNT_ANNOTATION,
};
use hub_client::MemberFile;
use mesh::model::{ClusterName, MTLS_PORT, SYSTEM_NAMESPACE, ServiceName};
use serde_json::{Value, json};

use crate::directory::Directory;
use crate::server::Server;
use crate::settings::{Export, ExportedPort, Import, ServicePort, Settings};

/// The name of the agent's process.
pub const AGENT: &str = "agent";
/// The name of the gateway's process.
pub const GATEWAY: &str = "gateway";
pub(crate) const AGENT_HOST: u8 = 1;
const GATEWAY_HOST: u8 = 2;
pub(crate) const DISCOVERY_PORT: u16 = 15010;
pub(crate) const CA_PORT: u16 = 15012;
const ADMIN_PORT: u16 = 15020;

/// One process. It is restarted when anything here changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Process {
    /// Also the name of its directory.
    pub name: String,
    /// Its admin listener.
    pub admin: SocketAddr,
    /// What it exports or imports.
    pub ports: Vec<ServedPort>,
    pub(crate) program: &'static str,
    pub(crate) config: Value,
    /// `None` for the agent.
    pub(crate) workload: Option<Workload>,
}

/// A port that a process exports or imports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServedPort {
    /// Its name in the mesh.
    pub target: ServicePort,
    /// The address at which the exported server or the import listens.
    pub local: Server,
    /// Whether the server is on the machine.
    pub is_export: bool,
    /// Whether it is a UDP port.
    pub is_udp: bool,
}

/// How a proxy is registered with the agent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Workload {
    pub(crate) namespace: String,
    pub(crate) name: String,
    pub(crate) service_account: String,
}

impl Workload {
    fn of_sidecar(identity: &ServiceName, host: u8) -> Self {
        Self {
            namespace: identity.namespace().to_string(),
            name: pod_name(host),
            service_account: identity.name().to_owned(),
        }
    }
}

fn pod_name(host: u8) -> String {
    format!("sidecar-{host}")
}

/// An address in the machine's network.
pub(crate) fn address(network: Ipv4Addr, host: u8, port: u16) -> SocketAddr {
    let [a, b, c, _] = network.octets();
    ([a, b, c, host], port).into()
}

/// The agent, the gateway, and the sidecars.
pub fn processes(directory: &Directory, member: &MemberFile, settings: &Settings) -> Vec<Process> {
    let planner = Planner { directory, settings };
    let exports = settings.exports.iter().filter(|it| it.host_name().is_none()).map(|export| planner.export(export));
    let imports = settings.imports.iter().map(|import| planner.import(import));
    [planner.agent(member), planner.gateway()].into_iter().chain(exports).chain(imports).collect()
}

struct Planner<'a> {
    directory: &'a Directory,
    settings: &'a Settings,
}

impl Planner<'_> {
    fn at(&self, host: u8, port: u16) -> SocketAddr {
        address(self.settings.network, host, port)
    }

    fn agent(&self, member: &MemberFile) -> Process {
        let [discovery, ca, admin] = [DISCOVERY_PORT, CA_PORT, ADMIN_PORT].map(|port| self.at(AGENT_HOST, port));
        let mut config = json!({
            "cluster": member.cluster,
            "mesh_id": member.mesh_id,
            "data_dir": self.directory.agent().to_string_lossy(),
            "source": {"directory": self.directory.manifests().to_string_lossy()},
            "listen": {"discovery": discovery, "ca": ca, "admin": admin},
            "gateways": [{"name": GATEWAY, "hbone": self.at(GATEWAY_HOST, MTLS_PORT)}],
            "outbound_only": true,
            "relays": self.settings.relays,
        });

        if self.settings.exports.iter().any(|export| export.host_name().is_some()) {
            config["allow_all_external_hosts"] = json!(true);
        }

        Process { name: AGENT.to_owned(), admin, ports: Vec::new(), program: "isthmus-agent", config, workload: None }
    }

    fn gateway(&self) -> Process {
        let config = json!({
            "name": GATEWAY,
            "listen": {"hbone": self.at(GATEWAY_HOST, MTLS_PORT), "quic": "[::]:0"},
            "tunnel": {"outbound_only": true, "connections": 1},
        });
        let workload =
            Workload { namespace: SYSTEM_NAMESPACE.into(), name: GATEWAY.into(), service_account: GATEWAY.into() };
        let hosts = self.settings.exports.iter().filter(|export| export.host_name().is_some());
        let ports = hosts.flat_map(served_ports).collect();
        Process { ports, ..self.proxy("isthmus-gateway", GATEWAY.to_owned(), GATEWAY_HOST, workload, config) }
    }

    fn export(&self, export: &Export) -> Process {
        let Export { service, ports, host, .. } = export;
        let configured = ports
            .iter()
            .map(|(number, it)| json!({"number": number, "app": it.local, "protocol": it.protocol.as_str()}));
        let config = json!({"ports": Vec::from_iter(configured)});
        Process { ports: served_ports(export).collect(), ..self.sidecar(service, *host, config) }
    }

    fn import(&self, import: &Import) -> Process {
        let Import { target, local, identity, host } = import.clone();
        let config = json!({"forwards": [{"listen": local, "to": format!("{}:{}", target.service.clusterset_host(), target.port)}]});
        Process {
            ports: vec![ServedPort { target, local: Server::Address(local), is_export: false, is_udp: false }],
            ..self.sidecar(&identity, host, config)
        }
    }

    fn sidecar(&self, identity: &ServiceName, host: u8, mut config: Value) -> Process {
        let mtls = self.at(host, MTLS_PORT);
        config["listen"]["mtls"] = json!(mtls);
        config["bind"] = json!(mtls.ip());
        config["plain_text"] = json!(false);
        self.proxy("isthmus-sidecar", pod_name(host), host, Workload::of_sidecar(identity, host), config)
    }

    fn proxy(&self, program: &'static str, name: String, host: u8, workload: Workload, mut config: Value) -> Process {
        let admin = self.at(host, ADMIN_PORT);
        config["listen"]["admin"] = json!(admin);
        config["credential"] = json!(self.directory.credential(&name).to_string_lossy());
        // A service that takes over an address must not start with the cached policies of another.
        let cache = format!("cache.{}.{}", workload.namespace, workload.service_account);
        config["cache_dir"] = json!(self.directory.process(&name).join(cache).to_string_lossy());
        Process { name, admin, ports: Vec::new(), program, config, workload: Some(workload) }
    }
}

fn served_ports(export: &Export) -> impl Iterator<Item = ServedPort> {
    export.ports.iter().map(|(port, it)| ServedPort {
        target: ServicePort { service: export.service.clone(), port: *port },
        local: it.local.clone(),
        is_export: true,
        is_udp: it.protocol.is_udp(),
    })
}

/// Returns the manifests as YAML: a Service and a ServiceExport for each export, and an EndpointSlice for each export
/// that has a sidecar.
pub fn manifests(settings: &Settings) -> String {
    let objects = settings.exports.iter().flat_map(|export| match export.host_name() {
        Some(host) => objects_of_host(export, host),
        None => objects_of_sidecar(settings.network, export),
    });
    let documents: String = objects.map(|object| format!("---\n{object:#}\n")).collect();
    format!("# Generated by `hubctl machine`. Put your own objects into other files.\n{documents}")
}

fn objects_of_sidecar(network: Ipv4Addr, export: &Export) -> Vec<Value> {
    let name = export.service.name();
    let namespace = export.service.namespace();
    let ports: Vec<_> = export.ports.iter().map(|(number, it)| service_port(*number, it)).collect();
    let service =
        json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata(export), "spec": {"ports": ports}});

    let slice = json!({
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {
            "name": name,
            "namespace": namespace,
            "labels": {"kubernetes.io/service-name": name},
            "annotations": {
                SERVICE_ACCOUNT_ANNOTATION: name,
                MESHED_ANNOTATION: "true",
                POD_LABELS_ANNOTATION: format!("app={name}"),
            },
        },
        "addressType": "IPv4",
        "endpoints": [{
            "addresses": [address(network, export.host, MTLS_PORT).ip()],
            "targetRef": {"kind": "Pod", "name": pod_name(export.host), "namespace": namespace},
        }],
        "ports": ports,
    });

    vec![service, slice, service_export(export)]
}

/// Returns the Service and the ServiceExport for a server that is given by its host name.
///
/// The host gets the label and the identity that a sidecar would have, so that the same policies apply.
fn objects_of_host(export: &Export, host: &str) -> Vec<Value> {
    let name = export.service.name();
    let port = |(number, it): (&u16, &ExportedPort)| {
        let mut port = service_port(*number, it);
        port["targetPort"] = json!(it.local.port());
        port
    };
    let spec =
        json!({"type": "ExternalName", "externalName": host, "ports": Vec::from_iter(export.ports.iter().map(port))});
    let mut service = json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata(export), "spec": spec});
    service["metadata"]["labels"] = json!({"app": name});

    let mut exported = service_export(export);
    exported["metadata"]["annotations"][EXTERNAL_ANNOTATION] = json!("allow");
    exported["metadata"]["annotations"][UNMESHED_ACCOUNT_ANNOTATION] = json!(name);
    vec![service, exported]
}

fn metadata(export: &Export) -> Value {
    json!({"name": export.service.name(), "namespace": export.service.namespace()})
}

fn service_port(number: u16, exported: &ExportedPort) -> Value {
    let mut port = json!({"name": format!("port-{number}"), "port": number});
    if exported.protocol.is_udp() {
        port["protocol"] = json!("UDP");
    } else {
        port["appProtocol"] = json!(exported.protocol.as_str());
    }
    port
}

fn service_export(export: &Export) -> Value {
    let mut metadata = metadata(export);
    if !export.to.is_empty() {
        metadata["annotations"][EXPORT_TO_ANNOTATION] =
            json!(Vec::from_iter(export.to.iter().map(ClusterName::as_str)).join(","));
    }
    if export.needs_free_name {
        metadata["annotations"][FREE_NAME_ANNOTATION] = json!("true");
    }
    json!({"apiVersion": "multicluster.x-k8s.io/v1beta1", "kind": "ServiceExport", "metadata": metadata})
}

#[cfg(test)]
mod tests {
    use mesh::model::Protocol;

    use super::*;

    #[test]
    fn the_agent_gets_no_key_that_the_last_release_rejects_unless_a_host_is_exported() {
        let directory = Directory::new("machine").unwrap();
        let member = MemberFile {
            mesh_id: "demo".parse().unwrap(),
            cluster: "vm".parse().unwrap(),
            trust_domain: "vm.demo".parse().unwrap(),
            hub_trust_domain: "hub.demo".parse().unwrap(),
            hub_roots_pem: String::new(),
            hub_addresses: Vec::new(),
        };

        for (local, expected) in [("5432", None), ("db.example.com:5432", Some(&json!(true)))] {
            let mut settings = Settings::new(Ipv4Addr::LOCALHOST);
            let port = ExportedPort { local: local.parse().unwrap(), protocol: Protocol::Tcp };
            let options = crate::ExportOptions { to: Some(Vec::new()), is_shared: false };
            settings.export(&"db.shop:5432".parse().unwrap(), port, options).unwrap();

            let agent = processes(&directory, &member, &settings).into_iter().find(|it| it.name == AGENT).unwrap();
            assert_eq!(agent.config.get("allow_all_external_hosts"), expected, "{local}");
        }
    }
}
