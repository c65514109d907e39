//! What a rule or one of its destinations changes in the URL of a request.

use serde::{Deserialize, Serialize};

use super::Pattern;

/// Changes of path and authority.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Rewrite {
    /// Replaces the matched prefix; without a match on the path the prefix is `/`, as in the route that Istio makes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uri: Option<String>,
    /// Replaces the whole path, whatever matched.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub full_path: Option<String>,
    /// Replaces the authority.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authority: Option<String>,
    /// Replaces what the expression matches in the path; the replacement has RE2's `\1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub regex: Option<RegexRewrite>,
}

/// `uriRegexRewrite`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegexRewrite {
    /// The expression to search for (not anchored); a [`Pattern`] because it is validated like one.
    pub pattern: Pattern,
    /// Text that replaces the match.
    pub substitution: String,
}
