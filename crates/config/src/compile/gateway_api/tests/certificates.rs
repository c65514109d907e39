use federation_crds::{Kind, Manifest};
use mesh::model::{ClientTls, ServerTlsMode, TlsMaterial};
use serde_json::json;

use super::*;
use crate::finding::codes;
use crate::resolve::secrets::wanted;

const ROOTS: &str = r#"{ca.crt: "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"}"#;
const VALID: &str = "{hostname: a.test, caCertificateRefs: [{kind: ConfigMap, name: roots}]}";
const TWO_PORTS: &str = "Service infra/web {ports: [{name: one, port: 1}, {name: two, port: 2}]}";
const ROUTE: &str = "HTTPRoute infra/r {rules: [\
    {matches: [{path: {value: /1}}], backendRefs: [{name: web, port: 1}]}, \
    {matches: [{path: {value: /2}}], backendRefs: [{name: web, port: 2}]}, \
    {filters: [{type: RequestMirror, requestMirror: {backendRef: {name: web, port: 1}}}], backendRefs: [{name: a, port: 80}]}]}";

fn policy(name: &str, target: &str, validation: &str) -> String {
    let target = format!("{{group: '', kind: Service, name: web, {target}}}");
    format!("BackendTLSPolicy infra/{name} {{targetRefs: [{target}], validation: {validation}}}")
}

fn with_backend(gateway: &str, objects: &[&str]) -> Cluster {
    Cluster::with(&[&[gateway, TWO_PORTS, ROUTE, &format!("ConfigMap infra/roots {ROOTS}")], objects].concat())
}

fn decide(cluster: &Cluster, path: &str) -> RouteDecision {
    let host = Host::External("x".to_owned());
    let headers = Default::default();
    let http = HttpRequest { method: "GET", scheme: "http", authority: "x", path_and_query: path, headers: &headers };
    let request =
        RouteRequest { http: Some(&http), entry_point: EntryPoint::Gateway(80), ..RouteRequest::to(&host, 80) };
    mesh::request::route(&cluster.view(), &request)
}

/// The SNI towards each of the two ports.
fn protection(cluster: &Cluster) -> [String; 2] {
    ["/1", "/2"].map(|path| decide(cluster, path)).map(|decision| match (&decision.outcome, &decision.policy.tls) {
        (RouteOutcome::Direct, _) => "500".to_owned(),
        (_, ClientTls::Originate(tls)) => tls.sni.clone().unwrap(),
        _ => "plain".to_owned(),
    })
}

#[test]
fn the_policy_of_a_port_wins_and_then_the_oldest() {
    let named = |host: &str| VALID.replace("a.test", host);
    let policies =
        [policy("a", "", VALID), policy("b", "", &named("b.test")), policy("c", "sectionName: two", &named("c.test"))];
    let cluster = with_backend(PLAIN, &policies.each_ref().map(String::as_str));
    assert_eq!(protection(&cluster), ["a.test", "c.test"]);
    assert_eq!(["a", "b", "c"].map(|it| cluster.route(it)), ["", "Accepted=Conflicted", ""]);
    assert!(decide(&cluster, "/").mirrors[0].tls.is_some());
    assert_eq!(Vec::from_iter(wanted(&cluster.inventory).iter().map(ToString::to_string)), ["ConfigMap infra/roots"]);
    assert_eq!(protection(&with_backend(PLAIN, &[&policies[2]])), ["plain", "c.test"]);
}

#[test]
fn an_invalid_policy_never_means_plain_text() {
    let no_roots = "Accepted=NoValidCACertificate ResolvedRefs=";
    let cases = [
        ("", VALID.replace("roots", "gone"), format!("{no_roots}InvalidCACertificateRef")),
        ("", VALID.replace("roots", "empty"), format!("{no_roots}InvalidCACertificateRef")),
        ("", VALID.replace("ConfigMap", "Pod"), format!("{no_roots}InvalidKind")),
        ("", VALID.replace("roots", "roots, namespace: shop"), format!("{no_roots}RefNotPermitted")),
        ("", VALID.replace("a.test", "'*.test'"), "Accepted=Invalid".to_owned()),
        ("", "{hostname: a.test}".to_owned(), "Accepted=Invalid".to_owned()),
        ("", "{hostname: a.test, wellKnownCACertificates: Sytsem}".to_owned(), "Accepted=Invalid".to_owned()),
        ("", VALID.replace("{hostname", "{subjectAltNames: [{type: URI}], hostname"), "Accepted=Invalid".to_owned()),
        ("sectionName: typo", VALID.to_owned(), "Accepted=TargetNotFound".to_owned()),
    ];
    for (target, validation, conditions) in cases {
        let cluster = with_backend(PLAIN, &[&policy("p", target, &validation), "ConfigMap infra/empty {}"]);
        assert_eq!(
            (protection(&cluster), cluster.route("p")),
            (["500", "500"].map(String::from), conditions),
            "{validation}"
        );
        assert!(matches!(decide(&cluster, "/").mirrors[0].host, Host::Unresolved(_)));
    }
    let of_import =
        "BackendTLSPolicy shop/p {targetRefs: [{group: multicluster.x-k8s.io, kind: ServiceImport, name: far}]}";
    let backend = "{group: multicluster.x-k8s.io, kind: ServiceImport, name: far, port: 80}";
    let cluster =
        Cluster::with(&[PLAIN, of_import, &format!("HTTPRoute shop/r {{rules: [{{backendRefs: [{backend}]}}]}}")]);
    assert_eq!(cluster.answer("http://x/"), "500");
    assert!(cluster.with_finding(codes::NOT_ACCEPTED).contains(&"r"));
}

