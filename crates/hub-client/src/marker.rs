//! Exports that are messages between clusters, and not services. They need no support from the hub.

use mesh::model::SYSTEM_NAMESPACE;

use crate::ca_rotation::is_acknowledgement;

/// The name, in `isthmus-system`, of the export that makes an outbound-only cluster and its relays visible to each other.
pub const RELAY_REQUEST: &str = "relay-request";

/// Whether the export `<namespace>/<name>` is such a message.
pub fn is_marker(export: &str) -> bool {
    is_acknowledgement(export) || export.split_once('/') == Some((SYSTEM_NAMESPACE, RELAY_REQUEST))
}
