//! The committed CRDs match the types.

use std::path::Path;

use federation_crds::Kind;
use federation_crds::crds::{Strictness, crds, is_lenient, istio_crds, misfits};
use serde_json::json;

/// Set to write the files instead of comparing them.
const WRITE: &str = "ISTHMUS_WRITE_CRDS";
const HEADER: &str =
    "# Generated from federation-crds/src. To regenerate: ISTHMUS_WRITE_CRDS=1 cargo test -p isthmus-federation-crds";

#[test]
fn the_committed_crds_are_those_of_the_types() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("crds");
    for (name, crd) in crds() {
        let path = dir.join(name);
        let expected = format!("{HEADER}\n{}", serde_saphyr::to_string(&json!(crd)).unwrap());
        if std::env::var_os(WRITE).is_some() {
            std::fs::write(&path, &expected).unwrap();
        }
        let found = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(found == expected, "{} drifted; run {WRITE}=1 cargo test -p isthmus-federation-crds", path.display());
    }
}

#[test]
fn both_versions_are_served_and_the_newer_is_stored() {
    for (_, crd) in crds().into_iter().filter(|(name, _)| name.starts_with("multicluster")) {
        let versions: Vec<_> =
            crd.spec.versions.iter().map(|version| (version.name.as_str(), version.served, version.storage)).collect();
        assert_eq!(versions, [("v1alpha1", true, false), ("v1beta1", true, true)]);
        assert_eq!(crd.spec.versions[0].schema, crd.spec.versions[1].schema);
        assert!(crd.spec.versions.iter().all(|version| version.subresources.is_some()), "status is a subresource");
    }
}

#[test]
fn istios_crds_serve_every_version_that_is_read() {
    let istio = |kind: &&Kind| kind.api_versions()[0].contains(".istio.io/");
    let mut expected: Vec<_> = Kind::ALL.iter().filter(istio).map(|kind| kind.as_str()).collect();
    let mut found = Vec::new();
    for crd in istio_crds(Strictness::Strict) {
        let kind = Kind::ALL.iter().find(|kind| kind.as_str() == crd.spec.names.kind).expect("a kind that is read");
        let versions: Vec<_> =
            crd.spec.versions.iter().map(|version| format!("{}/{}", crd.spec.group, version.name)).collect();
        assert_eq!(versions, kind.api_versions());
        assert_eq!(crd.spec.versions.iter().filter(|version| version.storage).count(), 1, "one version is stored");
        assert!(crd.spec.names.short_names.as_ref().is_some_and(|names| !names.is_empty()), "{kind} has a short name");
        let columns = json!(crd.spec.versions[0].additional_printer_columns).to_string();
        assert!(columns.contains("Programmed") && !is_lenient(&crd), "{kind}");
        // `kubectl apply` copies an object into an annotation.
        assert!(json!(crd).to_string().len() < 256 * 1024, "{kind}");
        found.push(kind.as_str());
    }
    found.sort_unstable();
    expected.sort_unstable();
    assert_eq!(found, expected);
}

#[test]
fn a_strict_crd_keeps_every_valid_object_and_a_lenient_one_every_object() {
    let misfit = |strictness, kind: &str, spec: &str| {
        let crd = istio_crds(strictness).into_iter().find(|crd| crd.spec.names.kind == kind)?;
        misfits(&crd, [&serde_saphyr::from_str(spec).unwrap()]).remove(0)
    };
    for line in include_str!("admission.txt").lines().filter(|line| line.starts_with("ok ")) {
        let (kind, spec) = line["ok ".len()..].split_once(' ').unwrap();
        assert_eq!(misfit(Strictness::Strict, kind, spec), None, "{line}");
    }
    for (spec, expected) in [
        ("{rules: [{to: [{operation: {path: [/a]}}]}]}", Some("spec.rules[0].to[0].operation.path")),
        ("{selector: {matchLabels: {app: 1}}}", Some("spec.selector.matchLabels.app")),
        ("{rules: {}}", Some("spec.rules")),
        ("{action: BLOCK, selector: null}", None),
    ] {
        assert_eq!(misfit(Strictness::Strict, "AuthorizationPolicy", spec).as_deref(), expected);
        assert_eq!(misfit(Strictness::Lenient, "AuthorizationPolicy", spec), None);
    }
}
