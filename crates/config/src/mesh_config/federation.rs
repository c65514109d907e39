//! The settings of SPIFFE federation, checked.

use std::collections::BTreeMap;

use mesh::model::TrustDomain;
use serde::{Deserialize, Serialize};

/// Which foreign bundles a cluster imports, and how it serves its own.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Federation {
    /// `caCertificates` and `isthmus.federatedTrustDomains`.
    pub trust_domains: BTreeMap<TrustDomain, BundleSource>,
    /// `isthmus.bundleEndpoint`.
    pub endpoint: Option<OwnEndpoint>,
}

/// Where the bundle of a foreign trust domain comes from. The agent stores this beside what it fetched.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BundleSource {
    /// A SPIFFE bundle or PEM; with an endpoint it counts until the first answer.
    pub bundle: Option<String>,
    /// Where newer bundles are.
    pub endpoint: Option<BundleEndpoint>,
}

/// The bundle endpoint of a foreign trust domain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BundleEndpoint {
    /// Begins with `https://`.
    pub url: String,
    /// How the server is authenticated.
    pub profile: EndpointProfile,
}

/// `bundleEndpointProfile`, as in SPIRE's ClusterFederatedTrustDomain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
pub enum EndpointProfile {
    /// By its host name.
    HttpsWeb {
        /// Roots in PEM, in place of the system's.
        #[serde(rename = "caBundle")]
        ca_bundle: Option<String>,
    },
    /// By its SVID.
    HttpsSpiffe {
        /// The id that the server must have.
        #[serde(rename = "endpointSPIFFEID")]
        endpoint_id: String,
    },
}

impl EndpointProfile {
    /// The trust domain whose bundle authenticates the server of `https_spiffe`.
    pub fn trust_domain(&self) -> Option<TrustDomain> {
        let Self::HttpsSpiffe { endpoint_id } = self else { return None };
        endpoint_id.strip_prefix("spiffe://")?.split_once('/')?.0.parse().ok()
    }
}

/// The listener on which agents serve the cluster's bundle.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OwnEndpoint {
    /// On the address of the agent's CA.
    pub port: std::num::NonZeroU16,
    /// A TLS Secret of the root namespace, for `https_web`; without one the profile is `https_spiffe`.
    pub credential_name: Option<String>,
}
