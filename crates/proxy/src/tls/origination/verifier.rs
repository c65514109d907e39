//! Verifies the certificates of servers.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};

use crate::tls::legacy_certificates;
use crate::tls::subject_alt_names::SubjectAltNames;
use crate::tls::trust::TrustStore;

/// Verifies the chain by roots and revocation lists, then the name: the server's, or one of a list.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    /// `None`: any certificate is accepted.
    chain: Option<Arc<WebPkiServerVerifier>>,
    /// Certificates that are trusted directly: users configure a server's own certificate as root.
    pinned: Vec<CertificateDer<'static>>,
    /// Empty: the server's name.
    names: Vec<String>,
}

impl ServerVerifier {
    /// Accepts any server.
    pub(super) fn accept_any() -> Self {
        Self { chain: None, pinned: Vec::new(), names: Vec::new() }
    }

    /// Trusts servers of these roots; with a revocation list, only those that it covers.
    pub(super) fn new(trust: TrustStore, names: Vec<String>) -> Result<Self, String> {
        let mut builder = WebPkiServerVerifier::builder_with_provider(trust.roots, identity::provider());
        if !trust.crls.is_empty() {
            builder = builder.with_crls(trust.crls).only_check_end_entity_revocation().enforce_revocation_expiration();
        }
        let chain = builder.build().map_err(|error| format!("invalid root certificates: {error}"))?;
        Ok(Self { chain: Some(chain), pinned: trust.certificates, names })
    }

    /// If any certificate is accepted, a signature by its key proves nothing. Checking it would only reject certificates that
    /// webpki cannot read, such as those of version 1 or with short RSA keys.
    fn accepts_any(&self) -> bool {
        self.chain.is_none()
    }

    fn verify_names(&self, certificate: &CertificateDer<'_>, server: &ServerName<'_>) -> Result<(), Error> {
        let names = SubjectAltNames::of(certificate);
        let found = match self.names.is_empty() {
            true => names.matches(&server.to_str()),
            false => names.matches_any(&self.names),
        };
        if found { Ok(()) } else { Err(CertificateError::NotValidForName.into()) }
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
        if legacy_certificates::is_explicitly_trusted(end_entity, &self.pinned, now)? {
            self.verify_names(end_entity, server_name)?;
            return Ok(ServerCertVerified::assertion());
        }
        let verified = chain.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now);
        match verified {
            Ok(verified) if self.names.is_empty() => Ok(verified),
            // The name is checked last: the chain is valid.
            Ok(_)
            | Err(Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) if !self.names.is_empty() => {
                self.verify_names(end_entity, server_name)?;
                Ok(ServerCertVerified::assertion())
            }
            other => other,
        }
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
        verify_tls12_signature(message, certificate, signed, &identity::provider().signature_verification_algorithms)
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
        verify_tls13_signature(message, certificate, signed, &identity::provider().signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        identity::provider().signature_verification_algorithms.supported_schemes()
    }
}
