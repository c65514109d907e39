//! The workspace's dependencies point down only, and each heavy one stays where ARCHITECTURE.md puts it.

use std::collections::{BTreeMap, BTreeSet};

use multicluster_tests::cargo_metadata;
use serde_json::Value;

type Arrows = BTreeMap<String, BTreeSet<String>>;

/// Normal and build dependencies of every workspace member, by package name.
fn arrows() -> Arrows {
    let metadata = cargo_metadata(&["--no-deps"]);
    let packages = metadata["packages"].as_array().expect("packages");
    packages.iter().map(|package| (text(&package["name"]), dependencies(package))).collect()
}

fn dependencies(package: &Value) -> BTreeSet<String> {
    let all = package["dependencies"].as_array().expect("dependencies");
    all.iter().filter(|dependency| dependency["kind"] != "dev").map(|dependency| text(&dependency["name"])).collect()
}

fn text(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}

const BINARIES: [&str; 8] = [
    "isthmus-agent",
    "isthmus-cni",
    "isthmus-dns",
    "isthmus-gateway",
    "isthmus-hub",
    "isthmus-playground",
    "isthmus-sidecar",
    "hubctl",
];

#[test]
fn binaries_never_depend_on_each_other() {
    for (package, dependencies) in arrows() {
        // These exist to bring the code of several binaries together.
        if ["isthmus", "isthmus-fuzz", "isthmus-multicluster-tests"].contains(&package.as_str()) {
            continue;
        }
        for binary in BINARIES {
            assert!(!dependencies.contains(binary), "{package} depends on the binary {binary}");
        }
    }
}

#[test]
fn pure_crates_know_no_runtime_no_network_and_no_randomness() {
    const OF_MODEL: [&str; 16] = [
        "http",
        "imbl",
        "ipnet",
        "isthmus-mesh",
        "jiff",
        "memchr",
        "parking_lot",
        "percent-encoding",
        "postcard",
        "regex",
        "regex-syntax",
        "serde",
        "serde_ignored",
        "serde_json",
        "serde_path_to_error",
        "thiserror",
    ];
    const OF_INJECTION: [&str; 11] = [
        "humantime",
        "ipnet",
        "isthmus-canonical-labels",
        "isthmus-capture-options",
        "isthmus-quantity",
        "json-patch",
        "k8s-openapi",
        "serde",
        "serde-saphyr",
        "serde_json",
        "thiserror",
    ];
    let allowed: [(&str, &[&str]); 8] = [
        ("isthmus-canonical-labels", &[]),
        ("isthmus-pem-blocks", &["isthmus-text-file", "rustls-pki-types", "thiserror"]),
        ("isthmus-incremental", &["imbl", "parking_lot"]),
        ("isthmus-quantity", &[]),
        ("isthmus-mesh", &OF_MODEL),
        ("isthmus-hub-state", &OF_MODEL),
        ("isthmus-capture-options", &OF_INJECTION),
        ("isthmus-injection", &OF_INJECTION),
    ];

    let arrows = arrows();
    for (pure, allowed) in allowed {
        let extra: Vec<_> = arrows[pure].iter().filter(|name| !allowed.contains(&name.as_str())).collect();
        assert!(extra.is_empty(), "{pure} depends on {extra:?}");
    }
    assert!(!arrows["isthmus-mesh"].contains("isthmus-mesh"));
}

#[test]
fn heavy_dependencies_stay_where_the_design_puts_them() {
    let homes: [(&str, &[&str]); 6] = [
        ("openraft", &["isthmus-hub"]),
        ("redb", &["isthmus-hub"]),
        ("sled", &["isthmus-hub"]),
        ("quinn", &["isthmus-gateway", "isthmus-identity", "isthmus-multicluster-tests"]),
        (
            "kube",
            &[
                "isthmus-federation-crds",
                "isthmus-apiserver",
                "isthmus-agent",
                "isthmus-cni",
                "isthmus-hub",
                "hubctl",
                "isthmus-multicluster-tests",
            ],
        ),
        ("rcgen", &["isthmus-identity"]),
    ];
    let arrows = arrows();
    for (dependency, homes) in homes {
        for (package, dependencies) in &arrows {
            let at_home = homes.contains(&package.as_str());
            assert!(at_home || !dependencies.contains(dependency), "{package} depends on {dependency}");
        }
    }
}

