//! Which target gets a request: the load balancers, and what a proxy remembers of its upstreams.
//!
//! Start reading at [`pick`], and at [`condition`] for the verdicts that it reads.

pub(super) mod address_family;
pub(super) mod backend_address;
pub(super) mod cluster_reach;
pub(super) mod cluster_warmup;
pub(super) mod condition;
pub(super) mod hash;
pub(super) mod health;
pub(super) mod nearest;
pub(super) mod outlier;
pub(super) mod pick;
pub(super) mod pod_group;
pub(super) mod priority;
pub(super) mod session;
pub(super) mod weights;
