//! Tests that a change costs two agents the same among 1,000 exported services as among 100.
//!
//! The steps are those of the tasks, in one thread. Allocations stand for computations: whatever visits all objects to
//! clone, decode or collect them allocates.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::hub::{Address, Kind, Resource, WatchResponse, operation};
use identity::ClusterCa;
use mesh::model::MeshInfo;

use crate::compile::{Compiler, Sources};
use crate::exports::planner::{Planner, Round};
use crate::exports::signed_exports::SignedExports;
use crate::facts::tests::resource;
use crate::facts::versions::Versions;
use crate::facts::{self, HubMirror};
use crate::imports::AcceptancePolicy;
use crate::imports::tests::policy;
use crate::source::{Content, Files, Record, Scan};

/// The services of each file, and of each namespace.
const GROUP: usize = 50;

/// What a change has cost both agents.
#[derive(Debug, Default)]
struct Cost {
    allocated_bytes: u64,
    hub_operations: usize,
    written_bytes: u64,
}

/// The part of an agent that imports and compiles.
struct Agent {
    mesh: MeshInfo,
    policy: AcceptancePolicy,
    data_dir: PathBuf,
    versions: Versions,
    compiler: Compiler,
}

impl Agent {
    fn new(cluster: &str, root: &Path) -> Self {
        let mesh = MeshInfo {
            mesh_id: "demo".parse().unwrap(),
            cluster: cluster.parse().unwrap(),
            trust_domain: format!("{cluster}.demo").parse().unwrap(),
            roots: Vec::new(),
            bundle_serial: 1,
            evacuation: None,
            host_names: Default::default(),
            holder_epoch: mesh::model::HolderEpoch::Untracked,
        };
        let data_dir = root.join(cluster);
        std::fs::create_dir_all(data_dir.join("state")).unwrap();

        Self {
            policy: AcceptancePolicy { own: mesh.cluster.clone(), ..policy() },
            data_dir,
            versions: Versions::new(Arc::default(), Instant::now()),
            compiler: Compiler::new(Sources::new(mesh.clone(), Arc::default()), &mut |_| BTreeMap::new()),
            mesh,
        }
    }

    fn import(&mut self, hub: &HubMirror) {
        self.versions.handle_import(facts::import(&self.versions.newest(), &self.policy, hub, 0));
        if self.versions.write_delay().is_zero() {
            let stored = self.versions.stored();
            let newest = self.versions.newest();
            allocation_counter::opt_out(|| facts::save(&self.data_dir, Some(&stored), &newest).unwrap());
            self.versions.handle_save(newest, Instant::now());
        }
    }

    fn compile(&mut self, content: &Arc<Content>) {
        let facts = self.versions.in_effect(Instant::now());
        let sources = Sources {
            accepted: facts.accepted.clone(),
            addresses: facts.hub_facts.addresses.clone(),
            ..Sources::new(self.mesh.clone(), Arc::clone(content))
        };
        self.compiler.update(sources, &mut |_| BTreeMap::new());
        // Each snapshot is published as a copy.
        drop(self.compiler.snapshot().clone());
    }
}

/// `west` exports the services of a directory, and `east` imports them.
struct Pair {
    root: tempfile::TempDir,
    west: Agent,
    east: Agent,
    directory: BTreeMap<String, Arc<Vec<u8>>>,
    files: Files,
    record: Record,
    content: Arc<Content>,
    ca: Arc<ClusterCa>,
    planner: Planner,
    signed: SignedExports,
    hub: HubMirror,
    now: tokio::time::Instant,
}

