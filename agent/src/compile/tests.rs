mod global_addresses;
mod incremental;
mod interim;
mod leaving;
mod revoked;

use std::net::IpAddr;
use std::sync::Arc;

use api::trust::{Bundle, Export, Gateway, GatewaySet, Signed};
use discovery::Kind;
use discovery::server::Peer;
use identity::{ClusterCa, TrustBundle};
use mesh::model::{
    ClusterName, ExportPolicy, HostEntry, MeshInfo, Namespace, RemoteCluster, Service, SpiffeId, TrustDomain,
    UnmeshedWorkload, Workload,
};
use prost::Message;

use super::*;
use crate::config::GatewayConfig;
use crate::imports::{AcceptedFact, AcceptedFacts, AcceptedMember};
use crate::listeners::ServicePortKey;
use crate::source::Content;
use config::{Inventory, local};

const MANIFESTS: &str = r#"
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {clusterIP: 10.0.0.7, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {ports: [{name: mysql, port: 3306}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: web-1
  labels: {kubernetes.io/service-name: web}
  annotations: {isthmus.dev/service-account: web, isthmus.dev/meshed: "true"}
addressType: IPv4
endpoints: [{addresses: [127.1.1.1], targetRef: {kind: Pod, name: web-1}}]
ports: [{name: http, port: 8080}]
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: web}
"#;

struct ClusterFixture {
    mesh: MeshInfo,
    local: LocalCluster,
    accepted: AcceptedFacts,
    addresses: OrdMap<ServiceName, Vec<IpAddr>>,
    pods: OrdMap<String, mesh::model::PodNumber>,
    stale: BTreeMap<ClusterName, u64>,
    shares: BTreeMap<ClusterName, u32>,
    registrations: BTreeMap<String, WorkloadRegistration>,
    gateways: Vec<GatewayConfig>,
    manifests: Vec<federation_crds::Manifest>,
}

impl ClusterFixture {
    fn new() -> Self {
        let trust_domain = TrustDomain::new("east.demo").unwrap();
        let manifests = federation_crds::parse_manifests(MANIFESTS, "test.yaml").unwrap_or_else(|e| panic!("{e}"));
        let gateway = GatewayConfig {
            name: "gateway-1".into(),
            hbone: "127.1.0.2:15008".parse().unwrap(),
            quic: "127.1.0.2:15443".into(),
            tcp: None,
        };
        Self {
            local: local::build(&Inventory::from_manifests(manifests.clone()), &trust_domain),
            mesh: MeshInfo {
                mesh_id: "demo".parse().unwrap(),
                cluster: "east".parse().unwrap(),
                trust_domain,
                roots: vec![vec![1]],
                bundle_serial: 1,
                evacuation: None,
                host_names: Default::default(),
                holder_epoch: mesh::model::HolderEpoch::Untracked,
            },
            accepted: AcceptedFacts::default(),
            addresses: OrdMap::new(),
            pods: OrdMap::new(),
            stale: BTreeMap::new(),
            shares: BTreeMap::new(),
            registrations: BTreeMap::new(),
            gateways: vec![gateway],
            manifests,
        }
    }

    fn import(&mut self, cluster: &str, exports: Vec<Export>) {
        let directory = tempfile::tempdir().unwrap();
        let trust_domain = TrustDomain::new(format!("{cluster}.demo")).unwrap();
        let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain).unwrap();
        let root = ca.root_der().clone();
        let bundle = Bundle {
            cluster: cluster.into(),
            trust_domain: trust_domain.to_string(),
            serial: 3,
            roots: vec![root.as_ref().to_vec()],
            handovers: Vec::new(),
        };
        let gateway =
            Gateway { name: "gateway-1".into(), quic_address: "127.2.0.2:15443".into(), tcp_address: String::new() };
        let set = GatewaySet { cluster: cluster.into(), serial: 4, gateways: vec![gateway], ..Default::default() };
        let exports = exports.into_iter().map(|export| {
            let name = format!("{}/{}", export.namespace, export.name).parse().unwrap();
            (name, AcceptedFact { signed: Signed::default(), value: export, present: true })
        });
        let member = AcceptedMember {
            scope: None,
            bundle: AcceptedFact { signed: Signed::default(), value: bundle, present: true },
            trust: TrustBundle::new(trust_domain, 3, vec![root]).unwrap(),
            gateways: Some(AcceptedFact { signed: Signed::default(), value: set, present: true }),
            exports: exports.collect(),
        };
        self.accepted.members.insert(cluster.parse().unwrap(), Arc::new(member));
    }

    fn sources(&self) -> Sources {
        let content = Content {
            inventory: Arc::new(Inventory { manifests: self.manifests.clone(), ..Inventory::default() }.into()),
            local: Arc::new(self.local.clone()),
            gateways: self.gateways.clone(),
            ..Content::default()
        };
        Sources {
            mesh: self.mesh.clone(),
            fence: Default::default(),
            scope: None,
            content: Arc::new(content),
            registrations: self.registrations.clone(),
            accepted: self.accepted.clone(),
            addresses: self.addresses.clone(),
            pods: self.pods.clone(),
            pod_ranges: BTreeMap::new(),
            global_positions: OrdMap::new(),
            families: Default::default(),
            stale: self.stale.clone(),
            shares: self.shares.clone(),
            trust: Arc::default(),
            connectivity: mesh::model::Connectivity::default(),
            revocations: mesh::model::Revocations::default(),
        }
    }

    fn compile(&self) -> Snapshot {
        let [snapshot, again] = [(); 2].map(|()| Compiler::new(self.sources(), &mut allocate).snapshot);
        assert_eq!(again, snapshot, "the same inputs give the same bytes");
        snapshot
    }
}

fn allocate(wanted: &BTreeSet<ServicePortKey>) -> BTreeMap<ServicePortKey, u16> {
    let mut ports = crate::listeners::PortAssignments::default();
    ports.assign(wanted, 0);
    ports.in_use()
}

fn export(name: &str, port: u32, created_at: u64, to_clusters: &[&str]) -> Export {
    Export {
        cluster: "west".into(),
        serial: 7,
        namespace: "default".into(),
        name: name.into(),
        ports: vec![api::trust::Port { name: "http".into(), number: port, protocol: "http".into() }],
        to_clusters: to_clusters.iter().map(|name| (*name).to_owned()).collect(),
        created_at,
        ..Export::default()
    }
}

fn service(snapshot: &Snapshot, name: &str) -> Option<Service> {
    let entry = snapshot.get(Kind::Service, name)?;
    let message = api::discovery::Service::decode(entry.bytes.as_slice()).unwrap();
    Some(Service::try_from(&message).unwrap())
}

fn host(snapshot: &Snapshot, name: &str) -> Option<HostEntry> {
    let entry = snapshot.get(Kind::HostEntry, name)?;
    Some(HostEntry::try_from(&api::discovery::HostEntry::decode(entry.bytes.as_slice()).unwrap()).unwrap())
}

#[test]
fn local_and_imported_services_become_one() {
    let mut fixture = ClusterFixture::new();
    fixture.import("west", vec![export("web", 81, 5, &[]), export("reviews", 9080, 5, &["east"])]);
    let snapshot = fixture.compile();
    let web = service(&snapshot, "default/web").unwrap();
    assert_eq!(web.ports.iter().map(|port| port.number).collect::<Vec<_>>(), [80, 81]);
    assert_eq!((web.endpoints.len(), web.imports.len()), (1, 1));
    assert_eq!(web.export, Some(ExportPolicy::Everyone));
    let reviews = service(&snapshot, "default/reviews").unwrap();
    assert_eq!((reviews.endpoints.len(), reviews.export), (0, None));
    assert_eq!(Vec::from_iter(&snapshot.shared_services), ["default/reviews", "default/web"]);
}

#[test]
fn an_export_outside_the_scope_gets_no_calls_to_an_import_of_its_name() {
    let mut fixture = ClusterFixture::new();
    fixture.import("west", vec![export("web", 80, 5, &[])]);
    let mut compiler = Compiler::new(fixture.sources(), &mut allocate);

    for (may_export, endpoints) in [("default", 1), ("shop", 0), ("default/web", 1)] {
        let scope = mesh::model::Scope { may_export: may_export.parse().unwrap(), ..Default::default() };
        compiler.update(Sources { scope: Some(scope), ..fixture.sources() }, &mut allocate);

        let web = service(compiler.snapshot(), "default/web").unwrap();
        assert_eq!(web.clusterset_endpoints().len(), endpoints, "{may_export}");
    }
}

#[test]
fn proxies_learn_that_their_cluster_has_a_service_without_addresses_pods_or_export() {
    let headless =
        "{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {clusterIP: None, ports: [{port: 5432}]}}";
    let mut fixture = fixture_of(headless);
    fixture.import("west", vec![export("db", 5432, 5, &[]), export("reviews", 9080, 5, &[])]);

    let snapshot = fixture.compile();
    assert!(service(&snapshot, "default/db").unwrap().exists_locally());
    assert!(!service(&snapshot, "default/reviews").unwrap().exists_locally());
}

#[test]
fn an_export_to_another_cluster_is_invisible() {
    let mut fixture = ClusterFixture::new();
    fixture.import("west", vec![export("secret", 80, 5, &["north"])]);
    let snapshot = fixture.compile();
    assert!(service(&snapshot, "default/secret").is_none() && host(&snapshot, "default/secret").is_none());
    let cluster = api::discovery::Cluster::decode(snapshot.get(Kind::Cluster, "west").unwrap().bytes.as_slice());
    assert!(!cluster.unwrap().imported, "nothing to connect for");
}

#[test]
fn gateways_see_shared_services_only() {
    let snapshot = ClusterFixture::new().compile();
    let identity = SpiffeId::system(TrustDomain::new("east.demo").unwrap(), "gateway").unwrap();
    let peer = Peer::admit(identity, "gateway~isthmus-system/gateway-1".parse().unwrap()).unwrap();
    assert!(peer.may_see(&snapshot, Kind::Service, "default/web"));
    assert!(!peer.may_see(&snapshot, Kind::Service, "default/db"));
}

/// The fixture with other manifests.
fn fixture_of(text: &str) -> ClusterFixture {
    let manifests = federation_crds::parse_manifests(text, "test.yaml").unwrap_or_else(|errors| panic!("{errors}"));
    let local = local::build(&Inventory::from_manifests(manifests.clone()), &TrustDomain::new("east.demo").unwrap());
    ClusterFixture { local, manifests, ..ClusterFixture::new() }
}

#[test]
fn only_gateways_see_the_unmeshed_pods_that_they_serve() {
    let unmeshed = MANIFESTS.replace("isthmus.dev/meshed: \"true\"", "isthmus.dev/meshed: \"false\"");
    assert_eq!(
        fixture_of(&unmeshed).compile().of_kind(Kind::UnmeshedWorkload).count(),
        0,
        "only if the export allows it"
    );
    let allowed = unmeshed.replace(
        "ServiceExport\nmetadata: {name: web}",
        "ServiceExport\nmetadata: {name: web, annotations: {isthmus.dev/unmeshed: allow}}",
    );
    let snapshot = fixture_of(&allowed).compile();
    let entry = snapshot.get(Kind::UnmeshedWorkload, "default/web-1").unwrap();
    let unmeshed_workload = api::discovery::StandIn::decode(entry.bytes.as_slice()).unwrap();
    let unmeshed_workload = UnmeshedWorkload::try_from(&unmeshed_workload).unwrap();
    assert_eq!(unmeshed_workload.workload.exported_port(80, false, &"west".parse().unwrap()).unwrap().number, 8080);
    let web = service(&snapshot, "default/web").unwrap();
    let named = web.endpoints[0].unmeshed_identity.as_ref().map(ToString::to_string);
    assert_eq!(named.as_deref(), Some("spiffe://east.demo/ns/default/sa/web"));
    assert!(snapshot.get(Kind::Workload, "default/web-1").is_none() && snapshot.owners.is_empty(), "it has no sidecar");
    let identity = |text: &str| format!("spiffe://east.demo/ns/{text}").parse::<SpiffeId>().unwrap();
    for (node, account, visible) in [
        ("gateway~isthmus-system/gateway-1", "isthmus-system/sa/gateway", true),
        ("dns~isthmus-system/dns", "isthmus-system/sa/dns", false),
        ("sidecar~default/web-1", "default/sa/web", false),
    ] {
        let peer = Peer::admit(identity(account), node.parse().unwrap()).unwrap();
        assert_eq!(peer.may_see(&snapshot, Kind::UnmeshedWorkload, "default/web-1"), visible, "{node}");
    }
}

#[test]
fn imported_services_have_listeners_only_where_a_policy_allows_unmeshed_clients() {
    let policy = |allow: &str| {
        let kind = "---\napiVersion: isthmus.dev/v1alpha1\nkind: ClusterTrafficPolicy\n";
        format!("{MANIFESTS}{kind}metadata: {{name: x}}\nspec: {{services: [reviews], unmeshedClients: {allow}}}\n")
    };
    let listeners = |text: &str| {
        let mut fixture = fixture_of(text);
        fixture.import("west", vec![export("reviews", 9080, 5, &[]), export("other", 9090, 5, &[])]);
        let snapshot = fixture.compile();
        let of = |name: &str| service(&snapshot, name).unwrap().listeners;
        assert!(of("default/other").is_empty() && of("default/web").is_empty());
        of("default/reviews")
    };
    assert!(listeners(MANIFESTS).is_empty());
    assert!(listeners(&policy("deny")).is_empty());
    assert_eq!(listeners(&policy("allow")), BTreeMap::from([(9080, 20_000)]));
}

#[test]
fn a_workload_knows_which_of_its_ports_are_exported() {
    let mut fixture = ClusterFixture::new();
    let ports = |fixture: &ClusterFixture| {
        let snapshot = fixture.compile();
        let entry = snapshot.get(Kind::Workload, "default/web-1").unwrap();
        let workload = api::discovery::Workload::decode(entry.bytes.as_slice()).unwrap();
        let workload = Workload::try_from(&workload).unwrap();
        workload.ports.into_iter().map(|port| (port.number, port.exports)).collect::<Vec<_>>()
    };
    assert_eq!(ports(&fixture), [(8080, BTreeMap::from([(80, ExportPolicy::Everyone)]))]);
    fixture.local.services.get_mut(&"default/web".parse::<ServiceName>().unwrap()).unwrap().export = None;
    assert_eq!(ports(&fixture), [(8080, BTreeMap::new())]);
}

#[test]
fn a_workload_knows_the_domain_of_its_cluster() {
    let mut fixture = ClusterFixture::new();
    fixture.local.cluster_domain = Some("corp.example".to_owned());
    let snapshot = fixture.compile();
    let entry = snapshot.get(Kind::Workload, "default/web-1").unwrap();
    let workload = Workload::try_from(&api::discovery::Workload::decode(entry.bytes.as_slice()).unwrap()).unwrap();
    assert_eq!(workload.config.cluster_domain.as_deref(), Some("corp.example"));
}

#[test]
fn dns_names_need_an_address() {
    let mut fixture = ClusterFixture::new();
    let snapshot = fixture.compile();
    assert!(!host(&snapshot, "default/web").unwrap().clusterset, "exported, but the hub gave no address yet");
    assert!(!host(&snapshot, "default/db").unwrap().clusterset);
    fixture.addresses.insert("default/web".parse().unwrap(), vec!["243.0.0.1".parse().unwrap()]);
    fixture.addresses.insert("default/db".parse().unwrap(), vec!["243.0.0.2".parse().unwrap()]);
    let snapshot = fixture.compile();
    let web = host(&snapshot, "default/web").unwrap();
    assert!(web.clusterset);
    assert_eq!(web.addresses, ["243.0.0.1".parse::<IpAddr>().unwrap()]);
    assert!(service(&snapshot, "default/db").unwrap().clusterset_addresses.is_empty(), "it is not shared");
}

#[test]
fn a_stale_cluster_says_since_when() {
    let mut fixture = ClusterFixture::new();
    fixture.import("west", vec![export("reviews", 80, 5, &[])]);
    fixture.stale.insert("west".parse().unwrap(), 1234);
    fixture.shares.insert("west".parse().unwrap(), 40);
    let snapshot = fixture.compile();
    let cluster = api::discovery::Cluster::decode(snapshot.get(Kind::Cluster, "west").unwrap().bytes.as_slice());
    let cluster = RemoteCluster::try_from(&cluster.unwrap()).unwrap();
    assert_eq!((cluster.stale_since_ms, cluster.imported, cluster.bundle_serial), (Some(1234), true, 3));
    assert_eq!(cluster.share_percent, 40);
    assert_eq!(cluster.gateways[0].quic_address, "127.2.0.2:15443");
}

#[test]
fn the_registration_decides_whose_workload_it_is() {
    let mut fixture = ClusterFixture::new();
    let register = |account: &str| WorkloadRegistration {
        namespace: Namespace::new("default").unwrap(),
        account: account.into(),
        labels: BTreeMap::from([("app".into(), account.into())]),
        locality: "eu/a".into(),
    };
    fixture.registrations.insert("default/web-1".into(), register("other"));
    fixture.registrations.insert("default/client-1".into(), register("client"));
    fixture.registrations.insert("isthmus-system/gateway-1".into(), register("gateway"));
    let snapshot = fixture.compile();
    assert_eq!(snapshot.owners["default/web-1"].account(), "other");
    assert_eq!(snapshot.owners["default/client-1"].account(), "client");
    let bytes = &snapshot.get(Kind::Workload, "default/client-1").unwrap().bytes;
    let client = api::discovery::Workload::decode(bytes.as_slice()).unwrap();
    let client = mesh::model::Workload::try_from(&client).unwrap();
    assert_eq!((client.labels["app"].as_str(), client.locality.as_str()), ("client", "eu/a"));
    assert_eq!(snapshot.owners.len(), 2);
}

/// A headless service of west with two pods, seen from east: names for DNS, addresses for sidecars, and the same
/// addresses after one pod went.
#[test]
fn pods_of_another_clusters_headless_service_have_names_and_addresses() {
    let mut fixture = ClusterFixture::new();
    let group = api::trust::Group { service_account: "db".into(), meshed: true, healthy: 2, ..Default::default() };
    let pod = |name: &str| api::trust::Pod { name: name.into(), hostname: name.into(), group: 0 };
    let of =
        |pods: Vec<api::trust::Pod>, base: Export| Export { headless: true, groups: vec![group.clone()], pods, ..base };
    let mut seen = BTreeMap::new();
    for pods in [vec![pod("db-0"), pod("db-1")], vec![pod("db-1")]] {
        fixture.accepted = AcceptedFacts::default();
        fixture.import("west", vec![of(pods.clone(), export("store", 5432, 5, &[]))]);
        fixture.pods = crate::facts::pods::assign_numbers(&fixture.pods, &fixture.accepted, &BTreeMap::new());
        let snapshot = fixture.compile();
        let entry = host(&snapshot, "default/store").unwrap();
        assert!(entry.clusterset && entry.headless && entry.addresses.is_empty() && entry.local.is_none());
        assert_eq!(entry.pods.len(), pods.len());
        for pod in &entry.pods {
            let hostname = pod.hostname.clone().unwrap();
            assert_eq!(seen.entry(hostname).or_insert_with(|| pod.addresses.clone()), &pod.addresses);
            for address in &pod.addresses {
                assert!(snapshot.get(Kind::Address, &address.to_string()).is_some(), "sidecars may look up {address}");
            }
        }
        let imported = &service(&snapshot, "default/store").unwrap().imports;
        assert_eq!(imported.values().map(|import| import.pods.len()).sum::<usize>(), pods.len());
    }
    let different: BTreeSet<_> = seen.values().flatten().collect();
    assert_eq!(different.len(), 4, "two pods, two families");
}

#[test]
fn the_oldest_export_decides_ports_and_affinity() {
    let mut fixture = ClusterFixture::new();
    let of = |port: u32, created_at: u64, seconds: u32| Export {
        session_affinity_seconds: seconds,
        ..export("cart", port, created_at, &[])
    };
    fixture.import("west", vec![of(80, 9, 30)]);
    fixture.import("north", vec![Export { cluster: "north".into(), ..of(81, 5, 60) }]);
    let cart = service(&fixture.compile(), "default/cart").unwrap();
    assert_eq!(cart.config.session_affinity, Some(60), "north is older");
    // Both call their port `http`: the older one's number counts.
    assert_eq!(cart.ports.iter().map(|port| port.number).collect::<Vec<_>>(), [81]);
}

#[test]
fn unmeshed_pods_of_another_cluster_have_names_only_on_the_same_network() {
    let pod = |address: &str| api::trust::UnmeshedPod { hostname: String::new(), addresses: vec![address.into()] };
    let unmeshed_pods = ["10.2.0.7", "127.0.0.1", "169.254.7.7", "::ffff:127.0.0.1"].map(pod).to_vec();
    let store = Export { headless: true, network: "flat".into(), unmeshed_pods, ..export("store", 5432, 5, &[]) };
    for (network, expected) in [(None, &[][..]), (Some("other"), &[]), (Some("flat"), &["10.2.0.7"])] {
        let mut fixture = ClusterFixture::new();
        fixture.local.network = network.map(str::to_owned);
        fixture.import("west", vec![store.clone()]);
        let pods = host(&fixture.compile(), "default/store").unwrap().pods;
        let addresses: Vec<String> = pods.iter().flat_map(|pod| &pod.addresses).map(ToString::to_string).collect();
        assert_eq!(addresses, expected, "{network:?}");
    }
}

#[test]
fn the_traffic_distribution_of_the_oldest_export_is_in_force() {
    for (west_created_at, is_nearest_first) in [(1, true), (9, false)] {
        let mut fixture = ClusterFixture::new();
        let close = Export { traffic_distribution: "PreferClose".into(), ..export("cart", 80, west_created_at, &[]) };
        fixture.import("west", vec![close]);
        fixture.import("north", vec![Export { cluster: "north".into(), ..export("cart", 80, 5, &[]) }]);
        let cart = service(&fixture.compile(), "default/cart").unwrap();
        assert_eq!(!cart.config.destinations.is_empty(), is_nearest_first, "{west_created_at}");
    }
}
