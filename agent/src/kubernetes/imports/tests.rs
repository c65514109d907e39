//! From exports to objects, first without an API server, then with one in memory.

pub(crate) mod api_server;
mod readers;
mod running;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kube::api::DynamicObject;
use kube::runtime::watcher::Event;
use mesh::model::{
    ClusterExport, Endpoint, HostPod, HostPort, Import, Labels, PortTransport, Protocol, Service, ServiceName,
    ServicePort, merge_exports,
};
use serde_json::{Value, json};

use super::backend::{Backend, Pods};
use super::objects::{Part, derived_name};
use super::services::{Clusterset, ClustersetService};
use super::*;

fn cluster(name: &str) -> ClusterName {
    name.parse().expect("a name")
}

fn port(name: &str, number: u16, protocol: Protocol) -> ServicePort {
    ServicePort { name: name.into(), number, protocol }
}

fn http() -> Vec<ServicePort> {
    vec![port("http", 9080, Protocol::Http)]
}

/// An export of `default/reviews`; the first one is the oldest.
fn export(name: &str, ports: Vec<ServicePort>) -> ClusterExport {
    ClusterExport {
        cluster: cluster(name),
        created_at: 0,
        headless: false,
        ports,
        sctp_ports: Vec::new(),
        node_local: false,
        traffic_distribution: None,
        session_affinity: None,
        labels: Labels::new(),
        annotations: Labels::new(),
    }
}

/// `default/reviews` as east sees it, with these exports.
fn reviews(exports: &[ClusterExport]) -> ClustersetService {
    let merged = merge_exports(exports).expect("an export");
    let import = |export: &ClusterExport| Import {
        serial: 1,
        tls_ports: Default::default(),
        routes: Vec::new(),
        ports: export.ports.clone(),
        pods: vec![],
        groups: vec![],
        target_ports: Default::default(),
    };
    let imported = exports.iter().filter(|export| export.cluster.as_str() != "east");
    let service = Service {
        name: "default/reviews".parse().expect("a name"),
        global: false,
        headless: merged.headless,
        clusterset_addresses: vec![],
        listeners: BTreeMap::new(),
        cluster_addresses: vec![],
        is_defined_locally: false,
        ports: merged.ports.clone(),
        endpoints: vec![],
        export: None,
        imports: imported.map(|export| (export.cluster.clone(), import(export))).collect(),
        config: Arc::default(),
    };
    let clusters = exports.iter().map(|export| export.cluster.clone()).collect();
    ClustersetService { service, clusters, merged, pods: Vec::new(), local_ports: Vec::new() }
}

fn pod(name: &str, address: &str, ready: bool, ports: &[(u16, u16)]) -> Endpoint {
    Endpoint {
        name: name.into(),
        address: address.parse().expect("an address"),
        other_addresses: vec![],
        ports: ports.iter().copied().collect(),
        identity: None,
        labels: Default::default(),
        locality: String::new(),
        ready,
        pod_number: None,
        unmeshed_identity: None,
        plain_ports: BTreeSet::new(),
        weight: 1,
        hostname: None,
    }
}

/// A pod as the inventory has it, on the node `one`.
fn scheduled(address: &str, locality: &str) -> config::Pod {
    let addresses = vec![address.parse().expect("an address")];
    config::Pod { addresses, node: Some("one".into()), locality: locality.into(), ..Default::default() }
}

fn clusterset(service: ClustersetService) -> Clusterset {
    let gateways = [("gateway-0", "10.0.0.2"), ("gateway-1", "10.0.0.3")];
    let pod = |(name, address): &(&str, &str)| (format!("isthmus-system/{name}"), scheduled(address, "eu/eu-1"));
    let pods: Pods = gateways.iter().map(pod).collect();

    let gateways = gateways
        .map(|(name, address)| Backend::new(address.parse().expect("an address"), "isthmus-system", name, &pods));
    Clusterset { services: vec![service], gateways: gateways.into(), pods }
}

