//! ClusterTrafficPolicy (`isthmus.dev`): distributes requests for a service between clusters. Istio has no such kind; its
//! `localityLbSetting` supports either weights or failover, and no settings for failback.

use std::time::Duration;

use mesh::model::ClusterMode;

use crate::message::message;
use crate::parsed::Parsed;

message! {
    /// The specification of a ClusterTrafficPolicy. The policy applies to clients in the cluster where it is created.
    /// It inherits the fields that it omits from the policy of its namespace or of the whole mesh, but never inherits a
    /// permission for clients without a sidecar.
    kube(
        group = "isthmus.dev",
        version = "v1alpha1",
        kind = "ClusterTrafficPolicy",
        shortname = "ctp",
        doc = "ClusterTrafficPolicy distributes the requests for services between clusters."
    )
    struct ClusterTrafficPolicySpec {
        /// Services in the policy's namespace. If omitted, the policy applies to all services in the namespace, or to the
        /// whole mesh if it is in the root namespace.
        services: Vec<String>,
        /// `local-first` (the default), `weighted` or `local-only`.
        mode: Option<Parsed<ClusterMode>>,
        /// Clusters to import from. Defaults to all clusters.
        import_from: Option<Vec<String>>,
        /// Clusters in order of preference. Clusters that are not listed form one last tier. An empty list
        /// replaces inherited tiers.
        tiers: Option<Vec<Tier>>,
        /// When requests spill over to other clusters.
        overflow: Option<Overflow>,
        /// When requests fail back to the local cluster.
        hysteresis: Option<Hysteresis>,
        /// Limits on the requests that are sent to other clusters.
        cap: Option<Cap>,
        /// With `allow`, this cluster's gateways accept connections to the services from clients without a sidecar, and
        /// forward them under the gateway's own identity. Defaults to `deny`.
        unmeshed_clients: Option<String>,
        /// The only clients without a sidecar that the gateways accept: namespaces such as `shop`, service accounts such as
        /// `billing/worker`, or `*` for every pod that a gateway can identify. Implies `unmeshedClients: allow`.
        unmeshed_clients_from: Option<Vec<String>>,
        /// DNS names that resolve to imported services in this cluster, such as the real name of a managed database. Only
        /// policies in the root namespace can set them.
        host_names: Vec<HostName>,
    }

    /// An additional DNS name of an imported service.
    struct HostName {
        /// The full name, such as `db.example.com`. Wildcards are not supported.
        required name: String,
        /// The service, as `<namespace>/<name>`.
        required service: String,
    }

    /// Clusters of equal preference.
    struct Tier {
        /// The clusters in the tier.
        required clusters: Vec<TierCluster>,
    }

    /// A cluster of a tier.
    struct TierCluster {
        /// Cluster name.
        required name: String,
        /// Relative weight within the tier. Set it for all clusters in the tier or for none. Without weights, traffic is
        /// distributed by the number of healthy endpoints.
        weight: Option<i64>,
    }

    /// When requests spill over to other clusters.
    struct Overflow {
        /// Percentage of healthy local endpoints (0 to 100) below which requests spill over proportionally. Defaults to 50.
        /// With 0, requests spill over only when no local endpoint is healthy.
        healthy_percent: Option<i64>,
        /// Whether HTTP and gRPC requests also spill over while ready pods are overloaded, slow or failing. Defaults to false.
        on_load: Option<bool>,
    }

    /// When requests fail back to the local cluster.
    struct Hysteresis {
        /// How long the local endpoints must be healthy before requests fail back, from `0s` to `1h`. Defaults to `5s`.
        return_after: Option<Parsed<Duration>>,
        /// Percentage of healthy local endpoints at which all requests fail back. Defaults to 80, and is never lower than
        /// `overflow.healthyPercent`.
        healthy_percent: Option<i64>,
    }

    /// Limits on the requests that are sent to other clusters.
    struct Cap {
        /// Maximum percentage of requests (0 to 100) that spill over while any local endpoint is healthy.
        max_share_percent: Option<i64>,
        /// Maximum number of concurrent requests and connections from each proxy to other clusters.
        max_requests: Option<i64>,
    }
}
