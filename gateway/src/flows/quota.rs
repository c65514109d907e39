//! Limits on the resources that peers can use.

use std::collections::BTreeMap;
use std::sync::Arc;

use identity::HandshakeLimits;
use parking_lot::Mutex;

/// TLS handshakes in progress, per listener: an unauthenticated client that stalls them leaves three quarters to the
/// others.
pub(crate) const HANDSHAKES: HandshakeLimits = HandshakeLimits { cpu_slots: 256, pending: 4096, per_source: 1024 };
/// QUIC handshakes in progress; clients with spoofed addresses fail address validation first.
pub(crate) const QUIC_HANDSHAKES: usize = 256;
/// HBONE connections of one identity. Replicas share an identity, so this is generous.
pub(crate) const CONNECTIONS_PER_WORKLOAD: usize = 1024;
/// Tunnel connections of one identity: all gateways of a cluster share one, and each has a few connections.
const CONNECTIONS_PER_GATEWAY: usize = 256;
/// Streams that the gateways of one cluster may have open at once, over all their connections.
const STREAMS_PER_CLUSTER: usize = 16 * 1024;
/// Tunnels of one cluster through a relay's gateway to one other gateway. Streams share a connection equally, so this limits
/// the cluster's part of its bandwidth.
pub(crate) const RELAYED_TUNNELS: usize = 16;

/// What a peer may have in total.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PeerQuotas {
    /// Tunnel connections of one identity.
    pub(crate) connections_per_gateway: usize,
    /// Streams of the gateways of one cluster.
    pub(crate) streams_per_cluster: usize,
}

impl Default for PeerQuotas {
    fn default() -> Self {
        Self { connections_per_gateway: CONNECTIONS_PER_GATEWAY, streams_per_cluster: STREAMS_PER_CLUSTER }
    }
}

/// Counts what peers have, so that none has more than `most`. Clones share the counts.
#[derive(Debug, Clone)]
pub(crate) struct Quota<K: Ord> {
    most: usize,
    counts: Arc<Mutex<BTreeMap<K, usize>>>,
}

impl<K: Ord + Clone> Quota<K> {
    pub(crate) fn new(most: usize) -> Self {
        Self { most, counts: Arc::default() }
    }

    /// Takes one more permit for a peer; `None` at the limit.
    pub(crate) fn try_acquire(&self, peer: &K) -> Option<QuotaPermit<K>> {
        let mut counts = self.counts.lock();
        let count = counts.entry(peer.clone()).or_default();
        if *count >= self.most {
            return None;
        }
        *count += 1;
        Some(QuotaPermit { quota: self.clone(), peer: peer.clone() })
    }

    /// Whether a peer has a permit.
    pub(crate) fn is_held_by(&self, peer: &K) -> bool {
        self.counts.lock().contains_key(peer)
    }

    /// The peers that have a permit, in order.
    pub(crate) fn holders(&self, is_wanted: impl Fn(&K) -> bool) -> Vec<K> {
        self.counts.lock().keys().filter(|it| is_wanted(it)).cloned().collect()
    }

    /// Permits in use, by all peers.
    #[cfg(test)]
    pub(crate) fn in_use(&self) -> usize {
        self.counts.lock().values().sum()
    }
}

/// A permit that is released when it is dropped.
#[derive(Debug)]
pub(crate) struct QuotaPermit<K: Ord> {
    quota: Quota<K>,
    peer: K,
}

impl<K: Ord> Drop for QuotaPermit<K> {
    fn drop(&mut self) {
        let mut counts = self.quota.counts.lock();
        if let Some(count) = counts.get_mut(&self.peer) {
            *count -= 1;
            if *count == 0 {
                counts.remove(&self.peer);
            }
        }
    }
}