/// An API server with the namespace `default` and nothing else.
fn empty() -> Observed {
    let mut observed = Observed::default();
    let namespace = serde_json::from_value(json!({"metadata": {"name": "default"}})).expect("a namespace");
    observed.handle_namespace(Event::Apply(namespace));
    observed.handle_namespace(Event::Apply(
        serde_json::from_value(json!({"metadata": {"name": "old", "deletionTimestamp": "2026-01-01T00:00:00Z"}}))
            .expect("a namespace"),
    ));
    observed
}

fn changes(clusterset: &Clusterset, observed: &Observed) -> Vec<(PartKey, Change)> {
    let inputs = Inputs {
        cluster: &cluster("east"),
        clusterset,
        observed,
        import_version: "multicluster.x-k8s.io/v1beta1",
        reports_slices: true,
        now: Timestamp::UNIX_EPOCH,
    };
    diff(&desired(&inputs), observed)
}

/// Executes changes as an API server would, until none is left. Returns them round by round.
fn settle(clusterset: &Clusterset, observed: &mut Observed) -> Vec<Vec<String>> {
    let mut rounds = Vec::new();
    loop {
        let mut changes = changes(clusterset, observed);
        postpone_statuses(&mut changes);
        if changes.is_empty() {
            return rounds;
        }
        assert!(rounds.len() < MAX_ROUNDS, "it does not settle: {rounds:#?}");
        let text = |(key, change): &(PartKey, Change)| match change {
            Change::Apply { .. } => format!("apply {key}"),
            Change::Delete { .. } => format!("delete {key}"),
        };
        rounds.push(changes.iter().map(text).collect());
        for (key, change) in changes {
            let object = match change {
                Change::Apply { fields, .. } => Some(applied(&key, &fields, observed.get(&key.object()))),
                Change::Delete { .. } => None,
            };
            observed.handle_written(&key, object);
        }
    }
}

/// An object after a server-side apply by its only manager.
fn applied(key: &PartKey, fields: &Value, known: Option<&Value>) -> DynamicObject {
    let mut object = known.cloned().unwrap_or_else(|| json!({"metadata": {"uid": format!("uid-{}", key.name)}}));
    for (name, field) in fields.as_object().expect("an object") {
        if name != "metadata" {
            object[name] = field.clone();
        }
    }
    let uid = object["metadata"]["uid"].clone();
    if key.part != Part::ImportStatus {
        object["metadata"] = fields["metadata"].clone();
        object["metadata"]["uid"] = uid;
    }
    if key.part == Part::Service {
        object["spec"]["clusterIPs"] = json!(["10.96.0.7", "fd00::7"]);
    }
    serde_json::from_value(object).expect("an object")
}

fn object<'a>(observed: &'a Observed, part: Part, name: &str) -> &'a Value {
    observed.get(&PartKey::new(part, "default", name)).unwrap_or(&Value::Null)
}

fn derived() -> String {
    derived_name(&"default/reviews".parse::<ServiceName>().expect("a name"))
}

