//! Chooses the form of a command for a hub at a given level: the tagged form if the level has it, and otherwise the
//! variant that the previous release applies in the same way.

use crate::command::Action;
use crate::drain::DrainOptions;
use crate::feature_level::FeatureLevel;
use crate::requests::{Ceiling, CredentialRequest, DrainRequest, TokenRequest};
use crate::tagged::Tagged;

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

impl DrainRequest {
    /// The command for a hub at this level.
    pub fn into_action(self, level: FeatureLevel) -> Action {
        match self {
            request if level >= FeatureLevel::TAGGED => Action::StartDrain(Tagged(request)),
            Self { cluster, role, over_ms, options } if options == DrainOptions::default() => {
                Action::Drain { cluster, role, over_ms }
            }
            Self { cluster, role, over_ms, options } => Action::DrainWithOptions { cluster, role, over_ms, options },
        }
    }
}
