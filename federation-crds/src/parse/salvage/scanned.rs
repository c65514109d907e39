//! Questions about the entries of a text that may have syntax errors.

use serde_json::Value;

use super::tree::{Entry, entries};
use crate::parse::values::yaml_options;
use crate::schema::respell::unreadable;
use crate::suggest::nearest;

/// A text and its entries, which the methods take by their index.
pub(super) struct Scanned<'a> {
    pub(super) text: &'a str,
    pub(super) entries: Vec<Entry<'a>>,
}

impl<'a> Scanned<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Self { text, entries: entries(text) }
    }

    /// Whether the key of an entry is this one, or a typo of it.
    pub(super) fn is(&self, index: usize, key: &str) -> bool {
        self.entries[index].key.is_some_and(|it| it == key || (it.len().abs_diff(key.len()) < 3 && is_typo(it, key)))
    }

    /// The entries that contain an entry, innermost first.
    pub(super) fn ancestors(&self, index: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(self.entries[index].parent, |parent| self.entries[*parent].parent)
    }

    /// The keys of those entries.
    pub(super) fn outer_keys(&self, index: usize) -> impl Iterator<Item = &'a str> {
        self.ancestors(index).filter_map(|ancestor| self.entries[ancestor].key)
    }

    /// The value of an entry as it is written.
    pub(super) fn written(&self, index: usize) -> &'a str {
        &self.text[self.entries[index].value.clone()]
    }

    /// The value of an entry, if that is valid by itself.
    pub(super) fn parsed(&self, index: usize) -> Option<Value> {
        let written = self.written(index);
        let is_flow = written.trim_start().starts_with(['{', '[']);
        let text = if is_flow { format!("{{value: {written}}}") } else { format!("value: {written}") };
        let mut parsed: Value = serde_saphyr::from_str_with_options(&text, yaml_options()).ok()?;

        parsed.as_object_mut().filter(|members| members.len() == 1)?.remove("value")
    }

    /// The value of an entry. If it has a syntax error other than a missing quote, the result is one that no field accepts.
    pub(super) fn value(&self, index: usize) -> Value {
        let word = self.written(index).trim().trim_matches(['"', '\'']);
        let is_word = !word.is_empty() && word.chars().all(|it| it.is_alphanumeric() || "-./_".contains(it));
        match self.parsed(index) {
            Some(Value::String(_)) | None if is_word => word.into(),
            parsed => parsed.unwrap_or_else(unreadable),
        }
    }

    /// The value of all these entries, which is unreadable if they disagree. `None` if there are none.
    pub(super) fn agreed(&self, indices: impl IntoIterator<Item = usize>) -> Option<Value> {
        let mut values = indices.into_iter().map(|index| self.value(index));
        let first = values.next()?;
        Some(if values.all(|other| other == first) { first } else { unreadable() })
    }
}

fn is_typo(written: &str, key: &str) -> bool {
    nearest(written, [key]).is_some()
}
