//! TLS for SPIFFE bundle endpoints, by the profiles `https_web` and `https_spiffe` of the SPIFFE Federation standard.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rustls::client::Resumption;
use rustls::client::danger::{ServerCertVerified, ServerCertVerifier};
use rustls::server::ResolvesServerCert;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{CertificateError, ClientConfig, RootCertStore, ServerConfig};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use webpki::{EndEntityCert, KeyUsage};

use crate::bundle::TrustBundle;
use crate::credentials::{Credentials, TlsConfigError};
use crate::crypto::{algorithms, provider, verify_signatures};
use crate::leaf;
use crate::resolver::LiveCertificate;
use crate::verifier::to_rustls_error;

/// Serves `https_spiffe` with the current SVID.
pub fn spiffe_server(credentials: &Credentials) -> Result<Arc<ServerConfig>, TlsConfigError> {
    server(Arc::new(LiveCertificate { svid: credentials.watch_svid(), with_roots: None }))
}

/// Serves `https_web` with a certificate for a host name.
pub fn web_server(certificate: CertifiedKey) -> Result<Arc<ServerConfig>, TlsConfigError> {
    server(Arc::new(SingleCertAndKey::from(certificate)))
}

/// Clients are other people's programs, so TLS 1.2 is allowed and ALPN is not required.
fn server(certificate: Arc<dyn ResolvesServerCert>) -> Result<Arc<ServerConfig>, TlsConfigError> {
    let builder = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    Ok(Arc::new(builder.with_no_client_auth().with_cert_resolver(certificate)))
}

/// A client of `https_web`: one of the roots must have certified the host of the URL.
pub fn web_client(roots: Vec<CertificateDer<'static>>) -> Result<Arc<ClientConfig>, TlsConfigError> {
    let mut store = RootCertStore::empty();
    store.add_parsable_certificates(roots);
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    Ok(Arc::new(builder.with_root_certificates(store).with_no_client_auth()))
}

/// A client of `https_spiffe`: the server must have an SVID for `id`, with any path, from the bundle of its trust domain.
pub fn spiffe_client(id: &str, bundle: TrustBundle) -> Result<Arc<ClientConfig>, TlsConfigError> {
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    let verifier = Arc::new(EndpointVerifier { id: id.to_owned(), bundle });
    let mut config = builder.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth();
    config.resumption = Resumption::disabled();
    Ok(Arc::new(config))
}

#[derive(Debug)]
struct EndpointVerifier {
    id: String,
    bundle: TrustBundle,
}

impl ServerCertVerifier for EndpointVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let parsed = leaf::parse(end_entity).map_err(to_rustls_error)?;
        let id = leaf::svid_uri(&parsed).map_err(to_rustls_error)?;
        if id != self.id || leaf::trust_domain_of(id) != Some(self.bundle.trust_domain().as_str()) {
            return Err(CertificateError::NotValidForName.into());
        }
        let roots = self.bundle.anchors_at(SystemTime::UNIX_EPOCH + Duration::from_secs(now.as_secs()));
        let anchors: Vec<_> = roots.iter().map(|root| root.anchor.clone()).collect();
        let certificate = EndEntityCert::try_from(end_entity).map_err(|_| CertificateError::BadEncoding)?;
        let usage = KeyUsage::server_auth();
        match certificate.verify_for_usage(algorithms().all, &anchors, intermediates, now, usage, None, None) {
            Ok(_) => Ok(ServerCertVerified::assertion()),
            Err(webpki::Error::CertExpired { .. }) => Err(CertificateError::Expired.into()),
            Err(_) => Err(CertificateError::UnknownIssuer.into()),
        }
    }

    verify_signatures!();
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{handmade_bundle, handmade_root, leaf_params, mint};

    #[test]
    fn an_endpoint_needs_its_id_from_a_root_of_its_trust_domain() {
        const SPIRE: &str = "spiffe://example.org/spire/server";
        let root = handmade_root("example.org");
        let verifier = EndpointVerifier { id: SPIRE.into(), bundle: handmade_bundle("example.org", &root) };
        let name = ServerName::try_from("localhost").unwrap();
        let accepts = |id, issuer| {
            verifier.verify_server_cert(&mint(&leaf_params(&[id]), issuer).0, &[], &name, &[], UnixTime::now()).is_ok()
        };
        let other = handmade_root("example.org");
        assert!(accepts(SPIRE, &root));
        assert!(!accepts("spiffe://example.org/ns/default/sa/web", &root));
        assert!(!accepts(SPIRE, &other));
    }
}
