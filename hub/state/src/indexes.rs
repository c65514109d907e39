//! What is derived from the resources, so that no command or request scans them.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::{ClusterName, TrustDomain};

use crate::key::Key;
use crate::quota::Usage;
use crate::resource::Value;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Indexes {
    /// What each cluster uses of its quota, if anything.
    pub(crate) usage: BTreeMap<ClusterName, Usage>,
    /// The member that owns each trust domain.
    pub(crate) trust_domains: BTreeMap<TrustDomain, ClusterName>,
    /// The numbers of all allocated addresses.
    pub(crate) addresses: BTreeSet<u32>,
}

impl Indexes {
    pub(crate) fn add(&mut self, key: &Key, value: &Value) {
        self.count(key, value, Usage::plus);
        if let (Key::Cluster(cluster), Some(record)) = (key, value.cluster()) {
            self.trust_domains.insert(record.trust_domain.clone(), cluster.clone());
        } else if let Value::Address(address) = value {
            self.addresses.insert(address.number);
        }
    }

    pub(crate) fn remove(&mut self, key: &Key, value: &Value) {
        self.count(key, value, Usage::minus);
        if let Some(record) = value.cluster() {
            self.trust_domains.remove(&record.trust_domain);
        } else if let Value::Address(address) = value {
            self.addresses.remove(&address.number);
        }
    }

    fn count(&mut self, key: &Key, value: &Value, combine: fn(Usage, Usage) -> Usage) {
        let Some((cluster, usage)) = Usage::caused_by(key, value) else { return };
        match combine(self.usage.get(&cluster).copied().unwrap_or_default(), usage) {
            total if total == Usage::default() => self.usage.remove(&cluster),
            total => self.usage.insert(cluster, total),
        };
    }
}
