use federation_crds::Purpose;

use super::*;

const PAY: &str = "selector: {matchLabels: {app: pay}}";

fn substitutes(text: &str) -> Vec<Value> {
    let read = crate::read_manifests(text, "a.yaml", Purpose::Run);
    assert!(!read.errors.is_empty(), "it is valid: {text}");
    let all = Vec::from_iter(read.rejected.iter().filter_map(Substitute::of));
    assert!(all.iter().all(|it| is_substitute(&it.manifest)));
    all.iter().map(|it| it.manifest.to_json().unwrap()).collect()
}

fn object(kind: Kind, spec: &str) -> String {
    let head = format!("apiVersion: {}\nkind: {kind}", kind.api_versions()[0]);
    format!("{head}\nmetadata: {{name: a, namespace: shop}}\nspec: {{{}}}\n", spec.replace("PAY", PAY))
}

/// Compares the `spec` of each substitute with the expected one. `None` expects no substitute.
fn check(kind: Kind, cases: &[(&str, Option<&str>)]) {
    for (written, expected) in cases {
        let found = substitutes(&object(kind, written)).pop().map(|mut it| it["spec"].take());
        let expected = expected.map(|it| serde_saphyr::from_str(&format!("{{{}}}", it.replace("PAY", PAY))).unwrap());
        assert_eq!(found, expected, "{written}");
    }
}

#[test]
fn an_authorization_policy_denies_what_it_may_have_meant() {
    let admin = Some("PAY, action: DENY, rules: [{to: [{operation: {paths: [/admin]}}]}]");
    let all = Some("PAY, action: DENY, rules: [{}]");
    check(
        Kind::AuthorizationPolicy,
        &[
            ("PAY, rules: [{from: [{source: {principal: [a]}}]}]", Some("PAY, action: ALLOW")),
            ("selecter: {matchLabel: {app: pay}}, rules: [{}]", Some("PAY, action: ALLOW")),
            ("selector: {app: pay}, rules: [{}]", Some("PAY, action: ALLOW")),
            ("selector: {matchLabels: {app: pay, version: 1, team: '*'}}", Some("PAY, action: ALLOW")),
            ("selector: 7, rules: [{}]", Some("selector: {}, action: ALLOW")),
            ("PAY, acton: DENY, rules: [{to: [{operation: {path: [/admin]}}]}]", admin),
            ("PAY, action: deny, rules: [{to: [{operation: {paths: [/admin], ports: [80]}}], when: 7}]", admin),
            ("PAY, action: CUSTOM, rules: [{to: [{operation: {paths: [/admin]}}]}]", admin),
            ("PAY, action: DENY, rules: [{to: [{operation: {paths: [/admin]}}, {operation: {paths: /a}}]}]", all),
            ("PAY, action: DENY, rules: [{to: [{operation: {paths: [/admin], path: [/a]}}]}]", all),
            ("PAY, action: BLOCK, rules: [{to: [{operation: {paths: [/admin]}}]}]", all),
            ("PAY, verdict: DENY, rules: [{to: [{operation: {paths: [/admin]}}]}]", all),
            ("PAY, action: DENY", all),
            ("PAY, action: AUDIT, rules: 7", None),
        ],
    );
    check(Kind::RequestAuthentication, &[("PAY, jwtRules: 7", all)]);

    let dry_run = "name: a, annotations: {istio.io/dry-run: true}";
    assert!(substitutes(&object(Kind::AuthorizationPolicy, "").replace("name: a", dry_run)).is_empty());
}

#[test]
fn the_other_restrictions_get_their_strictest_values() {
    check(
        Kind::PeerAuthentication,
        &[
            ("PAY, mtls: {mode: strict}", Some("PAY, mtls: {mode: STRICT}")),
            ("selector: 7, mtls: {mode: PERMISSIVE}", None),
        ],
    );
    let no_egress = "workloadSelector: {}, egress: [{hosts: ['~/*']}], outboundTrafficPolicy: {}";
    check(Kind::Sidecar, &[("egress: [{hosts: './*'}]", Some(no_egress)), ("ingress: 7", None)]);

    let no_clients = "services: [pay], unmeshedClients: deny, unmeshedClientsFrom: []";
    check(
        Kind::ClusterTrafficPolicy,
        &[
            ("services: [pay], mode: localonly", Some(&format!("{no_clients}, mode: local-only, importFrom: []"))),
            ("services: [pay], overflow: 7", Some(no_clients)),
            ("hostNames: 7", None),
        ],
    );
    check(
        Kind::RateLimitPolicy,
        &[
            ("PAY, limits: [{request: 9, per: 1s}]", Some("PAY, limits: [{requests: 9, per: 1s}]")),
            (
                "PAY, limits: [{requests: many, per: 1s, match: [{uri: {exact: /a}}]}]",
                Some("PAY, limits: [{requests: 1, per: 24h, match: [{uri: {exact: /a}}]}]"),
            ),
            ("PAY, maxBodyBytes: 1Mi", Some("PAY, maxBodyBytes: 1")),
        ],
    );
    check(Kind::ServiceExport, &[("exportedLabels: 7", None)]);
}

