use mesh::model::{ExternalAuthorizerProtocol, Host, PathNormalization, StringMatch, UnknownHosts};

use super::*;

fn read(mesh: &str) -> (MeshConfig, Vec<(String, &'static str)>) {
    let indented: String = mesh.lines().map(|line| format!("    {line}\n")).collect();
    let text = format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: istio, namespace: istio-system}}\ndata:\n  mesh: |-\n{indented}"
    );
    let manifests = federation_crds::parse_manifests(&text, "test.yaml").unwrap_or_else(|errors| panic!("{errors}"));
    let mut findings = Vec::new();
    let config = MeshConfig::read(&manifests, &mut findings);
    assert!(findings.iter().all(|finding| !finding.hint.is_empty()), "each says what to write instead: {findings:?}");
    (config, findings.into_iter().map(|finding| (finding.path, finding.code.0)).collect())
}

#[test]
fn settings_of_istio_1_32_without_effect_are_warnings() {
    for field in
        ["defaultTrafficPolicy", "zoneAwareLbSetting", "defaultInboundHttpRetryPolicy", "serviceEntryVisibility"]
    {
        assert_eq!(read(&format!("{field}: {{}}")).1, [(format!("data.mesh.{field}"), "ISM0001")]);
    }
}

#[test]
fn no_known_field_and_no_key_of_the_user_is_a_slip() {
    let mut members = Map::from_iter(fields::names().map(|name| (name.to_owned(), Value::Null)));
    members.remove("mode");
    members["defaultConfig"] = serde_json::json!({
        "proxyMetadata": {"A B": "c"},
        "tracing": {"customTags": {"trustDomain": {"literal": {"value": "a"}}}},
    });
    members["isthmus"] = serde_json::json!({"federatedTrustDomains": [{"trustDomain": "a.test"}]});

    assert_eq!(Vec::from_iter(slips(&members).into_iter().map(|slip| slip.path)), Vec::<Vec<String>>::new());
}

#[test]
fn unknown_hosts_get_no_plain_text_where_istio_would_originate_tls() {
    for (tls, expected, field, code) in
        [("", UnknownHosts::Allow, "mode", "ISM0001"), ("tls: {mode: SIMPLE}", UnknownHosts::Refuse, "tls", "ISM0007")]
    {
        let (config, findings) = read(&format!("outboundTrafficPolicy: {{mode: ALLOW_ANY_DYNAMIC_DNS, {tls}}}"));
        assert_eq!(config.unknown_hosts, expected);
        assert_eq!(findings, [(format!("data.mesh.outboundTrafficPolicy.{field}"), code)]);
    }
}

#[test]
fn without_a_config_map_defaults_are_istios() {
    let mut findings = Vec::new();
    assert_eq!(MeshConfig::read(&[], &mut findings), MeshConfig::default());
    assert!(findings.is_empty());
}

#[test]
fn supported_fields_are_read() {
    let (config, findings) = read(
        "rootNamespace: mesh-root\ntrustDomain: cluster.local\ntrustDomainAliases: [west.demo, old.demo]\n\
         outboundTrafficPolicy: {mode: REGISTRY_ONLY}\nenableAutoMtls: false\n\
         localityLbSetting: {enabled: true, failover: [{from: a, to: b}]}\n\
         defaultConfig: {gatewayTopology: {numTrustedProxies: 2}}\n",
    );
    assert_eq!(findings, []);
    assert_eq!(config.root_namespace, "mesh-root");
    assert_eq!(config.trust_domain_aliases, ["old.demo", "west.demo"]);
    assert_eq!(config.unknown_hosts, UnknownHosts::Refuse);
    assert!(!config.auto_mtls && config.trusted_hops == 2);
    assert_eq!(config.locality.unwrap().failover.len(), 1);
}

#[test]
fn paths_are_normalised_as_istio_calls_it() {
    for (named, expected) in [
        ("DEFAULT", PathNormalization::Base),
        ("BASE", PathNormalization::Base),
        ("NONE", PathNormalization::None),
        ("MERGE_SLASHES", PathNormalization::MergeSlashes),
        ("DECODE_AND_MERGE_SLASHES", PathNormalization::DecodeAndMergeSlashes),
    ] {
        let (config, findings) = read(&format!("pathNormalization: {{normalization: {named}}}"));
        assert_eq!((config.paths, findings), (expected, vec![]), "{named}");
    }
}

