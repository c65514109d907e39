//! What follows a failed attempt: who caused it ([`blame`]), and whether the request is sent again ([`decision`]).

pub(super) mod blame;
pub(super) mod decision;
pub(super) mod failure;
pub(super) mod pod_client;
pub(super) mod postgres;
pub(super) mod stale_target;
pub(super) mod upstream_wait;
