//! The certificate authority of one cluster (or of the hub): one root, its key, and what it issues and signs.

mod directory;
mod document;
pub(crate) mod error;
pub(crate) mod provided;
mod signer;
mod succession;

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use mesh::model::{SpiffeId, TrustDomain};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    KeyUsagePurpose, PublicKeyData, SanType, SerialNumber, SigningKey, SubjectPublicKeyInfo,
};
use rustls_pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use x509_parser::certification_request::X509CertificationRequest;
use x509_parser::prelude::FromDer;

use crate::bundle::{BundleError, TrustBundle};
use crate::crypto::{self, sha256};
use crate::files;
use crate::handover::Handover;
use crate::leaf;
use crate::signed::{SIGNED_CONTEXT, SignatureError, SignedPayload, signed_text};
use crate::svid::Svid;
use error::IssueError;
use signer::Signer;

/// How far before "now" a certificate begins, so that a peer whose clock is behind accepts it: clocks may be 10 minutes
/// ahead or behind, the issuer's and the peer's 20 minutes apart. A peer that is ahead of the issuer by more than the
/// rest of a certificate's life finds it expired.
pub const NOT_BEFORE_ALLOWANCE: Duration = Duration::from_secs(25 * 60);

/// The extended key usage of workload SVIDs.
const CLIENT_AND_SERVER_AUTH: [ExtendedKeyUsagePurpose; 2] =
    [ExtendedKeyUsagePurpose::ClientAuth, ExtendedKeyUsagePurpose::ServerAuth];

/// How long a root made here lives: ten years.
pub const ROOT_LIFETIME: Duration = Duration::from_secs(3652 * 24 * 3600);

/// The CA of one trust domain. Its directory (0700) holds `ca.crt` and `ca.key` (0600). Its `Debug` shows no key.
///
/// Its *root* is what peers trust: the CA's own certificate, also if that is an intermediate of another CA.
#[derive(Clone)]
pub struct ClusterCa {
    trust_domain: TrustDomain,
    root: CertificateDer<'static>,
    root_not_after: SystemTime,
    signer: Arc<Signer>,
    key_pem: String,
    /// The operator brought it, so only the operator replaces it.
    is_provided: bool,
    /// Sent after each issued certificate.
    intermediates: Vec<CertificateDer<'static>>,
    /// Handovers from the preceding CAs, newest first.
    handovers: Vec<Handover>,
    /// Its key as certified by the CA before it, then that one's, and so on.
    cross_certificates: Vec<CertificateDer<'static>>,
}

impl ClusterCa {
    /// The error says what is wrong with the key.
    fn new(trust_domain: TrustDomain, root: CertificateDer<'static>, key_pem: &str) -> Result<Self, String> {
        let key = files::key_from_pem(key_pem).map_err(|_| "it has no unencrypted private key in PEM")?;
        let key = KeyPair::try_from(&key)
            .map_err(|_| "unsupported key: expected RSA with 2048 to 8192 bits, or ECDSA on a NIST curve")?;
        let certificate = leaf::parse(&root).map_err(|_| "its certificate is malformed")?;
        if certificate.public_key().subject_public_key.data.as_ref() != key.public_key_raw() {
            return Err("the key does not match the CA's certificate".to_owned());
        }
        Ok(Self {
            trust_domain,
            root_not_after: leaf::validity(&certificate).1,
            signer: Arc::new(Signer::new(&certificate, key)),
            root,
            key_pem: key_pem.trim().to_owned(),
            is_provided: false,
            intermediates: Vec::new(),
            handovers: Vec::new(),
            cross_certificates: Vec::new(),
        })
    }

    /// `sha256:<hex>` of the root.
    pub fn fingerprint(&self) -> String {
        crate::bundle::root_hash(&self.root)
    }

    /// When the root ends, or a certificate above it.
    pub fn not_after(&self) -> SystemTime {
        self.root_not_after
    }

    /// Whether the operator brought it; else it was generated here.
    pub fn is_provided(&self) -> bool {
        self.is_provided
    }

    /// The trust domain of this CA.
    pub fn trust_domain(&self) -> &TrustDomain {
        &self.trust_domain
    }

