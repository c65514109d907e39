//! One finding of the preflight check.

use serde::Serialize;

/// Something that keeps Isthmus, or a part of it, from working.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Obstacle {
    pub(crate) severity: Severity,
    pub(crate) what: String,
    pub(crate) hint: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Severity {
    /// The installation would fail.
    Error,
    /// It may work, or works with a limitation.
    Warning,
}

impl Severity {
    pub(super) fn of(self, what: impl Into<String>, hint: impl Into<String>) -> Obstacle {
        Obstacle { severity: self, what: what.into(), hint: hint.into() }
    }
}
