//! Decodes the blocks that `pem_blocks` finds.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_PAD_INDIFFERENT;
use pem_blocks::{Block, Error, TRUSTED_CERTIFICATE};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer};
use x509_parser::asn1_rs::{Any, Class, FromDer as _, Oid, Tag};

/// The OIDs of the purposes that allow TLS: `serverAuth`, `clientAuth` and `anyExtendedKeyUsage`.
const TLS_PURPOSES: [&str; 3] = ["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2", "2.5.29.37.0"];

/// Decodes all certificates in a PEM file, in their order. Fails if there is none.
pub fn decode_certificates(text: &[u8]) -> Result<Vec<CertificateDer<'static>>, Error> {
    let mut certificates = Vec::new();
    for block in pem_blocks::certificates(text)? {
        let der = decode(&block)?;
        let der = if block.label == TRUSTED_CERTIFICATE { trusted_for_tls(&der) } else { Some(&der[..]) };
        certificates.extend(der.map(|der| CertificateDer::from(der.to_vec())));
    }

    if certificates.is_empty() {
        return Err(Error::OtherBlocks { wanted: "certificate for TLS", found: TRUSTED_CERTIFICATE.to_owned() });
    }
    Ok(certificates)
}

/// The first private key in a PEM file. rustls decodes it in constant time.
pub(crate) fn decode_private_key(text: &[u8]) -> Result<PrivateKeyDer<'static>, Error> {
    let block = pem_blocks::private_key(text)?;
    PrivateKeyDer::from_pem_slice(block.to_pem().as_bytes()).map_err(|_| Error::NotBase64(block.label))
}

/// Decodes all revocation lists in a PEM file. Fails if there is none.
pub fn decode_revocation_lists(text: &[u8]) -> Result<Vec<CertificateRevocationListDer<'static>>, Error> {
    pem_blocks::revocation_lists(text)?.iter().map(|block| decode(block).map(Into::into)).collect()
}

fn decode(block: &Block) -> Result<Vec<u8>, Error> {
    STANDARD_PAD_INDIFFERENT.decode(&block.base64).map_err(|_| Error::NotBase64(block.label.clone()))
}

/// Returns the certificate without the trust settings that OpenSSL appends. `None` if the settings rule out TLS, as
/// they do for the distrusted CAs in the bundles of operating systems.
fn trusted_for_tls(der: &[u8]) -> Option<&[u8]> {
    let (settings, _) = Any::from_der(der).ok()?;
    let certificate = &der[..der.len() - settings.len()];
    if settings.is_empty() {
        return Some(certificate);
    }

    let names_tls = |purposes: &Any<'_>| {
        let mut purposes = members(purposes).filter_map(|purpose| Oid::try_from(purpose).ok());
        purposes.any(|purpose| TLS_PURPOSES.contains(&purpose.to_id_string().as_str()))
    };
    let (_, settings) = Any::from_der(settings).ok()?;
    let allows = members(&settings).all(|setting| match (setting.class(), setting.tag()) {
        // The trusted purposes, then the rejected purposes.
        (Class::Universal, Tag::Sequence) => names_tls(&setting),
        (Class::ContextSpecific, Tag(0)) => !names_tls(&setting),
        _ => true,
    });
    allows.then_some(certificate)
}

fn members<'a>(sequence: &Any<'a>) -> impl Iterator<Item = Any<'a>> + use<'a> {
    let mut rest = sequence.data;
    std::iter::from_fn(move || {
        let member;
        (rest, member) = Any::from_der(rest).ok()?;
        Some(member)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::generate_key;
    use crate::files::pem;

    #[test]
    fn trust_settings_decide_whether_a_certificate_is_taken() {
        const SERVER: &[u8] = b"\x06\x08\x2b\x06\x01\x05\x05\x07\x03\x01";
        const EMAIL: &[u8] = b"\x06\x08\x2b\x06\x01\x05\x05\x07\x03\x04";
        let trust = b"\x30\x0c\x30\x0a".as_slice();
        let reject = b"\x30\x0c\xa0\x0a".as_slice();
        let certificate = rcgen::CertificateParams::default().self_signed(&generate_key().unwrap()).unwrap();

        for (settings, is_taken) in [
            (Vec::new(), true),
            ([trust, SERVER].concat(), true),
            ([reject, EMAIL].concat(), true),
            ([trust, EMAIL].concat(), false),
            ([reject, SERVER].concat(), false),
        ] {
            let text = pem(TRUSTED_CERTIFICATE, &[certificate.der().to_vec(), settings.clone()].concat());
            let expected = is_taken.then(|| vec![certificate.der().clone()]);
            assert_eq!(decode_certificates(text.as_bytes()).ok(), expected, "{settings:x?}");
        }
    }
}
