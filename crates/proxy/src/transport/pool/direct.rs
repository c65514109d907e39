//! HTTP to servers without a sidecar, in plain text or in TLS that the proxy originates.
//!
//! With TLS the first handshake negotiates the protocol, which is cached for a while.

use std::collections::HashMap;
use std::hash::{Hash, Hasher};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use http::request;
use http::uri::Scheme;
use mesh::model::{ClientTls, TrafficPolicy, View};
use parking_lot::Mutex;

use super::connection::{Connection, UpstreamProtocol};
use super::origin::{self, DialTarget, HTTP1, HTTP2, OriginConnector, OriginIo};
use super::servers::{Kind, ServerPool};
use crate::error::UpstreamError;
use crate::tls::MaterialVersion;

/// The negotiated protocol of a server is cached for this time: the server may have been replaced.
const NEGOTIATED_FRESH: Duration = Duration::from_secs(300);

const EITHER: &[&[u8]] = &[b"h2", b"http/1.1"];

/// The key of connections that are interchangeable.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct DirectKey {
    address: SocketAddr,
    tls: Option<TlsKey>,
    /// With the PROXY protocol a connection serves only one source: the version, the source and what that dialled.
    proxy_protocol: Option<(u8, [Option<SocketAddr>; 2])>,
}

/// The settings of TLS that the proxy originates.
#[derive(Debug, Clone)]
struct TlsKey {
    /// What certificates are checked against.
    host: String,
    /// Only its TLS settings count.
    policy: Arc<TrafficPolicy>,
    /// The roots and the client certificate before the handshake.
    material: MaterialVersion,
}

impl DirectKey {
    /// Whether its roots or its client certificate have changed, so that no new request has this key.
    fn is_outdated(&self, view: &View) -> bool {
        self.tls.as_ref().is_some_and(|tls| material_of(&tls.policy, view).as_ref() != Some(&tls.material))
    }
}

/// Names the cached protocol that a connection was chosen by.
pub struct Negotiation(Box<DirectKey>);

impl PartialEq for TlsKey {
    fn eq(&self, other: &Self) -> bool {
        self.host == other.host
            && self.material == other.material
            && (Arc::ptr_eq(&self.policy, &other.policy) || self.policy.tls == other.policy.tls)
    }
}

impl Eq for TlsKey {}

impl Hash for TlsKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.host.hash(state);
    }
}

/// A pool of connections that go directly to a server.
pub struct DirectPool {
    pool: ServerPool<DirectKey>,
    /// Whether servers negotiated HTTP/2 over TLS, and when.
    negotiated: Mutex<HashMap<DirectKey, (UpstreamProtocol, Instant)>>,
    connector: Arc<OriginConnector>,
}

impl DirectPool {
    /// An empty pool.
    pub fn new(connector: OriginConnector) -> Self {
        Self { pool: ServerPool::new(), negotiated: Mutex::default(), connector: Arc::new(connector) }
    }

    /// Opens connections.
    pub fn connector(&self) -> &OriginConnector {
        &self.connector
    }

    /// A connection for the request with this head. If the request fails, pass the negotiation to [`Self::forget`].
    pub async fn get(
        &self,
        head: &request::Parts,
        mut protocol: UpstreamProtocol,
        target: &DialTarget<'_>,
        view: &Arc<View>,
    ) -> Result<(Connection, Option<Negotiation>), UpstreamError> {
        let key = key_of(target, view);
        let mut opened = None;
        let mut negotiation = None;
        if protocol == UpstreamProtocol::Negotiated {
            (protocol, opened) = Box::pin(self.negotiate(&key, target, view)).await?;
            negotiation = Some(Negotiation(Box::new(key.clone())));
        }
        let alpn = if protocol == UpstreamProtocol::Http2 { HTTP2 } else { HTTP1 };
        let dial = || self.dial(opened.take(), &DialTarget { alpn, ..*target }, view);
        let kind = Kind::of(protocol, &head.uri, &head.headers, &head.extensions);
        let scheme = if key.tls.is_some() { Scheme::HTTPS } else { Scheme::HTTP };
        let connection = self.pool.get(key, kind, scheme, &target.policy.pool, dial).await;
        Ok((connection.inspect_err(|_| self.forget(negotiation.take()))?, negotiation))
    }

