//! The agent in a Kubernetes cluster: it reads the API server, and keeps its own state there.

pub(crate) mod accepted;
mod certificate_checks;
mod cluster_domain;
mod gateway_api;
pub(crate) mod imports;
mod instance;
pub(crate) mod join;
pub(crate) mod lease;
pub(crate) mod probes;
mod properties;
pub(crate) mod proxy_config;
pub(crate) mod replica;
pub(crate) mod retries;
mod revoked;
pub(crate) mod start;
pub(crate) mod state;
pub(crate) mod status;
pub(crate) mod token_review;
pub(crate) mod trust;
pub(crate) mod watch;
pub(crate) mod webhook;

#[cfg(test)]
pub(crate) mod testing;
