//! A wide area network between two network namespaces, in one process: what Linux' `netem` and a middlebox would do, for
//! kernels without `sch_netem`.
//!
//! Each side has a TUN device. A packet that is routed into one is delayed, lost, reordered, duplicated, queued at a rate,
//! measured against an MTU, filtered or translated as the [`Conditions`] of its direction say, and comes out of the other.
//!
//! What it is not: a model of a radio or of competing traffic. Nothing is emulated that is not set.
//!
//! Invariants:
//!
//! * [`Link`] is pure: time is an argument, randomness comes from a seed, and the same packets at the same times have
//!   the same outcome.
//! * Counters add up, at any time and in each direction: received + duplicated = delivered + dropped + queued.
//! * Memory is bounded: the queue by its setting, the packets in flight by [`BACKLOG_MAX`], translations by
//!   [`MAPPINGS_MAX`].
//! * A change is applied as a whole, between two packets, or rejected with every problem named.
//!
//! Start reading at [`Conditions`], then [`Link`]; the shell around it is [`Emulator`].

mod checksum;
mod control;
mod counters;
mod device;
mod direction;
mod emulator;
mod fragment;
mod icmp;
mod lateness;
mod link;
mod namespace;
mod nat;
mod packet;
mod priority;
mod random;
mod spec;

pub use control::{ControlError, ControlResponse, Request, send_request, serve};
pub use counters::{Counters, DropReason, Tally};
pub use device::{DeviceError, DeviceSpec};
pub use direction::BACKLOG_MAX;
pub use emulator::{Emulator, EmulatorError, Handle, StartError};
pub use lateness::Lateness;
pub use link::{Link, Status};
pub use namespace::{Namespace, NamespaceError};
pub use nat::{MAPPINGS_MAX, Rebind, RebindError};
pub use spec::{
    BurstLoss, Conditions, Delay, LinkSpec, NatSpec, Percent, Problem, Problems, Rate, SETTINGS, Setting, Side, Size,
    WanSpec, parse_change,
};
