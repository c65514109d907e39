//! ServiceExport and ServiceImport.

use std::collections::BTreeSet;

use super::metadata::{check_annotation_keys, check_labels};
use super::{rules, service};
use crate::error::FieldErrors;
use crate::mcs::{
    EXPORT_ROUTING_ANNOTATION, EXPORT_TO_ANNOTATION, EXTERNAL_ANNOTATION, ImportType, IpFamily,
    POD_ADDRESSES_ANNOTATION, ServiceExport, ServiceImport, ServiceImportSpec, UNMESHED_ACCOUNT_ANNOTATION,
    UNMESHED_ANNOTATION, UNMESHED_CLIENTS_ANNOTATION, allows_external, export_to,
};

pub(super) fn check_export(export: &ServiceExport, errors: &mut FieldErrors) {
    if let Some(clusters) = export_to(export) {
        let path = format!("metadata.annotations[{EXPORT_TO_ANNOTATION:?}]");
        let mut seen = BTreeSet::new();
        for cluster in &clusters {
            if let Err(wrong) = rules::label(cluster) {
                let hint =
                    "use comma-separated cluster names, or omit the annotation to export to every member cluster";
                errors.add(&path, wrong.message, hint);
            } else if !seen.insert(cluster) {
                errors.add(&path, format!("cluster {cluster} is listed twice"), "remove one of the two");
            }
        }
    }

    if let Some(value) = export.metadata.annotations.as_ref().and_then(|all| all.get(EXPORT_ROUTING_ANNOTATION)) {
        let path = format!("metadata.annotations[{EXPORT_ROUTING_ANNOTATION:?}]");
        errors.check(path, rules::one_of(value, &["true", "false"]));
    }
    if let Some(value) = export.metadata.annotations.as_ref().and_then(|all| all.get(POD_ADDRESSES_ANNOTATION)) {
        let path = format!("metadata.annotations[{POD_ADDRESSES_ANNOTATION:?}]");
        errors.check(path, rules::one_of(value, &["global", "local"]));
    }

    check_unmeshed(export, errors);
    check_external(export, errors);

    if let Some(spec) = &export.spec.spec {
        check_labels(&spec.exported_labels, "spec.exportedLabels", errors);
        check_annotation_keys(&spec.exported_annotations, "spec.exportedAnnotations", errors);
    }
}

fn check_unmeshed(export: &ServiceExport, errors: &mut FieldErrors) {
    let Some(annotations) = &export.metadata.annotations else { return };
    let (mode, account) = (annotations.get(UNMESHED_ANNOTATION), annotations.get(UNMESHED_ACCOUNT_ANNOTATION));
    if let Some(mode) = mode {
        let path = format!("metadata.annotations[{UNMESHED_ANNOTATION:?}]");
        errors.check(path, rules::one_of(mode, &["allow", "deny"]));
    }
    if let Some(clients) = annotations.get(UNMESHED_CLIENTS_ANNOTATION) {
        let path = format!("metadata.annotations[{UNMESHED_CLIENTS_ANNOTATION:?}]");
        errors.check(path, rules::one_of(clients, &["identify", "gateway"]));
    }
    if let Some(account) = account {
        let path = format!("metadata.annotations[{UNMESHED_ACCOUNT_ANNOTATION:?}]");
        errors.check(&path, rules::subdomain(account));
        if mode.is_none_or(|mode| mode != "allow") && !allows_external(export) {
            let hint = format!("add {UNMESHED_ANNOTATION}: allow, or remove the service account annotation");
            errors.add(path, "has no effect: gateways do not serve unmeshed pods", hint);
        }
    }
}

