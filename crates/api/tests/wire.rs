//! Conversions between the messages and the model.

#![expect(clippy::unwrap_used, reason = "helpers of a test fail the test by panicking")]

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::{discovery, tunnel};
use mesh::model::{
    ClusterName, Endpoint, ExportPolicy, Group, GroupKey, Import, Namespace, Protocol, Service, ServiceName,
    ServicePort, SpiffeId, TrustDomain,
};
use mesh::transport::TunnelRequest;
use proptest::prelude::*;

fn service(
    name: String,
    ports: BTreeMap<u16, u16>,
    labels: BTreeMap<String, String>,
    clusters: Vec<String>,
) -> Service {
    let namespace = Namespace::new("default").unwrap();
    let account = SpiffeId::new(TrustDomain::new("east.demo").unwrap(), namespace.clone(), "a").unwrap();
    let key = GroupKey {
        service_account: "a".into(),
        labels: labels.clone(),
        locality: "r/z".into(),
        excluded_labels: vec!["a=b".into()],
    };
    let pod = mesh::model::ImportPod {
        name: "pod-0".into(),
        hostname: Some("pod-0".into()),
        addresses: vec!["242.0.0.1".parse().unwrap()],
        group: key.clone().into(),
    };
    let groups = vec![Group { key: key.into(), meshed: true, healthy: 2, hashed_pods: Vec::new() }];
    let import = Import {
        serial: 3,
        tls_ports: Default::default(),
        routes: Vec::new(),
        ports: Vec::new(),
        groups,
        pods: vec![pod],
        target_ports: Default::default(),
    };
    let clusters: Vec<ClusterName> = clusters.into_iter().map(|name| ClusterName::new(name).unwrap()).collect();
    let endpoint = Endpoint {
        name: "pod".into(),
        address: [127, 0, 0, 1].into(),
        ports,
        identity: Some(account),
        labels: labels.into(),
        locality: String::new(),
        ready: true,
        other_addresses: vec!["fd00::1".parse().unwrap()],
        plain_ports: BTreeSet::from([9090]),
        pod_number: None,
        unmeshed_identity: None,
        weight: 1,
        hostname: None,
    };
    Service {
        name: ServiceName::new(namespace, name).unwrap(),
        global: true,
        headless: false,
        clusterset_addresses: vec!["243.0.0.1".parse().unwrap()],
        listeners: Default::default(),
        cluster_addresses: Vec::new(),
        is_defined_locally: false,
        ports: vec![ServicePort { name: "http".into(), number: 80, protocol: Protocol::Grpc }],
        endpoints: vec![endpoint],
        export: (!clusters.is_empty()).then(|| ExportPolicy::Only(clusters.iter().cloned().collect())),
        config: Arc::default(),
        imports: clusters.into_iter().map(|name| (name, import.clone())).collect(),
    }
}

proptest! {
    #[test]
    fn a_service_survives_the_wire(
        name in "[a-z]{1,9}",
        ports in prop::collection::btree_map(1..u16::MAX, 1..u16::MAX, 0..3),
        labels in prop::collection::btree_map("[a-z]{1,3}", "[a-z]{0,3}", 0..3),
        clusters in prop::collection::vec("[a-z]{1,5}", 0..3),
    ) {
        let service = service(name, ports, labels, clusters);
        prop_assert_eq!(Service::try_from(&discovery::Service::from(&service)), Ok(service));
    }
}

#[test]
fn an_error_names_the_field() {
    let good = tunnel::Header {
        version: 1,
        namespace: "default".into(),
        service: "reviews".into(),
        port: 80,
        cluster: "west".into(),
        mode: tunnel::Mode::Mesh.into(),
        source: "spiffe://east.demo/ns/default/sa/web".into(),
        ..Default::default()
    };
    assert!(TunnelRequest::try_from(&good).is_ok());
    let cases = [
        ("port", tunnel::Header { port: 70_000, ..good.clone() }),
        ("cluster", tunnel::Header { cluster: "West".into(), ..good.clone() }),
        ("source", tunnel::Header { source: "web".into(), ..good.clone() }),
        ("mode", tunnel::Header { mode: 0, ..good.clone() }),
        ("namespace", tunnel::Header { namespace: String::new(), ..good }),
    ];
    for (field, header) in cases {
        assert_eq!(TunnelRequest::try_from(&header).unwrap_err().field, field);
    }
}
