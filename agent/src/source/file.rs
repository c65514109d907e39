//! One file of the directory, and which version of each of its objects is in effect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::{LostObject, read_manifests};
use federation_crds::{Manifest, ManifestError, ManifestErrors, Purpose, Reading, Rejected, decode, too_large};
use mesh::CollectTree as _;
use mesh::model::ObjectRef;

/// Stands for the content of a file that is too large to be read.
pub(super) const TOO_LARGE: &[u8] = b"!file-too-large";

/// Followed by the error, stands for the content of a file that cannot be opened or read.
pub(super) const UNREADABLE_PREFIX: &[u8] = b"!file-unreadable ";

/// One file of the directory.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct SourceFile {
    /// The content last read, good or bad; `None` before the first scan.
    pub(super) last_read: Option<Arc<Vec<u8>>>,
    /// The last valid version of each object; `None` if no object has ever been valid.
    pub(super) in_effect: Option<InEffect>,
    /// The errors of `last_read`.
    pub(super) error: Option<String>,
    /// The rejected objects that have no valid version in this file.
    pub(super) never_valid: Vec<Rejected>,
    /// Whether `in_effect` comes from the record or from a content without errors, so that it lacks nothing.
    pub(super) is_history_known: bool,
}

/// The objects of a file that are in effect.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct InEffect {
    /// A text with these objects, for the record. It is the file's own text if that has no errors.
    pub(super) text: String,
    /// The hash of the text.
    pub(super) digest: String,
    pub(super) manifests: Vec<Manifest>,
    /// What another build read in the text and this one cannot.
    pub(super) lost: Vec<LostObject>,
}

impl SourceFile {
    /// Starts from the text that an earlier run has recorded.
    pub(super) fn restore(name: &str, text: String) -> Self {
        let Reading { manifests, errors, rejected, .. } = read_manifests(&text, name, Purpose::Run);

        // A release that accepted an invalid MeshConfig never had its invalid fields in effect, so nothing is lost.
        let lost = match errors.is_empty() {
            true => Vec::new(),
            false => lost_objects(federation_crds::read_manifests(&text, name, Purpose::Run).errors),
        };
        let in_effect = Some(InEffect::new(text, manifests, lost));
        Self { in_effect, never_valid: rejected, is_history_known: true, ..Self::default() }
    }

    /// The objects in effect.
    pub(super) fn manifests(&self) -> &[Manifest] {
        self.in_effect.as_ref().map_or(&[], |good| &good.manifests)
    }

    /// Whether all of its text is in effect.
    pub(super) fn is_plainly_valid(&self) -> bool {
        self.error.is_none() && self.in_effect.as_ref().is_some_and(|good| good.lost.is_empty())
    }

    /// Takes over new content. Its valid objects apply. While it has errors, every other object keeps its last valid
    /// version, even one that seems to be deleted, because the error may be what hides it.
    pub(super) fn followed_by(self, name: &str, content: Arc<Vec<u8>>) -> Self {
        let previous: BTreeMap<_, _> =
            self.in_effect.iter().flat_map(|it| &it.manifests).map(|it| (it.key(), it)).collect_tree();
        let (text, read) = read(name, &content);
        let read = read.with_new_policies_admitted(|policy| previous.get(&policy.key()) == Some(&policy));
        for warning in &read.warnings {
            tracing::warn!(%warning, "an object violates an admission rule but is still applied");
        }

        let last_read = Some(content);
        if read.errors.is_empty() {
            let in_effect = Some(InEffect::new(text, read.manifests, Vec::new()));
            return Self { last_read, in_effect, is_history_known: true, ..Self::default() };
        }

        let error = ManifestErrors(read.errors).to_string();
        tracing::error!(file = name, %error, "rejected objects of a manifest file; their last valid versions stay in effect");

        let valid: BTreeMap<_, _> = read.manifests.iter().map(|it| (it.key(), it)).collect_tree();
        let kept = Vec::from_iter(previous.into_values().filter(|it| !valid.contains_key(&it.key())).cloned());
        let never_valid = without_versions_of(&kept, read.rejected);

        let in_effect = InEffect::after(self.in_effect, [read.manifests, kept].concat());
        Self { last_read, in_effect, error: Some(error), never_valid, ..self }
    }
}

