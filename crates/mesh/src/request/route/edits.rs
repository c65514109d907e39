//! `rewrite()` and `apply_headers()`: what a rule changes of a request before it is forwarded.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use http::{HeaderMap, HeaderName, HeaderValue};

use super::RouteDecision;
use crate::model::{
    HeaderEdits, HeaderOperations, HttpAction, HttpRule, PATTERN_STEPS_MAX, RegexRewrite, Rewrite, StringMatch,
};
use crate::request::HttpRequest;

/// Changes of path and authority; `None` leaves them as they are.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RequestEdits {
    /// The new path with the query.
    pub path_and_query: Option<String>,
    /// The new authority.
    pub authority: Option<String>,
}

/// What a decision's rule changes of the request that it was made for.
pub fn rewrite(decision: &RouteDecision, request: &HttpRequest<'_>) -> RequestEdits {
    let Some(rule) = decision.rule.as_deref() else { return RequestEdits::default() };
    let destination = match &rule.action {
        HttpAction::Route(destinations) => decision.destination.and_then(|index| destinations.get(index)),
        _ => None,
    };
    let rewrites = || destination.and_then(|it| it.rewrite.as_deref()).into_iter().chain(&rule.rewrite);
    let path_and_query = rewrites().find_map(|rewrite| new_path(rewrite, rule, decision.matched, request));
    // A rewrite wins over a header operation of the rule, which wins over one of the destination (as in Istio).
    let authority = rewrites()
        .find_map(|rewrite| rewrite.authority.clone())
        .or_else(|| authority_of(&rule.headers.request))
        .or_else(|| authority_of(&destination?.headers.request));
    RequestEdits { path_and_query, authority }
}

fn new_path(rewrite: &Rewrite, rule: &HttpRule, matched: Option<usize>, request: &HttpRequest<'_>) -> Option<String> {
    let (path, rest) = split_path(request.path_and_query);
    let new = match (&rewrite.regex, &rewrite.uri) {
        (Some(regex), _) => substitute(regex, path)?,
        (None, Some(uri)) => replace_matched(rule, matched, path, uri),
        (None, None) => rewrite.full_path.clone()?,
    };
    // Istio ignores an empty `uri`, so users remove a prefix with a space, which the next server skips.
    let trimmed = Some(new.trim_start_matches(' ')).filter(|path| path.starts_with('/'));
    Some([trimmed.unwrap_or(&new), rest].concat())
}

/// The header operations of a decision, in the order in which they apply. A destination's come last, except that Istio
/// applies them first in a VirtualService rule with several destinations.
pub fn header_operations(decision: &RouteDecision) -> impl Iterator<Item = &HeaderOperations> {
    let rule = decision.rule.as_deref();
    let destinations = match rule.map(|rule| &rule.action) {
        Some(HttpAction::Route(destinations)) => destinations.as_slice(),
        _ => &[],
    };
    let drawn = decision.destination.and_then(|number| destinations.get(number));
    let mut operations = [rule.map(|rule| &rule.headers), drawn.map(|drawn| &drawn.headers)];
    if destinations.len() > 1 && rule.is_some_and(|rule| rule.origin.object.kind == "VirtualService") {
        operations.reverse();
    }
    operations.into_iter().flatten()
}

/// The path, and its query and fragment.
pub(super) fn split_path(path_and_query: &str) -> (&str, &str) {
    let end = path_and_query.find(['?', '#']).unwrap_or(path_and_query.len());
    path_and_query.split_at(end)
}

/// Replaces the matched part of the path by `uri`: the prefix, or the whole path for an exact match or a regular
/// expression. As in Envoy, a rule without a condition on the path has the prefix `/`. Slashes are neither added nor
/// removed, except that whole segments are joined by exactly one.
pub(super) fn replace_matched(rule: &HttpRule, matched: Option<usize>, path: &str, uri: &str) -> String {
    let condition = matched.and_then(|index| rule.matches.get(index)).and_then(|matched| matched.uri.as_ref());
    let prefix = match condition {
        None => 1,
        Some(StringMatch::Prefix(prefix)) => prefix.len(),
        Some(StringMatch::Segments(prefix)) => {
            return match path.get(prefix.len()..).unwrap_or_default() {
                "" => uri.to_owned(),
                rest => format!("{}{rest}", uri.trim_end_matches('/')),
            };
        }
        Some(_) => path.len(),
    };
    // The prefix may differ in case, not in length; a path such as `*` may be shorter.
    format!("{uri}{}", path.get(prefix..).unwrap_or_default())
}

/// The most steps of all searches in one path. Each match starts another search, so their work can be quadratic.
const SUBSTITUTION_STEPS_MAX: u64 = 2 * PATTERN_STEPS_MAX;
/// The most bytes in a path after a substitution; no request head is that large.
const SUBSTITUTED_MAX: usize = 128 * 1024;

/// Whether the rule's `uriRegexRewrite` exceeds a limit for this request, which must then not be forwarded.
pub(super) fn exceeds_rewrite_limits(rule: &HttpRule, request: &HttpRequest<'_>) -> bool {
    let Some(rewrite) = rule.rewrite.as_ref().and_then(|rewrite| rewrite.regex.as_ref()) else { return false };
    let Ok(expression) = rewrite.pattern.searching() else { return true };
    let (path, _) = split_path(request.path_and_query);
    // Most paths are within the limits even with a match at every offset.
    let matches = path.len() + 1;
    let is_short = matches as u64 * expression.steps_of_search(path.len()) <= SUBSTITUTION_STEPS_MAX
        && matches * (2 * rewrite.substitution.len() + 1) <= SUBSTITUTED_MAX;
    !is_short && substitute(rewrite, path).is_none()
}

