//! When requests leave their cluster: because too few of its pods are healthy ([`local_share`]), or because a pod has
//! declined them ([`server_load`] at the server, [`detour`] and [`account`] at the client). [`distance_account`] says when
//! they spill over from the nearest clusters to farther ones.

pub(super) mod account;
pub(super) mod detour;
pub(super) mod distance_account;
pub(super) mod local_share;
pub(super) mod server_load;
pub(super) mod sick_cluster;

#[cfg(test)]
mod simulation;
