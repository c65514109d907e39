//! Revisions: further agents, mostly of another version, from which a namespace can take its sidecars.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// What `istio.io/rev` calls the agents that every member has.
pub(crate) const DEFAULT_REVISION: &str = "default";
/// Leaves room for the prefixes of labels and the suffixes of pods.
const LENGTH_MAX: usize = 32;

/// The name of a revision other than the default one.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct Revision(String);

/// An invalid revision name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid revision name {0:?}")]
pub struct RevisionError(String);

impl Revision {
    /// The hint that describes valid names.
    pub const HINT: &str =
        "use up to 32 lower-case letters, digits and dashes, such as canary or 0-2-0; the name default is reserved";

    /// The revision's name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for Revision {
    type Error = RevisionError;

    fn try_from(name: String) -> Result<Self, RevisionError> {
        let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        let is_label = name.bytes().all(allowed) && !name.starts_with('-') && !name.ends_with('-');
        let is_valid = is_label && (1..=LENGTH_MAX).contains(&name.len()) && name != DEFAULT_REVISION;
        if is_valid { Ok(Self(name)) } else { Err(RevisionError(name)) }
    }
}

impl FromStr for Revision {
    type Err = RevisionError;

    fn from_str(name: &str) -> Result<Self, RevisionError> {
        name.to_owned().try_into()
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The Deployment and the Service of a revision's agents, in `isthmus-system`.
pub fn agent_name(revision: Option<&Revision>) -> String {
    revision.map_or_else(|| "agent".to_owned(), |revision| format!("agent-{revision}"))
}

/// The name at which proxies and the API server reach them.
pub fn agent_host(revision: Option<&Revision>) -> String {
    format!("{}.isthmus-system.svc", agent_name(revision))
}

/// Whether a pod of `isthmus-system` with this `app.kubernetes.io/name` is an agent, of any revision.
pub fn is_agent_label(name: &str) -> bool {
    name.strip_prefix("isthmus-agent").is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_fits_into_those_of_services_and_labels() {
        assert_eq!(agent_host(Some(&"0-2-0".parse().unwrap())), "agent-0-2-0.isthmus-system.svc");
        for name in ["", "default", "0.2.0", "Canary", "-a", "a-", &"a".repeat(33)] {
            assert!(name.parse::<Revision>().is_err(), "{name}");
        }
        assert_eq!(["isthmus-agent", "isthmus-agent-a", "isthmus-agents"].map(is_agent_label), [true, true, false]);
    }
}
