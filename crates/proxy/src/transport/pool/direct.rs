//! HTTP to servers without a sidecar, in plain text or in TLS that the proxy originates.
//!
//! With TLS the first handshake negotiates the protocol, which is cached for a while.

use std::collections::HashMap;
use std::hash::{Hash, Hasher};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use http::uri::{Authority, Scheme};
use http::{Request, Response};
use identity::Credentials;
use mesh::model::{ClientTls, TrafficPolicy, View};

use super::http::{ConnectionParts, HttpConnection};
use super::http1::Http1Pool;
use super::origin::{self, DialTarget, OriginConnector, OriginIo};
use super::plain::{ConnectionLease, UpstreamProtocol};
use super::{Policy, Pool};
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::headers;
use crate::http::unpooled;
use crate::tls::MaterialVersion;
use crate::transport::http2::Pings;

/// The negotiated protocol of a server is cached for this time: the server may have been replaced.
const NEGOTIATED_FRESH: Duration = Duration::from_secs(300);

const HTTP1: &[&[u8]] = &[b"http/1.1"];
const HTTP2: &[&[u8]] = &[b"h2"];
const EITHER: &[&[u8]] = &[b"h2", b"http/1.1"];

/// The key of connections that are interchangeable.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct DirectKey {
    address: SocketAddr,
    tls: Option<TlsKey>,
    /// With the PROXY protocol a connection serves only one source: the version, the source and what that dialled.
    proxy_protocol: Option<(u8, [Option<SocketAddr>; 2])>,
    /// For HTTP/2 requests whose heads may make a server close the connection.
    large_heads: bool,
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

