//! The pure core of Isthmus: the model of the mesh, and every decision about a request.
//!
//! What it is: [`model`] is the neutral model ([`model::View`] and its parts), [`request`] has one
//! function per decision about a request, and [`transport`] what gateways decide about the paths between clusters. Each
//! decision is a value with its reasons. The proxy, the access log, `hubctl explain` and the tests read that value.
//!
//! What it is not: there is no clock, no randomness, no runtime and no socket here; they are arguments.
//!
//! **Invariant:** equal arguments give equal decisions.
//!
//! **Invariant:** `request` and `transport` use `model` and [`timers`], which use neither.
//!
//! Start reading at [`model::View`], then [`request::route`].

mod collect;
pub mod model;
pub mod request;
pub mod timers;
pub mod transport;

pub use collect::CollectTree;

/// The previous release: the oldest version whose processes can run beside this one.
pub const VERSION_MIN: &str = "0.6.0";

#[cfg(test)]
mod fixture;
