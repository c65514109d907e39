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
