//! Checks that injection turns `tests/golden/<name>.yaml` into `<name>.injected.yaml`. After an intended change,
//! `ISTHMUS_WRITE_GOLDEN=1 cargo test -p isthmus-injection golden` rewrites the results.

use std::path::{Path, PathBuf};

use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;

use crate::{NamespacePolicy, ObjectOutcome, Options, SkipReason, inject_object};

fn options() -> Options {
    Options::new("isthmus:test")
}

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name)
}

fn read(name: &str) -> Value {
    serde_saphyr::from_str(&std::fs::read_to_string(file(name)).unwrap()).unwrap()
}

/// Injects into a manifest and compares the result; returns it.
fn check(name: &str) -> Value {
    let mut object = read(&format!("{name}.yaml"));
    let outcome = inject_object(&mut object, NamespacePolicy::Enabled, &options());
    assert!(matches!(outcome.as_slice(), [ObjectOutcome::Injected { .. }]), "{outcome:?}");
    let expected = format!("{name}.injected.yaml");
    if std::env::var_os("ISTHMUS_WRITE_GOLDEN").is_some() {
        std::fs::write(file(&expected), serde_saphyr::to_string(&object).unwrap()).unwrap();
    }
    let actual = serde_saphyr::to_string(&object).unwrap();
    assert!(object == read(&expected), "{expected} differs from:\n{actual}");
    let again = inject_object(&mut object.clone(), NamespacePolicy::Enabled, &options());
    assert!(matches!(again.as_slice(), [ObjectOutcome::Skipped { reason: SkipReason::AlreadyInjected, .. }]));
    object
}

/// Kubernetes would drop a field with a typing error in its name. So does this type.
fn assert_known_fields(pod: &Value) {
    let typed: Pod = serde_json::from_value(pod.clone()).unwrap();
    let back = serde_json::to_value(typed).unwrap();
    for member in ["volumes", "initContainers", "containers"] {
        assert_eq!(back["spec"][member], pod["spec"][member]);
    }
}

#[test]
fn a_deployment_gets_sidecars_and_keeps_what_is_unknown() {
    let object = check("deployment");
    assert_eq!(object["spec"]["template"]["spec"]["containers"][0]["fieldOfTheFuture"]["stays"], true);
}

#[test]
fn a_job_gets_a_sidecar_that_ends() {
    let object = check("cron-job");
    assert_known_fields(&object["spec"]["jobTemplate"]["spec"]["template"]);
}

#[test]
fn without_native_sidecars_it_is_an_ordinary_container() {
    assert_known_fields(&check("ordinary-container"));
}
