//! What a credential that many sites share may admit (ADR 51).

use std::fmt;

use mesh::model::{ClusterName, Scope, ScopeList};
use serde::{Deserialize, Serialize};

/// The limits of a site credential, beyond its ceiling. The hub stores this type, so its fields never change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteLimits {
    /// The pattern that the names of sites must match.
    pub names: NamePrefix,
    /// How many different site names the credential may admit.
    pub max_joins: u32,
    /// The lists of a site's scope that also get the namespace with the site's name.
    pub own_namespace: OwnNamespace,
}

/// Which lists of a scope have the entry `{cluster}`, which stands for the namespace with the site's name.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnNamespace {
    /// The site may export the services of its namespace.
    pub may_export: bool,
    /// The site may call the services of its namespace.
    pub may_import: bool,
    /// The site's callers may have the site's namespace in their identity.
    pub may_call_as: bool,
}

impl SiteLimits {
    /// The highest `max_joins`.
    pub const JOINS_MAX: u32 = 10_000;
    /// The entry of a scope that stands for the site's name.
    pub const PLACEHOLDER: &str = "{cluster}";

    /// Returns the widest scope of one site: the ceiling, plus the site's own namespace where it is allowed.
    pub fn scope_of(&self, ceiling: &Scope, site: &ClusterName) -> Result<Scope, String> {
        let list =
            |list: &ScopeList, has_own: bool| ScopeList::new(list.entries().chain(has_own.then(|| site.as_str())));

        Ok(Scope {
            may_export: list(&ceiling.may_export, self.own_namespace.may_export)?,
            may_import: list(&ceiling.may_import, self.own_namespace.may_import)?,
            may_call_as: list(&ceiling.may_call_as, self.own_namespace.may_call_as)?,
            peers: ceiling.peers.clone(),
        })
    }
}

/// A pattern such as `store-*`. The prefix is never empty, because a site could then call itself `shop` and own that namespace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamePrefix(String);

impl NamePrefix {
    /// Whether a name starts with the prefix and is longer than it.
    pub fn matches(&self, name: &ClusterName) -> bool {
        name.as_str().strip_prefix(&self.0).is_some_and(|rest| !rest.is_empty())
    }

    /// A name that matches, for hints.
    pub fn example(&self) -> String {
        format!("{}1", self.0)
    }
}

impl std::str::FromStr for NamePrefix {
    type Err = String;

    fn from_str(pattern: &str) -> Result<Self, String> {
        let prefix = pattern.strip_suffix('*').filter(|it| !it.is_empty()).map(|it| Self(it.to_owned()));

        prefix.filter(|it| ClusterName::new(it.example()).is_ok()).ok_or_else(|| {
            "invalid pattern\nhint: use the beginning of a cluster name and one * at the end, such as 'store-*'"
                .to_owned()
        })
    }
}

impl fmt::Display for NamePrefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}*", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_needs_a_literal_prefix() {
        for pattern in
            ["", "*", "store", "*-1", "a*b*", "Store-*", "-a*", "{cluster}*", &format!("{}*", "a".repeat(63))]
        {
            assert!(pattern.parse::<NamePrefix>().unwrap_err().contains("hint: "), "{pattern}");
        }

        let names: NamePrefix = "store*".parse().unwrap();
        let matches = |name: &str| names.matches(&name.parse().unwrap());
        assert_eq!(["store-1", "store", "shop", "a-store-1"].map(matches), [true, false, false, false]);
    }
}
