//! The proof that one end of an open connection holds the key of a new certificate (ADR 19, after RFC 9261).
//!
//! A proof is the TLS signature scheme (2 bytes), then the signature and the certificates, the sender's own first, each
//! after its length (2 bytes). Numbers are big-endian. The signature covers [`CONTEXT`], the connection's [`Binding`] and
//! the certificates as they are encoded.

use mesh::model::SpiffeId;
use rustls::SignatureScheme;
use rustls_pki_types::CertificateDer;
use webpki::EndEntityCert;

use crate::chain::{PeerIdentity, peer_identity};
use crate::crypto::algorithms;
use crate::peer_error::PeerError;
use crate::renewal_inbox::{Binding, RENEWAL_PROOF_MAX};
use crate::svid::Svid;

/// What the signed text begins with. TLS handshakes and signing requests, which the same key signs, begin differently.
const CONTEXT: &[u8] = b"isthmus-renewal/1\0";

/// Why a proof cannot be made, or is rejected whatever the trust bundles and the time are.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RenewalError {
    /// The certificates do not fit into [`RENEWAL_PROOF_MAX`].
    #[error("the certificate chain does not fit into {RENEWAL_PROOF_MAX} bytes")]
    TooLarge,
    /// The private key cannot sign.
    #[error("the private key cannot sign")]
    Key,
    /// The proof is truncated.
    #[error("the proof is malformed")]
    Malformed,
    /// The certificate is not that of a workload.
    #[error(transparent)]
    Certificate(PeerError),
    /// The certificate names another identity than the handshake did.
    #[error("the certificate is for a different identity, {0}")]
    OtherIdentity(SpiffeId),
    /// The signature is by another key, or for another connection or direction.
    #[error("the signature is not valid for this connection")]
    Signature,
}

/// Proves possession of `svid` on the connection that has this binding.
pub(crate) fn sign(svid: &Svid, binding: &Binding) -> Result<Vec<u8>, RenewalError> {
    let mut certificates = Vec::new();
    for certificate in svid.chain() {
        put_field(&mut certificates, certificate)?;
    }
    let signer = svid.certified().key.choose_scheme(&algorithms().supported_schemes()).ok_or(RenewalError::Key)?;
    let signature = signer.sign(&[CONTEXT, binding, &certificates].concat()).map_err(|_| RenewalError::Key)?;
    let mut proof = u16::from(signer.scheme()).to_be_bytes().to_vec();
    put_field(&mut proof, &signature)?;
    proof.extend(certificates);
    if proof.len() > RENEWAL_PROOF_MAX { Err(RenewalError::TooLarge) } else { Ok(proof) }
}

/// Checks that a proof is for this connection and identity, and returns its certificates. It does **not** check who
/// issued them.
pub(crate) fn verify(proof: &[u8], binding: &Binding, id: &SpiffeId) -> Result<PeerIdentity, RenewalError> {
    let (scheme, rest) = proof.split_first_chunk().ok_or(RenewalError::Malformed)?;
    let (signature, certificates) = take_field(rest)?;
    let (mut chain, mut rest) = (Vec::new(), certificates);
    while !rest.is_empty() {
        let (certificate, after) = take_field(rest)?;
        chain.push(CertificateDer::from(certificate));
        rest = after;
    }
    let renewed = peer_identity(&chain).map_err(RenewalError::Certificate)?;
    if renewed.id != *id {
        return Err(RenewalError::OtherIdentity(renewed.id));
    }
    let key = chain.first().and_then(|own| EndEntityCert::try_from(own).ok()).ok_or(RenewalError::Malformed)?;
    let scheme = SignatureScheme::from(u16::from_be_bytes(*scheme));
    let mut of_scheme = algorithms().mapping.iter().filter(|(known, _)| *known == scheme).flat_map(|(_, all)| *all);
    let text = [CONTEXT, binding, certificates].concat();
    let is_signed = of_scheme.any(|algorithm| key.verify_signature(*algorithm, &text, signature).is_ok());
    if is_signed { Ok(renewed) } else { Err(RenewalError::Signature) }
}

fn put_field(out: &mut Vec<u8>, field: &[u8]) -> Result<(), RenewalError> {
    out.extend(u16::try_from(field.len()).map_err(|_| RenewalError::TooLarge)?.to_be_bytes());
    out.extend(field);
    Ok(())
}

/// The first field, and what follows it.
fn take_field(bytes: &[u8]) -> Result<(&[u8], &[u8]), RenewalError> {
    let (length, rest) = bytes.split_first_chunk().ok_or(RenewalError::Malformed)?;
    rest.split_at_checked(usize::from(u16::from_be_bytes(*length))).ok_or(RenewalError::Malformed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{TestCa, id};

    const WEB: &str = "spiffe://east.demo/ns/default/sa/web";
    const BINDING: Binding = [1; 32];

    #[test]
    fn a_proof_holds_for_one_binding_and_one_identity() {
        let svid = TestCa::new("east.demo").svid(WEB);
        let proof = sign(&svid, &BINDING).unwrap();
        assert_eq!(verify(&proof, &BINDING, &id(WEB)).unwrap().chain(), svid.chain());
        assert_eq!(verify(&proof, &[2; 32], &id(WEB)), Err(RenewalError::Signature));
        let other = id("spiffe://east.demo/ns/default/sa/other");
        assert_eq!(verify(&proof, &BINDING, &other), Err(RenewalError::OtherIdentity(id(WEB))));
    }

    #[test]
    fn a_certificate_is_not_proved_by_the_key_of_its_predecessor() {
        let ca = TestCa::new("east.demo");
        let (old, new) = (ca.svid(WEB), ca.svid(WEB));
        let mut certificates = Vec::new();
        put_field(&mut certificates, &new.chain()[0]).unwrap();
        let signer = old.certified().key.choose_scheme(&algorithms().supported_schemes()).unwrap();
        let mut proof = u16::from(signer.scheme()).to_be_bytes().to_vec();
        put_field(&mut proof, &signer.sign(&[CONTEXT, &BINDING, &certificates].concat()).unwrap()).unwrap();
        proof.extend(certificates);
        assert_eq!(verify(&proof, &BINDING, &id(WEB)), Err(RenewalError::Signature));
    }

    #[test]
    fn every_truncated_or_changed_proof_is_rejected() {
        let proof = sign(&TestCa::new("east.demo").svid(WEB), &BINDING).unwrap();
        for index in 0..proof.len() {
            assert!(verify(&proof[..index], &BINDING, &id(WEB)).is_err(), "{index} bytes");
            let mut changed = proof.clone();
            changed[index] ^= 0x40;
            assert!(verify(&changed, &BINDING, &id(WEB)).is_err(), "byte {index}");
        }
    }
}
