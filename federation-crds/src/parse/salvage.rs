//! Reads what a text with a syntax error still says about the kind, name and scope of its objects.
//!
//! A tolerant scanner finds the keys and their nesting. The YAML parser then reads each value by itself.

mod content;
mod metadata;
mod parts;
mod scanned;
mod tokens;
mod tree;

use serde_json::{Value, json};

use crate::manifest::Kind;
use crate::suggest::nearest;
use parts::{Part, parts};
use scanned::Scanned;

/// The objects of a document, each with the fields that can be read by themselves.
pub(super) fn objects(text: &str) -> Vec<Value> {
    let scanned = Scanned::new(text);
    let parts = parts(&scanned);
    let kinds = Vec::from_iter(parts.iter().map(|part| scanned.agreed(part.field("kind")).unwrap_or_default()));

    // The items of a list such as `SidecarList` need not repeat their kind.
    let item_kind = kinds.iter().find_map(kind_of_items).filter(|kind| !kind.is_empty());
    let objects =
        parts.iter().zip(&kinds).filter(|(part, kind)| !part.fields.is_empty() && kind_of_items(kind).is_none());
    objects.map(|(part, kind)| object(&scanned, part, kind.as_str().or(item_kind))).collect()
}

/// The value of a field in a text that may have syntax errors, at any depth except within the field `outside`. `None` if
/// there is no such field. If the value has a syntax error itself, or the field is repeated with another value, the result
/// is one that no field accepts.
pub fn read_field(text: &str, name: &str, outside: &str) -> Option<Value> {
    let scanned = Scanned::new(text);
    let named = (0..scanned.entries.len()).filter(|index| scanned.entries[*index].key == Some(name));
    scanned.agreed(named.filter(|index| scanned.outer_keys(*index).all(|key| key != outside)))
}

fn kind_of_items(kind: &Value) -> Option<&str> {
    kind.as_str()?.strip_suffix("List")
}

fn object(scanned: &Scanned<'_>, part: &Part, written_kind: Option<&str>) -> Value {
    let name = written_kind.and_then(|it| nearest(it, Kind::ALL.iter().map(|kind| kind.as_str())));
    let kind = Kind::ALL.iter().copied().find(|kind| Some(kind.as_str()) == name);
    json!({
        "apiVersion": scanned.agreed(part.field("apiVersion")),
        "kind": written_kind,
        "metadata": metadata::read(scanned, part),
        "spec": content::spec(scanned, part, kind),
        "data": {"mesh": (kind == Some(Kind::ConfigMap)).then(|| content::mesh_config(scanned, part))},
    })
}

#[cfg(test)]
mod tests;
