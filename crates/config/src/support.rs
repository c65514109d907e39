//! The support level of each field of each kind. The tables in `support/` are the source; docs/config/support.md is
//! generated from them and from the schemas, and a field that no line covers fails a test.

use federation_crds::{Kind, fields};

/// The support level of a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Support {
    /// The field is implemented.
    Yes,
    /// The field is implemented, and a finding gives its replacement.
    Deprecated,
    /// The field is accepted but has no effect, and a finding reports that.
    NoEffect,
    /// The object is rejected, with a hint.
    Refused,
}

impl Support {
    fn parse(word: &str) -> Option<Self> {
        Some(match word {
            "yes" => Self::Yes,
            "deprecated" => Self::Deprecated,
            "no effect" => Self::NoEffect,
            "refused" => Self::Refused,
            _ => return None,
        })
    }

    /// The text for this level in docs/config/support.md.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Yes => "implemented",
            Self::Deprecated => "implemented, deprecated",
            Self::NoEffect => "accepted, no effect (finding)",
            Self::Refused => "rejected",
        }
    }
}

/// One row of the support table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SupportRow {
    /// The field, such as `spec.http[].match[].uri`.
    pub field: String,
    /// The support level of the field.
    pub support: Support,
    /// A remark.
    pub note: String,
}

/// An expanded line of a table.
enum TableLine {
    Field(SupportRow),
    /// Fields below the first path have the support of the same fields below the second.
    SameAs(String, String),
}

/// The table of a kind; empty for kinds of Kubernetes.
fn table(kind: Kind) -> &'static str {
    match kind {
        Kind::VirtualService => include_str!("support/VirtualService.txt"),
        Kind::DestinationRule => include_str!("support/DestinationRule.txt"),
        Kind::Gateway => include_str!("support/Gateway.txt"),
        Kind::ServiceEntry => include_str!("support/ServiceEntry.txt"),
        Kind::WorkloadEntry => include_str!("support/WorkloadEntry.txt"),
        Kind::Sidecar => include_str!("support/Sidecar.txt"),
        Kind::PeerAuthentication => include_str!("support/PeerAuthentication.txt"),
        Kind::RequestAuthentication => include_str!("support/RequestAuthentication.txt"),
        Kind::AuthorizationPolicy => include_str!("support/AuthorizationPolicy.txt"),
        Kind::RateLimitPolicy => include_str!("support/RateLimitPolicy.txt"),
        Kind::ResponsePolicy => include_str!("support/ResponsePolicy.txt"),
        Kind::ClusterTrafficPolicy => include_str!("support/ClusterTrafficPolicy.txt"),
        Kind::Telemetry => include_str!("support/Telemetry.txt"),
        _ => "",
    }
}

/// The kinds that have a table.
pub fn kinds() -> impl Iterator<Item = Kind> {
    Kind::ALL.iter().copied().filter(|kind| !table(*kind).is_empty())
}

/// The rows of a kind, in the table's order. `Err` names malformed lines, fields of the schema that no line covers, and
/// lines about fields that do not exist.
pub fn rows(kind: Kind) -> Result<Vec<SupportRow>, Vec<String>> {
    let mut wrong = Vec::new();
    let mut lines = Vec::new();
    for text in table(kind).lines().filter(|line| !line.trim().is_empty()) {
        match parse(text) {
            Some(parsed) => lines.extend(parsed),
            None => wrong.push(format!("{kind}: malformed table line {text:?}")),
        }
    }
    let schema = fields(kind);
    let covered = |field: &str| lines.iter().any(|line| line.covers(field, &lines));
    wrong.extend(
        schema.iter().filter(|field| !covered(field)).map(|field| format!("{kind}: {field} is not in the table")),
    );
    let exists = |path: &str| schema.iter().any(|field| field == path || below(field, path).is_some());
    let mut rows = Vec::new();
    for line in lines {
        let row = line.into_row();
        if !exists(&row.field) {
            wrong.push(format!("{kind}: {} is not in the schema", row.field));
        }
        rows.push(row);
    }
    if wrong.is_empty() { Ok(rows) } else { Err(wrong) }
}

