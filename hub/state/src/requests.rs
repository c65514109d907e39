//! The payloads of the commands that have several forms.

use mesh::model::{ClusterName, Scope, TrustDomain};
use serde::{Deserialize, Serialize};

use crate::authorize::Role;
use crate::credential::IssuedCredential;
use crate::drain::DrainOptions;
use crate::sites::SiteLimits;

/// A token to be stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewToken {
    /// The public half, which names the token.
    pub id: String,
    /// SHA-256 of the secret half.
    pub secret_sha256: [u8; 32],
    /// The cluster that it is for.
    pub cluster: ClusterName,
    /// The cluster's trust domain.
    pub trust_domain: TrustDomain,
    /// Its expiry, in Unix milliseconds.
    pub expires_at_ms: u64,
}

/// A join token to be stored, and what it permits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenRequest {
    /// The new token.
    pub token: NewToken,
    /// The token admits another CA under the name or trust domain of a cluster that left.
    #[serde(default, skip_serializing_if = "is_default")]
    pub reuses_name: bool,
    /// The member's rights.
    #[serde(default, skip_serializing_if = "is_default")]
    pub scope: Option<Scope>,
}

/// A named credential to be stored, and its limits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CredentialRequest {
    /// The new credential.
    pub credential: IssuedCredential,
    /// The hashes of the hub's roots, which are not in the state.
    pub roots: Vec<String>,
    /// The limits of a token creator.
    #[serde(default, skip_serializing_if = "is_default")]
    pub ceiling: Option<Ceiling>,
}

/// What the tokens of a credential may permit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ceiling {
    /// The widest scope of a token.
    pub scope: Scope,
    /// The limits of a credential that many sites share.
    #[serde(default, skip_serializing_if = "is_default")]
    pub sites: Option<SiteLimits>,
}

/// A drain, an evacuation or a drill to be started.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainRequest {
    /// The cluster to drain.
    pub cluster: ClusterName,
    /// The role of the actor.
    pub role: Role,
    /// The time in which the cluster's share falls to zero, in milliseconds.
    pub over_ms: u64,
    /// Who moves, and for how long.
    #[serde(default, skip_serializing_if = "is_default")]
    pub options: DrainOptions,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
