//! The kinds of the Kubernetes Gateway API (`gateway.networking.k8s.io`), with the fields of both channels of v1.7.
//!
//! Users install the CRDs, so these types only read objects. Enumerations are text, because the API may add values, and
//! an unknown value must become a condition and not a rejection. Files get no defaults from an API server, so the types
//! apply them.

mod backend_tls;
mod connection_route;
mod filter;
mod gateway;
mod reference;
mod route;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use backend_tls::*;
pub use connection_route::*;
pub use filter::*;
pub use gateway::*;
pub use reference::*;
pub use route::*;

/// The API group.
pub const GROUP: &str = "gateway.networking.k8s.io";

/// An object without its status.
#[derive(JsonSchema, Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Object<S> {
    api_version: String,
    kind: String,
    /// Name, namespace and the other metadata.
    #[serde(default)]
    pub metadata: ObjectMeta,
    /// What the user wants.
    pub spec: S,
}

/// A GatewayClass.
pub type GatewayClass = Object<GatewayClassSpec>;
/// A Gateway of this API. Istio has a kind of the same name.
pub type ApiGateway = Object<GatewaySpec>;
/// An HTTPRoute.
pub type HttpRoute = Object<RouteSpec<HttpRouteRule>>;
/// A GRPCRoute.
pub type GrpcRoute = Object<RouteSpec<GrpcRouteRule>>;
/// A TLSRoute.
pub type TlsRoute = Object<TlsRouteSpec>;
/// A TCPRoute.
pub type TcpRoute = Object<PortRouteSpec>;
/// A UDPRoute.
pub type UdpRoute = Object<PortRouteSpec>;
/// A ListenerSet.
pub type ListenerSet = Object<ListenerSetSpec>;
/// A BackendTLSPolicy.
pub type BackendTlsPolicy = Object<BackendTlsPolicySpec>;
/// A ReferenceGrant.
pub type ReferenceGrant = Object<ReferenceGrantSpec>;
