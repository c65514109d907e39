//! What a proxy reads from a bundle while a CA is replaced: there are two roots, the first one issues, and each step has
//! a new serial.

use std::time::SystemTime;

use mesh::model::SpiffeId;
use rustls_pki_types::CertificateDer;
use webpki::EndEntityCert;

use crate::bundle::TrustBundles;
use crate::chain::PeerIdentity;
use crate::credentials::Credentials;
use crate::crypto::{algorithms, sha256};
use crate::leaf;

impl Credentials {
    /// Resolves at the next step of a rotation of the own CA or the peer's. The last step before a root is withdrawn
    /// comes when everybody has a new certificate, so a connection that is replaced then does not break.
    pub async fn wait_for_rotation(&self, peer: &PeerIdentity) {
        let own = self.svid().map_or_else(|| peer.id.clone(), |svid| svid.id().clone());
        let steps = |bundles: &TrustBundles| {
            let rotating = [&own, &peer.id].map(|id| bundles.get(id.trust_domain()).filter(|it| it.roots().len() > 1));
            rotating.map(|bundle| bundle.map(|bundle| bundle.serial()))
        };
        let before = steps(&self.bundles());
        let went_on = |bundles: &TrustBundles| steps(bundles).into_iter().zip(before).any(|(now, before)| now > before);
        if self.watch_bundles().wait_for(|bundles| went_on(bundles)).await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

/// Whether the chain of `id` is from another CA than the one that issues according to `bundles`.
pub fn is_from_other_ca(id: &SpiffeId, chain: &[CertificateDer<'_>], bundles: &TrustBundles) -> bool {
    // Serial 0 is the bundle of a proxy's credential, which is expected to be old.
    let bundle = bundles.get(id.trust_domain()).filter(|bundle| bundle.serial() > 0);
    let issuing = bundle.and_then(|bundle| bundle.roots().first());
    chain.first().zip(issuing).is_some_and(|(own, issuing)| !is_issued_by(own, issuing))
}

/// When a certificate (DER) ends; `None` if it is none.
pub fn not_after(certificate: &[u8]) -> Option<SystemTime> {
    Some(leaf::validity(&leaf::parse(&certificate.into()).ok()?).1)
}

/// SHA-256 of the public key in a certificate (DER); `None` if it is none.
pub fn public_key_hash(certificate: &[u8]) -> Option<[u8; 32]> {
    Some(sha256(leaf::parse(&certificate.into()).ok()?.public_key().raw))
}

/// Whether `issuer` has signed `certificate` (both DER). Nothing else is checked: this authenticates nobody.
pub fn is_issued_by(certificate: &[u8], issuer: &[u8]) -> bool {
    let (certificate, issuer) = (certificate.into(), issuer.into());
    let (Ok(certificate), Ok(parsed)) = (leaf::parse(&certificate), leaf::parse(&issuer)) else { return false };
    // Each library knows algorithms that the other lacks: old roots have SHA-1, and only webpki has P-521.
    let (signed, signature) = (certificate.tbs_certificate.as_ref(), certificate.signature_value.as_ref());
    let by_webpki =
        |key: EndEntityCert<'_>| algorithms().all.iter().any(|it| key.verify_signature(*it, signed, signature).is_ok());
    certificate.issuer().as_raw() == parsed.subject().as_raw()
        && (certificate.verify_signature(Some(parsed.public_key())).is_ok()
            || EndEntityCert::try_from(&issuer).is_ok_and(by_webpki))
}
