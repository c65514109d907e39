//! A hub that was restored from a backup knows less than its importers. Until the exporters have sent their facts again,
//! what it says about those that changed since the backup is skipped. Pure.

use std::collections::BTreeMap;

use api::hub::{Key, Kind, Lease, Resource};
use api::trust::{Bundle, Export, GatewaySet, Signed};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, is_marker};
use prost::Message;
use serde::{Deserialize, Serialize};

use super::former::Memberships;
use super::mirror::HubMirror;
use crate::imports::{AcceptedFact, AcceptedFacts, AcceptedMember};

/// How long an agent with a live lease may take. What it has not sent by then, it withdrew while the hub was away.
const LIVE_WAIT_MS: u64 = 60_000;
/// Like `LIVE_WAIT_MS`, but for a cluster that the hub does not show: it may be no member, or all that it exports is
/// newer than the backup.
const UNLISTED_WAIT_MS: u64 = 600_000;

/// The content of `state/history.json`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct History {
    /// The hub's history id, hexadecimal; empty at feature level 1. `None` before the first contact.
    id: Option<String>,
    /// Clusters about which the hub is behind.
    pub(crate) awaited: BTreeMap<ClusterName, AwaitedCluster>,
    /// When the agent has seen each member. Unlike the other fields, this one is kept when the hub starts a new
    /// history.
    #[serde(default, skip_serializing_if = "Memberships::is_empty")]
    pub(super) memberships: Memberships,
}

/// What a cluster has yet to send again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct AwaitedCluster {
    standing: Standing,
    /// Since when it has this standing, in Unix milliseconds.
    since_ms: u64,
    /// By [`fact_name`].
    facts: BTreeMap<String, Lag>,
}

/// What the hub says about a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Standing {
    Unlisted,
    Live,
    /// Its agent is unavailable. Lost contact deletes nothing, so there is no deadline.
    Stale,
}

/// How the hub is behind an accepted fact.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Lag {
    Missing,
    /// It has one that was replaced or withdrawn since.
    Outdated,
}

impl AwaitedCluster {
    /// Its entry in `/debug/imports`.
    pub(crate) fn describe(&self) -> admin_api::agent::AwaitedCluster {
        let standing = match self.standing {
            Standing::Unlisted => "unlisted",
            Standing::Live => "live",
            Standing::Stale => "stale",
        };
        let lag = |lag: &Lag| match lag {
            Lag::Missing => "missing",
            Lag::Outdated => "outdated",
        };
        let facts = self.facts.iter().map(|(name, behind)| (name.clone(), lag(behind).to_owned())).collect_tree();
        admin_api::agent::AwaitedCluster { standing: standing.to_owned(), since_ms: self.since_ms, facts }
    }
}

impl History {
    /// Whether the agent has not heard from the hub yet. This also holds after the cluster is restored, because its
    /// backup contains no history.
    pub(super) fn is_new(&self) -> bool {
        self.id.is_none()
    }

    /// Continues with a mirror. `seen` is the last revision: at feature level 1 only that shows a restore.
    pub(super) fn follow(&self, accepted: &AcceptedFacts, mirror: &HubMirror, seen: u64, now_ms: u64) -> Self {
        let id = identity::hex(&mirror.history_id);
        let is_restored =
            self.id.as_ref().is_some_and(|known| *known != id && !id.is_empty()) || mirror.revision < seen;
        let concerned =
            accepted.members.iter().filter(|(cluster, _)| is_restored || self.awaited.contains_key(*cluster));
        let awaited = concerned.filter_map(|(cluster, member)| {
            let (standing, facts) = (standing(cluster, mirror), lags(cluster, member, mirror));
            let found = AwaitedCluster { standing, since_ms: now_ms, facts };
            let next = if is_restored { found } else { self.awaited.get(cluster)?.narrowed_to(found)? };
            (!next.facts.is_empty() && !next.is_overdue(now_ms)).then(|| (cluster.clone(), next))
        });
        Self { awaited: awaited.collect_tree(), memberships: self.memberships.clone(), id: Some(id) }
    }

