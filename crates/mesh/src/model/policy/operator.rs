//! The syntax of Envoy's format strings, which header values and access log formats share: text with `%OPERATOR%`s.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FormatSegment<'a> {
    Text(&'a str),
    Operator(Operator<'a>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Operator<'a> {
    /// As it is written, with its `%`.
    pub(crate) raw: &'a str,
    pub(crate) name: &'a str,
    pub(crate) argument: Option<&'a str>,
    /// Maximum length of its value in characters.
    pub(crate) max_length: Option<usize>,
}

pub(crate) fn format_segments(text: &str) -> Vec<FormatSegment<'_>> {
    let mut parts = Vec::new();
    let mut rest = text;
    while let Some(at) = rest.find('%') {
        let (before, from) = rest.split_at(at);
        parts.push(FormatSegment::Text(before));
        let (part, length) = match Operator::read(from) {
            Some(operator) => (FormatSegment::Operator(operator), operator.raw.len()),
            // Envoy's escape for `%`.
            None if from.starts_with("%%") => (FormatSegment::Text("%"), 2),
            None => (FormatSegment::Text("%"), 1),
        };
        parts.push(part);
        rest = &from[length..];
    }
    parts.push(FormatSegment::Text(rest));
    parts
}

impl<'a> Operator<'a> {
    /// `%NAME%`, `%NAME(argument)%`, `%NAME(argument):length%` at the beginning of the text.
    fn read(text: &'a str) -> Option<Self> {
        let inside = text.strip_prefix('%')?;
        let length = inside.find(|c: char| !(c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_'))?;
        let (name, mut rest) = inside.split_at(length);
        if !name.starts_with(|c: char| c.is_ascii_uppercase()) {
            return None;
        }
        let mut argument = None;
        if let Some(open) = rest.strip_prefix('(') {
            // An expression has parentheses of its own.
            let is_last = |after: &str| name != "CEL" || after.starts_with(['%', ':']);
            let (end, _) = open.match_indices(')').find(|(at, _)| is_last(&open[at + 1..]))?;
            (argument, rest) = (Some(&open[..end]), &open[end + 1..]);
        }
        let mut max_length = None;
        if let Some(limited) = rest.strip_prefix(':') {
            let (digits, _) = limited.split_once('%')?;
            max_length = Some(digits.parse().ok()?);
            rest = &limited[digits.len()..];
        }
        let after = rest.strip_prefix('%')?;
        Some(Self { raw: &text[..text.len() - after.len()], name, argument, max_length })
    }
}
