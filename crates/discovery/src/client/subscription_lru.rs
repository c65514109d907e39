//! Which services and addresses a sidecar is subscribed to: those that its workload talked to lately.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::resource_name::ResourceName;
use crate::types::Role;

/// Services, and addresses, that one sidecar subscribes to at most; of each kind the least recently used one is
/// evicted.
pub(crate) const MAX_PER_KIND: usize = 1000;
/// The same for an ingress or egress gateway, which serves many applications. Agents accept 20,000 names.
const MAX_PER_KIND_OF_EDGE: usize = 16_000;
/// After this long without use a subscription ends.
pub(crate) const IDLE_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// What a use of a name means for the subscriptions.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum TouchOutcome {
    /// Already subscribed to.
    AlreadySubscribed,
    /// To be subscribed to; the named one, if any, is to be unsubscribed from in exchange.
    New {
        /// The least recently used name.
        evicted: Option<ResourceName>,
    },
}

/// Subscriptions by the time of their last use.
#[derive(Debug)]
pub(crate) struct SubscriptionLru {
    max_per_kind: usize,
    last_used: BTreeMap<ResourceName, Instant>,
}

impl SubscriptionLru {
    pub(crate) fn new(role: Role) -> Self {
        let max_per_kind = if role == Role::Edge { MAX_PER_KIND_OF_EDGE } else { MAX_PER_KIND };
        Self { max_per_kind, last_used: BTreeMap::new() }
    }

    /// Notes that a name is used now.
    pub(crate) fn touch(&mut self, name: &ResourceName, now: Instant) -> TouchOutcome {
        if let Some(last_used) = self.last_used.get_mut(name) {
            *last_used = now;
            return TouchOutcome::AlreadySubscribed;
        }
        let mut evicted = None;
        let alike = || self.last_used.iter().filter(|(other, _)| other.kind() == name.kind());
        if self.last_used.len() >= self.max_per_kind && alike().count() >= self.max_per_kind {
            evicted = alike().min_by_key(|(_, used)| **used).map(|(name, _)| name.clone());
            if let Some(name) = &evicted {
                self.last_used.remove(name);
            }
        }
        self.last_used.insert(name.clone(), now);
        TouchOutcome::New { evicted }
    }

    /// The names that are wanted now.
    pub(crate) fn wanted(&self) -> BTreeSet<ResourceName> {
        self.last_used.keys().cloned().collect()
    }

    /// Names that were not used for [`IDLE_TIMEOUT`]; they are forgotten.
    pub(crate) fn remove_idle(&mut self, now: Instant) -> Vec<ResourceName> {
        let idle = |used: &Instant| now.saturating_duration_since(*used) >= IDLE_TIMEOUT;
        let names: Vec<_> =
            self.last_used.iter().filter(|(_, used)| idle(used)).map(|(name, _)| name.clone()).collect();
        self.last_used.retain(|_, used| !idle(used));
        names
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(index: usize) -> ResourceName {
        ResourceName::Service(format!("default/s{index}").parse().expect("valid"))
    }

    #[test]
    fn the_least_recently_used_service_is_evicted() {
        let start = Instant::now();
        let mut demands = SubscriptionLru::new(Role::Sidecar);
        for index in 0..MAX_PER_KIND {
            let use_at = start + Duration::from_millis(index as u64);
            assert_eq!(demands.touch(&name(index), use_at), TouchOutcome::New { evicted: None });
        }
        let later = start + Duration::from_secs(5);
        assert_eq!(demands.touch(&name(0), later), TouchOutcome::AlreadySubscribed);
        let address = ResourceName::Address("10.0.0.1".parse().expect("valid"));
        assert_eq!(
            demands.touch(&address, later),
            TouchOutcome::New { evicted: None },
            "addresses have a limit of their own"
        );
        assert_eq!(demands.touch(&name(MAX_PER_KIND), later), TouchOutcome::New { evicted: Some(name(1)) });
    }

    #[test]
    fn a_gateway_keeps_thousands_of_backends() {
        let (mut demands, now) = (SubscriptionLru::new(Role::Edge), Instant::now());
        assert!((0..5000).all(|index| demands.touch(&name(index), now) == TouchOutcome::New { evicted: None }));
    }

    #[test]
    fn ten_idle_minutes_end_a_subscription() {
        let start = Instant::now();
        let mut demands = SubscriptionLru::new(Role::Sidecar);
        demands.touch(&name(1), start);
        demands.touch(&name(2), start + IDLE_TIMEOUT / 2);
        assert_eq!(demands.remove_idle(start + IDLE_TIMEOUT), vec![name(1)]);
        assert_eq!(demands.touch(&name(1), start + IDLE_TIMEOUT), TouchOutcome::New { evicted: None });
        assert_eq!(demands.touch(&name(2), start + IDLE_TIMEOUT), TouchOutcome::AlreadySubscribed);
    }
}
