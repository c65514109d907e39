//! Policies for outbound traffic: the hosts that a workload may reach.

use serde::{Deserialize, Serialize};

use super::{Destination, HostPattern, ObjectRef};
use crate::model::Namespace;

/// What a workload may reach: `Sidecar.spec.egress` and `outboundTrafficPolicy`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct OutboundPolicy {
    /// The Sidecar that configures it; `None` = the default or MeshConfig.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<ObjectRef>,
    /// Hosts that can be reached; `None` = every one that is visible.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hosts: Option<Vec<EgressHost>>,
    /// How to handle hosts that the mesh does not know, or that are not in [`Self::hosts`].
    #[serde(default)]
    pub unknown: UnknownHosts,
}

/// `<namespace>/<host>` of a Sidecar.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EgressHost {
    /// `None` = every namespace (`*`); `.` is resolved by the compiler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<Namespace>,
    /// The host, or a wildcard.
    pub host: HostPattern,
    /// Only this port; `None` = every one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    /// Hosts that it does not include (`~<namespace>/<host>`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<EgressHost>,
}

/// `outboundTrafficPolicy.mode`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UnknownHosts {
    /// ALLOW_ANY: dial the host that the client requested.
    #[default]
    Allow,
    /// REGISTRY_ONLY: reject unknown destinations.
    Refuse,
    /// `egressProxy`: send it to this destination.
    Through(Destination),
}
