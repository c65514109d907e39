//! What a pool needs to know about a connection.

use std::time::Instant;

use crate::http2::Pings;

/// A connection for several requests or flows at once.
pub trait Pooled: Send + Sync + 'static {
    /// Whether it accepts new requests.
    fn is_usable(&self) -> bool;

    /// Whether it gets no requests for the moment, because it is in doubt and a new connection would not be.
    fn is_set_aside(&self) -> bool {
        false
    }

    /// Whether its peer allows one more request at once, beside `leased` ones.
    fn has_room(&self, _leased: usize) -> bool {
        true
    }

    /// The pod at its other end, where the connections of one destination lead to several.
    fn pod(&self) -> &str {
        ""
    }

    /// Whether it is lightly loaded, so that a short request does not wait behind a long one.
    fn is_light(&self) -> bool {
        true
    }

    /// Returns when a stream of the connection last carried bulk data, which is more than a small message.
    fn carried_bulk_at(&self) -> Option<Instant> {
        None
    }

    /// Returns the time until which the gateway allows new requests on the connection, if there is a limit.
    fn usable_until(&self) -> Option<Instant> {
        None
    }

    /// Changes how its peer is pinged.
    fn set_pings(&self, _pings: Option<Pings>) {}
}
