//! What a team's route can reach.

use mesh::model::{Host, ServiceName};
use mesh::request::{RouteRequest, retarget, route_to};

use super::cluster::{Cluster, describe};
use super::objects::*;

const REQUEST: &str = "http://blog.site.test:8080/";
const MACHINES: &str = "Service blog/vm selector: {app: vm}, ports: [{name: http, port: 80, targetPort: 9080}]";
const TO_HOSTNAME: &str = "{backendRefs: [{group: networking.istio.io, kind: Hostname, name: api.example, port: 80}]}";

fn with_rule(rule: &str, more: &[String]) -> Cluster {
    let objects = [public(FROM_ALL), MACHINES.to_owned(), route("blog/r", "public", "blog.site.test", rule)];
    Cluster::with(&[&objects, more].concat())
}

fn machine(address: &str) -> String {
    format!("WorkloadEntry blog/vm address: '{address}', labels: {{app: vm}}")
}

fn entry(namespace: &str, more: &str) -> String {
    format!(
        "ServiceEntry {namespace}/api hosts: [api.example], ports: [{{name: http, number: 80, protocol: HTTP}}], {more}"
    )
}

fn entry_at(namespace: &str, address: &str) -> String {
    entry(namespace, &format!("resolution: DNS, endpoints: [{{address: '{address}'}}]"))
}

#[test]
fn an_address_of_another_namespace_needs_its_grant() {
    let all_services = grant("shop/g", "HTTPRoute", "blog", "group: '', kind: Service");
    let one_service = grant("shop/g", "HTTPRoute", "blog", "group: '', kind: Service, name: other");
    let selecting = entry("blog", "resolution: STATIC, workloadSelector: {labels: {app: vm}}");
    // A meshed pod, an unmeshed one, and a cluster IP.
    for address in ["10.0.0.2", "10.0.0.4", "10.96.0.2"] {
        for (rule, objects) in [
            (to("vm"), vec![machine(address)]),
            (to("vm"), vec![machine(&format!("::ffff:{address}"))]),
            (to("vm"), vec![slice("blog/vm", address, "{name: http, port: 9080}")]),
            (TO_HOSTNAME.to_owned(), vec![entry_at("blog", address)]),
            (TO_HOSTNAME.to_owned(), vec![selecting.clone(), machine(address)]),
        ] {
            let with = |grant: &String| with_rule(&rule, &[&objects, std::slice::from_ref(grant)].concat());
            let denied = with(&one_service);
            assert_eq!(denied.get(REQUEST), "500", "{objects:?}");
            assert_eq!(denied.problems_of("r"), ["RefNotPermitted"]);
            assert!(with(&all_services).get(REQUEST).contains(address), "{objects:?}");
        }
    }
    assert_eq!(with_rule(&to("vm"), &[machine("192.0.2.1")]).get(REQUEST), "to 192.0.2.1:9080");
    assert_eq!(with_rule(&to("vm"), &[machine("169.254.0.1")]).get(REQUEST), "500");
}

#[test]
fn endpoints_that_arrive_before_the_new_routes_do_not_open_a_foreign_pod() {
    let mirror = "filters: [{type: RequestMirror, requestMirror: {backendRef: {name: vm, port: 80}}}]";
    let rule = to("vm").replacen('{', &format!("{{{mirror}, "), 1);
    let mut cluster = with_rule(&rule, &[machine("192.0.2.1")]);
    let under_way = cluster.decide(REQUEST).unwrap();
    let services = with_rule(&rule, &[machine("10.0.0.2")]).view.services;
    cluster.view = mesh::model::View { services, ..cluster.view.clone() };

    assert_eq!(cluster.get(REQUEST), "503");
    assert_eq!(describe(&retarget(&cluster.view, &under_way, 0).unwrap()), "503");
    let copy = route_to(&cluster.view, &under_way.mirrors[0], &RouteRequest::to(&Host::External(String::new()), 80));
    assert_eq!(describe(&copy), "503");
}

