//! The samples that only a restored hub accepts.

use hub_state::{
    Acceptance, Action, Admission, ClusterRecord, Content, Decision, Grants, HandIn, HistoryId, Membership, Numbers,
    Presence, State, Tagged,
};
use mesh::model::ScopeRecord;

use crate::commands::support::*;

pub(super) fn restored(state: State) -> State {
    state.restored(HistoryId([8; 16]), 1000, "actor", Some(Grants::OnceConfirmed))
}

/// Members store these too.
pub(super) fn decisions() -> Vec<Decision> {
    let membership = |name: &str, standing| {
        let trust_domain = domain(&format!("{name}.demo"));
        Content::Member(Box::new(Membership {
            cluster: cluster(name),
            record: ClusterRecord { trust_domain, joined_at_ms: 5, key_fingerprint: [6; 32] },
            standing,
            scope: Some(ScopeRecord { scope: scope(["a", "b/c", "", "*"]), set_at_ms: 7 }),
        }))
    };
    let member = |name: &str, admission| {
        membership(name, Presence::Member { bundle: Some(bundle(name, &format!("{name}.demo"), 1)), admission })
    };

    let contents = [
        member("later", Admission::Operator),
        member("store-9", Admission::Site(Some("gone".parse().unwrap()))),
        membership("former", Presence::Removed),
        Content::Credential { name: "admin".parse().unwrap(), key_sha256: Some([9; 32]) },
    ];
    contents.map(|content| Decision { content, numbers: Numbers { standing: 900, scope: 901 } }).to_vec()
}

pub(super) fn actions() -> Vec<Action> {
    vec![
        Action::ReturnDecisions(Tagged(HandIn { decisions: decisions(), completed_by: None })),
        Action::AcceptDecisions(Tagged(Acceptance::Members([cluster("later")].into()))),
        Action::AcceptDecisions(Tagged(Acceptance::Confirmation)),
    ]
}