    /// Returns the connection that is `opened` already, or opens one. The dial may outlive its request.
    fn dial(
        &self,
        opened: Option<Box<OriginIo>>,
        target: &DialTarget<'_>,
        view: &Arc<View>,
    ) -> impl Future<Output = Result<OriginIo, UpstreamError>> + use<> {
        let DialTarget { address, source, dialled, timeout, alpn, .. } = *target;
        let host = target.host.to_owned();
        let policy = Arc::clone(target.policy);
        let connector = Arc::clone(&self.connector);
        let view = Arc::clone(view);

        async move {
            let target = DialTarget { address, host: &host, policy: &policy, source, dialled, timeout, alpn };
            match opened {
                Some(io) => Ok(*io),
                None => origin::connect(&connector, &view, &target).await,
            }
        }
    }

    /// The protocol of the server's last handshake, or that of a new connection, which is then returned too.
    async fn negotiate(
        &self,
        key: &DirectKey,
        target: &DialTarget<'_>,
        view: &View,
    ) -> Result<(UpstreamProtocol, Option<Box<OriginIo>>), UpstreamError> {
        let known = self.negotiated.lock().get(key).copied();
        if let Some((protocol, _)) = known.filter(|(_, since)| since.elapsed() < NEGOTIATED_FRESH) {
            return Ok((protocol, None));
        }
        let io = origin::connect(&self.connector, view, &DialTarget { alpn: EITHER, ..*target }).await?;
        let protocol = if io.negotiated() == Some(b"h2") { UpstreamProtocol::Http2 } else { UpstreamProtocol::Http1 };
        self.negotiated.lock().insert(key.clone(), (protocol, Instant::now()));
        Ok((protocol, Some(Box::new(io))))
    }

    /// Makes the next request negotiate again.
    pub fn forget(&self, negotiation: Option<Negotiation>) {
        if let Some(Negotiation(key)) = negotiation {
            self.negotiated.lock().remove(&key);
        }
    }

    /// Every HTTP/2 connection with its server and what is in flight on it.
    pub fn for_each(&self, mut visit: impl FnMut(SocketAddr, usize)) {
        self.pool.for_each(|key, active| visit(key.address, active));
    }

    /// Closes unused connections, and outdated ones once their requests have ended; called every few seconds.
    pub fn sweep(&self, view: &View) {
        self.pool.evict(|key| key.is_outdated(view));
        self.pool.sweep();
        self.negotiated.lock().retain(|_, (_, since)| since.elapsed() < NEGOTIATED_FRESH);
    }
}

/// `None` if the policy originates no TLS.
fn material_of(policy: &TrafficPolicy, view: &View) -> Option<MaterialVersion> {
    let ClientTls::Originate(tls) = &policy.tls else { return None };
    Some(MaterialVersion::of(&tls.material, view))
}

fn key_of(target: &DialTarget<'_>, view: &View) -> DirectKey {
    DirectKey {
        address: target.address,
        tls: material_of(target.policy, view).map(|material| TlsKey {
            host: target.host.to_owned(),
            policy: Arc::clone(target.policy),
            material,
        }),
        proxy_protocol: target.policy.proxy_protocol.map(|version| (version, [target.source, target.dialled])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_are_shared_by_policies_with_equal_tls_for_one_host() {
        let key = |host, sni: &str, proxy_protocol| {
            let mut tls = ClientTls::Originate(Box::default());
            if let ClientTls::Originate(settings) = &mut tls {
                settings.sni = Some(sni.to_owned());
            }
            let policy = &Arc::new(TrafficPolicy { tls, proxy_protocol, ..TrafficPolicy::default() });
            let (address, timeout) = (([192, 0, 2, 1], 443).into(), Duration::ZERO);
            key_of(
                &DialTarget { address, host, policy, source: None, dialled: None, timeout, alpn: &[] },
                &View::default(),
            )
        };
        assert_eq!(key("a", "a", None), key("a", "a", None));
        for other in [key("b", "a", None), key("a", "b", None), key("a", "a", Some(1))] {
            assert_ne!(key("a", "a", None), other);
        }
    }
}
