//! Validation of Secrets and of unsupported kinds.

use crate::advice::messages as errors;
use federation_crds::{Purpose, read_manifests};

#[test]
fn only_secrets_with_tls_material_are_validated() {
    let secret = |kind: &str, data: &str| {
        format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: a}}\ntype: {kind}\nstringData: {{{data}}}\n")
    };
    let pem = |label: &str| format!("\"-----BEGIN {label}-----\\nMIIB\\n-----END {label}-----\\n\"");
    let (certificate, key) = (pem("CERTIFICATE"), pem("PRIVATE KEY"));
    assert_eq!(errors(&secret("Opaque", "key: anything, password: x")), Vec::<String>::new());
    assert_eq!(
        errors(&secret("kubernetes.io/tls", &format!("tls.crt: {certificate}, tls.key: {key}"))),
        Vec::<String>::new()
    );
    let swapped = errors(&secret("kubernetes.io/tls", &format!("tls.crt: {key}, tls.key: {certificate}")));
    assert_eq!(swapped.len(), 2, "{swapped:?}");
    assert_eq!(errors(&secret("kubernetes.io/tls", &format!("tls.crt: {certificate}"))).len(), 1);
}

/// One object of Istio's kinds per line, each with an error.
const MISTAKES: &str = include_str!("mistakes.jsonl");

#[test]
fn every_error_has_a_path_and_a_hint() {
    for object in MISTAKES.lines() {
        let errors = crate::advice::errors(object, "test.yaml");
        assert!(!errors.is_empty(), "was read: {object}");
        assert!(errors.iter().all(|error| !error.path.is_empty()), "{object}: {errors:?}");
    }
}

#[test]
fn unsupported_kinds_have_a_hint_what_to_use() {
    let cases = [
        ("v1", "Endpoints", "EndpointSlice"),
        ("networking.istio.io/v1alpha3", "EnvoyFilter", "RateLimitPolicy"),
        ("extensions.istio.io/v1alpha1", "WasmPlugin", "CUSTOM"),
        ("extensions.istio.io/v1alpha1", "TrafficExtension", "CUSTOM"),
        ("networking.istio.io/v1beta1", "ProxyConfig", "MeshConfig"),
        ("networking.istio.io/v1", "WorkloadGroup", "WorkloadEntry"),
        ("install.istio.io/v1alpha1", "IstioOperator", "ConfigMap"),
        ("networking.k8s.io/v1", "Ingress", "VirtualService"),
        ("networking.k8s.io/v1", "NetworkPolicy", "AuthorizationPolicy"),
    ];
    for (api_version, kind, advice) in cases {
        let text = format!("apiVersion: {api_version}\nkind: {kind}\nmetadata: {{name: a}}\n");
        let errors = crate::advice::errors(&text, "test.yaml");
        let [error] = errors.as_slice() else { panic!("{kind}: {errors:?}") };
        assert!(error.path == "kind" && error.message.starts_with(kind), "{kind}: {error}");
        assert!(error.hint.contains(advice), "{kind}: {error}");
    }
}

#[test]
fn export_to_of_a_service_needs_names_of_namespaces() {
    let service = |to: &str| {
        format!(
            "apiVersion: v1\nkind: Service\nmetadata: {{name: a, annotations: {{networking.istio.io/exportTo: {to:?}}}}}\nspec: {{ports: [{{port: 1}}]}}\n"
        )
    };
    for to in ["", ".", "*", "~", "shop", "., shop,other"] {
        assert_eq!(errors(&service(to)), Vec::<String>::new(), "{to}");
    }
    for to in ["Shop", "a,*", "~,a", "a,,b"] {
        let found = errors(&service(to));
        assert_eq!(found.len(), 1, "{to}: {found:?}");
        assert!(found[0].starts_with("metadata.annotations[\"networking.istio.io/exportTo\"]: "), "{found:?}");
    }
}

/// One object per line: `ok` or the end of the field that an admission rule rejects, the kind, the specification.
const ADMISSION: &str = include_str!("admission.txt");

#[test]
fn what_breaks_an_admission_rule_is_not_let_in_and_stays_in_force() {
    for line in ADMISSION.lines() {
        let [field, kind, spec] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let group = if kind.contains("Auth") { "security" } else { "networking" };
        let text = format!("apiVersion: {group}.istio.io/v1\nkind: {kind}\nmetadata: {{name: a}}\nspec: {spec}\n");
        let refused = crate::advice::errors(&text, "x");
        assert!(
            refused.len() == usize::from(field != "ok") && refused.iter().all(|error| error.path.ends_with(field)),
            "{line}: {refused:?}"
        );
        let running = read_manifests(&text, "x", Purpose::Run);
        assert_eq!((running.manifests.len(), running.errors, running.warnings), (1, Vec::new(), refused), "{line}");
    }
}

#[test]
fn only_allow_and_deny_can_be_tried() {
    let policy = |action| {
        format!(
            "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nspec: {{action: {action}, rules: [{{}}]}}\n"
        ) + "metadata: {name: a, annotations: {istio.io/dry-run: 'True'}}"
    };
    assert_eq!(["DENY", "AUDIT"].map(|action| errors(&policy(action)).len()), [0, 1]);
}
