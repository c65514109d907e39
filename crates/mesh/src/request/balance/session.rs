//! The content of a persistent session's token. The proxy encrypts it.

use super::hash::hash_of;
use crate::model::{Origin, SessionPersistence};

/// The name of the cookie or the header of a rule that sets none. It differs between rules, and does not name the route.
pub fn default_session_name(rule: &Origin) -> String {
    let text = format!("{} {}", rule.object, rule.name.as_ref().unwrap_or(&rule.path));
    format!("session-{:08x}", hash_of(&text, 0) >> 32)
}

/// Which pod a session is at. The token only selects among the targets that the request has anyway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Session {
    /// Identifies the backend among those of the rule.
    pub(crate) backend: u64,
    /// Identifies a local endpoint or a remote group.
    pub(crate) target: u64,
    /// The pod of a remote group; otherwise empty.
    pub(crate) pod: String,
    /// Unix milliseconds of the first request.
    pub(crate) began: u64,
    /// Unix milliseconds at which the token was made.
    pub(crate) renewed: u64,
}

impl Session {
    /// Four big-endian numbers, then the pod. Clients keep tokens across upgrades, so the format must stay.
    pub fn to_bytes(&self) -> Vec<u8> {
        let numbers = [self.backend, self.target, self.began, self.renewed].map(u64::to_be_bytes);
        [numbers.as_flattened(), self.pod.as_bytes()].concat()
    }

    /// Reads [`Self::to_bytes`].
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let numbers: &[[u8; 8]; 4] = bytes.as_chunks().0.first_chunk()?;
        let [backend, target, began, renewed] = numbers.map(u64::from_be_bytes);
        let pod = str::from_utf8(&bytes[size_of_val(numbers)..]).ok()?.to_owned();
        Some(Self { backend, target, pod, began, renewed })
    }

    /// Whether no timeout has passed at this time, in Unix milliseconds.
    pub fn is_alive(&self, persistence: &SessionPersistence, now: u64) -> bool {
        let timeouts = [(self.began, persistence.absolute_timeout), (self.renewed, persistence.idle_timeout)];
        timeouts.into_iter().all(|(since, timeout)| {
            timeout.is_none_or(|timeout| u128::from(now.saturating_sub(since)) < timeout.as_millis())
        })
    }
}
