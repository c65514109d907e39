//! The hosts of key URLs, authorizers and collectors.

use mesh::model::{AuthorizationAction, CallTarget, LogOutput};

use super::*;

fn entry(key: &str, host: &str) -> String {
    let ports = "[{number: 80, name: http, protocol: HTTP}, {number: 443, name: tls, protocol: TLS}]";
    object("ServiceEntry", key, &format!("spec: {{hosts: ['{host}'], resolution: NONE, ports: {ports}}}"))
}

fn service(key: &str) -> String {
    object("Service", key, "spec: {clusterIP: 10.9.0.1, ports: [{name: http, port: 80}]}")
}

fn text(target: &CallTarget) -> String {
    match target {
        CallTarget::Service(host) => host.text(),
        CallTarget::Entry { namespace, host } => format!("{namespace}/{host}"),
        CallTarget::Outside => "outside".to_owned(),
    }
}

/// The configuration of `bank/pay`, and the messages of all findings about missing references.
fn of_bank(own: &[String], others: &[String]) -> (mesh::model::WorkloadConfig, String) {
    let mut found = compiled(&inventory(&[own, others].concat(), &[pod("bank/pay", &[], true)]));
    let findings = found.findings.iter().filter(|finding| finding.code.0 == "IST0101");
    let messages = findings.map(|finding| finding.message.as_str()).collect();
    (found.workloads.remove("bank/pay").unwrap(), messages)
}

#[test]
fn keys_come_from_the_namespace_of_the_rule_the_namespace_in_the_url_or_the_root_namespace() {
    let alias = object("Service", "auth/sso", "spec: {type: ExternalName, externalName: idp.corp.example}");
    let (idp, login) = ("idp.corp.example", "login.auth.svc.cluster.local");
    let cases = [
        ("bank", "http://idp.corp.example", vec![entry("shop/a", idp), entry("shop/b", "*.example")], "outside"),
        (
            "bank",
            "https://IDP.corp.example.",
            vec![entry("shop/a", idp), entry("bank/a", idp)],
            "bank/idp.corp.example",
        ),
        (
            "bank",
            "http://idp.corp.example",
            vec![entry("istio-system/a", "*.example")],
            "istio-system/idp.corp.example",
        ),
        ("bank", "http://idp.corp.example:81", vec![entry("bank/a", idp)], "outside"),
        ("istio-system", "http://idp.corp.example", vec![entry("bank/a", idp)], "outside"),
        ("bank", "http://login.auth", vec![service("auth/login")], login),
        ("bank", "http://login", vec![service("bank/login")], "login.bank.svc.cluster.local"),
        ("bank", "http://login.auth", vec![entry("shop/a", "login.auth")], "outside"),
        ("bank", "http://login.auth", vec![service("auth/login"), entry("bank/a", "login.auth")], "bank/login.auth"),
        ("bank", "http://login.auth.svc.cluster.local", vec![entry("shop/a", login)], login),
        (
            "bank",
            "http://login.auth.svc.cluster.local",
            vec![entry("auth/a", login)],
            "auth/login.auth.svc.cluster.local",
        ),
        ("bank", "http://sso.auth", vec![alias.clone(), entry("shop/a", idp)], "sso.auth.svc.cluster.local"),
        ("bank", "http://sso.auth", vec![alias, entry("auth/a", idp)], "auth/idp.corp.example"),
        ("bank", "http://login.auth", vec![service("auth/login"), entry("bank/a", "*.auth")], "bank/login.auth"),
        ("bank", "http://login.auth", vec![service("auth/login"), entry("shop/a", "login.auth")], login),
        ("bank", "http://login.auth.", vec![service("auth/login")], "outside"),
        ("bank", "http://login.auth.svc.", vec![service("auth/login")], "outside"),
        ("bank", "http://login.auth.svc.cluster.local.", vec![service("auth/login")], login),
        ("bank", "http://okta.com", vec![service("com/okta")], "outside"),
        ("bank", "http://10.9.0.1", vec![service("auth/login")], login),
        ("bank", "http://10.9.0.2", vec![service("auth/login")], "outside"),
    ];
    for (namespace, url, objects, expected) in cases {
        let rules = format!("spec: {{jwtRules: [{{issuer: a, jwksUri: '{url}/keys'}}, {{issuer: '{url}'}}]}}");
        let (config, _) = of_bank(&[object("RequestAuthentication", &format!("{namespace}/a"), &rules)], &objects);
        let targets: Vec<_> = config.inbound.key_servers.iter().map(|server| text(&server.target)).collect();
        assert_eq!(targets, [expected; 2], "{url} in {namespace} with {objects:?}");
    }
}

