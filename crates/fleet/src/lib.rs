//! Fleets: a whole mesh — hub, clusters, gateways, sidecars and applications — on one machine, as ordinary processes or in
//! Kubernetes clusters ([`kind`]).
//!
//! What it is: the fleet file and its checks ([`file`]), a pure plan of processes and addresses ([`plan`]), the
//! supervision of real processes that survives crashes of the process that started them ([`process`], [`up`],
//! [`down`]), and tools: a client for every protocol ([`call`]), port forwarding ([`forward`]) and load from a workload
//! ([`load`]).
//!
//! What it is not: a security boundary. With `ground: loopback` every process runs as the same user, capture is
//! explicit (proxy variables), and any local user can connect to any listener. Identities and mTLS between the
//! components are real.
//!
//! **Invariant:** every process of a fleet has the fleet's instance id in its environment and, moments after its
//! start, a pid record with its kernel start time. Signals go only to processes that match one of the two.
//!
//! **Invariant:** one fleet, one directory, one claimed `127.<n>.0.0/16` block. [`down`] leaves none of the three behind.
//!
//! Start reading at [`file::FleetFile`], then [`plan::Plan`], then [`up::up`].

pub mod block;
pub mod config;
pub mod converge;
pub mod down;
pub mod enter;
pub mod executable;
pub mod file;
pub mod forward;
pub mod handle;
pub mod hub_nodes;
pub mod kind;
pub mod kube_proxy;
pub mod layout;
pub mod link;
pub mod load;
pub mod manifests;
pub mod netns_setup;
pub mod network;
pub mod network_mode;
pub mod plan;
pub mod process;
pub mod up;
pub mod wait;

mod restart;

pub use enter::NetworkNamespace;
pub use file::FleetFile;
pub use handle::Fleet;
pub use network_mode::NetworkMode;
pub use plan::Plan;
pub use probe::{call, dns, echo, http};
