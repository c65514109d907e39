//! The payloads of the commands that have several forms.
//!
//! Each `into_action` chooses the form for a hub at the given level: the tagged form if the level has it, and otherwise
//! the variant that the previous release applies in the same way.

use mesh::model::{ClusterName, Scope};
use serde::{Deserialize, Serialize};

use crate::authorize::Role;
use crate::command::{Action, NewToken};
use crate::credential::IssuedCredential;
use crate::drain::DrainOptions;
use crate::feature_level::FeatureLevel;
use crate::sites::SiteLimits;
use crate::tagged::Tagged;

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

impl TokenRequest {
    /// The command for a hub at this level.
    pub fn into_action(self, level: FeatureLevel) -> Action {
        match self {
            request if level >= FeatureLevel::TAGGED => Action::IssueToken(Tagged(request)),
            Self { token, reuses_name, scope: Some(scope) } => Action::CreateScopedToken { token, reuses_name, scope },
            Self { token, reuses_name: true, scope: None } => Action::CreateTokenReusingName(token),
            Self { token, reuses_name: false, scope: None } => Action::CreateToken(token),
        }
    }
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

impl CredentialRequest {
    /// The command for a hub at this level.
    pub fn into_action(self, level: FeatureLevel) -> Action {
        match self {
            request if level >= FeatureLevel::TAGGED => Action::IssueCredential(Tagged(request)),
            Self { credential, roots, ceiling: None } => Action::CreateCredential { credential, roots },
            Self { credential, roots, ceiling: Some(Ceiling { scope, sites: None }) } => {
                Action::CreateCredentialWithCeiling { credential, roots, ceiling: scope }
            }
            Self { credential, roots, ceiling: Some(Ceiling { scope, sites: Some(limits) }) } => {
                Action::CreateSiteCredential { credential, roots, ceiling: scope, limits }
            }
        }
    }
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

impl DrainRequest {
    /// The command for a hub at this level.
    pub fn into_action(self, level: FeatureLevel) -> Action {
        match self {
            request if level >= FeatureLevel::TAGGED => Action::StartDrain(Tagged(request)),
            Self { cluster, role, over_ms, options } if is_default(&options) => {
                Action::Drain { cluster, role, over_ms }
            }
            Self { cluster, role, over_ms, options } => Action::DrainWithOptions { cluster, role, over_ms, options },
        }
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