#[test]
fn libraries_point_down_only() {
    // What each shared library may use of this workspace; binaries may use any library.
    let below: [(&str, &[&str]); 34] = [
        ("isthmus-mesh", &[]),
        ("isthmus-text-file", &[]),
        ("isthmus-pem-blocks", &["isthmus-text-file"]),
        ("isthmus-admin-api", &["isthmus-mesh"]),
        ("isthmus-telemetry", &["isthmus-admin-api", "isthmus-dial", "isthmus-mesh", "isthmus-quantity"]),
        ("isthmus-hub-state", &["isthmus-mesh"]),
        ("isthmus-federation-crds", &["isthmus-mesh", "isthmus-pem-blocks", "isthmus-text-file"]),
        (
            "isthmus-config",
            &[
                "isthmus-canonical-labels",
                "isthmus-federation-crds",
                "isthmus-incremental",
                "isthmus-mesh",
                "isthmus-pem-blocks",
            ],
        ),
        ("isthmus-incremental", &[]),
        ("isthmus-api", &["isthmus-mesh"]),
        ("isthmus-identity", &["isthmus-mesh", "isthmus-pem-blocks", "isthmus-text-file"]),
        ("isthmus-apiserver", &[]),
        ("isthmus-backoff", &[]),
        ("isthmus-dns-exchange", &[]),
        ("isthmus-file-changes", &[]),
        ("isthmus-hint", &[]),
        ("isthmus-http-proxy", &[]),
        ("isthmus-http1-client", &[]),
        ("isthmus-https-document", &["isthmus-backoff", "isthmus-http1-client"]),
        ("isthmus-jwt", &["isthmus-mesh"]),
        ("isthmus-capture-options", &[]),
        ("isthmus-canonical-labels", &[]),
        ("isthmus-quantity", &[]),
        ("isthmus-injection", &["isthmus-canonical-labels", "isthmus-capture-options", "isthmus-quantity"]),
        (
            "isthmus-hub-client",
            &[
                "isthmus-api",
                "isthmus-backoff",
                "isthmus-hint",
                "isthmus-http-proxy",
                "isthmus-identity",
                "isthmus-mesh",
            ],
        ),
        // ADR 5: every process next to a captured workload opens sockets through one crate.
        ("isthmus-dial", &[]),
        ("isthmus-grpc-listener", &["isthmus-identity", "isthmus-mesh", "isthmus-telemetry"]),
        (
            "isthmus-discovery",
            &[
                "isthmus-admin-api",
                "isthmus-api",
                "isthmus-backoff",
                "isthmus-dial",
                "isthmus-grpc-listener",
                "isthmus-identity",
                "isthmus-mesh",
                "isthmus-rate-limit",
                "isthmus-telemetry",
            ],
        ),
        (
            "isthmus-proxy",
            &[
                "isthmus-admin-api",
                "isthmus-api",
                "isthmus-backoff",
                "isthmus-canonical-labels",
                "isthmus-dial",
                "isthmus-identity",
                "isthmus-jwt",
                "isthmus-mesh",
                "isthmus-rate-limit",
                "isthmus-telemetry",
            ],
        ),
        ("isthmus-probe", &["isthmus-admin-api", "isthmus-hint", "isthmus-http1-client"]),
        // ADR 37.
        ("isthmus-rate-limit", &["isthmus-mesh", "isthmus-telemetry"]),
        // ADR 33.
        ("isthmus-settings", &["isthmus-hint", "isthmus-mesh", "isthmus-text-file"]),
        // Usable alone.
        ("isthmus-wan", &[]),
        ("isthmus-wan-congestion", &[]),
    ];

    let arrows = arrows();
    for (library, allowed) in below {
        let used = arrows[library].iter().filter(|name| arrows.contains_key(*name));
        let extra: Vec<_> = used.filter(|name| !allowed.contains(&name.as_str())).collect();
        assert!(extra.is_empty(), "{library} depends on {extra:?}");
    }
}

#[test]
fn released_binaries_have_no_test_clock() {
    let mut tree = fleet::executable::cargo();
    tree.current_dir(crate::sources::root()).args(["tree", "--offline", "--edges=normal,features", "--invert=tokio"]);
    let output = tree.args(BINARIES.map(|name| format!("--package={name}"))).output().expect("cargo runs");
    let features = String::from_utf8_lossy(&output.stdout);
    assert!(features.contains("tokio feature \"net\""), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(!features.contains("test-util"), "hint: enable tokio's test-util only in [dev-dependencies]");
}
