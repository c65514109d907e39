//! Sidecar (`networking.istio.io`): what a sidecar knows and lets through.

#![expect(
    missing_docs,
    reason = "the fields are those of https://istio.io/latest/docs/reference/config/networking/sidecar/"
)]

use mesh::model::AppEndpoint;

use super::destination_rule::ConnectionPool;
use super::service_entry::{EntryPort, LabelSelector};
use super::virtual_service::Destination;
use crate::message::{message, words};
use crate::parsed::Parsed;

message! {
    /// The specification of a Sidecar.
    kube(group = "networking.istio.io", version = "v1", kind = "Sidecar", shortname = "sdc")
    struct SidecarSpec {
        workload_selector: Option<LabelSelector>,
        ingress: Vec<IngressListener>,
        egress: Vec<EgressListener>,
        inbound_connection_pool: Option<ConnectionPool>,
        outbound_traffic_policy: Option<OutboundTrafficPolicy>,
    }

    /// A listener for inbound traffic.
    struct IngressListener {
        port: Option<EntryPort>,
        bind: String,
        capture_mode: CaptureMode,
        default_endpoint: Parsed<Option<AppEndpoint>>,
        tls: Option<ListenerTls>,
        connection_pool: Option<ConnectionPool>,
    }

    /// A listener for outbound traffic, and the hosts that are visible to it.
    struct EgressListener {
        port: Option<EntryPort>,
        bind: String,
        capture_mode: CaptureMode,
        hosts: Vec<String>,
    }

    /// How traffic to unknown hosts is handled.
    struct OutboundTrafficPolicy {
        mode: OutboundMode,
        egress_proxy: Option<Destination>,
    }

    /// TLS settings of a listener.
    struct ListenerTls {
        https_redirect: bool,
        mode: ListenerTlsMode,
        server_certificate: String,
        private_key: String,
        ca_certificates: String,
        ca_crl: String,
        ca_cert_credential_name: String,
        credential_name: String,
        credential_names: Vec<String>,
        tls_certificates: Vec<ListenerCertificate>,
        subject_alt_names: Vec<String>,
        verify_certificate_spki: Vec<String>,
        verify_certificate_hash: Vec<String>,
        min_protocol_version: TlsProtocol,
        max_protocol_version: TlsProtocol,
        cipher_suites: Vec<String>,
        ecdh_curves: Vec<String>,
        alpn_protocols: Vec<String>,
        insecure_skip_verify: Option<bool>,
    }

    /// One of several certificates.
    struct ListenerCertificate {
        server_certificate: String,
        private_key: String,
        ca_certificates: String,
    }
}

words! {
    /// How traffic is captured for a listener.
    enum CaptureMode { Default = "DEFAULT", Iptables = "IPTABLES", None = "NONE" }

    /// How traffic to unknown hosts is handled.
    enum OutboundMode { RegistryOnly = "REGISTRY_ONLY", AllowAny = "ALLOW_ANY" }

    /// How TLS connections are handled.
    enum ListenerTlsMode {
        Passthrough = "PASSTHROUGH", Simple = "SIMPLE", Mutual = "MUTUAL", AutoPassthrough = "AUTO_PASSTHROUGH",
        IstioMutual = "ISTIO_MUTUAL", OptionalMutual = "OPTIONAL_MUTUAL",
    }

    /// A TLS version.
    enum TlsProtocol {
        Auto = "TLS_AUTO", V10 = "TLSV1_0", V11 = "TLSV1_1", V12 = "TLSV1_2", V13 = "TLSV1_3",
    }
}
