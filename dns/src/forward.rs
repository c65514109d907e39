//! Forwards queries to upstreams: cache, coalescing of equal queries, several servers, stale answers when all of them fail.

mod cache;
pub(crate) mod exchange;
mod health;
mod lifetime;
mod query_options;

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dns_exchange::is_server_failure;
use hickory_proto::op::{Message, OpCode, Query, ResponseCode};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;

use crate::metrics::{CacheResult, Metrics};
use cache::{Cache, CacheLookup, Key};
use health::Health;

pub use lifetime::CacheConfig;
pub(crate) use query_options::Flags;

/// Maximum queries in flight to upstreams; further ones get SERVFAIL at once.
pub const MAX_FORWARDS: usize = 512;
/// Attempts per server before the query fails; the first datagram may be lost.
const ROUNDS: usize = 2;
/// The timeout of all attempts together; clients wait 5 s.
const DEADLINE: Duration = Duration::from_millis(4500);
/// How long a query waits for a fresh answer if a stale one is cached (RFC 8767, "client response timer").
const STALE_AFTER: Duration = Duration::from_millis(1800);

/// Why no upstream answered a query.
#[derive(Debug, Clone, thiserror::Error)]
pub enum ForwardError {
    /// No server is configured.
    #[error("no name server to forward to")]
    NoUpstream,
    /// Too many queries are in flight.
    #[error("{MAX_FORWARDS} queries to upstreams are already in flight")]
    Busy,
    /// No server answered.
    #[error("no name server answered")]
    Failed(#[source] Option<Arc<io::Error>>),
}

type Outcome = Result<Arc<Message>, ForwardError>;

/// Queries the configured servers.
#[derive(Debug, Clone)]
pub struct Forwarder(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    upstreams: Vec<SocketAddr>,
    health: Mutex<Vec<Health>>,
    cache: Cache,
    /// Queries in flight; equal queries wait for the same response.
    in_flight: Mutex<HashMap<Key, watch::Receiver<Option<Outcome>>>>,
    slots: Arc<Semaphore>,
    metrics: Metrics,
}

impl Forwarder {
    /// Servers are queried in this order, servers in backoff last.
    pub fn new(upstreams: Vec<SocketAddr>, limits: CacheConfig, metrics: Metrics) -> Self {
        let health = Mutex::new(vec![Health::default(); upstreams.len()]);
        let slots = Arc::new(Semaphore::new(MAX_FORWARDS));
        let (cache, in_flight) = (Cache::new(limits), Mutex::default());
        Self(Arc::new(Inner { upstreams, health, cache, in_flight, slots, metrics }))
    }

    /// Waits until no query is in flight.
    pub(crate) async fn idle(&self) {
        // An error means that the semaphore is closed, which never happens.
        let _all = self.0.slots.acquire_many(MAX_FORWARDS as u32).await;
    }

    /// Entries and bytes in the cache.
    pub(crate) fn cache_size(&self) -> (u64, u64) {
        self.0.cache.size()
    }

    /// The response: a fresh one from the cache, else the first useful one of an upstream (if every server fails or refuses,
    /// the last refusal), else a stale one.
    pub(crate) async fn ask(&self, question: &Query, flags: Flags) -> Result<Message, ForwardError> {
        let inner = &self.0;
        if inner.upstreams.is_empty() {
            return Err(ForwardError::NoUpstream);
        }
        let key = Key::of(question, flags);
        let stale = match inner.cache.get(&key, Instant::now()) {
            CacheLookup::Fresh(message) => {
                inner.metrics.cache(CacheResult::Hit);
                return Ok(message);
            }
            CacheLookup::Stale { message, upstreams_failed: true } => {
                inner.metrics.cache(CacheResult::Stale);
                return Ok(message);
            }
            CacheLookup::Stale { message, .. } => Some(message),
            CacheLookup::Failed(code) => {
                inner.metrics.cache(CacheResult::Hit);
                let mut failure = Message::response(0, OpCode::Query);
                failure.metadata.response_code = code;
                failure.metadata.recursion_available = true;
                return Ok(failure);
            }
            CacheLookup::Miss => None,
        };
        let flight = self.join(key, question, flags);
        let Some(stale) = stale else {
            return wait_for_answer(flight?).await.map(Arc::unwrap_or_clone);
        };
        let fresh = match flight {
            Ok(flight) => timeout(STALE_AFTER, wait_for_answer(flight)).await.ok().and_then(Result::ok),
            Err(_) => None,
        };
        match fresh.filter(|answer| !is_server_failure(answer.metadata.response_code)) {
            Some(answer) => Ok(Arc::unwrap_or_clone(answer)),
            None => {
                inner.metrics.cache(CacheResult::Stale);
                Ok(stale)
            }
        }
    }

