//! QUIC and TCP connections between gateways, and their streams.
//!
//! [`quic`] and [`tcp`] establish a connection. Then one end becomes its [`opener`], which opens streams, and the other
//! its [`acceptor`]. Either end can take either role, whichever of them has dialled.

pub(crate) mod acceptor;
pub(crate) mod happy_eyeballs;
pub(crate) mod heartbeat;
pub(crate) mod opener;
pub(crate) mod quic;
pub(crate) mod settings;
pub(crate) mod stream;
pub(crate) mod tcp;
pub(crate) mod writes;
