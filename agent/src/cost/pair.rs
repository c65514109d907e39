//! Two agents and their hub. The steps are those of the tasks, in one thread.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::hub::{Address, Kind, Resource, WatchResponse, operation};
use identity::ClusterCa;
use parking_lot::Mutex;

use super::agent::Agent;
use super::kubernetes::Writers;
use super::manifests::{export, service};
use super::measure::{Cost, StateFile, allocating};
use crate::exports::hub_usage::HubUsage;
use crate::exports::planner::{Planner, Round};
use crate::exports::signed_exports::SignedExports;
use crate::facts::tests::resource;
use crate::facts::{self, HubMirror};
use crate::kubernetes::status::InForce;
use crate::publish::in_force;
use crate::source::{Content, Files, Record, Scan};

/// The services of each file, and of each namespace.
const GROUP: usize = 50;
/// The time from which serials start, so that they have the same length in every mesh.
const NOW_MS: u64 = 1_800_000_000_000;

/// `west` exports the services of a directory, and `east` imports them.
pub(super) struct Pair {
    west: Agent,
    east: Agent,
    writers: Writers,
    directory: BTreeMap<String, Arc<Vec<u8>>>,
    files: Files,
    record: Record,
    /// The time of the record, at which no delay ends.
    began: Instant,
    content: Arc<Content>,
    analyzer: Arc<Mutex<Option<config::analyze::Analyzer>>>,
    ca: Arc<ClusterCa>,
    planner: Planner,
    usage: HubUsage,
    signed: SignedExports,
    hub: HubMirror,
    now: tokio::time::Instant,
    root: tempfile::TempDir,
}

impl Pair {
    pub(super) fn new(exports: usize) -> Self {
        let root = tempfile::tempdir().unwrap();
        let west = Agent::new("west", root.path());
        let east = Agent::new("east", root.path());
        let ca = ClusterCa::create(&root.path().join("ca"), &west.mesh.trust_domain).unwrap();
        let bundle = hub_client::sign_bundle(&ca, &west.mesh.cluster, 1, vec![ca.root_der().to_vec()]).unwrap();
        let signed = SignedExports::load(&west.data_dir.join("state/exports.json"), west.mesh.cluster.clone()).unwrap();
        let namespaces = Vec::from_iter((0..exports / GROUP).map(|group| format!("team-{group}")));

        // The record has no Secret, because only an agent that reads a directory has one.
        std::fs::create_dir(root.path().join("record")).unwrap();
        let mut pair = Self {
            writers: Writers::start(signed.clone(), east.mesh.cluster.clone(), namespaces),
            directory: BTreeMap::new(),
            files: Files::default(),
            record: Record::new(root.path().join("record/manifests.json"), &Files::default()),
            began: Instant::now(),
            content: Arc::default(),
            analyzer: Arc::default(),
            ca: Arc::new(ca),
            planner: Planner::new(west.mesh.cluster.clone(), Default::default()),
            usage: HubUsage::default(),
            signed,
            hub: facts::tests::mirror(1, vec![resource(Kind::Bundle, "west", "", &bundle)]),
            now: tokio::time::Instant::now(),
            west,
            east,
            root,
        };

        for group in 0..exports / GROUP {
            let numbers = group * GROUP + 1..=(group + 1) * GROUP;
            let text =
                String::from_iter(numbers.map(|it| service(&format!("team-{group}"), it, 2) + &export(group, it)));
            pair.directory.insert(format!("team-{group}.yaml"), Arc::new(text.into_bytes()));
        }
        pair.change(&(service("team-0", 0, 2) + &export(0, 0)));
        pair
    }

    /// Replaces one small file, and lets both agents follow.
    pub(super) fn change(&mut self, text: &str) -> Cost {
        self.directory.insert("changing.yaml".to_owned(), Arc::new(text.into()));
        let scan = Ok(self.directory.clone());
        let files_before = self.state_files();
        let secret_requests_before = self.secret_requests();
        let other_requests_before = self.writers.requests();

        let mut cost = Cost::default();
        let with_storing = allocation_counter::measure(|| self.follow(scan, &mut cost)).bytes_total;
        cost.allocated.by_deciding = with_storing - cost.allocated.by_storing;
        self.write_to_kubernetes(&mut cost);

        let written = self.state_files().into_iter().filter(|file| !files_before.contains(file));
        Cost {
            written_bytes: written.map(|it| it.size).sum(),
            secret_requests: self.secret_requests() - secret_requests_before,
            other_requests: self.writers.requests() - other_requests_before,
            ..cost
        }
    }

