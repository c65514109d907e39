//! What most of the compiler needs to know of a service. It stays the same while pods come and go.

use std::net::IpAddr;

use mesh::model::{ServicePort, Visibility};

use super::local::LocalService;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ServiceOutline {
    pub(crate) global: bool,
    pub(crate) headless: bool,
    pub(crate) addresses: Vec<IpAddr>,
    pub(crate) ports: Vec<ServicePort>,
    pub(crate) visible_to: Visibility,
    pub(crate) external_name: Option<String>,
    pub(crate) nearest_first: bool,
    pub(crate) is_exported: bool,
    pub(crate) has_sidecars: bool,
}

impl ServiceOutline {
    pub(super) fn of(service: &LocalService) -> Self {
        Self {
            global: service.global,
            headless: service.headless,
            addresses: service.addresses.clone(),
            ports: service.ports.clone(),
            visible_to: service.visible_to.clone(),
            external_name: service.names.external_name.clone(),
            nearest_first: service.traffic_distribution.is_some(),
            is_exported: service.export.is_some(),
            has_sidecars: service.endpoints.iter().any(|it| it.identity.is_some()),
        }
    }
}
