use api::hub::WatchResponse;
use mesh::model::TrustDomain;

use super::*;
use crate::state::updates::UPDATES_MAX;

fn export(name: &str) -> ExportChange {
    let export = Export { cluster: "east".into(), namespace: "default".into(), name: name.into(), ..Export::default() };
    ExportChange::Publish { export, only_counts: false }
}

fn serials(signed: &SignedExports) -> Vec<u64> {
    signed.exports().iter().map(|(_, export)| export.serial).collect()
}

/// The hub's content after the operations.
fn mirror_of(operations: Vec<Operation>) -> HubMirror {
    let mut message = WatchResponse { revision: 5, snapshot: true, ..WatchResponse::default() };
    for operation in operations {
        if let Some(operation::Operation::Put(put)) = operation.operation {
            message.put.push(Resource { key: put.key, revision: 5, value: put.value });
        }
    }
    let mut mirror = HubMirror::default();
    mirror.handle_message(message);
    mirror
}

#[test]
fn serials_grow_over_restarts_and_after_lost_state() {
    let directory = tempfile::tempdir().expect("directory");
    let trust_domain = TrustDomain::new("east.demo").expect("valid");
    let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain).expect("a CA");
    let path = directory.path().join("exports.json");
    let east = ClusterName::new("east").expect("valid");
    let mut signed_exports = SignedExports::load(&path, east.clone()).expect("no state yet");
    signed_exports.apply_changes(&ca, vec![export("a"), export("b")], 0).expect("signed");
    signed_exports.set_gateways(&ca, &[], &Connectivity::default(), Vec::new(), 0).expect("signed");
    let signed_exports = signed_exports.save_or_reload().expect("saved");
    assert_eq!(serials(&signed_exports), [1, 2]);

    let mut restarted = SignedExports::load(&path, east.clone()).expect("the same state");
    assert_eq!(restarted, signed_exports);
    restarted
        .apply_changes(&ca, vec![ExportChange::Withdraw("default/a".parse().expect("valid")), export("b")], 0)
        .expect("signed");
    assert_eq!(serials(&restarted), [4]);

    let hub = mirror_of(restarted.hub_operations(&HubMirror::default(), &Outdated::All));
    assert!(restarted.hub_operations(&hub, &Outdated::All).is_empty(), "the hub is in sync");
    let mut lost = SignedExports::load(&directory.path().join("other.json"), east).expect("no state yet");
    lost.adopt_from_hub(&ca, &hub, &Outdated::All);
    assert_eq!(lost.exports(), restarted.exports());
    lost.apply_changes(&ca, vec![export("b")], 0).expect("signed");
    assert_eq!(serials(&lost), [5]);
}

#[test]
fn a_restored_hub_gets_what_changed_since_its_backup() {
    let directory = tempfile::tempdir().expect("directory");
    let ca = ClusterCa::create(&directory.path().join("ca"), &"east.demo".parse().expect("valid")).expect("a CA");
    let mut signed =
        SignedExports::load(&directory.path().join("x.json"), "east".parse().expect("valid")).expect("empty");
    signed.apply_changes(&ca, vec![export("changed"), export("same"), export("gone")], 0).expect("signed");
    let backup = mirror_of(signed.hub_operations(&HubMirror::default(), &Outdated::All));
    let gone = ExportChange::Withdraw("default/gone".parse().expect("valid"));
    signed.apply_changes(&ca, vec![export("changed"), export("new"), gone], 0).expect("signed");
    let before = signed.clone();
    signed.adopt_from_hub(&ca, &backup, &Outdated::All);
    assert_eq!(signed, before, "nothing of the backup is adopted");
    let sent = signed.hub_operations(&backup, &Outdated::All).into_iter().map(|it| match it.operation.expect("one") {
        operation::Operation::Put(put) => format!("put {}", put.key.expect("a key").name),
        operation::Operation::Delete(key) => format!("delete {}", key.name),
    });
    assert_eq!(sent.collect::<Vec<_>>(), ["put default/changed", "put default/new", "delete default/gone"]);
}

#[test]
fn the_hub_cannot_raise_the_counter() {
    let directory = tempfile::tempdir().expect("directory");
    let trust_domain = TrustDomain::new("east.demo").expect("valid");
    let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain).expect("a CA");
    let other = ClusterCa::create(&directory.path().join("other"), &trust_domain).expect("a CA");
    let east = ClusterName::new("east").expect("valid");
    let mut forger = SignedExports::load(&directory.path().join("x.json"), east.clone()).expect("empty");
    forger.serial = u64::MAX - 1;
    forger.apply_changes(&other, vec![export("a")], 0).expect("signed");
    let mut signed_exports = SignedExports::load(&directory.path().join("y.json"), east).expect("empty");
    let hub = mirror_of(forger.hub_operations(&HubMirror::default(), &Outdated::All));
    signed_exports.adopt_from_hub(&ca, &hub, &Outdated::All);
    assert_eq!(signed_exports.serial, 0);
    assert_eq!(signed_exports.hub_operations(&hub, &Outdated::All).len(), 1, "the forged export is removed");
}

#[test]
fn a_cluster_with_only_its_ca_signs_above_what_the_hub_has_forgotten() {
    let directory = tempfile::tempdir().expect("directory");
    let ca = ClusterCa::create(&directory.path().join("ca"), &"east.demo".parse().expect("valid")).expect("a CA");
    let last_serial = |changes: usize, now_ms| {
        let path = directory.path().join("lost.json");
        let mut signed = SignedExports::load(&path, "east".parse().expect("valid")).expect("empty");
        signed.apply_changes(&ca, vec![export("a"); changes], now_ms).expect("signed");
        serials(&signed)[0]
    };
    assert!(last_serial(1, 61_000) > last_serial(50, 1_000));
}

