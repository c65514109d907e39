use mesh::model::{ServerTls, ServerTlsMode, TlsMaterial};

use super::*;
use crate::finding::codes;

const MODE: &str = "gateway.istio.io/tls-terminate-mode";
const ROOTS: &str = r#"ca.crt: "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n""#;

/// The Secret `both` has roots, `apart` has them in two places, and `bare` in none.
fn with(secret: &str, option: &str) -> Cluster {
    let tls = format!("{{certificateRefs: [{{name: {secret}}}], options: {{{option}}}}}");
    let with_roots = KEY_PAIR.replacen('{', &format!("{{{ROOTS}, "), 1);
    Cluster::with(&[
        &format!(
            "Gateway infra/edge {{gatewayClassName: isthmus, listeners: [{{name: a, port: 443, protocol: HTTPS, tls: {tls}}}]}}"
        ),
        &format!("Secret infra/bare {KEY_PAIR}"),
        &format!("Secret infra/both {with_roots}"),
        &format!("Secret infra/apart {with_roots}"),
        &format!("Secret infra/apart-cacert {{{ROOTS}}}"),
        "HTTPRoute infra/r {rules: [{backendRefs: [{name: a, port: 80}]}]}",
    ])
}

fn tls(cluster: &Cluster) -> Option<&ServerTls> {
    cluster.compiled.workloads[POD].gateway.as_ref()?.servers().next()?.tls.as_ref()
}

#[test]
fn clients_are_verified_with_the_roots_that_istio_would_take() {
    for (secret, value, mode, roots) in [
        ("both", "MUTUAL", ServerTlsMode::Mutual, Some("both")),
        ("apart", "OPTIONAL_MUTUAL", ServerTlsMode::OptionalMutual, Some("apart-cacert")),
        ("bare", "ISTIO_MUTUAL", ServerTlsMode::IstioMutual, None),
    ] {
        let cluster = with(secret, &format!("{MODE}: {value}"));
        assert_eq!(cluster.answer("https://shop.test/"), "a");
        let tls = tls(&cluster).unwrap();
        assert_eq!(tls.mode, mode);
        assert_eq!(tls.client_ca, roots.map(|name| TlsMaterial::Secret(format!("infra/{name}:client-roots"))));
        let wanted = crate::resolve::secrets::wanted(&cluster.inventory);
        assert!(roots.is_none_or(|name| wanted.iter().any(|key| key.name == name)));
    }
}

#[test]
fn an_option_of_istio_that_cannot_be_applied_closes_the_listener() {
    for (secret, option) in [
        ("bare", "gateway.istio.io/tls-terminate-mode: MUTUAL"),
        ("both", "gateway.istio.io/tls-terminate-mode: mutual"),
        ("both", "gateway.istio.io/tls-terminate-mode: ISTIO_SIMPLE"),
        ("both", "gateway.istio.io/tls-termination-mode: MUTUAL"),
        ("both", "gateway.isito.io/tls-terminate-mode: MUTUAL"),
        ("both", "gateway.istio.io/tls-cipher-suites: AES128-SHA"),
    ] {
        let cluster = with(secret, option);
        assert!(cluster.listeners()[0].starts_with("Accepted="), "{option}");
        assert!(tls(&cluster).is_none_or(|tls| tls.certificates.is_empty()), "{option}");
        assert!(cluster.compiled.findings.iter().any(|it| it.severity == crate::Severity::Error), "{option}");
    }
}

#[test]
fn cipher_suites_are_restricted_and_options_of_others_reported() {
    let cluster =
        with("bare", "gateway.istio.io/tls-cipher-suites: 'AES128-SHA, ECDHE-RSA-AES128-GCM-SHA256', example.com/a: b");
    assert_eq!(tls(&cluster).unwrap().cipher_suites, ["ECDHE-RSA-AES128-GCM-SHA256"]);
    assert_eq!(cluster.with_finding(codes::WITHOUT_EFFECT).len(), 2);
}

#[test]
fn both_listeners_report_overlapping_host_names() {
    let listeners = [("a.b.shop.test", 443), ("*.shop.test", 443), ("shop.test", 443), ("a.shop.test", 8443)];
    let listener = |(index, (host, port))| {
        format!(
            "{{name: l{index}, hostname: '{host}', port: {port}, protocol: HTTPS, tls: {{certificateRefs: [{{name: a}}]}}}}"
        )
    };
    let listeners = Vec::from_iter(listeners.into_iter().enumerate().map(listener)).join(", ");
    let cluster =
        Cluster::with(&[&format!("Gateway infra/edge {{gatewayClassName: isthmus, listeners: [{listeners}]}}")]);
    let reported =
        cluster.gateway().listeners.iter().map(|it| it.conditions.iter().any(|it| it.kind == "OverlappingTLSConfig"));
    assert_eq!(Vec::from_iter(reported), [true, true, false, false]);
}

#[test]
fn mesh_tls_cannot_take_the_sidecars_of_another_listener() {
    let own = "{name: a, port: 443, protocol: TLS, tls: {mode: Passthrough}}";
    let mesh = format!(
        "{{name: b, port: 443, hostname: b.test, protocol: HTTPS, tls: {{options: {{{MODE}: ISTIO_MUTUAL}}}}}}"
    );
    let cluster =
        Cluster::with(&[&format!("Gateway infra/edge {{gatewayClassName: isthmus, listeners: [{own}, {mesh}]}}")]);
    assert_eq!(Vec::from_iter(cluster.listeners().iter().map(|it| it.contains("ProtocolConflict"))), [false, true]);
}
