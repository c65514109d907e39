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

/// Bytes of the largest frame between proxies. With its TLS records it fits into one buffer of the kernel (GSO), which
/// holds 64 KiB with the headers; 64 KiB would take a second, tiny one through the whole stack.
pub const LOCAL_FRAME: u32 = 62 * 1024;
