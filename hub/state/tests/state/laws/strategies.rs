//! Random logs, with few names so that commands meet each other.

use hub_state::{
    Action, Claim, Command, Compare, FactContent, FeatureLevel, HistoryId, HolderSign, Instance, Join, Key, Leave,
    LeaveStep, NewToken, NodeChange, Operation, QuotaOverrides, Role, SWEEPS_UNTIL_RELEASE, SignedFact, State,
    Statement, Viewer,
};
use mesh::model::{ClusterName, Scope, ServiceName, TrustDomain};
use proptest::prelude::*;

const CLUSTERS: [&str; 4] = ["east", "west", "north", "hub"];
const SERVICES: [&str; 4] = ["default/web", "default/api", "shop/cart", "shop/pay"];

fn cluster(index: usize) -> ClusterName {
    ClusterName::new(CLUSTERS[index % CLUSTERS.len()]).unwrap()
}

fn trust_domain(index: usize) -> TrustDomain {
    TrustDomain::new(format!("{}.demo", CLUSTERS[index % CLUSTERS.len()])).unwrap()
}

fn service(index: usize) -> ServiceName {
    SERVICES[index % SERVICES.len()].parse().unwrap()
}

fn fact(of: usize, serial: u64, statement: Statement) -> SignedFact {
    let bytes = format!("{of}/{serial}/{statement:?}").into_bytes();
    SignedFact { bytes, content: FactContent { cluster: cluster(of), serial, statement } }
}

fn statements() -> impl Strategy<Value = Statement> {
    prop_oneof![
        1 => (0..4usize).prop_map(|of| Statement::Bundle { trust_domain: trust_domain(of) }),
        1 => Just(Statement::Gateways),
        6 => (0..4usize, proptest::collection::btree_set(0..4usize, 0..3)).prop_map(|(of, to)| Statement::Export {
            service: service(of),
            to_clusters: to.into_iter().map(cluster).collect(),
        }),
    ]
}

fn keys() -> impl Strategy<Value = Key> {
    (0..7usize, 0..4usize, 0..4usize).prop_map(|(kind, of, named)| match kind {
        0 => Key::Cluster(cluster(of)),
        1 => Key::Bundle(cluster(of)),
        2 => Key::Gateways(cluster(of)),
        3 => Key::Export(cluster(of), service(named)),
        4 => Key::Address(service(named)),
        5 => Key::Lease(cluster(of)),
        _ => Key::Drain(cluster(of)),
    })
}

fn operations() -> impl Strategy<Value = Operation> {
    prop_oneof![
        8 => (0..3usize, 0..5u64, statements()).prop_map(|(of, serial, statement)| {
            let fact = fact(of, serial, statement);
            Operation::Put { key: fact.content.key(), fact }
        }),
        1 => (keys(), 0..3usize, statements())
            .prop_map(|(key, of, statement)| Operation::Put { key, fact: fact(of, 9, statement) }),
        2 => keys().prop_map(|key| Operation::Delete { key }),
    ]
}

fn roles() -> impl Strategy<Value = Role> {
    prop_oneof![
        8 => (0..3usize).prop_map(|of| Role::Agent(cluster(of))),
        1 => Just(Role::Operator),
        1 => Just(Role::Hub),
    ]
}

fn actions() -> impl Strategy<Value = Action> {
    let compares =
        proptest::collection::vec((keys(), 0..6u64).prop_map(|(key, revision)| Compare { key, revision }), 0..2);
    let transact = (roles(), 0..40u8, compares, proptest::collection::vec(operations(), 1..3)).prop_map(
        |(role, id, mut compares, operations)| {
            compares.truncate(usize::from(id % 8 == 0));
            Action::Transact { request_id: id.to_string(), role, compares, operations }
        },
    );
    prop_oneof![
        12 => transact,
        // An operator's deletion of a whole cluster.
        1 => (0..3usize, 0..40u8).prop_map(|(of, id)| Action::Transact {
            request_id: format!("delete-{id}"),
            role: Role::Operator,
            compares: vec![],
            operations: vec![Operation::Delete { key: Key::Cluster(cluster(of)) }],
        }),
        3 => (0..4usize, 0..4usize).prop_map(|(id, of)| Action::CreateToken(NewToken {
            id: id.to_string(),
            secret_sha256: [id as u8; 32],
            cluster: cluster(of),
            trust_domain: trust_domain(of),
            expires_at_ms: 1 << 40,
        })),
        1 => (0..4usize).prop_map(|id| Action::RevokeToken { id: id.to_string() }),
        5 => (0..4usize, 0..4usize, 0..2u8).prop_map(|(id, of, key)| Action::Join(Join {
            token_id: id.to_string(),
            secret_sha256: [id as u8; 32],
            cluster: cluster(of),
            trust_domain: trust_domain(of),
            request_id: "join".to_owned(),
            key_fingerprint: [key; 32],
            bundle: fact(of, 1, Statement::Bundle { trust_domain: trust_domain(of) }),
        })),
        1 => (0..4usize, 0..3u64).prop_map(|(of, epoch)| Action::ExpireLease { cluster: cluster(of), epoch }),
        1 => (0..4usize).prop_map(|of| Action::ReviveLease { cluster: cluster(of) }),
        2 => (0..4usize, roles(), 0..3u64)
            .prop_map(|(of, role, over_ms)| Action::Drain { cluster: cluster(of), role, over_ms }),
        1 => (0..4usize, roles(), any::<bool>(), prop::option::of(0..3u64)).prop_map(|(of, role, all, for_ms)| {
            let options = hub_state::DrainOptions { all, for_ms };
            Action::DrainWithOptions { cluster: cluster(of), role, over_ms: 0, options }
        }),
        1 => (0..4usize).prop_map(|of| Action::EndDrill { cluster: cluster(of) }),
        1 => (0..4usize, roles()).prop_map(|(of, role)| Action::Undrain { cluster: cluster(of), role }),
        2 => (0..4usize, roles(), any::<bool>(), any::<bool>()).prop_map(|(of, role, force, first)| {
            let step = if first { LeaveStep::Withdraw } else { LeaveStep::Remove };
            Action::Leave(Leave { cluster: cluster(of), role, force, step })
        }),
    ]
}