#[test]
fn an_import_gets_a_service_and_its_address() {
    let mut observed = empty();
    let rounds = settle(&clusterset(reviews(&[export("west", http())])), &mut observed);
    let derived = derived();
    let slice = format!("{derived}-west-ipv4-0");
    let expected = [
        vec!["apply ServiceImport default/reviews".to_owned()],
        vec![format!("apply Service default/{derived}"), format!("apply EndpointSlice default/{slice}")],
        vec!["apply ServiceImport default/reviews".to_owned()],
        vec!["apply status of ServiceImport default/reviews".to_owned()],
    ];
    assert_eq!(rounds, expected);

    let import = object(&observed, Part::Import, "reviews");
    let spec = json!({
        "ports": [{"name": "http", "protocol": "TCP", "port": 9080}],
        "type": "ClusterSetIP",
        "ips": ["10.96.0.7", "fd00::7"],
        "ipFamilies": ["IPv4", "IPv6"],
        "sessionAffinity": "None",
        "internalTrafficPolicy": "Cluster",
    });
    assert_eq!((&import["spec"], &import["apiVersion"]), (&spec, &json!("multicluster.x-k8s.io/v1beta1")));
    assert_eq!(import["metadata"]["annotations"], json!({"multicluster.kubernetes.io/derived-service": derived}));
    assert_eq!(import["status"]["endpointSliceObjects"], "Present");
    assert_eq!(import["status"]["clusters"], json!([{"cluster": "west"}]));
    assert_eq!(
        (&import["status"]["conditions"][0]["type"], &import["status"]["conditions"][0]["status"]),
        (&json!("Ready"), &json!("True"))
    );

    let owner = json!([{
        "apiVersion": "multicluster.x-k8s.io/v1beta1", "kind": "ServiceImport", "name": "reviews", "uid": "uid-reviews",
    }]);
    assert_eq!(object(&observed, Part::Service, &derived)["metadata"]["ownerReferences"], owner);
    let slice = object(&observed, Part::EndpointSlice, &slice);
    assert_eq!(slice["metadata"]["ownerReferences"], owner);
    let labels = json!({
        "app.kubernetes.io/managed-by": "isthmus-agent",
        "app.kubernetes.io/part-of": "isthmus",
        "endpointslice.kubernetes.io/managed-by": "isthmus-agent",
        "kubernetes.io/service-name": derived,
        "multicluster.kubernetes.io/service-name": "reviews",
        "multicluster.kubernetes.io/source-cluster": "west",
    });
    assert_eq!(slice["metadata"]["labels"], labels);
}

/// The slices of `default/reviews` in east: cluster, ports, addresses.
#[track_caller]
fn check_slices(name: &str, service: ClustersetService, expect: &[(&str, &str, &str)]) {
    let mut observed = empty();
    settle(&clusterset(service), &mut observed);
    let list = |values: &Value, read: &dyn Fn(&Value) -> String| {
        values.as_array().into_iter().flatten().map(read).collect::<Vec<_>>().join(" ")
    };
    let slices = observed.ours().filter(|(key, _)| key.part == Part::EndpointSlice).map(|(_, slice)| {
        let cluster = slice["metadata"]["labels"][objects::SOURCE_CLUSTER].as_str().unwrap_or_default().to_owned();
        let port = |port: &Value| format!("{}={}", port["name"].as_str().unwrap_or_default(), port["port"]);
        let address = |endpoint: &Value| endpoint["addresses"][0].as_str().unwrap_or_default().to_owned();
        (cluster, list(&slice["ports"], &port), list(&slice["endpoints"], &address))
    });
    let slices: Vec<(String, String, String)> = slices.collect();
    let slices: Vec<(&str, &str, &str)> =
        slices.iter().map(|(cluster, ports, addresses)| (&**cluster, &**ports, &**addresses)).collect();
    assert_eq!(slices, expect, "{name}");
}

#[test]
fn a_global_service_leads_to_the_gateways_only_while_it_has_no_ready_pod() {
    let mut reviews =
        reviews(&[export("west", vec![port("http", 9080, Protocol::Http), port("db", 5432, Protocol::Tcp)])]);
    reviews.local_ports = vec![HostPort { name: "web".into(), number: 9080, transport: PortTransport::Tcp }];
    reviews.service.listeners.extend([(9080, 20_000), (5432, 20_001)]);
    let mut observed = empty();
    let mut failover_slice = |is_global, is_ready| {
        reviews.service.global = is_global;
        reviews.service.endpoints = vec![pod("a", "10.1.0.1", is_ready, &[(9080, 8080)])];
        settle(&clusterset(reviews.clone()), &mut observed);
        object(&observed, Part::EndpointSlice, "reviews.isthmus-failover-ipv4-0").clone()
    };

    assert_eq!(failover_slice(false, false), Value::Null);
    let slice = failover_slice(true, false);
    assert_eq!(slice["metadata"]["labels"]["kubernetes.io/service-name"], "reviews");
    assert_eq!(slice["metadata"]["ownerReferences"][0]["kind"], "ServiceImport");
    assert_eq!(slice["ports"], json!([{"name": "web", "port": 20_000, "protocol": "TCP"}]));
    assert_eq!(slice["endpoints"][1]["addresses"], json!(["10.0.0.3"]));
    assert_eq!(failover_slice(true, true), Value::Null);
}

