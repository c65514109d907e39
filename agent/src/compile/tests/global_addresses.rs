//! Tests of global pod addresses, in the pod's own cluster and in an importing cluster.

use mesh::model::{PodNumber, PodRange};

use super::*;
use crate::facts::pods::assign_numbers;
use crate::ip_families::IpFamilies;

const STATEFUL_SET: &str = "
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {clusterIP: None, ports: [{name: tcp, port: 7000}]}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: db, annotations: {isthmus.dev/pod-addresses: global}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: db, labels: {kubernetes.io/service-name: db}, annotations: {isthmus.dev/meshed: 'true'}}
addressType: IPv4
ports: [{name: tcp, port: 7000}]
endpoints: [{addresses: [10.0.0.1], hostname: db-0, targetRef: {kind: Pod, name: db-0}}]
";

fn range(range: u32) -> PodRange {
    PodRange::new(range).unwrap()
}

fn in_dns(snapshot: &Snapshot) -> Vec<IpAddr> {
    host(snapshot, "default/db").unwrap().pods.into_iter().flat_map(|pod| pod.addresses).collect()
}

#[test]
fn at_home_the_name_has_no_other_address_once_the_cluster_has_a_range() {
    let mut sources = fixture_of(STATEFUL_SET).sources();
    let mut compiler = Compiler::new(sources.clone(), &mut allocate);
    let mut update = |sources: &Sources| {
        compiler.update(sources.clone(), &mut allocate);
        assert_eq!(compiler.snapshot, Compiler::new(sources.clone(), &mut allocate).snapshot);
        compiler.snapshot.clone()
    };
    assert_eq!(in_dns(&update(&sources)), [IpAddr::from([10, 0, 0, 1])], "an older hub changes nothing");

    sources.pod_ranges.insert("east".parse().unwrap(), range(3));
    assert_eq!(in_dns(&update(&sources)), Vec::<IpAddr>::new());

    sources.global_positions.insert("default/db".parse().unwrap(), [("db-0".to_owned(), 9)].into());
    let snapshot = update(&sources);
    let number = range(3).number_at(9).unwrap();
    assert_eq!(in_dns(&snapshot), number.addresses());
    assert_eq!(service(&snapshot, "default/db").unwrap().endpoints[0].pod_number, Some(number));
    assert!(snapshot.get(Kind::Address, &number.addresses()[0].to_string()).is_some());

    sources.families = IpFamilies::Ipv4;
    assert_eq!(in_dns(&Compiler::new(sources, &mut allocate).snapshot), number.addresses()[..1]);
}

#[test]
fn an_importer_keeps_the_earlier_address_and_accepts_only_positions_in_the_exporters_range() {
    let compile = |position: u32| {
        let mut fixture =
            fixture_of("{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}");
        let export = Export {
            headless: true,
            groups: vec![api::trust::Group { service_account: "db".into(), meshed: true, ..Default::default() }],
            pods: vec![api::trust::Pod { name: "db-0".into(), hostname: "db-0".into(), group: 0 }],
            global_positions: [("db-0".to_owned(), position)].into(),
            ..export("db", 7000, 5, &[])
        };
        fixture.import("west", vec![export]);

        let pod_ranges = BTreeMap::from([("west".parse().unwrap(), range(3))]);
        let pods = assign_numbers(&Default::default(), &fixture.accepted, &pod_ranges);
        Compiler::new(Sources { pods, pod_ranges, ..fixture.sources() }, &mut allocate).snapshot
    };
    let chosen = PodNumber::preferred(&"west".parse().unwrap(), &"default/db".parse().unwrap(), "db-0").addresses();

    let snapshot = compile(9);
    assert_eq!(in_dns(&snapshot), range(3).number_at(9).unwrap().addresses());
    assert!(snapshot.get(Kind::Address, &chosen[0].to_string()).is_some());

    for position in [0, 2048 + 9, u32::MAX] {
        assert_eq!(in_dns(&compile(position)), chosen, "{position}");
    }
}
