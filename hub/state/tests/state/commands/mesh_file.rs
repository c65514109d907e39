//! The list of join entries, and the mesh file as a view and as a change.

use hub_state::{
    Action, ApplyResult, Command, Difference, JoinEntry, JoinImport, Key, MeshChange, MeshUpdate, Omitted, Operation,
    QuotaOverrides, Role, State, Tagged, WantedEntry, WantedMember, WantedMesh, WantedScope,
};
use mesh::model::Scope;

use super::support::*;

const SMALL_QUOTA: QuotaOverrides = QuotaOverrides { exports: Some(7), bytes: None, addresses: None };

fn entry(name: &str) -> JoinEntry {
    let issuer = format!("https://{name}.example");
    JoinEntry { cluster: cluster(name), issuer, keys: None, issuer_ca: None, trust_domain: None, scope: None }
}

fn import(names: &[&str]) -> Action {
    Action::ImportJoinEntries(Tagged(JoinImport { node: 1, entries: names.iter().copied().map(entry).collect() }))
}

fn stated(scope: Scope) -> Option<WantedScope> {
    Some(WantedScope { scope, keeps_peers: false })
}

fn named(name: &str) -> WantedMember {
    WantedMember { cluster: cluster(name), scope: None, quota: None }
}

fn members(members: impl IntoIterator<Item = WantedMember>) -> WantedMesh {
    WantedMesh { joins: Vec::new(), members: members.into_iter().collect() }
}

/// A file with the members of [`latest`], and with an entry.
fn listing(name: &str, scope: Option<WantedScope>) -> WantedMesh {
    WantedMesh { joins: vec![WantedEntry { entry: entry(name), scope }], ..members(["east", "west2"].map(named)) }
}

/// The file that describes a state, with its sites.
fn file_of(state: &State) -> WantedMesh {
    let view = state.mesh_view(|_| true);
    let scope = |scope: &Option<Scope>| stated(scope.clone().unwrap_or_else(Scope::unrestricted));

    WantedMesh {
        joins: Vec::from_iter(view.joins.iter().map(|it| WantedEntry { entry: it.clone(), scope: scope(&it.scope) })),
        members: Vec::from_iter(view.members.iter().map(|it| WantedMember {
            cluster: it.cluster.clone(),
            scope: scope(&it.scope).filter(|_| state.join_entry(&it.cluster).is_none()),
            quota: Some(it.quota),
        })),
    }
}

fn update(state: &State, file: &WantedMesh, omitted: Omitted) -> MeshUpdate {
    state.plan_mesh(file, omitted).unwrap().update
}

fn commit(state: &mut State, update: MeshUpdate) -> ApplyResult {
    apply(state, Action::UpdateMesh(Tagged(update)))
}

/// Applies a file, and checks that the file and the state's own file then need no change.
#[track_caller]
fn apply_file(state: &mut State, file: &WantedMesh, omitted: Omitted) {
    let planned = update(state, file, omitted);
    let first = revision(commit(state, planned.clone()));
    assert_eq!(revision(commit(state, planned)), first, "a retry changes nothing");

    assert_eq!(update(state, file, omitted).changes, []);
    assert_eq!(state.plan_mesh(&file_of(state), Omitted::Pruned).unwrap().differences, []);
    assert_eq!(State::from_rows(state.rows()).as_ref(), Ok(&*state));
}

fn join_as(state: &mut State, actor: &str, name: &str, scope: Option<Scope>) -> ApplyResult {
    let action = Action::JoinUnattended { join: join(name, name), scope };
    state.apply(&Command { actor: actor.to_owned(), now_ms: 1000, action })
}

fn add_site(state: &mut State, name: &str) {
    revision(join_as(state, "spiffe://hub.demo/ns/isthmus-operators/sa/stores", name, None));
}

fn names(state: &State) -> Vec<String> {
    state.mesh_view(|_| true).members.iter().map(|it| it.cluster.to_string()).collect()
}

/// An update for the golden file, whose state has the members `north` and `listed`.
pub(super) fn golden_update(state: &State) -> Action {
    let full = JoinEntry {
        keys: Some("keys".to_owned()),
        issuer_ca: Some("ca".to_owned()),
        trust_domain: Some(domain("new.example")),
        scope: Some(scope(["a", "", "", "*"])),
        ..entry("new")
    };
    let changes = vec![
        MeshChange::Remove(cluster("listed")),
        MeshChange::DeleteEntry(cluster("old")),
        MeshChange::PutEntry(full),
        MeshChange::SetScope { cluster: cluster("north"), scope: scope(["a", "", "", "east"]) },
        MeshChange::SetQuota { cluster: cluster("new"), quota: SMALL_QUOTA },
    ];

    let version = state.mesh_view(|_| false).version();
    Action::UpdateMesh(Tagged(MeshUpdate { version, sites: [cluster("store-1")].into(), changes, force: true }))
}

pub(super) fn golden_import() -> Action {
    import(&["north", "old"])
}

