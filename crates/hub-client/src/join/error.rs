//! The ways in which a join fails.

use std::path::PathBuf;
use std::time::Duration;

use identity::files;
use mesh::model::NameError;

use crate::member_file::MemberFileError;

/// Why a cluster did not join.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// An argument cannot be right; nothing was sent.
    #[error("{what}\nhint: copy the line that `hubctl token create` printed")]
    Argument {
        /// Which argument is invalid, and why.
        what: String,
    },
    /// A name is not valid.
    #[error("the cluster's trust domain cannot be derived")]
    Name(#[from] NameError),
    /// The directory belongs to another membership.
    #[error("{} already belongs to {found}\nhint: use another data directory for {wanted}", path.display())]
    OtherMember {
        /// `hub.json` of that membership.
        path: PathBuf,
        /// `<cluster> of <mesh>` that it names.
        found: String,
        /// What this call should join.
        wanted: String,
    },
    /// A file could not be read or written.
    #[error("the data directory is not usable")]
    File(#[from] files::FileError),
    /// `join-request` or `state/scope.json` could not be read or written.
    #[error("the data directory is not usable")]
    Request(#[from] identity::versioned::VersionedError),
    /// The cluster's own CA could not be made, loaded or used.
    #[error("the cluster's certificate authority failed")]
    Ca(#[from] identity::CaError),
    /// The cluster's own CA did not sign.
    #[error("the cluster's certificate authority failed to sign")]
    Sign(#[from] identity::IssueError),
    /// `hub.json` could not be written.
    #[error(transparent)]
    Member(#[from] MemberFileError),
    /// The hub's certificate is not valid at the local time.
    #[error("{0}\nhint: compare this clock with the hub's, and then use the same token again")]
    Untimely(String),
    /// The peer is not the hub that the token line names.
    #[error(
        "{address} is not the hub that issued this token: {why}\nhint: if the hub was recreated or its root was \
         rotated, create a new token"
    )]
    NotTheHub {
        /// The peer's address.
        address: String,
        /// What is wrong with it.
        why: String,
    },
    /// No join listener answered.
    #[error("no hub node answered within {} s (last tried {address}): {}", within.as_secs(), with_hint(.why))]
    Unreachable {
        /// The one tried last.
        address: String,
        /// How long the join was retried.
        within: Duration,
        /// The last error.
        why: String,
    },
    /// The hub rejected the join.
    #[error("the hub rejected the request: {message}{}", default_hint(.message))]
    Refused {
        /// gRPC's class of the rejection.
        code: tonic::Code,
        /// The hub's message.
        message: String,
    },
    /// The credential that replaces a token cannot be used, or its hub cannot be reached.
    #[error(transparent)]
    Credential(#[from] crate::operator::OperatorClientError),
    /// The hub rejected the credential's certificate in the TLS handshake.
    #[error(
        "the hub does not accept the credential's certificate\nhint: check this clock; if the credential has expired, or the \
         hub's root was rotated, ask for a new one"
    )]
    CredentialRejected,
    /// No common protocol version.
    #[error(
        "the hub uses protocol version {theirs}, but this build supports {min} to {max}\nhint: upgrade the older side",
        min = api::PROTOCOL_MIN,
        max = api::PROTOCOL_MAX
    )]
    Version {
        /// The protocol version that the hub chose.
        theirs: u32,
    },
    /// The hub's response contradicts its certificate.
    #[error("the hub's response is not valid: {why}")]
    InvalidResponse {
        /// What is wrong with the response.
        why: String,
    },
}

impl JoinError {
    /// Whether the hub has certainly not made the cluster a member.
    pub fn has_changed_nothing(&self) -> bool {
        use tonic::Code::{AlreadyExists, FailedPrecondition, InvalidArgument, PermissionDenied, Unauthenticated};
        matches!(
            self,
            Self::Refused {
                code: AlreadyExists | FailedPrecondition | InvalidArgument | PermissionDenied | Unauthenticated,
                ..
            }
        )
    }
}

/// Returns the hint for a refusal, unless the hub has given its own, which is more specific.
fn default_hint(message: &str) -> &'static str {
    match hint::split(message).hint.is_some() {
        true => "",
        false => {
            "\nhint: create a token for this cluster with `hubctl token create --cluster <name>`; each token works \
             only once"
        }
    }
}

/// Adds a default hint to a connection failure. A rejection by an HTTP proxy keeps its own hint, which is closer to the
/// cause.
fn with_hint(why: &str) -> String {
    hint::with_default(why, "check the addresses after --hub")
}
