//! Where HTTP, TLS and TCP rules send their traffic.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{HeaderOperations, OriginateTls, Rewrite};
use crate::model::{BackendScope, Host, ServiceName};

/// A destination and its weight.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WeightedDestination {
    /// Where this share of the requests goes.
    pub destination: Destination,
    /// Share of the sum of weights. A single destination may have 0, which means all.
    pub weight: u32,
    /// Header operations of this destination.
    #[serde(default, skip_serializing_if = "HeaderOperations::is_empty")]
    pub headers: HeaderOperations,
    /// Changes of path and authority for this destination. Each takes the place of the same change of the rule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rewrite: Option<Box<Rewrite>>,
}

/// A service, or a subset of one.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Destination {
    /// The service's host: [`Host::Cluster`], [`Host::Clusterset`] or [`Host::External`].
    pub host: Host,
    /// A subset of a DestinationRule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subset: Option<String>,
    /// The service port; `None` = the requested one, or the service's only port.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    /// TLS that a BackendTLSPolicy requires, whatever a DestinationRule says. Only endpoints of this cluster are used
    /// then. Only servers of the Gateway API have it, so no proxy that would ignore it gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<Arc<OriginateTls>>,
    /// What it may lead to. At a listener of the Gateway API, `None` means the default scope; elsewhere, anything.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<Arc<BackendScope>>,
}

impl Destination {
    /// A port of a host, without a subset.
    pub fn new(host: Host, port: Option<u16>) -> Self {
        Self { host, subset: None, port, tls: None, scope: None }
    }

    /// The Service, or the host of a ServiceEntry if the destination names its namespace.
    pub fn service_or_entry(&self) -> Option<&ServiceName> {
        self.host.service().or_else(|| self.scope.as_ref()?.entry.as_ref())
    }
}

impl WeightedDestination {
    /// Removes the destinations of weight 0, and returns them.
    pub fn take_unweighted(all: &mut Vec<Self>) -> Vec<Destination> {
        all.extract_if(.., |it| it.weight == 0).map(|it| it.destination).collect()
    }
}
