//! Which namespaces see an object.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::model::Namespace;

/// The namespaces that an object is visible to (`exportTo`).
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Visibility {
    /// Every namespace: `"*"`, and the default.
    #[default]
    Everywhere,
    /// These only; `"."` is resolved by the compiler. Empty: none (`"~"`).
    Namespaces(BTreeSet<Namespace>),
}

impl Visibility {
    /// Whether every namespace sees the object.
    pub fn is_everywhere(&self) -> bool {
        *self == Self::Everywhere
    }

    /// Whether this namespace sees the object, and no other.
    pub fn is_only(&self, namespace: &str) -> bool {
        matches!(self, Self::Namespaces(some) if some.iter().map(Namespace::as_str).eq([namespace]))
    }

    /// Whether a client of this namespace sees the object.
    pub fn includes(&self, namespace: &Namespace) -> bool {
        match self {
            Self::Everywhere => true,
            Self::Namespaces(namespaces) => namespaces.contains(namespace),
        }
    }
}
