//! The credentials of operators (ADR 38).

use std::str::FromStr;

use mesh::model::{CredentialName, MeshId, NameError, Namespace, SpiffeId, TrustDomain};
use serde::{Deserialize, Serialize};

/// The system account, and the name in lists, of the credential that `hubctl hub init` writes.
pub const SHARED_CREDENTIAL: &str = "operator";
/// The system account of whoever has the root's key. Nodes never issue it.
pub const ROOT_HOLDER: &str = "root";
/// The namespace in the identities of named credentials.
pub(crate) const OPERATORS_NAMESPACE: &str = "isthmus-operators";

/// Which credential an operator presents.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Operator {
    /// The one that `hubctl hub init` writes, or any copy or reissue of it.
    Shared,
    /// One that was made from the root's key. Only a rotation ends it.
    RootHolder,
    /// One that is in the state.
    Named(CredentialName),
}

impl Operator {
    /// The operator that has this identity, if any.
    pub fn of(id: &SpiffeId, mesh: &MeshId) -> Option<Self> {
        if *id.trust_domain() != TrustDomain::of_hub(mesh) {
            return None;
        }
        if id.namespace().as_str() == OPERATORS_NAMESPACE {
            return CredentialName::new(id.account()).ok().map(Self::Named);
        }
        if id.is_system(SHARED_CREDENTIAL) {
            return Some(Self::Shared);
        }
        id.is_system(ROOT_HOLDER).then_some(Self::RootHolder)
    }

    /// The identity in its certificate and in the audit log.
    pub fn id(&self, mesh: &MeshId) -> Result<SpiffeId, NameError> {
        let hub = TrustDomain::of_hub(mesh);
        match self {
            Self::Shared => SpiffeId::system(hub, SHARED_CREDENTIAL),
            Self::RootHolder => SpiffeId::system(hub, ROOT_HOLDER),
            Self::Named(name) => SpiffeId::new(hub, Namespace::new(OPERATORS_NAMESPACE)?, name.as_str()),
        }
    }
}

/// What an operator may do. It is stored, so new variants go at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperatorRole {
    /// Everything.
    Admin,
    /// Read everything but backups.
    ReadOnly,
    /// Create join tokens.
    TokenCreator,
}

impl OperatorRole {
    /// Every role.
    pub const ALL: [Self; 3] = [Self::Admin, Self::ReadOnly, Self::TokenCreator];

    /// The name in the API and on the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Admin => "admin",
            Self::ReadOnly => "read-only",
            Self::TokenCreator => "token-creator",
        }
    }
}

impl FromStr for OperatorRole {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let unknown = || format!("unknown role\nhint: use one of {}", Self::ALL.map(Self::as_str).join(", "));
        Self::ALL.into_iter().find(|role| role.as_str() == text).ok_or_else(unknown)
    }
}

/// What a named credential was issued as.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuedCredential {
    /// Unique among the active credentials.
    pub name: CredentialName,
    /// What it may do.
    pub role: OperatorRole,
    /// SHA-256 of its public key, so that a name that is used again does not revive an earlier certificate.
    pub key_sha256: [u8; 32],
    /// The hash of the root that issued it.
    pub root: String,
    /// Its expiry, in Unix milliseconds.
    pub expires_at_ms: u64,
}

/// A named credential in the state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credential {
    /// What never changes.
    pub issued: IssuedCredential,
    /// The actor that created it.
    pub created_by: String,
    /// An administrator has revoked it.
    pub revoked: bool,
}

/// Whether a credential works.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CredentialState {
    /// It works.
    Active,
    /// An administrator has revoked it.
    Revoked,
    /// Its time has passed.
    Expired,
    /// The hub no longer trusts its root.
    RootRotated,
}

impl CredentialState {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Revoked => "revoked",
            Self::Expired => "expired",
            Self::RootRotated => "root-rotated",
        }
    }
}

impl Credential {
    /// Its state at a hub that trusts the roots with these hashes.
    pub fn state(&self, now_ms: u64, roots: &[String]) -> CredentialState {
        if self.revoked {
            CredentialState::Revoked
        } else if now_ms >= self.issued.expires_at_ms {
            CredentialState::Expired
        } else if roots.contains(&self.issued.root) {
            CredentialState::Active
        } else {
            CredentialState::RootRotated
        }
    }
}
