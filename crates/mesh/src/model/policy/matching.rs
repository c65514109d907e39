//! Patterns: strings, regular expressions, hosts.

use std::fmt;
use std::str::FromStr;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};

use crate::model::regular_expression::{PatternCost, RegexError, RegularExpression, Usage};

/// A regular expression in RE2 syntax that must match the whole text, as Envoy's `safe_regex` does. Matching takes time
/// linear in the text.
#[derive(Clone, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Pattern {
    source: String,
    anchored: Arc<RegularExpression>,
    /// Checked at the first search; most patterns are only matched as a whole.
    searching: OnceLock<Result<Arc<RegularExpression>, RegexError>>,
}

impl Pattern {
    /// Checks it without compiling it.
    pub fn new(source: impl Into<String>) -> Result<Self, PatternError> {
        let source = source.into();
        match RegularExpression::new(&source, Usage::Whole) {
            Ok(anchored) => Ok(Self { source, anchored, searching: OnceLock::new() }),
            Err(why) => Err(PatternError { why }),
        }
    }

    /// What it costs as a condition.
    pub fn cost(&self) -> PatternCost {
        self.anchored.cost()
    }

    /// What it costs in `uriRegexRewrite`, which can exceed a limit that a condition does not.
    pub fn rewrite_cost(&self) -> Result<PatternCost, PatternError> {
        let error = |why: &RegexError| PatternError { why: why.clone() };
        self.searching().map(RegularExpression::cost).map_err(error)
    }

    /// Whether the whole text matches.
    pub fn matches(&self, text: &str) -> bool {
        self.anchored.is_match(text)
    }

    /// The expression without anchors, which `uriRegexRewrite` searches for.
    pub(crate) fn searching(&self) -> Result<&RegularExpression, &RegexError> {
        self.searching.get_or_init(|| RegularExpression::new(&self.source, Usage::Replace)).as_deref()
    }

    /// Its source text.
    pub fn as_str(&self) -> &str {
        &self.source
    }
}

/// Why a text is no regular expression. It does not quote the text, which may match an API key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid regular expression: {why}")]
pub struct PatternError {
    why: RegexError,
}

impl PatternError {
    /// Whether its syntax may be right, but compiling or matching it would take too long.
    pub fn is_too_costly(&self) -> bool {
        self.why.exceeds_limit()
    }

    /// Whether it could be compiled, but matching it would take too long.
    pub fn is_too_slow(&self) -> bool {
        self.why == RegexError::TooSlow
    }
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Self) -> bool {
        self.source == other.source
    }
}

impl Eq for Pattern {}

impl fmt::Debug for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Pattern({:?})", self.source)
    }
}

impl TryFrom<String> for Pattern {
    type Error = PatternError;
    fn try_from(source: String) -> Result<Self, PatternError> {
        Self::new(source)
    }
}

impl From<Pattern> for String {
    fn from(pattern: Pattern) -> String {
        pattern.source
    }
}

/// How a text is compared: Istio's StringMatch, and the patterns of AuthorizationPolicy (`abc*`, `*abc`, `*`).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StringMatch {
    /// Equal, case included.
    Exact(String),
    /// Begins with.
    Prefix(String),
    /// Is this path, or a path below it. It has no final `/`, so the root is empty.
    Segments(String),
    /// Ends with.
    Suffix(String),
    /// Contains; only for the values of lists that Istio matches so.
    Contains(String),
    /// Present and not empty, whatever it is.
    Present,
    /// Matches as a whole.
    Regex(Pattern),
}

impl StringMatch {
    /// Compares.
    pub fn matches(&self, text: &str) -> bool {
        match self {
            Self::Exact(wanted) => wanted == text,
            Self::Prefix(prefix) => text.starts_with(prefix),
            Self::Segments(prefix) => has_segments(text, prefix),
            Self::Suffix(suffix) => text.ends_with(suffix),
            Self::Contains(part) => text.contains(part),
            Self::Present => !text.is_empty(),
            Self::Regex(pattern) => pattern.matches(text),
        }
    }

    /// Compares without regard to ASCII case (`ignoreUriCase`); a regular expression has its own flags.
    pub fn matches_ignoring_case(&self, text: &str) -> bool {
        let original = text;
        let (text, lower) = (text.to_ascii_lowercase(), |wanted: &String| wanted.to_ascii_lowercase());
        match self {
            Self::Exact(wanted) => lower(wanted) == text,
            Self::Prefix(prefix) => text.starts_with(&lower(prefix)),
            Self::Segments(prefix) => has_segments(&text, &lower(prefix)),
            Self::Suffix(suffix) => text.ends_with(&lower(suffix)),
            Self::Contains(part) => text.contains(&lower(part)),
            Self::Present => !text.is_empty(),
            Self::Regex(pattern) => pattern.matches(original),
        }
    }

    /// Reads the value syntax of AuthorizationPolicy: `*` present, `abc*` prefix, `*abc` suffix, else exact.
    pub fn of_policy_value(value: &str) -> Self {
        match (value.strip_prefix('*'), value.strip_suffix('*')) {
            (Some(""), _) => Self::Present,
            (Some(suffix), _) => Self::Suffix(suffix.to_owned()),
            (None, Some(prefix)) => Self::Prefix(prefix.to_owned()),
            (None, None) => Self::Exact(value.to_owned()),
        }
    }
}

