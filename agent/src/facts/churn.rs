//! Tests that an importer's stored state stays bounded while exports and members come and go.

use std::path::Path;

use api::hub::{Kind, Resource, operation};
use api::trust::{Export, Signed};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use identity::ClusterCa;
use mesh::model::ServiceName;
use prost::Message as _;
use serde_json::{Value, json};

use super::former::FORMER_MAX;
use super::tests::mirror;
use super::{HubMirror, RemoteFacts, import, load, save};
use crate::exports::ExportChange;
use crate::exports::signed_exports::{SignedExports, WITHDRAWALS_PER_FLOOR};
use crate::imports::tests::{Signer, policy};
use crate::imports::withdrawn::WITHDRAWN_MAX;
use crate::outdated::Outdated;

/// The exporter `west`, its resources in the hub, and what the importer `east` has accepted.
struct Pair {
    west: Signer,
    signed: SignedExports,
    hub: HubMirror,
    facts: RemoteFacts,
    /// Whether the exporter signs export floors.
    signs_floors: bool,
}

impl Pair {
    fn new(signs_floors: bool) -> Self {
        let west = Signer::new("west");
        let mut signed = SignedExports::load(Path::new("none/exports.json"), "west".parse().unwrap()).unwrap();
        signed.set_gateways(west.ca(), &[], &Default::default(), Vec::new(), 0).unwrap();
        Self { hub: mirror(1, vec![west.bundle(1)]), west, signed, facts: RemoteFacts::default(), signs_floors }
    }

    fn change(&mut self, changes: Vec<ExportChange>) {
        let ca: &ClusterCa = self.west.ca();
        self.signed.apply_changes(ca, changes, 0).unwrap();
        if self.signs_floors {
            self.signed.raise_floor_if_due(ca, Some(&self.hub), 0).unwrap();
        }

        let mut message = api::hub::WatchResponse { revision: self.hub.revision + 1, ..Default::default() };
        for operation in self.signed.hub_operations(&self.hub, &Outdated::All) {
            match operation.operation.unwrap() {
                operation::Operation::Put(put) => {
                    message.put.push(Resource { key: put.key, revision: 1, value: put.value })
                }
                operation::Operation::Delete(key) => message.deleted.push(key),
            }
        }
        self.hub.handle_message(message);
        self.facts = import(&self.facts, &policy(), &self.hub, 0);
        assert_eq!(self.facts.refused, []);
    }

    /// Creates and deletes exports, 500 at a time.
    fn churn(&mut self, count: usize) {
        for first in (0..count).step_by(500) {
            let names = Vec::from_iter((first..first + 500).map(|number| format!("preview-{number}")));
            self.change(names.iter().map(|name| publish(name, "1")).collect());
            self.change(names.iter().map(|name| ExportChange::Withdraw(service(name))).collect());
        }
    }

    fn at_hub(&self, name: &str) -> Resource {
        self.hub.get(Kind::Export, self.signed.cluster(), &service(name).to_string()).unwrap().clone()
    }

    /// Whether `east` imports the export `resource` if the hub shows it in addition to its real content.
    fn imports(&self, facts: &RemoteFacts, resource: &Resource) -> bool {
        let hub = mirror(
            self.hub.revision,
            self.hub.resources.values().map(AsRef::as_ref).chain([resource]).cloned().collect(),
        );
        let facts = import(facts, &policy(), &hub, 0);
        let name = &resource.key.as_ref().unwrap().name;
        facts.accepted.members[self.signed.cluster()].offered_to(&policy().own).any(|it| it.0.to_string() == *name)
    }

    fn remembered(&self) -> usize {
        self.facts.accepted.members[self.signed.cluster()].exports.values().filter(|it| !it.present).count()
    }
}

fn service(name: &str) -> ServiceName {
    format!("default/{name}").parse().unwrap()
}

fn publish(name: &str, version: &str) -> ExportChange {
    let labels = [("version".to_owned(), version.to_owned())].into();
    let export =
        Export { cluster: "west".into(), namespace: "default".into(), name: name.into(), labels, ..Export::default() };
    ExportChange::Publish { export, only_counts: false }
}

/// Saves and loads the facts, as a restart does. Returns the loaded facts and the size of their files in bytes.
fn restart(facts: &RemoteFacts) -> (RemoteFacts, u64) {
    let directory = tempfile::tempdir().unwrap();
    std::fs::create_dir(directory.path().join("state")).unwrap();
    save(directory.path(), None, facts).unwrap();
    let bytes = super::stored::main_paths(directory.path())
        .iter()
        .flat_map(|path| path.metadata())
        .map(|file| file.len())
        .sum();
    (load(directory.path()).unwrap(), bytes)
}

/// Creates and deletes many exports. `ISTHMUS_ROUNDS` sets their number.
#[test]
fn deleted_exports_take_no_space_and_cannot_be_replayed() {
    let count = std::env::var("ISTHMUS_ROUNDS").map_or(3000, |it| it.parse().unwrap());
    let mut pair = Pair::new(true);
    pair.change(vec![publish("lasting", "1"), publish("deleted", "1")]);
    let first_version = pair.at_hub("deleted");
    pair.change(vec![publish("deleted", "2")]);
    pair.change(vec![ExportChange::Withdraw(service("deleted"))]);

    pair.churn(count);
    let (restarted, bytes) = restart(&pair.facts);
    println!("after {count} exports: {} serials, {bytes} bytes", pair.remembered());
    assert!(pair.remembered() <= 2 * WITHDRAWALS_PER_FLOOR.max(500) && bytes < 50_000);
    assert!(!pair.imports(&restarted, &first_version));

    // Simulate an importer that has seen none of the exports: a new member, or one whose scope was widened.
    let mut unaware = restarted;
    unaware.accepted.members.values_mut().for_each(|it| std::sync::Arc::make_mut(it).exports.clear());
    assert!(pair.imports(&unaware, &pair.at_hub("lasting")), "an old export that lasts is above the floor");
}