/// The targets of an authorizer and of a collector with this `service`, and the findings.
fn providers(service: &str, others: &[String]) -> ([String; 2], String) {
    let address = format!("{{service: {service}, port: 80}}");
    let authorizer = format!("{{name: a, envoyExtAuthzHttp: {{service: {service}, port: 80, failOpen: true}}}}");
    let mesh = format!(
        "{{defaultProviders: {{accessLogging: [b]}}, extensionProviders: [{authorizer}, {{name: b, envoyOtelAls: {address}}}]}}"
    );
    let own = [
        object("ConfigMap", "istio-system/istio", &format!("data: {{mesh: '{mesh}'}}")),
        object("AuthorizationPolicy", "bank/a", "spec: {action: CUSTOM, provider: {name: a}, rules: [{}]}"),
    ];
    let (config, findings) = of_bank(&own, others);
    let authorizer = match &config.inbound.authorization[0].action {
        AuthorizationAction::Custom(authorizer) => text(authorizer.destination.target.as_ref().unwrap()),
        other => format!("{other:?}"),
    };
    let logs = config.telemetry.server.unwrap();
    let LogOutput::Collector { collector, .. } = &logs.access_logs.as_ref().unwrap()[0].output else {
        panic!("{logs:?}")
    };
    ([authorizer, text(collector.destination.target.as_ref().unwrap())], findings)
}

#[test]
fn a_provider_is_in_the_namespace_that_mesh_config_names() {
    let host = "authz.corp.example";
    let entries =
        [entry("blog/a", host), entry("bank/a", host), entry("security/a", host), entry("istio-system/a", host)];
    assert_eq!(providers("security/authz.corp.example", &entries).0, ["security/authz.corp.example"; 2]);
    assert_eq!(providers(host, &entries).0, ["istio-system/authz.corp.example"; 2]);
    assert_eq!(providers("security/authz.corp.example", &entries[..2]).0, ["Deny", "outside"]);
    let squatter = [service("corp/authz"), entry("security/a", "authz.corp")];
    assert_eq!(providers("security/authz.corp", &squatter).0, ["security/authz.corp"; 2]);
    assert_eq!(providers("security/authz.corp", &squatter[..1]).0, ["Deny", "outside"]);
    assert_eq!(providers("security/authz", &[]).0, ["authz.security.svc.cluster.local"; 2]);
}

