//! Which target gets an attempt, and the state that the choice depends on.

pub(super) mod attempt;
pub(super) mod destinations;
pub(super) mod dns_cache;
mod hostnames;
pub(super) mod judge;
pub(super) mod outcome;
pub(super) mod servers;
pub(super) mod spillover;
