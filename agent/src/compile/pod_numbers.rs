//! The virtual addresses of the cluster's own pods, which other clusters dial and clustered software passes on (ADR 50).

use config::LocalService;
use mesh::model::{EXPORTED_PODS_MAX, Endpoint, PodNumber, ServiceName};

use super::sources::Sources;

/// Whether a local pod has a global address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum GlobalAddress {
    /// The pod has the global address that is derived from this number.
    Assigned(PodNumber),
    /// The pod gets a global address with the next version of the export. Until then, its clusterset name must not
    /// resolve, or the pod would announce another address.
    Pending,
    /// The pod has no global address.
    None,
}

impl GlobalAddress {
    /// Determines whether an endpoint of the service `name` has a global address.
    pub(super) fn of(sources: &Sources, name: &ServiceName, service: &LocalService, endpoint: &Endpoint) -> Self {
        let is_wanted = service.export.as_ref().is_some_and(|export| export.has_global_addresses);
        if !is_wanted || !is_exported_pod(name, service, endpoint) {
            return Self::None;
        }

        let hostname = service.names.pods.get(&endpoint.name).and_then(|names| names.hostname.as_ref());
        let Some((hostname, range)) = hostname.zip(sources.pod_ranges.get(&sources.mesh.cluster)) else {
            return Self::None;
        };

        let positions = sources.global_positions.get(name);
        match positions.and_then(|positions| positions.get(hostname)) {
            Some(position) => range.number_at(*position).map_or(Self::None, Self::Assigned),
            None if positions.is_none_or(|positions| positions.len() < EXPORTED_PODS_MAX) => Self::Pending,
            None => Self::None,
        }
    }

    /// The number, if it is assigned.
    pub(super) fn number(self) -> Option<PodNumber> {
        match self {
            Self::Assigned(number) => Some(number),
            Self::Pending | Self::None => None,
        }
    }
}

/// Returns the number by which other clusters address a local pod: its global number, or else the number that importers
/// prefer for it.
pub(super) fn of_endpoint(
    sources: &Sources,
    name: &ServiceName,
    service: &LocalService,
    endpoint: &Endpoint,
) -> Option<PodNumber> {
    if !is_exported_pod(name, service, endpoint) {
        return None;
    }

    GlobalAddress::of(sources, name, service, endpoint).number().or_else(|| {
        let preferred = PodNumber::preferred(&sources.mesh.cluster, name, &endpoint.name);
        (!sources.pod_ranges.values().any(|range| preferred.range() == Some(*range))).then_some(preferred)
    })
}

fn is_exported_pod(name: &ServiceName, service: &LocalService, endpoint: &Endpoint) -> bool {
    service.headless && service.export.is_some() && endpoint.identity.is_some() && endpoint.belongs_to(name.namespace())
}