#[test]
fn slices_lead_to_gateways_where_policy_allows_it_and_else_to_local_pods() {
    const GATEWAYS: &str = "10.0.0.2 10.0.0.3";
    let west = || reviews(&[export("west", http())]);
    let with = |edit: &dyn Fn(&mut Service), mut service: ClustersetService| {
        edit(&mut service.service);
        service
    };
    let allow = |service: &mut Service| service.listeners.extend([(9080, 20_000)]);
    let pods = |service: &mut Service| {
        service.endpoints =
            vec![pod("a", "10.1.0.1", true, &[(9080, 8080)]), pod("b", "10.1.0.2", false, &[(9080, 8080)])];
    };
    check_slices("denied", west(), &[("west", "", "")]);
    check_slices("allowed", with(&allow, west()), &[("west", "http=20000", GATEWAYS)]);
    check_slices("denied, with pods here", with(&pods, west()), &[("east", "http=8080", "10.1.0.1"), ("west", "", "")]);
    check_slices("allowed, with pods here", with(&pods, with(&allow, west())), &[("west", "http=20000", GATEWAYS)]);

    let both = reviews(&[export("east", http()), export("west", http())]);
    check_slices("both export it", with(&allow, both), &[("east", "", ""), ("west", "http=20000", GATEWAYS)]);

    // North has a port that west has not, and a datagram port that no gateway listens on.
    let more = vec![http().remove(0), port("", 53, Protocol::Udp), port("", 53, Protocol::Tcp)];
    let listens = |service: &mut Service| service.listeners.extend([(9080, 20_000), (53, 20_001)]);
    check_slices(
        "different ports",
        with(&listens, reviews(&[export("west", http()), export("north", more)])),
        &[("north", "tcp-53=20001 http=20000", GATEWAYS), ("west", "http=20000", GATEWAYS)],
    );

    let named = |service: &mut Service| {
        service.endpoints =
            vec![pod("a", "10.1.0.1", true, &[(9080, 8080)]), pod("b", "fd00::2", true, &[(9080, 8081)])];
    };
    check_slices(
        "pods with different ports, and of both families",
        with(&named, reviews(&[export("east", http())])),
        &[("east", "http=8080", "10.1.0.1"), ("east", "http=8081", "fd00::2")],
    );
}

#[test]
fn what_exports_say_about_a_service_arrives_in_the_import() {
    let ports = vec![port("web", 80, Protocol::Http), port("", 81, Protocol::Auto), port("grpc", 82, Protocol::Grpc)];
    let text = |key: &str, value: &str| Labels::from([(key.to_owned(), value.to_owned())]);
    let service = reviews(&[ClusterExport {
        session_affinity: Some(60),
        sctp_ports: vec![HostPort { name: String::new(), number: 81, transport: PortTransport::Sctp }],
        node_local: true,
        traffic_distribution: Some("PreferClose".into()),
        labels: text("team", "books").into_iter().chain(text(objects::MANAGED_BY, "evil")).collect(),
        annotations: text("note", "yes"),
        ..export("west", ports)
    }]);
    let mut observed = empty();
    settle(&clusterset(service), &mut observed);
    let import = object(&observed, Part::Import, "reviews");
    let ports = json!([
        {"name": "web", "protocol": "TCP", "appProtocol": "http", "port": 80},
        {"protocol": "TCP", "port": 81},
        {"name": "grpc", "protocol": "TCP", "port": 82},
        {"protocol": "SCTP", "port": 81},
    ]);
    assert_eq!(
        [&import["spec"]["internalTrafficPolicy"], &import["spec"]["trafficDistribution"]],
        ["Local", "PreferClose"]
    );
    assert_eq!(import["spec"]["ports"], ports);
    let labels = &import["metadata"]["labels"];
    assert_eq!((&labels["team"], &labels[objects::MANAGED_BY]), (&json!("books"), &json!("isthmus-agent")));
    assert_eq!(import["metadata"]["annotations"]["note"], "yes");

    let derived = object(&observed, Part::Service, &derived());
    let names = derived["spec"]["ports"].as_array().expect("ports").iter().map(|port| port["name"].clone());
    assert_eq!(names.collect::<Vec<_>>(), ["web", "tcp-81", "grpc", "sctp-81"]);
    assert_eq!(derived["metadata"]["labels"].get("team"), None);
    for spec in [&import["spec"], &derived["spec"]] {
        let timeout = &spec["sessionAffinityConfig"]["clientIP"]["timeoutSeconds"];
        assert_eq!((&spec["sessionAffinity"], timeout), (&json!("ClientIP"), &json!(60)));
    }
}

