//! The metrics and the access log of an east-west gateway.

pub(crate) mod flow_bytes;
pub(crate) mod flow_record;
mod flow_series;
pub(crate) mod lane_meter;
pub(crate) mod metrics;
pub(crate) mod path_traffic;
pub(crate) mod wire_meter;