#[test]
fn authorizers_have_istios_defaults() {
    let (config, findings) = read(
        "extensionProviders:\n\
         - name: http\n  envoyExtAuthzHttp: {service: authz.foo.svc.cluster.local, port: 8000, includeRequestHeadersInCheck: [X-Auth*], headersToUpstreamOnAllow: [x-user]}\n\
         - name: grpc\n  envoyExtAuthzGrpc: {service: foo/authz, port: \"9000\", timeout: 0.5s, failOpen: true, statusOnError: \"503\", includeRequestBodyInCheck: {maxRequestBytes: \"1024\", allowPartialMessage: true}}\n\
         - name: dog\n  datadog: {service: dog.istio-system, port: 8126}\n",
    );
    assert_eq!(findings, [("data.mesh.extensionProviders[2].datadog".to_owned(), "ISM0001")]);
    let http = &config.authorizers["http"];
    assert_eq!((http.timeout.as_secs(), http.fail_open, http.status_on_error), (600, false, 403));
    let ExternalAuthorizerProtocol::Http { include_request_headers, .. } = &http.protocol else { panic!("not HTTP") };
    assert_eq!(*include_request_headers, [StringMatch::Prefix("x-auth".to_owned())]);
    let grpc = &config.authorizers["grpc"];
    let body = grpc.body.as_ref().unwrap();
    assert_eq!((grpc.destination.port, body.max_bytes), (9000, 1024), "numbers may be strings");
    assert_eq!((grpc.timeout.as_millis(), grpc.fail_open, grpc.status_on_error), (500, true, 503));
    assert_eq!(grpc.destination.host, Host::Cluster("foo/authz".parse().unwrap()));
}

#[test]
fn collectors_have_their_protocols_and_defaults() {
    let (mut config, findings) = read(
        "extensionProviders:\n\
         - {name: a, opentelemetry: {service: a.b, port: 1, grpc: {initialMetadata: [{name: Key, value: k}]}}}\n\
         - {name: b, opentelemetry: {service: a.b, port: '2', http: {timeout: 5s}}}\n\
         - {name: c, zipkin: {service: a.b, port: 3, path: spans, traceContextOption: USE_B3_WITH_W3C_PROPAGATION}}\n\
         - {name: d, envoyOtelAls: {service: a.b, port: 4, http: {}, logFormat: {labels: {code: '%RESPONSE_CODE%'}}}}\n",
    );
    assert_eq!(findings, []);
    let describe = |it: &mut mesh::model::Collector| format!("{:?} {:?} {:?}", it.protocol, it.timeout, it.headers);
    let expected = [
        r#"OtlpGrpc 10s {"key": "k"}"#,
        r#"OtlpHttp { path: "/v1/traces" } 5s {}"#,
        r#"Zipkin { path: "/spans" } 10s {}"#,
        r#"OtlpHttp { path: "/v1/logs" } 10s {}"#,
    ];
    assert_eq!(config.telemetry.collectors_mut().map(describe).collect::<Vec<_>>(), expected);
}

