//! The Gateway API's `sessionPersistence` (GEP-1619).

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::limit::optional_millis;

/// Keeps a session at the pod that answered its first request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionPersistence {
    /// The name of the cookie or the header.
    pub name: String,
    /// Where the client keeps the session's token.
    pub carrier: SessionCarrier,
    /// The `Path` of the cookie; `None` = the path or prefix that matched.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cookie_path: Option<String>,
    /// How long a session lasts after its first request.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "optional_millis")]
    pub absolute_timeout: Option<Duration>,
    /// How long a session lasts after its latest request.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "optional_millis")]
    pub idle_timeout: Option<Duration>,
    /// The route's UID, which every proxy knows and no visitor does. Objects in files have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_seed: Option<String>,
}

/// What carries the token of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SessionCarrier {
    /// A cookie that the browser deletes when it exits.
    SessionCookie,
    /// A cookie that lasts until the absolute timeout.
    PermanentCookie,
    /// A response header, which the client repeats in its requests.
    Header,
}
