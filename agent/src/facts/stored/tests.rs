use api::hub::{Address, Kind, Resource};
use proptest::prelude::*;

use super::*;
use crate::facts::tests::{mirror, resource};
use crate::facts::{HubMirror, import};
use crate::imports::tests::{Signer, policy};

/// An importer of more exports than a file of updates holds.
struct Store {
    directory: tempfile::TempDir,
    west: Signer,
    /// What the hub has in every version.
    constant: Vec<Resource>,
    files: StoredFiles,
    facts: Arc<RemoteFacts>,
}

impl Store {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        std::fs::create_dir(directory.path().join("state")).unwrap();
        let west = Signer::new("west");
        let constant = [vec![west.bundle(1)], west.exports(40)].concat();

        let mut store = Self { directory, west, constant, files: StoredFiles::default(), facts: Arc::default() };
        store.change(Vec::new());
        store
    }

    fn hub(&self, others: Vec<Resource>) -> HubMirror {
        mirror(1, [self.constant.clone(), others].concat())
    }

    /// Returns whether the main files have the change.
    fn change(&mut self, others: Vec<Resource>) -> bool {
        self.facts = Arc::new(import(&self.facts, &policy(), &self.hub(others), 0));
        self.files = self.files.clone().save_changes(self.directory.path(), Arc::clone(&self.facts)).unwrap();

        assert!(load(self.directory.path()).unwrap().configures_like(&self.facts));
        load_main_files(self.directory.path()).unwrap().configures_like(&self.facts)
    }

    /// Does what 0.6.0 does, which neither reads nor empties the updates.
    fn change_in_earlier_release(&self, others: Vec<Resource>) -> RemoteFacts {
        let before = load_main_files(self.directory.path()).unwrap();
        let facts = import(&before, &policy(), &self.hub(others), 0);
        save(self.directory.path(), Some(&before), &facts).unwrap();
        facts
    }
}

fn address(service: &str) -> Resource {
    resource(Kind::Address, "", service, &Address { ipv4: "243.0.0.1".into(), ipv6: String::new() })
}

#[test]
fn only_changes_of_single_services_are_updates() {
    let mut store = Store::new();
    assert!(!store.change(vec![store.west.export(1), address("default/reviews")]));
    assert!(!store.change(vec![store.west.export(2)]));
    assert!(!store.change(Vec::new()), "it is withdrawn");
    assert!(store.change(vec![store.west.gateways(3, "a:1")]), "the gateways have the revocations");

    store.constant.truncate(1);
    assert!(store.change(vec![store.west.gateways(3, "a:1")]), "there are too many updates");
}

#[test]
fn an_update_does_not_undo_what_an_earlier_release_has_stored_since() {
    let mut store = Store::new();
    store.change(vec![store.west.export(1), address("default/reviews")]);

    store.change_in_earlier_release(vec![store.west.export(1), address("default/other")]);
    let withdrawn = store.change_in_earlier_release(Vec::new());
    assert!(load(store.directory.path()).unwrap().configures_like(&withdrawn));
}

#[test]
fn an_export_that_an_earlier_release_never_saw_does_not_return() {
    let mut store = Store::new();
    store.change(vec![store.west.export(1)]);

    store.constant.pop();
    let without = store.change_in_earlier_release(Vec::new());
    assert!(load(store.directory.path()).unwrap().configures_like(&without));
}

#[test]
fn a_follower_keeps_a_withdrawal_if_the_emptied_updates_arrive_before_the_main_file() {
    let mut store = Store::new();
    store.constant.pop();
    assert!(!store.change(Vec::new()));
    let directory = store.directory.path();
    let follower = StoredFiles::default().reload(directory).unwrap();

    let earlier = std::fs::read(imports_path(directory)).unwrap();
    StoredFiles::save_whole(Some(store.files.clone()), directory, Arc::clone(&store.facts)).unwrap();
    std::fs::write(imports_path(directory), earlier).unwrap();

    for reloaded in [follower.clone().reload_updates(directory), follower.reload(directory)] {
        assert!(reloaded.unwrap().facts(directory).unwrap().configures_like(&store.facts));
    }
}

#[test]
fn an_update_does_not_count_for_a_member_with_another_ca() {
    let mut store = Store::new();
    store.change(vec![store.west.export(1)]);

    let rejoined = import(&RemoteFacts::default(), &policy(), &mirror(1, vec![Signer::new("west").bundle(1)]), 0);
    save(store.directory.path(), None, &rejoined).unwrap();
    assert!(load(store.directory.path()).unwrap().configures_like(&rejoined));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn the_files_together_have_every_change(steps in prop::collection::vec((0..4_u64, any::<[bool; 2]>()), 1..10)) {
        let mut store = Store::new();
        let versions = [1, 2, 3].map(|serial| store.west.export(serial));
        for (version, [has_address, is_due]) in steps {
            // A version that differs only in its serial may wait for the main files, so each follows a withdrawal.
            store.change(Vec::new());
            let export = versions.get(usize::try_from(version).unwrap()).cloned();
            store.change(export.into_iter().chain(has_address.then(|| address("default/reviews"))).collect());

            if is_due {
                let facts = Arc::clone(&store.facts);
                store.files = StoredFiles::save_whole(Some(store.files.clone()), store.directory.path(), facts).unwrap();
                prop_assert!(load_main_files(store.directory.path()).unwrap().configures_like(&store.facts));
            }
        }
    }
}
