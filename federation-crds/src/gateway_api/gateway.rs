//! GatewayClass, Gateway and ListenerSet.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use super::reference::Reference;
use super::route::ParentReference;
use crate::message::message;

message! {
    /// Names the controller of a class of Gateways.
    struct GatewayClassSpec {
        /// The controller, such as `isthmus.dev/gateway-controller`.
        required controller_name: String,
        /// A text for people.
        description: Option<String>,
        /// Settings of the class.
        parameters_ref: Option<Reference>,
    }

    /// The listeners of a gateway, and where it runs.
    struct GatewaySpec {
        /// The GatewayClass.
        required gateway_class_name: String,
        /// Where the gateway accepts traffic.
        #[schemars(length(max = 64))]
        required listeners: Vec<GatewayListener>,
        /// The requested IP addresses, or the Services of existing gateway pods.
        #[schemars(length(max = 16))]
        addresses: Vec<GatewayAddress>,
        /// Settings of the objects that are created for the Gateway.
        infrastructure: Option<Infrastructure>,
        /// Client certificates, at listeners and towards backends.
        tls: Option<GatewayTls>,
        /// The ListenerSets that may attach.
        allowed_listeners: Option<AllowedListeners>,
        /// Whether routes without a parent attach.
        default_scope: Option<String>,
    }

    /// One address of a Gateway.
    struct GatewayAddress {
        /// `IPAddress`, the default, or `Hostname`.
        #[serde(rename = "type")]
        kind: Option<String>,
        /// The address; without it, one is assigned.
        value: Option<String>,
        /// From where the address may be reachable, such as `Cluster`.
        routability: Option<String>,
    }

    /// Settings of the objects that are created for a Gateway.
    struct Infrastructure {
        /// Labels of those objects.
        labels: BTreeMap<String, String>,
        /// Annotations of those objects.
        annotations: BTreeMap<String, String>,
        /// A ConfigMap with patches, in the Gateway's namespace.
        parameters_ref: Option<Reference>,
    }

    /// TLS settings of a whole Gateway.
    struct GatewayTls {
        /// How the certificates of clients are verified.
        frontend: Option<FrontendTls>,
        /// The certificate that the gateway presents to backends.
        backend: Option<BackendTls>,
    }

    /// How HTTPS listeners verify the certificates of clients.
    struct FrontendTls {
        /// For the ports that `perPort` does not list.
        required default: ClientSettings,
        /// For single ports.
        #[schemars(length(max = 64))]
        per_port: Vec<PortTls>,
    }

    /// The settings of one port.
    struct PortTls {
        /// The port of the listeners.
        required port: i32,
        /// They replace the default.
        required tls: ClientSettings,
    }

    /// What is asked of clients.
    struct ClientSettings {
        /// Without it, clients are not asked for a certificate.
        validation: Option<ClientValidation>,
    }

    /// How the certificates of clients are verified.
    struct ClientValidation {
        /// Objects with root certificates under the key `ca.crt`.
        #[schemars(length(max = 16))]
        required ca_certificate_refs: Vec<Reference>,
        /// `AllowValidOnly`, the default, or `AllowInsecureFallback`.
        mode: Option<String>,
    }

    /// TLS towards backends that have a BackendTLSPolicy.
    struct BackendTls {
        /// A Secret with the gateway's certificate and key.
        client_certificate_ref: Option<Reference>,
    }

    /// More listeners for a Gateway.
    struct ListenerSetSpec {
        /// The Gateway.
        required parent_ref: ParentReference,
        /// The listeners.
        #[schemars(length(max = 64))]
        required listeners: Vec<GatewayListener>,
    }

    /// The ListenerSets that may attach to a Gateway.
    struct AllowedListeners {
        /// Their namespaces.
        namespaces: Option<AllowedNamespaces>,
    }

    /// One port and host name of a Gateway.
    struct GatewayListener {
        /// Its name, by which routes attach to it.
        required name: String,
        /// The port of the gateway's Service.
        required port: i32,
        /// Such as `HTTP` or `HTTPS`.
        required protocol: String,
        /// A host name or wildcard; without it, every host.
        hostname: Option<String>,
        /// The TLS settings.
        tls: Option<ListenerTls>,
        /// The routes that may attach.
        allowed_routes: Option<AllowedRoutes>,
        /// Filters that run before routing, by phase. They are experimental, and only their presence is read.
        filters: Option<serde_json::Value>,
    }

    /// TLS settings of a listener.
    struct ListenerTls {
        /// `Terminate`, the default, or `Passthrough`.
        mode: Option<String>,
        /// Secrets with certificates and their keys.
        #[schemars(length(max = 64))]
        certificate_refs: Vec<Reference>,
        /// Settings of particular implementations.
        options: BTreeMap<String, String>,
    }

    /// The routes that may attach to a listener.
    struct AllowedRoutes {
        /// Their namespaces; by default, the Gateway's.
        namespaces: Option<AllowedNamespaces>,
        /// Their kinds; by default, all that suit the protocol.
        #[schemars(length(max = 8))]
        kinds: Vec<RouteKind>,
    }

    /// Some namespaces.
    struct AllowedNamespaces {
        /// `Same`, `All` or `Selector`.
        from: Option<String>,
        /// Selects namespaces by their labels.
        selector: Option<LabelSelector>,
    }

    /// A kind of route.
    struct RouteKind {
        /// The API group; by default, that of the Gateway API.
        group: Option<String>,
        /// Such as `HTTPRoute`.
        required kind: String,
    }
}
