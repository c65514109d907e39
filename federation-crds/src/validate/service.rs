//! `core/v1 Service`.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::metadata::check_labels;
use super::rules::{self, ValidationResult};
use crate::error::FieldErrors;
use crate::{GLOBAL_LABEL, SERVICE_EXPORT_TO_ANNOTATION};

const TYPES: [&str; 4] = ["ClusterIP", "NodePort", "LoadBalancer", "ExternalName"];

pub(super) fn check(service: &Service, errors: &mut FieldErrors) {
    if let Some(value) = service.metadata.labels.as_ref().and_then(|labels| labels.get(GLOBAL_LABEL)) {
        errors.check(format!("metadata.labels[{GLOBAL_LABEL:?}]"), rules::one_of(value, &["true", "false"]));
    }
    check_export_to(service, errors);
    let Some(spec) = &service.spec else {
        return errors.add("spec", "is required", "add spec: {selector: {…}, ports: [{port: …}]}");
    };
    let kind = spec.type_.as_deref().unwrap_or("ClusterIP");
    errors.check("spec.type", rules::one_of(kind, &TYPES));
    if let Some(selector) = &spec.selector {
        check_labels(selector, "spec.selector", errors);
    }
    check_addresses(spec, errors);
    check_words(spec, errors);
    if kind == "ExternalName" {
        check_external_name(spec, errors);
    } else {
        check_ports(spec, kind, errors);
    }
}

fn check_export_to(service: &Service, errors: &mut FieldErrors) {
    let annotation =
        service.metadata.annotations.iter().flatten().find(|(key, _)| *key == SERVICE_EXPORT_TO_ANNOTATION);
    let Some((key, value)) = annotation.filter(|(_, value)| !value.is_empty()) else { return };
    let named: Vec<&str> = value.split(',').map(str::trim).collect();
    let path = format!("metadata.annotations[{key:?}]");
    for name in named.iter().filter(|name| !matches!(**name, "." | "*" | "~")) {
        errors.check(&path, rules::label(name));
    }
    if named.len() > 1 && named.iter().any(|name| matches!(*name, "*" | "~")) {
        let hint = "* means all namespaces and ~ means none; neither can be combined with other values";
        errors.add(path, format!("{value:?} combines * or ~ with other values"), hint);
    }
}

fn check_external_name(spec: &ServiceSpec, errors: &mut FieldErrors) {
    match spec.external_name.as_deref() {
        None | Some("") => errors.add(
            "spec.externalName",
            "is required when the type is ExternalName",
            "add the external host name, such as db.example.com",
        ),
        Some(name) => errors.check("spec.externalName", rules::subdomain(name.trim_end_matches('.'))),
    }
    if spec.cluster_ip.as_deref().is_some_and(|ip| !ip.is_empty()) {
        errors.add("spec.clusterIP", "must not be set when the type is ExternalName", "remove it, or change spec.type");
    }
}

fn check_addresses(spec: &ServiceSpec, errors: &mut FieldErrors) {
    let main = spec.cluster_ip.as_deref().unwrap_or_default();
    if !matches!(main, "" | "None") {
        errors.check("spec.clusterIP", rules::ip(main));
    }
    let all = spec.cluster_ips.as_deref().unwrap_or_default();
    if all.len() > 2 {
        errors.add(
            "spec.clusterIPs",
            "at most two addresses are allowed, one of each family",
            "keep one IPv4 address and one IPv6 address",
        );
    }
    for (index, address) in all.iter().enumerate() {
        if address != "None" {
            errors.check(format!("spec.clusterIPs[{index}]"), rules::ip(address));
        }
    }
    if let Some(first) = all.first()
        && !main.is_empty()
        && first != main
    {
        errors.add(
            "spec.clusterIPs[0]",
            format!("{first:?} must equal spec.clusterIP {main:?}"),
            "use the same address in both fields, or omit one of them",
        );
    }
    let parsed: Vec<_> = all.iter().filter_map(|address| rules::ip(address).ok()).collect();
    if let [first, second] = parsed.as_slice()
        && rules::family(first) == rules::family(second)
    {
        errors.add(
            "spec.clusterIPs[1]",
            "must be of a different IP family than the first address",
            "keep one address of each family",
        );
    }
    for (index, address) in spec.external_ips.iter().flatten().enumerate() {
        errors.check(format!("spec.externalIPs[{index}]"), rules::ip(address));
    }
    for (index, family) in spec.ip_families.iter().flatten().enumerate() {
        errors.check(format!("spec.ipFamilies[{index}]"), rules::one_of(family, &["IPv4", "IPv6"]));
    }
}

