//! One node's part in Raft, without sockets, files or TLS: the simulation runs exactly this.
//!
//! openraft replicates the log and counts votes. What its version 0.9 lacks is added around it:
//!
//! * `elections`: when to stand, after a pre-vote, so that a node that was away disturbs nobody;
//! * `quorum`: noticing that it is lost, and giving up the leadership;
//! * `admission`: a node without data takes part only if its id never did before;
//! * `proposer`: group commit.
//!
//! Start reading at `requests.rs`, then `leader.rs` and `start.rs`.

mod admission;
mod advertising;
mod elections;
mod feature_level;
mod formation;
mod handle;
mod inbound;
mod leader;
mod leadership;
mod leases;
mod members;
mod proposer;
mod quorum;
mod reachable;
mod read_index;
mod requests;
mod solitude;
mod start;

pub(crate) use admission::had_leader;
pub(crate) use handle::{Consensus, Settings};
pub(crate) use members::MemberChange;
pub(crate) use proposer::HUB_ACTOR;
pub(crate) use reachable::UnansweredProbes;
