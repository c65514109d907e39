//! TLS to servers, as DestinationRules configure it.

mod diagnosis;
mod verifier;

use std::sync::Arc;

use mesh::model::{CONNECT_TIMEOUT, OriginateTls, Secret, View};
use parking_lot::Mutex;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use rustls::sign::SingleCertAndKey;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::material::{MaterialError, MaterialLoader};
use super::trust::{TrustStore, load_certified_key};
use crate::error::UpstreamError;
use verifier::ServerVerifier;

/// The size of the cache; a proxy has one configuration for each destination with TLS and each list of protocols.
const CONFIGS_MAX: usize = 256;

/// Originates TLS; clones share the cached files.
#[derive(Debug, Clone, Default)]
pub struct TlsOriginator {
    materials: MaterialLoader,
    configs: Arc<Mutex<Vec<CachedConfig>>>,
}

/// A configuration and its inputs.
#[derive(Debug)]
struct CachedConfig {
    tls: OriginateTls,
    alpn: Vec<Vec<u8>>,
    material: Arc<Secret>,
    config: Arc<ClientConfig>,
}

impl TlsOriginator {
    /// Files are read when they are needed.
    pub fn new() -> Self {
        Self::default()
    }

    /// Does the handshake on a connected stream, offering the protocols of `alpn`. `host` is the destination's: the
    /// server's name unless `tls` sets another one. Nothing of a request was sent when this fails.
    pub async fn connect<T: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: T,
        tls: &OriginateTls,
        host: &str,
        view: &View,
        alpn: &[&[u8]],
    ) -> Result<TlsStream<T>, UpstreamError> {
        let name = tls.sni.as_deref().unwrap_or(host).trim_start_matches('[').trim_end_matches(']');
        let server = ServerName::try_from(name.to_owned())
            .map_err(|_| UpstreamError::connect(format!("TLS with {host}: invalid server name {name:?}")))?;
        let config = self
            .config(tls, view, alpn)
            .map_err(|error| UpstreamError::connect(format!("TLS with {host}: {error}")))?;
        let handshake = TlsConnector::from(config).connect(server, stream);
        match tokio::time::timeout(CONNECT_TIMEOUT, handshake).await {
            Ok(Ok(stream)) => Ok(stream),
            Ok(Err(error)) => Err(UpstreamError::connect(format!("TLS with {host}: {}", diagnosis::explain(&error)))),
            Err(_) => Err(UpstreamError::connect_timeout(host)),
        }
    }

    /// The configuration for the current certificates and keys; it replaces an outdated one.
    fn config(&self, tls: &OriginateTls, view: &View, alpn: &[&[u8]]) -> Result<Arc<ClientConfig>, MaterialError> {
        let material = self.materials.load(&tls.material, view)?;
        let mut configs = self.configs.lock();
        let known = configs.iter().position(|built| built.tls == *tls && built.alpn == alpn);
        if let Some(built) = known.and_then(|at| configs.get(at)).filter(|built| built.material == material) {
            return Ok(built.config.clone());
        }
        let config = Arc::new(build(tls, &material, alpn)?);
        if let Some(at) = known {
            configs.swap_remove(at);
        }
        if configs.len() >= CONFIGS_MAX {
            configs.clear();
        }
        let alpn = alpn.iter().map(|name| name.to_vec()).collect();
        configs.push(CachedConfig { tls: tls.clone(), alpn, material, config: config.clone() });
        Ok(config)
    }
}

fn build(tls: &OriginateTls, material: &Secret, alpn: &[&[u8]]) -> Result<ClientConfig, MaterialError> {
    let refused = |error: rustls::Error| MaterialError::new(&material.name, error.to_string());
    let builder = ClientConfig::builder_with_provider(identity::provider());
    let builder = builder.with_safe_default_protocol_versions().map_err(refused)?;
    let verifier = if tls.insecure_skip_verify {
        ServerVerifier::accept_any()
    } else {
        ServerVerifier::new(TrustStore::from_secret_or_system(material)?, tls.subject_alt_names.clone())
            .map_err(|why| MaterialError::new(&material.name, why))?
    };
    let builder = builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier));
    let mut config = if tls.mutual {
        builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(load_certified_key(material)?)))
    } else {
        builder.with_no_client_auth()
    };
    config.alpn_protocols = alpn.iter().map(|name| name.to_vec()).collect();
    Ok(config)
}
