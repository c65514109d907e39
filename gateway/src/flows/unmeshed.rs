//! Workloads without sidecars, for which the gateway runs the engines of a sidecar.

pub(crate) mod clients;
pub(crate) mod explain;
mod foreign_addresses;
pub(crate) mod host_probes;
pub(crate) mod identify;
pub(crate) mod servers;