/// The key for a request, and a connection that was already opened under that key.
struct Checkout {
    key: DirectKey,
    ready: Option<Box<OriginIo>>,
}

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
    http1: Http1Pool<DirectKey>,
    http2: Pool<DirectKey, HttpConnection>,
    /// Whether servers negotiated HTTP/2 over TLS, and when.
    negotiated: Mutex<HashMap<DirectKey, (UpstreamProtocol, Instant)>>,
    connector: OriginConnector,
    credentials: Credentials,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl DirectPool {
    /// An empty pool.
    pub fn new(credentials: Credentials, connector: OriginConnector) -> Self {
        let (http2, negotiated) = (Pool::new(Policy::SHARED), Mutex::default());
        Self { http1: Http1Pool::default(), http2, negotiated, connector, credentials }
    }

    /// Opens connections.
    pub fn connector(&self) -> &OriginConnector {
        &self.connector
    }

    /// Sends a request; the server sees `authority` as the host.
    pub async fn send(
        &self,
        request: Request<Body>,
        authority: &Authority,
        protocol: UpstreamProtocol,
        target: &DialTarget<'_>,
        view: &View,
    ) -> Result<(Response<Body>, ConnectionLease), UpstreamError> {
        let checkout = || Checkout { key: key_of(target, view), ready: None };
        match protocol {
            UpstreamProtocol::Http1 => {
                self.send_http1(request, authority, &DialTarget { alpn: HTTP1, ..*target }, view, checkout()).await
            }
            UpstreamProtocol::Http2 => {
                Box::pin(self.send_http2(request, authority, &DialTarget { alpn: HTTP2, ..*target }, view, checkout()))
                    .await
            }
            UpstreamProtocol::Negotiated => Box::pin(self.send_negotiated(request, authority, target, view)).await,
        }
    }

    /// Uses the protocol of the server's last handshake, or negotiates one now.
    async fn send_negotiated(
        &self,
        request: Request<Body>,
        authority: &Authority,
        target: &DialTarget<'_>,
        view: &View,
    ) -> Result<(Response<Body>, ConnectionLease), UpstreamError> {
        let key = key_of(target, view);
        let known = lock(&self.negotiated).get(&key).copied();
        let known = known.filter(|(_, since)| since.elapsed() < NEGOTIATED_FRESH);
        let (protocol, ready) = match known {
            Some((speaks, _)) => (speaks, None),
            None => {
                let io = origin::connect(&self.connector, view, &DialTarget { alpn: EITHER, ..*target }).await?;
                let protocol =
                    if io.negotiated() == Some(b"h2") { UpstreamProtocol::Http2 } else { UpstreamProtocol::Http1 };
                lock(&self.negotiated).insert(key.clone(), (protocol, Instant::now()));
                (protocol, Some(Box::new(io)))
            }
        };
        let checkout = Checkout { key: key.clone(), ready };
        let sent = match protocol {
            UpstreamProtocol::Http2 => {
                self.send_http2(request, authority, &DialTarget { alpn: HTTP2, ..*target }, view, checkout).await
            }
            _ => self.send_http1(request, authority, &DialTarget { alpn: HTTP1, ..*target }, view, checkout).await,
        };
        sent.inspect_err(|_| {
            lock(&self.negotiated).remove(&key);
        })
    }

    /// Uses a shared connection, or a new one over `ready` when it was opened already.
    async fn send_http2(
        &self,
        mut request: Request<Body>,
        authority: &Authority,
        target: &DialTarget<'_>,
        view: &View,
        Checkout { key, ready }: Checkout,
    ) -> Result<(Response<Body>, ConnectionLease), UpstreamError> {
        // Some servers reset a request whose scheme differs from that of its connection.
        let scheme = if key.tls.is_some() { Scheme::HTTPS } else { Scheme::HTTP };
        headers::to_http2(&mut request, scheme, authority);
        let dial = || async move {
            let io = match ready {
                Some(io) => *io,
                None => origin::connect(&self.connector, view, target).await?,
            };
            let pings = target.policy.pool.http2_keep_alive.map(Pings::from);
            let parts = ConnectionParts { pings, ..ConnectionParts::from(io) };
            HttpConnection::handshake(parts, &self.credentials).await
        };
        let key = DirectKey { large_heads: crate::http::head_size::is_large(&request), ..key };
        let lease = self.http2.get_with_policy(&key, Policy::SHARED.within(&target.policy.pool), dial).await?;
        let response = lease.send(request, &target.address).await?;
        Ok((response, ConnectionLease::Http2(lease)))
    }

    /// Uses an idle connection or a new one, over `ready` when it was opened already.
    async fn send_http1(
        &self,
        mut request: Request<Body>,
        authority: &Authority,
        target: &DialTarget<'_>,
        view: &View,
        Checkout { key, ready }: Checkout,
    ) -> Result<(Response<Body>, ConnectionLease), UpstreamError> {
        headers::to_http1(&mut request, authority);
        let dial = || async move {
            match ready {
                Some(io) => Ok(*io),
                None => origin::connect(&self.connector, view, target).await,
            }
        };
        if crate::http::target::is_escaped(&request) {
            let send = async { unpooled::send(Box::new(dial().await?), request, &target.address.to_string()).await };
            return Ok((Box::pin(send).await?, ConnectionLease::Unpooled));
        }
        let (response, lease) = self.http1.send(request, (key, &target.address), &target.policy.pool, dial).await?;
        Ok((response, ConnectionLease::Http1(lease)))
    }

    /// Every HTTP/2 connection with its server and what is in flight on it.
    pub fn for_each(&self, mut visit: impl FnMut(SocketAddr, usize)) {
        self.http2.for_each(|key, _, active| visit(key.address, active));
    }

    /// Closes unused connections, and outdated ones once their requests have ended; called every few seconds.
    pub fn sweep(&self, view: &View) {
        self.http1.evict(|key| key.is_outdated(view));
        self.http2.evict(|key| key.is_outdated(view), |_| true);
        self.http2.sweep();
        lock(&self.negotiated).retain(|_, (_, since)| since.elapsed() < NEGOTIATED_FRESH);
        self.http1.sweep();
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
        large_heads: false,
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
