//! The status of classes, Gateways and routes.

use config::gateway_api::{CONTROLLER, ISTIO_CONTROLLER};

use super::super::ledger::Ledger;
use super::*;

/// A cluster in which the objects of a Gateway exist.
fn deployed(gateway: Value, ingress: Value, ready: u32) -> Cluster {
    let mut cluster = Cluster::with(&[gateway]);
    for mut object in cluster.applied() {
        object["status"] = json!({"loadBalancer": {"ingress": ingress}, "readyReplicas": ready});
        object["spec"]["clusterIPs"] = json!(["10.96.0.9"]);
        cluster.observe(&object);
    }
    cluster
}

#[test]
fn a_gateway_is_programmed_once_it_has_its_address_and_a_pod() {
    let ip = json!([{"ip": "192.0.2.1"}]);
    for (requested, ingress, ready, expected) in [
        (json!([]), json!([]), 1, "False AddressNotAssigned"),
        (json!([]), ip.clone(), 0, "False Pending"),
        (json!([]), json!([{"hostname": "lb.example"}]), 1, "True Programmed"),
        (json!([{"type": "IPAddress"}]), ip.clone(), 1, "True Programmed"),
        (json!([{"value": "192.0.2.1"}]), ip.clone(), 1, "True Programmed"),
        (json!([{"value": "192.0.2.2"}]), ip.clone(), 1, "False AddressNotUsable"),
        (json!([{"value": "192.0.2.1"}, {"value": "192.0.2.2"}]), ip.clone(), 1, "False AddressNotUsable"),
    ] {
        let mut gateway = gateway();
        gateway["spec"]["addresses"] = requested.clone();
        let status = deployed(gateway, ingress.clone(), ready).status("web");
        assert_eq!(conditions(&status)[1], format!("Programmed={expected}"), "{requested} {ingress}");
        assert_eq!(status["addresses"].is_null(), ingress == json!([]), "{status}");
    }
}

#[test]
fn a_service_without_a_load_balancer_gives_its_cluster_ip() {
    let mut gateway = gateway();
    gateway["metadata"]["annotations"] = json!({"networking.istio.io/service-type": "ClusterIP"});
    let status = deployed(gateway, json!([]), 1).status("web");
    assert_eq!(status["addresses"], json!([{"type": "IPAddress", "value": "10.96.0.9"}]));
}

#[test]
fn a_gateway_on_existing_pods_has_the_address_of_their_service_and_deploys_nothing() {
    let mut gateway = gateway();
    gateway["spec"]["addresses"] = json!([{"type": "Hostname", "value": "edge"}]);
    let service = json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"namespace": "shop", "name": "edge"},
        "spec": {"selector": {"app": "edge"}, "ports": [{"port": 80}], "clusterIPs": ["10.96.0.9"]},
    });
    let mut cluster = Cluster::with(&[gateway, service]);
    let status = cluster.status("web");
    assert_eq!(
        conditions(&status),
        ["Accepted=True Accepted", "Programmed=False Pending", "ResolvedRefs=True ResolvedRefs"]
    );
    assert_eq!((&status["addresses"][0]["value"], cluster.deploy_writes()), (&json!("10.96.0.9"), Vec::new()));
    cluster.in_force.findings = Default::default();
    assert_eq!(conditions(&cluster.status("web"))[1], "Programmed=True Programmed", "once it has pods");
}

#[test]
fn what_belongs_to_istios_class_is_touched_only_if_it_is_served() {
    let mesh_config = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "istio-system", "name": "istio"},
        "data": {"mesh": "isthmus: {istioGatewayClass: serve}"},
    });
    let entry = |parent: Value| json!({"parentRef": parent, "controllerName": ISTIO_CONTROLLER});
    let of_service = entry(json!({"group": "", "kind": "Service", "name": "cart"}));
    let mut route = route("gone");
    route["status"] = json!({"parents": [entry(json!({"name": "gone"})), of_service]});
    let objects = [class("istio", ISTIO_CONTROLLER), route, mesh_config];
    let cluster = Cluster::with(&objects[..2]);
    assert_eq!([cluster.status("istio"), cluster.status("cart")], [Value::Null, Value::Null]);
    let cluster = Cluster::with(&objects);
    assert_eq!(
        conditions(&cluster.status("istio")),
        ["Accepted=True Accepted", "SupportedVersion=True SupportedVersion"]
    );
    assert_eq!(cluster.status("cart"), json!({"parents": [of_service]}));
}

#[test]
fn a_condition_keeps_its_time_until_its_status_changes() {
    let mut gateway = gateway();
    gateway["status"] = deployed(gateway.clone(), json!([]), 1).status_at("web", 1);
    assert_eq!(deployed(gateway.clone(), json!([]), 1).status_at("web", 2), Value::Null, "nothing differs");
    gateway["metadata"]["generation"] = json!(2);
    gateway["status"]["conditions"].as_array_mut().unwrap().push(json!({"type": "example.com/Audited"}));
    let status = deployed(gateway, json!([{"ip": "192.0.2.1"}]), 1).status_at("web", 2);
    let [accepted, programmed, _, foreign] = status["conditions"].as_array().unwrap().as_slice() else {
        panic!("{status}")
    };
    assert_eq!(
        [accepted, programmed].map(|it| &it["lastTransitionTime"]),
        ["1970-01-01T00:00:01Z", "1970-01-01T00:00:02Z"]
    );
    assert_eq!([accepted, &status["listeners"][0]["conditions"][0]].map(|it| &it["observedGeneration"]), [2, 2]);
    assert_eq!(foreign["type"], "example.com/Audited");
}

