//! Mutual TLS for etcd, with P-256 keys as the hub has. Nodes and clients share one certificate.

use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use anyhow::Result;
use hyper_util::rt::TokioIo;
use rcgen::{BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};
use tonic::transport::{Channel, Endpoint, Uri};

use crate::processes::own_ip;

pub(crate) struct Tls {
    roots: RootCertStore,
    certificate: Certificate,
    key: KeyPair,
}

impl Tls {
    /// Writes `ca.crt`, `node.crt` and `node.key`.
    pub(crate) fn create(directory: &Path) -> Result<Self> {
        let mut root = CertificateParams::default();
        root.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        root.distinguished_name.push(DnType::CommonName, "root");
        let root = CertifiedIssuer::self_signed(root, KeyPair::generate()?)?;
        let key = KeyPair::generate()?;
        // etcd also looks for a peer's source address in its certificate.
        let names = [own_ip().to_string(), "127.0.0.1".to_owned()];
        let certificate = CertificateParams::new(names)?.signed_by(&key, &root)?;
        std::fs::write(directory.join("ca.crt"), root.pem())?;
        std::fs::write(directory.join("node.crt"), certificate.pem())?;
        identity::files::write_private(&directory.join("node.key"), key.serialize_pem().as_bytes())?;
        let mut roots = RootCertStore::empty();
        roots.add(root.der().clone())?;
        Ok(Self { roots, certificate, key })
    }

    /// Each channel has a configuration of its own, so that none resumes another's session.
    pub(crate) fn channel(&self, address: SocketAddr) -> Result<Channel> {
        let key = PrivateKeyDer::Pkcs8(self.key.serialize_der().into());
        let mut config = ClientConfig::builder_with_provider(identity::provider())
            .with_safe_default_protocol_versions()?
            .with_root_certificates(self.roots.clone())
            .with_client_auth_cert(vec![self.certificate.der().clone()], key)?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        let tls = TlsConnector::from(Arc::new(config));
        let connector = tower::service_fn(move |_: Uri| {
            let tls = tls.clone();
            async move {
                let tcp = TcpStream::connect(address).await?;
                tcp.set_nodelay(true)?;
                Ok::<_, io::Error>(TokioIo::new(tls.connect(address.ip().into(), tcp).await?))
            }
        });
        Ok(Endpoint::from_shared(format!("http://{address}"))?.connect_with_connector_lazy(connector))
    }
}
