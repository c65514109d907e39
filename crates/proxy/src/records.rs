//! What a proxy records of each request and connection: the access log and the metrics.

pub mod access;
pub mod metrics;
