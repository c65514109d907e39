//! The changes of single services that the main files lack: the content of `state/import-updates.json`. Pure.
//!
//! **Guarantee:** roots, gateways, revocations and scopes are never updates, so the main files always have the latest.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use api::trust::Export;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, ServiceName, changed_shared_keys};
use serde::{Deserialize, Serialize};

use super::addresses::Addresses;
use super::{HubFacts, RemoteFacts};
use crate::exports::differ_in_counts_only;
use crate::imports::store::{self, StoredFact};
use crate::imports::{AcceptedFact, AcceptedMember};
use crate::state::updates::{UPDATES_MAX, Update, is_worthwhile};

/// The exports and addresses that have changed since the main files were written.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Updates {
    /// The digest of the `imports.json` that the exports follow. They do not count for any other.
    pub(super) follows: String,
    members: BTreeMap<ClusterName, MemberUpdates>,
    /// The addresses of new services.
    addresses: BTreeMap<ServiceName, Vec<IpAddr>>,
}

type MemberUpdates = BTreeMap<ServiceName, Update<Version, StoredExport>>;

/// A withdrawal has the serial of the export that it follows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Version {
    serial: u64,
    present: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StoredExport {
    Present(StoredFact),
    Withdrawn(u64),
}

impl Updates {
    /// No updates for the `imports.json` with this digest.
    pub(super) fn none_after(follows: String) -> Self {
        Self { follows, ..Self::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.members.is_empty() && self.addresses.is_empty()
    }

    /// The updates that lead from the main files to `facts`; `None` if it is better or necessary to write those files.
    /// Counts of pods and the times of unused addresses wait for that.
    pub(super) fn followed_by(&self, main: &RemoteFacts, digest: &str, facts: &RemoteFacts) -> Option<Self> {
        if !differ_in_services_only(main, facts) {
            return None;
        }

        let mut members = BTreeMap::new();
        for ((cluster, old), new) in main.accepted.members.iter().zip(facts.accepted.members.values()) {
            let exports = export_updates(old, new, self.members.get(cluster))?;
            if !exports.is_empty() {
                members.insert(cluster.clone(), exports);
            }
        }
        let addresses = new_addresses(&main.hub_facts.addresses, &facts.hub_facts.addresses)?;

        let updated = members.values().map(BTreeMap::len).sum::<usize>().max(addresses.len());
        let fits = (1..=UPDATES_MAX).contains(&updated) && is_worthwhile(updated, facts.count());
        fits.then_some(Self { follows: digest.to_owned(), members, addresses })
    }

    /// The facts of the main files, with the updates that still count. It fails if one is damaged.
    pub(super) fn apply(&self, main: &RemoteFacts, digest: &str) -> Result<RemoteFacts, String> {
        let mut facts = main.clone();
        for (cluster, updates) in self.members.iter().filter(|_| self.follows == digest) {
            let Some(member) = facts.accepted.members.get_mut(cluster).map(Arc::make_mut) else { continue };

            for (name, update) in updates {
                let fact = match update.on_top_of(version(member, name).as_ref()) {
                    Some(StoredExport::Present(stored)) => Arc::new(store::fact(stored.clone())?),
                    Some(StoredExport::Withdrawn(serial)) => AcceptedFact::withdrawn(*serial),
                    None => continue,
                };
                member.exports.insert(name.clone(), fact);
            }
        }

        self.add_addresses(&mut facts.hub_facts.addresses);
        Ok(facts)
    }

    /// Adds the addresses, unless the service has others by now, or another service has these.
    fn add_addresses(&self, known: &mut Addresses) {
        let mut free: BTreeSet<&IpAddr> = self.addresses.values().flatten().collect_tree();
        for address in known.values().flatten() {
            free.remove(address);
        }

        for (name, addresses) in self.addresses.iter().filter(|(_, all)| all.iter().all(|it| free.contains(it))) {
            known.entry(name.clone()).or_insert_with(|| addresses.clone());
        }
    }
}

fn differ_in_services_only(old: &RemoteFacts, new: &RemoteFacts) -> bool {
    let without_addresses = |facts: &HubFacts| HubFacts { addresses: Addresses::new(), ..facts.clone() };
    let is_same_member = |(old, new): (&Arc<AcceptedMember>, &Arc<AcceptedMember>)| {
        Arc::ptr_eq(old, new) || (old.bundle == new.bundle && old.gateways == new.gateways && old.scope == new.scope)
    };

    old.history == new.history
        && old.own_scope == new.own_scope
        && without_addresses(&old.hub_facts) == without_addresses(&new.hub_facts)
        && old.accepted.retired == new.accepted.retired
        && old.accepted.members.keys().eq(new.accepted.members.keys())
        && old.accepted.members.values().zip(new.accepted.members.values()).all(is_same_member)
}

/// `None` if there are too many, or if an export was forgotten.
fn export_updates(old: &AcceptedMember, new: &AcceptedMember, stored: Option<&MemberUpdates>) -> Option<MemberUpdates> {
    let mut updates = BTreeMap::new();
    for name in changed_shared_keys(&old.exports, &new.exports) {
        let fact = new.exports.get(name)?;

        // An export that is among the updates stays there, so that its stored serial never goes back.
        let is_updated = stored.is_some_and(|stored| stored.contains_key(name));
        if !is_updated && old.exports.get(name).is_some_and(|before| has_only_new_counts(before, fact)) {
            continue;
        }
        if updates.len() == UPDATES_MAX {
            return None;
        }

        let value = match fact.present {
            true => StoredExport::Present(store::to_stored(fact)),
            false => StoredExport::Withdrawn(fact.value.serial),
        };
        updates.insert(name.clone(), Update { replaces: version(old, name), value });
    }
    Some(updates)
}

/// Whether an export was replaced by a version that grants and removes no access.
pub(super) fn has_only_new_counts(old: &AcceptedFact<Export>, new: &AcceptedFact<Export>) -> bool {
    old.present && new.present && new.value.serial > old.value.serial && differ_in_counts_only(&old.value, &new.value)
}

/// `None` if an address was forgotten.
fn new_addresses(old: &Addresses, new: &Addresses) -> Option<BTreeMap<ServiceName, Vec<IpAddr>>> {
    let added = |name: &ServiceName| Some((name.clone(), new.get(name).filter(|_| !old.contains_key(name))?.clone()));
    changed_shared_keys(old, new).into_iter().map(added).collect()
}

fn version(member: &AcceptedMember, name: &ServiceName) -> Option<Version> {
    member.exports.get(name).map(|fact| Version { serial: fact.value.serial, present: fact.present })
}
