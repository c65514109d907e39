//! Why registrations and credentials are not usable.

use std::path::PathBuf;

use mesh::model::NameError;

use super::pod::TOKEN_AUDIENCE;
use crate::bundle::BundleError;
use crate::crypto::RandomError;
use crate::files::FileError;
use crate::versioned::{FormatError, VersionedError};

/// Why a registration or a credential is not usable.
#[derive(Debug, thiserror::Error)]
pub enum BootstrapError {
    /// The workload's or the account's name is not valid.
    #[error("the registration does not contain a valid workload identity")]
    Name(#[source] NameError),
    /// Nobody registered the workload.
    #[error("the workload {0} is not registered")]
    NotRegistered(String),
    /// The file is of another form or another workload.
    #[error("{} has an invalid format", path.display())]
    Format {
        /// The path of the file.
        path: PathBuf,
        /// What is wrong.
        #[source]
        source: FormatError,
    },
    /// The file is about another workload than its name says.
    #[error("{} belongs to a different workload, {found}", path.display())]
    WrongWorkload {
        /// The path of the file.
        path: PathBuf,
        /// The workload that it is about.
        found: String,
    },
    /// The credential file leaves something out that the environment does not add.
    #[error("{}: {why}", path.display())]
    Incomplete {
        /// The path of the file.
        path: PathBuf,
        /// What is missing.
        why: IncompleteCredential,
    },
    /// The token of the pod cannot be read.
    #[error("cannot read the pod's token\nhint: the pod needs a projected token with the audience {TOKEN_AUDIENCE:?}")]
    Token(#[source] FileError),
    /// The file of the token is empty.
    #[error(
        "{} is empty\nhint: the pod needs a projected token with the audience {TOKEN_AUDIENCE:?}",
        .0.display()
    )]
    EmptyToken(PathBuf),
    /// The roots are not a bundle.
    #[error("the roots of the trust domain are not usable")]
    Roots(#[source] BundleError),
    /// A file cannot be read or written.
    #[error("cannot access the bootstrap files")]
    File(#[from] FileError),
    /// No secret could be made.
    #[error("cannot generate a secret")]
    Random(#[from] RandomError),
}

impl From<VersionedError> for BootstrapError {
    fn from(error: VersionedError) -> Self {
        match error {
            VersionedError::File(error) => Self::File(error),
            VersionedError::Format { path, source } => Self::Format { path, source },
        }
    }
}

/// A field without which a credential file is not complete.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {why}\nhint: {hint}")]
pub struct IncompleteCredential {
    pub(super) field: &'static str,
    pub(super) why: String,
    pub(super) hint: &'static str,
}
