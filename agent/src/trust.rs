//! The identities that the cluster issues, and the identities that it accepts.
//!
//! Issuing starts from `authority`, which holds the cluster's CA and the phase of its rotation:
//! * `rotation` is the only task that changes the authority. It waits for proxies, replicas and other clusters to
//!   acknowledge each phase.
//! * [`ca`] uses the current authority to issue SVIDs to workloads.
//! * `own_svid` uses the current authority to issue and renew the agent's own SVID.
//!
//! Accepting starts from the trust bundles of the mesh members ([`crate::imports`]). [`peer_trust`] holds what the
//! cluster's operators change about that trust, and two modules write it:
//! * `federation` adds the bundles of trust domains outside the mesh. It also serves the cluster's bundle to them.
//! * `revocations` adds the revocation list. It also applies the list to the agent's own listener.

pub mod ca;
pub mod peer_trust;

pub(crate) mod authority;
pub(crate) mod federation;
pub(crate) mod own_svid;
pub(crate) mod revocations;
pub(crate) mod rotation;
