//! The token buckets of rate limits, in a proxy and in the agent that shares them between proxies (ADR 37).
//!
//! `mesh::request::applicable_rate_limits` says which limits count a request. A proxy passes them to its [`RateLimiter`],
//! which is the only part with a clock. For a shared limit it sends [`TokenRequest`]s, which the agent's [`SharedBuckets`]
//! answer with [`Grant`]s. The crate `discovery` carries both.
//!
//! Invariants:
//! * A request takes a token from all its limits or from none.
//! * While the agent answers in time, a proxy spends only what it was granted. A lost message loses tokens, and creates none.
//! * No request waits longer than the timeout of its limits.
//! * The keys of one namespace never evict those of a namespace that has fewer.

mod allowance;
mod bucket;
mod limiter;
mod messages;
mod proxy_buckets;
mod queue;
mod shared_buckets;
mod table;

pub use bucket::{BucketStatus, Rate};
pub use limiter::RateLimiter;
pub use messages::{BucketId, Grant, REQUESTS_PER_CALL, TokenRequest};
pub use proxy_buckets::Decision;
pub use shared_buckets::SharedBuckets;

#[cfg(test)]
mod simulation;
