//! The validating webhook, over HTTPS.

use config::Inventory;
use mesh::model::MeshInfo;

use super::*;

/// It has the Service `shop/web`.
pub(super) fn cluster() -> InForce {
    cluster_with("")
}

fn cluster_with(more: &str) -> InForce {
    let service = "{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {ports: [{name: http, port: 80}]}}";
    let manifests = federation_crds::parse_manifests(&format!("{service}\n---\n{more}"), "text").unwrap();
    let inventory = Inventory::from_manifests(manifests);
    let (mesh_id, cluster, trust_domain) =
        ("demo".parse().unwrap(), "east".parse().unwrap(), "east.demo".parse().unwrap());
    let local = Arc::new(config::local::build(&inventory, &trust_domain));
    let mesh = Some(MeshInfo {
        mesh_id,
        cluster,
        trust_domain,
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    });
    InForce { inventory: Arc::new(inventory.into()), local, mesh, ..InForce::default() }
}

fn object(api_version: &str, kind: &str, spec: &Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": "a", "namespace": "shop"}, "spec": spec})
}

fn route(host: &str, timeout: &str) -> Value {
    let spec = json!({"hosts": ["web"], "http": [{"route": [{"destination": {"host": host}}], "timeout": timeout}]});
    object("networking.istio.io/v1beta1", "VirtualService", &spec)
}

impl World {
    /// `Ok` with the warnings, or `Err` with the message.
    async fn apply(&self, object: &Value, old: Option<&Value>) -> Result<String, String> {
        let version = object["apiVersion"].as_str().unwrap();
        let (group, version) = version.split_once('/').unwrap_or(("", version));
        let request = json!({
            "uid": "7", "kind": {"group": group, "version": version, "kind": object["kind"]},
            "resource": {"group": group, "version": version, "resource": "any"}, "namespace": "shop", "userInfo": {},
            "operation": if old.is_some() { "UPDATE" } else { "CREATE" }, "object": object, "oldObject": old,
        });
        let response = self.ask("/validate", request).await;
        match response["allowed"].as_bool().unwrap() {
            true => Ok(response["warnings"].as_array().into_iter().flatten().filter_map(Value::as_str).collect()),
            false => Err(response["status"]["message"].as_str().unwrap().to_owned()),
        }
    }
}

#[tokio::test]
async fn a_mistake_is_rejected_with_its_field_and_a_hint() {
    let world = World::new().await;
    let deny = json!({"action": "DENY", "rules": [{"to": [{"operation": {"path": ["/admin"]}}]}]});
    let comma = json!({"host": "db", "trafficPolicy": {"tls": {"mode": "MUTUAL", "credentialName": "a,b"}}});
    let mut service = object("v1", "Service", &json!({"ports": [{"port": 80}], "fieldOfANewerKubernetes": 1}));
    service["metadata"]["labels"] = json!({"isthmus.dev/global": "true"});
    assert!(world.apply(&service, None).await.is_ok());
    service["metadata"]["labels"] = json!({"isthmus.dev/globl": "true"});
    let mesh_config = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "istio", "namespace": "istio-system"}, "data": {"mesh": "a: ["},
    });
    for (object, field) in [
        (mesh_config, "data.mesh: is not valid YAML"),
        (route("web", "banana"), "spec.http[0].timeout: "),
        (object("security.istio.io/v1", "AuthorizationPolicy", &deny), "spec.rules[0].to[0].operation.path: "),
        (object("networking.istio.io/v1", "DestinationRule", &comma), "spec.trafficPolicy.tls.credentialName: "),
        (service, "isthmus.dev/globl"),
    ] {
        let why = world.apply(&object, None).await.unwrap_err();
        assert!(why.contains(field) && why.contains("hint: "), "{why}");
    }
}

#[tokio::test]
async fn findings_are_warnings() {
    let world = World::new().await;
    assert_eq!(world.apply(&route("web", "1s"), None).await, Ok(String::new()));
    let warning = world.apply(&route("wbe", "1s"), None).await.unwrap();
    assert!(warning.contains("[IST0101] spec.http[0].route[0].destination.host: "), "{warning}");
    let tls = json!({"mode": "MUTUAL", "credentialName": "not-read-yet"});
    let rule =
        object("networking.istio.io/v1", "DestinationRule", &json!({"host": "web", "trafficPolicy": {"tls": tls}}));
    assert!(!world.apply(&rule, None).await.unwrap().contains("not-read-yet"));
}

