//! The ports that a gateway has bound, or failed to bind.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use proxy::io::listen::Lifecycle;
use telemetry::ReadyBlock;

/// The listeners of the process.
pub(super) type Listeners = BTreeMap<Key, State>;

/// What tells listeners apart.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    /// The address to bind.
    pub(super) address: SocketAddr,
    /// The port that Gateways name.
    pub(super) port: u16,
    pub(super) udp: bool,
}

/// One listener.
pub(super) enum State {
    /// The listener is accepting connections.
    Open {
        /// The bound address; port 0 of the configuration becomes a free port.
        address: SocketAddr,
        /// Ends with the listener.
        life: Lifecycle,
    },
    /// It cannot be bound; tried again and again.
    Failed {
        /// Why the port could not be bound.
        error: String,
        /// Blocks readiness until it is bound, if the gateway is of no use without it.
        _unready: Option<ReadyBlock>,
    },
}