#[test]
fn a_gateway_waits_for_its_compilation_and_for_the_list_of_services() {
    let (mut edited, mut cluster) = (gateway(), Cluster::with(&[gateway()]));
    edited["metadata"]["generation"] = json!(2);
    cluster.observe(&edited);
    assert_eq!((cluster.status("web"), cluster.deploy_writes()), (Value::Null, Vec::new()));
    let mut cluster = Cluster::with(&[gateway()]);
    cluster.mirror.remove(&cluster.mirror.selection(&Collection::Part(Part::Service), ""));
    assert_eq!((cluster.status("web"), cluster.deploy_writes()), (Value::Null, Vec::new()));
}

#[test]
fn a_listener_set_adds_its_port_and_is_programmed_with_its_gateway() {
    let listeners = json!([{"name": "dns", "port": 80, "protocol": "UDP"}]);
    let set = object("ListenerSet", "extra", json!({"parentRef": {"name": "web"}, "listeners": listeners}));
    let mut gateway = gateway();
    let status = Cluster::with(&[gateway.clone(), set.clone()]).status("extra");
    assert_eq!(conditions(&status), ["Accepted=False NotAllowed", "Programmed=False NotAllowed"]);

    gateway["spec"]["allowedListeners"] = json!({"namespaces": {"from": "Same"}});
    let cluster = Cluster::with(&[gateway.clone(), set.clone()]);
    assert_eq!(conditions(&cluster.status("extra")), ["Accepted=True Accepted", "Programmed=False Pending"]);
    assert_eq!(cluster.status("web")["attachedListenerSets"], 1);
    let ports = cluster.applied().pop().unwrap()["spec"]["ports"].take();
    assert_eq!([0, 1].map(|index| &ports[index]["protocol"]), ["TCP", "UDP"]);
    gateway["status"] = json!({"conditions": [{"type": "Programmed", "status": "True"}]});
    assert_eq!(conditions(&Cluster::with(&[gateway, set]).status("extra"))[1], "Programmed=True Programmed");
}

#[test]
fn a_policy_reports_to_the_gateways_that_use_its_target_even_if_it_is_unreadable() {
    let mut service = object("Service", "billing", json!({"ports": [{"name": "https", "port": 443}]}));
    service["apiVersion"] = json!("v1");
    let mut route = route("web");
    route["spec"]["rules"] = json!([{"backendRefs": [{"name": "billing", "port": 443}]}]);
    let validation = json!({"hostname": "billing.test", "wellKnownCACertificates": "System"});
    let target = json!({"group": "", "kind": "Service", "name": "billing"});
    let mut policy = object("BackendTLSPolicy", "tls", json!({"targetRefs": [target], "validation": validation}));
    assert_eq!(Cluster::with(&[gateway(), service.clone(), policy.clone()]).status("tls"), Value::Null);
    let status = |policy: &Value| {
        Cluster::with(&[gateway(), service.clone(), route.clone(), policy.clone()]).status("tls")["ancestors"][0].take()
    };
    assert_eq!(status(&policy)["ancestorRef"]["name"], "web");
    assert_eq!(conditions(&status(&policy))[0], "Accepted=True Accepted");
    policy["spec"]["validation"]["newField"] = json!(1);
    assert_eq!(conditions(&status(&policy)), ["Accepted=False Invalid"]);
}

#[test]
fn only_our_entries_of_a_route_change() {
    let entry = |parent: &str, controller: &str| json!({"parentRef": {"name": parent}, "controllerName": controller});
    let mut route = route("web");
    route["status"] = json!({"parents": [entry("gone", CONTROLLER), entry("web", "example.com/other")]});
    let status = Cluster::with(&[gateway(), route.clone()]).status("cart");
    let [foreign, own] = status["parents"].as_array().unwrap().as_slice() else { panic!("{status}") };
    assert_eq!(*foreign, entry("web", "example.com/other"));
    assert_eq!(conditions(own), ["Accepted=True Accepted", "ResolvedRefs=True ResolvedRefs"]);
    route["status"] = json!({"parents": [own, foreign]});
    assert_eq!(Cluster::with(&[gateway(), route.clone()]).status_at("cart", 9), Value::Null, "the order is free");
    assert_eq!(Cluster::with(&[route]).status("cart"), json!({"parents": [foreign]}));
}

#[test]
fn an_object_that_cannot_be_parsed_is_rejected_only_if_it_is_ours() {
    let unreadable = |mut object: Value| {
        object["spec"]["futureField"] = json!(true);
        object
    };
    let status = Cluster::with(&[unreadable(gateway())]).status("web");
    assert_eq!(conditions(&status), ["Accepted=False Invalid", "Programmed=False Invalid"]);
    let status = Cluster::with(&[gateway(), unreadable(route("web"))]).status("cart");
    assert_eq!(conditions(&status["parents"][0]), ["Accepted=False UnsupportedValue"]);

    let mut foreign = gateway();
    foreign["spec"]["gatewayClassName"] = json!("other");
    let objects = [class("other", "example.com/other"), foreign, route("web")];
    for cluster in [Cluster::with(&objects), Cluster::with(&objects.clone().map(unreadable))] {
        assert_eq!(["other", "web", "cart"].map(|name| cluster.status(name).is_null()), [true; 3]);
        assert_eq!(cluster.deploy_writes(), []);
    }
}

#[test]
fn a_write_that_leaves_a_difference_is_repeated_only_after_a_change() {
    let (mut ledger, now) = (Ledger::default(), tokio::time::Instant::now());
    let write = Cluster::with(&[gateway()]).deploy_writes().remove(0);
    let at = |version: &str| vec![vec![Write { version: Some(version.to_owned()), ..write.clone() }]];
    ledger.handle_success(write.clone(), Some("8".to_owned()));
    assert!(ledger.due(at("8"), now).is_empty());
    assert_eq!(ledger.due(at("9"), now), at("9"));
}
