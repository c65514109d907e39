//! The fields of MeshConfig: supported, without effect, and unknown (typos).

use federation_crds::istio::destination_rule::UpgradePolicy;
use mesh::model::{PathNormalization, UnknownHosts};
use serde_json::{Map, Value};

use super::field_reader::{FieldReader, Number};
use super::location::ROOT_NAMESPACE;
use super::providers;
use super::scoping::export_to;
use super::settings::MeshConfig;

/// Fields that have an effect.
const SUPPORTED_FIELDS: &[&str] = &[
    "rootNamespace",
    "trustDomain",
    "trustDomainAliases",
    "caCertificates",
    "outboundTrafficPolicy",
    "extensionProviders",
    "enableAutoMtls",
    "localityLbSetting",
    "h2UpgradePolicy",
    "defaultConfig",
    "pathNormalization",
    "defaultHttpRetryPolicy",
    "defaultServiceExportTo",
    "defaultVirtualServiceExportTo",
    "defaultDestinationRuleExportTo",
    "discoverySelectors",
    "serviceEntryVisibility",
    "accessLogFile",
    "accessLogFormat",
    "accessLogEncoding",
    "defaultProviders",
    "enableTracing",
    "enablePrometheusMerge",
    "isthmus",
];

/// Fields about Istio's installation, proxies or telemetry, with what applies here instead.
const IGNORED_FIELDS: &[(&[&str], &str)] = &[
    (&["defaultTrafficPolicy"], "set connectionPool and outlierDetection in DestinationRules"),
    (&["zoneAwareLbSetting"], "use localityLbSetting"),
    (&["defaultInboundHttpRetryPolicy"], "configure the retries of clients in a VirtualService"),
    (&["meshMTLS"], "mTLS between proxies always uses TLS 1.3"),
    (&["tlsDefaults"], "set minProtocolVersion, cipherSuites and ecdhCurves in each server of a Gateway"),
    (&["enableEnvoyAccessLogService"], "use an envoyOtelAls provider to send access logs to a collector"),
    (
        &["disableEnvoyListenerLog", "statsTags", "defaultHttpRetryPolicyLog"],
        "every process serves its metrics at /metrics on its admin address",
    ),
    (
        &["protocolDetectionTimeout", "connectTimeout", "tcpKeepalive", "h2Upgrade"],
        "set it in the connectionPool of a DestinationRule",
    ),
    (
        &[
            "ingressClass",
            "ingressService",
            "ingressControllerMode",
            "ingressSelector",
            "proxyListenPort",
            "proxyInboundListenPort",
            "proxyHttpPort",
            "configSources",
            "serviceSettings",
            "dnsRefreshRate",
            "certificates",
            "ca",
            "verifyCertificateAtClient",
            "thriftConfig",
            "mixerCheckServer",
            "inboundTrafficPolicy",
            "hboneIdleTimeout",
            "inboundClusterStatName",
            "outboundClusterStatName",
            "serviceScopeConfigs",
            "authPolicy",
            "sdsUdsPath",
            "disablePolicyChecks",
            "disableMixerHttpReports",
            "enableClientSidePolicyCheck",
            "sidecarToTelemetrySessionAffinity",
            "reportBatchMaxEntries",
            "reportBatchMaxTime",
            "proxyMetadata",
            "networkId",
            "mode",
            "meshNetworks",
        ],
        "remove the field: it only configures an Istio installation",
    ),
];

/// The name of every top-level field that is known.
pub(super) fn names() -> impl Iterator<Item = &'static str> {
    SUPPORTED_FIELDS.iter().chain(IGNORED_FIELDS.iter().flat_map(|(names, _)| *names)).copied()
}

