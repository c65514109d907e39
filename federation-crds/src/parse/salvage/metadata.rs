//! The name and the namespace of an object with a syntax error.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::parts::Part;
use super::scanned::Scanned;
use crate::istio::authorization_policy::DRY_RUN_ANNOTATION;
use crate::schema::respell::unreadable;

/// Reads only direct keys of `metadata`, or ones that have lost their indentation. Candidates must agree.
pub(super) fn read(scanned: &Scanned<'_>, part: &Part) -> Value {
    let metadata = Vec::from_iter(part.field("metadata"));
    let parent = |index: usize| scanned.entries[index].parent;
    let places = BTreeSet::from_iter(metadata.iter().flat_map(|index| [Some(*index), parent(*index)]));
    let with_key = |key: &'static str| part.entries.clone().filter(move |index| scanned.is(*index, key));
    let direct = |key: &'static str| scanned.agreed(with_key(key).filter(|index| places.contains(&parent(*index))));

    let annotations = part.entries.clone().filter(|it| scanned.outer_keys(*it).next() == Some("annotations"));
    let dry_run = scanned.agreed(annotations.filter(|it| scanned.entries[*it].key == Some(DRY_RUN_ANNOTATION)));

    // The namespace is only known to be omitted if `metadata` is intact, and the error has not moved the key elsewhere.
    let is_outside = |index: usize| !scanned.ancestors(index).any(|it| metadata.first() == Some(&it));
    let intact = match metadata[..] {
        [only] if !with_key("namespace").any(is_outside) => scanned.parsed(only).filter(Value::is_object),
        _ => None,
    };
    match (direct("namespace"), intact) {
        (None, Some(intact)) => intact,
        (namespace, _) => json!({
            "name": direct("name"),
            "namespace": namespace.filter(|it| !it.is_null()).unwrap_or_else(unreadable),
            "annotations": {DRY_RUN_ANNOTATION: dry_run},
        }),
    }
}