#[test]
fn a_restored_hub_brings_back_no_forgotten_export_and_raises_no_alarm() {
    let mut pair = Pair::new(true);
    pair.change(vec![publish("deleted", "1")]);
    let backup = HubMirror { history_id: vec![2; 16], ..pair.hub.clone() };
    pair.change(vec![ExportChange::Withdraw(service("deleted"))]);
    pair.churn(500);

    let facts = import(&pair.facts, &policy(), &backup, 0);
    assert_eq!(facts.refused, []);
    assert_eq!(facts.accepted.members[pair.signed.cluster()].offered_to(&policy().own).count(), 0);
}

#[test]
fn an_instance_that_replaces_another_keeps_its_floor() {
    let mut pair = Pair::new(true);
    pair.change(vec![publish("deleted", "1")]);
    let deleted = pair.at_hub("deleted");
    pair.change(vec![ExportChange::Withdraw(service("deleted"))]);
    pair.churn(500);

    // The successor has signed its own facts while it waited for the cluster's name.
    let ca = pair.west.ca();
    let now_ms = 1_000_000;
    let mut successor = SignedExports::load(Path::new("none/exports.json"), "west".parse().unwrap()).unwrap();
    successor.set_gateways(ca, &[], &Default::default(), Vec::new(), now_ms).unwrap();
    successor.adopt_from_hub(ca, &pair.hub, &Outdated::All);
    successor.renew_all(ca, now_ms).unwrap();

    pair.signed = successor;
    pair.change(vec![publish("new", "1")]);
    assert!(!pair.imports(&pair.facts, &deleted));
}

#[test]
fn an_exporter_without_a_floor_fills_no_state_either() {
    let mut pair = Pair::new(false);
    pair.change(vec![publish("lasting", "1")]);
    pair.churn(WITHDRAWN_MAX + 500);
    pair.change(vec![publish("deleted", "1")]);
    let first_version = pair.at_hub("deleted");
    pair.change(vec![publish("deleted", "2")]);
    let last_version = pair.at_hub("deleted");
    pair.change(vec![ExportChange::Withdraw(service("deleted"))]);

    let (restarted, bytes) = restart(&pair.facts);
    println!("{} serials, {bytes} bytes", pair.remembered());
    assert!(pair.remembered() == WITHDRAWN_MAX && bytes < 200_000);
    assert!(!pair.imports(&restarted, &first_version));
    assert!(pair.imports(&restarted, &last_version), "a scope may only have hidden it");
}

/// Tests the upgrade from 0.5.0, which kept each deleted export whole, and stopped importing at the 32 MiB that a file
/// may have on Kubernetes.
#[test]
fn a_state_that_0_5_0_has_filled_shrinks_with_the_first_import() {
    let mut pair = Pair::new(false);
    let names = Vec::from_iter((0..1500).map(|number| format!("preview-{number}")));
    let large = "x".repeat(17_000);
    let exports = names.iter().zip(1..).map(|(name, serial)| {
        let value =
            Export { name: name.clone(), serial, labels: [("note".into(), large.clone())].into(), ..Export::default() };
        let signed = Signed { payload: value.encode_to_vec(), ..Signed::default() };
        (service(name).to_string(), json!({"signed": STANDARD.encode(signed.encode_to_vec()), "present": false}))
    });

    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("state/imports.json");
    std::fs::create_dir(directory.path().join("state")).unwrap();
    save(directory.path(), None, &import(&pair.facts, &policy(), &pair.hub, 0)).unwrap();
    let mut full: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    full["members"]["west"]["exports"] = exports.collect();
    std::fs::write(&file, full.to_string()).unwrap();
    assert!(file.metadata().unwrap().len() > 32 << 20);

    let upgraded = load(directory.path()).unwrap();
    pair.facts = upgraded.clone();
    pair.change(vec![publish("new", "1")]);
    save(directory.path(), Some(&upgraded), &pair.facts).unwrap();

    assert!(file.metadata().unwrap().len() < 100_000);
    assert_eq!(pair.remembered(), names.len());
    assert!(pair.imports(&load(directory.path()).unwrap(), &pair.at_hub("new")));
}

#[test]
fn members_that_come_and_go_do_not_push_out_one_that_was_there_for_longer() {
    let west = Signer::new("west");
    let mut facts = import(&RemoteFacts::default(), &policy(), &mirror(1, vec![west.bundle(1)]), 0);

    for batch in 1..=10 {
        let sites = (0..100).map(|number| Signer::new(format!("site-{batch}-{number}").leak()));
        let resources = sites.flat_map(|it| [it.bundle(1), it.gateways(2, "127.2.0.2:15443"), it.export(3)]).collect();
        facts = import(&facts, &policy(), &mirror(1, resources), batch * 1000);
        facts = import(&facts, &policy(), &mirror(1, Vec::new()), batch * 1000 + 500);
    }

    let (restarted, bytes) = restart(&facts);
    println!("after 1,000 members: {bytes} bytes");
    assert!(restarted.accepted.members.len() == FORMER_MAX && bytes < 500_000);
    let impostor = mirror(1, vec![Signer::new("west").bundle(1)]);
    assert_eq!(import(&restarted, &policy(), &impostor, 20_000).refused.len(), 1);
}
