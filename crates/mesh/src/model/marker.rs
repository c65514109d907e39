//! Exports that are messages between clusters, and not services. No scope forbids them.

use super::names::{SYSTEM_NAMESPACE, ServiceName};

/// The name, in `isthmus-system`, of the export that makes an outbound-only cluster and its relays visible to each other.
pub const RELAY_REQUEST: &str = "relay-request";
/// How the names of the exports begin that acknowledge a CA rotation.
pub const ACKNOWLEDGEMENT: &str = "trust-ack-";

/// Whether the export `<namespace>/<name>` is such a message.
pub fn is_marker(export: &str) -> bool {
    export.split_once('/').is_some_and(|(namespace, name)| is_marker_in(namespace, name))
}

fn is_marker_in(namespace: &str, name: &str) -> bool {
    namespace == SYSTEM_NAMESPACE && (name == RELAY_REQUEST || name.starts_with(ACKNOWLEDGEMENT))
}

impl ServiceName {
    /// See [`is_marker`].
    pub fn is_marker(&self) -> bool {
        is_marker_in(self.namespace().as_str(), self.name())
    }
}