#[test]
fn a_policy_closes_only_the_namespace_that_it_names() {
    let policy = object(Kind::AuthorizationPolicy, "PAY, rules: 7");
    for (right, wrong, expected) in [
        ("namespace:", "namspace:", Some("shop")),
        ("metadata", "metdata", Some("shop")),
        (", namespace: shop}", "}\nnamespace: shop", Some("shop")),
        (", namespace: shop", "", Some("default")),
        ("namespace:", "ns:", None),
        ("shop", "{}", None),
        ("AuthorizationPolicy", "AuthorisationPolicy", Some("shop")),
        ("kind: AuthorizationPolicy\n", "", Some("shop")),
        ("security.istio.io", "policy.linkerd.io", None),
    ] {
        let found = substitutes(&policy.replace(right, wrong)).pop();
        assert_eq!(found.as_ref().and_then(|it| it["metadata"]["namespace"].as_str()), expected, "{wrong}");
    }
}

#[test]
fn a_syntax_error_leaves_the_selector_readable() {
    let block = "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nmetadata:\n  name: a\n  namespace: shop\n\
                 spec:\n  selector:\n    matchLabels:\n      app: pay\n  action: DENY\n  rules: [{to: [\n";
    let flow = object(Kind::AuthorizationPolicy, "PAY, action: DENY, rules: [");
    let joined = format!("{}{block}", object(Kind::ServiceExport, ""));
    let expected = json!({"selector": {"matchLabels": {"app": "pay"}}, "action": "DENY", "rules": [{}]});
    for text in [block, &flow, &joined] {
        let [found] = substitutes(text).try_into().unwrap();
        assert_eq!((&found["metadata"]["namespace"], &found["spec"]), (&json!("shop"), &expected), "{text}");
    }
}

#[test]
fn mesh_config_keeps_its_readable_restrictions() {
    let strict = json!({"rootNamespace": "root", "outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}});
    for (key, text) in [
        ("mesh", "rootNamespace: root\noutboundTrafficPolicy: {mode: REGISTRY}"),
        ("mesh", "rootNamespace: root\noutboundTrafficPolicy: REGISTRY_ONLY"),
        ("mesh", "rootNamespace: root\noutboundTrafficPolicy: {mod: REGISTRY_ONLY}"),
        (
            "mesh",
            "rootNamespace: root\noutboundTrafficPolicy:\n  mode: REGISTRY_ONLY\nisthmus: {unmeshedClients: allow",
        ),
        ("mesh", "{rootNamespace: root, outboundTrafficPolicy: {mode: REGISTRY_ONLY}"),
        ("msh", "rootNamespace: root\noutboundTrafficPolicy: {mode: REGISTRY_ONLY}"),
    ] {
        let metadata = json!({"name": "istio", "namespace": "istio-system"});
        let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {key: text}});
        let [found] = substitutes(&map.to_string()).try_into().unwrap();
        assert_eq!(serde_json::from_str::<Value>(found["data"]["mesh"].as_str().unwrap()).unwrap(), strict, "{text}");
    }
}

/// The settings of the substitute for a MeshConfig, which are the same whether the text is in quotes or in a block.
fn substituted_settings(text: &str) -> crate::mesh_config::MeshConfig {
    let head = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: istio, namespace: istio-system}\ndata:\n  mesh:";
    let [quoted, block] = [json!(text).to_string(), format!("|\n    {}", text.replace('\n', "\n    "))].map(|value| {
        let read = crate::read_manifests(&format!("{head} {value}\n"), "a.yaml", Purpose::Run);
        let [rejected] = read.rejected.try_into().unwrap();
        crate::mesh_config::MeshConfig::read(&[Substitute::of(&rejected).unwrap().manifest], &mut Vec::new())
    });
    assert_eq!(quoted, block);
    block
}

#[test]
fn a_slip_in_mesh_config_keeps_registry_only() {
    for rest in [":{mode: REGISTRY_ONLY}", ": {mode:REGISTRY_ONLY}", ":\nmode: REGISTRY_ONLY", " mode: REGISTRY_ONLY"] {
        let settings = substituted_settings(&format!("outboundTrafficPolicy{rest}"));
        assert_eq!(settings.unknown_hosts, mesh::model::UnknownHosts::Refuse, "{rest}");
    }
}

