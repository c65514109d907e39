//! The member `isthmus` of MeshConfig: settings that Istio does not have.

use mesh::model::{CLUSTERSET_ZONE, Namespace};
use serde_json::Value;

use super::field_reader::FieldReader;
use super::settings::MeshConfig;

pub(super) const FIELDS: [&str; 13] = [
    "unmeshedClients",
    "unmeshedClientsWithoutApiServer",
    "unmeshedServers",
    "clustersetEndpoints",
    "network",
    "clusterDomain",
    "accessLogKeys",
    "istioGatewayClass",
    "federatedTrustDomains",
    "bundleEndpoint",
    "mirrorHost",
    "trustedProxyNamespaces",
    "externalHosts",
];

pub(super) fn read(config: &mut MeshConfig, value: &Value, path: &str, reader: &mut FieldReader) {
    let hint = format!("valid fields: {}", FIELDS.join(", "));
    if !value.is_object() && !value.is_null() {
        return reader.invalid(path, "is not an object", &hint);
    }

    for (name, value) in value.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null()) {
        let path = format!("{path}.{name}");
        match name.as_str() {
            "unmeshedClients" => config.unmeshed_clients = is_on(value, ["allow", "deny"], &path, reader),
            "unmeshedClientsWithoutApiServer" => {
                config.remembers_pods = is_on(value, ["remember", "forget"], &path, reader);
            }
            "unmeshedServers" => config.unmeshed_servers = is_on(value, ["allow", "deny"], &path, reader),
            "externalHosts" => config.external_hosts = super::external_hosts::read(value, &path, reader),
            "clustersetEndpoints" => config.exported_only = !is_on(value, ["all", "exported"], &path, reader),
            "network" => {
                config.network = value.as_str().filter(|name| is_network_name(name)).map(str::to_owned);
                if config.network.is_none() {
                    reader.invalid(&path, &format!("invalid name {value}"), "use up to 63 letters, digits, - _ and .");
                }
            }
            "clusterDomain" => {
                config.cluster_domain = value.as_str().filter(|name| is_domain(name)).map(str::to_owned);
                if config.cluster_domain.is_none() {
                    reader.invalid(&path, &format!("invalid domain {value}"), "use a name such as k8s.example.com");
                }
            }
            "trustedProxyNamespaces" => {
                let names: Vec<Namespace> = reader.typed(&path, value).unwrap_or_default();
                config.trusted_proxy_namespaces.extend(names.iter().map(ToString::to_string));
            }
            "mirrorHost" => config.mirrors_keep_host = is_on(value, ["unchanged", "shadow"], &path, reader),
            "gatewayPolicies" => check_gateway_policies(value, &path, reader),
            "accessLogKeys" => config.istio_access_log = is_on(value, ["istio", "isthmus"], &path, reader),
            "istioGatewayClass" => config.serves_istio_class = is_on(value, ["serve", "ignore"], &path, reader),
            "federatedTrustDomains" => super::trust_domains::read_spire(&mut config.federation, value, &path, reader),
            "bundleEndpoint" => config.federation.endpoint = reader.typed(&path, value),
            _ => reader.unknown(&path, name, &FIELDS),
        }
    }
}

/// Reports any value of `gatewayPolicies` but `istio`, which is how gateways always read policies.
fn check_gateway_policies(value: &Value, path: &str, reader: &mut FieldReader) {
    match value.as_str() {
        Some("istio") => {}
        Some("isthmus") => {
            let hint = "fix the findings ISM0026 of `hubctl analyze`, then set the field to istio";
            reader.ineffective(path, "the value \"isthmus\" is not supported, so istio applies", hint);
        }
        _ => reader.invalid(path, &format!("unknown value {value}"), "set the field to istio"),
    }
}

/// Reads a setting with two values. Any other value turns it off.
fn is_on(value: &Value, [on, off]: [&str; 2], path: &str, reader: &mut FieldReader) -> bool {
    if value != on && value != off {
        reader.invalid(path, &format!("unknown value {value}"), &format!("use {on} or {off}"));
    }
    value == on
}

fn is_domain(name: &str) -> bool {
    name.len() <= 253 && name != CLUSTERSET_ZONE && name.split('.').all(|label| Namespace::new(label).is_ok())
}

/// As the value of Istio's label `topology.istio.io/network`.
fn is_network_name(name: &str) -> bool {
    (1..=63).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
}
