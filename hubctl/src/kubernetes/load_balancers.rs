//! Who provides the load balancers of a cluster.

/// The controller that implements Services of the type LoadBalancer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LoadBalancers {
    /// The legacy controller of AWS, which gives a Service with UDP and TCP no address.
    AwsLegacy,
    /// The AWS Load Balancer Controller.
    AwsController,
    AwsAutoMode,
    Google,
    Azure,
    /// With the location of the nodes.
    Hetzner(Option<String>),
    Other,
}
