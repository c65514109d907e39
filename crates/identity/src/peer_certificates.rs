//! Which of its certificates keeps the peer of an open connection trusted.

use std::time::SystemTime;

use crate::bundle::TrustBundles;
use crate::chain::{PeerIdentity, PeerUsage, validate};
use crate::peer_error::PeerError;
use crate::renewal_inbox::{RenewalInbox, Side};
use crate::renewal_proof::{self, RenewalError};

/// The certificates that a peer has presented on one connection.
pub(crate) struct PeerCertificates<'a> {
    of_handshake: &'a PeerIdentity,
    /// The last renewed certificate that the bundles validated. It replaces that of the handshake.
    accepted: Option<Box<PeerIdentity>>,
    /// A certificate whose key the peer holds, but that is not valid here yet: its CA or its time may still come.
    offered: Option<(Box<PeerIdentity>, PeerUsage)>,
}

impl<'a> PeerCertificates<'a> {
    pub(crate) fn new(of_handshake: &'a PeerIdentity) -> Self {
        Self { of_handshake, accepted: None, offered: None }
    }

    /// Takes the certificate of a proof that arrived in `inbox`.
    pub(crate) fn offer(&mut self, proof: &[u8], inbox: &RenewalInbox) -> Result<(), RenewalError> {
        let renewed = renewal_proof::verify(proof, &inbox.peer_binding, &self.of_handshake.id)?;
        let usage = match inbox.peer_side {
            Side::Client => PeerUsage::Client,
            Side::Server => PeerUsage::Server,
        };
        self.offered = Some((Box::new(renewed), usage));
        Ok(())
    }

    /// Until when the peer is trusted, or why it is not.
    pub(crate) fn validate(&mut self, bundles: &TrustBundles, now: SystemTime) -> Result<SystemTime, PeerError> {
        if let Some((offered, usage)) = &self.offered {
            match validate(offered.chain(), bundles, *usage, now) {
                Ok(valid) => {
                    self.accepted = self.offered.take().map(|(renewed, _)| renewed);
                    return Ok(valid.valid_until);
                }
                Err(error) => tracing::debug!(%error, "the renewed certificate of a peer is not valid"),
            }
        }
        let current = self.accepted.as_deref().unwrap_or(self.of_handshake);
        validate(current.chain(), bundles, PeerUsage::Any, now).map(|valid| valid.valid_until)
    }

    /// When the renewed certificate expires, if one was accepted.
    pub(crate) fn renewed_until(&self) -> Option<SystemTime> {
        self.accepted.as_ref().map(|accepted| accepted.not_after)
    }
}

#[cfg(test)]
mod tests {
    use rcgen::ExtendedKeyUsagePurpose;

    use super::*;
    use crate::testing::{HOUR, TestCa, bundles, handmade_bundle, handmade_root, id, leaf_params, mint};
    use crate::{Svid, peer_identity};

    const WEB: &str = "spiffe://east.demo/ns/default/sa/web";

    /// The certificates of a client that has presented `renewed`.
    fn offered<'a>(first: &'a PeerIdentity, renewed: &Svid) -> PeerCertificates<'a> {
        let (mut certificates, inbox) = (PeerCertificates::new(first), RenewalInbox::new(Side::Client, [1; 32]));
        certificates.offer(&renewal_proof::sign(renewed, &[1; 32]).unwrap(), &inbox).unwrap();
        certificates
    }

    #[test]
    fn a_renewed_certificate_applies_from_its_start_to_its_end() {
        let (ca, now) = (TestCa::new("east.demo"), SystemTime::now());
        let first = peer_identity(ca.svid(WEB).chain()).unwrap();
        let renewed = ca.ca.issue_with_validity(&id(WEB), now + HOUR / 2, now + 3 * HOUR).unwrap();
        let (mut certificates, bundles) = (offered(&first, &renewed), bundles([&ca]));
        assert_eq!(certificates.validate(&bundles, now), Ok(first.not_after));
        assert_eq!(certificates.validate(&bundles, now + 2 * HOUR), Ok(renewed.not_after()));
        assert_eq!(certificates.validate(&bundles, now + 4 * HOUR), Err(PeerError::Expired { id: id(WEB) }));
    }

    #[test]
    fn a_certificate_of_another_ca_applies_only_when_that_ca_is_trusted() {
        let (old, new, now) = (TestCa::new("east.demo"), TestCa::new("east.demo"), SystemTime::now());
        let first = peer_identity(old.svid(WEB).chain()).unwrap();
        let renewed = new.ca.issue_with_new_key(&id(WEB), 3 * HOUR, now).unwrap();
        let mut certificates = offered(&first, &renewed);
        assert_eq!(certificates.validate(&bundles([&old]), now), Ok(first.not_after));
        assert!(certificates.validate(&bundles([&old]), now + 2 * HOUR).is_err());
        assert_eq!(certificates.validate(&bundles([&new]), now), Ok(renewed.not_after()));
        assert_eq!(certificates.validate(&bundles([&old]), now), Err(PeerError::UnknownIssuer { id: id(WEB) }));
    }

    #[test]
    fn a_server_only_certificate_does_not_renew_a_client() {
        let root = handmade_root("east.demo");
        let mut params = leaf_params(&[WEB]);
        let first = peer_identity(&[mint(&params, &root).0]).unwrap();
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let (certificate, key) = mint(&params, &root);
        let mut certificates = offered(&first, &Svid::new(vec![certificate], key).unwrap());
        certificates.validate(&handmade_bundle("east.demo", &root).into(), SystemTime::now()).unwrap();
        assert_eq!(certificates.renewed_until(), None);
    }
}
