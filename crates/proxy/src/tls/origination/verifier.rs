//! Verifies the certificates of servers.

use std::iter;
use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};

use super::diagnosis::diagnose;
use crate::tls::legacy_certificates;
use crate::tls::subject_alt_names::{SubjectAltNames, has_only_common_name};
use crate::tls::trust::TrustStore;

/// Verifies the chain by roots and revocation lists, then the name: the server's, or one of a list.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    /// `None`: any certificate is accepted.
    chain: Option<Arc<WebPkiServerVerifier>>,
    /// The configured roots, which may include a server's own certificate. Empty with the system's roots.
    roots: Vec<CertificateDer<'static>>,
    has_revocations: bool,
    /// Empty: the server's name.
    names: Vec<String>,
}

impl ServerVerifier {
    /// Accepts any server.
    pub(super) fn accept_any() -> Self {
        Self { chain: None, roots: Vec::new(), has_revocations: false, names: Vec::new() }
    }

    /// Trusts servers of these roots; with a revocation list, only those that it covers.
    pub(super) fn new(trust: TrustStore, names: Vec<String>) -> Result<Self, String> {
        let mut builder = WebPkiServerVerifier::builder_with_provider(trust.roots, identity::provider());
        let has_revocations = !trust.crls.is_empty();
        if has_revocations {
            builder = builder.with_crls(trust.crls).only_check_end_entity_revocation().enforce_revocation_expiration();
        }
        let chain = builder.build().map_err(|error| format!("invalid root certificates: {error}"))?;
        Ok(Self { chain: Some(chain), roots: trust.certificates, has_revocations, names })
    }

    /// If any certificate is accepted, a signature by its key proves nothing. Checking it would only reject certificates that
    /// webpki cannot read, such as those of version 1 or with short RSA keys.
    fn accepts_any(&self) -> bool {
        self.chain.is_none()
    }

    /// Whether the certificate has an expected name. Public CAs must not issue certificates with only a common name, and
    /// webpki does not apply name constraints to a common name.
    fn has_name(&self, leaf: &CertificateDer<'_>, intermediates: &[CertificateDer<'_>], server: &str) -> bool {
        let names = SubjectAltNames::of(leaf);
        if !self.names.is_empty() {
            return names.matches_any(&self.names);
        }
        let is_constrained = || intermediates.iter().chain(&self.roots).any(legacy_certificates::has_name_constraints);
        names.matches(server) || (!self.roots.is_empty() && has_only_common_name(leaf, server) && !is_constrained())
    }
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(chain) = &self.chain else { return Ok(ServerCertVerified::assertion()) };
        let diagnosed = |error| diagnose(error, end_entity, intermediates.iter().chain(&self.roots));
        let mismatch = if legacy_certificates::is_explicitly_trusted(end_entity, &self.roots, now)? {
            CertificateError::NotValidForName
        } else if legacy_certificates::is_x509_v1(end_entity) && !self.has_revocations {
            legacy_certificates::verify_leaf(end_entity, &self.roots, now).map_err(diagnosed)?;
            CertificateError::NotValidForName
        } else {
            match chain.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now) {
                Ok(verified) if self.names.is_empty() => return Ok(verified),
                Ok(_) => CertificateError::NotValidForName,
                // The name is checked last: the chain is valid.
                Err(Error::InvalidCertificate(
                    why @ (CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. }),
                )) => why,
                Err(error) => return Err(diagnosed(error)),
            }
        };
        let has_name = self.has_name(end_entity, intermediates, &server_name.to_str());
        if has_name { Ok(ServerCertVerified::assertion()) } else { Err(mismatch.into()) }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.accepts_any() {
            return Ok(HandshakeSignatureValid::assertion());
        }
        let algorithms = &identity::provider().signature_verification_algorithms;
        let verified = match legacy_certificates::is_x509_v1(certificate) {
            true => legacy_certificates::verify_tls12_handshake(message, certificate, signed),
            false => verify_tls12_signature(message, certificate, signed, algorithms),
        };
        verified.map_err(|error| diagnose(error, certificate, iter::empty()))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.accepts_any() {
            return Ok(HandshakeSignatureValid::assertion());
        }
        let algorithms = &identity::provider().signature_verification_algorithms;
        let verified = match legacy_certificates::is_x509_v1(certificate) {
            true => legacy_certificates::verify_handshake(message, certificate, signed),
            false => verify_tls13_signature(message, certificate, signed, algorithms),
        };
        verified.map_err(|error| diagnose(error, certificate, iter::empty()))
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        identity::provider().signature_verification_algorithms.supported_schemes()
    }
}
