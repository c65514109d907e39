//! A parsed object of any implemented kind.

use std::fmt;
use std::sync::{Arc, LazyLock};

use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Secret, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use serde_json::Value;

use crate::cluster_traffic_policy::ClusterTrafficPolicy;
use crate::descriptor::{self, Descriptor, Scope, StatusShape};
use crate::error::FieldErrors;
use crate::gateway_api::{
    ApiGateway, BackendTlsPolicy, GatewayClass, GrpcRoute, HttpRoute, ListenerSet, ReferenceGrant, TcpRoute, TlsRoute,
    UdpRoute,
};
use crate::istio::{
    AuthorizationPolicy, DestinationRule, Gateway, PeerAuthentication, RequestAuthentication, ServiceEntry, Sidecar,
    Telemetry, VirtualService, WorkloadEntry,
};
use crate::mcs::{ServiceExport, ServiceImport};
use crate::rate_limit_policy::RateLimitPolicy;
use crate::response_policy::ResponsePolicy;

/// One line per kind: its Rust type, its name, plural, API, scope and status, and its description.
macro_rules! kinds {
    ($($kind:ident: $name:literal, $plural:literal, $api:ident, $scope:ident, $status:ident, $doc:literal;)+) => {
        /// The kinds that are implemented.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Kind {
            $(#[doc = $doc] $kind,)+
        }

        impl Kind {
            /// All of them.
            pub const ALL: &'static [Self] = &[$(Self::$kind),+];

            /// The facts about it.
            pub fn descriptor(self) -> &'static Descriptor {
                match self {
                    $(Self::$kind => &Descriptor {
                        name: $name,
                        plural: $plural,
                        api: descriptor::$api,
                        scope: Scope::$scope,
                        status: StatusShape::$status,
                    },)+
                }
            }

            /// The schema of its objects. It is made once: an API server's first lists have thousands of objects.
            pub(crate) fn schema(self) -> &'static Value {
                match self {
                    $(Self::$kind => {
                        static SCHEMA: LazyLock<Value> = LazyLock::new(crate::schema::of::<$kind>);
                        &SCHEMA
                    })+
                }
            }
        }

        /// A validated object. If its kind is namespaced, its namespace is set (`default` if the text named none). Clones share it.
        #[derive(Debug, Clone)]
        pub enum Manifest {
            $(#[doc = $doc] $kind(Arc<$kind>),)+
        }

        impl PartialEq for Manifest {
            fn eq(&self, other: &Self) -> bool {
                match (self, other) {
                    // Most objects of a cluster are clones of those before a change.
                    $((Self::$kind(one), Self::$kind(other)) => Arc::ptr_eq(one, other) || one == other,)+
                    _ => false,
                }
            }
        }

        impl Manifest {
            /// The kind of the object.
            pub fn kind(&self) -> Kind {
                match self {
                    $(Self::$kind(_) => Kind::$kind,)+
                }
            }

            /// The metadata of the object.
            pub fn metadata(&self) -> &ObjectMeta {
                match self {
                    $(Self::$kind(object) => &object.metadata,)+
                }
            }

            pub(crate) fn metadata_mut(&mut self) -> &mut ObjectMeta {
                match self {
                    $(Self::$kind(object) => &mut Arc::make_mut(object).metadata,)+
                }
            }

            /// The object as JSON, which [`parse_served`](crate::parse_served) reads back.
            pub fn to_json(&self) -> serde_json::Result<Value> {
                match self {
                    $(Self::$kind(object) => serde_json::to_value(object.as_ref()),)+
                }
            }

            /// An object that the mesh has made itself, and that need not pass validation. `None` if it has a wrong type.
            pub fn unvalidated(kind: Kind, object: Value) -> Option<Self> {
                let object = crate::schema::without_nulls(object);
                match kind {
                    $(Kind::$kind => serde_json::from_value::<$kind>(object).ok().map(|it| Self::$kind(it.into())),)+
                }
            }

            /// Reads an object of a kind, if it matches the kind's schema.
            pub(crate) fn read(kind: Kind, value: &Value, errors: &mut FieldErrors) -> Option<Self> {
                match kind {
                    $(Kind::$kind => {
                        crate::parse::typed::<$kind>(kind.schema(), value, errors).map(|it| Self::$kind(it.into()))
                    })+
                }
            }
        }
    };
}