#[test]
fn only_the_first_list_is_imported() {
    assert_eq!(refusal(apply(&mut versioned(), import(&["a"]))), "feature-level");

    let mut state = latest();
    revision(apply(&mut state, import(&["a", "b"])));
    apply_file(&mut state, &members(["east", "west2"].map(named)), Omitted::Pruned);
    assert!(apply(&mut state, import(&["a", "c"])).outcome.unwrap().replayed);
    assert_eq!(state.join_entries().count(), 0);

    let mut state = latest();
    apply_file(&mut state, &members([WantedMember { quota: Some(SMALL_QUOTA), ..named("east") }]), Omitted::Kept);
    assert!(apply(&mut state, import(&["a"])).outcome.unwrap().replayed);
}

#[test]
fn an_entry_has_the_scope_of_its_cluster_before_and_after_the_join() {
    let wide = scope(["a,b", "", "", "*"]);
    let narrow = scope(["a", "", "", "*"]);
    let mut state = latest();
    let mut file = listing("north", stated(wide.clone()));
    file.members.push(WantedMember { quota: Some(SMALL_QUOTA), ..named("north") });
    apply_file(&mut state, &file, Omitted::Pruned);

    revision(join_as(&mut state, "joins:north", "north", Some(wide)));
    assert_eq!(state.quota(&cluster("north")).exports, 7);
    assert_eq!(state.plan_mesh(&file, Omitted::Pruned).unwrap().differences, []);

    apply_file(&mut state, &listing("north", stated(narrow.clone())), Omitted::Pruned);
    assert_eq!(state.scope_of_name(&cluster("north")).unwrap().scope, narrow);
}

#[test]
fn a_token_gives_no_more_than_the_entry_and_a_removal_widens_nothing() {
    let wide = scope(["a,b", "", "", "*"]);
    let narrow = scope(["a", "", "", "*"]);
    let north = cluster("north");
    let mut state = latest();
    apply_file(&mut state, &listing("north", stated(wide.clone())), Omitted::Kept);

    member(&mut state, "north");
    let given = state.scope_of_name(&north).unwrap().clone();
    assert_eq!(given.scope, wide);

    let narrowing =
        Action::SetScope { cluster: north.clone(), scope: narrow.clone(), replaces_set_at_ms: given.set_at_ms };
    for step in [narrowing].into_iter().chain(departure("north")) {
        revision(apply(&mut state, step));
    }
    assert_eq!(state.scope_in_file(&north), Some(narrow));
}

#[test]
fn the_join_of_a_cluster_with_a_quota_outdates_a_plan() {
    let mut state = latest();
    let mut file = listing("north", stated(Scope::unrestricted()));
    file.members.push(WantedMember { quota: Some(SMALL_QUOTA), ..named("north") });
    apply_file(&mut state, &file, Omitted::Kept);
    let planned = update(&state, &members(["east", "west2"].map(named)), Omitted::Pruned);

    revision(join_as(&mut state, "joins:north", "north", None));

    let refused = commit(&mut state, planned).outcome.unwrap_err();
    assert!(refused.to_string().contains("has changed since the diff"), "{refused}");
}

#[test]
fn a_join_that_was_verified_against_an_earlier_entry_is_rejected() {
    let mut state = latest();
    apply_file(&mut state, &listing("north", stated(Scope::default())), Omitted::Kept);

    for name in ["north", "deleted"] {
        let refused = join_as(&mut state, &format!("joins:{name}"), name, None).outcome.unwrap_err();
        assert!(refused.to_string().contains("has changed meanwhile"), "{refused}");
    }
}

#[test]
fn what_a_file_omits_widens_nothing() {
    let narrow = scope(["a", "b", "c", "west2"]);
    let mut state = latest();
    apply_file(&mut state, &members([WantedMember { scope: stated(narrow.clone()), ..named("east") }]), Omitted::Kept);

    for file in [members(["east", "west2"].map(named)), listing("east", None)] {
        apply_file(&mut state, &file, Omitted::Pruned);
        assert_eq!(state.scope_of_name(&cluster("east")).unwrap().scope, narrow);
    }

    let without_peers = WantedScope { scope: scope(["a", "", "", "*"]), keeps_peers: true };
    apply_file(&mut state, &listing("east", Some(without_peers)), Omitted::Pruned);
    assert_eq!(state.scope_of_name(&cluster("east")).unwrap().scope, scope(["a", "", "", "west2"]));
}

#[test]
fn a_file_that_no_change_can_satisfy_is_rejected() {
    let mut state = latest();
    member(&mut state, "former");
    for step in departure("former") {
        revision(apply(&mut state, step));
    }
    let mut two_scopes = listing("east", stated(Scope::default()));
    two_scopes.members[0].scope = stated(Scope::unrestricted());

    for (file, expected) in [
        (members([named("eats")]), "members[0].cluster: eats is not a member"),
        (members([named("former")]), "members[0].cluster: former was removed"),
        (listing("new", None), "joins[0].scope: the new entry"),
        (two_scopes, "members[0].scope: east also has"),
        (WantedMesh::default(), "members: the file names no cluster"),
    ] {
        let error = state.plan_mesh(&file, Omitted::Pruned).unwrap_err().to_string();
        assert!(error.starts_with(expected) && error.contains("\nhint: "), "{error}");
    }
}