/// Replaces every match; `\1` is the first group, `\0` the whole match (RE2's rewrite). `None` if that exceeds a limit.
fn substitute(rewrite: &RegexRewrite, path: &str) -> Option<String> {
    let expression = rewrite.pattern.searching().ok()?;
    let (mut text, mut copied, mut steps) = (String::new(), 0, 0);
    for captures in expression.compiled()?.captures_iter(path) {
        let found = captures.get(0)?;
        steps += expression.steps_of_search(path.len() - copied);
        text.push_str(&path[copied..found.start()]);
        copied = found.end();
        let mut characters = rewrite.substitution.chars();
        while let Some(character) = characters.next() {
            match character {
                '\\' => match characters.next() {
                    Some(digit @ '0'..='9') => {
                        let group = usize::from(digit as u8 - b'0');
                        text.push_str(captures.get(group).map_or("", |group| group.as_str()));
                    }
                    other => text.extend(other),
                },
                plain => text.push(plain),
            }
            if text.len() > SUBSTITUTED_MAX {
                return None;
            }
        }
        if steps > SUBSTITUTION_STEPS_MAX {
            return None;
        }
    }
    Some(text + &path[copied..])
}

fn authority_of(edits: &HeaderEdits) -> Option<String> {
    let find = |names: &BTreeMap<String, String>| {
        names.get(":authority").or_else(|| names.get("host")).filter(|value| !value.is_empty()).cloned()
    };
    find(&edits.set).or_else(|| find(&edits.add))
}

/// Removes, then sets, then adds, which is Envoy's order. The authority is not a header here: [`rewrite`] changes it.
/// Invalid values are left out, and so are `x-isthmus-*` headers, which other proxies trust.
pub fn apply_headers(edits: &HeaderEdits, headers: &mut HeaderMap) {
    if edits.is_empty() {
        return;
    }
    // If the slot holds a value of another type, the edits are parsed again: they are never skipped.
    let unshared = OnceLock::new();
    let kept = edits.derived.get::<OnceLock<ParsedEdits>>().unwrap_or(&unshared);
    let ParsedEdits { remove, set, add } = kept.get_or_init(|| ParsedEdits::of(edits));
    for name in remove {
        headers.remove(name);
    }
    for (name, value) in set {
        headers.insert(name, value.clone());
    }
    for (name, value) in add {
        headers.append(name, value.clone());
    }
}

/// The [`Derived`](crate::model::Derived) value of [`HeaderEdits`].
struct ParsedEdits {
    remove: Vec<HeaderName>,
    set: Vec<(HeaderName, HeaderValue)>,
    add: Vec<(HeaderName, HeaderValue)>,
}

impl ParsedEdits {
    fn of(edits: &HeaderEdits) -> Self {
        let name = |name: &String| {
            let internal = name.starts_with(':')
                || name.eq_ignore_ascii_case("host")
                || name.to_ascii_lowercase().starts_with("x-isthmus-");
            if internal { None } else { HeaderName::try_from(name).ok() }
        };
        // Bytes, because conversions from text reject what is not ASCII.
        let pair =
            |(key, value): (&String, &String)| Some((name(key)?, HeaderValue::from_bytes(value.as_bytes()).ok()?));
        let [set, add] = [&edits.set, &edits.add].map(|all| all.iter().filter_map(pair).collect());
        Self { remove: edits.remove.iter().filter_map(name).collect(), set, add }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_that_are_not_ascii_are_kept() {
        let edits = HeaderEdits { set: [("x-city".to_owned(), "Zürich".to_owned())].into(), ..HeaderEdits::default() };
        let mut headers = HeaderMap::new();
        apply_headers(&edits, &mut headers);
        assert_eq!(headers["x-city"].as_bytes(), "Zürich".as_bytes());
    }

    #[test]
    fn edits_apply_also_if_something_else_was_derived_from_them() {
        let edits = HeaderEdits { set: [("x-a".to_owned(), "1".to_owned())].into(), ..HeaderEdits::default() };
        assert!(edits.derived.get::<OnceLock<u8>>().is_some());
        let mut headers = HeaderMap::new();
        apply_headers(&edits, &mut headers);
        assert_eq!(headers["x-a"], "1");
    }

    #[test]
    fn requests_share_the_parsed_values_and_a_changed_copy_has_its_own() {
        let edits = HeaderEdits { set: [("x-a".to_owned(), "1".to_owned())].into(), ..HeaderEdits::default() };
        let applied = |edits: &HeaderEdits| {
            let mut headers = HeaderMap::new();
            apply_headers(edits, &mut headers);
            headers["x-a"].clone()
        };
        let [first, second] = [&edits; 2].map(applied);
        assert!(std::ptr::eq(first.as_bytes(), second.as_bytes()));
        let mut changed = edits.clone();
        changed.set.insert("x-a".to_owned(), "2".to_owned());
        assert_eq!(applied(&changed), "2");
    }
}
