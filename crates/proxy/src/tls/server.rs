//! TLS termination at a gateway, as `Gateway.servers[].tls` configures it.

mod certificates;
mod cipher_suites;
mod client_verifier;
mod working_pairs;

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use identity::{Credentials, PeerPolicy};
use mesh::model::{Secret, ServerTls, ServerTlsMode, TlsMaterial, TlsVersion, View};
use parking_lot::Mutex;
use rustls::crypto::aws_lc_rs::Ticketer;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoClientAuth, NoServerSessionStorage};
use rustls::version::{TLS12, TLS13};
use rustls::{ServerConfig, SupportedProtocolVersion};

use super::material::{MaterialError, MaterialLoader};
use certificates::Certificates;
use working_pairs::WorkingPairs;

/// The most TLS settings in the cache. Servers with the same settings share an entry.
const CONFIGS_MAX: usize = 4096;

/// Selects the server's configuration for each handshake; clones share the cached files.
#[derive(Clone)]
pub struct ServerConfigs(Arc<ServerConfigCache>);

/// Verifies clients outside of a handshake. Two are equal if they are clones, which they stay until the roots change.
#[derive(Clone)]
pub struct ClientCheck(Arc<CachedVerifier>);

struct CachedVerifier {
    tls: ServerTls,
    roots: Option<Arc<Secret>>,
    verifier: OnceLock<Option<Arc<dyn ClientCertVerifier>>>,
}

impl ClientCheck {
    /// Whether a new handshake would accept the certificates of a client.
    pub fn verifies(&self, chain: &[CertificateDer<'_>]) -> bool {
        let CachedVerifier { tls, roots, verifier } = &*self.0;
        let verifier = verifier.get_or_init(|| {
            client_verifier::verifier(&ServerTls { mode: ServerTlsMode::Mutual, ..tls.clone() }, roots.as_ref()?).ok()
        });
        verifier.as_ref().zip(chain.split_first()).is_some_and(|(verifier, (leaf, intermediates))| {
            verifier.verify_client_cert(leaf, intermediates, UnixTime::now()).is_ok()
        })
    }
}

impl PartialEq for ClientCheck {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

struct ServerConfigCache {
    credentials: Credentials,
    materials: MaterialLoader,
    working_pairs: WorkingPairs,
    /// One for each list of protocols.
    configs: Mutex<HashMap<ServerTls, Vec<CachedConfig>>>,
    client_checks: Mutex<HashMap<ServerTls, ClientCheck>>,
}

/// A configuration and its inputs. It has its own session cache and ticket keys, so that no session is resumed under another one.
struct CachedConfig {
    alpn: Vec<Vec<u8>>,
    material: ServerMaterial,
    config: Arc<ServerConfig>,
}

/// The certificates and roots of a server.
#[derive(PartialEq)]
struct ServerMaterial {
    /// One for each configured certificate.
    key_pairs: Vec<Result<Arc<Secret>, MaterialError>>,
    /// `None` if the server asks for no client certificate.
    client_roots: Option<Arc<Secret>>,
}

impl ServerConfigs {
    /// `credentials` are the mesh credentials, used for [`ServerTlsMode::IstioMutual`].
    pub fn new(credentials: Credentials) -> Self {
        Self(Arc::new(ServerConfigCache {
            credentials,
            materials: MaterialLoader::default(),
            working_pairs: WorkingPairs::default(),
            configs: Mutex::default(),
            client_checks: Mutex::default(),
        }))
    }

    /// Takes note of the Secrets in a new view, so that a later renewal with the wrong key does not replace a working pair.
    pub fn observe(&self, view: &View) {
        self.0.working_pairs.observe(view);
    }

    /// The configuration of a server with the current certificates and keys. Must not be called for passthrough servers.
    pub fn select(&self, tls: &ServerTls, view: &View, alpn: &[&[u8]]) -> Result<Arc<ServerConfig>, MaterialError> {
        let material = self.material(tls, view)?;
        let mut configs = self.0.configs.lock();
        let known = configs.get(tls).and_then(|all| all.iter().find(|built| built.alpn == alpn));
        if let Some(built) = known.filter(|built| built.material == material) {
            return Ok(built.config.clone());
        }
        let config = self.build(tls, &material, alpn)?;
        if configs.len() >= CONFIGS_MAX {
            configs.clear();
        }
        let all = configs.entry(tls.clone()).or_default();
        all.retain(|built| built.alpn != alpn);
        let alpn = alpn.iter().map(|name| name.to_vec()).collect();
        all.push(CachedConfig { alpn, material, config: config.clone() });
        Ok(config)
    }

