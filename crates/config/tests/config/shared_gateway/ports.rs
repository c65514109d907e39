//! Which port of the pod a listener gets, and which port a policy means.

use super::cluster::Cluster;
use super::objects::*;

fn inner_service(target_port: &str) -> String {
    format!(
        "Service edge/inner selector: {{app: ingress}}, ports: [{{name: http, port: 80, targetPort: {target_port}}}]"
    )
}

fn with_inner_gateway(more: &[String]) -> Cluster {
    let redirect = "{filters: [{type: RequestRedirect, requestRedirect: {hostname: new.test}}]}";
    let objects = [
        public(FROM_ALL),
        shop_route(),
        gateway("inner", "inner", &[&format!("{HTTP}, hostname: '*.inner.test', {FROM_ALL}")]),
        route("blog/admin", "inner", "admin.inner.test", &to("blog")),
        route("blog/old", "inner", "old.inner.test", redirect),
    ];
    Cluster::with(&[&objects, more].concat())
}

#[test]
fn a_gateway_listens_on_the_target_port_of_the_service_that_it_names() {
    for port in [8000, 8081, 80, 443] {
        let endpoints = slice("edge/inner", "10.0.0.1", &format!("{{name: http, port: {port}}}"));
        let numbered = inner_service(&port.to_string());
        // A new pod is in no slice yet.
        for service in
            [vec![numbered.clone(), endpoints.clone()], vec![numbered], vec![inner_service("web"), endpoints]]
        {
            let cluster = with_inner_gateway(&service);
            assert_eq!(cluster.get("http://admin.inner.test:8080/"), "404", "{service:?}");
            assert_eq!(cluster.get(&format!("http://admin.inner.test:{port}/")), BLOG, "{service:?}");
            assert_eq!(cluster.get(&format!("http://old.inner.test:{port}/")), "302 http://new.test/");
            assert_eq!(cluster.get(&format!("http://shop.site.test:{port}/")), "404");
            assert_eq!(cluster.get("http://shop.site.test:8080/"), SHOP);
            assert_eq!(cluster.get("https://shop.site.test:8443/"), SHOP);
        }
    }
}

#[test]
fn a_listener_stays_closed_while_its_named_target_port_is_unknown() {
    let cluster = with_inner_gateway(&[inner_service("web")]);
    assert_eq!([8080, 80].map(|port| cluster.get(&format!("http://admin.inner.test:{port}/"))), ["404", "refused"]);
}

#[test]
fn a_policy_tells_two_services_apart_by_the_ports_of_the_pod() {
    for (port, expected) in [(80, ["403", "403"]), (8080, ["403", BLOG]), (8081, [SHOP, "403"])] {
        let cluster = with_inner_gateway(&[inner_service("8081"), deny_admin(port)]);
        let requests = ["http://shop.site.test:8080/admin", "http://admin.inner.test:8081/admin"];
        assert_eq!(requests.map(|it| cluster.get(it)), expected, "{port}");
    }
}

#[test]
fn the_port_of_the_service_restricts_like_the_port_of_the_pod() {
    let rules = [
        ("DENY", "{to: [{operation: {ports: ['PORT']}}]}"),
        ("DENY", "{when: [{key: destination.port, values: ['PORT']}]}"),
        ("ALLOW", "{when: [{key: destination.port, notValues: ['PORT']}]}"),
    ];
    for (action, rule) in rules {
        for port in ["80", "8080"] {
            let cluster = Cluster::with(&[public(FROM_ALL), shop_route(), policy(action, &rule.replace("PORT", port))]);
            let requests = ["http://shop.site.test:8080/", "https://shop.site.test:8443/"];
            assert_eq!(requests.map(|it| cluster.get(it)), ["403", SHOP], "{action} {rule} {port}");
        }
    }
}

#[test]
fn only_the_port_of_the_pod_grants_access() {
    for (action, rule, expected) in [
        ("ALLOW", "{to: [{operation: {ports: ['80']}}]}", ["403", "403"]),
        ("ALLOW", "{to: [{operation: {ports: ['8080']}}]}", [SHOP, "403"]),
        ("ALLOW", "{when: [{key: destination.port, values: ['80', '8443']}]}", ["403", SHOP]),
        ("DENY", "{to: [{operation: {notPorts: ['443']}}]}", ["403", "403"]),
        ("DENY", "{to: [{operation: {notPorts: ['8443']}}]}", ["403", SHOP]),
    ] {
        let cluster = Cluster::with(&[public(FROM_ALL), shop_route(), policy(action, rule)]);
        let requests = ["http://shop.site.test:8080/", "https://shop.site.test:8443/"];
        assert_eq!(requests.map(|it| cluster.get(it)), expected, "{action} {rule}");
    }
}

