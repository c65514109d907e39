//! Replaces regular expressions that cannot be used by conditions that hold for at least the same requests.

use std::collections::BTreeMap;

use federation_crds::istio::virtual_service::StringMatch;

/// Widens the fields of one match, and returns whether it had an expression.
pub(super) fn remove_expressions(
    uri: &mut Option<StringMatch>,
    fields: &mut [&mut Option<StringMatch>],
    maps: [&mut BTreeMap<String, StringMatch>; 3],
) -> bool {
    let mut had_one = false;
    if let Some(uri) = uri
        && let Some(expression) = uri.regex.take()
    {
        uri.prefix = Some(literal_start(&expression).to_owned());
        had_one = true;
    }
    for field in fields {
        had_one |= field.take_if(|it| it.regex.is_some()).is_some();
    }
    for map in maps {
        let before = map.len();
        map.retain(|_, it| it.regex.is_none());
        had_one |= map.len() < before;
    }
    had_one
}

pub(super) fn is_plain(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "/-_~".contains(letter)
}

/// What every path that the expression matches starts with.
pub(super) fn literal_start(expression: &str) -> &str {
    let text = expression.strip_prefix('^').unwrap_or(expression);
    let (start, rest) = text.split_at(text.find(|letter| !is_plain(letter)).unwrap_or(text.len()));
    if !start.starts_with('/') || may_have_alternative(rest) {
        return "/";
    }
    let is_last_optional = rest.starts_with(['*', '?', '{']) && start.len() > 1;
    &start[..start.len() - usize::from(is_last_optional)]
}

/// Whether a `|` may be outside of all groups.
fn may_have_alternative(expression: &str) -> bool {
    let mut depth = 0;
    // After these, a parenthesis may be a literal.
    let mut is_uncertain = false;
    for letter in expression.chars() {
        match letter {
            '(' => depth += 1,
            ')' => depth -= 1,
            '[' | '\\' => is_uncertain = true,
            '|' if depth <= 0 || is_uncertain => return true,
            _ => {}
        }
    }
    depth != 0 && expression.contains('|')
}
