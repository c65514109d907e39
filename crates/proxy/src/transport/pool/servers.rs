//! Connections to servers without a sidecar, in any HTTP version.

use std::hash::Hash;

use http::uri::Scheme;
use http::{Extensions, HeaderMap, Uri};
use mesh::model::ConnectionPool;
use tokio::io::{AsyncRead, AsyncWrite};

use super::connection::{Connection, UpstreamProtocol};
use super::http1::Http1Pool;
use super::peer::PeerConnection;
use super::{Pool, PoolRequest};
use crate::error::UpstreamError;
use crate::http::{head_size, target};
use crate::http2::Pings;

/// The kind of connection that a request needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Http1,
    /// HTTP/1 on a connection of its own.
    Unpooled,
    /// A large head may make a server close the connection, so such requests share theirs only with each other.
    Http2 {
        large_heads: bool,
    },
}

impl Kind {
    pub(super) fn of(protocol: UpstreamProtocol, uri: &Uri, headers: &HeaderMap, extensions: &Extensions) -> Self {
        match protocol {
            UpstreamProtocol::Http2 => Self::Http2 { large_heads: head_size::is_large(uri, headers) },
            _ if target::is_escaped(extensions) => Self::Unpooled,
            _ => Self::Http1,
        }
    }
}

/// Connections by a key of those that are interchangeable.
pub(super) struct ServerPool<K> {
    http1: Http1Pool<K>,
    http2: Pool<(K, bool), PeerConnection>,
}

impl<K: Clone + Eq + Hash + Send + Sync + 'static> ServerPool<K> {
    pub(super) fn new() -> Self {
        Self { http1: Http1Pool::default(), http2: Pool::per_worker() }
    }

    /// A pooled connection, or one that `dial` opens.
    pub(super) async fn get<T, F>(
        &self,
        key: K,
        kind: Kind,
        scheme: Scheme,
        limits: &ConnectionPool,
        mut dial: impl FnMut() -> F + Send,
    ) -> Result<Connection, UpstreamError>
    where
        F: Future<Output = Result<T, UpstreamError>> + Send + 'static,
        T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        match kind {
            Kind::Http1 => self.http1.get(key, limits, dial).await.map(Connection::Http1),
            Kind::Unpooled => Ok(Connection::Unpooled(Some(Box::new(Box::pin(dial()).await?)))),
            Kind::Http2 { large_heads } => {
                let pings = limits.http2_keep_alive.map(Pings::from);
                let dial = |_| {
                    let dialling = dial();
                    async move { PeerConnection::unmeshed(dialling.await?, pings).await }
                };
                let lease = self.http2.get(&(key, large_heads), &PoolRequest::local(Some(limits), pings), dial).await?;
                Ok(Connection::Http2(lease, scheme))
            }
        }
    }

    /// Every HTTP/2 connection with the number of its requests.
    pub(super) fn for_each(&self, mut visit: impl FnMut(&K, usize)) {
        self.http2.for_each(|(key, _), _, active| visit(key, active));
    }

    /// Gives no more requests to the connections of some keys. Those in flight continue.
    pub(super) fn evict(&self, selected: impl Fn(&K) -> bool) {
        self.http1.evict(&selected);
        self.http2.evict(|(key, _)| selected(key), |_| true);
    }

    /// Closes unused connections.
    pub(super) fn sweep(&self) {
        self.http1.sweep();
        self.http2.sweep();
    }
}
