//! What a member that is trusted only in part may do (ADR 43). The other members enforce it.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Bound;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::names::{ClusterName, Namespace, ServiceName, SpiffeId};

const EVERYTHING: &str = "*";

/// Entries of the forms `<namespace>` and `<namespace>/<name>`, or names of clusters, or `*`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScopeList(BTreeSet<String>);

impl ScopeList {
    /// The most entries in one list.
    pub const ENTRIES_MAX: usize = 256;

    /// The list `*`.
    pub fn everything() -> Self {
        Self([EVERYTHING.to_owned()].into())
    }

    /// Checks the entries. The error has a hint.
    pub fn new<'a>(entries: impl IntoIterator<Item = &'a str>) -> Result<Self, String> {
        let mut list = BTreeSet::new();
        for entry in entries {
            let is_label = |text: &str| Namespace::new(text).is_ok();
            let is_valid = match entry.split_once('/') {
                Some((namespace, name)) => is_label(namespace) && name.len() <= 253 && name.split('.').all(is_label),
                None => entry == EVERYTHING || is_label(entry),
            };
            if !is_valid {
                let shown: String = entry.chars().take(64).collect();
                return Err(format!(
                    "invalid entry {shown:?}\nhint: use a name such as shop or shop/api, or * for all"
                ));
            }
            list.insert(entry.to_owned());
            if list.len() > Self::ENTRIES_MAX {
                return Err(format!("more than {} entries\nhint: list whole namespaces, or use *", Self::ENTRIES_MAX));
            }
        }
        Ok(Self(list))
    }

    /// The entries, in order.
    pub fn entries(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    /// Whether the list has `*`.
    pub fn is_everything(&self) -> bool {
        self.0.contains(EVERYTHING)
    }

    /// Whether the list allows all that an entry stands for.
    pub fn covers(&self, entry: &str) -> bool {
        self.is_everything() || self.0.contains(entry) || entry.split_once('/').is_some_and(|it| self.0.contains(it.0))
    }

    /// Whether the list has the namespace or the service account of an identity.
    pub fn has_account(&self, id: &SpiffeId) -> bool {
        self.has(id.namespace(), id.account())
    }

    fn has(&self, namespace: &Namespace, name: &str) -> bool {
        let namespace = namespace.as_str();
        let following = self.0.range::<str, _>((Bound::Included(namespace), Bound::Unbounded));
        let mut rests = following.map_while(|entry| entry.strip_prefix(namespace));
        self.is_everything() || rests.any(|rest| rest.is_empty() || rest.strip_prefix('/') == Some(name))
    }

    /// What both lists allow.
    #[must_use]
    pub fn intersection(&self, other: &Self) -> Self {
        let common = self.0.union(&other.0).filter(|entry| self.covers(entry) && other.covers(entry));
        Self(common.take(Self::ENTRIES_MAX).cloned().collect())
    }
}

/// Entries with commas between them. An empty text is an empty list.
impl FromStr for ScopeList {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::new(text.split(',').map(str::trim).filter(|entry| !entry.is_empty()))
    }
}

impl fmt::Display for ScopeList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() { f.write_str("(none)") } else { f.write_str(&Vec::from_iter(self.entries()).join(",")) }
    }
}

/// The rights of one member. The default has none. The hub stores this type, so its fields never change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Scope {
    /// The services that it may offer.
    pub may_export: ScopeList,
    /// The services that it may call.
    pub may_import: ScopeList,
    /// The namespaces and service accounts that its callers may have.
    pub may_call_as: ScopeList,
    /// The members that it may see and exchange traffic with.
    pub peers: ScopeList,
}

impl Scope {
    /// The rights of a member without a scope.
    pub fn unrestricted() -> Self {
        let [may_export, may_import, may_call_as, peers] = [(); 4].map(|()| ScopeList::everything());
        Self { may_export, may_import, may_call_as, peers }
    }

    /// Whether it forbids anything.
    pub fn restricts(&self) -> bool {
        self.lists().iter().any(|(_, list)| !list.is_everything())
    }

