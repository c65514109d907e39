use std::sync::Arc;

use federation_crds::parse_manifests;

use super::*;

/// Slices `(name, annotations, endpoints)` of a directory.
fn inventory(slices: &[(&str, &str, &str)]) -> Inventory {
    let mut text = String::new();
    for (name, annotations, endpoints) in slices {
        text += &format!(
            "---\napiVersion: discovery.k8s.io/v1\nkind: EndpointSlice\nmetadata:\n  name: {name}\n  labels: \
             {{kubernetes.io/service-name: web}}\n  annotations: {annotations}\naddressType: IPv4\nendpoints: {endpoints}\n"
        );
    }
    let mut manifests = parse_manifests(&text, "test.yaml").unwrap_or_else(|errors| panic!("{errors}"));
    let inventory = Inventory::from_manifests(manifests.clone());
    manifests.reverse();
    assert_eq!(Inventory::from_manifests(manifests).pods, inventory.pods, "the order matters");
    inventory
}

const WEB: &str = "[{addresses: [10.0.0.1], targetRef: {name: web-0}}]";

#[test]
fn slices_complete_each_others_description_of_a_pod() {
    let found = inventory(&[
        ("a", "{isthmus.dev/pod-labels: 'version=v1'}", WEB),
        ("b", "{isthmus.dev/service-account: web, isthmus.dev/meshed: 'true', isthmus.dev/pod-labels: 'app=web'}", WEB),
        ("c", "{isthmus.dev/mtls: strict, isthmus.dev/locality: eu/a}", WEB),
    ]);
    assert_eq!(found.problems, Vec::<String>::new());
    let labels = [("app", "web"), ("version", "v1")].map(|(key, value)| (key.to_owned(), value.to_owned()));
    let expected = Pod {
        service_account: "web".into(),
        labels: Arc::new(labels.into()),
        addresses: vec!["10.0.0.1".parse().unwrap()],
        meshed: true,
        mtls: MtlsMode::Strict,
        locality: "eu/a".into(),
        ..Pod::default()
    };
    assert_eq!(found.pods, OrdMap::unit("default/web-0".to_owned(), expected));
}

#[test]
fn a_contradiction_is_reported_and_the_first_slice_by_name_counts() {
    let found = inventory(&[
        ("b", "{isthmus.dev/service-account: other, isthmus.dev/pod-labels: 'app=b'}", WEB),
        ("a", "{isthmus.dev/service-account: web, isthmus.dev/pod-labels: 'app=a'}", WEB),
    ]);
    let pod = &found.pods["default/web-0"];
    assert_eq!((pod.service_account.as_str(), pod.labels["app"].as_str()), ("web", "a"));
    for annotation in ["isthmus.dev/service-account", "isthmus.dev/pod-labels"] {
        let named = |problem: &String| problem.starts_with("EndpointSlice b:") && problem.contains(annotation);
        assert!(found.problems.iter().any(named), "{annotation}: {:?}", found.problems);
    }
}

#[test]
fn an_endpoint_without_a_name_is_a_pod_named_after_its_slice() {
    let found =
        inventory(&[("vm", "{isthmus.dev/meshed: 'true'}", "[{addresses: [10.0.0.1]}, {addresses: [10.0.0.2]}]")]);
    assert_eq!(found.pods.keys().collect::<Vec<_>>(), ["default/vm-0", "default/vm-1"]);
    assert!(found.pods.values().all(|pod| pod.meshed));
}

#[test]
fn slices_are_found_by_what_they_mention_now() {
    let other = "[{addresses: [10.0.0.2], targetRef: {name: web-1}}]";
    let found = |inventory: &SharedInventory, mention| -> Vec<String> {
        inventory.slices.mentioning([mention]).iter().map(|slice| slice.key().name).collect()
    };
    let address = || slices::Mention::Address([10, 0, 0, 1].into());
    let before = SharedInventory::from(inventory(&[("a", "{}", WEB), ("b", "{}", WEB), ("c", "{}", other)]));
    let after = before.followed_by(inventory(&[("b", "{}", other), ("c", "{}", other), ("d", "{}", WEB)]));
    assert_eq!(found(&before, address()), ["a", "b"]);
    assert_eq!(found(&after, address()), ["d"]);
    assert_eq!(found(&after, slices::Mention::pod(("default", "web-1"))), ["b", "c"]);
    assert_eq!(found(&after, slices::Mention::service(("default", "web"))), ["b", "c", "d"]);
    let changed = after.slices.changed_since(&before.slices).filter_map(|slice| slice.metadata.name.as_deref());
    assert_eq!(changed.collect::<Vec<_>>(), ["a", "b", "b", "d"]);
}
