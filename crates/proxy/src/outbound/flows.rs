//! TCP connections and UDP flows.

pub(super) mod connect;
pub(super) mod datagrams;
mod inspect;
mod probe;
pub(super) mod stream;