    /// The root certificate, DER.
    pub fn root_der(&self) -> &CertificateDer<'static> {
        &self.root
    }

    /// The bundle that consists of this root, at a serial.
    pub fn bundle(&self, serial: u64) -> Result<TrustBundle, BundleError> {
        TrustBundle::new(self.trust_domain.clone(), serial, vec![self.root.clone()])
    }

    /// Certifies the key of a request (PKCS #10 DER) as `id`. The request's signature must prove that its sender holds
    /// the key; the names and extensions that it asks for are ignored. The certificate is the first of the chain; it is valid
    /// from [`NOT_BEFORE_ALLOWANCE`] before `now` for `ttl` after it, and never longer than the root.
    pub fn issue(
        &self,
        csr_der: &[u8],
        id: &SpiffeId,
        ttl: Duration,
        now: SystemTime,
    ) -> Result<Vec<CertificateDer<'static>>, IssueError> {
        self.issue_with_uses(csr_der, id, &CLIENT_AND_SERVER_AUTH, ttl, now)
    }

    /// As [`ClusterCa::issue`], for the server side of connections only: nobody accepts the certificate from a client.
    pub fn issue_server_only(
        &self,
        csr_der: &[u8],
        id: &SpiffeId,
        ttl: Duration,
        now: SystemTime,
    ) -> Result<Vec<CertificateDer<'static>>, IssueError> {
        self.issue_with_uses(csr_der, id, &[ExtendedKeyUsagePurpose::ServerAuth], ttl, now)
    }

    fn issue_with_uses(
        &self,
        csr_der: &[u8],
        id: &SpiffeId,
        uses: &[ExtendedKeyUsagePurpose],
        ttl: Duration,
        now: SystemTime,
    ) -> Result<Vec<CertificateDer<'static>>, IssueError> {
        self.check_domain(id)?;
        let key = request_key(csr_der)?;
        let validity = self.validity_window(ttl, now)?;
        self.certify(&key, id, uses, validity)
    }

    /// Makes a key here and certifies it as `id`: for the agent itself, for hub nodes and for operators.
    pub fn issue_with_new_key(&self, id: &SpiffeId, ttl: Duration, now: SystemTime) -> Result<Svid, IssueError> {
        self.check_domain(id)?;
        let (not_before, not_after) = self.validity_window(ttl, now)?;
        self.issue_with_validity(id, not_before, not_after)
    }

    /// As [`ClusterCa::issue_with_new_key`], with a chosen validity and for **any** identity, also one outside of the trust
    /// domain. Who holds a CA key can mint such certificates anyway; tests mint them here to see them rejected.
    pub fn issue_with_validity(
        &self,
        id: &SpiffeId,
        not_before: SystemTime,
        not_after: SystemTime,
    ) -> Result<Svid, IssueError> {
        let key = crate::crypto::generate_key().map_err(IssueError::Signing)?;
        let chain = self.certify(&key, id, &CLIENT_AND_SERVER_AUTH, (not_before, not_after))?;
        Svid::new(chain, PrivatePkcs8KeyDer::from(key.serialize_der())).map_err(IssueError::Svid)
    }

    /// As [`ClusterCa::issue_with_new_key`], for a server whose clients verify its host name and know no identities, such
    /// as an API server that calls a webhook. Nobody accepts the certificate from a client.
    pub fn issue_for_host(
        &self,
        id: &SpiffeId,
        host: &str,
        ttl: Duration,
        now: SystemTime,
    ) -> Result<Svid, IssueError> {
        self.check_domain(id)?;
        let validity = self.validity_window(ttl, now)?;
        let host = SanType::DnsName(host.try_into().map_err(IssueError::Signing)?);
        let key = crate::crypto::generate_key().map_err(IssueError::Signing)?;
        let names = vec![uri(&id.to_string()).map_err(IssueError::Signing)?, host];
        let chain = self.certify_names(&key, names, &[ExtendedKeyUsagePurpose::ServerAuth], validity)?;
        Svid::new(chain, PrivatePkcs8KeyDer::from(key.serialize_der())).map_err(IssueError::Svid)
    }

    /// Signs a fact of this cluster. `kind` says what the payload is, so that it cannot pass for another kind.
    pub fn sign(&self, kind: &str, payload: Vec<u8>) -> Result<SignedPayload, IssueError> {
        let text = signed_text(kind, &payload).map_err(IssueError::Ambiguous)?;
        let signature = self.signer.key.sign(&text).map_err(IssueError::Signing)?;
        Ok(SignedPayload { kind: kind.to_owned(), payload, signature, signer: sha256(&self.root).to_vec() })
    }

    /// Proves possession of the CA key by signing `message`, which must begin with a context of its own (such as
    /// `isthmus-join/1\0`) and can be neither a certificate nor a signed fact.
    pub fn prove_possession(&self, message: &[u8]) -> Result<Vec<u8>, IssueError> {
        const DER_SEQUENCE: u8 = 0x30;
        if message.starts_with(SIGNED_CONTEXT) || message.first().is_none_or(|first| *first == DER_SEQUENCE) {
            return Err(IssueError::Ambiguous(SignatureError::Kind));
        }
        self.signer.key.sign(message).map_err(IssueError::Signing)
    }

    fn check_domain(&self, id: &SpiffeId) -> Result<(), IssueError> {
        if *id.trust_domain() == self.trust_domain {
            return Ok(());
        }
        Err(IssueError::ForeignTrustDomain { id: id.clone(), trust_domain: self.trust_domain.clone() })
    }

    fn validity_window(&self, ttl: Duration, now: SystemTime) -> Result<(SystemTime, SystemTime), IssueError> {
        let not_before = now.checked_sub(NOT_BEFORE_ALLOWANCE).ok_or(IssueError::Validity)?;
        let not_after = now.checked_add(ttl).ok_or(IssueError::Validity)?.min(self.root_not_after);
        if not_after <= now {
            return Err(IssueError::Validity);
        }
        Ok((not_before, not_after))
    }

    fn certify(
        &self,
        key: &impl PublicKeyData,
        id: &SpiffeId,
        uses: &[ExtendedKeyUsagePurpose],
        validity: (SystemTime, SystemTime),
    ) -> Result<Vec<CertificateDer<'static>>, IssueError> {
        self.certify_names(key, vec![uri(&id.to_string()).map_err(IssueError::Signing)?], uses, validity)
    }

    fn certify_names(
        &self,
        key: &impl PublicKeyData,
        names: Vec<SanType>,
        uses: &[ExtendedKeyUsagePurpose],
        (not_before, not_after): (SystemTime, SystemTime),
    ) -> Result<Vec<CertificateDer<'static>>, IssueError> {
        if not_after <= not_before {
            return Err(IssueError::Validity);
        }
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        params.subject_alt_names = names;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = uses.to_vec();
        params.is_ca = IsCa::ExplicitNoCa;
        params.not_before = not_before.into();
        params.not_after = not_after.into();
        params.serial_number = Some(serial_number().map_err(IssueError::Random)?);
        let certificate = self.signer.certify(params, key, None).map_err(IssueError::Signing)?;
        Ok([certificate].into_iter().chain(self.intermediates.iter().cloned()).collect())
    }
}

