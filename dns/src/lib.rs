//! The DNS shim: answers the clusterset zone from discovery and forwards everything else.
//!
//! It is not a recursive resolver. [`mesh::request::resolve`] resolves names on the current view, so a change of the mesh
//! is in the next response; responses of upstreams are passed on unchanged and cached.
//!
//! Invariants:
//! * Nothing below `clusterset.local` is ever forwarded. Before the first view such names get SERVFAIL: clients would
//!   cache an NXDOMAIN that may be wrong.
//! * Over UDP a response that exceeds the client's payload size is replaced by an empty one with TC set.
//! * Slow upstreams hold at most [`MAX_FORWARDS`] queries in flight; responses from the zone never wait for them.
//! * Everything that clients can grow is bounded: the cache, pending queries, connections, pipelines.
//!
//! Start reading at [`Shim::handle`], then [`run()`].

mod admin;
mod config;
mod forward;
mod lost;
mod metrics;
mod pod_resolver;
mod reply;
mod run;
mod serve;
mod shim;

pub use config::{Config, Upstream};
pub use forward::{CacheConfig, ForwardError, Forwarder, MAX_FORWARDS};
pub use metrics::Metrics;
pub use run::{RunError, run};
pub use serve::{ConnectionCap, Transport, serve};
pub use shim::Shim;
