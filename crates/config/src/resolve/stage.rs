//! What computations are about, and the order in which they run.

use federation_crds::ManifestKey;
use mesh::model::ServiceName;

/// Each stage reads the results of earlier ones. A wrong stage costs time, but does not change the result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    /// Which hosts, addresses and gateways exist.
    Names,
    /// Single objects, which enter themselves into tables.
    Objects,
    /// What several objects say about one host or namespace.
    Merges,
    /// The routes of the Gateway API, and the configuration that workloads share.
    Parts,
    /// The listeners of gateways.
    Listeners,
    /// The configuration of each service and workload.
    Results,
    /// Findings that depend on those.
    Reports,
    Analysis,
}

/// A part of the cluster that has computations of its own.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Subject {
    Object(ManifestKey),
    /// A local or imported service.
    Service(ServiceName),
    /// `<namespace>/<pod>`.
    Workload(String),
    /// The hosts that are not services. They share addresses and a budget.
    Entries,
    /// The listeners of all gateways. Their routes compete for hosts and room.
    Gateways,
    /// The settings of the whole cluster.
    Mesh,
}
