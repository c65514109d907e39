//! Who may make which call.

use crate::authorize::Role;
use crate::credential::{Operator, OperatorRole, SHARED_CREDENTIAL};
use crate::state::State;

/// What a call requires of its caller.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Permission {
    /// Read the caller's projection.
    ReadResources,
    /// Change clusters and their facts. The state limits an agent to its own.
    WriteResources,
    /// Read about the hub itself.
    Inspect,
    /// Create a join token.
    CreateToken,
    /// Change the hub itself, or back it up.
    Administer,
    /// Replace a node's roots, which also needs a root's key.
    SetRoots,
    /// Calls of agents.
    ActAsAgent,
    /// Calls between nodes.
    ActAsNode,
}

impl Permission {
    fn operator_roles(self) -> &'static [OperatorRole] {
        match self {
            Self::ReadResources | Self::Inspect => &[OperatorRole::Admin, OperatorRole::ReadOnly],
            Self::CreateToken => &[OperatorRole::Admin, OperatorRole::TokenCreator],
            Self::WriteResources | Self::Administer | Self::SetRoots => &[OperatorRole::Admin],
            Self::ActAsAgent | Self::ActAsNode => &[],
        }
    }

    /// Whether calls with this permission change nothing. A backup does not count, because it has the hub's whole state.
    pub fn only_reads(self) -> bool {
        matches!(self, Self::ReadResources | Self::Inspect)
    }

    /// Checks an agent or a node. For operators, see [`State::authorize_operator`].
    pub fn check_component(self, role: &Role) -> Result<(), AccessDenied> {
        match (role, self) {
            (Role::Agent(_), Self::ReadResources | Self::WriteResources | Self::ActAsAgent)
            | (Role::Hub, Self::SetRoots | Self::ActAsNode) => Ok(()),
            _ => Err(AccessDenied::WrongCaller),
        }
    }
}

const ASK: &str = "hint: pass another credential or the hub directory to --operator, or ask an administrator to run `hubctl credential create`";

/// Why a caller may not make a call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AccessDenied {
    /// The call is for another kind of caller.
    #[error("the caller's role is not allowed to make this call")]
    WrongCaller,
    /// The credential works, but not for this.
    #[error("the role {} is not allowed to do this\n{ASK}", .0.as_str())]
    Role(OperatorRole),
    /// The state has no such name, or has it with another key.
    #[error("the credential {0} was replaced, or the hub was restored from a backup without it\n{ASK}")]
    Unknown(String),
    /// An administrator has revoked it.
    #[error("the credential {0} is revoked\n{ASK}")]
    Revoked(String),
    /// Its time has passed.
    #[error("the credential {0} has expired\n{ASK}")]
    Expired(String),
}

impl State {
    /// Checks an operator whose certificate TLS has verified, and which has the public key with this hash.
    pub fn authorize_operator(
        &self,
        operator: &Operator,
        key_sha256: &[u8; 32],
        permission: Permission,
        now_ms: u64,
    ) -> Result<(), AccessDenied> {
        let role = match operator {
            Operator::Shared if self.is_shared_credential_revoked() => {
                return Err(AccessDenied::Revoked(SHARED_CREDENTIAL.to_owned()));
            }
            Operator::Shared | Operator::RootHolder => OperatorRole::Admin,
            Operator::Named(name) => match self.credential(name).filter(|it| it.issued.key_sha256 == *key_sha256) {
                None => return Err(AccessDenied::Unknown(name.to_string())),
                Some(it) if it.revoked => return Err(AccessDenied::Revoked(name.to_string())),
                Some(it) if now_ms >= it.issued.expires_at_ms => return Err(AccessDenied::Expired(name.to_string())),
                Some(it) => it.issued.role,
            },
        };
        match permission.operator_roles() {
            [] => Err(AccessDenied::WrongCaller),
            roles if roles.contains(&role) => Ok(()),
            _ => Err(AccessDenied::Role(role)),
        }
    }
}
