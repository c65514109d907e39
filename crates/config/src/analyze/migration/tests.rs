use serde_json::json;

use super::*;

const ALL: &str = "bank edge shop";

fn object(kind: &str, namespace: &str, spec: &str) -> Value {
    let group = match kind {
        "WasmPlugin" | "FutureKind" => "extensions.istio.io",
        "IstioOperator" => "install.istio.io",
        "AuthorizationPolicy" => "security.istio.io",
        "HTTPRoute" => "gateway.networking.k8s.io",
        "XBackendTrafficPolicy" => "gateway.networking.x-k8s.io",
        "Ingress" => "networking.k8s.io",
        _ => "networking.istio.io",
    };
    let spec: Value = serde_saphyr::from_str(spec).unwrap();
    json!({"apiVersion": format!("{group}/v1"), "kind": kind, "metadata": {"name": "a", "namespace": namespace}, "spec": spec})
}

fn namespace(name: &str, labels: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}})
}

fn pod(namespace: &str, annotations: Value, phase: &str) -> Value {
    let metadata = json!({"name": "a", "namespace": namespace, "annotations": annotations});
    let spec = json!({"containers": [{"name": "istio-proxy"}]});
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": {"phase": phase}})
}

fn mesh_config(name: &str, mesh: &str) -> Value {
    let labels = json!({REVISION_LABEL: name.strip_prefix("istio-").unwrap_or("default")});
    let metadata = json!({"name": name, "namespace": "istio-system", "labels": labels});
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"mesh": mesh}})
}

/// The objects of `cluster.yaml`, with others on top.
fn cluster(more: impl IntoIterator<Item = Value>) -> Snapshot {
    let base: Vec<Value> = serde_saphyr::from_str(include_str!("cluster.yaml")).unwrap();
    let by_name: BTreeMap<_, _> = base.into_iter().chain(more).map(|it| (objects::reference(&it), it)).collect();
    Snapshot { objects: by_name.into_values().map(reduced).collect(), unlisted: Vec::new() }
}

/// Checks which namespaces have a verdict.
#[track_caller]
fn expect(snapshot: &Snapshot, verdict: Verdict, names: &str) -> Report {
    let mesh = MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: "east".parse().unwrap(),
        trust_domain: "east.demo".parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let report = assess(snapshot, &mesh, |name| name != "istio-system");
    let found: Vec<_> =
        report.namespaces.iter().filter(|it| it.verdict == verdict).map(|it| it.name.as_str()).collect();
    assert_eq!(found.join(" "), names, "{:#?}", report.findings);
    report
}

#[test]
fn a_usual_cluster_can_move_although_its_secrets_are_not_read() {
    assert!(expect(&cluster([]), Verdict::CanMove, ALL).is_clear());
    expect(&cluster([]), Verdict::NotInMesh, "plain");
}

#[test]
fn an_unsupported_kind_blocks_its_namespace_and_from_the_root_namespace_all() {
    for kind in ["EnvoyFilter", "WasmPlugin", "ProxyConfig", "WorkloadGroup", "FutureKind", "XBackendTrafficPolicy"] {
        let report = expect(&cluster([object(kind, "bank", "{}")]), Verdict::Blocked, "bank");
        assert_eq!(report.namespaces[0].blocked_by, [format!("{kind} bank/a")].into());
        assert!(!report.is_clear());
        expect(&cluster([object(kind, "istio-system", "{}")]), Verdict::Blocked, ALL);
    }
    let moved_root = [mesh_config("istio", "rootNamespace: bank"), object("EnvoyFilter", "bank", "{}")];
    expect(&cluster(moved_root), Verdict::Blocked, ALL);
    expect(&cluster([object("IstioOperator", "istio-system", "{}")]), Verdict::CanMove, ALL);
}

