//! Selects the certificate for a client.

use std::sync::Arc;

use mesh::model::Secret;
use rustls::SignatureAlgorithm;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use x509_parser::prelude::{ASN1Time, FromDer, Validity, X509Certificate};

use crate::tls::material::MaterialError;
use crate::tls::subject_alt_names::SubjectAltNames;
use crate::tls::trust::load_certified_key;

/// The usable certificates of a server.
#[derive(Debug)]
pub(super) struct Certificates(Vec<Certificate>);

#[derive(Debug)]
struct Certificate {
    names: SubjectAltNames,
    validity: Option<Validity>,
    certified: Arc<CertifiedKey>,
}

impl Certificates {
    /// Skips unusable certificates, because the others may be for other hosts. Fails if none is left.
    pub(super) fn new(key_pairs: &[Result<Arc<Secret>, MaterialError>]) -> Result<Self, MaterialError> {
        let mut usable = Vec::new();
        let mut errors = Vec::new();
        for key_pair in key_pairs {
            match key_pair.clone().and_then(|secret| Certificate::read(&secret)) {
                Ok(certificate) => usable.push(certificate),
                Err(error) => errors.push(error),
            }
        }
        if usable.is_empty() {
            let none = || MaterialError::new("the TLS settings", "no certificate is configured (credentialName)");
            return Err(errors.into_iter().next().unwrap_or_else(none));
        }
        for error in errors {
            tracing::warn!(%error, "skipped an unusable certificate; the server presents its other certificates");
        }
        Ok(Self(usable))
    }
}

impl Certificate {
    fn read(secret: &Secret) -> Result<Self, MaterialError> {
        let certified = load_certified_key(secret)?;
        let leaf = certified.cert.first();
        let names = leaf.map(|leaf| SubjectAltNames::of(leaf)).unwrap_or_default();
        let validity = leaf.and_then(|leaf| Some(X509Certificate::from_der(leaf).ok()?.1.validity().clone()));
        Ok(Self { names, validity, certified: Arc::new(certified) })
    }
}

impl ResolvesServerCert for Certificates {
    /// Among the certificates that fit the client's algorithms, prefers the requested name, then a certificate that is valid
    /// now, then any key type to RSA, then the first.
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let now = ASN1Time::now();
        let fitting = self.0.iter().filter(|it| it.certified.key.choose_scheme(hello.signature_schemes()).is_some());
        let best = fitting.min_by_key(|it| {
            let has_name = hello.server_name().is_some_and(|wanted| it.names.matches(wanted));
            let is_valid = it.validity.as_ref().is_some_and(|validity| validity.is_valid_at(now));
            (!has_name, !is_valid, it.certified.key.algorithm() == SignatureAlgorithm::RSA)
        });
        best.map(|it| it.certified.clone())
    }
}
