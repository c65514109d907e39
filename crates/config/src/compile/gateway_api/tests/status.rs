//! Conditions, and what may cross a namespace.

use super::*;
use crate::compile::gateway_api::Proxies;
use crate::resolve::secrets::wanted;

fn gateway(listeners: &[&str]) -> String {
    let named = listeners.iter().enumerate().map(|(index, listener)| format!("{{name: l{index}, {listener}}}"));
    format!("Gateway infra/edge {{gatewayClassName: isthmus, listeners: [{}]}}", named.collect::<Vec<_>>().join(", "))
}

fn grant(namespace: &str, from: &str, to: &str) -> String {
    format!("ReferenceGrant {namespace}/g {{from: [{{group: gateway.networking.k8s.io, {from}}}], to: [{{{to}}}]}}")
}

#[test]
fn a_route_learns_why_it_is_not_attached() {
    let teams = "allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {team: 'yes'}}}, kinds: [{kind: HTTPRoute}]}";
    let gateway =
        gateway(&["port: 80, protocol: HTTP", &format!("port: 81, protocol: HTTP, hostname: '*.a.test', {teams}")]);
    let cases = [
        ("HTTPRoute shop/r", "", "x.a.test", "", [0, 1]),
        ("HTTPRoute infra/r", "", "x.a.test", "", [1, 0]),
        ("HTTPRoute shop/r", ", sectionName: l0", "x.a.test", "Accepted=NotAllowedByListeners", [0, 0]),
        ("HTTPRoute bank/r", "", "x.a.test", "Accepted=NotAllowedByListeners", [0, 0]),
        ("GRPCRoute shop/r", "", "x.a.test", "Accepted=NotAllowedByListeners", [0, 0]),
        ("HTTPRoute shop/r", ", sectionName: l1, port: 80", "x.a.test", "Accepted=NoMatchingParent", [0, 0]),
        ("HTTPRoute shop/r", "", "a.test", "Accepted=NoMatchingListenerHostname", [0, 0]),
        ("HTTPRoute shop/r", "", "'a.test:80'", "Accepted=UnsupportedValue", [0, 0]),
        ("HTTPRoute shop/r", "}, {name: edge, namespace: infra, port: 81", "'*.test'", "; ", [0, 1]),
    ];
    for (route, parent, host, conditions, attached) in cases {
        let route = format!("{route} {{parentRefs: [{{name: edge, namespace: infra{parent}}}], hostnames: [{host}]}}");
        let cluster = Cluster::with(&[&gateway, "Namespace /shop {team: 'yes'}", &route]);
        assert_eq!(cluster.route("r"), conditions, "{route}");
        assert_eq!(
            cluster.gateway().listeners.iter().map(|it| it.attached_routes).collect::<Vec<_>>(),
            attached,
            "{route}"
        );
    }
}

#[test]
fn a_backend_in_another_namespace_needs_a_grant_for_exactly_that_reference() {
    let route = "kind: HTTPRoute, namespace: infra";
    let service = "group: '', kind: Service";
    let cases = [
        (grant("shop", route, service), true),
        (grant("shop", route, &format!("{service}, name: a")), true),
        (grant("shop", route, &format!("{service}, name: b")), false),
        (grant("shop", route, "group: multicluster.x-k8s.io, kind: ServiceImport"), false),
        (grant("shop", "kind: GRPCRoute, namespace: infra", service), false),
        (grant("shop", "kind: HTTPRoute, namespace: bank", service), false),
        (grant("infra", route, service), false),
    ];
    for (grant, is_allowed) in cases {
        let cluster = Cluster::with(&[
            PLAIN,
            &grant,
            "HTTPRoute infra/r {rules: [{backendRefs: [{name: a, namespace: shop, port: 80}]}]}",
        ]);
        let expected = if is_allowed { ["a", ""] } else { ["500", "ResolvedRefs=RefNotPermitted"] };
        assert_eq!([cluster.answer("http://x/"), cluster.route("r")], expected, "{grant}");
    }
}

