//! The keys of token issuers: parsed once, fetched and cached.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use jwt::{KeySet, discovery_url, keys_url};
use mesh::model::{JwksSource, KeyServer, TokenRule, UrlServer};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::signatures::Signatures;
use crate::calls::KeyFetch;

/// Fetches the document at a URL; the error is for people.
pub(in crate::policy::enforcer) type Fetch =
    Arc<dyn Fn(String, KeyFetch) -> Pin<Box<dyn Future<Output = Result<Bytes, String>> + Send>> + Send + Sync>;

/// The key sets that rules use. Both kinds are bounded; configurations use far fewer.
pub(in crate::policy::enforcer) struct KeyStore {
    cache: Arc<Cache>,
    servers: Arc<[KeyServer]>,
}

struct Cache {
    fetch: Fetch,
    inline: Mutex<BTreeMap<String, Arc<KeySet>>>,
    /// One URL can lead to different servers for the rules of different namespaces.
    remote: Mutex<BTreeMap<(JwksSource, KeyFetch), Arc<RemoteKeySet>>>,
    signatures: Signatures,
}

/// The maximum number of key sets; beyond it the cache is cleared.
const SETS_MAX: usize = 256;
/// Keys are fetched again at this age, as in Istio.
const REFRESH_INTERVAL: Duration = Duration::from_secs(20 * 60);
/// The minimum time between two attempts, whatever key ids tokens name.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// Like `RETRY_INTERVAL`, but after a failure without any cached keys.
const FAILED_RETRY_INTERVAL: Duration = Duration::from_secs(1);

impl KeyStore {
    pub(in crate::policy::enforcer) fn new(fetch: Fetch) -> Self {
        let cache =
            Cache { fetch, inline: Mutex::default(), remote: Mutex::default(), signatures: Signatures::default() };
        Self { cache: Arc::new(cache), servers: Arc::default() }
    }

    /// The same cache, for the rules of a policy with these servers.
    pub(in crate::policy::enforcer) fn with_servers(&self, servers: &Arc<[KeyServer]>) -> Self {
        Self { cache: Arc::clone(&self.cache), servers: Arc::clone(servers) }
    }

    /// The tokens that these key sets have verified.
    pub(super) fn signatures(&self) -> &Signatures {
        &self.cache.signatures
    }

    /// The keys of a rule, among them one with this id if it has one. The error is the response text.
    pub(super) async fn keys(&self, rule: &TokenRule, id: Option<&str>) -> Result<Arc<KeySet>, String> {
        match &rule.keys {
            JwksSource::Inline(document) => self.cache.read(document),
            JwksSource::Uri(_) | JwksSource::Issuer(_) => {
                let server = self.servers.iter().find(|server| server.rule == rule.origin);
                let (target, root) = (server.map(|it| it.target.clone()), server.and_then(|it| it.root.clone()));
                let how = KeyFetch { owner: rule.origin.object.namespace.clone(), target, root, timeout: rule.timeout };
                self.cache.remote((rule.keys.clone(), how)).keys(id).await
            }
        }
    }
}

impl Cache {
    fn remote(&self, source: (JwksSource, KeyFetch)) -> Arc<RemoteKeySet> {
        let mut all = self.remote.lock();
        if all.len() >= SETS_MAX && !all.contains_key(&source) {
            all.clear();
        }
        let new = |(source, how): &(JwksSource, KeyFetch)| Arc::new(RemoteKeySet::new(source, how, &self.fetch));
        Arc::clone(all.entry(source).or_insert_with_key(new))
    }

    fn read(&self, document: &str) -> Result<Arc<KeySet>, String> {
        if let Some(known) = self.inline.lock().get(document) {
            return Ok(known.clone());
        }
        let keys = Arc::new(KeySet::parse(document.as_bytes())?);
        let mut all = self.inline.lock();
        if all.len() >= SETS_MAX {
            all.clear();
        }
        all.insert(document.to_owned(), keys.clone());
        Ok(keys)
    }
}

/// One key set that is fetched.
struct RemoteKeySet {
    source: JwksSource,
    how: KeyFetch,
    fetch: Fetch,
    state: Mutex<State>,
    /// Held while fetching; others wait for the result.
    fetch_lock: tokio::sync::Mutex<()>,
}

#[derive(Default, Clone)]
struct State {
    /// The last valid ones; a failure does not remove them.
    keys: Option<Arc<KeySet>>,
    last_fetch: Option<Instant>,
    last_attempt: Option<Instant>,
}

impl RemoteKeySet {
    fn new(source: &JwksSource, how: &KeyFetch, fetch: &Fetch) -> Self {
        Self {
            source: source.clone(),
            how: how.clone(),
            fetch: fetch.clone(),
            state: Mutex::default(),
            fetch_lock: tokio::sync::Mutex::default(),
        }
    }

    async fn keys(self: &Arc<Self>, id: Option<&str>) -> Result<Arc<KeySet>, String> {
        let now = Instant::now();
        let state = self.state.lock().clone();
        let pause = if state.keys.is_some() { RETRY_INTERVAL } else { FAILED_RETRY_INTERVAL };
        let may_try = state.last_attempt.is_none_or(|tried| now.duration_since(tried) >= pause);
        if let Some(keys) = state.keys.filter(|keys| keys.may_contain(id)) {
            if may_try && state.last_fetch.is_none_or(|fetched| now.duration_since(fetched) >= REFRESH_INTERVAL) {
                let remote = self.clone();
                telemetry::spawn(async move { remote.refresh(now).await });
            }
            return Ok(keys);
        }
        // During a fetch `last_attempt` is old: requests that come meanwhile wait for that attempt.
        if may_try {
            self.refresh(now).await;
        }
        self.state.lock().keys.clone().ok_or_else(|| "Jwks remote fetch is failed".to_owned())
    }

    /// Fetches, unless another attempt ended since `requested_at`.
    async fn refresh(&self, requested_at: Instant) {
        let _guard = self.fetch_lock.lock().await;
        if self.state.lock().last_attempt.is_some_and(|tried| tried >= requested_at) {
            return;
        }
        let keys = self.fetch_keys().await;
        let now = Instant::now();
        let mut state = self.state.lock();
        state.last_attempt = Some(now);
        match keys {
            Ok(keys) => {
                state.keys = Some(Arc::new(keys));
                state.last_fetch = Some(now);
            }
            Err(error) => {
                tracing::warn!(
                    source = self.source.url().map(JwksSource::redact_url),
                    error,
                    kept = state.keys.is_some(),
                    "cannot fetch the keys of a JWT issuer"
                );
            }
        }
    }

    async fn fetch_keys(&self) -> Result<KeySet, String> {
        let mut how = self.how.clone();
        let url = match &self.source {
            JwksSource::Inline(document) => return KeySet::parse(document.as_bytes()),
            JwksSource::Uri(url) => url.clone(),
            JwksSource::Issuer(issuer) => {
                let url = keys_url(&(self.fetch)(discovery_url(issuer), how.clone()).await?, issuer)?;
                // The agent resolved only the issuer's server.
                how.target = how.target.filter(|_| UrlServer::of(&url) == UrlServer::of(issuer));
                url
            }
        };
        KeySet::parse(&(self.fetch)(url, how).await?)
    }
}