kinds! {
    Service: "Service", "services", CORE, Namespaced, None, "A Kubernetes Service.";
    EndpointSlice: "EndpointSlice", "endpointslices", DISCOVERY, Namespaced, None, "Endpoints of a Service.";
    Secret: "Secret", "secrets", CORE, Namespaced, None, "TLS material.";
    ConfigMap: "ConfigMap", "configmaps", CORE, Namespaced, None,
        "MeshConfig, which is the ConfigMap `istio` of the root namespace, or root certificates.";
    Namespace: "Namespace", "namespaces", CORE, Cluster, None, "The labels of a namespace.";
    ServiceExport: "ServiceExport", "serviceexports", MCS, Namespaced, Export, "Exports a Service to other clusters.";
    ServiceImport: "ServiceImport", "serviceimports", MCS, Namespaced, Import, "A Service that other clusters export.";
    VirtualService: "VirtualService", "virtualservices", NETWORKING, Namespaced, Programmed, "Routing rules for hosts.";
    DestinationRule: "DestinationRule", "destinationrules", NETWORKING, Namespaced, Programmed,
        "How clients connect to a host.";
    Gateway: "Gateway", "gateways", NETWORKING, Namespaced, Programmed,
        "The listeners of an ingress or egress gateway.";
    ServiceEntry: "ServiceEntry", "serviceentries", NETWORKING, Namespaced, Programmed,
        "Hosts that are added to the registry.";
    WorkloadEntry: "WorkloadEntry", "workloadentries", NETWORKING, Namespaced, Programmed,
        "One workload outside of Kubernetes.";
    Sidecar: "Sidecar", "sidecars", NETWORKING, Namespaced, Programmed, "The hosts and ports of a sidecar.";
    PeerAuthentication: "PeerAuthentication", "peerauthentications", SECURITY, Namespaced, Programmed,
        "The mTLS mode that workloads accept.";
    RequestAuthentication: "RequestAuthentication", "requestauthentications", SECURITY, Namespaced, Programmed,
        "JWT verification rules.";
    AuthorizationPolicy: "AuthorizationPolicy", "authorizationpolicies", SECURITY, Namespaced, Programmed,
        "Access control for workloads.";
    RateLimitPolicy: "RateLimitPolicy", "ratelimitpolicies", ISTHMUS, Namespaced, Programmed,
        "Rate limits of workloads and gateways.";
    ResponsePolicy: "ResponsePolicy", "responsepolicies", ISTHMUS, Namespaced, Programmed,
        "Response headers and compression of gateways.";
    ClusterTrafficPolicy: "ClusterTrafficPolicy", "clustertrafficpolicies", ISTHMUS, Namespaced, Programmed,
        "How requests are distributed between clusters.";
    Telemetry: "Telemetry", "telemetries", TELEMETRY, Namespaced, Programmed,
        "Tracing, metric overrides and access logging.";
    GatewayClass: "GatewayClass", "gatewayclasses", GATEWAY_API, Cluster, GatewayApi,
        "The controller of a class of Gateways.";
    ApiGateway: "Gateway", "gateways", GATEWAY_API, Namespaced, GatewayApi, "The listeners of a gateway, in the Gateway API.";
    HttpRoute: "HTTPRoute", "httproutes", GATEWAY_API, Namespaced, GatewayApi, "Routing rules for HTTP requests.";
    GrpcRoute: "GRPCRoute", "grpcroutes", GATEWAY_API, Namespaced, GatewayApi, "Routing rules for gRPC calls.";
    TlsRoute: "TLSRoute", "tlsroutes", GATEWAY_API, Namespaced, GatewayApi, "Routes TLS connections by their SNI.";
    TcpRoute: "TCPRoute", "tcproutes", GATEWAY_API, Namespaced, GatewayApi, "Routes the TCP connections of a port.";
    UdpRoute: "UDPRoute", "udproutes", GATEWAY_API, Namespaced, GatewayApi, "Routes the UDP flows of a port.";
    ListenerSet: "ListenerSet", "listenersets", GATEWAY_API, Namespaced, GatewayApi, "More listeners for a Gateway.";
    BackendTlsPolicy: "BackendTLSPolicy", "backendtlspolicies", GATEWAY_API, Namespaced, GatewayApi,
        "TLS from Gateways to a Service.";
    ReferenceGrant: "ReferenceGrant", "referencegrants", GATEWAY_API, Namespaced, GatewayApi,
        "Allows references from other namespaces.";
}

impl Kind {
    /// The kind of an API group with this name.
    pub fn find(group: &str, name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.descriptor().api.group == group && kind.as_str() == name)
    }

    /// The kinds that users write to configure the mesh.
    pub fn of_configuration() -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied().filter(|kind| kind.descriptor().is_configuration())
    }

    /// As written after `kind:`. Use `to_string` for a name that no other kind has.
    pub fn as_str(self) -> &'static str {
        self.descriptor().name
    }

    /// The values allowed after `apiVersion:`; the first one is recommended.
    pub fn api_versions(self) -> &'static [&'static str] {
        self.descriptor().api.versions
    }
}

impl Manifest {
    /// Its kind, namespace and name.
    pub fn key(&self) -> ManifestKey {
        ManifestKey::of(self.kind(), self.metadata())
    }

    /// Its namespace; empty if its kind has none.
    pub fn namespace(&self) -> &str {
        namespace(self.kind(), self.metadata())
    }
}

fn namespace(kind: Kind, metadata: &ObjectMeta) -> &str {
    match kind.descriptor().scope {
        Scope::Namespaced => metadata.namespace.as_deref().unwrap_or("default"),
        Scope::Cluster => "",
    }
}

/// A name that no other kind has.
impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.descriptor().unique_name(Self::ALL.iter().map(|kind| kind.descriptor())))
    }
}

/// The identity of an object: applying an object with the same key replaces it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ManifestKey {
    /// Its API group and kind, whatever the version.
    pub kind: Kind,
    /// Its namespace; empty if its kind has none.
    pub namespace: String,
    /// Name of the object.
    pub name: String,
}

impl ManifestKey {
    /// The key of an object of a kind.
    pub fn of(kind: Kind, metadata: &ObjectMeta) -> Self {
        Self { kind, namespace: namespace(kind, metadata).to_owned(), name: metadata.name.clone().unwrap_or_default() }
    }

    /// The key with a kind as it is displayed; `None` if there is no such kind.
    pub fn parse(kind: &str, namespace: &str, name: &str) -> Option<Self> {
        let kind = Kind::ALL.iter().copied().find(|it| kind.starts_with(it.as_str()) && it.to_string() == kind)?;
        Some(Self { kind, namespace: namespace.to_owned(), name: name.to_owned() })
    }
}

/// `Service default/web`, or `Namespace shop`.
impl fmt::Display for ManifestKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind.descriptor().scope {
            Scope::Namespaced => write!(f, "{} {}/{}", self.kind, self.namespace, self.name),
            Scope::Cluster => write!(f, "{} {}", self.kind, self.name),
        }
    }
}