    /// Answers a question as [`Self::ask`] does, but asks the upstreams instead of returning a stale response from the
    /// cache.
    pub(crate) async fn ask_fresh(&self, question: &Query, flags: Flags) -> Result<Message, ForwardError> {
        let key = Key::of(question, flags);

        match self.0.cache.get(&key, Instant::now()) {
            CacheLookup::Stale { .. } => {
                wait_for_answer(self.join(key, question, flags)?).await.map(Arc::unwrap_or_clone)
            }
            _ => self.ask(question, flags).await,
        }
    }

    /// Joins the equal query in flight, or starts one. It continues when its client is gone.
    fn join(&self, key: Key, question: &Query, flags: Flags) -> Result<watch::Receiver<Option<Outcome>>, ForwardError> {
        let inner = &self.0;
        let mut in_flight = inner.in_flight.lock();
        if let Some(flight) = in_flight.get(&key) {
            inner.metrics.cache(CacheResult::Joined);
            return Ok(flight.clone());
        }
        let slot = Arc::clone(&inner.slots).try_acquire_owned().map_err(|_| ForwardError::Busy)?;
        inner.metrics.cache(CacheResult::Miss);
        let (sender, receiver) = watch::channel(None);
        in_flight.insert(key.clone(), receiver.clone());
        drop(in_flight);
        let (this, question) = (Arc::clone(inner), question.clone());
        tokio::spawn(async move {
            let _slot = slot;
            let ended = InFlightEntry { inner: Arc::clone(&this), key: key.clone() };
            let outcome = this.resolve(&question, flags).await.map(Arc::new);
            match &outcome {
                Ok(answer) if !is_server_failure(answer.metadata.response_code) => {
                    this.cache.put(key, answer, Instant::now());
                }
                Ok(refusal) => this.cache.failed(&key, refusal.metadata.response_code, Instant::now()),
                Err(_) => this.cache.failed(&key, ResponseCode::ServFail, Instant::now()),
            }
            drop(ended);
            sender.send_replace(Some(outcome));
        });
        Ok(receiver)
    }
}

/// Removes a query from the in-flight list on drop.
struct InFlightEntry {
    inner: Arc<Inner>,
    key: Key,
}

impl Drop for InFlightEntry {
    fn drop(&mut self) {
        self.inner.in_flight.lock().remove(&self.key);
    }
}

async fn wait_for_answer(mut flight: watch::Receiver<Option<Outcome>>) -> Outcome {
    match flight.wait_for(Option::is_some).await {
        Ok(outcome) => outcome.clone().unwrap_or(Err(ForwardError::Failed(None))),
        Err(_) => Err(ForwardError::Failed(None)),
    }
}

impl Inner {
    async fn resolve(&self, question: &Query, flags: Flags) -> Result<Message, ForwardError> {
        let mut refusal = None;
        let answered = timeout(DEADLINE, self.ask_each(question, flags, &mut refusal)).await;
        match (answered, refusal) {
            (Ok(Ok(answer)), _) | (_, Some(answer)) => Ok(answer),
            (Ok(Err(error)), None) => Err(ForwardError::Failed(Some(Arc::new(error)))),
            (Err(_), None) => Err(ForwardError::Failed(None)),
        }
    }

    async fn ask_each(&self, question: &Query, flags: Flags, refusal: &mut Option<Message>) -> io::Result<Message> {
        let mut last = io::Error::from(io::ErrorKind::TimedOut);
        for _ in 0..ROUNDS {
            for index in health::order(&self.health(|health| health.to_vec()), Instant::now()) {
                match self.ask_one(index, question, flags).await {
                    Ok(answer) if is_server_failure(answer.metadata.response_code) => *refusal = Some(answer),
                    Ok(answer) => return Ok(answer),
                    Err(error) => last = error,
                }
            }
            if let Some(answer) = refusal.take() {
                return Ok(answer);
            }
        }
        Err(last)
    }

    async fn ask_one(&self, index: usize, question: &Query, flags: Flags) -> io::Result<Message> {
        let server = self.upstreams[index];
        let query_timeout = self.health(|health| health::timeout(health, index));
        let begun = Instant::now();
        let exchanged = exchange::exchange(server, question, flags, query_timeout).await;
        let took = begun.elapsed();
        let result = match &exchanged {
            Ok(exchanged) if is_server_failure(exchanged.answer.metadata.response_code) => "refused",
            Ok(exchanged) if exchanged.over_tcp => "tcp",
            Ok(_) => "udp",
            Err(error) if error.kind() == io::ErrorKind::TimedOut => "timeout",
            Err(_) => "error",
        };
        self.metrics.upstream(server, result, took);
        self.health(|health| match &exchanged {
            Ok(_) => health[index].handle_answer(took),
            Err(_) => health[index].handle_failure(Instant::now()),
        });
        if let Err(error) = &exchanged {
            tracing::debug!(%server, %error, "name server did not answer");
        }
        Ok(exchanged?.answer)
    }

    fn health<T>(&self, access: impl FnOnce(&mut Vec<Health>) -> T) -> T {
        access(&mut self.health.lock())
    }
}
