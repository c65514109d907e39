//! BackendTLSPolicy.

use std::collections::BTreeMap;

use super::reference::Reference;
use crate::message::message;

message! {
    /// How Gateways verify the TLS servers behind some Services.
    struct BackendTlsPolicySpec {
        /// Services of the policy's namespace.
        #[schemars(length(max = 16))]
        required target_refs: Vec<BackendTarget>,
        /// What a server must present. Without it the policy is invalid, and its targets get no traffic.
        validation: Option<BackendValidation>,
        /// Settings of particular implementations.
        options: BTreeMap<String, String>,
    }

    /// A Service, or one of its ports.
    struct BackendTarget {
        /// The API group; empty for a Service.
        defaulted group: String,
        /// The kind.
        required kind: String,
        /// The name.
        required name: String,
        /// The name of a port; without it, all ports.
        section_name: Option<String>,
    }

    /// What a server must present.
    struct BackendValidation {
        /// Objects with root certificates under the key `ca.crt`.
        #[schemars(length(max = 8))]
        ca_certificate_refs: Vec<Reference>,
        /// `System`, to use the roots of the gateway's image instead.
        #[serde(rename = "wellKnownCACertificates")]
        well_known_ca_certificates: Option<String>,
        /// The SNI. The certificate must have this name, unless `subjectAltNames` is set.
        required hostname: String,
        /// The certificate must have one of these names.
        #[schemars(length(max = 5))]
        subject_alt_names: Vec<SubjectAltName>,
    }

    /// A name in a certificate.
    struct SubjectAltName {
        /// `Hostname` or `URI`.
        #[serde(rename = "type")]
        required kind: String,
        /// The name, for the type `Hostname`.
        hostname: Option<String>,
        /// The name, for the type `URI`.
        uri: Option<String>,
    }
}
