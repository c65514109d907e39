//! Changes to the headers of requests and responses.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Header operations; names are lower case and valid.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct HeaderOperations {
    /// Edits to the request headers.
    #[serde(default)]
    pub request: HeaderEdits,
    /// Edits to the response headers.
    #[serde(default)]
    pub response: HeaderEdits,
}

impl HeaderOperations {
    /// Nothing to do.
    pub fn is_empty(&self) -> bool {
        self.request.is_empty() && self.response.is_empty()
    }
}

/// Removed first, then set, then added, in Envoy's order. Setting `host` or `:authority` changes the authority.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct HeaderEdits {
    /// Replaced.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, String>,
    /// Appended.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub add: BTreeMap<String, String>,
    /// Removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remove: Vec<String>,
    /// The edits as parsed headers, cached on first use.
    #[serde(skip)]
    pub derived: crate::model::Derived,
}

impl HeaderEdits {
    /// Nothing to do.
    pub fn is_empty(&self) -> bool {
        self.set.is_empty() && self.add.is_empty() && self.remove.is_empty()
    }
}