    /// Whether the accepted fact stays as it is, whatever the hub has under the key.
    pub(super) fn awaits(&self, key: &Key) -> bool {
        let cluster = || self.awaited.get(&key.cluster.parse::<ClusterName>().ok()?);
        !self.awaited.is_empty()
            && cluster().zip(fact_name(key.kind(), &key.name)).is_some_and(|(it, name)| it.facts.contains_key(name))
    }

    /// Whether a wait has run out.
    pub(super) fn is_overdue(&self, now_ms: u64) -> bool {
        self.awaited.values().any(|cluster| cluster.is_overdue(now_ms))
    }
}

impl AwaitedCluster {
    /// What is still awaited. Whatever disappears from the restored hub was removed on purpose, which counts at once.
    fn narrowed_to(&self, mut found: Self) -> Option<Self> {
        if found.standing == self.standing {
            found.since_ms = self.since_ms;
        } else if found.standing == Standing::Unlisted {
            return None;
        }
        found.facts.retain(|name, lag| *lag == Lag::Outdated || self.facts.get(name) == Some(&Lag::Missing));
        Some(found)
    }

    fn is_overdue(&self, now_ms: u64) -> bool {
        let waited = now_ms.abs_diff(self.since_ms);
        match self.standing {
            Standing::Unlisted => waited >= UNLISTED_WAIT_MS,
            Standing::Live => waited >= LIVE_WAIT_MS,
            Standing::Stale => false,
        }
    }
}

/// `bundle`, `gateways`, or `<namespace>/<name>` of an export.
fn fact_name(kind: Kind, name: &str) -> Option<&str> {
    match kind {
        Kind::Bundle => Some("bundle"),
        Kind::Gateways => Some("gateways"),
        Kind::Export => Some(name),
        _ => None,
    }
}

fn standing(cluster: &ClusterName, mirror: &HubMirror) -> Standing {
    let lease = mirror.get(Kind::Lease, cluster, "").and_then(|it| Lease::decode(it.value.as_slice()).ok());
    match mirror.get(Kind::Bundle, cluster, "") {
        None => Standing::Unlisted,
        Some(_) if lease.is_some_and(|lease| lease.live) => Standing::Live,
        Some(_) => Standing::Stale,
    }
}

fn lags(cluster: &ClusterName, member: &AcceptedMember, mirror: &HubMirror) -> BTreeMap<String, Lag> {
    let mut lags = BTreeMap::new();
    let mut add = |kind, name: &str, lag_of: &dyn Fn(Option<&Resource>) -> Option<Lag>| {
        lags.extend(fact_name(kind, name).map(str::to_owned).zip(lag_of(mirror.get(kind, cluster, name))));
    };
    let bundle = &member.bundle;
    add(Kind::Bundle, "", &|found| lag(bundle, found, |it: Bundle| it.serial < bundle.value.serial));
    if let Some(fact) = &member.gateways {
        add(Kind::Gateways, "", &|found| lag(fact, found, |it: GatewaySet| it.serial < fact.value.serial));
    }
    for (name, fact) in &member.exports {
        // A service that is exported again gets a new serial.
        let is_outdated =
            |it: Export| it.serial < fact.value.serial || (it.serial == fact.value.serial && !fact.present);
        add(Kind::Export, &name.to_string(), &|found| lag(fact, found, is_outdated));
    }

    // Exports below the floor were deleted so long ago that the agent no longer has their serials.
    let is_below_floor =
        |resource: &Resource| payload::<Export>(resource).is_some_and(|it| it.serial < member.export_floor());
    let forgotten = mirror.exports_of(cluster).filter(|(name, resource)| !is_marker(name) && is_below_floor(resource));
    lags.extend(forgotten.map(|(name, _)| (name.to_owned(), Lag::Outdated)));
    lags
}

/// No signature is checked: at most, a forged fact can cause itself to be skipped.
fn lag<T: Message + Default>(
    fact: &AcceptedFact<T>,
    found: Option<&Resource>,
    is_outdated: impl Fn(T) -> bool,
) -> Option<Lag> {
    let Some(found) = found else { return fact.present.then_some(Lag::Missing) };
    is_outdated(payload(found)?).then_some(Lag::Outdated)
}

fn payload<T: Message + Default>(resource: &Resource) -> Option<T> {
    T::decode(Signed::decode(resource.value.as_slice()).ok()?.payload.as_slice()).ok()
}

#[cfg(test)]
mod tests;
