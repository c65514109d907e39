//! Collects findings about objects, with the severity of their codes.

use federation_crds::Manifest;
use mesh::model::ObjectRef;

use crate::finding::{Code, Finding, Severity, codes};
use crate::object::reference_of;

/// All findings so far.
#[derive(Debug, Default)]
pub(super) struct Findings(pub(super) Vec<Finding>);

/// The details of a finding about one field.
pub(super) struct FindingDetails<'a> {
    /// The field; empty for the object as a whole.
    pub(super) path: &'a str,
    /// What is wrong.
    pub(super) message: String,
    /// What to do.
    pub(super) hint: &'a str,
}

impl Findings {
    pub(super) fn add(&mut self, object: ObjectRef, code: Code, details: FindingDetails<'_>) {
        let severity = codes::info(code).map_or(Severity::Warning, |info| info.severity);
        let path = details.path.to_owned();
        let message = details.message;
        let hint = details.hint.to_owned();
        self.0.push(Finding { object, path, code, severity, message, hint });
    }

    pub(super) fn add_for(&mut self, manifest: &Manifest, code: Code, details: FindingDetails<'_>) {
        self.add(reference_of(manifest.key()), code, details);
    }
}
