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
    /// What to do.
    pub hint: &'static str,
}

/// Why a CA cannot be created or loaded.
#[derive(Debug, thiserror::Error)]
pub enum CaError {
    /// A file of the CA's directory cannot be read or written.
    #[error("the CA's files are not usable")]
    File(#[from] FileError),
    /// There is a CA already.
    #[error("there is a CA in {0} already; hint: load it, or choose another directory")]
    Exists(String),
    /// `ca.crt` or `ca.key` is not what it should be.
    #[error("{file} in {directory} is not valid: {why}")]
    Invalid {
        /// Which file.
        file: &'static str,
        /// Where.
        directory: String,
        /// What is wrong.
        why: String,
    },
    /// Another trust domain's CA is in the directory.
    #[error("the CA in {directory} belongs to {found}, not to {wanted}")]
    WrongTrustDomain {
        /// Where.
        directory: String,
        /// Whose CA it is.
        found: TrustDomain,
        /// The expected trust domain.
        wanted: TrustDomain,
    },
    /// The operator's CA cannot serve as a cluster's.
    #[error(transparent)]
    Unfit(#[from] UnfitCa),
    /// No key or root certificate could be made.
    #[error("cannot make a root")]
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
        /// Whose CA this is.
        trust_domain: TrustDomain,
    },
    /// The certificate would end before it begins, or after its root.
    #[error("a certificate with this validity cannot be issued")]
    Validity,
    /// The signed bytes would be ambiguous.
    #[error("these bytes cannot be signed")]
    Ambiguous(#[source] SignatureError),
    /// The cryptography library failed.
    #[error("signing failed")]
    Signing(#[source] rcgen::Error),
    /// No key could be made or used.
    #[error("cannot make an SVID")]
    Svid(#[source] SvidError),
    /// No random bytes for a serial number.
    #[error("cannot choose a serial number")]
    Random(#[source] crypto::RandomError),
}
