//! Builders of actions, and states to begin with.

use std::collections::BTreeSet;

use hub_state::{
    Action, ApplyResult, Ceiling, Claim, Command, CredentialRequest, DrainOptions, DrainRequest, FactContent,
    FeatureLevel, HistoryId, Instance, IssuedCredential, Join, Key, Leave, LeaveStep, NewToken, Operation,
    OperatorRole, Role, SignedFact, State, Statement, TokenRequest,
};
use mesh::model::{ClusterName, Scope, TrustDomain};

pub(crate) fn cluster(name: &str) -> ClusterName {
    ClusterName::new(name).unwrap()
}

pub(crate) fn domain(name: &str) -> TrustDomain {
    TrustDomain::new(name).unwrap()
}

pub(crate) fn apply_at(state: &mut State, now_ms: u64, action: Action) -> ApplyResult {
    let applied = state.apply(&Command { actor: "spiffe://test".to_owned(), now_ms, action });
    state.validate().unwrap();
    applied
}

pub(crate) fn apply(state: &mut State, action: Action) -> ApplyResult {
    apply_at(state, 1000, action)
}

pub(crate) fn refusal(applied: ApplyResult) -> &'static str {
    applied.outcome.expect_err("it should be refused").code()
}

pub(crate) fn revision(applied: ApplyResult) -> u64 {
    applied.outcome.expect("it should be accepted").revision
}

pub(crate) fn token(id: &str, name: &str, trust_domain: &str) -> Action {
    Action::CreateToken(NewToken {
        id: id.to_owned(),
        secret_sha256: [1; 32],
        cluster: cluster(name),
        trust_domain: domain(trust_domain),
        expires_at_ms: 2000,
    })
}

pub(crate) fn bundle(name: &str, trust_domain: &str, serial: u64) -> SignedFact {
    let statement = Statement::Bundle { trust_domain: domain(trust_domain) };
    SignedFact { bytes: vec![1; 100], content: FactContent { cluster: cluster(name), serial, statement } }
}

pub(crate) fn join(id: &str, name: &str) -> Join {
    let trust_domain = format!("{name}.demo");
    Join {
        token_id: id.to_owned(),
        secret_sha256: [1; 32],
        cluster: cluster(name),
        trust_domain: domain(&trust_domain),
        request_id: "request-1".to_owned(),
        key_fingerprint: [9; 32],
        bundle: bundle(name, &trust_domain, 1),
    }
}

pub(crate) fn member(state: &mut State, name: &str) {
    revision(apply(state, token(&format!("t-{name}"), name, &format!("{name}.demo"))));
    revision(apply(
        state,
        Action::Join(Join { key_fingerprint: [name.len() as u8; 32], ..join(&format!("t-{name}"), name) }),
    ));
}

pub(crate) fn export(name: &str, service: &str, serial: u64, to: &[&str]) -> Operation {
    let statement = Statement::Export {
        service: service.parse().unwrap(),
        to_clusters: to.iter().map(|name| cluster(name)).collect::<BTreeSet<_>>(),
    };
    let facts = FactContent { cluster: cluster(name), serial, statement };
    Operation::Put { key: facts.key(), fact: SignedFact { bytes: vec![2; 10], content: facts } }
}

pub(crate) fn transact(role: Role, id: &str, operations: Vec<Operation>) -> Action {
    Action::Transact { request_id: id.to_owned(), role, compares: vec![], operations }
}

pub(crate) fn east() -> Role {
    Role::Agent(cluster("east"))
}

pub(crate) fn two_members() -> State {
    let mut state = State::default();
    member(&mut state, "east");
    member(&mut state, "west2");
    state
}

pub(crate) fn raise() -> Action {
    Action::RaiseFeatureLevel { level: FeatureLevel::VERSIONED, history_id: HistoryId([5; 16]) }
}

/// [`two_members`] at feature level 2.
pub(crate) fn versioned() -> State {
    let mut state = two_members();
    revision(apply(&mut state, raise()));
    state
}

pub(crate) fn withdrawal(service: &str) -> Operation {
    Operation::Delete { key: Key::Export(cluster("east"), service.parse().unwrap()) }
}

/// A new transaction of east.
pub(crate) fn write(state: &mut State, operation: Operation) -> ApplyResult {
    let id = state.revision().to_string();
    apply(state, transact(east(), &id, vec![operation]))
}

pub(crate) fn departure(name: &str) -> [Action; 2] {
    [LeaveStep::Withdraw, LeaveStep::Remove]
        .map(|step| Action::Leave(Leave { cluster: cluster(name), role: Role::Operator, force: true, step }))
}