#[test]
fn a_stored_policy_with_unknown_fields_keeps_its_targets() {
    let target = json!({"group": "", "kind": "Service", "name": "web", "new": 1});
    let object =
        json!({"metadata": {"name": "p"}, "spec": {"targetRefs": [target], "validation": {"hostname": "a", "new": 1}}});
    let read = crate::Substitute::of(&federation_crds::Rejected::new(Kind::BackendTlsPolicy, object).unwrap())
        .unwrap()
        .manifest;
    assert!(
        matches!(read, Manifest::BackendTlsPolicy(it) if it.spec.validation.is_none() && it.spec.target_refs[0].name == "web")
    );
}

#[test]
fn the_gateway_presents_its_certificate_or_does_not_connect() {
    let gateway = PLAIN.replace("listeners:", "tls: {backend: {clientCertificateRef: {name: own}}}, listeners:");
    let policy = policy("p", "sectionName: one", VALID);
    let cluster = with_backend(&gateway, &[&policy, &format!("Secret infra/own {KEY_PAIR}")]);
    let ClientTls::Originate(tls) = decide(&cluster, "/1").policy.tls.clone() else { panic!("plain text") };
    let TlsMaterial::Secret(name) = &tls.material else { panic!("{tls:?}") };
    let secret = &cluster.compiled.secrets[name].secret;
    assert!(tls.mutual && !secret.private_key.is_empty() && !secret.ca.is_empty());

    let cluster = with_backend(&gateway, &[&policy]);
    assert_eq!(protection(&cluster), ["500", "plain"]);
    assert_eq!(Cluster::problems(&cluster.gateway().conditions), "ResolvedRefs=InvalidClientCertificateRef");
}

#[test]
fn each_https_port_validates_clients_as_configured_or_stays_closed() {
    let validation = |name: &str, mode: &str| {
        format!("{{validation: {{mode: {mode}, caCertificateRefs: [{{kind: ConfigMap, name: {name}}}]}}}}")
    };
    let ports = [
        validation("roots", "AllowInsecureFallback"),
        "{}".to_owned(),
        validation("gone", "AllowValidOnly"),
        validation("roots", "Typo"),
    ];
    let per_port: Vec<String> =
        ports.iter().zip(2..).map(|(tls, port)| format!("{{port: {port}, tls: {tls}}}")).collect();
    let listener =
        |port| format!("{{name: l{port}, port: {port}, protocol: HTTPS, tls: {{certificateRefs: [{{name: tls}}]}}}}");
    let gateway = format!(
        "Gateway infra/edge {{gatewayClassName: isthmus, tls: {{frontend: {{default: {}, perPort: [{}]}}}}, listeners: [{}]}}",
        validation("roots", "AllowValidOnly"),
        per_port.join(", "),
        Vec::from_iter((1..=5).map(listener)).join(", ")
    );
    let cluster =
        Cluster::with(&[&gateway, &format!("ConfigMap infra/roots {ROOTS}"), &format!("Secret infra/tls {KEY_PAIR}")]);
    let listeners = &cluster.compiled.workloads[POD].gateway.as_ref().unwrap().listeners;
    let modes: Vec<_> = listeners.iter().map(|it| it.servers[0].tls.as_ref().unwrap().mode).collect();
    assert_eq!(modes, [ServerTlsMode::Mutual, ServerTlsMode::InsecureFallback, ServerTlsMode::Simple]);
    let no_roots = "Accepted=NoValidCACertificate ResolvedRefs=InvalidCACertificateRef Programmed=Invalid";
    assert_eq!(cluster.listeners(), ["", "", "", no_roots, "Accepted=UnsupportedValue Programmed=Invalid"]);
    assert!(Cluster::problems(&cluster.gateway().conditions).contains("InsecureFrontendValidationMode"));
    assert_eq!(cluster.with_finding(codes::WITHOUT_EFFECT), [""; 0]);
    let misplaced = Cluster::with(&[&gateway.replace("{port: 2,", "{port: 8443,")]);
    assert_eq!(misplaced.with_finding(codes::WITHOUT_EFFECT), ["edge"]);
}
