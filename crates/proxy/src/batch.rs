//! Fewer system calls on connections that many requests share: [`Corked`] above TLS, [`ReadAhead`] below it.
//!
//! Neither holds a buffer while its connection is quiet.

mod corked;
mod read_ahead;
mod spare_buffers;

pub(crate) use corked::Corked;
pub use read_ahead::ReadAhead;
