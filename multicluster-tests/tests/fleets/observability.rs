//! What the mesh reports about itself: metrics, access logs, traces and live traffic.

mod console;
mod culprits;
mod labels;
mod live;
mod summaries;
mod telemetry;
mod tracing;