    fn follow(&mut self, scan: Scan, cost: &mut Cost) {
        self.files.handle_scan(scan);
        allocating(&mut cost.allocated.by_storing, || self.record.update(&self.files, self.began));
        self.content = Arc::new(self.content.updated(&self.files, &self.west.mesh.trust_domain).unwrap());
        self.west.compile(&self.content);

        // The second round sees the result of the first.
        for _ in 0..2 {
            self.export(cost);
            self.west.import(&self.hub, cost);
            self.west.compile(&self.content);
            self.east.import(&self.hub, cost);
            self.east.compile(&Arc::default());
        }
    }

    /// One round of the exporter.
    fn export(&mut self, cost: &mut Cost) {
        let round = Round {
            content: Arc::clone(&self.content),
            configs: self.west.compiler.exported_configs().clone(),
            ca: Arc::clone(&self.ca),
            mirror: Some(Arc::new(self.hub.clone())),
            may_publish: true,
        };
        self.now += Duration::from_secs(2);

        let mut signed = self.signed.clone();
        self.planner.begin(&round, &signed);
        self.planner.sign(&round, &mut signed, None, self.now, NOW_MS).unwrap();
        if signed != self.signed {
            allocating(&mut cost.allocated.by_storing, || self.signed = signed.save_or_reload().unwrap());
        }
        let operations = self.planner.operations(&self.signed, &self.hub);
        self.usage.follow(&self.west.mesh.cluster, &self.hub);
        self.planner.finish();

        cost.hub_operations += operations.len();
        self.commit(operations.into_iter().filter_map(|it| it.operation));
    }

    /// Does what the hub does. An address stays when its export goes.
    fn commit(&mut self, operations: impl Iterator<Item = operation::Operation>) {
        let mut message = WatchResponse { revision: self.hub.revision + 1, ..WatchResponse::default() };
        for operation in operations {
            match operation {
                operation::Operation::Delete(key) => message.deleted.push(key),
                operation::Operation::Put(put) => {
                    let name = &put.key.as_ref().unwrap().name;
                    let number: u32 = name.rsplit('-').next().unwrap().parse().unwrap();
                    let address =
                        Address { ipv4: format!("243.0.{}.{}", number / 250, number % 250), ipv6: String::new() };
                    message.put.push(resource(Kind::Address, "", name, &address));
                    message.put.push(Resource { key: put.key, revision: message.revision, value: put.value });
                }
            }
        }
        self.hub.handle_message(message);
    }

    fn write_to_kubernetes(&mut self, cost: &mut Cost) {
        let in_force = InForce { analyzer: Arc::clone(&self.analyzer), ..in_force(&self.west.compiler) };
        allocating(&mut cost.allocated.by_analysis, || drop(in_force.analyzed().unwrap().findings(|_| Ok(()))));

        self.writers.in_force.send_replace(Some(Arc::new(in_force)));
        self.writers.local.send_replace(Arc::clone(&self.content.local));
        self.writers.signed_exports.send_replace(Arc::new(self.signed.clone()));
        self.writers.imported_snapshot.send_replace(Some(Arc::new(self.east.compiler.snapshot().clone())));
        self.writers.imported_facts.send_replace(self.east.facts());
        allocating(&mut cost.allocated.by_writers, || self.writers.settle());
    }

    fn secret_requests(&self) -> usize {
        self.west.secrets.requests() + self.east.secrets.requests()
    }

    fn state_files(&self) -> Vec<StateFile> {
        let directories = ["west/state", "east/state", "record"].into_iter();
        directories.flat_map(|it| StateFile::all_in(&self.root.path().join(it))).collect()
    }

    /// Checks that `east` uses, has stored and has written to Kubernetes exactly what `west` has signed.
    pub(super) fn assert_in_sync(&mut self) {
        for facts in [self.east.facts(), Arc::new(facts::load(&self.east.data_dir).unwrap())] {
            let offered = facts.accepted.members.values().flat_map(|it| it.offered_to(&self.east.mesh.cluster));
            assert!(offered.eq(self.signed.exports().iter()));
        }
        assert_eq!(self.writers.imports(), self.signed.exports().iter().count());
    }
}
