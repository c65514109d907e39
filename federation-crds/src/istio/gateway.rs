//! Gateway (`networking.istio.io`): the listeners of an ingress or egress gateway.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::message::message;

message! {
    /// The specification of a Gateway.
    kube(group = "networking.istio.io", version = "v1", kind = "Gateway", shortname = "gw")
    struct GatewaySpec {
        /// Labels of the gateway workloads, in any namespace, that this Gateway configures. If empty, selects every
        /// gateway workload.
        selector: BTreeMap<String, String>,
        /// The ports and hosts that the gateway serves.
        servers: Vec<Server>,
    }

    /// One port and the hosts that it serves.
    struct Server {
        /// Name of the server, used in logs.
        name: Option<String>,
        /// The port that the server listens on.
        required port: Port,
        /// An address to listen on.
        bind: Option<String>,
        /// Hosts to serve, as `host` or `namespace/host`.
        required hosts: Vec<String>,
        /// TLS settings of the server.
        tls: Option<ServerTlsSettings>,
        /// Not supported: an object that sets it is rejected. The field has no effect in Istio either.
        default_endpoint: Option<String>,
    }

    /// A port of a gateway or of a sidecar's listener.
    struct Port {
        /// Port number.
        defaulted number: i64,
        /// Protocol of the port.
        defaulted protocol: String,
        /// Port name.
        defaulted name: String,
        /// Port number on the endpoints. Applies only to ServiceEntry ports.
        target_port: Option<i64>,
    }

    /// TLS settings of the server.
    struct ServerTlsSettings {
        /// Redirects plain HTTP requests to HTTPS.
        https_redirect: Option<bool>,
        /// How TLS connections are handled.
        defaulted mode: TlsMode,
        /// Name of the Secret with the certificate and key, in the gateway's namespace.
        credential_name: Option<String>,
        /// Names of several Secrets, for different key types.
        credential_names: Vec<String>,
        /// Name of the Secret with the CA certificates that verify client certificates.
        ca_cert_credential_name: Option<String>,
        /// Path of the certificate file.
        server_certificate: Option<String>,
        /// Path of the private key file.
        private_key: Option<String>,
        /// Path of the file with the CA certificates that verify client certificates.
        ca_certificates: Option<String>,
        /// Path of the certificate revocation list file.
        ca_crl: Option<String>,
        /// Several certificate and key files, for different key types.
        tls_certificates: Vec<TlsCertificate>,
        /// A client certificate must have one of these subject alternative names.
        subject_alt_names: Vec<String>,
        /// Base64-encoded SHA-256 hashes of the public keys of accepted client certificates.
        verify_certificate_spki: Vec<String>,
        /// Hex-encoded SHA-256 hashes of accepted client certificates.
        verify_certificate_hash: Vec<String>,
        /// Minimum TLS version.
        defaulted min_protocol_version: TlsProtocol,
        /// Maximum TLS version.
        defaulted max_protocol_version: TlsProtocol,
        /// Cipher suites for TLS 1.2.
        cipher_suites: Vec<String>,
        /// Groups for the key exchange.
        ecdh_curves: Vec<String>,
        /// Protocols to offer in the handshake; has no effect.
        alpn_protocols: Vec<String>,
        /// Not supported on a server: client certificates are always verified.
        insecure_skip_verify: Option<bool>,
    }

    /// A certificate and its key as files.
    struct TlsCertificate {
        /// Path of the certificate file.
        server_certificate: Option<String>,
        /// Path of the private key file.
        private_key: Option<String>,
        /// Path of the file with the CA certificates that verify client certificates.
        ca_certificates: Option<String>,
    }
}

/// How TLS connections are handled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum TlsMode {
    /// Carried as it is, routed by SNI.
    #[default]
    Passthrough,
    /// Ends here.
    Simple,
    /// Ends here; clients show a certificate.
    Mutual,
    /// Carried to the service that the SNI names.
    AutoPassthrough,
    /// The mesh's own mTLS.
    IstioMutual,
    /// Ends here; clients may show a certificate.
    OptionalMutual,
}

/// A TLS version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum TlsProtocol {
    /// Use the default TLS version.
    #[default]
    #[serde(rename = "TLS_AUTO")]
    Auto,
    /// Rejected.
    #[serde(rename = "TLSV1_0")]
    V10,
    /// Rejected.
    #[serde(rename = "TLSV1_1")]
    V11,
    /// TLS 1.2.
    #[serde(rename = "TLSV1_2")]
    V12,
    /// 1.3.
    #[serde(rename = "TLSV1_3")]
    V13,
}

/// The suites of TLS 1.2 that exist here, as OpenSSL and as IANA name them.
pub const CIPHER_SUITES: [(&str, &str); 6] = [
    ("ECDHE-ECDSA-AES128-GCM-SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"),
    ("ECDHE-RSA-AES128-GCM-SHA256", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"),
    ("ECDHE-ECDSA-AES256-GCM-SHA384", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"),
    ("ECDHE-RSA-AES256-GCM-SHA384", "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"),
    ("ECDHE-ECDSA-CHACHA20-POLY1305", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256"),
    ("ECDHE-RSA-CHACHA20-POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256"),
];

/// Whether a suite exists here.
pub fn is_cipher_suite(name: &str) -> bool {
    CIPHER_SUITES.iter().any(|(openssl, iana)| name == *openssl || name == *iana)
}

/// The groups for the key exchange that exist here, as Envoy names them.
pub const ECDH_CURVES: [&str; 4] = ["X25519MLKEM768", "X25519", "P-256", "P-384"];
