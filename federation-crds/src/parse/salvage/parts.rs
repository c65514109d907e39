//! Divides a document in which several objects may follow each other, as a list or without `---`.

use std::collections::BTreeSet;
use std::ops::Range;

use super::scanned::Scanned;

/// The top-level keys of an object.
const FIELDS: [&str; 6] = ["apiVersion", "kind", "metadata", "spec", "data", "status"];

/// The entries of one object. The error may have moved some of them out of their parents.
#[derive(Default)]
pub(super) struct Part {
    /// The indices of all its entries.
    pub(super) entries: Range<usize>,
    /// Its top-level entries that have one of the usual keys, each with the right spelling of that key.
    pub(super) fields: Vec<(&'static str, usize)>,
}

impl Part {
    /// The top-level entries with this key.
    pub(super) fn field(&self, name: &str) -> impl Iterator<Item = usize> {
        self.fields.iter().filter(move |(key, _)| *key == name).map(|(_, index)| *index)
    }
}

/// A new part starts with each item of a list, and where `apiVersion` or `kind` repeats. The fields of the list itself
/// are in parts of their own.
pub(super) fn parts(scanned: &Scanned<'_>) -> Vec<Part> {
    let holders = holders(scanned);

    let mut parts = Vec::new();
    let mut part = Part::default();
    for (index, entry) in scanned.entries.iter().enumerate() {
        let is_top_level = holders.contains(&entry.parent);
        let field = FIELDS.into_iter().find(|key| is_top_level && scanned.is(index, key));

        let is_item = entry.key.is_none() && holders.contains(&Some(index));
        let repeats = field.is_some_and(|key| matches!(key, "apiVersion" | "kind") && part.field(key).next().is_some());
        if is_item || repeats || entry.key == Some("items") {
            parts.push(std::mem::replace(&mut part, Part { entries: index..index, fields: Vec::new() }));
        }

        part.entries.end = index + 1;
        part.fields.extend(field.map(|key| (key, index)));
    }

    parts.push(part);
    parts
}

/// The entries whose keys are the top-level keys of objects. `None` is the document.
fn holders(scanned: &Scanned<'_>) -> BTreeSet<Option<usize>> {
    let with_key =
        |key: &'static str| (0..scanned.entries.len()).filter(move |it| scanned.entries[*it].key == Some(key));
    let parent = |index: usize| scanned.entries[index].parent;
    let is_outermost = |index: &usize| scanned.outer_keys(*index).all(|key| key == "items");

    let heads = ["apiVersion", "kind", "metadata"].into_iter().flat_map(with_key);
    let mut holders = BTreeSet::from_iter(heads.filter(is_outermost).map(parent).chain([None]));

    // After an unclosed bracket, the next items seem to be within the damaged one.
    if with_key("items").any(|index| is_outermost(&index)) {
        let with_kind = BTreeSet::from_iter(with_key("kind").map(parent));
        holders.extend(with_key("metadata").map(parent).filter(|it| with_kind.contains(it)));
    }
    holders
}
