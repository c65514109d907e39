//! The object and field that a piece of configuration comes from.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// An object of a user: `VirtualService default/reviews`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ObjectRef {
    /// `VirtualService`.
    pub kind: String,
    /// Namespace of the object.
    pub namespace: String,
    /// Name of the object.
    pub name: String,
}

impl fmt::Display for ObjectRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}/{}", self.kind, self.namespace, self.name)
    }
}

/// The rule of an object behind a decision or a setting, as logs and `hubctl explain` cite it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Origin {
    /// The object that the configuration comes from.
    pub object: Arc<ObjectRef>,
    /// The path inside it, such as `spec.http[0]`.
    pub path: String,
    /// The rule's own name, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
}

/// `VirtualService default/reviews spec.http[0] (canary)`.
impl Origin {
    /// Writes its text. Every request's record has it, so it avoids the formatting machinery.
    pub fn write_to(&self, text: &mut impl fmt::Write) -> fmt::Result {
        let ObjectRef { kind, namespace, name } = &*self.object;
        [kind, " ", namespace, "/", name, " ", &self.path].into_iter().try_for_each(|part| text.write_str(part))?;
        self.name.iter().flat_map(|name| [" (", name, ")"]).try_for_each(|part| text.write_str(part))
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write_to(f)
    }
}