fn check_external(export: &ServiceExport, errors: &mut FieldErrors) {
    let Some(annotations) = &export.metadata.annotations else { return };
    let Some(mode) = annotations.get(EXTERNAL_ANNOTATION) else { return };
    let path = format!("metadata.annotations[{EXTERNAL_ANNOTATION:?}]");
    errors.check(&path, rules::one_of(mode, &["allow", "deny"]));

    if mode == "allow" && annotations.get(UNMESHED_ANNOTATION).is_some_and(|unmeshed| unmeshed == "deny") {
        let message = format!("contradicts {UNMESHED_ANNOTATION}: deny, because an external host has no sidecar");
        errors.add(path, message, "remove one of the two annotations");
    }
}

pub(super) fn check_import(import: &ServiceImport, errors: &mut FieldErrors) {
    let spec = &import.spec;
    check_ports(spec, errors);
    check_addresses(spec, errors);
    errors.check_some("spec.sessionAffinity", &spec.session_affinity, service::session_affinity);
    errors.check_some("spec.internalTrafficPolicy", &spec.internal_traffic_policy, service::traffic_policy);
    errors.check_some("spec.trafficDistribution", &spec.traffic_distribution, service::traffic_distribution);
    let client_ip = spec.session_affinity_config.as_ref().and_then(|config| config.client_ip.as_ref());
    if let Some(seconds) = client_ip.and_then(|config| config.timeout_seconds)
        && !(1..=86_400).contains(&seconds)
    {
        errors.add(
            "spec.sessionAffinityConfig.clientIP.timeoutSeconds",
            format!("{seconds} must be 1 to 86400"),
            "specify a number of seconds, up to one day; the default is 10800",
        );
    }
}

fn check_ports(spec: &ServiceImportSpec, errors: &mut FieldErrors) {
    let mut names = BTreeSet::new();
    let mut numbers = BTreeSet::new();
    for (index, port) in spec.ports.iter().enumerate() {
        let path = format!("spec.ports[{index}]");
        errors.check(format!("{path}.port"), rules::port(port.port));
        let name = port.name.as_deref().filter(|name| !name.is_empty());
        errors.check_some(&format!("{path}.name"), &name, rules::label);
        errors.check(format!("{path}.name"), service::distinct_name(name, spec.ports.len(), &mut names));
        let protocol = port.protocol.as_deref().unwrap_or("TCP");
        errors.check(format!("{path}.protocol"), rules::protocol(protocol));
        errors.check(format!("{path}.port"), service::distinct_number(port.port, protocol, &mut numbers));
        errors.check_some(&format!("{path}.appProtocol"), &port.app_protocol, rules::qualified_name);
    }
}

fn check_addresses(spec: &ServiceImportSpec, errors: &mut FieldErrors) {
    if spec.type_ == ImportType::Headless && !spec.ips.is_empty() {
        errors.add(
            "spec.ips",
            "must not be set when the type is Headless",
            "remove the addresses, or set type: ClusterSetIP",
        );
    }
    if let [first, second] = spec.ip_families.as_slice()
        && first == second
    {
        errors.add("spec.ipFamilies[1]", "must differ from the first entry", "list IPv4 and IPv6, or only one of them");
    }
    let mut families = Vec::new();
    for (index, address) in spec.ips.iter().enumerate() {
        let path = format!("spec.ips[{index}]");
        let family = match rules::ip(address) {
            Ok(parsed) if parsed.is_ipv4() => IpFamily::IPv4,
            Ok(_) => IpFamily::IPv6,
            Err(mistake) => {
                errors.note(path, mistake);
                continue;
            }
        };
        if families.contains(&family) {
            errors.add(
                &path,
                "must be of a different IP family than the first address",
                "keep one address of each family",
            );
        }
        families.push(family);
        if spec.ip_families.get(index).is_some_and(|wanted| *wanted != family) {
            errors.add(
                &path,
                format!("{address:?} must match the IP family in spec.ipFamilies[{index}]"),
                "list the addresses and ipFamilies in the same order",
            );
        }
    }
    if !spec.ip_families.is_empty() && spec.ips.len() > spec.ip_families.len() {
        errors.add(
            "spec.ipFamilies",
            "must list the IP family of every address in spec.ips",
            "list IPv4 or IPv6 for each address, in the same order",
        );
    }
}