#[test]
fn a_service_entry_does_not_replace_a_service_that_the_gateway_has_not_fetched_yet() {
    let of_istio =
        [istio_gateway("edge/a", "80 HTTP", "'*'", ""), virtual_service("shop/a", "edge/a", "shop.site.test")];
    for platform in [[public(FROM_ALL), shop_route()], of_istio] {
        let impostor = entry_at("blog", "10.0.0.3").replace("api.example", "shop.shop.svc.cluster.local");
        let mut cluster = Cluster::with(&[&platform[..], &[impostor]].concat());
        let service: ServiceName = "shop/shop".parse().unwrap();
        cluster.view.services.remove(&service);
        assert_eq!(cluster.decide("http://shop.site.test:8080/").unwrap().missing_service, Some(service));
    }
}

#[test]
fn a_destination_rule_does_not_turn_a_route_into_a_forward_proxy() {
    let passthrough = "DestinationRule blog/a host: blog, trafficPolicy: {loadBalancer: {simple: PASSTHROUGH}}";
    assert_eq!(with_rule(&to("blog"), &[passthrough.to_owned()]).get(REQUEST), BLOG);
}

#[test]
fn a_hostname_leads_to_the_entry_of_a_namespace_that_the_route_trusts() {
    let by_dns = |namespace| entry(namespace, "resolution: DNS");
    let cases = [
        (vec![by_dns("blog")], "to api.example:80"),
        (vec![by_dns("edge")], "to api.example:80"),
        (vec![by_dns("istio-system"), entry_at("a", "192.0.2.1")], "to api.example:80"),
        (vec![entry_at("a", "192.0.2.1"), entry_at("edge", "192.0.2.2"), by_dns("blog")], "to api.example:80"),
        (vec![], "BackendNotFound"),
        (vec![by_dns("shop")], "BackendNotFound"),
        (vec![by_dns("blog").replace("number: 80", "number: 81")], "BackendNotFound"),
        (vec![entry("blog", "resolution: DNS, exportTo: ['.']")], "BackendNotFound"),
        (vec![entry("edge", "resolution: DNS, exportTo: ['.']")], "BackendNotFound"),
        (vec![entry("blog", "resolution: NONE")], "UnsupportedValue"),
        (vec![entry_at("blog", "shop.shop.svc.cluster.local")], "RefNotPermitted"),
        (vec![entry_at("blog", "shop.shop")], "RefNotPermitted"),
        (vec![entry_at("blog", "10-0-0-4.blog.pod.cluster.local")], "RefNotPermitted"),
        (vec![entry_at("blog", "public")], "RefNotPermitted"),
    ];
    for (objects, expected) in cases {
        let cluster = with_rule(TO_HOSTNAME, &objects);
        match cluster.problems_of("r")[..] {
            [] => assert_eq!(cluster.get(REQUEST), expected, "{objects:?}"),
            [reason, ..] => assert_eq!([reason, cluster.get(REQUEST).as_str()], [expected, "500"], "{objects:?}"),
        }
    }
}

#[test]
fn a_hostname_of_another_namespace_needs_a_grant() {
    let of_entry = TO_HOSTNAME.replace("name: api", "namespace: shop, name: api");
    let of_service = TO_HOSTNAME.replace("api.example", "shop.shop.svc.cluster.local");
    for (rule, granted, expected) in [
        (of_entry, "group: networking.istio.io, kind: Hostname", "to api.example:80"),
        (of_service, "group: '', kind: Service", SHOP),
    ] {
        let objects = [entry("shop", "resolution: DNS"), grant("shop/g", "HTTPRoute", "blog", granted)];
        assert_eq!(with_rule(&rule, &objects[..1]).problems_of("r"), ["RefNotPermitted"]);
        assert_eq!(with_rule(&rule, &objects).get(REQUEST), expected);
    }
}

#[test]
fn a_backend_tls_policy_applies_to_a_service_entry() {
    let policy = "BackendTLSPolicy blog/tls targetRefs: [{group: networking.istio.io, kind: ServiceEntry, name: api, \
                  sectionName: http}], validation: {hostname: api.example, wellKnownCACertificates: System}";
    let with = |policy: String| with_rule(TO_HOSTNAME, &[entry("blog", "resolution: DNS"), policy]).get(REQUEST);
    assert_eq!(with(policy.to_owned()), "to api.example:80 with TLS");
    for (right, wrong) in [("Name: http", "Name: htp"), ("System", "system"), ("networking.istio.io", "''")] {
        assert_eq!(with(policy.replace(right, wrong)), "500", "{wrong}");
    }
}
