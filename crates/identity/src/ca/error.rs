//! What can go wrong with a CA.

use mesh::model::{SpiffeId, TrustDomain};

use crate::crypto;
use crate::files::FileError;
use crate::signed::SignatureError;
use crate::svid::SvidError;

/// Why some files are no CA for a cluster.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{file}: {why}\nhint: {hint}")]
pub struct UnfitCa {
    /// The file, or the key of the Secret.
    pub file: &'static str,
    /// What is wrong with it.
    pub why: String,
    /// How to fix the problem.
    pub hint: &'static str,
}

/// Why a CA cannot be created or loaded.
#[derive(Debug, thiserror::Error)]
pub enum CaError {
    /// A file of the CA's directory cannot be read or written.
    #[error("cannot access the CA's files")]
    File(#[from] FileError),
    /// There is a CA already.
    #[error("a CA already exists in {0}; hint: load it, or choose another directory")]
    Exists(String),
    /// `ca.crt` or `ca.key` is not what it should be.
    #[error("{file} in {directory} is not valid: {why}")]
    Invalid {
        /// The name of the invalid file.
        file: &'static str,
        /// The CA's directory.
        directory: String,
        /// What is wrong.
        why: String,
    },
    /// Another trust domain's CA is in the directory.
    #[error("the CA in {directory} belongs to {found}, not to {wanted}")]
    WrongTrustDomain {
        /// The CA's directory.
        directory: String,
        /// The trust domain that the CA belongs to.
        found: TrustDomain,
        /// The expected trust domain.
        wanted: TrustDomain,
    },
    /// The operator's CA cannot serve as a cluster's.
    #[error(transparent)]
    Unfit(#[from] UnfitCa),
    /// No key or root certificate could be made.
    #[error("cannot generate a root certificate")]
    Generation(#[source] rcgen::Error),
}

/// Why nothing was issued or signed.
#[derive(Debug, thiserror::Error)]
pub enum IssueError {
    /// The request is not a PKCS #10 request with an ECDSA P-256 key.
    #[error("the certificate signing request is malformed or its key is not ECDSA P-256")]
    BadRequest,
    /// Its sender does not hold the key.
    #[error("the signature of the certificate signing request is not valid")]
    BadRequestSignature,
    /// The CA signs for its own trust domain only.
    #[error("{id} is outside of the trust domain {trust_domain} of this CA")]
    ForeignTrustDomain {
        /// Who was to be named.
        id: SpiffeId,
        /// The trust domain of this CA.
        trust_domain: TrustDomain,
    },
    /// The certificate would end before it begins, or after its root.
    #[error("cannot issue a certificate with this validity period")]
    Validity,
    /// The signed bytes would be ambiguous.
    #[error("cannot sign this data")]
    Ambiguous(#[source] SignatureError),
    /// The cryptography library failed.
    #[error("signing failed")]
    Signing(#[source] rcgen::Error),
    /// No key could be made or used.
    #[error("cannot create an SVID")]
    Svid(#[source] SvidError),
    /// No random bytes for a serial number.
    #[error("cannot generate a serial number")]
    Random(#[source] crypto::RandomError),
}
