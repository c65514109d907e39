//! TLSRoute, TCPRoute and UDPRoute.

use super::route::{Backend, ParentReference};
use crate::message::message;

message! {
    /// A route for the TLS connections of some host names.
    struct TlsRouteSpec {
        /// The Gateways and listeners to attach to.
        #[schemars(length(max = 32))]
        parent_refs: Vec<ParentReference>,
        /// Names and wildcards that the SNI must match; without any, those of the listeners.
        #[schemars(length(max = 1024))]
        hostnames: Vec<String>,
        /// One rule. Only `v1alpha2` allows more.
        #[schemars(length(max = 16))]
        rules: Vec<ConnectionRule>,
        /// Whether the route also attaches to default Gateways.
        use_default_gateways: Option<String>,
    }

    /// A route for all connections or datagrams of a port.
    struct PortRouteSpec {
        /// The Gateways and listeners to attach to.
        #[schemars(length(max = 32))]
        parent_refs: Vec<ParentReference>,
        /// One rule. Only `v1alpha2` allows more.
        #[schemars(length(max = 16))]
        rules: Vec<ConnectionRule>,
        /// Whether the route also attaches to default Gateways.
        use_default_gateways: Option<String>,
    }

    /// Where connections go.
    struct ConnectionRule {
        /// Its name.
        name: Option<String>,
        /// Each connection goes to one of them.
        #[schemars(length(max = 16))]
        backend_refs: Vec<Backend>,
    }
}
