//! What the golden files are made of. Every action is accepted, and together they write every kind of row.

use hub_state::{
    Action, Checkpoint, Compare, DrainOptions, FactContent, FeatureLevel, HistoryId, HolderSign, Key, NodeChange,
    Operation, OperatorRole, QuotaOverrides, Refusal, Retired, Role, SignedFact, State, Statement,
};

use crate::commands::mesh_file;
use crate::commands::support::*;

pub(super) fn actions(level: FeatureLevel) -> Vec<Action> {
    let mut actions = vec![token("a", "east", "east.demo"), Action::Join(join("a", "east"))];
    if level >= FeatureLevel::VERSIONED {
        actions.push(raise());
    }
    actions.extend(initial_actions());
    actions.extend(departure("east"));

    if level >= FeatureLevel::VERSIONED {
        actions.extend(versioned_actions());
    }

    if level >= FeatureLevel::CREDENTIALS {
        actions.push(raise_for_credentials());
        actions.extend(OperatorRole::ALL.map(|role| create_credential(role.as_str(), role, 1)));
        actions.extend(["read-only", "operator"].map(revoke_credential));
        actions.push(Action::RecordRootRotation { root: "second".to_owned() });
    }

    if level >= FeatureLevel::MEMBER_CONTROLS {
        actions
            .push(Action::RaiseFeatureLevel { level: FeatureLevel::MEMBER_CONTROLS, history_id: HistoryId([7; 16]) });
        actions.extend([token("d", "north", "north.demo"), Action::Join(join("d", "north"))]);
        let options = DrainOptions { all: true, for_ms: Some(0) };
        actions.push(Action::DrainWithOptions { cluster: cluster("east"), role: east(), over_ms: 5, options });
        actions.push(Action::EndDrill { cluster: cluster("east") });
        actions.extend(member_actions());
    }

    if level >= FeatureLevel::RECOVERY {
        actions.push(Action::RaiseFeatureLevel { level: FeatureLevel::RECOVERY, history_id: HistoryId([7; 16]) });
        let rebooted = hub_state::Claim { previous_id: "green".to_owned(), holder_epoch: 5000, ..claim("green") };
        let claims = [claim("blue"), rebooted].into_iter();
        actions.extend(claims.map(|claim| Action::ClaimName {
            cluster: cluster("north"),
            claim,
            sign: HolderSign::Unheard,
        }));
        actions.push(Action::ClaimPodRange { cluster: cluster("north"), role: hub_state::Role::Operator });
        actions.push(site_credential("stores", 3, 500));
        actions.push(Action::JoinUnattended { join: join("f", "listed"), scope: Some(scope(["a", "", "", "*"])) });
    }

    if level >= FeatureLevel::TAGGED {
        actions.push(Action::RaiseFeatureLevel { level: FeatureLevel::TAGGED, history_id: HistoryId([7; 16]) });
        actions.extend(requests(level));
        actions.push(mesh_file::golden_import());
        actions.push(mesh_file::golden_update(&state_after(&actions)));
    }

    actions
}

fn state_after(actions: &[Action]) -> State {
    let mut state = State::default();
    for action in actions {
        apply(&mut state, action.clone());
    }
    state
}

fn initial_actions() -> Vec<Action> {
    let content = FactContent { cluster: cluster("east"), serial: 300, statement: Statement::Gateways };
    let gateways = Operation::Put { key: content.key(), fact: SignedFact { bytes: vec![3; 4], content } };
    let compares = vec![
        Compare { key: Key::Bundle(cluster("east")), revision: 2 },
        Compare { key: Key::Lease(cluster("east")), revision: 2 },
        Compare { key: Key::Drain(cluster("east")), revision: 0 },
    ];
    let operations = vec![gateways, export("east", "a/a", 7, &["west"]), export("east", "a/b", 8, &[])];
    vec![
        Action::Transact { request_id: "1".to_owned(), role: east(), compares, operations },
        transact(east(), "2", vec![withdrawal("a/a")]),
        token("b", "west", "west.demo"),
        Action::Join(join("b", "west")),
        Action::RevokeToken { id: "b".to_owned() },
        transact(Role::Operator, "3", vec![Operation::Delete { key: Key::Cluster(cluster("west")) }]),
        Action::ExpireLease { cluster: cluster("east"), epoch: 1 },
        Action::ReviveLease { cluster: cluster("east") },
        Action::Drain { cluster: cluster("east"), role: east(), over_ms: 60_000 },
        Action::Undrain { cluster: cluster("east"), role: Role::Operator },
    ]
}