#[test]
fn a_new_version_of_an_export_is_stored_without_the_others() {
    let directory = tempfile::tempdir().unwrap();
    let ca = ClusterCa::create(&directory.path().join("ca"), &"east.demo".parse().unwrap()).unwrap();
    let path = directory.path().join("exports.json");
    let load = || SignedExports::load(&path, "east".parse().unwrap()).unwrap();
    // Returns whether the main file was written.
    let change = |changes: Vec<ExportChange>| {
        let before = std::fs::read(&path).ok();
        let mut signed = load();
        let follower = signed.clone();
        signed.apply_changes(&ca, changes, 0).unwrap();
        let saved = signed.save_or_reload().unwrap();
        assert_eq!(load(), saved);

        let is_rewritten = std::fs::read(&path).ok() != before;
        assert!(is_rewritten || follower.with_stored_updates().unwrap() == saved);
        is_rewritten
    };
    let numbered = |count: usize| Vec::from_iter((0..count).map(|number| export(&format!("s{number}"))));

    assert!(change(numbered(100)));
    assert!(!change(numbered(1)));
    assert!(!change(numbered(UPDATES_MAX)));
    assert!(change(vec![export("s99")]), "there are too many updates");
    assert!(!change(numbered(2)));
    assert!(!change(vec![export("new"), export("brief")]));

    let withdraw = |name: &str| ExportChange::Withdraw(format!("default/{name}").parse().unwrap());
    assert!(!change(vec![withdraw("s0"), withdraw("s50"), withdraw("brief")]));
    assert!(!change(vec![export("s50")]));
    assert!(change(Vec::from_iter(
        (2..2 + UPDATES_MAX).map(|number| withdraw(&format!("s{number}"))).chain([withdraw("new")])
    )));
    let has = |name: &str| load().exports().get(&format!("default/{name}").parse().unwrap()).is_some();
    assert_eq!(["s0", "new", "brief", "s50"].map(has), [false, false, false, true], "no update brings an export back");

    let ExportChange::Publish { mut export, .. } = export("s1") else { unreachable!() };
    let publish = |export: &Export| vec![ExportChange::Publish { export: export.clone(), only_counts: false }];
    export.groups.push(Default::default());
    assert!(!change(publish(&export)));
    export.global_positions.insert("s1-0".to_owned(), 7);
    assert!(change(publish(&export)), "it has a new address");
    export.to_clusters.push("west".to_owned());
    assert!(change(publish(&export)), "it removes access");

    assert!(!change(vec![withdraw("s99")]));
    assert!(!change(publish(&Export { name: "s99".into(), global_positions: Default::default(), ..export })));
}

#[test]
fn an_agent_that_reads_only_the_main_file_gets_the_rest_from_the_hub() {
    let directory = tempfile::tempdir().unwrap();
    let ca = ClusterCa::create(&directory.path().join("ca"), &"east.demo".parse().unwrap()).unwrap();
    let path = directory.path().join("exports.json");
    let load = || SignedExports::load(&path, "east".parse().unwrap()).unwrap();
    let mut signed = load();
    signed.set_gateways(&ca, &[], &Connectivity::default(), Vec::new(), 0).unwrap();
    signed = signed.save_or_reload().unwrap();
    signed.apply_changes(&ca, vec![export("new")], 0).unwrap();
    signed = signed.save_or_reload().unwrap();

    std::fs::remove_file(SignedExports::updates_path(&path)).unwrap();
    let mut downgraded = load();
    assert_eq!(downgraded.exports().len(), 0);

    let hub = mirror_of(signed.hub_operations(&HubMirror::default(), &Outdated::All));
    downgraded.adopt_from_hub(&ca, &hub, &Outdated::All);
    assert_eq!(downgraded, signed);
}

#[test]
fn the_main_file_catches_up_with_every_change_but_new_counts() {
    let directory = tempfile::tempdir().unwrap();
    let ca = ClusterCa::create(&directory.path().join("ca"), &"east.demo".parse().unwrap()).unwrap();
    let path = directory.path().join("exports.json");
    let mut signed = SignedExports::load(&path, "east".parse().unwrap()).unwrap();
    signed.set_gateways(&ca, &[], &Connectivity::default(), Vec::new(), 0).unwrap();
    signed = signed.save_or_reload().unwrap();

    let mut catch_up = CatchUp::default();
    let mut change = |changes, now| {
        let before = signed.clone();
        signed.apply_changes(&ca, changes, 0).unwrap();
        catch_up.follow(&before, &mut signed, now);
        if signed != before {
            signed = signed.clone().save_or_reload().unwrap();
        }
        catch_up.due()
    };
    let is_in_main_file = || std::fs::read_to_string(&path).unwrap().contains("default/web");
    let start = std::time::Instant::now();

    let due = change(vec![export("web")], start).expect("a new export");
    assert!(change(Vec::new(), start) == Some(due) && !is_in_main_file());
    assert!(change(Vec::new(), due).is_none() && is_in_main_file());

    assert_eq!(change(vec![export("web")], due), None, "only its serial differs");

    let due = change(vec![ExportChange::Withdraw("default/web".parse().unwrap())], due).expect("a withdrawal");
    assert!(change(Vec::new(), due).is_none() && !is_in_main_file());
}
