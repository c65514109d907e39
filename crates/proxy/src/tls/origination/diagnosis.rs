//! Explains why a server's certificate was rejected. rustls reports several causes only as a bad signature.

use std::sync::Arc;
use std::{io, iter};

use rustls::pki_types::CertificateDer;
use rustls::{CertificateError, Error, OtherError};
use x509_parser::oid_registry::{OID_PKCS1_MD5WITHRSAENC, OID_PKCS1_SHA1WITHRSA};
use x509_parser::prelude::{FromDer, X509Certificate, X509Version};
use x509_parser::public_key::PublicKey;

const ECDSA_WITH_SHA1: &str = "1.2.840.10045.4.1";
const RSA_BYTES_MIN: usize = 2048 / 8;

/// A certificate that other TLS libraries may accept, and this one cannot verify.
#[derive(Debug, thiserror::Error)]
#[error("cannot verify the certificate {subject:?}: {why}")]
struct Unverifiable {
    subject: String,
    why: &'static str,
}

/// Replaces the error of a chain if one of its certificates cannot be verified at all. The server's own comes first.
pub(super) fn diagnose<'a>(
    error: Error,
    leaf: &'a CertificateDer<'a>,
    issuers: impl Iterator<Item = &'a CertificateDer<'a>>,
) -> Error {
    if matches!(error, Error::InvalidCertificate(CertificateError::Expired | CertificateError::ExpiredContext { .. })) {
        return error;
    }
    let read = |der: &'a CertificateDer<'a>| X509Certificate::from_der(der).ok().map(|(_, certificate)| certificate);
    let issuers: Vec<_> = issuers.filter_map(read).collect();
    let Some(leaf) = read(leaf) else { return error };
    let chain = iter::successors(Some(&leaf), |below| issuers.iter().find(|issuer| issuer.subject() == below.issuer()));
    let weak = chain.take(issuers.len() + 1).find_map(|certificate| Some((certificate, weakness(certificate)?)));
    let Some((certificate, why)) = weak.or_else(|| Some((&leaf, flaw_of_leaf(&leaf)?))) else { return error };
    let unverifiable = Unverifiable { subject: certificate.subject().to_string(), why };
    CertificateError::Other(OtherError(Arc::new(unverifiable))).into()
}

fn weakness(certificate: &X509Certificate<'_>) -> Option<&'static str> {
    let signature = &certificate.signature_algorithm.algorithm;
    let has_weak_hash = [OID_PKCS1_MD5WITHRSAENC, OID_PKCS1_SHA1WITHRSA].contains(signature)
        || signature.to_id_string() == ECDSA_WITH_SHA1;
    // The signature of a root is not checked.
    if has_weak_hash && certificate.subject() != certificate.issuer() {
        return Some("it is signed with SHA-1 or MD5; hint: have it issued again with SHA-256");
    }
    matches!(certificate.public_key().parsed(), Ok(PublicKey::RSA(key)) if key.modulus.len() < RSA_BYTES_MIN)
        .then_some("its RSA key is shorter than 2048 bits; hint: have it issued again with a longer key")
}

fn flaw_of_leaf(leaf: &X509Certificate<'_>) -> Option<&'static str> {
    if leaf.is_ca() {
        return Some("it is a CA certificate; hint: add the certificate itself to tls.caCertificates");
    }
    (leaf.version() == X509Version::V1).then_some(
        "it has X.509 version 1, which needs its direct issuer in tls.caCertificates and no tls.caCrl; \
         hint: have it issued again with a subjectAltName",
    )
}

/// The message for a failed handshake.
pub(super) fn explain(error: &io::Error) -> String {
    let Some(Error::InvalidCertificate(why)) = error.get_ref().and_then(|cause| cause.downcast_ref()) else {
        return error.to_string();
    };
    let hint = match why {
        CertificateError::Other(OtherError(cause)) if cause.is::<Unverifiable>() => return cause.to_string(),
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
            "set tls.sni or tls.subjectAltNames of the DestinationRule to a name in the certificate"
        }
        CertificateError::UnknownIssuer => {
            "add the server's CA to tls.caCertificates or tls.credentialName, or to a BackendTLSPolicy's caCertificateRefs"
        }
        _ => "inspect the server's certificates with `openssl s_client -showcerts`",
    };
    format!("{error}; hint: {hint}")
}
