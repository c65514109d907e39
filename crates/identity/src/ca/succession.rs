//! One CA follows another. The old one vouches for the new one twice: by a [`Handover`] to readers of bundles, and by a
//! cross-certificate (RFC 4210 §4.4, "new with old") to TLS peers that know only the old root.

use std::time::SystemTime;

use mesh::model::TrustDomain;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyIdMethod, KeyUsagePurpose};
use rustls_pki_types::CertificateDer;

use super::error::{CaError, IssueError};
use super::{ClusterCa, NOT_BEFORE_ALLOWANCE, root_params, serial_number};
use crate::crypto::{generate_key, hex, sha256};
use crate::files;
use crate::handover::{self, Handover, MAX_HANDOVERS};

/// webpki builds paths through at most so many intermediates.
const MAX_CROSS_CERTIFICATES: usize = 6;

impl ClusterCa {
    /// A new CA, in memory. Its name is its own, so that verifiers need not try it with another root's key.
    pub fn generate(trust_domain: &TrustDomain, now: SystemTime) -> Result<Self, CaError> {
        let key = generate_key().map_err(CaError::Generation)?;
        let mut params = root_params(trust_domain, now).map_err(CaError::Generation)?;
        params.distinguished_name.push(DnType::OrganizationalUnitName, hex(&sha256(key.public_key_raw())[..8]));
        let root = params.self_signed(&key).map_err(CaError::Generation)?;
        Self::new(trust_domain.clone(), root.der().clone(), &files::key_to_pem(key.serialized_der()))
            .map_err(|_| CaError::Generation(rcgen::Error::CouldNotParseKeyPair))
    }

    /// `next` as the successor of this CA.
    pub fn hand_over(&self, next: Self, now: SystemTime) -> Result<Self, IssueError> {
        let signature = self.sign(handover::KIND, handover::payload(&self.trust_domain, &next.root))?.signature;
        let mut handovers = self.handovers.clone();
        handovers.insert(0, Handover { root: self.root.to_vec(), signature });
        handovers.truncate(MAX_HANDOVERS);
        let mut cross_certificates = self.cross_certificates.clone();
        // A renewal that keeps name and key is the same issuer to TLS.
        if self.signer.name != next.signer.name || !self.has_key_of(&next.root) {
            cross_certificates.insert(0, self.cross_certify(&next, now)?);
        }
        cross_certificates.truncate(MAX_CROSS_CERTIFICATES);
        Ok(Self { handovers, cross_certificates, ..next })
    }

    /// Handovers from the preceding CAs, newest first.
    pub fn handovers(&self) -> &[Handover] {
        &self.handovers
    }

    /// Whether a certificate (DER) is for this CA's key.
    pub fn has_key_of(&self, certificate: &[u8]) -> bool {
        let key = self.signer.key.public_key_raw();
        crate::leaf::parse(&certificate.into()).is_ok_and(|it| it.public_key().subject_public_key.data.as_ref() == key)
    }

    /// This CA, with chains that also hold for peers who have missed up to so many `rotations`.
    pub fn cross_certified(&self, rotations: usize) -> Self {
        let chain = self.cross_certificates.iter().take(rotations).chain(&self.intermediates);
        Self { intermediates: chain.take(MAX_CROSS_CERTIFICATES).cloned().collect(), ..self.clone() }
    }

    fn cross_certify(&self, next: &Self, now: SystemTime) -> Result<CertificateDer<'static>, IssueError> {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        params.key_identifier_method =
            next.signer.key_id.clone().map_or(KeyIdMethod::Sha256, KeyIdMethod::PreSpecified);
        params.not_before = (now - NOT_BEFORE_ALLOWANCE).into();
        // An earlier root may outlive both, and the path to it leads through this certificate.
        params.not_after = (now + super::ROOT_LIFETIME).into();
        params.serial_number = Some(serial_number().map_err(IssueError::Random)?);
        self.signer.certify(params, &next.signer.key, Some(&next.signer.name)).map_err(IssueError::Signing)
    }
}
