//! The views and certificates of the two pods' sidecars: fixed views, real certificates.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use identity::{ClusterCa, Credentials, TrustBundles};
use mesh::model::{
    AddressEntry, ClusterName, Endpoint, MeshId, MeshInfo, MtlsMode, Namespace, OutboundPolicy, Pod, Protocol, Service,
    ServicePort, SpiffeId, TrustDomain, UnknownHosts, View, Workload, WorkloadConfig, WorkloadPort,
};
use proxy::inbound::InterceptionMode;

/// The pod that only connects.
pub(crate) struct Client {
    /// Its outbound policy for unknown hosts.
    pub(crate) unknown: UnknownHosts,
}

/// The pod with the application.
pub(crate) struct Server {
    pub(crate) mode: MtlsMode,
}

/// The identity and the view of a sidecar.
pub(crate) struct SidecarSetup {
    pub(crate) credentials: Credentials,
    pub(crate) view: View,
    pub(crate) interception: InterceptionMode,
}

pub(crate) trait PodKind {
    fn account(&self) -> &'static str;
    fn workload(&self) -> Workload;
}

impl PodKind for Client {
    fn account(&self) -> &'static str {
        "web"
    }

    fn workload(&self) -> Workload {
        let outbound = OutboundPolicy { unknown: self.unknown.clone(), ..OutboundPolicy::default() };
        let config = Arc::new(WorkloadConfig { outbound, ..WorkloadConfig::default() });
        Workload { config, ..workload("web", MtlsMode::Permissive, Vec::new()) }
    }
}

impl PodKind for Server {
    fn account(&self) -> &'static str {
        "reviews"
    }

    fn workload(&self) -> Workload {
        let port = |number, protocol, service_port| WorkloadPort {
            identifies_clients: None,
            number,
            name: String::new(),
            protocol,
            service_ports: BTreeSet::from([service_port]),
            exports: BTreeMap::new(),
            services: BTreeSet::from(["default/reviews".parse().unwrap()]),
        };
        let ports = vec![port(9080, Protocol::Http, 80), port(3306, Protocol::TcpServerFirst, 3306)];
        workload("reviews", self.mode, ports)
    }
}

fn workload(account: &str, mtls: MtlsMode, ports: Vec<WorkloadPort>) -> Workload {
    Workload {
        namespace: Namespace::new("default").unwrap(),
        name: format!("{account}-1"),
        service_account: account.to_owned(),
        labels: Default::default(),
        ports,
        mtls,
        global_number: None,
        locality: String::new(),
        config: Arc::default(),
    }
}

/// The cluster's certificate authority.
pub(crate) struct Authority {
    _directory: tempfile::TempDir,
    ca: ClusterCa,
}

impl Authority {
    pub(crate) fn new() -> Self {
        identity::install_crypto();
        let directory = tempfile::tempdir().unwrap();
        let ca = ClusterCa::load_or_create(&directory.path().join("ca"), &trust_domain()).unwrap();
        Self { _directory: directory, ca }
    }

    pub(crate) fn pod(&self, kind: &dyn PodKind) -> SidecarSetup {
        let svid =
            self.ca.issue_with_new_key(&id(kind.account()), Duration::from_secs(3600), SystemTime::now()).unwrap();
        let bundles = TrustBundles::from(self.ca.bundle(1).unwrap());
        SidecarSetup {
            credentials: Credentials::fixed(svid, bundles),
            view: view(kind.workload()),
            interception: InterceptionMode::Redirect,
        }
    }
}

fn trust_domain() -> TrustDomain {
    TrustDomain::new("east.demo").unwrap()
}

fn id(account: &str) -> SpiffeId {
    SpiffeId::new(trust_domain(), Namespace::new("default").unwrap(), account).unwrap()
}

fn addresses(texts: [&str; 2]) -> Vec<IpAddr> {
    texts.iter().map(|text| text.parse().unwrap()).collect()
}

fn view(workload: Workload) -> View {
    let services = [
        service("reviews", ["10.96.0.10", "fd96::10"], (80, 9080), Protocol::Http),
        service("banner", ["10.96.0.11", "fd96::11"], (3306, 3306), Protocol::TcpServerFirst),
        service("silent", ["10.96.0.12", "fd96::12"], (7000, 7000), Protocol::Auto),
        service("late", ["10.96.0.13", "fd96::13"], (7001, 7778), Protocol::Auto),
    ];
    let mesh = MeshInfo {
        mesh_id: MeshId::new("demo").unwrap(),
        cluster: ClusterName::new("east").unwrap(),
        trust_domain: trust_domain(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let pods = addresses(["10.77.0.2", "fd77::2"]).into_iter().map(|address| {
        let services = services.iter().map(|service| service.name.clone()).collect();
        let pod = Pod { name: "reviews-1".to_owned(), identity: Some(id("reviews")), plain_ports: Default::default() };
        (address, Arc::new(AddressEntry { address, services, pod: Some(pod) }))
    });
    View {
        revision: 1,
        mesh: Some(Arc::new(mesh)),
        addresses: pods.collect(),
        services: services.iter().map(|service| (service.name.clone(), Arc::new(service.clone()))).collect(),
        workload: Some(Arc::new(workload)),
        ..View::default()
    }
}

fn service(name: &str, own: [&str; 2], (number, port): (u16, u16), protocol: Protocol) -> Service {
    let endpoint = |address| Endpoint {
        hostname: None,
        name: "reviews-1".to_owned(),
        address,
        ports: BTreeMap::from([(number, port)]),
        identity: Some(id("reviews")),
        labels: Default::default(),
        locality: String::new(),
        ready: true,
        other_addresses: Vec::new(),
        plain_ports: BTreeSet::new(),
        pod_number: None,
        unmeshed_identity: None,
        weight: 1,
    };
    Service {
        name: format!("default/{name}").parse().unwrap(),
        global: false,
        headless: false,
        clusterset_addresses: Vec::new(),
        listeners: Default::default(),
        cluster_addresses: addresses(own),
        is_defined_locally: false,
        ports: vec![ServicePort { name: "main".to_owned(), number, protocol }],
        endpoints: addresses(["10.77.0.2", "fd77::2"]).into_iter().map(endpoint).collect(),
        export: None,
        imports: BTreeMap::new(),
        config: Arc::default(),
    }
}
