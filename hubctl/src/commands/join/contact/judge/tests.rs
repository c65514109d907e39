use admin_api::agent::{ImportedBundle, ImportedCluster, RefusedFact};

use super::*;

fn imports(known: &[&str], rejected: &[&str]) -> Imports {
    let cluster = |name: &&str| ImportedCluster {
        cluster: (*name).to_owned(),
        bundle: ImportedBundle { roots: vec!["root".to_owned()], ..ImportedBundle::default() },
        ..ImportedCluster::default()
    };
    let refusal = |name: &&str| RefusedFact {
        kind: "bundle".to_owned(),
        cluster: (*name).to_owned(),
        reason: "not-accepted".to_owned(),
        ..RefusedFact::default()
    };
    Imports {
        clusters: known.iter().map(cluster).collect(),
        refused: rejected.iter().map(refusal).collect(),
        manual_acceptance: Some(true),
        ..Imports::default()
    }
}

/// The cluster `west` with manual acceptance, in a mesh with these other members.
fn west(imports: Imports, others: &[&str]) -> Observed<'static> {
    let members =
        Some(others.iter().chain(&["west"]).map(|name| ((*name).to_owned(), vec!["root".to_owned()])).collect_tree());
    Observed {
        cluster: "west",
        context: "w",
        imports,
        fingerprints: BTreeMap::new(),
        revoked: [].into(),
        peers: Vec::new(),
        members,
    }
}

fn east(imports: Imports) -> Vec<Peer> {
    vec![Peer { cluster: "east".to_owned(), context: "e".to_owned(), imports, revoked: [].into() }]
}

fn of_east(fingerprint: &str) -> BTreeMap<String, String> {
    [("east".to_owned(), fingerprint.to_owned())].into()
}

#[track_caller]
fn check(observed: &Observed<'_>, expected: &[&str]) {
    let describe = |gap: Gap| format!("{}: {}", if gap.is_loss { "loss" } else { "pending" }, gap.what);
    assert_eq!(Vec::from_iter(observed.gaps().into_iter().map(describe)), expected);
}

#[test]
fn a_cluster_that_accepts_all_members_has_no_gap() {
    check(&west(imports(&["east"], &[]), &["east"]), &[]);
    check(&west(imports(&[], &[]), &[]), &[]);
    check(&west(Imports::default(), &["east"]), &[]);
    check(&Observed { fingerprints: of_east("root"), ..west(imports(&[], &[]), &["east"]) }, &[]);
}

#[test]
fn a_rejected_member_is_a_loss() {
    check(&west(imports(&["north"], &["east"]), &["east", "north"]), &["loss: west has not accepted east"]);

    let automatic = Imports { manual_acceptance: Some(false), ..imports(&["east"], &["east"]) };
    check(&west(automatic, &["east"]), &["loss: west has not accepted east"]);
}

#[test]
fn a_cluster_that_accepts_nobody_is_cut_off_before_the_hub_shows_it_a_member() {
    check(&west(imports(&[], &[]), &["east"]), &["loss: west has not accepted east"]);
    check(&Observed { members: None, ..west(imports(&[], &[]), &[]) }, &["loss: west has not accepted any member"]);
}

#[test]
fn a_hidden_member_is_a_loss_only_if_it_knows_the_cluster() {
    let with = |peers| Observed { peers, ..west(imports(&["north"], &[]), &["east", "north"]) };

    check(&with(Vec::new()), &["pending: west has not accepted east"]);
    check(&with(east(imports(&["west"], &[]))), &["loss: west has not accepted east"]);
}

#[test]
fn a_member_that_rejects_the_cluster_gets_its_command() {
    let with = |seen| Observed { peers: east(seen), ..west(imports(&["east"], &[]), &["east"]) };

    check(&with(imports(&[], &["west"])), &["pending: east has not accepted west"]);
    check(&with(imports(&["west"], &["west"])), &["loss: east has not accepted west"]);
    assert_eq!(
        with(imports(&[], &["west"])).gaps()[0].remedy,
        r#"run `hubctl trust accept west --context e --fingerprint "$(hubctl trust fingerprint --context w)"`"#
    );
}

#[test]
fn a_hidden_member_with_a_new_ca_is_a_loss_until_it_is_accepted() {
    let lost = ["loss: west has not accepted east"];
    check(&Observed { fingerprints: of_east("earlier"), ..west(imports(&[], &[]), &["east"]) }, &lost);

    let mut pinned = west(Imports { manual_acceptance: Some(false), ..imports(&["east"], &[]) }, &["east"]);
    pinned.imports.clusters[0].bundle.roots = vec!["earlier".to_owned()];
    check(&pinned, &lost);
    check(&Observed { fingerprints: of_east("root"), ..pinned }, &[]);
}

#[test]
fn a_revocation_that_only_another_member_has_is_named() {
    let mut observed = Observed { peers: east(imports(&[], &[])), ..west(imports(&[], &[]), &[]) };
    observed.peers[0].revoked = ["north", "south", "west"].map(str::to_owned).into();
    observed.revoked = ["south".to_owned()].into();

    let warnings = |arrival| Vec::from_iter(observed.verdict(arrival).pending.into_iter().map(|gap| gap.what));
    let unaccepted = "west has not accepted east";
    let unrevoked = "east has revoked north, but the restored west has not";
    assert_eq!(warnings(Arrival::Restored), [unrevoked], "the missing acceptance is an error");
    assert_eq!(warnings(Arrival::RestoredWithGaps), [unaccepted, unrevoked]);
    assert_eq!(warnings(Arrival::First), [unaccepted]);
}