impl Pair {
    fn new(exports: usize) -> Self {
        let root = tempfile::tempdir().unwrap();
        let west = Agent::new("west", root.path());
        let ca = ClusterCa::create(&root.path().join("ca"), &west.mesh.trust_domain).unwrap();
        let bundle = hub_client::sign_bundle(&ca, &west.mesh.cluster, 1, vec![ca.root_der().to_vec()]).unwrap();
        let state = west.data_dir.join("state");

        let mut pair = Self {
            east: Agent::new("east", root.path()),
            directory: BTreeMap::new(),
            files: Files::default(),
            record: Record::new(state.join("manifests.json"), &Files::default()),
            content: Arc::default(),
            ca: Arc::new(ca),
            planner: Planner::new(west.mesh.cluster.clone(), Default::default()),
            signed: SignedExports::load(&state.join("exports.json"), west.mesh.cluster.clone()).unwrap(),
            hub: facts::tests::mirror(1, vec![resource(Kind::Bundle, "west", "", &bundle)]),
            now: tokio::time::Instant::now(),
            west,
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
    fn change(&mut self, text: &str) -> Cost {
        self.directory.insert("changing.yaml".to_owned(), Arc::new(text.into()));
        let scan = Ok(self.directory.clone());
        let before = self.state_files();

        let mut cost = Cost::default();
        let allocations = allocation_counter::measure(|| {
            self.read(scan);
            // The second round sees the result of the first.
            for _ in 0..2 {
                cost.hub_operations += self.export();
                self.west.import(&self.hub);
                self.west.compile(&self.content);
                self.east.import(&self.hub);
                self.east.compile(&Arc::default());
            }
        });

        let written = self.state_files().into_iter().filter(|file| !before.contains(file));
        Cost { allocated_bytes: allocations.bytes_total, written_bytes: written.map(|it| it.size).sum(), ..cost }
    }

    fn read(&mut self, scan: Scan) {
        self.files.handle_scan(scan);
        allocation_counter::opt_out(|| self.record.update(&self.files, *FROZEN));
        self.content = Arc::new(self.content.updated(&self.files, &self.west.mesh.trust_domain).unwrap());
        self.west.compile(&self.content);
    }

    /// One round of the exporter. Returns the number of its operations.
    fn export(&mut self) -> usize {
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
        self.planner.sign(&round, &mut signed, None, self.now, 0).unwrap();
        if signed != self.signed {
            allocation_counter::opt_out(|| self.signed = signed.save_or_reload().unwrap());
        }
        let operations = self.planner.operations(&self.signed, &self.hub);
        self.planner.finish();

        let count = operations.len();
        self.commit(operations.into_iter().filter_map(|it| it.operation));
        count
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

    fn state_files(&self) -> Vec<StateFile> {
        let entries = ["west", "east"].map(|it| std::fs::read_dir(self.root.path().join(it).join("state")).unwrap());
        let file = |entry: std::fs::DirEntry| {
            let metadata = entry.metadata().unwrap();
            StateFile { path: entry.path(), inode: metadata.ino(), size: metadata.len() }
        };
        entries.into_iter().flatten().flatten().map(file).collect()
    }
}

/// The time of the record, at which no delay ends.
static FROZEN: std::sync::LazyLock<Instant> = std::sync::LazyLock::new(Instant::now);

/// A write replaces the file, and so its inode.
#[derive(PartialEq)]
struct StateFile {
    path: PathBuf,
    inode: u64,
    size: u64,
}

fn service(namespace: &str, number: usize, pods: usize) -> String {
    let host = format!("{}.{}", number / 250, number % 250 + 1);
    let endpoints = Vec::from_iter((0..pods).map(|pod| format!("{{addresses: [10.{pod}.{host}]}}"))).join(", ");
    format!(
        "---
apiVersion: v1
kind: Service
metadata: {{name: s-{number}, namespace: {namespace}}}
spec: {{clusterIP: 10.96.{host}, ports: [{{name: http, port: 80}}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: s-{number}
  namespace: {namespace}
  labels: {{kubernetes.io/service-name: s-{number}}}
  annotations: {{isthmus.dev/meshed: 'true', isthmus.dev/pod-labels: app=s-{number}}}
addressType: IPv4
ports: [{{name: http, port: 80}}]
endpoints: [{endpoints}]
"
    )
}

fn export(team: usize, number: usize) -> String {
    format!(
        "---
{{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceExport, metadata: {{name: s-{number}, namespace: team-{team}}}}}
"
    )
}

const POLICY: &str = "---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: s-0, namespace: team-0}
spec: {selector: {matchLabels: {app: s-0}}, rules: [{from: [{source: {namespaces: [team-0]}}]}]}
";

const ROUTE: &str = "---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: s-0, namespace: team-0}
spec: {hosts: [s-0], http: [{timeout: 3s, route: [{destination: {host: s-0}}]}]}
";

/// Whether a change must be stored in a form that 0.6.0 reads, which is a whole file.
#[derive(PartialEq)]
enum Stored {
    Whole,
    InPart,
}

#[test]
fn a_change_costs_the_same_among_1000_exports_as_among_100() {
    let exported = |pods| service("team-0", 0, pods) + &export(0, 0);
    let changes = [
        ("a pod comes", exported(3), 1, Stored::InPart),
        ("a pod goes", exported(2), 1, Stored::InPart),
        ("a policy comes", exported(2) + POLICY, 0, Stored::Whole),
        ("a route replaces it", exported(2) + ROUTE, 0, Stored::Whole),
        ("an export goes", service("team-0", 0, 2), 1, Stored::Whole),
        ("an export comes", exported(2), 1, Stored::Whole),
    ];
    let mut pairs = [100, 1000].map(Pair::new);

    for (name, text, hub_operations, stored) in changes {
        let [small, large] = pairs.each_mut().map(|pair| pair.change(&text));
        println!("{name}: {small:?} among 100, {large:?} among 1,000");

        assert_eq!([small.hub_operations, large.hub_operations], [hub_operations; 2], "{name}");
        // The trees of the larger cluster are one level deeper.
        assert!(large.allocated_bytes * 2 <= small.allocated_bytes * 3, "{name}");
        assert!(stored == Stored::Whole || large.written_bytes <= small.written_bytes + 16, "{name}");
    }

    for pair in &mut pairs {
        let imported = pair.east.versions.in_effect(Instant::now());
        let offered = imported.accepted.members.values().flat_map(|it| it.offered_to(&pair.east.mesh.cluster));
        assert!(offered.eq(pair.signed.exports().iter()));
    }
}
