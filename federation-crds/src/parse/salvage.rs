//! Reads what a text with a syntax error still says about the kind, name and scope of its objects.

use serde_json::{Value, json};

use super::values::yaml_options;
use crate::istio::authorization_policy::DRY_RUN_ANNOTATION;
use crate::manifest::Kind;
use crate::schema::respell::unreadable;
use crate::suggest::nearest;

/// Divides a document in which several objects may follow each other, as a list or without `---`.
pub(super) fn parts(text: &str) -> Vec<&str> {
    let is_list = text.lines().any(|line| line.starts_with("items:"));
    let mut keys = ["apiVersion:", "kind:", "{\"apiVersion\""].to_vec();

    let (mut starts, mut offset) = (Vec::new(), 0);
    for line in text.split_inclusive('\n') {
        let content = if is_list { line.trim_start_matches([' ', '-']) } else { line };
        if let Some(key) = keys.iter().copied().find(|key| content.starts_with(key)) {
            // The first object shows which key comes first.
            keys = vec![key];
            starts.push(if starts.is_empty() { 0 } else { offset });
        }
        offset += line.len();
    }

    let starts = if starts.is_empty() { vec![0] } else { starts };
    let ends = starts.iter().copied().skip(1).chain([text.len()]);
    starts.iter().zip(ends).map(|(start, end)| &text[*start..end]).collect()
}

/// The fields of one object that can be read by themselves. Lists are left out, because the error may have cut them short.
pub(super) fn object(text: &str) -> Value {
    let words = words(text);
    let first = |key| values_of(&words, key).next();
    let kinds = || values_of(&words, "kind").filter_map(|it| nearest(it, Kind::ALL.iter().map(|kind| kind.as_str())));
    let kind = kinds().next();

    let action = words.iter().copied().find(|word| matches!(*word, "DENY" | "CUSTOM")).or_else(|| first("action"));
    let mut spec = json!({
        "action": action,
        "selector": read_field(text, "selector"),
        "workloadSelector": read_field(text, "workloadSelector"),
    });
    if kind == Some(Kind::BackendTlsPolicy.as_str()) {
        // Any name in the text may be that of a backend.
        let is_entry = kinds().any(|kind| kind == "ServiceEntry");
        let (group, kind) = if is_entry { ("networking.istio.io", "ServiceEntry") } else { ("", "Service") };
        spec["targetRefs"] =
            values_of(&words, "name").map(|name| json!({"group": group, "kind": kind, "name": name})).collect();
    }

    let annotations = json!({DRY_RUN_ANNOTATION: first(DRY_RUN_ANNOTATION)});
    json!({
        "apiVersion": first("apiVersion"),
        "kind": kind,
        "metadata": {"name": first("name"), "namespace": first("namespace"), "annotations": annotations},
        "spec": spec,
        "data": {"mesh": (kind == Some(Kind::ConfigMap.as_str())).then_some(text)},
    })
}

/// The value of the first field with this name, in a text that is not valid YAML. `None` if there is no such field. If
/// the value has a syntax error itself, the result is one that no field accepts.
pub fn read_field(text: &str, name: &str) -> Option<Value> {
    let (before, after) = text.match_indices(name).find_map(|(start, _)| {
        let before = text[..start].rsplit('\n').next()?;
        let after = text[start + name.len()..].trim_start_matches(['"', '\'']).strip_prefix(':')?;
        (!before.ends_with(is_of_word) && !before.contains('#')).then_some((before, after))
    })?;

    let value = if after.trim_start_matches(' ').starts_with(['{', '[']) {
        in_brackets(after)
    } else if before.contains(['{', ',']) {
        after.split([',', '}', '\n']).next().unwrap_or_default()
    } else {
        indented(after, before.len())
    };
    let parsed = serde_saphyr::from_str_with_options::<Value>(&format!("value: {value}"), yaml_options());
    Some(parsed.ok().and_then(|mut it| Some(it.get_mut("value")?.take())).unwrap_or_else(unreadable))
}

/// The text up to the bracket that closes its first one.
fn in_brackets(text: &str) -> &str {
    let mut depth = 0;
    let mut closes = |character| {
        depth += i32::from(matches!(character, '{' | '[')) - i32::from(matches!(character, '}' | ']'));
        depth == 0 && character != ' '
    };
    text.char_indices().find(|(_, character)| closes(*character)).map_or(text, |(end, _)| &text[..=end])
}

/// The rest of a key's line, and the lines that belong to a key in this column.
fn indented(text: &str, column: usize) -> &str {
    let belongs = |line: &&str| {
        let content = line.trim_start();
        let indentation = line.len() - content.len();
        content.is_empty() || content.starts_with(['#', '-']) || indentation > column
    };
    let mut lines = text.split_inclusive('\n');
    let first = lines.next().unwrap_or_default().len();
    &text[..first + lines.take_while(belongs).map(str::len).sum::<usize>()]
}

/// The keys and values of YAML or JSON, without comments and punctuation.
fn words(text: &str) -> Vec<&str> {
    let lines = text.lines().filter_map(|line| line.split('#').next());
    lines.flat_map(|line| line.split(|it| !is_of_word(it))).filter(|word| !word.is_empty()).collect()
}

fn is_of_word(character: char) -> bool {
    character.is_alphanumeric() || matches!(character, '-' | '.' | '/' | '_')
}

fn values_of<'a>(words: &[&'a str], key: &str) -> impl Iterator<Item = &'a str> {
    words.array_windows().filter(move |[first, _]| *first == key).map(|[_, value]| *value)
}
