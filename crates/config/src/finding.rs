//! Findings of every stage: errors and warnings about objects that are valid by themselves.

pub mod codes;

use std::fmt;

use mesh::model::ObjectRef;
use serde::Serialize;

/// The severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// Good to know.
    Info,
    /// Probably not what was meant.
    Warning,
    /// Has no effect, or breaks traffic.
    Error,
}

/// The type of a finding, as a stable code: Istio's where Istio has one
/// (<https://istio.io/latest/docs/reference/config/analysis/>), else one of Isthmus (`ISM…`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Code(pub &'static str);

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

/// One finding.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Finding {
    /// The object that the finding is about.
    pub object: ObjectRef,
    /// The field, such as `spec.http[0].route[1].destination.subset`; empty for the object as a whole.
    pub path: String,
    /// The code that identifies the type of finding.
    pub code: Code,
    /// How serious the finding is.
    pub severity: Severity,
    /// What is wrong.
    pub message: String,
    /// What to do.
    pub hint: String,
}

/// `Error [IST0101] (VirtualService default/reviews) spec.http[0]…: message` and the hint below.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} [{}] ({})", self.severity, self.code, self.object)?;
        if !self.path.is_empty() {
            write!(f, " {}", self.path)?;
        }
        write!(f, ": {}", self.message)?;
        if self.hint.is_empty() { Ok(()) } else { write!(f, "\n  hint: {}", self.hint) }
    }
}
