//! Verifies client certificates of external authorities.

use std::sync::Arc;

use mesh::model::{Secret, ServerTls, ServerTlsMode};
use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};

use crate::tls::legacy_certificates;
use crate::tls::material::MaterialError;
use crate::tls::subject_alt_names::{SubjectAltNames, is_pinned};
use crate::tls::trust::TrustStore;

/// Checks the chain, then the names and the pins.
#[derive(Debug)]
struct ClientVerifier {
    chain: Arc<dyn ClientCertVerifier>,
    /// The roots: users configure a client's own certificate as root, and certificates of version 1 are verified directly.
    roots: Vec<CertificateDer<'static>>,
    /// There are revocation lists, which only `chain` checks.
    revocation: bool,
    names: Vec<String>,
    certificates: Vec<String>,
    keys: Vec<String>,
    /// A certificate that fails the checks does not fail the handshake. The client must still have its key.
    admits_any: bool,
}

/// The verifier of a server, with the roots and revocation lists of `source`.
pub(super) fn verifier(tls: &ServerTls, source: &Secret) -> Result<Arc<dyn ClientCertVerifier>, MaterialError> {
    let trust = TrustStore::from_secret(source)?;
    let mut builder = WebPkiClientVerifier::builder_with_provider(trust.roots, identity::provider());
    let revocation = !trust.crls.is_empty();
    if revocation {
        builder = builder.with_crls(trust.crls).only_check_end_entity_revocation().enforce_revocation_expiration();
    }
    if matches!(tls.mode, ServerTlsMode::OptionalMutual | ServerTlsMode::InsecureFallback) {
        builder = builder.allow_unauthenticated();
    }
    let chain = builder.build();
    let chain =
        chain.map_err(|error| MaterialError::new(&source.name, format!("invalid root certificates: {error}")))?;
    Ok(Arc::new(ClientVerifier {
        chain,
        roots: trust.certificates,
        revocation,
        names: tls.subject_alt_names.clone(),
        certificates: tls.certificate_hashes.clone(),
        keys: tls.spki_hashes.clone(),
        admits_any: tls.mode == ServerTlsMode::InsecureFallback,
    }))
}

impl ClientVerifier {
    /// Whether one of the authorities issued the certificate.
    fn verify_chain(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let is_first = legacy_certificates::is_x509_v1(end_entity);
        if is_first && self.revocation {
            return Err(CertificateError::UnknownRevocationStatus.into());
        }
        if legacy_certificates::is_explicitly_trusted(end_entity, &self.roots, now)? {
            return Ok(ClientCertVerified::assertion());
        }
        if is_first {
            return legacy_certificates::verify_leaf(end_entity, &self.roots, now)
                .map(|()| ClientCertVerified::assertion());
        }
        self.chain.verify_client_cert(end_entity, intermediates, now)
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn offer_client_auth(&self) -> bool {
        self.chain.offer_client_auth()
    }

    fn client_auth_mandatory(&self) -> bool {
        self.chain.client_auth_mandatory()
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.chain.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        if self.admits_any {
            return Ok(ClientCertVerified::assertion());
        }
        let verified = self.verify_chain(end_entity, intermediates, now)?;
        let unpinned = self.certificates.is_empty() && self.keys.is_empty();
        if !unpinned && !is_pinned(end_entity, &self.certificates, &self.keys) {
            return Err(CertificateError::ApplicationVerificationFailure.into());
        }
        if !self.names.is_empty() && !SubjectAltNames::of(end_entity).matches_any(&self.names) {
            return Err(CertificateError::ApplicationVerificationFailure.into());
        }
        Ok(verified)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chain.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if legacy_certificates::is_x509_v1(certificate) {
            return legacy_certificates::verify_handshake(message, certificate, signed);
        }
        self.chain.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chain.supported_verify_schemes()
    }
}
