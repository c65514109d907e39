//! A mistake in an object, which becomes both a condition and a finding.

use std::fmt;
use std::time::Duration;

use federation_crds::Manifest;
use federation_crds::istio::parse_duration;

use crate::finding::{Finding, codes};
use crate::gateway_status::Condition;
use crate::object::{self, reference_of};

/// The most characters of a message. Users choose parts of it, and the API server limits the size of a condition.
const MESSAGE_MAX: usize = 512;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Problem {
    /// The reason of the condition.
    pub(super) reason: &'static str,
    pub(super) path: String,
    pub(super) message: String,
    pub(super) hint: String,
}

impl Problem {
    pub(super) fn new(
        reason: &'static str,
        path: impl Into<String>,
        message: impl AsRef<str>,
        hint: impl Into<String>,
    ) -> Self {
        Self {
            reason,
            path: path.into(),
            message: message.as_ref().chars().take(MESSAGE_MAX).collect(),
            hint: hint.into(),
        }
    }

    /// A value that is invalid or not implemented.
    pub(super) fn unsupported(path: impl Into<String>, message: impl AsRef<str>, hint: impl Into<String>) -> Self {
        Self::new("UnsupportedValue", path, message, hint)
    }

    /// A word that is none of the allowed ones.
    pub(super) fn unknown_word(path: impl Into<String>, word: &str, allowed: &[&str]) -> Self {
        let hint = federation_crds::nearest(word, allowed.iter().copied())
            .map_or_else(|| format!("use one of {}", allowed.join(", ")), |nearest| format!("did you mean {nearest}?"));
        Self::unsupported(path, format!("{word:?} is not supported"), hint)
    }

    pub(super) fn finding(&self, manifest: &Manifest) -> Finding {
        let code = match self.reason {
            "BackendNotFound"
            | "NoMatchingParent"
            | "InvalidCertificateRef"
            | "InvalidCACertificateRef"
            | "InvalidClientCertificateRef"
            | "TargetNotFound" => codes::REFERENCED_RESOURCE_NOT_FOUND,
            "RefNotPermitted" | "NotAllowedByListeners" | "NotAllowed" => codes::REFERENCE_NOT_PERMITTED,
            "NoMatchingListenerHostname" => codes::HOST_NOT_IN_GATEWAY,
            "HostnameConflict" | "ProtocolConflict" => codes::CONFLICTING_GATEWAYS,
            _ => codes::NOT_ACCEPTED,
        };
        object::finding(&reference_of(manifest.key()), &self.path, code, &self.message).hint(&self.hint)
    }
}

impl Condition {
    /// True, unless there is a problem. The message has the first problem.
    pub(super) fn unless<'a>(kind: &'static str, problems: impl IntoIterator<Item = &'a Problem>) -> Self {
        match problems.into_iter().next() {
            None => Self { kind, is_true: true, reason: kind, message: String::new() },
            Some(problem) => Self { kind, is_true: false, reason: problem.reason, message: problem.to_string() },
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}; hint: {}", self.path, self.message, self.hint)
    }
}

/// The finding of a field that is accepted and does nothing.
pub(super) fn without_effect(manifest: &Manifest, path: impl Into<String>, message: &str) -> Finding {
    object::finding(&reference_of(manifest.key()), path, codes::WITHOUT_EFFECT, message).hint("remove the field")
}

/// The finding of a route that loses traffic to another one.
pub(super) fn overridden(manifest: &Manifest, path: String, message: &str, hint: &str) -> Finding {
    object::finding(&reference_of(manifest.key()), path, codes::ROUTE_OVERRIDDEN, message).hint(hint)
}

pub(super) fn number<N>(value: i32, allowed: std::ops::RangeInclusive<N>, path: &str) -> Result<N, Problem>
where
    N: TryFrom<i32> + PartialOrd + std::fmt::Display,
{
    N::try_from(value).ok().filter(|number| allowed.contains(number)).ok_or_else(|| {
        Problem::unsupported(
            path,
            format!("{value} is out of range"),
            format!("use {} to {}", allowed.start(), allowed.end()),
        )
    })
}

/// Zero is no limit.
pub(super) fn limit(text: Option<&String>, path: &str) -> Result<Option<Duration>, Problem> {
    let duration = text.map(|text| parse_duration(text)).transpose();
    Ok(duration
        .map_err(|why| Problem::unsupported(path, why, "use a duration such as 500ms or 1m30s"))?
        .filter(|it| !it.is_zero()))
}
