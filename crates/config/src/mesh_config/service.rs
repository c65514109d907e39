//! The `service`, `port` and `timeout` of an extension provider.

use std::time::Duration;

use federation_crds::Parsed;
use mesh::model::{Host, Namespace, ProviderAddress};

use super::field_reader::{InvalidField, Number};
use super::location::ROOT_NAMESPACE;

/// The hint for `service`.
const SERVICE: &str = "use <service>.<namespace>.svc.cluster.local, or <namespace>/<host>";

pub(super) fn destination(service: &str, port: Number) -> Result<ProviderAddress, InvalidField> {
    let port = u16::try_from(port.0).ok().filter(|port| *port != 0);
    let port = port.ok_or_else(|| ("port", "is not a valid port".to_owned(), "use a number from 1 to 65535"))?;
    Ok(ProviderAddress { service: service.to_owned(), ..ProviderAddress::new(host(service)?, port) })
}

/// Checks `[namespace/]host`. What it refers to depends on the cluster's objects: see `resolve::calls`.
fn host(service: &str) -> Result<Host, InvalidField> {
    let name = service.rsplit_once('/').map_or(service, |(_, name)| name);
    let namespace = service.rsplit_once('/').map_or(ROOT_NAMESPACE, |(namespace, _)| namespace);
    let namespace = Namespace::new(namespace).map_err(|error| ("service", error.to_string(), SERVICE))?;
    match Host::parse(name, &namespace) {
        Host::Address(_) | Host::Invalid(_) | Host::Unresolved(_) | Host::Pod { .. } => {
            Err(("service", format!("invalid service {service:?}"), SERVICE))
        }
        host => Ok(host),
    }
}

pub(super) fn timeout(field: &Option<Parsed<Duration>>) -> Result<Option<Duration>, InvalidField> {
    field.as_ref().map(Parsed::read).transpose().map_err(|why| ("timeout", why, "use a number with a unit"))
}
