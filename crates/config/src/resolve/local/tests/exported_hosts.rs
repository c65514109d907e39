//! Exported Services of type ExternalName.

use mesh::model::Endpoint;

use super::*;

const MANIFESTS: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: 'isthmus: {unmeshedServers: allow, externalHosts: [{namespace: shop, hosts: [db.example.com]}]}'
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop, labels: {app: db}}
spec: {type: ExternalName, externalName: db.example.com., ports: [{name: tcp, port: 5432, targetPort: 6432}]}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata:
  name: db
  namespace: shop
  annotations: {isthmus.dev/external: allow, isthmus.dev/unmeshed-service-account: front}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: bank}
spec: {clusterIP: 10.96.0.7, ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: web-1, namespace: bank, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
endpoints: [{addresses: [10.1.0.7]}]
ports: [{name: http, port: 80}]
";

fn db() -> ServiceName {
    "shop/db".parse().unwrap()
}

fn ip(text: &str) -> IpAddr {
    text.parse().unwrap()
}

/// The host's status and endpoint after an answer, in a cluster whose gateway has the address 10.1.0.2.
fn answered(addresses: &[&str], failure: Option<&str>) -> (HostStatus, Endpoint) {
    let answer =
        HostAnswer { addresses: addresses.iter().map(|it| ip(it)).collect(), failure: failure.map(Into::into) };
    let imports = imbl::OrdMap::unit(db(), vec![ip("10.96.0.9")]);
    let mesh = MeshAddresses { gateways: &[ip("10.1.0.2")], imports: &imports };

    let local = with_host_answers(&local(MANIFESTS), &[("db.example.com".to_owned(), answer)].into(), mesh);
    let [endpoint] = &local.services[&db()].endpoints[..] else { panic!("a host is one endpoint") };
    assert_eq!(local.unmeshed_workloads["shop/db_external"].address, endpoint.address);
    (local.exported_hosts[&db()].status.clone(), endpoint.clone())
}

#[test]
fn a_host_has_its_identity_labels_and_ports_before_it_has_an_address() {
    let local = local(MANIFESTS);
    assert_eq!(local.problems, Vec::<String>::new());
    assert_eq!(
        local.exported_hosts[&db()],
        ExportedHost { name: "db.example.com".into(), status: HostStatus::Pending }
    );

    let endpoint = &local.services[&db()].endpoints[0];
    assert_eq!((endpoint.ready, &endpoint.ports), (false, &BTreeMap::from([(5432, 6432)])));
    assert_eq!(endpoint.unmeshed_identity.as_ref().unwrap().to_string(), "spiffe://east.demo/ns/shop/sa/front");

    let workload = &local.unmeshed_workloads["shop/db_external"].workload;
    assert_eq!((workload.labels["app"].as_str(), workload.ports[0].number), ("db", 6432));
}

#[test]
fn an_export_needs_the_annotation_the_permission_and_usable_ports() {
    for (right, wrong, reason) in [
        ("isthmus.dev/external: allow", "isthmus.dev/unmeshed: allow", "InvalidServiceType"),
        ("namespace: shop, hosts", "namespace: bank, hosts", "HostNotAllowed"),
        ("hosts: [db.example.com]", "hosts: [example.com]", "HostNotAllowed"),
        ("hosts: [db.example.com]", "hosts: [\"*.example.com\"]", "HostNotAllowed"),
        (", externalHosts: [{namespace: shop, hosts: [db.example.com]}]", "", "HostNotAllowed"),
        (", ports: [{name: tcp, port: 5432, targetPort: 6432}]", "", "InvalidPorts"),
        ("targetPort: 6432", "targetPort: sql", "InvalidPorts"),
        ("targetPort: 6432", "protocol: UDP", "InvalidPorts"),
    ] {
        let local = local(&MANIFESTS.replace(right, wrong));
        assert_eq!(local.invalid_exports.get(&db()).map(|why| why.reason()), Some(reason), "{wrong}");
        assert!(local.exported_hosts.is_empty() && local.unmeshed_workloads.is_empty(), "{wrong}");
        assert_eq!(local.services[&db()].export, None, "{wrong}");
    }
}

#[test]
fn the_endpoint_has_the_answered_addresses_of_the_gateways_family() {
    let (status, endpoint) = answered(&["192.0.2.2", "192.0.2.1", "2001:db8::1"], None);
    assert_eq!((status, endpoint.ready), (HostStatus::Resolved, true));
    assert_eq!(Vec::from_iter(endpoint.addresses()), [ip("192.0.2.1"), ip("192.0.2.2")]);

    assert_eq!(answered(&["2001:db8::1"], None).1.address, ip("2001:db8::1"));

    let many = Vec::from_iter((1..=200).map(|last| format!("192.0.2.{last}")));
    assert_eq!(answered(&Vec::from_iter(many.iter().map(String::as_str)), None).1.addresses().count(), 16);
}

#[test]
fn only_a_stale_answer_keeps_the_endpoint_ready_after_a_failure() {
    let outcome = |addresses, failure| {
        let (status, endpoint) = answered(addresses, failure);
        (status, endpoint.ready)
    };
    assert_eq!(outcome(&["192.0.2.1"], Some("timeout")), (HostStatus::Stale("timeout".into()), true));
    assert_eq!(outcome(&[], Some("timeout")), (HostStatus::Failed("timeout".into()), false));
    assert_eq!(outcome(&[], None), (HostStatus::NotFound, false));
}

#[test]
fn one_address_inside_the_cluster_rejects_the_whole_answer() {
    for (address, owner) in [
        ("10.1.0.7", AddressOwner::Pod),
        ("10.96.0.7", AddressOwner::Service),
        ("10.96.0.9", AddressOwner::Service),
        ("240.240.0.1", AddressOwner::Service),
        ("240.241.255.254", AddressOwner::Service),
        ("242.0.0.1", AddressOwner::Service),
        ("243.0.0.1", AddressOwner::Service),
        ("fd49:5354:484d::1", AddressOwner::Service),
        ("2001:2::f0f0:1", AddressOwner::Service),
        ("255.255.255.255", AddressOwner::Gateway),
        ("10.1.0.2", AddressOwner::Gateway),
        ("127.0.0.1", AddressOwner::Gateway),
        ("::1", AddressOwner::Gateway),
    ] {
        let (status, endpoint) = answered(&["192.0.2.1", address], None);
        assert_eq!(status, HostStatus::Rejected(ip(address), owner));
        assert!(!endpoint.ready && endpoint.address.is_unspecified(), "{address}");
    }
}

#[test]
fn a_host_may_have_a_class_e_address_that_the_mesh_does_not_use() {
    for address in ["240.0.0.5", "240.239.255.254", "240.242.0.1", "241.255.255.254", "244.0.0.1", "255.0.0.1"] {
        let (status, endpoint) = answered(&[address], None);
        assert_eq!((status, endpoint.address), (HostStatus::Resolved, ip(address)));
    }
}

#[test]
fn an_update_gives_the_same_cluster_as_a_build() {
    let trust_domain = TrustDomain::new("east.demo").unwrap();
    let inventory =
        |text: &str| Inventory::from_manifests(federation_crds::parse_manifests(text, "test.yaml").unwrap());
    let first = SharedInventory::from(inventory(MANIFESTS));

    for (old, new) in
        [("app: db", "app: sql"), ("db.example.com.", "other.example.com"), ("  name: db", "  name: gone")]
    {
        let second = first.followed_by(inventory(&MANIFESTS.replace(old, new)));
        for (before, after) in [(&first, &second), (&second, &first)] {
            let updated = update(&build(&before.to_inventory(), &trust_domain), before, after, &trust_domain);
            assert_eq!(updated, build(&after.to_inventory(), &trust_domain), "{new}");
        }
    }
}

#[test]
fn only_the_root_namespace_sets_host_names_and_none_for_a_host_that_the_cluster_exports() {
    let policy = |metadata: &str, name: &str, service: &str| {
        format!(
            "---\napiVersion: isthmus.dev/v1alpha1\nkind: ClusterTrafficPolicy\nmetadata: {metadata}\n\
             spec: {{hostNames: [{{name: {name}, service: {service}}}]}}\n"
        )
    };
    let text = [
        MANIFESTS.to_owned(),
        policy("{name: b, namespace: istio-system}", "far.example.com", "shop/newer"),
        policy("{name: a, namespace: istio-system}", "far.example.com", "shop/far"),
        policy("{name: c, namespace: istio-system}", "db.example.com", "shop/db"),
        policy("{name: d, namespace: shop}", "login.example.com", "shop/db"),
    ]
    .concat();

    let manifests = federation_crds::parse_manifests(&text, "test.yaml").unwrap();
    let names = crate::resolve::host_names::host_names(
        &crate::inventory::Configuration::default().followed_by(&manifests),
        &local(&text),
    );
    assert_eq!(names, [("far.example.com".to_owned(), "shop/far".parse().unwrap())].into());
}
