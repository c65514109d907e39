//! The reasons for rejecting a peer's certificate chain.

use mesh::model::{NameError, SpiffeId};

/// Why a peer is not trusted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PeerError {
    /// The peer sent no certificate.
    #[error("the peer presented no certificate")]
    NoCertificate,
    /// It sent too many certificates.
    #[error("the peer presented too many certificates ({0})")]
    TooLong(usize),
    /// A certificate is not DER or contradicts itself.
    #[error("a certificate of the peer is malformed")]
    Malformed,
    /// The peer's own certificate is a CA's.
    #[error("the peer presented a CA certificate as its own")]
    IsCa,
    /// Key usage is missing, lacks `digitalSignature`, or allows signing certificates.
    #[error("the peer's certificate has a key usage that is not allowed for workloads")]
    KeyUsage,
    /// The certificate does not have exactly one URI SAN.
    #[error("the peer's certificate has {found} URI SANs, expected exactly one")]
    UriNames {
        /// The number of URI SANs.
        found: usize,
    },
    /// The URI SAN is not a workload identity.
    #[error("the peer's certificate does not contain a workload identity")]
    Name(#[source] NameError),
    /// There is not a bundle for the claimed trust domain.
    #[error("{id} belongs to an unknown trust domain")]
    UnknownTrustDomain {
        /// The claimed identity.
        id: SpiffeId,
    },
    /// No root of the claimed trust domain has signed the chain.
    #[error("no root of the trust domain of {id} has signed its certificate")]
    UnknownIssuer {
        /// The claimed identity.
        id: SpiffeId,
    },
    /// An intermediate certificate belongs to another trust domain.
    #[error("the certificate of {id} was issued through a CA of another trust domain")]
    ForeignIntermediate {
        /// The claimed identity.
        id: SpiffeId,
    },
    /// The certificate, or one above it, has expired.
    #[error("the certificate of {id} has expired")]
    Expired {
        /// The claimed identity.
        id: SpiffeId,
    },
    /// The certificate, or one above it, is not valid yet.
    #[error("the certificate of {id} is not valid yet")]
    NotYetValid {
        /// The claimed identity.
        id: SpiffeId,
    },
    /// The extended key usage does not allow the side on which the peer presents the certificate.
    #[error("the certificate of {id} may not be used on this side of a connection")]
    WrongUsage {
        /// The claimed identity.
        id: SpiffeId,
    },
    /// An operator has cut off the identity or its cluster.
    #[error("{id} is revoked")]
    Revoked {
        /// The claimed identity.
        id: SpiffeId,
    },
    /// The chain is valid, but this peer is not expected here.
    #[error("{id} is not an expected peer")]
    NotExpected {
        /// The authenticated identity.
        id: SpiffeId,
    },
}
