//! TCP connections and UDP flows.

pub(super) mod connect;
pub(super) mod datagrams;
mod entry;
mod inspect;
mod postgres;
pub(super) mod stream;
pub(super) mod unmeshed;
mod unreachable;