#[test]
fn only_ports_of_services_and_imports_are_backends() {
    let alias = "Service shop/alias {type: ExternalName, externalName: a.infra.svc.cluster.local, ports: [{port: 80}]}";
    let cases = [
        ("name: alias, port: 80", "InvalidKind"),
        ("name: a, kind: Pod, port: 80", "InvalidKind"),
        ("name: a, port: 81", "BackendNotFound"),
        ("name: a", "BackendNotFound"),
        ("name: far, port: 80", "BackendNotFound"),
        ("name: a, group: multicluster.x-k8s.io, kind: ServiceImport, port: 80", "BackendNotFound"),
    ];
    for (backend, reason) in cases {
        let cluster =
            Cluster::with(&[PLAIN, alias, &format!("HTTPRoute shop/r {{rules: [{{backendRefs: [{{{backend}}}]}}]}}")]);
        assert_eq!(
            [cluster.answer("http://x/"), cluster.route("r")],
            ["500".to_owned(), format!("ResolvedRefs={reason}")],
            "{backend}"
        );
    }
}

#[test]
fn a_secret_goes_to_the_gateway_only_with_a_grant_and_port_80_serves_without_it() {
    let gateway = gateway(&[
        "port: 80, protocol: HTTP",
        "port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: tls, namespace: shop}]}",
    ]);
    let secret = format!("Secret shop/tls {KEY_PAIR}");
    let route = "HTTPRoute infra/r {rules: [{backendRefs: [{name: a, port: 80}]}]}";
    let grant = grant("shop", "kind: Gateway, namespace: infra", "group: '', kind: Secret");
    let cases = [
        (vec![&*secret, &*grant], "", true, "a"),
        (vec![&*grant], "ResolvedRefs=InvalidCertificateRef Programmed=Invalid", true, "404"),
        (vec![&*secret], "ResolvedRefs=RefNotPermitted Programmed=Invalid", false, "404"),
    ];
    for (objects, conditions, is_wanted, answer) in cases {
        let cluster = Cluster::with(&[&[&*gateway, route][..], &objects].concat());
        assert_eq!(cluster.listeners(), ["", conditions]);
        assert_eq!([cluster.answer("http://x/"), cluster.answer("https://x/")], ["a", answer]);
        assert_eq!(wanted(&cluster.inventory).iter().any(|key| key.namespace == "shop"), is_wanted);
        let readers: Vec<_> = cluster.compiled.secrets.values().flat_map(|secret| &secret.readers).collect();
        assert_eq!(readers, Vec::from_iter(conditions.is_empty().then_some(&format!("edge~{POD}"))));
        assert_eq!(cluster.gateway().listeners[1].attached_routes, 1);
    }
}

#[test]
fn invalid_listeners_leave_the_others_alone() {
    let listeners = [
        ("port: 80, protocol: HTTP", ""),
        (
            "port: 81, protocol: HTTP, hostname: a.test",
            "Accepted=HostnameConflict Conflicted=HostnameConflict Programmed=HostnameConflict",
        ),
        (
            "port: 81, protocol: HTTP, hostname: a.test",
            "Accepted=HostnameConflict Conflicted=HostnameConflict Programmed=HostnameConflict",
        ),
        ("port: 81, protocol: HTTP, hostname: b.test", ""),
        ("port: 82, protocol: SCTP", "Accepted=UnsupportedProtocol Programmed=Invalid"),
        ("port: 15020, protocol: HTTP", "Accepted=PortUnavailable Programmed=Invalid"),
        ("port: 83, protocol: HTTPS", "Accepted=UnsupportedValue Programmed=Invalid"),
        (
            "port: 84, protocol: HTTP, allowedRoutes: {namespaces: {from: Al}}",
            "Accepted=UnsupportedValue Programmed=Invalid",
        ),
        ("port: 85, protocol: HTTP, allowedRoutes: {kinds: [{kind: Route}]}", "ResolvedRefs=InvalidRouteKinds"),
    ];
    let cluster = Cluster::with(&[&gateway(&listeners.map(|(listener, _)| listener))]);
    assert_eq!(cluster.listeners(), listeners.map(|(_, conditions)| conditions));
    assert_eq!((cluster.gateway().accepted.is_true, cluster.gateway().accepted.reason), (true, "ListenersNotValid"));
    let open = &cluster.compiled.workloads[POD].gateway.as_ref().unwrap().listeners;
    assert_eq!(open.iter().map(|it| (it.port, it.servers.len())).collect::<Vec<_>>(), [(80, 1), (81, 2), (85, 1)]);
}

