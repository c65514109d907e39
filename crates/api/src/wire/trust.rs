//! Ports, groups and routes of signed exports and discovery; revocations and federated bundles.

use mesh::model::{ExportedRoute, FederatedBundle, Group, GroupKey, Revocations, ServicePort, Split};

use super::{WireError, parse, parse_all, port_number, protocol};
use crate::{discovery, trust};

impl TryFrom<&trust::Port> for ServicePort {
    type Error = WireError;
    fn try_from(port: &trust::Port) -> Result<Self, WireError> {
        let number = port_number("number", port.number)?;
        Ok(Self { name: port.name.clone(), number, protocol: protocol(&port.protocol)? })
    }
}

impl From<&ServicePort> for trust::Port {
    fn from(port: &ServicePort) -> Self {
        Self { name: port.name.clone(), number: port.number.into(), protocol: port.protocol.as_str().into() }
    }
}

impl TryFrom<&trust::Group> for Group {
    type Error = WireError;
    fn try_from(group: &trust::Group) -> Result<Self, WireError> {
        let key = GroupKey {
            service_account: group.service_account.clone(),
            labels: group.labels.clone(),
            locality: group.locality.clone(),
            excluded_labels: group.excluded_labels.clone(),
        };
        Ok(Self {
            key: key.into(),
            meshed: group.meshed,
            healthy: group.healthy,
            hashed_pods: group.hashed_pods.clone(),
        })
    }
}

impl From<&Group> for trust::Group {
    fn from(group: &Group) -> Self {
        let GroupKey { service_account, labels, locality, excluded_labels } = GroupKey::clone(&group.key);
        Self {
            service_account,
            labels,
            locality,
            excluded_labels,
            meshed: group.meshed,
            healthy: group.healthy,
            hashed_pods: group.hashed_pods.clone(),
        }
    }
}

impl From<&trust::ExportedRoute> for ExportedRoute {
    fn from(route: &trust::ExportedRoute) -> Self {
        let split = |trust::Split { name, weight, labels, is_remainder }| Split { name, weight, labels, is_remainder };
        Self {
            ports: route.ports.iter().filter_map(|port| u16::try_from(*port).ok()).collect(),
            rule: route.rule.clone(),
            splits: route.splits.iter().cloned().map(split).collect(),
            hash_key: serde_json::from_str(&route.hash_key).ok(),
        }
    }
}

impl From<&ExportedRoute> for trust::ExportedRoute {
    fn from(route: &ExportedRoute) -> Self {
        let split = |Split { name, weight, labels, is_remainder }| trust::Split { name, weight, labels, is_remainder };
        Self {
            ports: route.ports.iter().copied().map(u32::from).collect(),
            rule: route.rule.clone(),
            splits: route.splits.iter().cloned().map(split).collect(),
            hash_key: route.hash_key.as_ref().and_then(|key| serde_json::to_string(key).ok()).unwrap_or_default(),
        }
    }
}

impl TryFrom<&discovery::Revocations> for Revocations {
    type Error = WireError;
    fn try_from(revoked: &discovery::Revocations) -> Result<Self, WireError> {
        Ok(Self {
            ids: parse_all("ids", &revoked.ids)?.into_iter().collect(),
            trust_domains: parse_all("trust_domains", &revoked.trust_domains)?.into_iter().collect(),
        })
    }
}

impl From<&Revocations> for discovery::Revocations {
    fn from(revoked: &Revocations) -> Self {
        Self {
            ids: revoked.ids.iter().map(ToString::to_string).collect(),
            trust_domains: revoked.trust_domains.iter().map(ToString::to_string).collect(),
        }
    }
}

impl TryFrom<&discovery::FederatedBundle> for FederatedBundle {
    type Error = WireError;
    fn try_from(bundle: &discovery::FederatedBundle) -> Result<Self, WireError> {
        Ok(Self { trust_domain: parse("trust_domain", &bundle.trust_domain)?, roots: bundle.roots.clone() })
    }
}

impl From<&FederatedBundle> for discovery::FederatedBundle {
    fn from(bundle: &FederatedBundle) -> Self {
        Self { trust_domain: bundle.trust_domain.to_string(), roots: bundle.roots.clone() }
    }
}