#[test]
fn every_other_field_is_found() {
    let cases = [
        ("accessLogFile: access.log", "data.mesh.accessLogFile", "ISM0007"),
        ("accessLogEncoding: XML", "data.mesh.accessLogEncoding", "ISM0007"),
        ("{accessLogEncoding: JSON, accessLogFormat: '%DURATION%'}", "data.mesh.accessLogFormat", "ISM0007"),
        ("accessLogFormat: '%DURATION% %MOON%'", "data.mesh.accessLogFormat", "ISM0001"),
        ("defaultProviders: {tracing: [envoy]}", "data.mesh.defaultProviders.tracing[0]", "ISM0001"),
        ("defaultConfig: {tracing: {sampling: 101}}", "data.mesh.defaultConfig.tracing.sampling", "ISM0007"),
        ("defaultConfig: {tracing: {datadog: {}}}", "data.mesh.defaultConfig.tracing.datadog", "ISM0001"),
        (
            "defaultConfig: {tracing: {zipkin: {address: '$(HOST_IP):9411'}}}",
            "data.mesh.defaultConfig.tracing.zipkin.address",
            "ISM0001",
        ),
        (
            "extensionProviders: [{name: a, opentelemetry: {service: a.b, port: 1, dynatraceSampler: {}}}]",
            "data.mesh.extensionProviders[0].opentelemetry.dynatraceSampler",
            "ISM0001",
        ),
        (
            "extensionProviders: [{name: a, zipkin: {service: a.b, port: 0}}]",
            "data.mesh.extensionProviders[0].zipkin.port",
            "ISM0007",
        ),
        ("trustDomain: east.demo", "data.mesh.trustDomain", "ISM0001"),
        ("defaultConfig: {concurrency: 2}", "data.mesh.defaultConfig.concurrency", "ISM0001"),
        ("trustDomainAlias: [a]", "data.mesh.trustDomainAlias", "ISM0007"),
        ("pathNormalization: {normalization: MERGE}", "data.mesh.pathNormalization.normalization", "ISM0007"),
        ("pathNormalization: {mode: BASE}", "data.mesh.pathNormalization.mode", "ISM0007"),
        ("isthmus: allow", "data.mesh.isthmus", "ISM0007"),
        ("isthmus: {unmeshed: allow}", "data.mesh.isthmus.unmeshed", "ISM0007"),
        ("isthmus: {unmeshedServers: true}", "data.mesh.isthmus.unmeshedServers", "ISM0007"),
        ("pathNormalization: BASE", "data.mesh.pathNormalization", "ISM0007"),
        ("outboundTrafficPolicy: {mode: ALLOW}", "data.mesh.outboundTrafficPolicy.mode", "ISM0007"),
        ("rootNamespace: [a]", "data.mesh.rootNamespace", "ISM0007"),
        ("[]", "data.mesh", "ISM0007"),
        ("a: [", "data.mesh", "ISM0007"),
        ("extensionProviders: [{envoyExtAuthzHttp: {}}]", "data.mesh.extensionProviders[0].name", "ISM0007"),
        (
            "extensionProviders: [{name: a, envoyExtAuthzGrpc: {service: a.b, port: 1, pathPrefix: /x}}]",
            "data.mesh.extensionProviders[0].envoyExtAuthzGrpc.pathPrefix",
            "ISM0007",
        ),
        (
            "extensionProviders: [{name: a, envoyExtAuthzGrpc: {service: a.b, port: http}}]",
            "data.mesh.extensionProviders[0].envoyExtAuthzGrpc.port",
            "ISM0007",
        ),
        (
            "extensionProviders: [{name: a, envoyExtAuthzGrpc: {service: a.b, port: 70000}}]",
            "data.mesh.extensionProviders[0].envoyExtAuthzGrpc.port",
            "ISM0007",
        ),
        (
            "defaultConfig: {gatewayTopology: {proxyProtocol: true}}",
            "data.mesh.defaultConfig.gatewayTopology.proxyProtocol",
            "ISM0007",
        ),
        (
            "defaultConfig: {gatewayTopology: {numTrustedProxies: two}}",
            "data.mesh.defaultConfig.gatewayTopology.numTrustedProxies",
            "ISM0007",
        ),
        (
            "extensionProviders: [{name: a, envoyExtAuthzGrpc: {service: a.b, port: 1, timeout: soon}}]",
            "data.mesh.extensionProviders[0].envoyExtAuthzGrpc.timeout",
            "ISM0007",
        ),
        (
            "extensionProviders: [{name: a, envoyExtAuthzGrpc: {service: a.b, port: 1, clearRouteCache: false}}]",
            "data.mesh.extensionProviders[0].envoyExtAuthzGrpc.clearRouteCache",
            "ISM0001",
        ),
        (
            "extensionProviders: [{name: a, envoyExtAuthzHttp: {service: a.b, port: 1, includeRequestBodyInCheck: \
             {maxRequestBytes: 1, packAsBytes: true}}}]",
            "data.mesh.extensionProviders[0].envoyExtAuthzHttp.includeRequestBodyInCheck.packAsBytes",
            "ISM0001",
        ),
        (
            "extensionProviders: [{name: a, envoyExtAuthzHttp: {service: a.b, port: 1, \
             includeAdditionalHeadersInCheck: {a: '%REQ(:path)%', b: '%MOON%'}}}]",
            "data.mesh.extensionProviders[0].envoyExtAuthzHttp.includeAdditionalHeadersInCheck[\"b\"]",
            "ISM0001",
        ),
        (
            "extensionProviders: [{name: a, envoyExtAuthzHttp: {service: a.b, port: 1, \
             includeAdditionalHeadersInCheck: {':path': a}}}]",
            "data.mesh.extensionProviders[0].envoyExtAuthzHttp.includeAdditionalHeadersInCheck",
            "ISM0007",
        ),
    ];
    for (text, path, code) in cases {
        assert_eq!(read(text).1, [(path.to_owned(), code)], "{text}");
    }
}