#[tokio::test]
async fn an_object_that_was_just_created_is_not_reported_as_missing() {
    let istio = |kind, spec: Value| object("networking.istio.io/v1", kind, &spec);
    let to = |destination: Value| json!({"hosts": ["web"], "http": [{"route": [{"destination": destination}]}]});
    let subsets = json!({"host": "web", "subsets": [{"name": "stable", "labels": {"version": "v1"}}]});
    let external = json!({"hosts": ["api.example.com"], "resolution": "DNS", "ports": [{"number": 80, "name": "http", "protocol": "HTTP"}]});
    let server = json!({"port": {"number": 80, "name": "http", "protocol": "HTTP"}, "hosts": ["*"]});
    let mut bound = to(json!({"host": "web"}));
    bound["gateways"] = json!(["a"]);

    for (earlier, route) in [
        (istio("DestinationRule", subsets), to(json!({"host": "web", "subset": "stable"}))),
        (object("v1", "Service", &json!({"ports": [{"name": "http", "port": 80}]})), to(json!({"host": "a"}))),
        (istio("ServiceEntry", external), to(json!({"host": "api.example.com"}))),
        (istio("Gateway", json!({"selector": {"istio": "ingressgateway"}, "servers": [server]})), bound),
    ] {
        let world = World::new().await;
        let route = istio("VirtualService", route);
        assert!(world.apply(&route, None).await.unwrap().contains("[IST0101]"), "{route}");

        world.received.send_replace(cluster_with(&earlier.to_string()).inventory);
        assert_eq!(world.apply(&route, None).await, Ok(String::new()), "{earlier}");
    }
}

#[tokio::test]
async fn labels_may_select_pods_that_have_not_started() {
    let world = World::new().await;
    let labels = json!({"app": "new"});
    let server = json!({"port": {"number": 80, "name": "http", "protocol": "HTTP"}, "hosts": ["*"]});

    for (group, kind, spec) in [
        ("security", "AuthorizationPolicy", json!({"selector": {"matchLabels": labels}})),
        ("networking", "Sidecar", json!({"workloadSelector": {"labels": labels}, "egress": [{"hosts": ["./*"]}]})),
        ("networking", "Gateway", json!({"selector": labels, "servers": [server]})),
        ("networking", "DestinationRule", json!({"host": "web", "subsets": [{"name": "new", "labels": labels}]})),
    ] {
        let object = object(&format!("{group}.istio.io/v1"), kind, &spec);
        assert_eq!(world.apply(&object, None).await, Ok(String::new()), "{kind}");
    }
}

#[tokio::test]
async fn a_stored_mistake_blocks_only_edits_that_do_not_mend_it() {
    let (world, stored) = (World::new().await, route("web", "banana"));
    let mut labelled = stored.clone();
    labelled["metadata"]["labels"] = json!({"team": "a"});
    assert!(world.apply(&labelled, Some(&stored)).await.unwrap().contains("spec.http[0].timeout"));
    labelled["metadata"]["labels"] = json!({"isthmus.dev/team": "a"});
    assert!(world.apply(&labelled, Some(&stored)).await.is_err());
    labelled["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    assert!(world.apply(&labelled, Some(&stored)).await.is_ok());
    assert!(world.apply(&route("other", "banana"), Some(&stored)).await.is_err());
    assert!(world.apply(&route("web", "1s"), Some(&stored)).await.is_ok());
}

#[tokio::test]
async fn an_object_with_many_mistakes_gets_a_short_answer() {
    let fields: serde_json::Map<_, _> = (0..5000).map(|index| (format!("field{index}"), json!(1))).collect();
    let why = World::new().await.apply(&object("networking.istio.io/v1", "Sidecar", &fields.into()), None).await;
    assert!(why.as_ref().is_err_and(|why| why.len() < 8192 && why.ends_with("and 4980 more")), "{why:?}");
}

#[tokio::test]
async fn its_configuration_gets_the_root_too() {
    const VALIDATOR: &str = "validatingwebhookconfigurations/isthmus-validator";
    let world = World::new().await;
    world.api_server.put(VALIDATOR, json!(injection::validator_configuration(&Default::default(), &[])));
    let has_root =
        |it: &ApiServer| it.object(VALIDATOR).unwrap()["webhooks"][3]["clientConfig"]["caBundle"] == world.bundle;
    world.api_server.wait_until(has_root).await;
}