#[test]
fn only_our_classes_are_served() {
    let serve = "ConfigMap istio-system/istio {mesh: 'isthmus: {istioGatewayClass: serve}'}";
    let cases = [
        (
            "nginx",
            "GatewayClass /nginx {controllerName: isthmus.dev/gateway-controller}",
            Some(crate::compile::gateway_api::CONTROLLER),
            0,
        ),
        ("nginx", "GatewayClass /nginx {controllerName: example.com/nginx}", None, 0),
        ("isthmus", "GatewayClass /isthmus {controllerName: example.com/nginx}", None, 0),
        ("istio", "GatewayClass /istio {controllerName: istio.io/gateway-controller}", None, 1),
        ("istio", serve, Some(crate::compile::gateway_api::ISTIO_CONTROLLER), 0),
    ];
    for (class, object, controller, findings) in cases {
        let cluster = Cluster::with(&[&PLAIN.replace("isthmus", class), object, "HTTPRoute shop/r {rules: []}"]);
        let status = &cluster.compiled.gateway_api;
        assert_eq!(status.routes.values().next().map(|route| route.parents[0].controller), controller, "{object}");
        assert_eq!(
            (status.gateways.len(), cluster.compiled.findings.len()),
            (controller.iter().len(), findings),
            "{object}"
        );
    }
}

#[test]
fn a_policy_whose_target_is_missing_gets_a_finding() {
    for (namespace, target, message) in [
        ("infra", "kind: Gateway, name: edge", None),
        ("infra", "kind: Gateway, name: egde", Some("Gateway infra/egde not found")),
        ("shop", "kind: Gateway, name: edge", Some("Gateway shop/edge not found")),
        ("istio-system", "kind: GatewayClass, name: isthmus", None),
        ("istio-system", "kind: GatewayClass, name: istio", Some("Isthmus serves no Gateway of the class istio")),
    ] {
        let policy = format!(
            "AuthorizationPolicy {namespace}/p {{targetRefs: [{{group: gateway.networking.k8s.io, {target}}}]}}"
        );
        let findings = Cluster::with(&[PLAIN, &policy]).compiled.findings;
        let of_target = findings.iter().find(|finding| finding.path == "spec.targetRefs[0]");
        assert_eq!(of_target.map(|finding| finding.message.as_str()), message, "{policy}");
    }
}

#[test]
fn a_gateway_runs_behind_an_existing_service_only_in_its_own_namespace() {
    let gateway = |namespace: &str, host: &str| {
        let rest = format!(
            "addresses: [{{type: Hostname, value: {host}}}], listeners: [{{name: l, port: 80, protocol: HTTP}}]"
        );
        format!("Gateway {namespace}/other {{gatewayClassName: isthmus, {rest}}}")
    };
    let service = "Service infra/ingress {selector: {app: edge}, ports: [{port: 80}]}";
    let policy =
        "AuthorizationPolicy infra/p {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: other}]}";
    for (namespace, host, runs) in [
        ("infra", "ingress", true),
        ("infra", "ingress.infra.svc.cluster.local", true),
        ("shop", "ingress.infra.svc.cluster.local", false),
    ] {
        let cluster = Cluster::with(&[&gateway(namespace, host), service, policy]);
        let config = cluster.compiled.workloads.get(POD).cloned().unwrap_or_default();
        assert_eq!(
            [config.gateway.is_some(), !config.inbound.authorization.is_empty()],
            [runs; 2],
            "{namespace} {host}"
        );
        let proxies = &cluster.compiled.gateway_api.gateways.values().next().unwrap().proxies;
        assert_eq!(matches!(proxies, Proxies::Existing(_)), runs);
    }
}

#[test]
fn one_namespace_cannot_fill_a_shared_gateway() {
    let list = |count: usize, item: &dyn Fn(usize) -> String| (0..count).map(item).collect::<Vec<_>>().join(", ");
    let headers = list(16, &|number| format!("{{name: h{number}, value: {}}}", "x".repeat(4000)));
    let rule = format!("{{filters: [{{type: RequestHeaderModifier, requestHeaderModifier: {{set: [{headers}]}}}}]}}");
    let hosts = list(16, &|number| format!("h{number}.test"));
    let large: Vec<String> =
        (0..6).map(|number| format!("HTTPRoute bank/r{number} {{hostnames: [{hosts}], rules: [{rule}]}}")).collect();
    let small = "HTTPRoute shop/small {rules: [{backendRefs: [{name: a, port: 80}]}]}";
    let cluster = Cluster::with(&large.iter().map(String::as_str).chain([PLAIN, small]).collect::<Vec<_>>());
    assert_eq!(["r0", "r5", "small"].map(|name| cluster.route(name)), ["", "Accepted=TooManyRules", ""]);
    assert!(serde_json::to_vec(&cluster.compiled.workloads[POD]).unwrap().len() < 5 << 20);
}
