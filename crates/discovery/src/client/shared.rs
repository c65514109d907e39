//! What the tasks of a client share with its handles.

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::subscription_lru::SubscriptionLru;

/// The shared state.
#[derive(Debug)]
pub(super) struct Shared {
    /// The names that are wanted. The stream's task makes the subscriptions follow them.
    pub(super) subscriptions: Mutex<SubscriptionLru>,
    /// Wakes that task.
    pub(super) subscriptions_changed: Notify,
    /// Tells that task that the agent did not answer a lookup in time.
    pub(super) lookup_timed_out: AtomicBool,
    /// Wakes the task that saves the standby copy.
    pub(super) agent_unavailable: Notify,
    /// Since when the agent is out of reach; `None` while connected.
    pub(super) disconnected_at: Mutex<Option<Instant>>,
    /// Age of the cache when the client started; added until the first contact.
    pub(super) cache_age: Mutex<Duration>,
}