#[test]
fn only_a_change_of_what_a_file_describes_outdates_a_plan() {
    let mut state = latest();
    revision(apply(&mut state, site_credential("stores", 3, 10)));
    let file = members([WantedMember { quota: Some(SMALL_QUOTA), ..named("east") }]);
    let planned = update(&state, &file, Omitted::Kept);

    let narrow = Action::SetScope { cluster: cluster("west2"), scope: Scope::default(), replaces_set_at_ms: 0 };
    let [leave, _] = departure("west2");
    for change in [narrow, leave, import(&["a"]), Action::JoinUnattended { join: join("n", "new"), scope: None }] {
        let mut changed = state.clone();
        revision(apply(&mut changed, change));
        let refused = commit(&mut changed, planned.clone()).outcome.unwrap_err();
        assert!(refused.to_string().contains("has changed since the diff"), "{refused}");
    }

    revision(write(&mut state, export("east", "a/a", 1, &[])));
    revision(apply(&mut state, Action::ExpireLease { cluster: cluster("east"), epoch: 1 }));
    revision(apply(&mut state, Action::Drain { cluster: cluster("east"), role: Role::Operator, over_ms: 5 }));
    add_site(&mut state, "store-1");
    revision(commit(&mut state, planned));
    assert!(state.resources().contains_key(&Key::Drain(cluster("east"))));
}

#[test]
fn a_rejected_change_undoes_the_others() {
    let mut state = latest();
    let mut planned = update(&state, &listing("east", stated(Scope::default())), Omitted::Kept);
    planned.changes.push(MeshChange::SetQuota { cluster: cluster("nobody"), quota: SMALL_QUOTA });
    let before = state.clone();

    assert_eq!(refusal(commit(&mut state, planned)), "not-member");
    assert_eq!(state, before);
}

#[test]
fn only_pruning_removes_a_member_and_never_a_site() {
    let mut state = latest();
    revision(apply(&mut state, site_credential("stores", 3, 10)));
    add_site(&mut state, "store-1");
    // A successor of the credential forgets the names that it has admitted.
    revision(apply(&mut state, revoke_credential("stores")));
    revision(apply(&mut state, site_credential("stores", 4, 10)));
    add_site(&mut state, "store-2");

    let file = members([named("east")]);
    let kept = state.plan_mesh(&file, Omitted::Kept).unwrap();
    assert_eq!((kept.differences, kept.update.changes), (vec![Difference::OmittedMember(cluster("west2"))], vec![]));

    apply_file(&mut state, &file, Omitted::Pruned);
    assert_eq!(names(&state), ["east", "store-1", "store-2"]);

    let changes = vec![MeshChange::Remove(cluster("store-1"))];
    let of_site = MeshUpdate { changes, ..update(&state, &file, Omitted::Pruned) };
    assert!(commit(&mut state, of_site).outcome.unwrap_err().to_string().contains("site credential"));

    apply_file(
        &mut state,
        &members([WantedMember { scope: stated(Scope::default()), ..named("store-1") }]),
        Omitted::Kept,
    );
    assert_eq!(state.scope_of_name(&cluster("store-1")).unwrap().scope, Scope::default());
}

#[test]
fn a_service_disappears_only_by_force_even_if_two_removed_members_export_it() {
    let mut state = latest();
    member(&mut state, "stays");
    for name in ["east", "west2"] {
        revision(apply(&mut state, transact(Role::Agent(cluster(name)), name, vec![export(name, "a/a", 1, &[])])));
    }
    let planned = update(&state, &members([named("stays")]), Omitted::Pruned);

    assert_eq!(refusal(commit(&mut state, planned.clone())), "last-exporter");
    revision(commit(&mut state, MeshUpdate { force: true, ..planned }));
    assert_eq!(names(&state), ["stays"]);
}

#[test]
fn no_entry_readmits_an_evicted_cluster_however_many_leave_after_it() {
    let mut state = latest();
    let file = listing("north", stated(Scope::unrestricted()));
    apply_file(&mut state, &file, Omitted::Kept);
    revision(join_as(&mut state, "joins:north", "north", None));
    let evict = vec![Operation::Delete { key: Key::Cluster(cluster("north")) }];
    revision(apply(&mut state, transact(Role::Operator, "evict", evict)));

    for number in 0..hub_state::FORMER_MEMBERS_KEPT {
        revision(join_as(&mut state, "operator", &format!("c{number}"), None));
    }
    assert_eq!(state.plan_mesh(&file, Omitted::Kept).unwrap().warnings.len(), 1);
    apply_file(&mut state, &file, Omitted::Pruned);

    assert_eq!(names(&state), ["east", "west2"]);
    assert!(join_as(&mut state, "joins:north", "north", None).outcome.unwrap_err().to_string().contains("was removed"));
}
