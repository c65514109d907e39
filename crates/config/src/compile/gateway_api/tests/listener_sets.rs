use super::*;
use crate::resolve::secrets::wanted;

fn gateway(allowed: &str) -> String {
    let listener = "{name: http, port: 80, protocol: HTTP, hostname: own.test}";
    format!("Gateway infra/edge {{gatewayClassName: isthmus, {allowed} listeners: [{listener}]}}")
}

fn set(key: &str, listeners: &str) -> String {
    format!("ListenerSet {key} {{parentRef: {{name: edge, namespace: infra}}, listeners: [{listeners}]}}")
}

fn accepted(cluster: &Cluster, name: &str) -> String {
    let (_, status) = cluster.compiled.gateway_api.listener_sets.iter().find(|(key, _)| key.name == name).unwrap();
    format!("{} {}", status.accepted.is_true, status.accepted.reason)
}

#[test]
fn a_set_serves_and_shares_its_secret_only_if_the_gateway_allows_it() {
    let set = set("shop/s", "{name: web, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: tls}]}}");
    let route =
        "HTTPRoute shop/r {parentRefs: [{kind: ListenerSet, name: s}], rules: [{backendRefs: [{name: a, port: 80}]}]}";
    for (from, is_allowed) in
        [("", false), ("{}", false), ("{from: None}", false), ("{from: Same}", false), ("{from: All}", true)]
    {
        let allowed =
            if from.is_empty() { String::new() } else { format!("allowedListeners: {{namespaces: {from}}},") };
        let cluster = Cluster::with(&[&gateway(&allowed), &set, route, &format!("Secret shop/tls {KEY_PAIR}")]);
        let expected = match is_allowed {
            true => ["true Accepted", "", "a"],
            false => ["false NotAllowed", "Accepted=NoMatchingParent", "404"],
        };
        assert_eq!([accepted(&cluster, "s"), cluster.route("r"), cluster.answer("https://x/")], expected, "{from}");
        let counts = [
            cluster.compiled.secrets.len(),
            wanted(&cluster.inventory).len(),
            cluster.gateway().attached_listener_sets,
        ];
        assert_eq!(counts, [usize::from(is_allowed); 3]);
    }
}

#[test]
fn the_gateway_and_then_the_older_set_keep_a_host() {
    let listener = |host: &str| format!("{{name: {host}, port: 80, protocol: HTTP, hostname: {host}.test}}");
    let cluster = Cluster::with(&[
        &gateway("allowedListeners: {namespaces: {from: All}},"),
        &set(
            "bank/first",
            &format!("{}, {}, {{name: tcp, port: 80, protocol: TCP}}", listener("own"), listener("shared")),
        ),
        &set("shop/second", &listener("shared")),
        "HTTPRoute infra/r {rules: [{backendRefs: [{name: a, port: 80}]}]}",
    ]);
    assert_eq!(
        ["first", "second"].map(|it| accepted(&cluster, it)),
        ["true ListenersNotValid", "false ListenersNotValid"]
    );
    assert_eq!(cluster.listeners(), [""]);
    // A route of the Gateway does not attach to its sets.
    assert_eq!(["http://own.test/", "http://shared.test/"].map(|it| cluster.answer(it)), ["a", "404"]);
}