fn has_segments(path: &str, prefix: &str) -> bool {
    path.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// A host name or a wildcard: `*`, `*.example.com`, `reviews.default.svc.cluster.local`; lower case, without a final dot.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct HostPattern(String);

/// Why a text is no host.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid host name {0:?}: {1}")]
pub struct HostPatternError(String, &'static str);

impl HostPattern {
    /// Every host.
    pub fn any() -> Self {
        Self("*".to_owned())
    }

    /// The pattern as a string.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether it has a wildcard.
    pub fn is_wildcard(&self) -> bool {
        self.0.starts_with('*')
    }

    /// Whether it matches a host (lower case, no port, no final dot). `*.example.com` matches every host below it, at
    /// any depth, not itself; `*-preview.example.com` every host that ends so.
    pub fn matches(&self, host: &str) -> bool {
        match self.0.strip_prefix('*') {
            Some(suffix) => host.len() > suffix.len() && host.ends_with(suffix),
            None => self.0 == host,
        }
    }

    /// More specific patterns are greater: exact ones before wildcards, longer wildcards before shorter ones.
    pub fn specificity(&self) -> (bool, usize) {
        (!self.is_wildcard(), self.0.len())
    }

    /// A total order in which more specific patterns come first.
    pub fn sort_key(&self) -> (std::cmp::Reverse<(bool, usize)>, &str) {
        (std::cmp::Reverse(self.specificity()), &self.0)
    }
}

impl FromStr for HostPattern {
    type Err = HostPatternError;
    fn from_str(text: &str) -> Result<Self, HostPatternError> {
        let host = text.strip_suffix('.').unwrap_or(text).to_ascii_lowercase();
        let wrong = |why| Err(HostPatternError(text.chars().take(256).collect(), why));
        let rest = match host.strip_prefix('*') {
            Some("") => return Ok(Self(host)),
            Some(rest) => rest.strip_prefix('.').unwrap_or(rest),
            None => host.as_str(),
        };
        if host.is_empty() || host.len() > 253 {
            return wrong("it must have 1 to 253 characters");
        }
        if rest.parse::<std::net::IpAddr>().is_ok() {
            return Ok(Self(host));
        }
        let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-' || byte == b'_';
        let label = |label: &str| !label.is_empty() && label.len() <= 63 && label.bytes().all(allowed);
        if !rest.split('.').all(label) {
            return wrong(
                "expected labels of letters, digits and '-' separated by dots, with a wildcard only at the start",
            );
        }
        Ok(Self(host))
    }
}

impl TryFrom<String> for HostPattern {
    type Error = HostPatternError;
    fn try_from(text: String) -> Result<Self, HostPatternError> {
        text.parse()
    }
}

impl From<HostPattern> for String {
    fn from(host: HostPattern) -> String {
        host.0
    }
}

impl fmt::Display for HostPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A condition on a claim: one of its values matches.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClaimMatch {
    /// Names from the outermost inwards; at least one.
    pub path: Vec<String>,
    /// `Present` requires the claim with any value.
    pub value: StringMatch,
}

impl ClaimMatch {
    /// The claim path in a key of `headers`: `@request.auth.claims.a.b` or `@request.auth.claims[a][b]` (Istio, "JWT
    /// claim based routing"). `None`: the key does not refer to a claim.
    pub fn path_of(key: &str) -> Option<Vec<String>> {
        let rest = key.strip_prefix("@request.auth.claims")?;
        let names = match rest.strip_prefix('.') {
            Some(names) => names.split('.').collect::<Vec<_>>(),
            None => rest.strip_prefix('[')?.strip_suffix(']')?.split("][").collect(),
        };
        names.iter().all(|name| !name.is_empty()).then(|| names.into_iter().map(str::to_owned).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_the_whole_text() {
        let pattern = Pattern::new("a|b+").unwrap();
        assert!(pattern.matches("bbb") && !pattern.matches("abb") && !pattern.matches("xa"));
        assert!(Pattern::new("(").is_err());
        assert!(Pattern::new("/a)|(/b").is_err(), "it would escape the anchors");
        let quoted = Pattern::new(r"\Q/a.").unwrap();
        assert!(quoted.matches("/a.") && !quoted.matches("/ab") && !quoted.matches("/a.)$"));
    }

    #[test]
    fn wildcards_match_subdomains() {
        let cases = [
            ("*.example.com", "a.example.com", true),
            ("*.example.com", "a.b.example.com", true),
            ("*.example.com", "example.com", false),
            ("*", "example.com", true),
            ("Example.COM.", "example.com", true),
        ];
        for (pattern, host, expected) in cases {
            let pattern: HostPattern = pattern.parse().unwrap();
            assert_eq!(pattern.matches(host), expected, "{pattern} {host}");
        }
        for bad in ["", "a..b", "a*.b", "a b", "a.*.b"] {
            assert!(bad.parse::<HostPattern>().is_err(), "{bad}");
        }
    }

    #[test]
    fn policy_values_have_stars_at_one_end() {
        assert_eq!(StringMatch::of_policy_value("*"), StringMatch::Present);
        assert_eq!(StringMatch::of_policy_value("/api/*"), StringMatch::Prefix("/api/".into()));
        assert_eq!(StringMatch::of_policy_value("*/sa/web"), StringMatch::Suffix("/sa/web".into()));
        assert_eq!(StringMatch::of_policy_value("GET"), StringMatch::Exact("GET".into()));
    }
}