#[test]
fn an_unnamed_port_is_written_as_the_api_server_stores_it() {
    let mut observed = empty();
    settle(&clusterset(reviews(&[export("west", vec![port("", 80, Protocol::Auto)])])), &mut observed);
    let ports = &object(&observed, Part::Service, &derived())["spec"]["ports"];
    assert_eq!(*ports, json!([{"port": 80, "protocol": "TCP", "targetPort": 80}]));
}

#[test]
fn a_headless_service_is_imported_without_an_address() {
    let mut headless = reviews(&[ClusterExport { headless: true, ..export("west", http()) }]);
    let addresses = vec!["242.0.0.1".parse().expect("an address")];
    headless.pods.push(HostPod { cluster: cluster("west"), hostname: Some("db-0".into()), addresses, ports: vec![] });
    let mut observed = empty();
    settle(&clusterset(reviews(&[export("west", http())])), &mut observed);
    let rounds = settle(&clusterset(headless), &mut observed);
    assert!(rounds[0].contains(&format!("delete Service default/{}", derived())), "{rounds:#?}");
    let left: Vec<String> = observed.ours().map(|(key, _)| key.to_string()).collect();
    let slice = format!("{}-west-ipv4-0", derived());
    assert_eq!(left, ["ServiceImport default/reviews".to_owned(), format!("EndpointSlice default/{slice}")]);
    let slice = object(&observed, Part::EndpointSlice, &slice);
    let conditions = json!({"ready": true, "serving": true, "terminating": false});
    let endpoint = json!({"addresses": ["242.0.0.1"], "hostname": "db-0", "conditions": conditions});
    assert_eq!(slice["endpoints"], json!([endpoint]));
    assert_eq!(slice["metadata"]["labels"].get("kubernetes.io/service-name"), None, "kube-proxy has nothing to do");
    let import = object(&observed, Part::Import, "reviews");
    assert_eq!(import["spec"]["ipFamilies"], json!(["IPv4"]));
    assert_eq!((&import["spec"]["type"], import["spec"].get("ips")), (&json!("Headless"), None));
    assert_eq!(import["status"]["conditions"][0]["status"], "True");
}

#[test]
fn nothing_is_made_in_a_namespace_that_is_missing_or_on_its_way_out() {
    for namespace in ["other", "old"] {
        let mut service = reviews(&[export("west", http())]);
        service.service.name = format!("{namespace}/reviews").parse().expect("a name");
        assert_eq!(changes(&clusterset(service), &empty()), [], "{namespace}");
    }
}

#[test]
fn the_import_of_somebody_else_is_left_alone() {
    let mut observed = empty();
    let foreign = json!({"apiVersion": "multicluster.x-k8s.io/v1beta1", "kind": "ServiceImport", "metadata": {"name": "reviews", "namespace": "default"}});
    let foreign = serde_json::from_value(foreign).expect("an object");
    observed.handle_event(Part::Import, Event::Apply(foreign));
    let clusterset = clusterset(reviews(&[export("west", http())]));
    assert_eq!(changes(&clusterset, &observed), []);
    assert_eq!(changes(&Clusterset::default(), &observed), []);
}

#[test]
fn a_withdrawn_import_takes_its_objects_along() {
    let mut observed = empty();
    settle(&clusterset(reviews(&[export("west", http())])), &mut observed);
    let delete = Change::Delete { uid: "uid-reviews".into() };
    let import = PartKey::new(Part::Import, "default", "reviews");
    assert_eq!(changes(&Clusterset::default(), &observed), [(import, delete)]);
}