impl fmt::Debug for ClusterCa {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut out = f.debug_struct("ClusterCa");
        out.field("trust_domain", &self.trust_domain).field("root", &self.fingerprint());
        out.finish_non_exhaustive()
    }
}

fn root_params(trust_domain: &TrustDomain, now: SystemTime) -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::OrganizationName, "Isthmus");
    params.distinguished_name.push(DnType::CommonName, format!("{trust_domain} root"));
    // SPIFFE X509-SVID §3: a signing certificate is itself an SVID whose id has no path.
    params.subject_alt_names = vec![uri(&format!("spiffe://{trust_domain}"))?];
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    // Without digitalSignature the root could not sign facts.
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign, KeyUsagePurpose::DigitalSignature];
    params.not_before = (now - NOT_BEFORE_ALLOWANCE).into();
    params.not_after = (now + ROOT_LIFETIME).into();
    params.serial_number = Some(serial_number().map_err(|_| rcgen::Error::RingUnspecified)?);
    Ok(params)
}

fn uri(text: &str) -> Result<SanType, rcgen::Error> {
    Ok(SanType::URI(text.try_into()?))
}

/// 127 random bits: unique without a counter, and positive as RFC 5280 §4.1.2.2 demands.
fn serial_number() -> Result<SerialNumber, crypto::RandomError> {
    let mut bytes = crypto::random::<16>()?;
    bytes[0] = (bytes[0] & 0x7f) | 0x40;
    Ok(SerialNumber::from_slice(&bytes))
}

/// Takes the public key out of a request whose signature proves possession of it.
fn request_key(csr_der: &[u8]) -> Result<SubjectPublicKeyInfo, IssueError> {
    let Ok(([], request)) = X509CertificationRequest::from_der(csr_der) else {
        return Err(IssueError::BadRequest);
    };
    request.verify_signature().map_err(|_| IssueError::BadRequestSignature)?;
    let key = SubjectPublicKeyInfo::from_der(request.certification_request_info.subject_pki.raw)
        .map_err(|_| IssueError::BadRequest)?;
    if *key.algorithm() != rcgen::PKCS_ECDSA_P256_SHA256 {
        return Err(IssueError::BadRequest);
    }
    Ok(key)
}

#[cfg(test)]
mod tests;
