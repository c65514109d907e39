//! HTTP/1.1 connections: each serves one request at a time, and waits here in between.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::Arc;
use std::time::{Duration, Instant};

use foldhash::fast::RandomState;
use http::{Request, Response};
use mesh::model::ConnectionPool;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::SemaphorePermit;

use super::aging::idle_of;
use super::idle_budget;
use crate::error::UpstreamError;
use crate::http::body::{Body, chain};
use crate::http::framing;
use crate::http::http1_client::{Http1Client, ReadsFirst};
use crate::io::workers;
use crate::overload::is_memory_tight;

/// Unused connections are closed sooner than common servers do (Node: 5 s), which avoids the race between a request and the
/// server's close. A policy may set another time.
const IDLE: Duration = Duration::from_secs(4);
/// Unused connections of one worker to one server that need no room in the budget, which other servers may have used up.
const IDLE_ASSURED: usize = 128;
/// How long a connection may take to be ready for the next request after a body has ended.
const SETTLE: Duration = Duration::from_millis(5);

/// A server that closes a connection later than this after a request has worked on that request.
const CROSSING: Duration = Duration::from_secs(1);

/// The unused connections of one worker to one server, the last used one last.
type Unused = Mutex<Vec<Idle>>;

struct Idle {
    connection: Connection,
    closes_at: Instant,
    budget: Option<SemaphorePermit<'static>>,
}

/// Connections by worker and by a key of those that are interchangeable.
pub(super) struct Http1Pool<K>(Mutex<HashMap<(usize, K), Arc<Unused>, RandomState>>);

struct Connection {
    requests: Http1Client,
    opened_at: Instant,
    request_count: u32,
}

/// A connection that returns to the pool on drop; hold it until the response's body has ended.
pub struct Http1Lease {
    unused: Arc<Unused>,
    connection: Option<Connection>,
    /// The connection has had all the requests that it may have.
    is_last: bool,
    /// How long it may be unused.
    idle: Duration,
    pub(super) has_met_close: bool,
}

impl Http1Lease {
    /// See [`super::connection::Connection::send`].
    pub(super) async fn send(
        &mut self,
        request: &mut Request<Body>,
        upstream: &(dyn std::fmt::Display + Sync),
    ) -> Result<Option<Response<Body>>, UpstreamError> {
        // Taken out, so that it does not return to the pool if the request fails or is cancelled.
        let Some(mut connection) = self.connection.take() else { return Ok(None) };
        framing::frame_http1_request(request);
        let sent_at = Instant::now();
        match connection.requests.send(std::mem::take(request)).await {
            Ok(response) => {
                let response = framing::reframe_http1_response(response, upstream)?;
                self.connection = (!self.is_last).then_some(connection);
                Ok(Some(response))
            }
            Err(mut error) => match error.take_message() {
                Some(unsent) if connection.request_count > 1 => {
                    *request = unsent;
                    Ok(None)
                }
                unsent => {
                    self.has_met_close = connection.request_count > 1
                        && !error.error().is_user()
                        && connection.requests.is_unanswered()
                        && sent_at.elapsed() < CROSSING;
                    if self.has_met_close {
                        // They have been unused for longer, so the server is closing them too.
                        self.unused.lock().clear();
                    }
                    Err(UpstreamError::from_hyper(error.error(), unsent.is_some(), upstream))
                }
            },
        }
    }
}

impl Drop for Http1Lease {
    fn drop(&mut self) {
        let Some(connection) = self.connection.take().filter(|connection| !connection.requests.is_closed()) else {
            return;
        };
        let mut unused = self.unused.lock();
        let is_assured = unused.len() < IDLE_ASSURED;
        let budget = if is_assured { None } else { idle_budget::reserve() };
        if is_assured || budget.is_some() {
            unused.push(Idle { connection, closes_at: Instant::now() + self.idle, budget });
        }
    }
}

impl<K> Default for Http1Pool<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash> Http1Pool<K> {
    /// An unused connection, or one that `dial` opens.
    pub(super) async fn get<T, F>(
        &self,
        key: K,
        limits: &ConnectionPool,
        dial: impl FnOnce() -> F,
    ) -> Result<Http1Lease, UpstreamError>
    where
        F: Future<Output = Result<T, UpstreamError>>,
        T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let unused = Arc::clone(self.0.lock().entry((workers::current(), key)).or_default());
        let mut connection = match take(&unused, limits).await {
            Some(connection) => connection,
            None => Box::pin(handshake(dial())).await?,
        };
        connection.request_count += 1;
        let is_last = limits.max_requests_per_connection.is_some_and(|most| connection.request_count >= most);
        Ok(Http1Lease {
            unused,
            connection: Some(connection),
            is_last,
            idle: idle_of(limits, IDLE),
            has_met_close: false,
        })
    }

    /// Gives no more requests to the connections of some keys. Those in flight continue.
    pub(super) fn evict(&self, selected: impl Fn(&K) -> bool) {
        self.0.lock().retain(|(_, key), _| !selected(key));
    }

    /// Closes unused connections; called every few seconds.
    pub(super) fn sweep(&self) {
        let now = Instant::now();
        self.0.lock().retain(|_, unused| {
            let mut connections = unused.lock();
            connections.retain(|idle| now < idle.closes_at && !idle.connection.requests.is_closed());
            if is_memory_tight() {
                connections.retain(|idle| idle.budget.is_none());
            }
            !connections.is_empty() || Arc::strong_count(unused) > 1
        });
    }
}

/// An unused connection that can take a request, if there is one.
async fn take(unused: &Unused, limits: &ConnectionPool) -> Option<Connection> {
    loop {
        let Idle { mut connection, closes_at, .. } = unused.lock().pop()?;
        let old = limits.max_connection_duration.is_some_and(|most| connection.opened_at.elapsed() >= most);
        if closes_at <= Instant::now() || old {
            continue;
        }
        if connection.requests.is_ready()
            || matches!(Box::pin(tokio::time::timeout(SETTLE, connection.requests.ready())).await, Ok(Ok(())))
        {
            return Some(connection);
        }
    }
}

async fn handshake<T>(io: impl Future<Output = Result<T, UpstreamError>>) -> Result<Connection, UpstreamError>
where
    T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let requests = Http1Client::handshake(Box::new(ReadsFirst::new(io.await?)))
        .await
        .map_err(|error| UpstreamError::connect(chain(&error)))?;
    Ok(Connection { requests, opened_at: Instant::now(), request_count: 0 })
}