/// What is written again after an edit of an object.
#[track_caller]
fn check_edit(name: &str, part: Part, edit: impl FnOnce(&mut Value), expect: &[Part]) {
    let clusterset = clusterset(reviews(&[export("west", http())]));
    let mut observed = empty();
    settle(&clusterset, &mut observed);
    let (key, mut object) = observed
        .ours()
        .find(|(key, _)| key.part == part)
        .map(|(key, object)| (key, object.clone()))
        .expect("an object");
    edit(&mut object);
    observed.handle_written(&key, Some(serde_json::from_value(object).expect("an object")));
    let parts: Vec<Part> = changes(&clusterset, &observed).into_iter().map(|(key, _)| key.part).collect();
    assert_eq!(parts, expect, "{name}");
}

#[test]
fn an_edit_is_undone_and_what_others_add_stays() {
    check_edit("a port", Part::Service, |object| object["spec"]["ports"][0]["port"] = json!(1), &[Part::Service]);
    check_edit("a default", Part::Service, |object| object["spec"]["internalTrafficPolicy"] = json!("Cluster"), &[]);
    check_edit("a label", Part::Import, |object| object["metadata"]["labels"]["other"] = json!("1"), &[]);
    check_edit("null for empty", Part::EndpointSlice, |object| object["endpoints"] = Value::Null, &[]);
    let condition = |object: &mut Value| {
        let conditions = object["status"]["conditions"].as_array_mut().expect("conditions");
        conditions.insert(0, json!({"type": "Other", "status": "True"}));
    };
    check_edit("a condition", Part::Import, condition, &[]);
    let fields = |fields: Value| {
        move |object: &mut Value| {
            object["metadata"]["managedFields"] = json!([{
                "manager": "isthmus-agent", "operation": "Apply", "fieldsType": "FieldsV1", "fieldsV1": fields,
            }]);
        }
    };
    let wanted = json!({"f:metadata": {"f:labels": {"f:app.kubernetes.io/part-of": {}}}, "f:spec": {"f:ports": {}}});
    check_edit("fields that are wanted", Part::Import, fields(wanted), &[]);
    let earlier = json!({"f:metadata": {"f:labels": {"f:team": {}}}});
    check_edit("a label that is no longer exported", Part::Import, fields(earlier), &[Part::Import]);
}

#[test]
fn a_derived_service_with_a_selector_is_replaced() {
    let clusterset = clusterset(reviews(&[export("west", http())]));
    let mut observed = empty();
    settle(&clusterset, &mut observed);
    let mut edited = object(&observed, Part::Service, &derived()).clone();
    edited["spec"]["selector"] = json!({"app": "other"});
    let key = PartKey::new(Part::Service, "default", &derived());
    observed.handle_written(&key, Some(serde_json::from_value(edited).expect("an object")));
    assert!(matches!(&changes(&clusterset, &observed)[..], [(it, Change::Delete { .. })] if *it == key));
    settle(&clusterset, &mut observed);
    assert_eq!(object(&observed, Part::Service, &derived())["spec"]["selector"], Value::Null);
}

#[test]
fn addresses_are_known_once_the_services_are_listed() {
    let mut observed = empty();
    settle(&clusterset(reviews(&[export("west", http())])), &mut observed);
    assert_eq!(observed.addresses(), None);
    let services: Vec<Value> =
        observed.ours().filter(|(key, _)| key.part == Part::Service).map(|(_, object)| object.clone()).collect();
    observed.handle_event(Part::Service, Event::Init);
    for service in services {
        let service = serde_json::from_value(service).expect("an object");
        observed.handle_event(Part::Service, Event::InitApply(service));
    }
    observed.handle_event(Part::Service, Event::InitDone);
    let addresses = ["10.96.0.7", "fd00::7"].map(|address| address.parse().expect("an address"));
    let expected = ClustersetAddresses::unit("default/reviews".parse().expect("a name"), addresses.to_vec());
    assert_eq!(observed.addresses(), Some(expected));

    observed.handle_written(&PartKey::new(Part::Service, "default", &derived()), None);
    assert_eq!(observed.addresses(), Some(ClustersetAddresses::new()));
}
