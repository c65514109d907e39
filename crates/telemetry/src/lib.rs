//! What all Isthmus processes share: logs, metrics, readiness, the admin listener, the access log, the two steps of a
//! shutdown, and the wait for a previous process that has not ended yet.
//!
//! The metrics of a component live with the component, which registers them in the [`Registry`] that it is given.
//!
//! Invariants:
//!
//! * Nothing here slows the data path: metrics are atomics, and the access log never waits for its reader (it counts what
//!   it drops).
//! * The admin listener is bounded in connections, header size and time, and only ever reads.
//! * Only its probes and metrics are public. [`DebugClients`] decides who gets any other route.
//! * Whatever changes a process or shows single requests is on the [`Control`] listener, on loopback.
//! * Logs go to stderr, data (the access log) to stdout.
//!
//! Start reading at [`Shutdown`], which a binary passes to everything it starts, then [`Admin`].

mod accept_errors;
mod access_log;
mod admin;
mod bind_retry;
mod cgroup;
mod control;
mod descriptors;
mod documents;
mod exit;
mod exposition;
mod listen;
mod log_file;
mod log_level;
mod logging;
mod memory;
mod process;
mod readiness;
mod registry;
mod scrape;
mod shed;
mod shutdown;
mod task;
mod ticks;
mod version;
mod workers;

pub use accept_errors::warn_accept_failed;
pub use access_log::{AccessLog, STDERR_PATH};
pub use admin::{Admin, AdminError, DebugClients, Query, STATUS_PORT};
pub use bind_retry::{BIND_RETRY_TIMEOUT, bind_with_retry};
pub use control::{CONTROL_PORT, Control, OpenTap};
pub use descriptors::raise_descriptor_limit;
pub use exit::exit_code;
pub use exposition::Format;
pub use listen::{bind_address, listen};
pub use logging::{LOG_VARIABLE, init_logging, with_causes};
pub use memory::{MEMORY_LIMIT_VARIABLE, MemoryLimit, return_free_memory};
pub use readiness::{Readiness, ReadyBlock};
pub use registry::{Registry, StreamedFamily};
pub use scrape::MetricsText;
pub use shed::record_shed_connection;
pub use shutdown::Shutdown;
pub use task::spawn;
pub use ticks::{next_tick, until};
pub use version::{IS_OPTIMISED_BUILD, PROXY_VERSION};
pub use workers::{WORKERS_VARIABLE, gateway_cpus, worker_threads};