    /// Whether the certificates that a client presented in a completed handshake are valid. Only with
    /// [`ServerTlsMode::InsecureFallback`] has the handshake not checked that.
    pub fn is_verified(&self, tls: &ServerTls, view: &View, chain: &[CertificateDer<'_>]) -> bool {
        !chain.is_empty()
            && (tls.mode != ServerTlsMode::InsecureFallback || self.client_check(tls, view).verifies(chain))
    }

    /// The check with the current roots and revocation list for a server's clients.
    pub fn client_check(&self, tls: &ServerTls, view: &View) -> ClientCheck {
        let roots = self.client_roots(tls, view).ok();
        let is_current = |check: &&ClientCheck| match (&check.0.roots, &roots) {
            (Some(known), Some(now)) => Arc::ptr_eq(known, now) || (known.ca == now.ca && known.crl == now.crl),
            (known, now) => known.is_none() && now.is_none(),
        };
        let mut checks = self.0.client_checks.lock();
        if let Some(check) = checks.get(tls).filter(is_current) {
            return check.clone();
        }
        if checks.len() >= CONFIGS_MAX {
            checks.clear();
        }
        let check = ClientCheck(Arc::new(CachedVerifier { tls: tls.clone(), roots, verifier: OnceLock::new() }));
        checks.insert(tls.clone(), check.clone());
        check
    }

    fn material(&self, tls: &ServerTls, view: &View) -> Result<ServerMaterial, MaterialError> {
        let key_pair = |source| Ok(self.0.working_pairs.presented(source, self.0.materials.load(source, view)?));
        let client_roots = match tls.mode {
            ServerTlsMode::Mutual | ServerTlsMode::OptionalMutual | ServerTlsMode::InsecureFallback => {
                Some(self.client_roots(tls, view)?)
            }
            ServerTlsMode::Simple
            | ServerTlsMode::IstioMutual
            | ServerTlsMode::Passthrough
            | ServerTlsMode::AutoPassthrough => None,
        };
        Ok(ServerMaterial { key_pairs: tls.certificates.iter().map(key_pair).collect(), client_roots })
    }

    /// The settings alone decide where the roots are. If they are missing there, the roots beside another certificate must not
    /// take their place, because those admit other clients.
    fn client_roots(&self, tls: &ServerTls, view: &View) -> Result<Arc<Secret>, MaterialError> {
        let may_have_roots = |source: &&TlsMaterial| !matches!(source, TlsMaterial::Files { ca: None, .. });
        let source = tls.client_ca.as_ref().or_else(|| tls.certificates.iter().find(may_have_roots));
        let source = source.ok_or_else(|| {
            MaterialError::new("the TLS settings", "no root certificates are configured to verify client certificates")
        })?;
        self.0.materials.load(source, view)
    }

    fn build(
        &self,
        tls: &ServerTls,
        material: &ServerMaterial,
        alpn: &[&[u8]],
    ) -> Result<Arc<ServerConfig>, MaterialError> {
        let refused = |why: String| MaterialError::new("the TLS settings", why);
        match tls.mode {
            ServerTlsMode::IstioMutual => {
                let config = self.0.credentials.server_config(PeerPolicy::AnyKnown, alpn);
                return config.map_err(|error| refused(error.to_string()));
            }
            ServerTlsMode::Passthrough | ServerTlsMode::AutoPassthrough => {
                return Err(refused("a passthrough server does not terminate TLS".to_owned()));
            }
            ServerTlsMode::Simple
            | ServerTlsMode::Mutual
            | ServerTlsMode::OptionalMutual
            | ServerTlsMode::InsecureFallback => {}
        }
        let certificates = Certificates::new(&material.key_pairs)?;
        let mut provider = cipher_suites::provider(&tls.cipher_suites).map_err(refused)?;
        cipher_suites::restrict_curves(&mut provider, &tls.ecdh_curves);
        let builder = ServerConfig::builder_with_provider(Arc::new(provider));
        let builder = builder.with_protocol_versions(&versions(tls)).map_err(|error| refused(error.to_string()))?;
        let verifier: Arc<dyn ClientCertVerifier> = match &material.client_roots {
            Some(roots) => client_verifier::verifier(tls, roots)?,
            None => Arc::new(NoClientAuth),
        };
        let mut config = builder.with_client_cert_verifier(verifier).with_cert_resolver(Arc::new(certificates));
        if material.client_roots.is_some() {
            // A resumed session would not authenticate the client again.
            config.session_storage = Arc::new(NoServerSessionStorage {});
            config.send_tls13_tickets = 0;
        } else {
            // Visitors keep their own sessions, so other visitors cannot displace them.
            config.ticketer = Ticketer::new().map_err(|error| refused(error.to_string()))?;
        }
        config.alpn_protocols = alpn.iter().map(|name| name.to_vec()).collect();
        Ok(Arc::new(config))
    }
}

/// Istio's default is 1.2 and newer.
fn versions(tls: &ServerTls) -> Vec<&'static SupportedProtocolVersion> {
    let minimum = tls.min_version.unwrap_or(TlsVersion::V12);
    let maximum = tls.max_version.unwrap_or(TlsVersion::V13);
    let all = [(TlsVersion::V12, &TLS12), (TlsVersion::V13, &TLS13)];
    all.into_iter().filter(|(version, _)| (minimum..=maximum).contains(version)).map(|(_, known)| known).collect()
}
