//! Leaf certificates that OpenSSL and BoringSSL accept and webpki does not: those of X.509 version 1, which `openssl
//! x509 -req` made of a request without extensions before OpenSSL 3.2, and CA certificates used as leaves.

use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::verify_tls13_signature_with_raw_key;
use rustls::pki_types::{CertificateDer, SubjectPublicKeyInfoDer, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error};
use x509_parser::oid_registry::{
    OID_PKCS1_SHA256WITHRSA, OID_PKCS1_SHA384WITHRSA, OID_PKCS1_SHA512WITHRSA, OID_SIG_ECDSA_WITH_SHA256,
    OID_SIG_ECDSA_WITH_SHA384, OID_SIG_ED25519,
};
use x509_parser::prelude::{FromDer, X509Certificate, X509Version};

/// Whether a certificate is of version 1.
pub(super) fn is_x509_v1(certificate: &CertificateDer<'_>) -> bool {
    read(certificate).is_ok_and(|certificate| certificate.version() == X509Version::V1)
}

/// Whether a certificate is itself a trusted one, and valid now.
pub(super) fn is_explicitly_trusted(
    certificate: &CertificateDer<'_>,
    trusted: &[CertificateDer<'_>],
    now: UnixTime,
) -> Result<bool, Error> {
    let found = trusted.iter().any(|known| known.as_ref() == certificate.as_ref());
    if found {
        verify_validity(&read(certificate)?, now)?;
    }
    Ok(found)
}

/// Whether one of these authorities signed a leaf directly, and both are valid now. Chains are not followed.
pub(super) fn verify_leaf(
    leaf: &CertificateDer<'_>,
    authorities: &[CertificateDer<'_>],
    now: UnixTime,
) -> Result<(), Error> {
    let leaf = read(leaf)?;
    verify_validity(&leaf, now)?;
    // The same as webpki: no MD5, no SHA-1.
    let strong = [
        OID_PKCS1_SHA256WITHRSA,
        OID_PKCS1_SHA384WITHRSA,
        OID_PKCS1_SHA512WITHRSA,
        OID_SIG_ECDSA_WITH_SHA256,
        OID_SIG_ECDSA_WITH_SHA384,
        OID_SIG_ED25519,
    ];
    if !strong.contains(&leaf.signature_algorithm.algorithm) {
        return Err(CertificateError::BadSignature.into());
    }
    for authority in authorities {
        let authority = read(authority)?;
        if authority.subject() == leaf.issuer()
            && authority.is_ca()
            && leaf.verify_signature(Some(authority.public_key())).is_ok()
        {
            return verify_validity(&authority, now);
        }
    }
    Err(CertificateError::UnknownIssuer.into())
}

/// Verifies a TLS 1.3 handshake signature by the key in a certificate of version 1.
pub(super) fn verify_handshake(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, Error> {
    let certificate = read(certificate)?;
    let key = SubjectPublicKeyInfoDer::from(certificate.public_key().raw);
    let algorithms = &identity::provider().signature_verification_algorithms;
    verify_tls13_signature_with_raw_key(message, &key, signed, algorithms)
}

/// The same for TLS 1.2, where a signature scheme does not determine the curve.
pub(super) fn verify_tls12_handshake(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, Error> {
    let certificate = read(certificate)?;
    let key = &certificate.public_key().subject_public_key.data;
    let schemes = identity::provider().signature_verification_algorithms.mapping.iter();
    let mut algorithms = schemes.filter(|(scheme, _)| *scheme == signed.scheme).flat_map(|(_, algorithms)| *algorithms);
    let is_valid = algorithms.any(|algorithm| algorithm.verify_signature(key, message, signed.signature()).is_ok());
    if is_valid { Ok(HandshakeSignatureValid::assertion()) } else { Err(CertificateError::BadSignature.into()) }
}

/// Whether an authority may issue only certain names. One that cannot be read counts as constrained.
pub(super) fn has_name_constraints(authority: &CertificateDer<'_>) -> bool {
    !read(authority).is_ok_and(|authority| matches!(authority.name_constraints(), Ok(None)))
}

fn read<'a>(certificate: &'a CertificateDer<'_>) -> Result<X509Certificate<'a>, Error> {
    let (_, certificate) = X509Certificate::from_der(certificate).map_err(|_| CertificateError::BadEncoding)?;
    Ok(certificate)
}

fn verify_validity(certificate: &X509Certificate<'_>, now: UnixTime) -> Result<(), Error> {
    let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
    let validity = certificate.validity();
    if now < validity.not_before.timestamp() {
        return Err(CertificateError::NotValidYet.into());
    }
    if now > validity.not_after.timestamp() {
        return Err(CertificateError::Expired.into());
    }
    Ok(())
}
