//! Comparisons of host patterns, which may begin with a wildcard.

/// Whether both patterns match a common host.
pub(super) fn overlap(a: &str, b: &str) -> bool {
    within(a, b) || within(b, a)
}

/// Whether `b` matches all hosts that `a` matches.
pub(super) fn within(a: &str, b: &str) -> bool {
    match b.strip_prefix('*') {
        Some(suffix) => a.strip_prefix('*').unwrap_or(a).ends_with(suffix),
        None => a == b,
    }
}
