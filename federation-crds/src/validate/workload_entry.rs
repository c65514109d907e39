//! WorkloadEntry, and the endpoints of a ServiceEntry.

use std::net::IpAddr;

use super::{rules, traffic};
use crate::error::FieldErrors;
use crate::istio::WorkloadEntry;
use crate::istio::workload_entry::WorkloadEntrySpec;

pub(super) fn check(object: &WorkloadEntry, errors: &mut FieldErrors) {
    check_endpoint("spec", &object.spec, &EndpointContext { ports: None, names: true }, errors);
}

/// The constraints on an endpoint in its context.
pub(super) struct EndpointContext<'a> {
    /// The allowed port names; `None` = any.
    pub(super) ports: Option<&'a [&'a str]>,
    /// Whether its address may be a host name.
    pub(super) names: bool,
}

pub(super) fn check_endpoint(
    path: &str,
    endpoint: &WorkloadEntrySpec,
    context: &EndpointContext<'_>,
    errors: &mut FieldErrors,
) {
    check_address(path, endpoint, context, errors);
    for (name, port) in &endpoint.ports {
        let path = format!("{path}.ports[{name:?}]");
        errors.check(&path, rules::label_of_any_case(name));
        errors.check(&path, rules::port(*port));
        if context.ports.is_some_and(|ports| !ports.contains(&name.as_str())) {
            let hint = format!("available ports: {}", context.ports.unwrap_or_default().join(", "));
            errors.add(path, format!("{name:?} is not a port of the ServiceEntry"), hint);
        }
    }
    traffic::labels(&format!("{path}.labels"), &endpoint.labels, errors);
    traffic::count(format!("{path}.weight"), endpoint.weight, errors);
    if !endpoint.service_account.is_empty() {
        errors.check(format!("{path}.serviceAccount"), rules::subdomain(&endpoint.service_account));
    }
}

fn check_address(path: &str, endpoint: &WorkloadEntrySpec, context: &EndpointContext<'_>, errors: &mut FieldErrors) {
    let address = &endpoint.address;
    let path_of = format!("{path}.address");
    if address.is_empty() {
        if endpoint.network.is_empty() {
            errors.add(
                path_of,
                "is required",
                "set the workload's address, or the network whose gateway leads to the workload",
            );
        }
        return;
    }
    if let Some(socket) = address.strip_prefix("unix://") {
        if !socket.starts_with('/') && !socket.starts_with('@') {
            errors.add(
                path_of,
                format!("{socket:?} must be an absolute path or begin with '@'"),
                "use unix:///<path>, or unix://@<name> for an abstract socket",
            );
        }
        if !endpoint.ports.is_empty() {
            errors.add(
                format!("{path}.ports"),
                "must not be set when the address is a Unix socket",
                "remove the ports: a Unix socket has none",
            );
        }
        return;
    }
    if address.parse::<IpAddr>().is_ok() {
        return;
    }
    if !context.names {
        let hint = "use resolution: DNS for host names";
        errors.add(path_of, format!("{address:?} must be an IP address"), hint);
    } else if traffic::fqdn(address).is_err() {
        errors.add(
            path_of,
            format!("{address:?} must be an IP address or a host name"),
            "use an address such as 10.0.0.1 or a name such as db.example.com, without a port",
        );
    }
}
