//! Checks that a page that puts objects in `istio-system` says how to create that namespace, because
//! `hubctl join-cluster` and the Helm chart do not create it.

use regex::Regex;

use crate::sources::{files, root};

/// Whether a page creates an object in the root namespace, and neither creates that namespace nor links to the command.
fn lacks_root_namespace(page: &str) -> bool {
    let object = r"(?m)(metadata: \{.*|^ +)namespace: istio-system|(-n|--namespace) istio-system (create|apply)";
    let remedies = ["create namespace istio-system", "README.md#the-root-namespace", "hubctl install --context"];
    // A fleet of processes has no Namespace objects.
    let is_for_processes = page.contains("hubctl fleet up") && !page.contains("kubectl");

    Regex::new(object).expect("a pattern").is_match(page)
        && !is_for_processes
        && !remedies.iter().any(|remedy| page.contains(remedy))
}

#[test]
fn pages_that_use_the_root_namespace_say_how_to_create_it() {
    let manual = root().join("docs");
    let pages = files(&["md"]).into_iter().filter(|(path, _)| path.starts_with(&manual));

    let lacking: Vec<_> = pages.filter(|(_, text)| lacks_root_namespace(text)).map(|(path, _)| path).collect();

    assert!(lacking.is_empty(), "{lacking:#?}\nhint: link to docs/config/README.md#the-root-namespace");
}

#[test]
fn only_objects_in_the_root_namespace_need_it() {
    assert!(lacks_root_namespace("metadata: {name: default, namespace: istio-system}"));
    assert!(lacks_root_namespace("metadata:\n  namespace: istio-system"));
    assert!(lacks_root_namespace("kubectl -n istio-system create secret tls a"));
    assert!(!lacks_root_namespace("  parentRefs: [{name: public, namespace: istio-system}]"));
}
