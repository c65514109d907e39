//! Moves: an inner connection continues on a flow through other gateways when one of its own drains (ADR 34).
//!
//! Both ends run TLS on a [`Movable`], which follows `mesh::transport::Migration`. The client (`pool::mover`) opens the next flow
//! and presents a [`Claim`]. The server finds the connection among its [`MovableConnections`].

mod claim;
mod movable;
mod old_flows;
mod server;

pub use claim::Claim;
pub(crate) use claim::{ENTER, MoveKey, Verdict};
pub use movable::Movable;
pub(crate) use movable::MoveHandle;
pub use server::MovableConnections;
pub(crate) use server::{Opening, SERVER_ALPN, read_opening};

#[cfg(test)]
mod tests;
