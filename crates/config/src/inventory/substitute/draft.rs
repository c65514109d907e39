//! What the rules for each kind return, and how they tell what is readable.

use federation_crds::{Kind, admit_served};
use serde_json::{Value, json};

/// A substitute before it has a name.
pub(super) struct Draft {
    pub(super) kind: Kind,
    /// Its `spec`, or the `data` of a ConfigMap.
    pub(super) content: Value,
    /// Whether it must prevail over the valid objects of its scope, of which only the oldest applies.
    pub(super) is_oldest: bool,
    pub(super) effect: String,
}

/// Whether validation accepts a `spec`. It tells the readable parts of an object from the others.
pub(super) fn is_valid(kind: Kind, spec: Value) -> bool {
    let mut object = json!({"metadata": {"name": "part"}});
    object["spec"] = spec;
    admit_served(kind, object, "").is_ok()
}
