//! Objects in a short form: `<kind> <namespace>/<name> <the fields of its spec>`.

use std::sync::Arc;

use config::Pod;
use federation_crds::{Kind, Manifest, Purpose};

pub(super) const GATEWAY_POD: &str = "edge/ingress";
/// The answers of the teams' pods.
pub(super) const SHOP: &str = "to 10.0.0.2:9080";
pub(super) const BLOG: &str = "to 10.0.0.3:9080";

pub(super) const FROM_ALL: &str = "allowedRoutes: {namespaces: {from: All}}";
pub(super) const FROM_SHOP: &str =
    "allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {kubernetes.io/metadata.name: shop}}}}";
pub(super) const HTTP: &str = "port: 80, protocol: HTTP";
pub(super) const HTTPS: &str = "port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: site}]}";
pub(super) const VERIFY_CLIENTS: &str =
    "tls: {frontend: {default: {validation: {caCertificateRefs: [{group: '', kind: ConfigMap, name: roots}]}}}}";

const CERTIFICATE: &str = r#""-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n""#;
const KEY: &str = r#""-----BEGIN PRIVATE KEY-----\nMIIB\n-----END PRIVATE KEY-----\n""#;

/// The pods. `shop/legacy` has no sidecar.
pub(super) fn pods() -> impl Iterator<Item = (String, Pod)> {
    [GATEWAY_POD, "shop/shop", "blog/blog", "shop/legacy"].into_iter().zip(1..).map(|(key, number)| {
        let name = key.split_once('/').unwrap().1;
        let pod = Pod {
            labels: Arc::new([("app".to_owned(), name.to_owned())].into()),
            addresses: vec![[10, 0, 0, number].into()],
            meshed: name != "legacy",
            has_sidecar: ["shop", "blog"].contains(&name),
            ..Pod::default()
        };
        (key.to_owned(), pod)
    })
}

/// The Services of the pods, and the platform's certificate and roots.
pub(super) fn base() -> Vec<String> {
    let ports = "{name: http, port: 80, targetPort: 8080}, {name: https, port: 443, targetPort: 8443}";
    vec![
        format!("Service edge/public selector: {{app: ingress}}, ports: [{ports}]"),
        slice("edge/public", "10.0.0.1", "{name: http, port: 8080}, {name: https, port: 8443}"),
        "Service shop/shop clusterIP: 10.96.0.2, ports: [{name: http, port: 80}]".to_owned(),
        slice("shop/shop", "10.0.0.2", "{name: http, port: 9080}"),
        "Service blog/blog ports: [{name: http, port: 80}]".to_owned(),
        slice("blog/blog", "10.0.0.3", "{name: http, port: 9080}"),
        secret("edge/site"),
        roots("edge/roots"),
    ]
}

pub(super) fn secret(key: &str) -> String {
    format!("Secret {key} tls.crt: {CERTIFICATE}, tls.key: {KEY}, ca.crt: {CERTIFICATE}")
}

pub(super) fn roots(key: &str) -> String {
    format!("ConfigMap {key} ca.crt: {CERTIFICATE}")
}

pub(super) fn slice(service: &str, address: &str, ports: &str) -> String {
    format!("EndpointSlice {service} addressType: IPv4, endpoints: [{{addresses: [{address}]}}], ports: [{ports}]")
}

/// A Gateway of the Gateway API on the pods of a Service.
pub(super) fn gateway(name: &str, service: &str, listeners: &[&str]) -> String {
    let listeners = listeners.iter().enumerate().map(|(index, it)| format!("{{name: l{index}, {it}}}"));
    format!(
        "Gateway edge/{name} gatewayClassName: isthmus, addresses: [{{type: Hostname, value: {service}}}], listeners: [{}]",
        Vec::from_iter(listeners).join(", ")
    )
}

