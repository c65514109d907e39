//! The two rustls verifiers. Both read the current bundles and apply [`validate_chain`], then the policy.

use std::sync::Arc;
use std::time::SystemTime;

use rustls::client::danger::{ServerCertVerified, ServerCertVerifier};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DistinguishedName, OtherError};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use tokio::sync::watch;

use crate::bundle::TrustBundles;
use crate::chain::{PeerUsage, validate_chain};
use crate::crypto::verify_signatures;
use crate::leaf;
use crate::peer_error::PeerError;
use crate::policy::PeerPolicy;

/// Verifies peers against the bundles that are current at the handshake.
#[derive(Debug)]
pub(crate) struct LiveVerifier {
    /// The bundles, live.
    pub(crate) bundles: watch::Receiver<Arc<TrustBundles>>,
    /// The accepted peers.
    pub(crate) peers: PeerPolicy,
}

impl LiveVerifier {
    fn verify_peer(
        &self,
        own: &CertificateDer<'_>,
        rest: &[CertificateDer<'_>],
        usage: PeerUsage,
        now: UnixTime,
    ) -> Result<(), rustls::Error> {
        let bundles = Arc::clone(&self.bundles.borrow());
        verify_peer(own, rest, &bundles, &self.peers, usage, now)
    }
}

/// Validates a chain and applies the policy; an error contains the [`PeerError`].
pub(crate) fn verify_peer(
    own: &CertificateDer<'_>,
    rest: &[CertificateDer<'_>],
    bundles: &TrustBundles,
    peers: &PeerPolicy,
    usage: PeerUsage,
    now: UnixTime,
) -> Result<(), rustls::Error> {
    let chain = std::iter::once(own).chain(rest).cloned().collect::<Vec<_>>();
    let now = SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(now.as_secs());
    let peer = validate_chain(&chain, bundles, usage, now).map_err(to_rustls_error)?;
    let is_of_mesh = bundles.get(peer.id.trust_domain()).is_some();
    let is_admitted = if is_of_mesh { peers.admits(&peer.id) } else { peers.admits_federated(&peer.id) };
    if !is_admitted {
        return Err(to_rustls_error(PeerError::NotExpected { id: peer.id }));
    }
    Ok(())
}

/// A rejection as rustls knows it; [`crate::TlsError`] finds the reason again.
pub(crate) fn to_rustls_error(error: PeerError) -> rustls::Error {
    tracing::debug!(%error, "rejected a peer");
    rustls::Error::InvalidCertificate(CertificateError::Other(OtherError(Arc::new(error))))
}

impl ServerCertVerifier for LiveVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        // The name is a dummy: the policy determines the accepted servers.
        self.verify_peer(end_entity, intermediates, PeerUsage::Server, now)?;
        Ok(ServerCertVerified::assertion())
    }

    verify_signatures!();
}

impl ClientCertVerifier for LiveVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        // A hint would reveal the known trust domains to unauthenticated clients.
        &[]
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        self.verify_peer(end_entity, intermediates, PeerUsage::Client, now)?;
        Ok(ClientCertVerified::assertion())
    }

    verify_signatures!();
}

/// Accepts the same clients, but sends the alert `certificate_expired` for a certificate outside its validity period.
/// The alert depends only on the certificate's dates, so it does not reveal which trust domains are known.
#[derive(Debug)]
pub(crate) struct WithClockAlert(pub(crate) LiveVerifier);

impl ClientCertVerifier for WithClockAlert {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        ClientCertVerifier::root_hint_subjects(&self.0)
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        self.0.verify_client_cert(end_entity, intermediates, now).map_err(|error| {
            let now = SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(now.as_secs());
            match leaf::parse(end_entity).map(|it| leaf::validity(&it)) {
                Ok((not_before, _)) if now < not_before => CertificateError::NotValidYet.into(),
                Ok((_, not_after)) if now > not_after => CertificateError::Expired.into(),
                _ => error,
            }
        })
    }

    verify_signatures!();
}

#[cfg(test)]
mod tests {
    use mesh::model::Revocations;

    use super::*;
    use crate::testing::{HandmadeCa, domain, handmade_bundle, handmade_root, id, leaf_params, mint};

    const WEB: &str = "spiffe://east.demo/ns/default/sa/web";

    fn admits(bundles: &TrustBundles, peers: &PeerPolicy, id: &str, issuer: &HandmadeCa) -> bool {
        verify_peer(&mint(&leaf_params(&[id]), issuer).0, &[], bundles, peers, PeerUsage::Client, UnixTime::now())
            .is_ok()
    }

    #[test]
    fn a_federated_root_stands_for_no_member_gateway_or_hub() {
        let (east, foreign, namesake) =
            (handmade_root("east.demo"), handmade_root("example.org"), handmade_root("east.demo"));
        let mut bundles = TrustBundles::from(handmade_bundle("east.demo", &east));
        bundles.insert_federated(handmade_bundle("example.org", &foreign));
        bundles.insert_federated(handmade_bundle("east.demo", &namesake));
        let (sidecar, client) = (PeerPolicy::AnyKnownOrFederated, "spiffe://example.org/ns/default/sa/web");
        assert!(admits(&bundles, &sidecar, client, &foreign) && admits(&bundles, &sidecar, WEB, &east));
        assert!(!admits(&bundles, &sidecar, WEB, &foreign) && !admits(&bundles, &sidecar, WEB, &namesake));
        assert!(!admits(&bundles, &PeerPolicy::AnyKnown, client, &foreign));
        for account in ["gateway", "hub", "agent", "operator"] {
            let component = format!("spiffe://example.org/ns/isthmus-system/sa/{account}");
            assert!(!admits(&bundles, &PeerPolicy::System { account, trust_domain: None }, &component, &foreign));
            assert!(!admits(&bundles, &sidecar, &component, &foreign));
        }
    }

    #[test]
    fn a_valid_certificate_of_a_revoked_peer_is_refused() {
        let (east, other) = (handmade_root("east.demo"), "spiffe://east.demo/ns/default/sa/other");
        let mut bundles = TrustBundles::from(handmade_bundle("east.demo", &east));
        bundles.set_revocations(Arc::new(Revocations { ids: [id(WEB)].into(), ..Revocations::default() }));
        assert!(!admits(&bundles, &PeerPolicy::AnyKnown, WEB, &east));
        assert!(admits(&bundles, &PeerPolicy::AnyKnown, other, &east));
        bundles.set_revocations(Arc::new(Revocations {
            trust_domains: [domain("east.demo")].into(),
            ..Revocations::default()
        }));
        assert!(!admits(&bundles, &PeerPolicy::AnyKnown, other, &east));
    }
}