fn check_words(spec: &ServiceSpec, errors: &mut FieldErrors) {
    errors.check_some("spec.sessionAffinity", &spec.session_affinity, session_affinity);
    errors.check_some("spec.internalTrafficPolicy", &spec.internal_traffic_policy, traffic_policy);
    errors.check_some("spec.externalTrafficPolicy", &spec.external_traffic_policy, traffic_policy);
    let family_policy = |word: &str| rules::one_of(word, &["SingleStack", "PreferDualStack", "RequireDualStack"]);
    errors.check_some("spec.ipFamilyPolicy", &spec.ip_family_policy, family_policy);
    errors.check_some("spec.trafficDistribution", &spec.traffic_distribution, traffic_distribution);
}

pub(super) fn session_affinity(word: &str) -> ValidationResult {
    rules::one_of(word, &["None", "ClientIP"])
}

pub(super) fn traffic_policy(word: &str) -> ValidationResult {
    rules::one_of(word, &["Cluster", "Local"])
}

pub(super) fn traffic_distribution(word: &str) -> ValidationResult {
    rules::one_of(word, &["PreferClose", "PreferSameZone", "PreferSameNode"])
}

fn check_ports(spec: &ServiceSpec, kind: &str, errors: &mut FieldErrors) {
    let ports = spec.ports.as_deref().unwrap_or_default();
    if ports.is_empty() && spec.cluster_ip.as_deref() != Some("None") {
        errors.add(
            "spec.ports",
            "at least one port is required",
            "add a port; only a headless Service may have no ports",
        );
    }
    let mut names = BTreeSet::new();
    let mut numbers = BTreeSet::new();
    for (index, port) in ports.iter().enumerate() {
        let path = format!("spec.ports[{index}]");
        check_port(port, &path, errors);
        errors.check(format!("{path}.name"), distinct_name(port.name.as_deref(), ports.len(), &mut names));
        let protocol = port.protocol.as_deref().unwrap_or("TCP");
        errors.check(format!("{path}.port"), distinct_number(port.port, protocol, &mut numbers));
        if port.node_port.is_some_and(|number| number != 0) && kind == "ClusterIP" {
            errors.add(
                format!("{path}.nodePort"),
                "must not be set when the type is ClusterIP",
                "set spec.type to NodePort, or did you mean targetPort?",
            );
        }
    }
}

fn check_port(port: &ServicePort, path: &str, errors: &mut FieldErrors) {
    errors.check(format!("{path}.port"), rules::port(port.port));
    if let Some(name) = port.name.as_deref().filter(|name| !name.is_empty()) {
        errors.check(format!("{path}.name"), rules::label(name));
    }
    errors.check_some(&format!("{path}.protocol"), &port.protocol, rules::protocol);
    errors.check_some(&format!("{path}.appProtocol"), &port.app_protocol, rules::qualified_name);
    match &port.target_port {
        Some(IntOrString::Int(number)) => errors.check(format!("{path}.targetPort"), rules::port(*number)),
        Some(IntOrString::String(name)) => errors.check(format!("{path}.targetPort"), rules::port_name(name)),
        None => {}
    }
    if let Some(number) = port.node_port.filter(|number| *number != 0) {
        errors.check(format!("{path}.nodePort"), rules::port(number));
    }
}

/// The name of one of `ports` ports. Only a single port may have no name.
pub(super) fn distinct_name<'a>(name: Option<&'a str>, ports: usize, seen: &mut BTreeSet<&'a str>) -> ValidationResult {
    let hint = "give each port a name, such as http";
    match name {
        None | Some("") => rules::ensure(ports == 1, "is required when there is more than one port", hint),
        Some(name) => rules::unique(name, seen),
    }
}

/// Ports may share a number only if their protocols differ.
pub(super) fn distinct_number<'a>(
    port: i32,
    protocol: &'a str,
    seen: &mut BTreeSet<(&'a str, i32)>,
) -> ValidationResult {
    let hint = "give each port a unique number, or remove the duplicate";
    rules::ensure(seen.insert((protocol, port)), format!("{port}/{protocol} is used twice"), hint)
}
