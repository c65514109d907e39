//! How an exporting cluster divides requests among its own pods (ADR 35).

use std::collections::BTreeSet;
use std::fmt;

use serde::Serialize;

use super::Labels;
use super::policy::HashKey;

/// The most splits of one route.
pub const SPLITS_MAX: usize = 32;
/// The most pods that an export lists for consistent hashing.
pub const HASHED_PODS_MAX: usize = 256;

/// The part of a service's routes and DestinationRule that also applies to clients in other clusters.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct ExportedRoute {
    /// TCP ports of the service.
    pub ports: BTreeSet<u16>,
    /// The rule that has the weights, such as `VirtualService default/reviews spec.http[0]`.
    pub rule: String,
    /// Empty if all pods get requests.
    pub splits: Vec<Split>,
    /// What the exporter's own clients hash.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hash_key: Option<HashKey>,
}

/// The pods that one weighted destination of a route selects.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Split {
    /// The subset or the Service, for messages.
    pub name: String,
    /// Its share of the sum of weights.
    pub weight: u32,
    /// The labels of its groups; empty for all groups.
    pub labels: Labels,
    /// It has only the groups that no other split selects, and stands for the destinations outside the service.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_remainder: bool,
}

/// `stable 90, canary 10 (VirtualService default/reviews spec.http[0])`.
impl fmt::Display for ExportedRoute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let splits: Vec<_> = self.splits.iter().map(|split| format!("{} {}", split.name, split.weight)).collect();
        write!(f, "{} ({})", splits.join(", "), self.rule)
    }
}
