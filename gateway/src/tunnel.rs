//! QUIC and TCP connections between gateways, and their streams.

pub(crate) mod happy_eyeballs;
pub(crate) mod quic;
pub(crate) mod settings;
pub(crate) mod stream;
pub(crate) mod tcp;