fn versioned_actions() -> Vec<Action> {
    let overrides = QuotaOverrides { exports: Some(1), bytes: Some(2), addresses: None };
    vec![
        Action::ChangeNode { id: 4, change: NodeChange::AddLearner },
        Action::ChangeNode { id: 4, change: NodeChange::AddVoter },
        Action::ChangeNode { id: 4, change: NodeChange::Remove },
        Action::SweepAddresses { sweep: 1 },
        reusing_name(token("c", "east", "east.demo")),
        Action::Join(join("c", "east")),
        Action::SetQuota { cluster: cluster("east"), overrides, reset: true },
    ]
}

fn member_actions() -> Vec<Action> {
    let (site, green, rights) = (|| cluster("site"), || "green".to_owned(), || scope(["a", "b/c", "", "*"]));
    let [withdraw, remove] = departure("site");
    vec![
        creator_with_ceiling("ci", rights()),
        with_scope(token("e", "site", "site.demo"), rights()),
        Action::Join(join("e", "site")),
        Action::SetScope { cluster: cluster("north"), scope: rights(), replaces_set_at_ms: 0 },
        Action::ClaimName { cluster: site(), claim: claim("blue"), sign: HolderSign::Unheard },
        Action::ClaimName { cluster: site(), claim: claim("green"), sign: HolderSign::Heard },
        Action::NoteStoppedInstance { cluster: site(), instance: green() },
        Action::HandOver { cluster: site(), instance: green() },
        Action::NoteCheckpoint {
            cluster: site(),
            instance: green(),
            checkpoint: Checkpoint { count: 1, at_ns: 2 },
            retired: Retired((3, 4)),
        },
        Action::OfInstance {
            cluster: site(),
            instance: green(),
            retired: Retired(Some((1, 2))),
            action: Box::new(withdraw),
        },
        remove,
        Action::DoubtScopes { count: 3 },
    ]
}

pub(super) fn refusals(level: FeatureLevel) -> Vec<Refusal> {
    let key = || Key::Address("a/a".parse().unwrap());
    let (east, text) = (|| cluster("east"), || "text".to_owned());
    let mut refusals = vec![
        Refusal::Conflict { key: key(), expected: 1, actual: 2 },
        Refusal::Forbidden { key: key() },
        Refusal::Serial { key: key(), stored: 2, offered: 1 },
        Refusal::Mismatch { key: key() },
        Refusal::Quota { cluster: east(), what: text(), limit: 2000 },
        Refusal::NotMember { cluster: east() },
        Refusal::AddressesExhausted,
        Refusal::Invalid { why: text() },
        Refusal::TokenUnknown,
        Refusal::TokenUsed,
        Refusal::TokenExpired,
        Refusal::TokenRevoked,
        Refusal::TokenForOtherCluster { cluster: east(), trust_domain: domain("east.demo") },
        Refusal::Reserved { name: text() },
        Refusal::AlreadyMember { cluster: east() },
        Refusal::TrustDomainTaken { trust_domain: domain("east.demo"), cluster: east() },
        Refusal::Leaving { cluster: east() },
        Refusal::LastExporter { cluster: east(), services: text(), count: 5 },
    ];
    if level >= FeatureLevel::VERSIONED {
        refusals.push(Refusal::FeatureLevel { needed: FeatureLevel::VERSIONED, current: FeatureLevel::INITIAL });
        refusals.push(Refusal::FormerMember { name: text() });
    }
    if level >= FeatureLevel::CREDENTIALS {
        let name = || "text".parse().unwrap();
        refusals.push(Refusal::CredentialExists { name: name() });
        refusals.push(Refusal::CredentialUnknown { name: name() });
        refusals.push(Refusal::LastAdministrator { name: name() });
        refusals.push(Refusal::CredentialRevoked);
    }
    if level >= FeatureLevel::MEMBER_CONTROLS {
        refusals.push(Refusal::OutsideScope { cluster: east(), service: "a/a".parse().unwrap() });
        refusals.push(Refusal::AboveCeiling { excess: text(), ceiling: text() });
        refusals.push(Refusal::Fenced { cluster: east() });
    }
    refusals
}
