//! The state of a member, as `hubctl clusters`, `hubctl check` and the console show it. Pure.

use std::fmt;

use serde::Serialize;

/// What an operator can know about a member. The first four are those that gateways give to other clusters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(in crate::commands) enum MemberState {
    /// Its lease is valid, and nothing shows that it is cut off.
    Live,
    /// Its lease has expired, but its gateways answer.
    Stale,
    /// Its lease is valid, but no peer that imports from it reaches it.
    Unreachable,
    /// Its lease has expired, and its gateways do not answer.
    Dead,
    /// Its lease is valid, but a peer does not trust its CA, and no peer reaches it.
    Rejected,
    /// Too little is known for any other state.
    Unknown,
}

/// What is known about one member.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Evidence {
    pub(super) has_valid_lease: bool,
    /// It has a recent summary, or `hubctl` has had an answer from it, or from a gateway that reaches it.
    pub(super) is_heard: bool,
    /// A peer has revoked it, or has not accepted its CA.
    pub(super) is_distrusted: bool,
    /// Whether any peer reaches it; `None` if no peer says.
    pub(super) is_reached: Option<bool>,
    /// Whether its gateways answer `hubctl`; `None` if they could not be asked.
    pub(super) has_running_gateway: Option<bool>,
}

/// Decides the state of a member.
pub(super) fn member_state(evidence: &Evidence) -> MemberState {
    if !evidence.has_valid_lease {
        return match evidence.is_reached.or(evidence.has_running_gateway) {
            Some(true) => MemberState::Stale,
            Some(false) => MemberState::Dead,
            None => MemberState::Unknown,
        };
    }

    match evidence.is_reached {
        None | Some(false) if evidence.is_distrusted => MemberState::Rejected,
        Some(false) => MemberState::Unreachable,
        None | Some(true) if evidence.is_heard => MemberState::Live,
        None | Some(true) => MemberState::Unknown,
    }
}

impl fmt::Display for MemberState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Live => "live",
            Self::Stale => "stale",
            Self::Unreachable => "unreachable",
            Self::Dead => "dead",
            Self::Rejected => "rejected",
            Self::Unknown => "unknown",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_state_claims_no_more_than_is_known() {
        let off = Evidence::default();
        let on = Evidence { has_valid_lease: true, is_heard: true, ..off };
        for (case, evidence, expected) in [
            ("it exports nothing", on, "live"),
            ("its agent is of 0.6.0", Evidence { is_heard: false, is_reached: Some(true), ..on }, "unknown"),
            ("a firewall blocks it", Evidence { is_reached: Some(false), ..on }, "unreachable"),
            ("it was replaced", Evidence { is_distrusted: true, ..on }, "rejected"),
            ("one of two peers accepts it", Evidence { is_distrusted: true, is_reached: Some(true), ..on }, "live"),
            ("it has lost the hub", Evidence { is_reached: Some(true), ..off }, "stale"),
            ("it is switched off", Evidence { is_heard: true, is_reached: Some(false), ..off }, "dead"),
            ("it is off, and exports nothing", Evidence { is_heard: true, ..off }, "unknown"),
            ("hubctl finds it off", Evidence { has_running_gateway: Some(false), ..off }, "dead"),
            ("only its agent is down", Evidence { has_running_gateway: Some(true), ..off }, "stale"),
            ("it is cut off", Evidence { has_running_gateway: Some(true), is_reached: Some(false), ..off }, "dead"),
        ] {
            assert_eq!(member_state(&evidence).to_string(), expected, "{case}");
        }
    }
}
