//! The result of the migration check.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::finding::Finding;

/// The verdicts, and their reasons.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// Sorted by name.
    pub namespaces: Vec<NamespaceReport>,
    /// The blockers, which have the severity error, and the warnings of these namespaces.
    pub findings: Vec<Finding>,
    /// What could not be read.
    pub unlisted: Vec<Unlisted>,
}

impl Report {
    /// Whether everything was read and nothing blocks.
    pub fn is_clear(&self) -> bool {
        self.unlisted.is_empty() && self.namespaces.iter().all(|namespace| namespace.verdict != Verdict::Blocked)
    }
}

/// The result for one namespace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NamespaceReport {
    /// The name of the namespace.
    pub name: String,
    /// Whether it can move.
    pub verdict: Verdict,
    /// The number of its pods with a sidecar or gateway of Istio.
    pub proxies: usize,
    /// The revisions with whose MeshConfig it was checked.
    pub revisions: BTreeSet<String>,
    /// The objects whose findings block it.
    pub blocked_by: BTreeSet<String>,
    /// The number of other findings that affect it.
    pub warnings: usize,
}

/// Whether a namespace can move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// Everything was read, and nothing blocks it.
    CanMove,
    /// At least one finding blocks it.
    Blocked,
    /// No blocker was found, but something could not be read.
    Unknown,
    /// It has no proxy, injection label or configuration of Istio.
    NotInMesh,
}

/// Objects that could not be read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Unlisted {
    /// Such as `envoyfilters.networking.istio.io`.
    pub resource: String,
    /// Why they could not be read.
    pub message: String,
    /// What to do.
    pub hint: String,
}
