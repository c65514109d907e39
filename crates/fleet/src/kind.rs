//! The ground `kind`: each cluster of a fleet is a Kubernetes cluster, and each workload a Deployment.
//!
//! Everything is done with the commands that an operator would type: `kind`, `kubectl`, `docker` and `hubctl`. The names of
//! the plan's processes stand for containers; its addresses are not used. The hub runs on the first cluster.
//!
//! **Invariant:** only clusters named `isthmus-<fleet>-<cluster>` are created or deleted, and only the fleet's own
//! kubeconfig is written.

mod cluster;
mod containers;
mod install;
mod network;
mod objects;
mod options;
mod pod;
mod tool;

pub use cluster::KindCluster;
pub use containers::{signal, status, until_ready};
pub(crate) use install::up;
pub use install::{base_image, create_cluster, deploy, join};
pub use network::isolate;
pub(crate) use network::wan_end_args;
pub(crate) use options::check_file;
pub use options::{ENV_NODE_IMAGE, IpFamily, KindOptions};
pub use pod::{ExplicitProxy, exec_command, logs_command};
pub use tool::run;
