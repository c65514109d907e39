//! What ingress controllers and the controllers of load balancers need from a slice.

use super::*;

const FAILOVER_SLICE: &str = "reviews.isthmus-failover-ipv4-0";

/// A global Service without a local pod.
fn failed_over() -> ClustersetService {
    let mut reviews = reviews(&[export("west", http())]);
    reviews.local_ports = vec![HostPort { name: "http".into(), number: 9080, transport: PortTransport::Tcp }];
    reviews.service.listeners.insert(9080, 20_000);
    reviews.service.global = true;
    reviews
}

fn settled(clusterset: &Clusterset) -> Observed {
    let mut observed = empty();
    settle(clusterset, &mut observed);
    observed
}

fn slices(observed: &Observed) -> Vec<(PartKey, &Value)> {
    observed.ours().filter(|(key, _)| key.part == Part::EndpointSlice).collect()
}

#[test]
fn the_name_of_a_slice_begins_with_its_service_and_leads_back_to_its_import() {
    for name in ["reviews", "derived-a", &"a".repeat(63)] {
        let mut service = failed_over();
        service.service.name = format!("default/{name}").parse().expect("a name");
        let import = service.service.name.clone();
        let observed = settled(&clusterset(service));

        assert_eq!(slices(&observed).len(), 2);
        for (key, slice) in slices(&observed) {
            let service = slice["metadata"]["labels"]["kubernetes.io/service-name"].as_str().expect("a Service");
            assert!(key.name.starts_with(service) && key.name.len() <= 253, "{key} of {service}");
            assert_eq!(service_of(&key, Some(name)).as_ref(), Some(&import), "{key}");
        }
        assert_eq!(slices(&observed.of_services(&[import].into())), slices(&observed));
    }
}

#[test]
fn services_whose_names_begin_alike_keep_their_own_slices() {
    let mut longer = failed_over();
    longer.service.name = "default/reviews-isthmus-failover".parse().expect("a name");
    let mut both = clusterset(failed_over());
    both.services.push(longer);
    let observed = settled(&both);

    assert_eq!(slices(&observed).len(), 4);
    for service in &both.services {
        assert_eq!(slices(&observed.of_services(&[service.service.name.clone()].into())).len(), 2);
    }
}

#[test]
fn the_endpoint_of_a_gateway_names_its_pod_node_and_zone() {
    let observed = settled(&clusterset(failed_over()));
    let expected = json!({
        "addresses": ["10.0.0.2"],
        "conditions": {"ready": true, "serving": true, "terminating": false},
        "targetRef": {"kind": "Pod", "namespace": "isthmus-system", "name": "gateway-0"},
        "nodeName": "one",
        "zone": "eu-1",
    });

    for name in [FAILOVER_SLICE, &format!("{}-west-ipv4-0", derived())] {
        assert_eq!(object(&observed, Part::EndpointSlice, name)["endpoints"][0], expected, "{name}");
    }
}

#[test]
fn a_local_endpoint_names_only_what_is_known() {
    let relabelled = Arc::new(Labels::from([("istio-locality".to_owned(), "us.us-1".to_owned())]));
    for (case, known, expected) in [
        ("a pod", Some(scheduled("10.1.0.1", "eu/eu-1/a")), json!(["a", "one", "eu-1"])),
        ("no zone", Some(scheduled("10.1.0.1", "eu//a")), json!(["a", "one", null])),
        (
            "a locality that is not the node's",
            Some(config::Pod { labels: relabelled, ..scheduled("10.1.0.1", "us/us-1") }),
            json!(["a", "one", null]),
        ),
        ("another pod of that name", Some(scheduled("10.1.0.2", "eu/eu-1")), json!([null, null, null])),
        ("no pod", None, json!([null, null, null])),
    ] {
        let mut service = reviews(&[export("east", http())]);
        service.service.endpoints = vec![pod("a", "10.1.0.1", true, &[(9080, 8080)])];
        let mut clusterset = clusterset(service);
        clusterset.pods.extend(known.map(|pod| ("default/a".to_owned(), pod)));
        let observed = settled(&clusterset);

        let endpoint = &slices(&observed)[0].1["endpoints"][0];
        assert_eq!(endpoint["addresses"], json!(["10.1.0.1"]), "{case}");
        assert_eq!(json!([endpoint["targetRef"]["name"], endpoint["nodeName"], endpoint["zone"]]), expected, "{case}");
    }
}

#[test]
fn no_gateway_counts_as_an_endpoint_on_the_node_for_a_node_local_service() {
    let mut service = failed_over();
    Arc::make_mut(&mut service.service.config).node_local = true;
    let observed = settled(&clusterset(service));

    let endpoint = &object(&observed, Part::EndpointSlice, FAILOVER_SLICE)["endpoints"][0];
    assert_eq!((&endpoint["targetRef"]["name"], endpoint.get("nodeName")), (&json!("gateway-0"), None));
}

/// The objects of an agent of 0.6.0, and the key of its failover slice, which leads to `address`.
fn as_in_0_6_0(address: &str) -> (Observed, PartKey) {
    let mut observed = settled(&clusterset(failed_over()));
    let old = PartKey::new(Part::EndpointSlice, "default", &format!("{}-global.failover-ipv4-0", derived()));
    let mut slice = object(&observed, Part::EndpointSlice, FAILOVER_SLICE).clone();
    slice["metadata"]["name"] = json!(old.name);
    slice["endpoints"] = json!([{"addresses": [address], "conditions": {"ready": true}}]);

    observed.handle_written(&PartKey::new(Part::EndpointSlice, "default", FAILOVER_SLICE), None);
    observed.handle_written(&old, Some(serde_json::from_value(slice).expect("a slice")));
    (observed, old)
}

#[test]
fn a_slice_is_deleted_only_after_its_successor_exists() {
    let (mut observed, old) = as_in_0_6_0("10.0.0.3");
    let rounds = settle(&clusterset(failed_over()), &mut observed);
    assert_eq!(rounds, [[format!("apply EndpointSlice default/{FAILOVER_SLICE}")], [format!("delete {old}")]]);
}

#[test]
fn a_slice_whose_endpoints_nothing_takes_over_is_deleted_at_once() {
    let mut recovered = failed_over();
    recovered.service.endpoints = vec![pod("a", "10.1.0.1", true, &[(9080, 8080)])];

    for (service, address) in [(failed_over(), "10.0.0.9"), (recovered, "10.0.0.3")] {
        let (mut observed, old) = as_in_0_6_0(address);
        let rounds = settle(&clusterset(service), &mut observed);
        assert!(rounds[0].contains(&format!("delete {old}")), "{rounds:#?}");
    }
}