#[test]
fn an_invalid_value_rejects_it_and_an_unknown_field_does_not() {
    for (text, is_rejected) in [
        ("a: [", true),
        ("outboundTrafficPolicy: {mode: REGISTRY}", true),
        ("outboundTrafficPolicy: {mode: [REGISTRY_ONLY]}", true),
        ("outboundTrafficPolicy: {mod: REGISTRY_ONLY}", true),
        ("outboundTrafficPolicy: REGISTRY_ONLY", true),
        ("defaultConfig: 7", true),
        ("defaultHttpRetryPolicy: {attempts: -1}", true),
        ("isthmus: {unmeshedClients: never}", true),
        ("outboundTrafficPolicy:{mode: REGISTRY_ONLY}", true),
        ("outboundTrafficPolicy: {mode:REGISTRY_ONLY}", true),
        ("outboundTrafficPolicy:\nmode: REGISTRY_ONLY", true),
        ("{trustDomain:a.test}", true),
        ("pathNormalization:\nnormalization: MERGE_SLASHES", true),
        ("serviceEntryVisibility:\n  applyToSidecars:true", true),
        ("serviceEntryVisibility:\n  defaultVisibility: NONE\napplyToSidecars: true", true),
        ("defaultConfig:\n  gatewayTopology:\n  numTrustedProxies: 2", true),
        ("defaultConfig: {gatewayTopology: {numTrustedProxies:2}}", true),
        ("isthmus:\nunmeshedClients: deny", true),
        ("outboundTrafficPolicy:\ninboundTrafficPolicy: {mode: PASSTHROUGH}", false),
        ("defaultConfig: {proxyMetadata: {'a:b': c}, gatewayTopology: {numTrustedProxies: 1}}", false),
        ("fieldOfANewerIstio: 1", false),
        ("outboundTrafficPolicy: {mode: REGISTRY_ONLY, newer: 1}", false),
        ("isthmus: {newer: 1}", false),
        ("extensionProviders:", false),
    ] {
        let metadata = serde_json::json!({"name": "istio", "namespace": ROOT_NAMESPACE});
        let map =
            serde_json::json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"mesh": text}});
        let read = read_manifests(&map.to_string(), "a.yaml", Purpose::Run);
        assert_eq!((read.manifests.is_empty(), !read.errors.is_empty()), (is_rejected, is_rejected), "{text}");
    }
}

#[test]
fn other_config_maps_are_users_own() {
    let text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: istio, namespace: shop}\ndata: {mesh: \"a: [\"}\n";
    let manifests = federation_crds::parse_manifests(text, "test.yaml").unwrap();
    let mut findings = Vec::new();
    assert_eq!(MeshConfig::read(&manifests, &mut findings), MeshConfig::default());
    assert!(findings.is_empty());
}

#[test]
fn foreign_trust_domains_are_read_in_the_words_of_istio_and_spire() {
    let (config, findings) = read(
        "caCertificates:
- {pem: one, trustDomains: [a.org]}
- {pem: two, trustDomains: [a.org]}
- {spiffeBundleUrl: 'https://b.test/bundle', trustDomains: [b.org]}
isthmus:
  bundleEndpoint: {port: 8443}
  federatedTrustDomains:
  - trustDomain: c.org
    bundleEndpointURL: https://c.test:8443
    bundleEndpointProfile: {type: https_spiffe, endpointSPIFFEID: 'spiffe://a.org/spire/server'}",
    );
    assert_eq!(findings, []);
    let sources: Vec<_> = config.federation.trust_domains.into_values().collect();
    assert_eq!(sources[0].bundle.as_deref(), Some("one\ntwo"));
    assert_eq!(sources[1].endpoint.as_ref().unwrap().profile, EndpointProfile::HttpsWeb { ca_bundle: None });
    assert_eq!(sources[2].endpoint.as_ref().unwrap().profile.trust_domain().unwrap().as_str(), "a.org");
    assert_eq!(config.federation.endpoint.unwrap().port.get(), 8443);
}

#[test]
fn a_foreign_trust_domain_that_is_written_wrongly_is_not_trusted() {
    let spire = |rest: &str| {
        format!(
            "isthmus: {{federatedTrustDomains: [{{trustDomain: a.org, bundleEndpointURL: 'https://a.test', {rest}}}]}}"
        )
    };
    for text in [
        "caCertificates: [{pem: one}]",
        "caCertificates: [{trustDomains: [a.org]}]",
        "caCertificates: [{pem: one, trustDomains: ['*']}]",
        "caCertificates: [{spiffeBundleUrl: 'http://a.test', trustDomains: [a.org]}]",
        "caCertificates: [{spiffeBundleUrl: 'https://me@a.test', trustDomains: [a.org]}]",
        &spire("trustDomainBundle: one"),
        &spire("bundleEndpointProfile: {type: https_spiffe, endpointSPIFFEID: server}"),
        &spire("bundleEndpointProfile: {type: https_spiffe, endpointSPIFFEID: 'spiffe://a.org/server'}"),
    ] {
        let (config, findings) = read(text);
        assert_eq!((config.federation, findings.len()), (Federation::default(), 1), "{text}");
    }
}
