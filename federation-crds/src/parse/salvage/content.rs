//! The `spec` or `data` of an object with a syntax error.

use serde_json::{Value, json};

use super::parts::Part;
use super::scanned::Scanned;
use crate::manifest::Kind;
use crate::schema::respell::unreadable;

/// The maps in which users choose the keys.
const FREE_FORM: [&str; 3] = ["labels", "annotations", "matchLabels"];

/// The whole `spec` if the error is elsewhere. Otherwise lists are left out, because the error may have cut them short.
pub(super) fn spec(scanned: &Scanned<'_>, part: &Part, kind: Option<Kind>) -> Value {
    if let Some(spec) = intact_spec(scanned, part) {
        return spec;
    }

    let agreed = |key| scanned.agreed(fields(scanned, part, key));
    let mut spec = json!({
        "action": agreed("action").or_else(|| may_hide_action(scanned, part).then(unreadable)),
        "selector": agreed("selector"),
        "workloadSelector": agreed("workloadSelector"),
    });
    if kind == Some(Kind::BackendTlsPolicy) {
        // Any name in the object may be that of a backend.
        let is_entry = fields(scanned, part, "kind").any(|index| scanned.value(index) == "ServiceEntry");
        let (group, kind) = if is_entry { ("networking.istio.io", "ServiceEntry") } else { ("", "Service") };
        let target = |index| json!({"group": group, "kind": kind, "name": scanned.value(index)});
        spec["targetRefs"] = fields(scanned, part, "name").map(target).collect();
    }
    spec
}

/// The text of MeshConfig. Unless it is in quotes, the error may hide where it ends, so the rest of the object is included.
pub(super) fn mesh_config(scanned: &Scanned<'_>, part: &Part) -> Value {
    let key = ["mesh", "meshConfig", "mesh.yaml"].into_iter().find_map(|key| fields(scanned, part, key).next());
    let in_quotes = key.filter(|index| scanned.written(*index).trim_start().starts_with(['"', '\'']));
    let parsed = in_quotes.and_then(|index| scanned.parsed(index));
    parsed.unwrap_or_else(|| text_from(scanned, part, key.unwrap_or(part.entries.start)).into())
}

/// `None` if `spec` has an error, or if something that belongs to no field may have been part of it.
fn intact_spec(scanned: &Scanned<'_>, part: &Part) -> Option<Value> {
    let [spec] = Vec::from_iter(part.field("spec"))[..] else { return None };
    let is_field = |index: usize| part.fields.binary_search_by_key(&index, |(_, it)| *it).is_ok();
    let is_in_field = |index: usize| is_field(index) || scanned.ancestors(index).any(is_field);
    let is_whole = (spec..part.entries.end).all(is_in_field);

    scanned.parsed(spec).filter(|it| is_whole && it.is_object())
}

/// Whether a policy in which no action is found may have had one.
fn may_hide_action(scanned: &Scanned<'_>, part: &Part) -> bool {
    let text = text_from(scanned, part, part.entries.start);
    part.field("spec").next().is_none() || ["DENY", "CUSTOM"].iter().any(|action| text.contains(action))
}

/// The entries with this key at any depth, except labels and annotations.
fn fields(scanned: &Scanned<'_>, part: &Part, key: &str) -> impl Iterator<Item = usize> {
    let is_field = move |index: &usize| !scanned.outer_keys(*index).any(|outer| FREE_FORM.contains(&outer));
    part.entries.clone().filter(move |index| scanned.entries[*index].key == Some(key)).filter(is_field)
}

/// The text from the value of an entry to the next part.
fn text_from<'a>(scanned: &Scanned<'a>, part: &Part, first: usize) -> &'a str {
    let start = |index: usize| scanned.entries.get(index).map_or(scanned.text.len(), |entry| entry.value.start);
    &scanned.text[start(first)..start(part.entries.end)]
}
