//! The health of paths between gateways, for the connections and targets of this proxy.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use tokio_util::sync::CancellationToken;

use crate::transport::pool::dial::RemoteKey;

/// How long a lost path is remembered: opening a flow takes no longer.
const LOST_PATH_TTL: Duration = Duration::from_secs(60);

/// The paths between gateways that connections use, each with a token that is cancelled when it goes down.
#[derive(Clone, Default)]
pub(crate) struct Paths(Arc<Mutex<State>>);

/// By gateway and path.
#[derive(Default)]
struct State {
    /// A token lives as long as a connection uses its path.
    tokens: BTreeMap<(String, String), Weak<CancellationToken>>,
    /// When the paths that are still down were lost, for flows that were requested before and accepted after it.
    lost: BTreeMap<(String, String), Instant>,
    /// The pods that UDP flows go to. Gateways repeat their reports, so a report that overtakes a flow needs no entry.
    pods: BTreeMap<PodKey, Weak<CancellationToken>>,
}

/// Cluster, namespace, service and name.
type PodKey = [String; 4];

impl Paths {
    /// The token of a path, for a connection that was requested at this time and uses it. It is cancelled if the path was
    /// lost since: the gateway's event has overtaken its response.
    pub(crate) fn down_token(&self, gateway: &str, path: &str, requested_at: Instant) -> Arc<CancellationToken> {
        let key = (gateway.to_owned(), path.to_owned());
        let mut state = self.state();
        if state.lost.get(&key).is_some_and(|lost| *lost >= requested_at) {
            let token = CancellationToken::new();
            token.cancel();
            return Arc::new(token);
        }
        shared_token(&mut state.tokens, key)
    }

    /// A token that is cancelled when a gateway reports that a pod of the group is no longer ready.
    pub(crate) fn unready_token(
        &self,
        RemoteKey { cluster, service, .. }: &RemoteKey,
        pod: &str,
    ) -> Arc<CancellationToken> {
        let key = [cluster.as_str(), service.namespace().as_str(), service.name(), pod].map(str::to_owned);
        shared_token(&mut self.state().pods, key)
    }

    pub(crate) fn mark_unready(&self, pod: &PodKey) {
        let token = self.state().pods.remove(pod);
        token.and_then(|token| token.upgrade()).inspect(|token| token.cancel());
    }

    /// Notifies all connections on a path that it went down.
    pub(crate) fn mark_down(&self, gateway: &str, path: &str) {
        let key = (gateway.to_owned(), path.to_owned());
        let token = {
            let mut state = self.state();
            let now = Instant::now();
            state.lost.retain(|_, lost| now.duration_since(*lost) < LOST_PATH_TTL);
            state.lost.insert(key.clone(), now);
            state.tokens.remove(&key)
        };
        if let Some(token) = token.and_then(|token| token.upgrade()) {
            tracing::info!(gateway, path, "a path between gateways went down");
            token.cancel();
        }
    }

    /// The path is usable again: connections on it get a new token.
    pub(crate) fn mark_up(&self, gateway: &str, path: &str) {
        self.state().lost.remove(&(gateway.to_owned(), path.to_owned()));
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}

/// The token of a key. Entries live as long as their tokens are held.
fn shared_token<K: Ord>(tokens: &mut BTreeMap<K, Weak<CancellationToken>>, key: K) -> Arc<CancellationToken> {
    tokens.retain(|_, token| token.strong_count() > 0);
    let entry = tokens.entry(key).or_default();
    entry.upgrade().unwrap_or_else(|| {
        let token = Arc::new(CancellationToken::new());
        *entry = Arc::downgrade(&token);
        token
    })
}