/// The Gateway `public`, with HTTP for any host and HTTPS for `*.site.test`.
pub(super) fn public(allowed: &str) -> String {
    gateway(
        "public",
        "public",
        &[&format!("{HTTP}, {allowed}"), &format!("{HTTPS}, hostname: '*.site.test', {allowed}")],
    )
}

/// An HTTPRoute of a Gateway.
pub(super) fn route(key: &str, parent: &str, hosts: &str, rules: &str) -> String {
    format!("HTTPRoute {key} parentRefs: [{{namespace: edge, name: {parent}}}], hostnames: [{hosts}], rules: [{rules}]")
}

/// A rule that sends all requests to a Service.
pub(super) fn to(service: &str) -> String {
    format!("{{backendRefs: [{{name: {service}, port: 80}}]}}")
}

pub(super) fn shop_route() -> String {
    route("shop/web", "public", "shop.site.test, www.site.test", &to("shop"))
}

/// An Istio Gateway with one server. `port` is a number and a protocol.
pub(super) fn istio_gateway(key: &str, port: &str, hosts: &str, more: &str) -> String {
    let (number, protocol) = port.split_once(' ').unwrap();
    let port = format!("port: {{name: a, number: {number}, protocol: {protocol}}}");
    format!("IstioGateway {key} selector: {{app: ingress}}, servers: [{{{port}, hosts: [{hosts}], {more}}}]")
}

/// A VirtualService that sends all requests to the Service that is named like its namespace.
pub(super) fn virtual_service(key: &str, gateways: &str, hosts: &str) -> String {
    let route = format!("route: [{{destination: {{host: {}}}}}]", key.split_once('/').unwrap().0);
    format!("VirtualService {key} gateways: [{gateways}], hosts: [{hosts}], http: [{{{route}}}]")
}

pub(super) fn policy(action: &str, rule: &str) -> String {
    format!(
        "AuthorizationPolicy edge/access selector: {{matchLabels: {{app: ingress}}}}, action: {action}, rules: [{rule}]"
    )
}

pub(super) fn deny_admin(port: u16) -> String {
    policy("DENY", &format!("{{to: [{{operation: {{ports: ['{port}'], paths: [/admin]}}}}]}}"))
}

/// Lets the objects of a kind in `from` refer to what `to` describes.
pub(super) fn grant(key: &str, kind: &str, from: &str, to: &str) -> String {
    format!(
        "ReferenceGrant {key} from: [{{group: gateway.networking.k8s.io, kind: {kind}, namespace: {from}}}], to: [{{{to}}}]"
    )
}

/// Each object is a second younger than the one before it.
pub(super) fn manifests(objects: &[String]) -> Vec<Manifest> {
    let text: String = objects.iter().enumerate().map(|(age, object)| document(object, age)).collect();
    let read = federation_crds::read_manifests(&text, "test.yaml", Purpose::Run);
    read.into_manifests().unwrap_or_else(|errors| panic!("{errors}"))
}

fn document(object: &str, age: usize) -> String {
    let [kind, key, fields] = object.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{object}") };
    let (namespace, name) = key.split_once('/').unwrap();
    let kind = match kind {
        "Gateway" => Kind::ApiGateway,
        "IstioGateway" => Kind::Gateway,
        _ => *Kind::ALL.iter().find(|it| it.as_str() == kind).unwrap(),
    };
    let body = match kind {
        Kind::Secret => format!("stringData: {{{fields}}}"),
        Kind::ConfigMap => format!("data: {{{fields}}}"),
        Kind::EndpointSlice => fields.to_owned(),
        _ => format!("spec: {{{fields}}}"),
    };
    let metadata = format!(
        "name: {name}, namespace: {namespace}, labels: {{kubernetes.io/service-name: {name}}}, \
         creationTimestamp: '2026-01-01T00:{:02}:{:02}Z'",
        age / 60,
        age % 60
    );
    format!(
        "---\n{{apiVersion: {}, kind: {}, metadata: {{{metadata}}}, {body}}}\n",
        kind.api_versions()[0],
        kind.as_str()
    )
}
