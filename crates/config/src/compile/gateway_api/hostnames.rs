//! Backends outside the cluster, written as in Istio: `kind: Hostname` names the host of a ServiceEntry.

use std::sync::Arc;

use mesh::model::{HostPattern, Namespace, Resolution, Service, ServiceEntryConfig, ServiceName};

use super::problem::Problem;
use crate::compile::compiled::REGISTRY;
use crate::resolve::store::Store;

pub(super) const GROUP: &str = "networking.istio.io";
pub(super) const KIND: &str = "Hostname";

/// The host as the first of `namespaces` defines it that does. Any namespace can define any host, so no other one counts.
pub(super) fn find(
    store: &Store,
    host: &HostPattern,
    namespaces: &[&str],
    path: &str,
) -> Result<(Arc<Service>, ServiceEntryConfig), Problem> {
    let defined = |namespace: &&str| {
        let service =
            REGISTRY.get(&store.graph, &ServiceName::of_service_entry(Namespace::new(*namespace).ok()?, host))?;
        let entry = service.config.entry.clone()?;
        Some((service, entry))
    };
    let (service, entry) = namespaces.iter().find_map(defined).ok_or_else(|| {
        let message = format!("no ServiceEntry in {} has the host {host}", namespaces.join(" or "));
        let hint =
            "create one with this exact host; for that of another namespace, set namespace and add a ReferenceGrant";
        Problem::new("BackendNotFound", path, message, hint)
    })?;
    if host.is_wildcard() || entry.resolution == Resolution::None {
        let message = format!("with {}, the client would choose the server", entry.origin);
        return Err(Problem::unsupported(
            path,
            message,
            "use a host without a wildcard, and resolution: DNS or STATIC",
        ));
    }
    Ok((service, entry))
}
