//! What became of the objects of the Gateway API. Times, addresses and the state of pods are left to whoever writes it.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::ManifestKey;
use federation_crds::gateway_api::ParentReference;
use imbl::OrdMap;
use mesh::model::{Secret, ServiceName};

/// The features of the conformance suite that a GatewayClass lists, sorted as `supportedFeatures` must be. Those of the
/// mesh do not belong there.
pub const SUPPORTED_FEATURES: &[&str] = &[
    "BackendTLSPolicy",
    "BackendTLSPolicySANValidation",
    "GRPCRoute",
    "GRPCRouteNamedRouteRule",
    "GRPCRouteRequestHeaderModifier",
    "Gateway",
    "GatewayAddressEmpty",
    "GatewayBackendClientCertificate",
    "GatewayFrontendClientCertificateValidation",
    "GatewayFrontendClientCertificateValidationInsecureFallback",
    "GatewayHTTPListenerIsolation",
    "GatewayHTTPSListenerDetectMisdirectedRequests",
    "GatewayInfrastructure",
    "GatewayPort8080",
    "GatewayRouteHostnameIntersectionPrecedence",
    "GatewayStaticAddresses",
    "HTTPRoute",
    "HTTPRoute303RedirectStatusCode",
    "HTTPRoute307RedirectStatusCode",
    "HTTPRoute308RedirectStatusCode",
    "HTTPRouteBackendProtocolH2C",
    "HTTPRouteBackendProtocolWebSocket",
    "HTTPRouteBackendRequestHeaderModification",
    "HTTPRouteBackendTimeout",
    "HTTPRouteBackendURLRewrite",
    "HTTPRouteCORS",
    "HTTPRouteDestinationPortMatching",
    "HTTPRouteHostRewrite",
    "HTTPRouteMethodMatching",
    "HTTPRouteNamedRouteRule",
    "HTTPRouteParentRefPort",
    "HTTPRoutePathRedirect",
    "HTTPRoutePathRewrite",
    "HTTPRoutePortRedirect",
    "HTTPRouteQueryParamMatching",
    "HTTPRouteRequestMirror",
    "HTTPRouteRequestMultipleMirrors",
    "HTTPRouteRequestPercentageMirror",
    "HTTPRouteRequestTimeout",
    "HTTPRouteResponseHeaderModification",
    // The next two are the names of v1.6.
    "HTTPRouteRetry",
    "HTTPRouteRetryBackendTimeout",
    "HTTPRouteRetryCodes",
    "HTTPRouteRetryConnectionError",
    "HTTPRouteSchemeRedirect",
    "ListenerSet",
    "ReferenceGrant",
    "TCPRoute",
    "TLSRoute",
    "TLSRouteModeMixed",
    "TLSRouteModeTerminate",
    "UDPRoute",
];

/// The status of the objects that belong to our controllers. Those of others are not in it.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Status {
    /// Whether MeshConfig asks to serve Istio's class too.
    pub serves_istio_class: bool,
    /// GatewayClass objects, by name.
    pub classes: BTreeMap<String, ClassStatus>,
    /// Gateways.
    pub gateways: BTreeMap<ManifestKey, GatewayStatus>,
    /// The ListenerSets that name one of these Gateways.
    pub listener_sets: BTreeMap<ManifestKey, ListenerSetStatus>,
    /// The routes that name one of these Gateways or ListenerSets, a Service or a ServiceImport. Also the
    /// BackendTLSPolicies whose targets these Gateways use, with the Gateways as their parents.
    pub routes: OrdMap<ManifestKey, Arc<RouteStatus>>,
    /// The input of [`Self::with_rejected_certificates`]. The certificates of one listener are adjacent.
    pub certificates: Vec<PresentedCertificate>,
}

/// A listener's reference to a Secret that has a certificate and a key in PEM format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PresentedCertificate {
    /// The Gateway or ListenerSet.
    pub(crate) owner: ManifestKey,
    /// The name of the listener.
    pub(crate) listener: String,
    /// The path of the reference.
    pub(crate) path: String,
    pub(crate) secret: Arc<Secret>,
}

/// A condition without its time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condition {
    /// Its type, such as `Accepted`.
    pub kind: &'static str,
    /// Its status.
    pub is_true: bool,
    /// One of the API's reasons, where it has one that fits.
    pub reason: &'static str,
    /// For people.
    pub message: String,
}

/// The status of a GatewayClass.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClassStatus {
    /// The generation that was compiled.
    pub generation: Option<i64>,
    /// The condition `Accepted`.
    pub accepted: Condition,
}

/// The status of a Gateway, without `Programmed` and its addresses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GatewayStatus {
    /// The generation that was compiled.
    pub generation: Option<i64>,
    /// The condition `Accepted`.
    pub accepted: Condition,
    /// `ResolvedRefs`, and `InsecureFrontendValidationMode` if that is true.
    pub conditions: Vec<Condition>,
    /// Which pods run it.
    pub proxies: Proxies,
    /// In the order of the specification.
    pub listeners: Vec<ListenerStatus>,
    /// The number of accepted ListenerSets.
    pub attached_listener_sets: usize,
    /// The ports that it opens, each with the protocol of its first listener. That includes those of ListenerSets, and of
    /// listeners that wait for their certificate.
    pub ports: BTreeMap<Port, String>,
}

/// A TCP or UDP port.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Port {
    /// Its number.
    pub number: u16,
    /// Otherwise it is a TCP port.
    pub is_udp: bool,
}

/// The status of a ListenerSet, without `Programmed`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListenerSetStatus {
    /// Its parent.
    pub gateway: ManifestKey,
    /// The condition `Accepted`.
    pub accepted: Condition,
    /// In the order of the specification. Empty if the Gateway does not allow it.
    pub listeners: Vec<ListenerStatus>,
}

/// Which pods run a Gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Proxies {
    /// Those with the label of its name, which the agent may deploy.
    Managed,
    /// Those behind the Services that its `Hostname` addresses name.
    Existing(Vec<ServiceName>),
    /// None, because an address cannot be used.
    Unusable(String),
}

/// The status of a listener.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListenerStatus {
    /// Its name.
    pub name: String,
    /// The kinds of the Gateway API that may attach.
    pub supported_kinds: Vec<&'static str>,
    /// The number of accepted routes.
    pub attached_routes: usize,
    /// `Accepted`, `Conflicted`, `ResolvedRefs` and `Programmed`, and `OverlappingTLSConfig` if that is true.
    pub conditions: Vec<Condition>,
}

/// The status of a route.
#[derive(Debug, Clone, PartialEq)]
pub struct RouteStatus {
    /// The generation that was compiled.
    pub generation: Option<i64>,
    /// One entry for each reference to a parent of ours.
    pub parents: Vec<ParentStatus>,
}

/// The status of a route at one of its parents.
#[derive(Debug, Clone, PartialEq)]
pub struct ParentStatus {
    /// As the route has it.
    pub parent: ParentReference,
    /// The controller of the Gateway's class.
    pub controller: &'static str,
    /// `Accepted`, `ResolvedRefs`, and `PartiallyInvalid` if that is true.
    pub conditions: Vec<Condition>,
}
