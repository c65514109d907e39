//! The terms of the protocol: levels, roles, node ids and versions.

use std::fmt;
use std::str::FromStr;

use tonic::metadata::{MetadataMap, MetadataValue};

/// The prefix of every type URL; the message name follows.
pub const TYPE_URL_PREFIX: &str = "type.isthmus.dev/isthmus.discovery.v1.";

/// What this build understands of discovery. Both sides announce their level in [`LEVEL_HEADER`] when a stream opens.
///
/// Each side rejects a level below [`admin_api::agent::DISCOVERY_LEVEL_MIN`].
pub const LEVEL: u32 = 7;
/// The gRPC header with the [`LEVEL`] of client and server.
pub const LEVEL_HEADER: &str = "isthmus-discovery-level";

/// The level that the other side announced, or 0.
pub(crate) fn announced_level(headers: &MetadataMap) -> u32 {
    headers.get(LEVEL_HEADER).and_then(|level| level.to_str().ok()?.parse().ok()).unwrap_or(0)
}

/// Announces the level of this build.
pub(crate) fn announce_level(headers: &mut MetadataMap) {
    headers.insert(LEVEL_HEADER, LEVEL.into());
}

/// The gRPC header with the client's version. Proxies of 0.6 send none.
const VERSION_HEADER: &str = "isthmus-version";

/// The version that the client announced, as far as it is known.
pub(crate) fn announced_version(headers: &MetadataMap) -> String {
    headers.get(VERSION_HEADER).and_then(|version| version.to_str().ok()).unwrap_or("0.6").to_owned()
}

/// Announces the version of this build.
pub(crate) fn announce_version(headers: &mut MetadataMap) {
    headers.insert(VERSION_HEADER, MetadataValue::from_static(env!("CARGO_PKG_VERSION")));
}

/// The name of the one `Mesh` resource.
pub const MESH_NAME: &str = "mesh";
/// The name of the one `Revocations` resource.
pub const REVOCATIONS_NAME: &str = "revocations";
/// Subscribes to every resource of a type (xDS "wildcard").
pub const WILDCARD: &str = "*";
/// Resources that a rejection or a remark names.
pub(crate) const NAMED_MAX: usize = 10;

/// What a client of discovery is. It decides what the client subscribes to and what the server lets it see.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Role {
    /// The proxy of one workload: sees its own workload, and services on demand.
    Sidecar,
    /// An ingress or egress gateway: a workload like any other, which also gets the Secrets of the Gateways that it
    /// runs.
    Edge,
    /// An east-west gateway: sees every service that is exported or imported.
    Gateway,
    /// The DNS shim: sees host entries.
    Dns,
}

impl Role {
    /// Whether it runs as a workload of its own, and subscribes to services by name.
    pub fn is_workload(self) -> bool {
        matches!(self, Role::Sidecar | Role::Edge)
    }

    /// The account that a system component of this role has; `None` for what runs as a workload.
    pub fn system_account(self) -> Option<&'static str> {
        match self {
            Role::Sidecar | Role::Edge => None,
            Role::Gateway => Some("gateway"),
            Role::Dns => Some("dns"),
        }
    }

    /// The role's name in a node id.
    pub fn as_str(self) -> &'static str {
        match self {
            Role::Sidecar => "sidecar",
            Role::Edge => "edge",
            Role::Gateway => "gateway",
            Role::Dns => "dns",
        }
    }
}

/// Why a text is not a node id.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid node id {0:?}; hint: the format is <sidecar|edge|gateway|dns>~<namespace>/<workload>")]
pub struct NodeIdError(String);

/// A client's claimed identity, `<role>~<namespace>/<workload>`; checked against TLS.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct NodeId {
    /// The role that the client claims.
    pub role: Role,
    /// The workload, `<namespace>/<name>`, as in its bootstrap credential.
    pub workload: String,
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}~{}", self.role.as_str(), self.workload)
    }
}

impl FromStr for NodeId {
    type Err = NodeIdError;
    fn from_str(text: &str) -> Result<Self, NodeIdError> {
        let error = || NodeIdError(text.chars().take(200).collect());
        let (role, workload) = text.split_once('~').ok_or_else(error)?;
        let role = match role {
            "sidecar" => Role::Sidecar,
            "edge" => Role::Edge,
            "gateway" => Role::Gateway,
            "dns" => Role::Dns,
            _ => return Err(error()),
        };
        match workload.split_once('/') {
            Some((namespace, name)) if !namespace.is_empty() && !name.is_empty() => {
                Ok(Self { role, workload: workload.to_owned() })
            }
            _ => Err(error()),
        }
    }
}

/// The version of a resource: a hash of its bytes, so that equal resources are equal versions on every agent and after
/// every restart. FNV-1a, 128 bits: it distinguishes versions, it protects nothing.
pub fn version_of(bytes: &[u8]) -> String {
    format!("{:032x}", fnv1a(bytes))
}

/// FNV-1a, 128 bits.
pub(crate) fn fnv1a(bytes: &[u8]) -> u128 {
    const OFFSET: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
    const PRIME: u128 = 0x0000_0000_0100_0000_0000_0000_0000_013b;
    bytes.iter().fold(OFFSET, |hash, byte| (hash ^ u128::from(*byte)).wrapping_mul(PRIME))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_id_without_role_or_workload_is_refused() {
        let id: NodeId = "sidecar~default/web-1".parse().expect("valid");
        assert_eq!((id.role, id.workload.as_str()), (Role::Sidecar, "default/web-1"));
        assert_eq!(id.to_string(), "sidecar~default/web-1");
        for bad in ["", "sidecar", "router~a/b", "sidecar~", "sidecar~a", "dns~/x", "gateway~x/"] {
            assert!(bad.parse::<NodeId>().is_err(), "{bad} was accepted");
        }
    }

    #[test]
    fn versions_are_stable_across_builds() {
        assert_eq!(version_of(b""), "6c62272e07bb014262b821756295c58d");
        assert_eq!(version_of(b"a"), "d228cb696f1a8caf78912b704e4a8964");
        assert_ne!(version_of(b"ab"), version_of(b"ba"));
    }
}
