//! Why a call to the hub failed.

use std::time::Duration;

use identity::{PeerError, TlsError};
use tokio_rustls::rustls::{self, AlertDescription};
use tonic::{Code, Status};

/// Why a call to the hub failed.
#[derive(Debug, thiserror::Error)]
pub enum HubError {
    /// The client knows no node at all.
    #[error("no hub node address is configured\nhint: specify the host:port of at least one hub node")]
    NoAddress,
    /// An address is not valid.
    #[error("hub address {address:?} is not valid\nhint: use the form host:port")]
    Address {
        /// The invalid text.
        address: String,
    },
    /// TLS could not be set up from the credential.
    #[error("cannot build the TLS configuration for the hub connection")]
    Tls(#[source] identity::TlsConfigError),
    /// No node answered before the deadline.
    #[error(
        "no hub node answered within {} s (last tried {address})\nhint: check that the hub is running and that a \
         majority of its nodes are up",
        within.as_secs()
    )]
    Unreachable {
        /// The node that was tried last.
        address: String,
        /// How long the call kept trying.
        within: Duration,
        /// The error of the last attempt.
        source: Box<Status>,
    },
    /// No node answered before the deadline, and at least one rejected the certificate of the calling cluster.
    #[error(
        "hub node {address} rejects this cluster's certificate: the cluster is not a member of the mesh, or the hub does \
         not know its CA\nhint: if the cluster was removed, join it again with a token from `hubctl token create`; if \
         the hub was restored, see `hubctl hub decisions`"
    )]
    NotAccepted {
        /// The node that rejected the certificate.
        address: String,
    },
    /// Like [`Self::NotAccepted`], but because of the certificate's dates.
    #[error(
        "this cluster's certificate is not valid yet, or has expired, by the clock of hub node {address}\nhint: compare \
         this clock with the hub's, and correct the one that is wrong"
    )]
    ClocksDiffer {
        /// The node that rejected the certificate.
        address: String,
    },
    /// The hub rejected the request.
    #[error("the hub rejected the request: {message}")]
    Refused {
        /// gRPC's class of the rejection, such as [`Code::PermissionDenied`].
        code: Code,
        /// The hub's message.
        message: String,
    },
    /// A watch ended or broke; resume it from the last revision.
    #[error("the watch ended")]
    WatchEnded {
        /// What broke it; `None` if the hub closed it, or its node was unresponsive.
        source: Option<Box<Status>>,
    },
}

impl HubError {
    /// The code of a rejection; `None` if no node answered.
    pub fn code(&self) -> Option<Code> {
        match self {
            Self::Refused { code, .. } => Some(*code),
            _ => None,
        }
    }

    /// Whether a running node has sent this error.
    pub fn is_from_node(&self) -> bool {
        match self {
            Self::Refused { .. } => true,
            Self::Unreachable { source, .. } => {
                source.code() == Code::Unavailable && std::error::Error::source(&**source).is_none()
            }
            _ => false,
        }
    }

    /// Returns true if the last node's certificate is not signed by any root that the client knows for the hub.
    pub fn has_unknown_root(&self) -> bool {
        matches!(self.distrust(), Some(PeerError::UnknownIssuer { .. }))
    }

    /// One line for the operator of a member, with the cause and what to do about it.
    pub fn for_member(&self) -> String {
        let Self::Unreachable { address, source, .. } = self else { return hint::one_line(&self.to_string()) };

        let cause = causes(source).last().map_or_else(|| source.message().to_owned(), ToString::to_string);
        let text = format!("{address}: {cause}");

        hint::one_line(&match self.distrust() {
            Some(PeerError::UnknownIssuer { .. }) => {
                hint::join(&text, "if the hub's root was rotated meanwhile, join again with a new token")
            }
            Some(PeerError::Expired { .. } | PeerError::NotYetValid { .. }) => {
                hint::join(&text, "compare this clock with the hub's")
            }
            _ => hint::with_default(&text, "check that the hub is running and reachable"),
        })
    }

    /// Returns why the client rejected the certificate of the last node, if it did.
    fn distrust(&self) -> Option<&PeerError> {
        let Self::Unreachable { source, .. } = self else { return None };

        causes(source).find_map(|cause| {
            let inner = cause.downcast_ref::<std::io::Error>()?.get_ref()?;
            let intercepted = || inner.downcast_ref::<Intercepted>().map(|it| &it.error);
            match inner.downcast_ref::<TlsError>().or_else(intercepted)? {
                TlsError::Peer(reason) => Some(reason),
                _ => None,
            }
        })
    }

    pub(crate) fn refused(status: &Status) -> Self {
        Self::Refused { code: status.code(), message: status.message().to_owned() }
    }
}

/// A failed handshake that an HTTP proxy may have caused by decrypting TLS.
#[derive(Debug, thiserror::Error)]
#[error("{description}")]
pub(crate) struct Intercepted {
    /// The cause, and the hint about the proxy.
    pub(crate) description: String,
    /// The TLS error of the handshake. It is not the error's `source`, because `description` already includes it.
    pub(crate) error: TlsError,
}

/// Iterates over the errors behind a failed call, from the outermost.
fn causes(status: &Status) -> impl Iterator<Item = &(dyn std::error::Error + 'static)> {
    std::iter::successors(std::error::Error::source(status), |cause| cause.source())
}

/// Whether another node may succeed: the transport failed, or the node reported that it cannot answer now.
pub(crate) fn is_retriable(status: &Status) -> bool {
    use std::error::Error as _;
    matches!(status.code(), Code::Unavailable | Code::DeadlineExceeded) || status.source().is_some()
}

/// The error for a node that ended the TLS connection because of the client's certificate.
pub(crate) fn certificate_rejection(status: &Status, address: &str) -> Option<HubError> {
    use AlertDescription::{BadCertificate, CertificateExpired, CertificateUnknown, UnknownCA};
    let mut of_tls =
        causes(status).filter_map(|cause| cause.downcast_ref::<std::io::Error>()?.get_ref()?.downcast_ref());
    of_tls.find_map(|error: &rustls::Error| match error {
        rustls::Error::AlertReceived(CertificateExpired) => {
            Some(HubError::ClocksDiffer { address: address.to_owned() })
        }
        rustls::Error::AlertReceived(BadCertificate | CertificateUnknown | UnknownCA) => {
            Some(HubError::NotAccepted { address: address.to_owned() })
        }
        _ => None,
    })
}
