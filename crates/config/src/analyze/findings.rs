//! Collects findings about objects, with the severity of their codes.

use federation_crds::Manifest;
use mesh::model::ObjectRef;

use crate::finding::{Code, Finding};
use crate::object::{finding, reference_of};

/// All findings so far.
#[derive(Debug, Default)]
pub(super) struct Findings(pub(super) Vec<Finding>);

impl Findings {
    /// `path` is the field, or empty for the object as a whole.
    pub(super) fn add(&mut self, object: ObjectRef, code: Code, path: &str, message: String, hint: &str) {
        self.0.push(finding(&object, path, code, message).hint(hint));
    }

    pub(super) fn add_for(&mut self, manifest: &Manifest, code: Code, path: &str, message: String, hint: &str) {
        self.add(reference_of(manifest.key()), code, path, message, hint);
    }
}