#[test]
fn a_short_name_without_a_service_in_the_root_namespace_fails_closed() {
    let (targets, findings) = providers("authz", &[service("bank/authz")]);
    assert_eq!(targets, ["Deny", "outside"]);
    assert!(findings.contains(r#"the service "authz" with port 80 was not found"#), "{findings}");
    assert_eq!(providers("authz", &[service("istio-system/authz")]).0, ["authz.istio-system.svc.cluster.local"; 2]);
}

#[test]
fn a_policys_namespace_may_define_its_authorizer_but_not_a_collector() {
    assert_eq!(providers("authz.local", &[entry("bank/a", "authz.local")]).0, ["bank/authz.local", "outside"]);
}

#[test]
fn an_ambiguous_provider_fails_closed_with_a_finding() {
    let (targets, findings) = providers("authz.corp.example", &[entry("security/a", "authz.corp.example")]);
    assert_eq!(targets, ["Deny", "outside"]);
    assert_eq!(findings.matches(r#"set service to "security/authz.corp.example""#).count(), 2, "{findings}");
}

#[test]
fn only_a_namespaces_own_service_entry_takes_over_a_short_name_of_its_service() {
    for host in ["login", "login.bank", "login.bank.svc"] {
        let rule = format!("spec: {{host: {host}, trafficPolicy: {{tls: {{mode: SIMPLE}}}}}}");
        let has_rule = |entry_key| {
            let objects = [service("bank/login"), object("DestinationRule", "bank/tls", &rule), entry(entry_key, host)];
            let found = compiled(&inventory(&objects, &[pod("bank/pay", &[], true)]));
            found.services.iter().any(|(name, config)| name.name() == "login" && !config.destinations.is_empty())
        };
        assert_eq!(["shop/a", "bank/a"].map(has_rule), [true, false], "{host}");
    }
}

#[test]
fn a_service_does_not_take_over_a_provider() {
    let squatter = || service("com/okta");
    for (written, objects, advice) in [
        ("okta.com", vec![squatter(), entry("security/a", "okta.com")], "security/okta.com"),
        ("okta.com", vec![squatter()], "okta.com.svc.cluster.local"),
        ("authz.auth.", vec![service("auth/authz")], "authz.auth.svc.cluster.local"),
        ("security/okta.com.svc.cluster.local", vec![squatter()], "okta.com.svc.cluster.local"),
    ] {
        let (targets, findings) = providers(written, &objects);
        assert_eq!(targets, ["Deny", "outside"], "{written}");
        assert_eq!(findings.matches(&format!("set service to {advice:?}")).count(), 2, "{findings}");
    }
    let wildcard = [service("auth/authz"), entry("istio-system/a", "*.auth")];
    assert_eq!(providers("authz.auth", &wildcard).0, ["istio-system/authz.auth"; 2]);
    let unrelated = [service("auth/authz"), entry("shop/a", "authz.auth")];
    assert_eq!(providers("authz.auth", &unrelated).0, ["authz.auth.svc.cluster.local"; 2]);
    assert_eq!(providers("com/okta.com", &[squatter()]).0, ["okta.com.svc.cluster.local"; 2]);
}

/// Whether the authorizer of `bank/pay` fails open, and the findings about it and about keys on the same server.
fn analyzed(host: &str, port: u16, others: &[String]) -> (bool, Vec<String>) {
    let provider = format!("{{name: a, envoyExtAuthzHttp: {{service: {host}, port: {port}, failOpen: true}}}}");
    let rules = format!("spec: {{jwtRules: [{{issuer: a, jwksUri: 'http://{host}:{port}/'}}]}}");
    let own = [
        object("ConfigMap", "istio-system/istio", &format!("data: {{mesh: '{{extensionProviders: [{provider}]}}'}}")),
        object("AuthorizationPolicy", "istio-system/a", "spec: {action: CUSTOM, provider: {name: a}, rules: [{}]}"),
        object("RequestAuthentication", "bank/a", &rules),
    ];
    let all = inventory(&[&own, others].concat(), &[pod("bank/pay", &[], true)]);
    let action = compiled(&all).workloads["bank/pay"].inbound.authorization[0].action.clone();
    let local = local::build(&all, &mesh().trust_domain);
    let (manifests, gaps) = (all.manifests, Default::default());
    let cluster = crate::analyze::ClusterManifests {
        mesh: mesh(),
        manifests,
        local,
        gaps,
        found: Vec::new(),
        members: Default::default(),
        kubernetes: None,
    };
    let findings = crate::analyze::analyze_mesh(&[cluster]).into_values().flatten();
    let findings = findings.filter(|it| it.path.ends_with("provider.name") || it.path.ends_with("jwksUri"));
    let texts = findings.map(|it| format!("{} {}", it.code.0, it.message)).collect();
    (matches!(action, AuthorizationAction::Custom(authorizer) if authorizer.fail_open), texts)
}

#[test]
fn unreachable_and_ambiguous_servers_are_reported() {
    let private = entry("istio-system/a", "a.example").replace("spec: {", "spec: {exportTo: ['.'], ");
    let full = "authz.auth.svc.cluster.local";
    assert_eq!(analyzed(full, 80, &[service("auth/authz")]), (true, Vec::new()));
    for (host, port, other, fails_open, expected) in [
        ("a.example", 80, private, false, "is not exported to namespace bank"),
        (full, 9, service("auth/authz"), false, "has no port 9"),
        ("authz.auth", 80, service("auth/authz"), true, "could also be a name outside the cluster"),
        ("okta.com", 80, service("com/okta"), false, "okta.com.svc.cluster.local"),
    ] {
        let (is_open, findings) = analyzed(host, port, &[other]);
        assert_eq!(is_open, fails_open, "{host}");
        assert_eq!(findings.iter().filter(|it| it.contains(expected)).count(), 2, "{findings:?}");
    }
}
