//! Who gets what is scarce in a proxy, and what is shed when it runs out.

pub(super) mod fair_share;
pub(super) mod source_connection_cap;
pub(super) mod udp_eviction;
