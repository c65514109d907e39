//! How a proxy shares scarce resources, and what it sheds when they run out.

pub(super) mod fair_share;
pub(super) mod source_connection_cap;
pub(super) mod udp_eviction;