/// What follows `path` in `field`, if the field is below it.
fn below<'a>(field: &'a str, path: &str) -> Option<&'a str> {
    field.strip_prefix(path).filter(|rest| rest.starts_with(['.', '[', '{']))
}

impl TableLine {
    fn covers(&self, field: &str, all: &[Self]) -> bool {
        match self {
            // Fields below one without effect have no effect either.
            Self::Field(row) => {
                row.field == field || (row.support == Support::NoEffect && below(field, &row.field).is_some())
            }
            Self::SameAs(path, base) => below(field, path).is_some_and(|rest| {
                // The base path is shorter, so the recursion ends.
                let same = format!("{base}{rest}");
                all.iter().any(|line| line.covers(&same, all))
            }),
        }
    }

    fn into_row(self) -> SupportRow {
        match self {
            Self::Field(row) => row,
            Self::SameAs(field, base) => SupportRow { field, support: Support::Yes, note: format!("same as `{base}`") },
        }
    }
}

/// `path: word; note` or `path: as path`; `{a,b}` in a path expands to both.
fn parse(text: &str) -> Option<Vec<TableLine>> {
    let (path, rest) = text.split_once(": ")?;
    if let Some(base) = rest.strip_prefix("as ") {
        return Some(vec![TableLine::SameAs(path.to_owned(), base.to_owned())]);
    }
    let (word, note) = rest.split_once("; ").unwrap_or((rest, ""));
    let support = Support::parse(word)?;
    let row = |field| TableLine::Field(SupportRow { field, support, note: note.to_owned() });
    Some(expand(path).into_iter().map(row).collect())
}

/// Expands the lists in braces of a path. Empty braces are the keys of a map.
fn expand(path: &str) -> Vec<String> {
    let open = path.match_indices('{').map(|(at, _)| at).find(|at| !path[*at..].starts_with("{}"));
    let Some(open) = open else { return vec![path.to_owned()] };
    let Some(length) = closing(&path[open..]) else { return vec![path.to_owned()] };
    let (before, list, after) = (&path[..open], &path[open + 1..open + length], &path[open + length + 1..]);
    let choices = list.split(',').map(|choice| format!("{before}{choice}{after}"));
    choices.flat_map(|path| expand(&path)).collect()
}

/// The index of the brace that closes the list at the start of the text; `{}` inside is skipped.
fn closing(text: &str) -> Option<usize> {
    text.char_indices().skip(1).find(|(at, c)| *c == '}' && !text[..*at].ends_with('{')).map(|(at, _)| at)
}

/// docs/config/support.md.
pub fn document() -> Result<String, Vec<String>> {
    let mut text = String::from(
        "# Field support\n\nThis page lists every field of the Istio and Isthmus resources and shows whether \
         Isthmus supports it. An object with a\nfield that is not listed here is rejected. \"Finding\" means \
         that `hubctl analyze` reports the field; see\n[Analysis messages](../reference/analysis.md).\n\nIn \
         field paths, `[]` stands for each element of a list and `{}` for each key of a map. A string match \
         (`exact`,\n`prefix` or `regex`) is listed as one field.\n\nThe Gateway API has \
         [its own tables](gateway-api.md#filters-timeouts-and-retries),\nas does its \
         [`ExternalAuth` filter](gateway-api-auth.md#fields).\n\n<!-- Generated from \
         crates/config/src/support and the schemas. To regenerate:\nISTHMUS_WRITE_DOCS=1 cargo test --workspace \
         --test config -->\n",
    );
    for kind in kinds() {
        text.push_str(&format!("\n## {kind}\n\n| Field | Support | Notes |\n|---|---|---|\n"));
        for row in rows(kind)? {
            text.push_str(&format!("| `{}` | {} | {} |\n", row.field, row.support.as_str(), row.note));
        }
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_in_braces_are_expanded() {
        assert_eq!(expand("a.{b{},c[]}.{d,e}"), ["a.b{}.d", "a.b{}.e", "a.c[].d", "a.c[].e"]);
        assert_eq!(expand("a{}"), ["a{}"]);
    }

    #[test]
    fn every_field_of_every_schema_is_in_the_table() {
        let wrong: Vec<String> = kinds().filter_map(|kind| rows(kind).err()).flatten().collect();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }
}
