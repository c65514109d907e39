//! Keys and roots for rustls.

use std::sync::{Arc, LazyLock};

use mesh::model::Secret;
use rustls::RootCertStore;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer};
use rustls::sign::CertifiedKey;

use super::material::MaterialError;

/// The machine's roots. They are the operating system's and not built in: whoever runs the machine adds and removes
/// roots without a new build (also with `SSL_CERT_FILE` and `SSL_CERT_DIR`). Istio's proxies do the same.
static SYSTEM_ROOTS: LazyLock<Arc<RootCertStore>> = LazyLock::new(|| {
    let found = rustls_native_certs::load_native_certs();
    for error in &found.errors {
        tracing::warn!(%error, "cannot read some of the system root certificates");
    }
    let mut roots = RootCertStore::empty();
    let (taken, _) = roots.add_parsable_certificates(found.certs);
    tracing::debug!(taken, "loaded the system root certificates");
    Arc::new(roots)
});

/// Trusted roots and revocation lists.
pub(super) struct TrustStore {
    pub(super) roots: Arc<RootCertStore>,
    /// The roots as certificates; none for the system's.
    pub(super) certificates: Vec<CertificateDer<'static>>,
    pub(super) crls: Vec<CertificateRevocationListDer<'static>>,
}

impl TrustStore {
    /// The roots of the Secret, or the system's when it has none.
    pub(super) fn from_secret_or_system(material: &Secret) -> Result<Self, MaterialError> {
        if material.ca.is_empty() {
            let revoked = revocations(material)?;
            return Ok(Self { roots: SYSTEM_ROOTS.clone(), certificates: Vec::new(), crls: revoked });
        }
        Self::from_secret(material)
    }

    /// The roots of the Secret.
    pub(super) fn from_secret(material: &Secret) -> Result<Self, MaterialError> {
        let certificates = identity::decode_certificates(&material.ca).map_err(|error| {
            MaterialError::new(&material.name, format!("no PEM root certificates found: ca.crt {}", error.with_hint()))
        })?;
        let mut roots = RootCertStore::empty();
        for certificate in &certificates {
            let added = roots.add(certificate.clone());
            added.map_err(|error| MaterialError::new(&material.name, format!("invalid root certificate: {error}")))?;
        }
        Ok(Self { roots: Arc::new(roots), certificates, crls: revocations(material)? })
    }
}

/// Reads the certificate revocation lists in `ca.crl`, and the lists that follow the roots in `ca.crt`, where OpenSSL
/// and Envoy also read them.
fn revocations(material: &Secret) -> Result<Vec<CertificateRevocationListDer<'static>>, MaterialError> {
    let invalid = |file| MaterialError::new(&material.name, format!("the revocation list is not valid PEM ({file})"));
    let mut lists = match identity::decode_revocation_lists(&material.ca) {
        Err(error) if error.is_absence() => Vec::new(),
        lists => lists.map_err(|_| invalid("ca.crt"))?,
    };

    if !material.crl.is_empty() {
        lists.extend(identity::decode_revocation_lists(&material.crl).map_err(|_| invalid("ca.crl"))?);
    }
    Ok(lists)
}

/// A chain and its key.
pub(super) fn load_certified_key(material: &Secret) -> Result<CertifiedKey, MaterialError> {
    identity::load_key_pair(&material.certificate, &material.private_key)
        .map_err(|error| MaterialError::new(&material.name, error.to_string()))
}