/// Reads all of them.
pub(super) fn read(config: &mut MeshConfig, members: &Map<String, Value>, reader: &mut FieldReader) {
    // A slip is reported once, and not again as an unknown field.
    let mut members = members.clone();
    for slip in super::slips(&members) {
        reader.invalid(&format!("data.mesh.{}", slip.path.join(".")), slip.message, &slip.hint);
        slip.take_from(&mut members);
    }
    let members = &members;

    // Templates leave keys without a value, which Istio takes for absent.
    for (name, value) in members.iter().filter(|(_, value)| !value.is_null()) {
        let path = format!("data.mesh.{name}");
        match name.as_str() {
            "rootNamespace" => root_namespace(config, value, &path, reader),
            "trustDomain" => {
                config.istio_trust_domain =
                    reader.member(members, name).filter(|it: &String| !it.is_empty() && it != "cluster.local")
            }
            "trustDomainAliases" => {
                config.trust_domain_aliases = reader.typed(&path, value).unwrap_or_default();
                config.trust_domain_aliases.sort();
                config.trust_domain_aliases.dedup();
            }
            "caCertificates" => super::trust_domains::read_istio(&mut config.federation, value, &path, reader),
            "outboundTrafficPolicy" => outbound(config, value, &path, reader),
            "extensionProviders" => providers::read(config, value, &path, reader),
            "enableAutoMtls" => config.auto_mtls = reader.typed(&path, value).unwrap_or(true),
            "enablePrometheusMerge" => config.merge_metrics = reader.typed(&path, value).unwrap_or(true),
            "localityLbSetting" => config.locality = reader.typed(&path, value),
            "h2UpgradePolicy" => config.upgrade_to_http2 = reader.typed(&path, value) == Some(UpgradePolicy::Upgrade),
            "defaultConfig" => default_config(config, value, &path, reader),
            "pathNormalization" => path_normalization(config, value, &path, reader),
            "defaultHttpRetryPolicy" => config.default_retry = super::retries::read(value, &path, reader),
            "defaultServiceExportTo" => config.export_defaults.services = export_to(value, &path, reader),
            "defaultVirtualServiceExportTo" => {
                config.export_defaults.virtual_services = export_to(value, &path, reader)
            }
            "defaultDestinationRuleExportTo" => {
                config.export_defaults.destination_rules = export_to(value, &path, reader)
            }
            "discoverySelectors" => {
                config.discovery_selectors = reader.typed::<Option<_>>(&path, value).flatten().unwrap_or_default();
            }
            "serviceEntryVisibility" => config.entry_visibility = super::entry_visibility::read(value, &path, reader),
            "isthmus" => super::isthmus::read(config, value, &path, reader),
            // They are read below, after the providers.
            "accessLogFile" | "accessLogFormat" | "accessLogEncoding" | "defaultProviders" | "enableTracing" => {}
            _ => unsupported(name, &path, reader),
        }
    }
    check_trust_domain(config, reader);
    super::telemetry::read(&mut config.telemetry, members, reader);
}

fn unsupported(name: &str, path: &str, reader: &mut FieldReader) {
    match IGNORED_FIELDS.iter().find(|(names, _)| names.contains(&name)) {
        Some((_, hint)) => reader.without_effect(path, hint),
        None => reader.unknown(path, name, SUPPORTED_FIELDS),
    }
}

fn root_namespace(config: &mut MeshConfig, value: &Value, path: &str, reader: &mut FieldReader) {
    let Some(name) = reader.typed::<String>(path, value).filter(|name| !name.is_empty()) else { return };
    match mesh::model::Namespace::new(name.as_str()) {
        Ok(_) => config.root_namespace = name,
        Err(error) => reader.invalid(path, &error.to_string(), &format!("remove the field to use {ROOT_NAMESPACE}")),
    }
}

fn check_trust_domain(config: &MeshConfig, reader: &mut FieldReader) {
    if config.istio_trust_domain.as_ref().is_some_and(|name| !config.trust_domain_aliases.contains(name)) {
        reader.ineffective(
            "data.mesh.trustDomain",
            "does not rename the trust domain, so rules with this name can deny local callers but not allow them",
            "a cluster gets its trust domain when it joins the mesh; add this name to trustDomainAliases too",
        );
    }
}

