//! Lanes: a busy flow moves one hop to a TCP connection of its own, which carries only its inner TLS (ADR 30).
//!
//! The side that accepts a flow makes an offer ([`LaneOffers`]). The other side connects ([`connect`]) when the flow becomes
//! busy. Both wrap the flow's stream in [`Laned`], which follows `mesh::transport::LaneSwitch`.
//!
//! **Invariant:** the stream stays open. When it fails, for example because its peer was revoked, the flow ends.

mod laned;
mod negotiation;
mod offers;
mod phase;
mod socket;

pub use laned::{LaneObserver, LaneStream, Laned};
pub use negotiation::DialLane;
pub use offers::{LaneOffer, LaneOffers};
pub use socket::{Lane, LaneToken, connect};
