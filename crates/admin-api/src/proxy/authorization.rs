//! The verdict of a workload's policies on a request that is not sent.

use mesh::request::{AccessDecision, InboundDecision};
use serde::{Deserialize, Serialize};

use crate::raw::Raw;

/// The verdict and the rules that apply.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Authorization {
    /// `<namespace>/<name>` of the workload whose policies apply.
    pub workload: String,
    /// The revision of the view.
    pub revision: u64,
    /// The reasons, as sentences.
    pub because: Vec<String>,
    /// The verdict of the authorization policies.
    pub authorization: Raw<Verdict>,
    /// The rules that verify tokens.
    pub tokens: Vec<TokenRule>,
    /// The rate limits that count the request, as sentences.
    pub counted: Vec<String>,
    /// Whether the peer may open the port. Only sidecars report it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transport: Option<Raw<Verdict>>,
}

impl Authorization {
    /// The name of the denial, of the transport first; `None` if the request is allowed.
    pub fn denial(&self) -> Option<String> {
        self.transport.iter().chain([&self.authorization]).find_map(|stage| stage.read().ok()?.outcome.denial)
    }
}

/// A rule of a RequestAuthentication.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TokenRule {
    /// The object and field of the rule.
    pub rule: String,
    /// The issuer whose tokens it verifies.
    pub issuer: String,
}

/// The fields of an [`AccessDecision`] or an [`InboundDecision`] that clients read.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Verdict {
    /// Whether it is allowed.
    pub outcome: VerdictOutcome,
    /// The external authorizers that must also allow it.
    #[serde(rename = "ask")]
    pub authorizers: Vec<Authorizer>,
}

/// The result of one stage of authorization.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct VerdictOutcome {
    /// The name of the denial; `None` if it is allowed.
    #[serde(rename = "Err")]
    pub denial: Option<String>,
}

/// An external authorizer.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Authorizer {
    /// The name of its extension provider.
    pub name: String,
}

impl From<&AccessDecision> for Raw<Verdict> {
    fn from(decision: &AccessDecision) -> Self {
        Self::of_model(decision)
    }
}

impl From<&InboundDecision> for Raw<Verdict> {
    fn from(decision: &InboundDecision) -> Self {
        Self::of_model(decision)
    }
}