/// A token, and the join that uses it.
fn admission(id: String, of: usize, domain: usize, key: u8, create: impl FnOnce(NewToken) -> Action) -> Vec<Action> {
    let token = NewToken {
        id: id.clone(),
        secret_sha256: [7; 32],
        cluster: cluster(of),
        trust_domain: trust_domain(domain),
        expires_at_ms: 1 << 40,
    };
    let join = Join {
        token_id: id,
        secret_sha256: [7; 32],
        cluster: cluster(of),
        trust_domain: trust_domain(domain),
        request_id: "p".to_owned(),
        key_fingerprint: [key; 32],
        bundle: fact(of, 1, Statement::Bundle { trust_domain: trust_domain(domain) }),
    };
    vec![create(token), Action::Join(join)]
}

fn scopes() -> impl Strategy<Value = Scope> {
    let list = |texts: &'static [&str]| prop::sample::select(texts).prop_map(|text| text.parse().unwrap());
    let services = || list(&["*", "*", "default", "shop/cart,default/web", ""]);
    (services(), services(), list(&["*", "*", "east", "west,north", "east,west", ""]))
        .prop_map(|(may_export, may_import, peers)| Scope { may_export, may_import, peers, ..Scope::default() })
}

/// Actions that are likely to be accepted, some only as a sequence.
fn episodes() -> impl Strategy<Value = Vec<Action>> {
    let limit = |below: u64| proptest::option::of(0..below);
    prop_oneof![
        16 => (0..3usize, 0..3u64, statements(), any::<u32>()).prop_map(|(of, serial, statement, id)| {
            let fact = fact(of, serial, statement);
            let key = fact.content.key();
            let operations = vec![if id % 3 == 0 { Operation::Delete { key } } else { Operation::Put { key, fact } }];
            let role = Role::Agent(cluster(of));
            vec![Action::Transact { request_id: id.to_string(), role, compares: vec![], operations }]
        }),
        4 => (any::<u32>(), 0..3usize, 0..3usize, 0..2u8).prop_map(|(id, of, domain, key)| {
            let create = if id % 3 == 0 { Action::CreateTokenReusingName } else { Action::CreateToken };
            admission(id.to_string(), of, domain, key, create)
        }),
        4 => (0..3usize, scopes())
            .prop_map(|(of, scope)| vec![Action::SetScope { cluster: cluster(of), scope, replaces_set_at_ms: 0 }]),
        1 => (any::<u32>(), 0..3usize, scopes()).prop_map(|(id, of, scope)| {
            admission(id.to_string(), of, of, 0, |token| Action::CreateScopedToken { token, reuses_name: true, scope })
        }),
        2 => (0..3usize, "[ab]").prop_map(|(of, id)| {
            let claim = Claim { instance: Instance { id, ..Instance::default() }, ..Claim::default() };
            vec![Action::ClaimName { cluster: cluster(of), claim, sign: HolderSign::Heard }]
        }),
        1 => (0..3usize, "[ab]").prop_map(|(of, instance)| vec![Action::HandOver { cluster: cluster(of), instance }]),
        3 => Just(vec![Action::RaiseFeatureLevel { level: FeatureLevel::LATEST, history_id: HistoryId([1; 16]) }]),
        1 => (0..3usize, limit(3), limit(400), limit(3)).prop_map(|(of, exports, bytes, addresses)| {
            let overrides = QuotaOverrides { exports, bytes, addresses };
            vec![Action::SetQuota { cluster: cluster(of), overrides, reset: of == 0 }]
        }),
        1 => (0..2 * SWEEPS_UNTIL_RELEASE)
            .prop_map(|last| (0..=last).map(|sweep| Action::SweepAddresses { sweep }).collect()),
        1 => (1..3u64, prop_oneof![Just(NodeChange::AddVoter), Just(NodeChange::Remove)])
            .prop_map(|(id, change)| vec![Action::ChangeNode { id, change }]),
    ]
}

/// Random commands after a prologue that makes three members, so that most of the others have an effect.
pub(crate) fn commands() -> impl Strategy<Value = Vec<Command>> {
    let steps = prop_oneof![actions().prop_map(|action| vec![action]), episodes()];
    proptest::collection::vec(steps, 1..80).prop_map(|steps| {
        let prologue = (0..3usize).flat_map(|of| admission(format!("p{of}"), of, of, 0, Action::CreateToken));
        let mut state = State::default();
        let command = |(at, mut action): (usize, Action)| {
            if let Action::SetScope { cluster, replaces_set_at_ms, .. } = &mut action {
                *replaces_set_at_ms = state.scope_of_name(cluster).map_or(0, |it| it.set_at_ms);
            }
            let command = Command { actor: format!("actor-{}", at % 3), now_ms: at as u64, action };
            state.apply(&command);
            command
        };
        prologue.chain(steps.concat()).enumerate().map(command).collect()
    })
}

pub(crate) fn viewers() -> Vec<Viewer> {
    let agents = (0..4).map(|of| Viewer::Cluster(cluster(of)));
    std::iter::once(Viewer::Operator).chain(agents).collect()
}