#[test]
fn no_value_of_gateway_policies_loosens_a_policy_or_disables_other_settings() {
    for (value, count) in [("istio", 0), ("isthmus", 1), ("Istoi", 1)] {
        let mesh = format!("isthmus: {{gatewayPolicies: {value}, mirrorHost: unchanged}}");
        let setting = format!("ConfigMap istio-system/istio mesh: '{mesh}'");
        let allow = policy("ALLOW", "{to: [{operation: {ports: ['80']}}]}");
        let cluster = Cluster::with(&[setting.clone(), public(FROM_ALL), shop_route(), allow]);
        assert_eq!(cluster.get("http://shop.site.test:8080/"), "403", "{value}");

        // A gateway of 0.6.0 is strict only with this field.
        assert!(cluster.view.workload.as_ref().unwrap().config.inbound.grants_as_istio, "{value}");

        let mut findings = Vec::new();
        assert!(config::mesh_config::MeshConfig::read(&manifests(&[setting]), &mut findings).mirrors_keep_host);
        assert_eq!(findings.len(), count, "{findings:?}");
    }
}

/// `<path>: <message>; <hint>` of each finding about a value that cannot grant access.
fn not_granting(objects: &[String]) -> Vec<String> {
    let findings = Cluster::with(objects).findings().into_iter();
    let found = findings.filter(|it| it.code.0 == "ISM0026" && it.message.contains("cannot grant access"));
    found.map(|it| format!("{}: {}; {}", it.path, it.message, it.hint)).collect()
}

#[test]
fn each_service_port_that_cannot_grant_is_reported_with_its_replacement() {
    for (action, rule, replacements) in [
        ("ALLOW", "{to: [{operation: {ports: ['80']}}]}", &["80 with 8080"][..]),
        ("ALLOW", "{to: [{operation: {ports: ['80', '443']}}]}", &["443 with 8443", "80 with 8080"]),
        ("ALLOW", "{when: [{key: destination.port, values: ['80', '8443']}]}", &["80 with 8080"]),
        ("DENY", "{to: [{operation: {notPorts: ['443']}}]}", &["443 with 8443"]),
        ("ALLOW", "{to: [{operation: {ports: ['80', '8080']}}]}", &[]),
        ("ALLOW", "{to: [{operation: {notPorts: ['80']}}]}", &[]),
        ("DENY", "{to: [{operation: {ports: ['80']}}]}", &[]),
        ("AUDIT", "{to: [{operation: {notPorts: ['80']}}]}", &[]),
    ] {
        let rules = format!("{{to: [{{operation: {{paths: [/a]}}}}]}}, {rule}");
        let found = not_granting(&[public(FROM_ALL), policy(action, &rules)]);

        assert_eq!(found.len(), replacements.len(), "{action} {rule}: {found:?}");
        for replacement in replacements {
            let is_it = |it: &String| it.starts_with("spec.rules[1]: ") && it.contains(replacement);
            assert!(found.iter().any(is_it), "{action} {rule}: {found:?}");
        }
    }
}

#[test]
fn an_identity_that_grants_is_reported_unless_the_server_uses_mesh_tls() {
    for (action, rule, count) in [
        ("ALLOW", "{from: [{source: {principals: [west.demo/ns/shop/sa/web]}}]}", 1),
        ("ALLOW", "{from: [{source: {namespaces: [shop]}}, {source: {serviceAccounts: [blog/web]}}]}", 1),
        ("ALLOW", "{when: [{key: source.namespace, values: [shop]}]}", 1),
        ("ALLOW", "{when: [{key: 'request.headers[x-forwarded-client-cert]', values: ['*/sa/web']}]}", 1),
        ("DENY", "{from: [{source: {notTrustDomains: [west.demo]}}]}", 1),
        ("DENY", "{from: [{source: {namespaces: [shop]}}]}", 0),
        ("ALLOW", "{from: [{source: {notNamespaces: [shop]}}]}", 0),
        ("ALLOW", "{from: [{source: {requestPrincipals: ['*']}}]}", 0),
    ] {
        let plain = istio_gateway("edge/a", "80 HTTP", "'*'", "");
        let found = not_granting(&[plain, policy(action, rule)]);
        assert_eq!(found.len(), count, "{action} {rule}: {found:?}");
        assert!(found.iter().all(|it| it.contains("port 80 ") && it.contains("ISTIO_MUTUAL")), "{found:?}");

        let mutual = istio_gateway("edge/a", "80 HTTPS", "'*'", "tls: {mode: ISTIO_MUTUAL}");
        assert_eq!(not_granting(&[mutual, policy(action, rule)]), [""; 0], "{action} {rule}");
    }
}

