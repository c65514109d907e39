//! Whether an object may be stored. Pure.

use federation_crds::{Kind, Manifest, ManifestError, ManifestErrors, admit_served, validate};
use kube::core::DynamicObject;
use serde_json::{Value, json};

/// Errors that one answer names.
const MAX_ERRORS: usize = 20;

/// The answer about one object.
#[derive(Debug)]
pub(super) enum Verdict {
    /// It is valid, and may have findings.
    Valid(Manifest),
    /// It passes without analysis, with these warnings.
    Tolerated(Vec<String>),
    Rejected(String),
}

/// Decides about an object that is created, or that replaces `old`.
///
/// An update that leaves the `spec` alone and adds no error passes, so that a stored mistake keeps no controller from
/// changing a label or removing a finalizer.
pub(super) fn verdict(kind: Kind, object: &DynamicObject, old: Option<&DynamicObject>) -> Verdict {
    if object.metadata.deletion_timestamp.is_some() {
        return Verdict::Tolerated(Vec::new());
    }
    let errors = match check(kind, object) {
        Ok(Some(manifest)) => return Verdict::Valid(manifest),
        Ok(None) => return Verdict::Tolerated(Vec::new()),
        Err(ManifestErrors(errors)) => errors,
    };
    let shown = errors.iter().take(MAX_ERRORS);
    let same = old
        .filter(|old| ["spec", "data"].iter().all(|it| old.data[it] == object.data[it]))
        .and_then(|old| check(kind, old).err());
    if same.is_some_and(|ManifestErrors(known)| is_subsequence(&errors, &known)) {
        return Verdict::Tolerated(shown.map(|error| describe(error, "; ")).collect());
    }
    let mut lines: Vec<String> = shown.map(|error| describe(error, "\n  ")).collect();
    lines.extend((errors.len() > MAX_ERRORS).then(|| format!("and {} more", errors.len() - MAX_ERRORS)));
    Verdict::Rejected(format!("{} is not valid:\n{}", errors.first().map_or("", |it| &it.object), lines.join("\n")))
}

/// `None` if it is of Kubernetes' own kinds in a form that this build cannot read.
fn check(kind: Kind, object: &DynamicObject) -> Result<Option<Manifest>, ManifestErrors> {
    let mut value = object.data.clone();
    let Value::Object(members) = &mut value else { return Ok(None) };
    let metadata = kube::core::ObjectMeta { managed_fields: None, ..object.metadata.clone() };
    members.insert("metadata".to_owned(), json!(metadata));
    // These may have fields of a newer Kubernetes, which the API server has checked.
    let built_in = match kind {
        Kind::Service => serde_json::from_value(value).map(Manifest::Service),
        Kind::ConfigMap => serde_json::from_value(value).map(Manifest::ConfigMap),
        _ => return admit_served(kind, value, "").map(Some),
    };
    let Ok(manifest) = built_in else { return Ok(None) };
    validate(&manifest, "")?;
    config::mesh_config::validate(&manifest, "")?;
    Ok(Some(manifest))
}

fn is_subsequence(some: &[ManifestError], all: &[ManifestError]) -> bool {
    let mut all = all.iter();
    some.iter().all(|error| all.any(|known| known == error))
}

fn describe(ManifestError { path, message, hint, .. }: &ManifestError, separator: &str) -> String {
    format!("{path}{}{message}{separator}hint: {hint}", if path.is_empty() { "" } else { ": " })
}
