//! The nodes of a hub as an operator changes them: who they are, and where their files and processes are.
//!
//! Start reading at [`membership`], which is pure, then [`places`] and [`platform`].

pub(crate) mod admin;
pub(crate) mod connection;
pub(crate) mod departure;
pub(crate) mod histories;
pub(crate) mod kubernetes;
#[cfg(fleets)]
pub(crate) mod local_fleet;
pub(crate) mod machines;
pub(crate) mod membership;
pub(crate) mod new_cluster;
pub(crate) mod node_config;
pub(crate) mod places;
pub(crate) mod platform;
pub(crate) mod replacement;
pub(crate) mod survey;
pub(crate) mod tolerance;