#[test]
fn an_object_blocks_the_namespaces_whose_proxies_would_lose_it() {
    let extension = "{parentRefs: [{name: public, namespace: edge}], rules: [{filters: [{type: ExtensionRef}]}]}";
    let own_tls = "{workloadSelector: {labels: {app: web}}, ingress: [{port: {number: 80, name: a, protocol: HTTPS}, \
        defaultEndpoint: '127.0.0.1:80', tls: {mode: SIMPLE, serverCertificate: /a, privateKey: /b}}]}";
    for (kind, spec, blocked) in [
        ("DestinationRule", "malformed", ALL),
        ("DestinationRule", "{host: web, newField: 1, exportTo: [bank]}", "bank shop"),
        ("DestinationRule", "{host: web, newField: 1, workloadSelector: {}}", "shop"),
        ("VirtualService", "{newField: 1}", ALL),
        ("VirtualService", "{newField: 1, gateways: [web]}", "edge shop"),
        ("VirtualService", "{hosts: [web], http: [{route: [{destination: {host: missing}}]}]}", "shop"),
        ("Gateway", "{newField: 1, selector: {istio: ingress}}", "edge shop"),
        ("Gateway", "{newField: 1, selector: {istio: other}}", "shop"),
        ("HTTPRoute", extension, "edge shop"),
        ("HTTPRoute", "{newField: 1, parentRefs: [{kind: Service, name: web}]}", ALL),
        ("AuthorizationPolicy", "{action: CUSTOM, provider: {name: missing}, rules: [{}]}", "shop"),
        ("Sidecar", own_tls, "shop"),
        ("Ingress", "{ingressClassName: istio}", "edge shop"),
        ("Ingress", "{ingressClassName: nginx}", ""),
    ] {
        expect(&cluster([object(kind, "shop", spec)]), Verdict::Blocked, blocked);
    }
}

#[test]
fn ambient_mode_and_custom_proxies_block_only_their_namespace() {
    let custom = || json!({"inject.istio.io/templates": "sidecar, spire"});
    for (object, blocked) in [
        (namespace("plain", json!({"istio.io/dataplane-mode": "ambient"})), "plain"),
        (pod("plain", json!({"ambient.istio.io/redirection": "enabled"}), "Running"), "plain"),
        (pod("shop", custom(), "Running"), "shop"),
        (pod("shop", json!({"proxy.istio.io/config": "gatewayTopology: {numTrustedProxies: 2}"}), "Running"), "shop"),
        (pod("shop", json!({"proxy.istio.io/config": "gatewayTopology: {numTrustedProxies: 0}"}), "Running"), ""),
        (pod("shop", custom(), "Succeeded"), ""),
        (pod("istio-system", custom(), "Running"), ""),
    ] {
        expect(&cluster([object]), Verdict::Blocked, blocked);
    }
}

#[test]
fn mesh_config_blocks_if_a_protection_would_be_lost() {
    for (mesh, blocked) in [
        ("", ""),
        ("dnsRefreshRate: 5s", ""),
        ("{trustDomain: corp.test, trustDomainAliases: [corp.test]}", ""),
        ("trustDomain: corp.test", ALL),
        ("tlsDefaults: {minProtocolVersion: TLSV1_3}", ALL),
        ("newField: 1", ALL),
        ("{malformed", ALL),
    ] {
        expect(&cluster([mesh_config("istio", mesh)]), Verdict::Blocked, blocked);
    }
}

#[test]
fn a_namespace_is_checked_with_the_mesh_config_of_its_revision() {
    for (label, canary, blocked) in [
        ("canary", "{}", ""),
        ("canary", "newField: 1", "bank"),
        ("canary", "outboundTrafficPolicy: {mode: REGISTRY_ONLY}", "bank"),
        ("a-tag", "newField: 1", "bank"),
        ("default", "newField: 1", ""),
    ] {
        let bank = namespace("bank", json!({REVISION_LABEL: label}));
        let snapshot = cluster([bank, mesh_config("istio", "{}"), mesh_config("istio-canary", canary)]);
        let report = expect(&snapshot, Verdict::Blocked, blocked);
        assert!(report.namespaces[0].blocked_by.iter().all(|it| it == "ConfigMap istio-system/istio-canary"));
    }
}

#[test]
fn nothing_can_move_while_something_is_unread() {
    let without = |kind: &str| {
        let mut snapshot = cluster([object("EnvoyFilter", "bank", "{}")]);
        snapshot.objects.retain(|object| object["kind"] != kind);
        snapshot
    };
    let mut forbidden = without("Service");
    forbidden.unlisted.push(Unlisted { resource: "services".into(), message: "forbidden".into(), hint: String::new() });
    let mut removed_revision = without("Pod");
    removed_revision.objects.push(pod("shop", json!({REVISION_LABEL: "old"}), "Running"));
    for snapshot in [forbidden, without("ConfigMap"), removed_revision] {
        expect(&snapshot, Verdict::Unknown, "edge plain shop");
        expect(&snapshot, Verdict::Blocked, "bank");
    }
    assert!(!expect(&Snapshot::default(), Verdict::CanMove, "").is_clear());
}
