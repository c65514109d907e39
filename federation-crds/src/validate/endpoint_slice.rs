//! `discovery.k8s.io/v1 EndpointSlice`. Unlike Kubernetes this allows loopback addresses: if a whole mesh runs on one
//! machine, its workloads have addresses in 127/8.

use std::collections::BTreeSet;
use std::net::IpAddr;

use k8s_openapi::api::discovery::v1::{EndpointPort, EndpointSlice};

use super::{metadata, rules};
use crate::error::FieldErrors;

/// Limits of Kubernetes.
const ENDPOINTS_MAX: usize = 1000;
const ADDRESSES_MAX: usize = 100;
const PORTS_MAX: usize = 20_000;

pub(super) fn check(slice: &EndpointSlice, errors: &mut FieldErrors) {
    errors.check("addressType", rules::one_of(&slice.address_type, &["IPv4", "IPv6", "FQDN"]));
    let endpoints = slice.endpoints.as_deref().unwrap_or_default();
    if endpoints.len() > ENDPOINTS_MAX {
        errors.add(
            "endpoints",
            format!("at most {ENDPOINTS_MAX} are allowed in one slice"),
            "split them across slices with the same kubernetes.io/service-name label",
        );
    }
    for (index, endpoint) in endpoints.iter().enumerate() {
        let path = format!("endpoints[{index}]");
        if endpoint.addresses.is_empty() || endpoint.addresses.len() > ADDRESSES_MAX {
            errors.add(
                format!("{path}.addresses"),
                format!("must have 1 to {ADDRESSES_MAX} addresses"),
                "add one endpoint for each pod, with the pod's address",
            );
        }
        for (number, address) in endpoint.addresses.iter().enumerate() {
            let path = format!("{path}.addresses[{number}]");
            check_address(&slice.address_type, address, &path, errors);
        }
        errors.check_some(&format!("{path}.hostname"), &endpoint.hostname, rules::label);
        if let Some(topology) = &endpoint.deprecated_topology {
            metadata::check_labels(topology, &format!("{path}.deprecatedTopology"), errors);
        }
    }
    check_ports(slice.ports.as_deref().unwrap_or_default(), errors);
}

fn check_address(address_type: &str, address: &str, path: &str, errors: &mut FieldErrors) {
    match address_type {
        "FQDN" => errors.check(path, rules::subdomain(address)),
        "IPv4" | "IPv6" => match rules::ip(address) {
            Ok(parsed) if rules::family(&parsed) != address_type => {
                errors.add(
                    path,
                    format!("{address:?} must be an {address_type} address to match addressType"),
                    "move the address to a slice for its IP family, or change addressType",
                );
            }
            Ok(parsed) if !can_be_an_endpoint(&parsed) => {
                errors.add(path, format!("{address:?} is not allowed as an endpoint address"), "use the pod's address");
            }
            Ok(_) => {}
            Err(mistake) => errors.note(path, mistake),
        },
        // Reported at addressType.
        _ => {}
    }
}

fn can_be_an_endpoint(address: &IpAddr) -> bool {
    !address.is_unspecified() && !address.is_multicast()
}

fn check_ports(ports: &[EndpointPort], errors: &mut FieldErrors) {
    if ports.len() > PORTS_MAX {
        errors.add("ports", format!("at most {PORTS_MAX} are allowed"), "split them across slices");
    }
    let mut names = BTreeSet::new();
    for (index, port) in ports.iter().enumerate() {
        let path = format!("ports[{index}]");
        let name = port.name.as_deref().unwrap_or_default();
        if !names.insert(name) {
            errors.add(
                format!("{path}.name"),
                format!("the name {name:?} is used twice"),
                "give each port a unique name; one port may be unnamed",
            );
        }
        if !name.is_empty() {
            errors.check(format!("{path}.name"), rules::label(name));
        }
        if let Some(number) = port.port {
            errors.check(format!("{path}.port"), rules::port(number));
        }
        errors.check_some(&format!("{path}.protocol"), &port.protocol, rules::protocol);
        errors.check_some(&format!("{path}.appProtocol"), &port.app_protocol, rules::qualified_name);
    }
}
