//! Congestion control for QUIC between data centres: it fills a link with random loss, and keeps queues short.
//!
//! What it is: [`WanCongestion`], a pure state machine in the manner of BBR that distinguishes random loss from loss by
//! congestion, and [`WanCongestionConfig`], which makes it a congestion controller of quinn. [`LossProbe`] lets any controller
//! send something regularly while nothing is acknowledged, so that a connection resumes soon after an outage.
//! [`OvertakingFilter`] turns reordering that quinn cannot bear into the loss of single packets.
//!
//! What it is not: a general replacement for the controllers of quinn. On a link that never loses packets `cubic` is a little
//! faster.
//!
//! ```
//! let mut transport = quinn_proto::TransportConfig::default();
//! transport.congestion_controller_factory(std::sync::Arc::new(wan_congestion::WanCongestionConfig));
//! ```
//!
//! **Invariant:** the state machine has no clock and no randomness of its own; tests run it against a simulated link.

mod congestion;
mod controller;
mod loss_probe;
mod overtaking;

pub use congestion::{CongestionSnapshot, PathMemory, WanCongestion, WeakPathMemory};
pub use controller::{WanCongestionConfig, join_path};
pub use loss_probe::{LOSS_PROBE_INTERVAL, LossProbe};
pub use overtaking::{OvertakingFilter, PACKET_THRESHOLD};
