//! What a proxy records of each request and connection: the access log, the metrics and spans.

pub mod access;
pub mod export;
pub mod live;
pub mod metrics;
pub mod redact;
pub mod trace;
