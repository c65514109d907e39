//! Validation of the identity that a certificate chain claims: the decision behind every handshake, as a pure function
//! of chain, bundles and time.

use std::time::{Duration, SystemTime};

use mesh::model::{SpiffeId, TrustDomain};
use rustls_pki_types::{CertificateDer, UnixTime};
use webpki::{EndEntityCert, KeyUsage, VerifiedPath};

use crate::bundle::{TrustBundle, TrustBundles};
use crate::crypto::{algorithms, sha256};
use crate::leaf::{self, Leaf};
use crate::peer_error::PeerError;
use crate::renewal_inbox::RenewalInbox;

/// The longest chain that is accepted. Ours have one or two certificates; a bring-your-own CA may add a few.
const MAX_CHAIN: usize = 8;

/// The peer's identity, as in its certificate. It is authenticated only if [`validate_chain`], or a handshake of this
/// crate, has accepted the chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerIdentity {
    /// The workload or component.
    pub id: SpiffeId,
    /// When the peer's own certificate ends.
    pub not_after: SystemTime,
    /// SHA-256 of the peer's own certificate (DER).
    pub fingerprint: [u8; 32],
    chain: Vec<CertificateDer<'static>>,
    /// The peer's later certificates, if it can present them on its connection. The other fields describe the handshake.
    pub(crate) renewals: Option<RenewalInbox>,
}

impl PeerIdentity {
    /// The certificates as the peer sent them, its own first.
    pub fn chain(&self) -> &[CertificateDer<'static>] {
        &self.chain
    }
}

/// On which side of a connection the peer presents its certificate; its extended key usage must allow it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PeerUsage {
    /// The peer connected to us.
    Client,
    /// We connected to the peer.
    Server,
    /// Either: for chains that a handshake has verified already.
    Any,
}

/// Reads the identity out of a chain strictly, **without** verifying who signed it. Use it on chains that a handshake
/// has verified (such as those of a QUIC connection).
pub fn peer_identity(chain: &[CertificateDer<'_>]) -> Result<PeerIdentity, PeerError> {
    let own = chain.first().ok_or(PeerError::NoCertificate)?;
    if chain.len() > MAX_CHAIN {
        return Err(PeerError::TooLong(chain.len()));
    }
    let Leaf { id, not_after, .. } = leaf::parse_leaf(own)?;
    let fingerprint = sha256(own.as_ref());
    let chain = chain.iter().map(|der| der.clone().into_owned()).collect();
    Ok(PeerIdentity { id, not_after, fingerprint, chain, renewals: None })
}

/// Validates the identity of `chain` at `now`: strict parsing, then a path to a root of **the trust domain that it
/// claims** and no other, valid throughout, with the right extended key usage and no foreign CA in between.
pub fn validate_chain(
    chain: &[CertificateDer<'_>],
    bundles: &TrustBundles,
    usage: PeerUsage,
    now: SystemTime,
) -> Result<PeerIdentity, PeerError> {
    validate(chain, bundles, usage, now).map(|valid| valid.peer)
}

/// A validated peer, and until when the result holds if the bundles do not change.
pub(crate) struct ValidatedPeer {
    /// The authenticated identity.
    pub(crate) peer: PeerIdentity,
    /// The earliest expiry of any certificate on the path.
    pub(crate) valid_until: SystemTime,
}

/// Like [`validate_chain`], but also returns when the chain expires.
pub(crate) fn validate(
    chain: &[CertificateDer<'_>],
    bundles: &TrustBundles,
    usage: PeerUsage,
    now: SystemTime,
) -> Result<ValidatedPeer, PeerError> {
    let peer = peer_identity(chain)?;
    let unknown = || PeerError::UnknownTrustDomain { id: peer.id.clone() };
    if bundles.revocations().covers(&peer.id) {
        return Err(PeerError::Revoked { id: peer.id });
    }
    let claimed = peer.id.trust_domain();
    let bundle = bundles.get(claimed).or_else(|| bundles.federated(claimed)).ok_or_else(unknown)?;
    let usages: &[KeyUsage] = match usage {
        PeerUsage::Client => &[KeyUsage::client_auth()],
        PeerUsage::Server => &[KeyUsage::server_auth()],
        PeerUsage::Any => &[KeyUsage::client_auth(), KeyUsage::server_auth()],
    };
    let mut verdict = Err(PeerError::WrongUsage { id: peer.id.clone() });
    for usage in usages {
        verdict = check_path(&peer, bundle, *usage, now);
        if !matches!(verdict, Err(PeerError::WrongUsage { .. })) {
            break;
        }
    }
    let until = verdict?;
    Ok(ValidatedPeer { peer, valid_until: until })
}

/// Builds a path to a root of `bundle` and returns when the first certificate on it expires.
fn check_path(
    peer: &PeerIdentity,
    bundle: &TrustBundle,
    usage: KeyUsage,
    now: SystemTime,
) -> Result<SystemTime, PeerError> {
    let id = &peer.id;
    let roots = bundle.anchors_at(now);
    let anchors = roots.iter().map(|root| root.anchor.clone()).collect::<Vec<_>>();
    let (own, intermediates) = peer.chain.split_first().ok_or(PeerError::NoCertificate)?;
    let certificate = EndEntityCert::try_from(own).map_err(|_| PeerError::Malformed)?;
    let foreign = |path: &VerifiedPath<'_>| refuse_foreign(path, id.trust_domain());
    let path = certificate
        .verify_for_usage(algorithms().all, &anchors, intermediates, unix(now), usage, None, Some(&foreign))
        .map_err(|error| to_peer_error(id, error))?;

    let mut until = peer.not_after;
    for intermediate in path.intermediate_certificates() {
        let der = intermediate.der();
        until = until.min(leaf::validity(&leaf::parse(&der)?).1);
    }
    let anchor = path.anchor();
    let root_end = roots.iter().find(|root| root.anchor == *anchor).map(|root| root.not_after);
    Ok(root_end.map_or(until, |end| until.min(end)))
}

/// Rejects a path through a CA that names another trust domain (an intermediate's URI SAN, if it has one, must name the
/// leaf's).
fn refuse_foreign(path: &VerifiedPath<'_>, trust_domain: &TrustDomain) -> Result<(), webpki::Error> {
    for intermediate in path.intermediate_certificates() {
        let der = intermediate.der();
        let certificate = leaf::parse(&der).map_err(|_| webpki::Error::BadDer)?;
        let uris = leaf::uri_names(&certificate).map_err(|_| webpki::Error::BadDer)?;
        if uris.iter().any(|uri| leaf::trust_domain_of(uri) != Some(trust_domain.as_str())) {
            return Err(webpki::Error::NameConstraintViolation);
        }
    }
    Ok(())
}

fn to_peer_error(id: &SpiffeId, error: webpki::Error) -> PeerError {
    use webpki::Error;
    let id = id.clone();
    match error {
        Error::CertExpired { .. } => PeerError::Expired { id },
        Error::CertNotValidYet { .. } => PeerError::NotYetValid { id },
        Error::RequiredEkuNotFoundContext(_) | Error::EmptyEkuExtension => PeerError::WrongUsage { id },
        Error::NameConstraintViolation => PeerError::ForeignIntermediate { id },
        Error::BadDer | Error::TrailingData(_) | Error::MalformedExtensions => PeerError::Malformed,
        _ => PeerError::UnknownIssuer { id },
    }
}

fn unix(now: SystemTime) -> UnixTime {
    UnixTime::since_unix_epoch(now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or(Duration::ZERO))
}

#[cfg(test)]
mod tests;