fn outbound(config: &mut MeshConfig, value: &Value, path: &str, reader: &mut FieldReader) {
    let mode = &value["mode"];
    match mode.as_str() {
        Some("REGISTRY_ONLY") => config.unknown_hosts = UnknownHosts::Refuse,
        Some("ALLOW_ANY_DYNAMIC_DNS") => config.unknown_hosts = dynamic_dns(&value["tls"], path, reader),
        _ if mode.is_null() || mode == "ALLOW_ANY" => config.unknown_hosts = UnknownHosts::Allow,
        _ => reader.invalid(&format!("{path}.mode"), &format!("invalid mode {mode}"), "use ALLOW_ANY or REGISTRY_ONLY"),
    }

    if !value["tls"].is_null() && mode != "ALLOW_ANY_DYNAMIC_DNS" {
        reader.ineffective(&format!("{path}.tls"), "has no effect in this mode", "remove the field");
    }
    reader.only_members(path, value, &["mode", "tls"]);
}

/// Unknown hosts must not get plain text if Istio would encrypt it.
fn dynamic_dns(tls: &Value, path: &str, reader: &mut FieldReader) -> UnknownHosts {
    if tls.is_null() || tls["mode"] == "DISABLE" {
        let message = "ALLOW_ANY_DYNAMIC_DNS is not implemented, so ALLOW_ANY applies";
        reader.ineffective(&format!("{path}.mode"), message, "use a ServiceEntry with resolution: DNS for each host");
        return UnknownHosts::Allow;
    }
    let message = "TLS to unknown hosts is not implemented, so REGISTRY_ONLY applies";
    reader.unsupported(&format!("{path}.tls"), message, "use a ServiceEntry and a DestinationRule for each host");
    UnknownHosts::Refuse
}

fn path_normalization(config: &mut MeshConfig, value: &Value, path: &str, reader: &mut FieldReader) {
    config.paths = match value.get("normalization") {
        None | Some(Value::Null) => PathNormalization::default(),
        Some(named) => match named.as_str() {
            Some("DEFAULT" | "BASE") => PathNormalization::Base,
            Some("NONE") => PathNormalization::None,
            Some("MERGE_SLASHES") => PathNormalization::MergeSlashes,
            Some("DECODE_AND_MERGE_SLASHES") => PathNormalization::DecodeAndMergeSlashes,
            _ => {
                let message = format!("invalid path normalization {named}");
                let hint = "valid values: DEFAULT, NONE, BASE, MERGE_SLASHES, DECODE_AND_MERGE_SLASHES";
                reader.invalid(&format!("{path}.normalization"), &message, hint);
                PathNormalization::default()
            }
        },
    };
    reader.only_members(path, value, &["normalization"]);
}

fn default_config(config: &mut MeshConfig, value: &Value, path: &str, reader: &mut FieldReader) {
    for (path, part) in [(path.to_owned(), value), (format!("{path}.gatewayTopology"), &value["gatewayTopology"])] {
        if !part.is_object() && !part.is_null() {
            reader.invalid(&path, "is not an object", "put its fields below it, each as name: value");
        }
    }

    // `tracing` is read with the other telemetry fields.
    for (name, member) in value.as_object().into_iter().flatten().filter(|(name, _)| *name != "tracing") {
        let path = format!("{path}.{name}");
        if name == "terminationDrainDuration" {
            config.drain = member.as_str().and_then(|text| federation_crds::istio::parse_duration(text).ok());
            if config.drain.is_none() {
                reader.invalid(&path, &format!("invalid duration {member}"), "use a value such as 45s");
            }
            continue;
        }
        if name != "gatewayTopology" {
            reader.without_effect(
                &path,
                "Isthmus proxies are configured by their own configuration files; see docs/reference/configuration.md",
            );
            continue;
        }
        for (name, member) in member.as_object().into_iter().flatten() {
            let path = format!("{path}.{name}");
            match name.as_str() {
                "numTrustedProxies" => config.trusted_hops = reader.typed(&path, member).unwrap_or(Number(0)).0,
                "proxyProtocol" if member.is_object() || member.is_null() => config.proxy_protocol = member.is_object(),
                "proxyProtocol" => {
                    let message = format!("invalid value {member}: expected an object");
                    reader.invalid(&path, &message, "set proxyProtocol: {} to enable it, or remove the field");
                }
                _ => reader.without_effect(&path, "only numTrustedProxies and proxyProtocol are implemented"),
            }
        }
    }
}
