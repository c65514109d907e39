//! Byte streams: listening, detecting a protocol, relaying, and the threads that do it.

pub(crate) mod abort;
pub mod batch;
pub mod copy;
pub(crate) mod delegate;
pub mod detect;
pub mod listen;
pub mod proxy_protocol;
pub mod socket;
pub mod stream;
pub mod when_woken;
pub mod workers;
