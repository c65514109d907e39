//! Live traffic: what proxies count and agents keep, the summaries that `hubctl` and the console show, and the requests
//! to a process's control listener (ADR 22).

mod control;
mod counts;
mod edge;
mod outcomes;
mod summary;
mod tap;

pub use control::{ControlAddress, GetControl, INSTANCE_HEADER, LOG_LEVEL_PATH, LogLevel, LogLevelChange, TAP_PATH};
pub use counts::{Counts, LATENCY_BUCKETS, Latency};
pub use edge::{
    AgentHistory, AgentTraffic, EdgeCounts, EdgeKey, GetHistory, GetTraffic, HISTORY_SECONDS, OTHER, Observer, Peer,
    Protocol, REPORT_SECONDS, STEP_SECONDS, StepCounts,
};
pub use outcomes::{OUTCOMES_MAX, Outcome, Outcomes};
pub use summary::{
    Edge, History, Link, LinkService, LinkState, LinkTransport, Links, Path, Point, Problem, Rates, Splicing, Traffic,
    WorkloadTraffic,
};
pub use tap::{
    Reporter, StatusFilter, TAP_RATE_MAX, TAP_SECONDS_MAX, TapEvent, TapFilter, TapItem, TapOptions, TapRequest,
};