pub(crate) fn reusing_name(token: Action) -> Action {
    let Action::CreateToken(new) = token else { unreachable!() };
    Action::CreateTokenReusingName(new)
}

pub(crate) fn address(state: &State, service: &str) -> Option<u32> {
    match &state.resources().get(&Key::Address(service.parse().unwrap()))?.value {
        hub_state::Value::Address(address) => Some(address.number),
        _ => None,
    }
}

pub(crate) fn raise_for_credentials() -> Action {
    Action::RaiseFeatureLevel { level: FeatureLevel::CREDENTIALS, history_id: HistoryId([6; 16]) }
}

pub(crate) const CREDENTIAL_EXPIRY_MS: u64 = 1_000_000;

pub(crate) fn create_credential(name: &str, role: OperatorRole, key: u8) -> Action {
    let credential = IssuedCredential {
        name: name.parse().unwrap(),
        role,
        key_sha256: [key; 32],
        root: "first".to_owned(),
        expires_at_ms: CREDENTIAL_EXPIRY_MS,
    };
    Action::CreateCredential { credential, roots: vec!["first".to_owned()] }
}

pub(crate) fn revoke_credential(name: &str) -> Action {
    Action::RevokeCredential { name: name.parse().unwrap(), roots: vec!["first".to_owned()] }
}

/// [`two_members`] at the latest feature level.
pub(crate) fn latest() -> State {
    let mut state = two_members();
    revision(apply(
        &mut state,
        Action::RaiseFeatureLevel { level: FeatureLevel::LATEST, history_id: HistoryId([7; 16]) },
    ));
    state
}

/// The lists may-export, may-import, may-call-as and peers.
pub(crate) fn scope(lists: [&str; 4]) -> Scope {
    let [may_export, may_import, may_call_as, peers] = lists.map(|list| list.parse().unwrap());
    Scope { may_export, may_import, may_call_as, peers }
}

pub(crate) fn with_scope(token: Action, scope: Scope) -> Action {
    let Action::CreateToken(token) = token else { unreachable!() };
    Action::CreateScopedToken { token, reuses_name: true, scope }
}

pub(crate) fn creator_with_ceiling(name: &str, ceiling: Scope) -> Action {
    let Action::CreateCredential { credential, roots } = create_credential(name, OperatorRole::TokenCreator, 2) else {
        unreachable!()
    };
    Action::CreateCredentialWithCeiling { credential, roots, ceiling }
}

/// A credential for sites named `store-*`, each of which may export in its own namespace.
pub(crate) fn site_credential(name: &str, key: u8, max_joins: u32) -> Action {
    let Action::CreateCredential { credential, roots } = create_credential(name, OperatorRole::TokenCreator, key)
    else {
        unreachable!()
    };
    let own_namespace = hub_state::OwnNamespace { may_export: true, ..Default::default() };
    let limits = hub_state::SiteLimits { names: "store-*".parse().unwrap(), max_joins, own_namespace };
    Action::CreateSiteCredential { credential, roots, ceiling: scope(["", "shop/api", "", "east"]), limits }
}

pub(crate) fn claim(id: &str) -> Claim {
    Claim { instance: Instance { id: id.to_owned(), description: "host".to_owned() }, ..Claim::default() }
}

/// Every command that has several forms, with and without each option, in the form for this level.
pub(crate) fn requests(level: FeatureLevel) -> Vec<Action> {
    let rights = || scope(["a", "b/c", "", "*"]);

    let tokens =
        [("x", false, None), ("y", true, None), ("z", true, Some(rights()))].map(|(id, reuses_name, scope)| {
            let Action::CreateToken(token) = token(id, "south", "south.demo") else { unreachable!() };
            TokenRequest { token, reuses_name, scope }.into_action(level)
        });

    let Action::CreateSiteCredential { credential, roots, limits, .. } = site_credential("any", 4, 9) else {
        unreachable!()
    };
    let ceiling = |sites| Some(Ceiling { scope: rights(), sites });
    let credentials = [("x", None), ("y", ceiling(None)), ("z", ceiling(Some(limits)))].map(|(name, ceiling)| {
        let credential = IssuedCredential { name: name.parse().unwrap(), ..credential.clone() };
        CredentialRequest { credential, roots: roots.clone(), ceiling }.into_action(level)
    });

    let drains = [DrainOptions { all: false, for_ms: Some(60_000) }, DrainOptions::default()]
        .map(|options| DrainRequest { cluster: cluster("east"), role: east(), over_ms: 5, options }.into_action(level));

    tokens.into_iter().chain(credentials).chain(drains).collect()
}
