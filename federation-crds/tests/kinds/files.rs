//! Files as tools and people write them.

use federation_crds::{FILE_MAX, Purpose, decode, parse_manifests, parse_untyped, read_manifests};

fn service(name: &str) -> String {
    format!(
        r#"{{"apiVersion": "v1", "kind": "Service", "metadata": {{"name": "{name}"}}, "spec": {{"ports": [{{"port": 80}}]}}}}"#
    )
}

#[test]
fn encodings_with_a_mark_are_read_and_others_are_named() {
    let text = "a: ü🦀\nb: 1";
    for bytes in text_file::testing::saved_forms(text) {
        assert_eq!(decode(&bytes, "x").unwrap(), text);
    }

    let large = vec![b' '; FILE_MAX + 1];
    for (bytes, why) in [
        (b"\xff\xfea\0:".as_slice(), "UTF-16"),
        (b"a\0:\0", "NUL character"),
        (b"a\n\xfc", "line 2"),
        (b"# a\rb: 1", "carriage return"),
        (&large, "16 MiB"),
    ] {
        assert!(decode(bytes, "x").unwrap_err().to_string().contains(why), "{why}");
    }
}

#[test]
fn objects_are_found_in_rows_and_lists() {
    let (a, b) = (service("a"), service("3b"));
    let bare = b.replace(r#""apiVersion": "v1", "kind": "Service", "#, "");
    for text in [
        format!("{a}{b}"),
        format!("{a}\r\n\n{b}\n").replace(", ", ",\n\t"),
        format!("kind: List\nitems: [{a}, {{kind: List, items: [{b}]}}, {{kind: List, items: null}}]"),
        format!("apiVersion: v1\nkind: ServiceList\nitems: [{a}, {bare}]"),
    ] {
        let names: Vec<String> = parse_manifests(&text, "x").unwrap().iter().map(|it| it.key().name).collect();
        assert_eq!(names, ["a", "3b"], "{text}");
    }
    let errors = parse_manifests(&format!("{a}\n\n{}", service("B")), "x").unwrap_err();
    assert_eq!((errors.0[0].document, errors.0[0].line), (2, 3));
}

#[test]
fn large_documents_are_read_and_endless_ones_are_not() {
    assert!(parse_untyped(&format!("a: [{}]", "1,".repeat(260_000)), "x").is_ok());
    assert!(parse_untyped(&format!("a: &a {{b: c}}\nd: [{}]", "*a, ".repeat(500)), "x").is_ok());
    let deep = parse_untyped(&("[".repeat(70) + &"]".repeat(70)), "x").unwrap_err();
    assert!(deep.to_string().contains("64 levels"), "{deep}");
}

#[test]
fn addresses_of_ipv6_need_no_quotes() {
    for list in ["[fd00::, ::1, fd00::/8, 2001:db8::1, ::]", "\n- fd00::\n- ::1\n- fd00::/8\n- 2001:db8::1\n- ::\n"] {
        let objects = parse_untyped(&format!("a: {list}"), "x").unwrap();
        assert_eq!(objects[0]["a"], serde_json::json!(["fd00::", "::1", "fd00::/8", "2001:db8::1", "::"]));
        let written = serde_saphyr::to_string(&objects[0]).unwrap();
        assert_eq!(parse_untyped(&written, "x").unwrap(), objects);
    }
}

#[test]
fn other_kinds_are_passed_over_and_misspelt_ones_are_not() {
    let passed = |object: &str, purpose| {
        let text = format!("apiVersion: {}\n---\n{}", object.replace(' ', "\nkind: "), service("a"));
        let read = read_manifests(&text, "x", purpose);
        assert_eq!((read.manifests.len(), read.others.len() + read.errors.len()), (1, 1), "{object}");
        read.errors.is_empty()
    };
    for object in [
        "apps/v1 Deployment",
        "v1 ServiceAccount",
        "serving.knative.dev/v1 Service",
        "monitoring.coreos.com/v1 ServiceMonitor",
    ] {
        assert!(passed(object, Purpose::Admit), "{object}");
    }
    for object in [
        "v1 Servise",
        "apps/v1 Service",
        "security.istio.io/v1 AuthPolicy",
        "security.itsio.io/v1 AuthorizationPolicy",
        "discovery.k8s.io/v1 EndpointSlices",
        "gateway.networking.k8s.io/v1 TLSRoute",
    ] {
        assert!(!passed(object, Purpose::Analyze), "{object}");
    }
    let policy = "networking.k8s.io/v1 NetworkPolicy";
    assert!(passed(policy, Purpose::Analyze) && !passed(policy, Purpose::Admit));
}

#[test]
fn what_templates_leave_behind_is_read() {
    let deployment = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {labels: {a: b, a: 12e4567}}\n";
    let empty = "apiVersion: v1\nkind: Service\nmetadata: {name: a, namespace: ''}\n\
                 spec: {type: '', ports: [{port: 80, targetPort: 0, protocol: ''}]}\n";
    assert_eq!(parse_manifests(&format!("{empty}---\n{deployment}"), "x"), parse_manifests(&service("a"), "x"));
    assert!(parse_manifests(&format!("{empty}{deployment}"), "x").is_err(), "the Service must not vanish");
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\ndata:\n  a: |\n    YWJj\n    YWJj\n";
    assert!(parse_manifests(secret, "x").is_ok());
}

#[test]
fn a_secret_with_trust_settings_is_not_admitted_but_leaves_its_file_in_effect() {
    let pem = |label: &str| format!("\"-----BEGIN {label}-----\\nMIIB\\n-----END {label}-----\\n\"");
    let data = format!("tls.crt: {}, tls.key: {}", pem("TRUSTED CERTIFICATE"), pem("PRIVATE KEY"));
    let text = format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: a}}\ntype: kubernetes.io/tls\nstringData: {{{data}}}\n"
    );

    let error = parse_manifests(&text, "x").unwrap_err().to_string();
    assert!(error.contains("TRUSTED CERTIFICATE") && error.contains("openssl x509"), "{error}");
    assert_eq!(read_manifests(&text, "x", Purpose::Run).into_manifests().unwrap().len(), 1);
}