#[test]
fn allowing_a_service_port_does_not_open_the_pod_port_with_its_number() {
    let cluster = Cluster::with(&[
        public(FROM_ALL),
        shop_route(),
        inner_service("9000").replace("port: 80,", "port: 8080,"),
        gateway("inner", "inner", &["port: 8080, protocol: HTTP"]),
        policy("ALLOW", "{to: [{operation: {ports: ['8080']}}]}"),
    ]);
    assert_eq!([8080, 9000].map(|port| cluster.get(&format!("http://shop.site.test:{port}/"))), ["403", "403"]);
}

#[test]
fn a_server_of_a_team_does_not_lift_a_deny_rule() {
    let cluster = Cluster::with(&[
        istio_gateway("blog/own", "8080 HTTP", "blog.other.test", ""),
        virtual_service("blog/own", "own", "blog.other.test"),
        public(FROM_ALL),
        shop_route(),
        deny_admin(80),
    ]);
    assert_eq!(cluster.get("http://shop.site.test:8080/admin"), "403");
    assert_eq!(cluster.get("http://blog.other.test:8080/"), BLOG);
}

#[test]
fn an_older_server_of_a_team_does_not_displace_the_platform() {
    let of_istio =
        [istio_gateway("edge/a", "80 HTTP", "'*'", ""), virtual_service("shop/a", "edge/a", "shop.site.test")];
    for platform in [[public(FROM_ALL), shop_route()], of_istio] {
        for (port, more) in [("80 TCP", ""), ("8080 TLS", "tls: {mode: PASSTHROUGH}"), ("80 HTTP", "bind: 127.0.0.1")] {
            let cluster = Cluster::with(&[&[istio_gateway("blog/own", port, "'*'", more)], &platform[..]].concat());
            assert_eq!(cluster.get("http://shop.site.test:8080/"), SHOP, "{port} {more}");
            assert_eq!(cluster.with_finding("IST0145"), ["blog/own"]);
        }
    }
}

#[test]
fn nobody_gets_a_port_of_the_gateway_process() {
    let status = [inner_service("15021"), gateway("inner", "inner", &[HTTP])];
    let cluster = Cluster::with(&[&status[..], &[istio_gateway("blog/own", "15021 HTTP", "'*'", "")]].concat());
    assert_eq!(cluster.get("http://a.test:15021/"), "refused");
    assert_eq!(cluster.with_finding("IST0145"), ["blog/own"]);
    assert_eq!(cluster.with_finding("ISM0018"), ["edge/inner"]);
}

#[test]
fn a_label_keeps_the_servers_of_teams_off_a_pod() {
    let cluster = Cluster::with(&[istio_gateway("blog/own", "80 HTTP", "'*'", "")]);
    assert_eq!(cluster.get("http://a.test:8080/"), "404");
    assert_eq!(cluster.with_gateway_label("gateway.isthmus.dev/shared", "false").get("http://a.test:8080/"), "refused");
}

#[test]
fn a_deny_rule_without_ports_is_reported_only_if_it_can_meet_tcp() {
    let by_labels = policy("DENY", "{to: [{operation: {paths: [/admin]}}]}");
    let target = "targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: public}]";
    for deny in [by_labels.replace("selector: {matchLabels: {app: ingress}}", target), by_labels] {
        assert_eq!(Cluster::with(&[&public(FROM_ALL), &deny]).with_finding("IST0133"), [""; 0]);
        let tcp = istio_gateway("blog/own", "5432 TCP", "'*'", "");
        assert_eq!(Cluster::with(&[public(FROM_ALL), tcp, deny]).with_finding("IST0133"), ["edge/access"]);
    }
}

#[test]
fn a_rule_that_means_something_else_in_istio_is_reported() {
    for (rule, code, count) in [
        ("{to: [{operation: {ports: ['80']}}]}", "ISM0026", 1),
        ("{to: [{operation: {ports: ['8080']}}]}", "ISM0026", 0),
        ("{from: [{source: {notNamespaces: [shop]}}]}", "ISM0026", 1),
        ("{from: [{source: {remoteIpBlocks: [10.0.0.0/8]}}]}", "ISM0026", 0),
        ("{from: [{source: {principals: ['spiffe://cluster.local/ns/a/sa/b']}}]}", "IST0133", 1),
    ] {
        assert_eq!(Cluster::with(&[public(FROM_ALL), policy("ALLOW", rule)]).with_finding(code).len(), count, "{rule}");
    }
}