    /// Whether the member may offer a service.
    pub fn allows_export(&self, service: &ServiceName) -> bool {
        self.may_export.has(service.namespace(), service.name())
    }

    /// Whether the member may call a service.
    pub fn allows_import(&self, service: &ServiceName) -> bool {
        self.may_import.has(service.namespace(), service.name())
    }

    /// Whether a workload of the member may call other members.
    pub fn allows_caller(&self, caller: &SpiffeId) -> bool {
        self.may_call_as.has_account(caller)
    }

    /// Whether the member may deal with another.
    pub fn allows_peer(&self, other: &ClusterName) -> bool {
        self.peers.covers(other.as_str())
    }

    /// The first right that a ceiling lacks, as `<option> <entry>`.
    pub fn excess_over(&self, ceiling: &Self) -> Option<String> {
        self.lists().into_iter().zip(ceiling.lists()).find_map(|((option, own), (_, most))| {
            own.entries().find(|entry| !most.covers(entry)).map(|entry| format!("{option} {entry}"))
        })
    }

    /// The rights that both give.
    #[must_use]
    pub fn intersection(&self, other: &Self) -> Self {
        Self {
            may_export: self.may_export.intersection(&other.may_export),
            may_import: self.may_import.intersection(&other.may_import),
            may_call_as: self.may_call_as.intersection(&other.may_call_as),
            peers: self.peers.intersection(&other.peers),
        }
    }

    /// Formats the scope as `hubctl` options, quoted for a shell. Nothing needs escaping, because no valid entry
    /// contains a quote.
    pub fn as_options(&self) -> String {
        self.lists()
            .map(|(option, list)| format!("--{option} '{}'", Vec::from_iter(list.entries()).join(",")))
            .join(" ")
    }

    fn lists(&self) -> [(&'static str, &ScopeList); 4] {
        let Self { may_export, may_import, may_call_as, peers } = self;
        [("may-export", may_export), ("may-import", may_import), ("may-call-as", may_call_as), ("peers", peers)]
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.restricts() {
            return f.write_str("unrestricted");
        }
        f.write_str(&self.lists().map(|(option, list)| format!("{option} {list}")).join("; "))
    }
}

/// A member's scope, with a time that grows at each change. An older one comes from a restored backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScopeRecord {
    /// The member's rights.
    pub scope: Scope,
    /// In Unix milliseconds.
    pub set_at_ms: u64,
}

impl ScopeRecord {
    /// The time of a scope that a restore by 0.6.0 has taken from a backup. It is older than any that agents know.
    pub const RESTORED_MS: u64 = 1;
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(text: &str) -> ScopeList {
        text.parse().unwrap()
    }

    #[test]
    fn an_entry_matches_whole_names() {
        let scope = Scope { may_import: list("shop-eu,shop/api,shops/db"), ..Scope::default() };
        let names = ["shop/api", "shop/api2", "shop/db", "shop-eu/db", "sho/api", "shops/api", "shops/db"];
        let allowed = names.into_iter().filter(|name| scope.allows_import(&name.parse().unwrap()));
        assert_eq!(Vec::from_iter(allowed), ["shop/api", "shop-eu/db", "shops/db"]);
    }

    #[test]
    fn an_intersection_keeps_the_narrower_entry() {
        assert_eq!(list("a,b/x,c/x").intersection(&list("a/x,b,c/y,d")), list("a/x,b/x"));
        assert_eq!(list("*").intersection(&list("a")), list("a"));
    }

    #[test]
    fn typos_and_long_lists_are_rejected() {
        let long = Vec::from_iter((0..=ScopeList::ENTRIES_MAX).map(|it| it.to_string())).join(",");
        for text in ["Shop", "shop/", "shop/*", "*/api", "api.shop", "a/b/c", "a b", &long] {
            assert!(text.parse::<ScopeList>().unwrap_err().contains("hint:"), "{text}");
        }
    }
}
