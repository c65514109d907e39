//! What the namespaces of a cluster have in the hub. It follows the changes of the hub, and visits nothing else. Pure.

use std::collections::BTreeMap;

use api::hub::{Key, Kind, Resource};
use mesh::model::ClusterName;

use crate::facts::HubMirror;
use crate::shares::Shares;

/// The use of the cluster's quota, by namespace.
#[derive(Default)]
pub(crate) struct HubUsage {
    pub(super) mirror: HubMirror,
    pub(super) exports: Shares,
    pub(super) bytes: Shares,
    /// The hub does not say whom it counts an address against, so one that no other cluster uses is taken for ours.
    pub(super) addresses: Shares,
    services: BTreeMap<String, ServiceUse>,
}

/// How many resources of the hub concern a service.
#[derive(Default, PartialEq)]
struct ServiceUse {
    addresses: u64,
    exports_of_others: u64,
}

impl ServiceUse {
    fn own_addresses(&self) -> u64 {
        if self.exports_of_others == 0 { self.addresses } else { 0 }
    }
}

/// The versions of a resource before and after a change.
struct Change<'a> {
    key: &'a Key,
    old: Option<&'a Resource>,
    new: Option<&'a Resource>,
}

impl HubUsage {
    /// Continues with another version of the mirror.
    pub(crate) fn follow(&mut self, cluster: &ClusterName, mirror: &HubMirror) {
        let before = std::mem::replace(&mut self.mirror, mirror.clone());
        for key in mirror.changed_since(&before) {
            let change = Change { key, old: before.at(key), new: mirror.at(key) };
            match key.kind() {
                Kind::Export if key.cluster == cluster.as_str() => self.count_own_export(&change),
                Kind::Export => self.count_use(&change, |service| &mut service.exports_of_others),
                Kind::Address => self.count_use(&change, |service| &mut service.addresses),
                _ => {}
            }
        }
    }

    fn count_own_export(&mut self, change: &Change<'_>) {
        let namespace = namespace_of(change.key);
        if let Some(old) = change.old {
            self.exports.remove(namespace, 1);
            self.bytes.remove(namespace, old.value.len() as u64);
        }
        if let Some(new) = change.new {
            self.exports.add(namespace, 1);
            self.bytes.add(namespace, new.value.len() as u64);
        }
    }

    fn count_use(&mut self, change: &Change<'_>, counter: fn(&mut ServiceUse) -> &mut u64) {
        let namespace = namespace_of(change.key);
        let mut service = self.services.remove(&change.key.name).unwrap_or_default();
        self.addresses.remove(namespace, service.own_addresses());

        let count = counter(&mut service);
        *count = *count + u64::from(change.new.is_some()) - u64::from(change.old.is_some());

        if service.own_addresses() > 0 {
            self.addresses.add(namespace, service.own_addresses());
        }
        if service != ServiceUse::default() {
            self.services.insert(change.key.name.clone(), service);
        }
    }
}

fn namespace_of(key: &Key) -> &str {
    key.name.split('/').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::tests::{mirror, resource};

    #[test]
    fn an_address_is_ours_while_no_other_cluster_exports_its_service() {
        let mut usage = HubUsage::default();
        let mut own_addresses = |has_address: bool, exporters: &[&str]| {
            let exports = exporters.iter().map(|cluster| resource(Kind::Export, cluster, "shop/web", &()));
            let address = has_address.then(|| resource(Kind::Address, "", "shop/web", &()));
            usage.follow(&"east".parse().unwrap(), &mirror(1, exports.chain(address).collect()));
            usage.addresses.clone()
        };
        let mut one = Shares::default();
        one.add("shop", 1);

        assert_eq!(own_addresses(true, &["east"]), one);
        assert_eq!(own_addresses(true, &["east", "west", "north"]), Shares::default());
        assert_eq!(own_addresses(true, &["north"]), Shares::default());
        assert_eq!(own_addresses(true, &[]), one);
        assert_eq!(own_addresses(false, &["east"]), Shares::default());
    }
}