impl InEffect {
    fn new(text: String, manifests: Vec<Manifest>, lost: Vec<LostObject>) -> Self {
        Self { digest: digest(&text), text, manifests, lost }
    }

    /// These objects with a text of their own. A text with lost objects stays, because only it has those objects.
    fn after(previous: Option<Self>, mut manifests: Vec<Manifest>) -> Option<Self> {
        manifests.sort_by_cached_key(Manifest::key);
        let mut before = previous.as_ref().map(|it| it.manifests.clone()).unwrap_or_default();
        before.sort_by_cached_key(Manifest::key);
        if manifests == before || previous.as_ref().is_some_and(|it| !it.lost.is_empty()) {
            return previous;
        }

        let document = |manifest: &Manifest| {
            let mut object = manifest.to_json().ok()?;
            object["apiVersion"] = manifest.kind().api_versions()[0].into();
            object["kind"] = manifest.kind().as_str().into();
            Some(format!("---\n{object}\n"))
        };
        Some(Self::new(manifests.iter().filter_map(document).collect(), manifests, Vec::new()))
    }
}

/// The hash that identifies a text.
pub(super) fn digest(text: &str) -> String {
    identity::root_hash(text.as_bytes())
}

/// The rejected objects that are no edits of the `kept` ones. An object without a readable name counts as an edit of one
/// of its kind that has left the file.
fn without_versions_of(kept: &[Manifest], mut rejected: Vec<Rejected>) -> Vec<Rejected> {
    let keys = Vec::from_iter(kept.iter().map(Manifest::key));
    let mut known = BTreeSet::new();
    for key in &keys {
        known.extend([Some(key.name.as_str()), None].map(|name| (key.kind, key.namespace.as_str(), name)));
    }

    rejected.retain(|it| !known.contains(&(it.kind, it.namespace.as_str(), it.name.as_deref())));
    rejected
}

/// The text of a file and its objects. If the file cannot be decoded, all of its objects are rejected.
fn read(name: &str, content: &[u8]) -> (String, Reading) {
    if let Some(error) = content.strip_prefix(UNREADABLE_PREFIX) {
        let message = format!("cannot be read: {}", String::from_utf8_lossy(error));
        let ManifestErrors(errors) =
            ManifestErrors::of_text(name, message, "check that the agent's user may read the file");
        return (String::new(), Reading { errors, ..Reading::default() });
    }

    let decoded = if content == TOO_LARGE { Err(too_large(name)) } else { decode(content, name) };
    let text = match decoded {
        Ok(text) => text,
        Err(ManifestErrors(errors)) => {
            let guessed = read_manifests(&text_file::decode_lossy(content).replace('\r', "\n"), name, Purpose::Run);
            let rejected = guessed.manifests.iter().filter_map(Rejected::of_manifest).chain(guessed.rejected).collect();
            return (String::new(), Reading { errors, rejected, ..Reading::default() });
        }
    };

    let read = read_manifests(&text, name, Purpose::Run);
    if !read.others.is_empty() {
        tracing::info!(file = name, objects = read.others.len(), "skipped objects that do not configure the mesh");
    }
    (text, read)
}

/// One for each object, with its first error.
fn lost_objects(mut errors: Vec<ManifestError>) -> Vec<LostObject> {
    let reference = |text: &str| {
        let (kind, rest) = text.split_once(' ')?;
        let (namespace, name) = rest.split_once('/')?;
        let namespace = if namespace.is_empty() { "default" } else { namespace };
        Some(ObjectRef { kind: kind.into(), namespace: namespace.into(), name: name.into() })
    };
    errors.dedup_by(|a, b| a.document == b.document && a.object == b.object);
    errors
        .iter()
        .map(|error| LostObject { object: reference(&error.object), error: error.to_string(), outline: None })
        .collect()
}