#[test]
fn a_misspelled_or_misplaced_restriction_of_mesh_config_applies_as_it_was_meant() {
    let strict = "outboundTrafficPolicy: {mode: REGISTRY_ONLY}";
    let hops = "defaultConfig: {gatewayTopology: {numTrustedProxies: 2}}";
    for (written, meant) in [
        ("outboundTrafficPolcy: {mode: REGISTRY_ONLY}", strict),
        ("outbound_traffic_policy: {mod: REGISTRY_ONLY}", strict),
        ("meshConfig: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}", strict),
        ("defaultConfig: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}", strict),
        ("outboundTrafficPolicy: {mode: ALLOW_ANY}\noutboundTrafficPolcy: {mode: REGISTRY_ONLY}", strict),
        ("outboundTrafficPolcy: {mode: ALLOW_ANY}", ""),
        ("rootNamspace: policies", "rootNamespace: policies"),
        ("trustDomainAlias: [a.test]", "trustDomainAliases: [a.test]"),
        ("defaultServicesExportTo: [shop]", "defaultServiceExportTo: [shop]"),
        ("pathNormalisation: {normalisation: MERGE_SLASHES}", "pathNormalization: {normalization: MERGE_SLASHES}"),
        ("discoverySelector: [{matchLabel: {a: b}}]", "discoverySelectors: [{matchLabels: {a: b}}]"),
        (
            "serviceEntryVisibility: {applyToSidecar: true, defaultVisibility: NAMESPACE}",
            "serviceEntryVisibility: {applyToSidecars: true, defaultVisibility: NAMESPACE}",
        ),
        ("defaultConfg: {gatewayTopolgy: {numTrustedProxy: 2}}", hops),
        ("defaultConfig: {numTrustedProxies: 2}", hops),
        ("gatewayTopology: {numTrustedProxies: 2}", hops),
    ] {
        let metadata = json!({"name": "istio", "namespace": "istio-system"});
        let intact = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"mesh": meant}});
        let intact = crate::read_manifests(&intact.to_string(), "a.yaml", Purpose::Admit).into_manifests().unwrap();

        assert_eq!(
            substituted_settings(written),
            crate::mesh_config::MeshConfig::read(&intact, &mut Vec::new()),
            "{written}"
        );
    }
}

#[test]
fn a_field_that_has_left_the_text_of_mesh_config_still_restricts() {
    let head = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: istio, namespace: istio-system}\ndata:\n  mesh: |\n";
    for before in ["", "    accessLogEncoding: JSON\n"] {
        let text = format!("{head}{before}  outboundTrafficPolicy:\n    mode: REGISTRY_ONLY\n");
        let [found] = substitutes(&text).try_into().unwrap();
        assert!(found["data"]["mesh"].as_str().unwrap().contains("REGISTRY_ONLY"), "{text}");
    }
}

#[test]
fn mesh_config_keeps_what_deny_rules_depend_on() {
    let intact = "trustDomain: a.test\ntrustDomainAliases: [b.test]\ndiscoverySelectors:\n- matchLabels: {mesh: 'yes'}\n\
                  defaultConfig:\n  gatewayTopology:\n    numTrustedProxies: 2\n";
    for (right, wrong) in [
        ("2\n", "2\na: ["),
        ("2\n", "2\nisthmus:\n  federatedTrustDomains:\n  - trustDomain: c.test\n  a: ["),
        ("trustDomain: ", "trustDomain:"),
        ("a.test", "[a.test]"),
        ("[b.test]", "b.test"),
        ("[b.test]", "[b.test, {}]"),
        ("- matchLabels", "  matchLabels"),
        ("'yes'}", "'yes'}\n- 7"),
        ("    numTrusted", "  numTrusted"),
        (": 2", ":2"),
        (": 2", ": [2]"),
    ] {
        let found = substituted_settings(&intact.replace(right, wrong));
        assert_eq!(found.istio_trust_domain.as_deref(), Some("a.test"), "{wrong}");
        assert_eq!(found.trust_domain_aliases, ["b.test"], "{wrong}");
        assert_eq!((found.trusted_hops, found.discovery_selectors.len()), (2, 1), "{wrong}");
    }
}

#[test]
fn a_destination_rule_that_may_originate_tls_fails_the_calls_to_its_host() {
    let tls = "trafficPolicy: {tls: {mode: MUTUAL, credentialName: (the DestinationRule is rejected)}}";
    let (failing, private) = (format!("host: db, {tls}"), format!("host: db, exportTo: [.], {tls}"));
    check(
        Kind::DestinationRule,
        &[
            ("host: db, trafficPolicy: {tls: {mode: SIMPEL}}", Some(&failing)),
            ("host: db, trafficPolicy: {tsl: {mode: SIMPLE}}", Some(&failing)),
            ("host: db, trafficPolicy: {portLevelSettings: [{port: 80, tls: {mode: SIMPLE}}]}", Some(&failing)),
            ("host: db, exportTo: [.], trafficPolicy: {tls: {mdoe: MUTUAL}}", Some(&private)),
            ("host: db, trafficPolicy: {tls: {mode: ISTIO_MUTAL}}", None),
            ("host: db, trafficPolicy: {loadBalancer: {simple: RONDOM}}", None),
        ],
    );
}

#[test]
fn a_misspelled_key_does_not_make_agents_remember_pods() {
    let head = "apiVersion: v1, kind: ConfigMap, metadata: {name: istio, namespace: istio-system}";
    let text = format!("{{{head}, data: {{mesh: 'isthmus: {{unmeshedClientsWithoutAPIServer: forget}}'}}}}");
    let read = crate::read_manifests(&text, "a.yaml", Purpose::Run);

    let substitute = Substitute::of(&read.rejected[0]).unwrap().manifest;
    assert!(!crate::mesh_config::MeshConfig::read(&[substitute], &mut Vec::new()).remembers_pods);
}
