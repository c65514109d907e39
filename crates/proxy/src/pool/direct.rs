//! HTTP to servers without a sidecar, in plain text or in TLS that the proxy originates.
//!
//! With TLS the first handshake negotiates the protocol, which is cached for a while.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use http::uri::Authority;
use http::{Request, Response};
use identity::Credentials;
use mesh::model::{ClientTls, View};

use super::http::{ConnectionParts, HttpConnection, Pings};
use super::http1::Http1Pool;
use super::origin::{self, DialTarget, OriginConnector, OriginIo};
use super::plain::{ConnectionLease, UpstreamProtocol};
use super::{Policy, Pool};
use crate::body::{self, Body};
use crate::error::UpstreamError;
use crate::{headers, unpooled};

/// The negotiated protocol of a server is cached for this time: the server may have been replaced.
const NEGOTIATED_FRESH: Duration = Duration::from_secs(300);

const HTTP1: &[&[u8]] = &[b"http/1.1"];
const HTTP2: &[&[u8]] = &[b"h2"];
const EITHER: &[&[u8]] = &[b"h2", b"http/1.1"];

/// The key of connections that are interchangeable.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct DirectKey {
    address: SocketAddr,
    /// TLS and PROXY protocol settings, and the host that certificates are checked against.
    settings: String,
}

/// The connections.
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
        match protocol {
            UpstreamProtocol::Http1 => {
                self.send_http1(request, authority, &DialTarget { alpn: HTTP1, ..*target }, view, None).await
            }
            UpstreamProtocol::Http2 => {
                self.send_http2(request, authority, &DialTarget { alpn: HTTP2, ..*target }, view, None).await
            }
            UpstreamProtocol::Negotiated => self.send_negotiated(request, authority, target, view).await,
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
        let key = key_of(target);
        let known = lock(&self.negotiated).get(&key).copied();
        let known = known.filter(|(_, since)| since.elapsed() < NEGOTIATED_FRESH);
        let (protocol, ready) = match known {
            Some((speaks, _)) => (speaks, None),
            None => {
                let io = origin::connect(&self.connector, view, &DialTarget { alpn: EITHER, ..*target }).await?;
                let protocol =
                    if io.negotiated() == Some(b"h2") { UpstreamProtocol::Http2 } else { UpstreamProtocol::Http1 };
                lock(&self.negotiated).insert(key.clone(), (protocol, Instant::now()));
                (protocol, Some(io))
            }
        };
        let sent = match protocol {
            UpstreamProtocol::Http2 => {
                self.send_http2(request, authority, &DialTarget { alpn: HTTP2, ..*target }, view, ready).await
            }
            _ => self.send_http1(request, authority, &DialTarget { alpn: HTTP1, ..*target }, view, ready).await,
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
        ready: Option<OriginIo>,
    ) -> Result<(Response<Body>, ConnectionLease), UpstreamError> {
        headers::to_http2(&mut request, authority);
        let dial = || async move {
            let io = match ready {
                Some(io) => io,
                None => origin::connect(&self.connector, view, target).await?,
            };
            let pings = target.policy.pool.http2_keep_alive.map(Pings::from);
            let parts = ConnectionParts { pings, ..ConnectionParts::from(io) };
            HttpConnection::handshake(parts, &self.credentials).await
        };
        let lease =
            self.http2.get_with_policy(&key_of(target), Policy::SHARED.within(&target.policy.pool), dial).await?;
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
        ready: Option<OriginIo>,
    ) -> Result<(Response<Body>, ConnectionLease), UpstreamError> {
        headers::to_http1(&mut request, authority);
        let dial = || async move {
            match ready {
                Some(io) => Ok(io),
                None => origin::connect(&self.connector, view, target).await,
            }
        };
        if crate::target::is_escaped(&request) {
            let send = async { unpooled::send(dial().await?, request, &target.address.to_string()).await };
            return Ok((Box::pin(send).await?.map(body::incoming), ConnectionLease::Unpooled));
        }
        let (response, lease) =
            self.http1.send(request, (key_of(target), &target.address), &target.policy.pool, dial).await?;
        Ok((response, ConnectionLease::Http1(lease)))
    }

    /// Every HTTP/2 connection with its server and what is in flight on it.
    pub fn for_each(&self, mut visit: impl FnMut(SocketAddr, usize)) {
        self.http2.for_each(|key, _, active| visit(key.address, active));
    }

    /// Closes unused connections; called every few seconds.
    pub fn sweep(&self) {
        self.http2.sweep();
        lock(&self.negotiated).retain(|_, (_, since)| since.elapsed() < NEGOTIATED_FRESH);
        self.http1.sweep();
    }
}

fn key_of(target: &DialTarget<'_>) -> DirectKey {
    let tls = match &target.policy.tls {
        ClientTls::Originate(tls) => format!("{} {tls:?}", target.host),
        _ => String::new(),
    };
    // With the PROXY protocol, a connection serves only one source.
    let proxy = target
        .policy
        .proxy_protocol
        .map(|version| format!("{version} {:?} {:?}", target.source, target.dialled))
        .unwrap_or_default();
    DirectKey { address: target.address, settings: format!("{tls}{proxy}") }
}
