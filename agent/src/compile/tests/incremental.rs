//! A snapshot that was reached by changes is the one that is compiled from nothing.

mod routes;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use config::analyze::{Analyzer, Gaps};
use config::{Inventory, LocalCluster, LostObject, Outline, Pod, SharedInput};
use federation_crds::{Kind, Manifest, parse_manifests};
use mesh::model::{ObjectRef, Workload};
use proptest::prelude::*;
use proptest::{bool::weighted, collection::vec, option};
use serde_json::json;

use super::{ClusterFixture, export};
use crate::compile::{Compiler, Recompiled, Sources, WorkloadRegistration};

const SERVICES: usize = 4;
const PODS: usize = 7;

static OBJECTS: LazyLock<Vec<Manifest>> = LazyLock::new(|| {
    let parse = |text| parse_manifests(text, "objects.yaml").unwrap_or_else(|errors| panic!("{errors}"));
    include_str!("objects.yaml").split("\n---\n").flat_map(parse).collect()
});

/// No objects, and two exports of `west`.
static START: LazyLock<Sources> = LazyLock::new(|| {
    let mut fixture = ClusterFixture::new();
    fixture.import("west", vec![export("s0", 80, 1, &[]), export("remote", 80, 1, &[])]);
    Sources { content: Arc::default(), ..fixture.sources() }
});

#[derive(Debug, Clone)]
enum Change {
    /// The label `app` of a pod, and whether it has a sidecar.
    Pod(usize, Option<(u8, bool)>),
    /// The last byte of a pod's address. Pods may share one.
    PodAddress(usize, u8),
    /// A pod in a slice: the last byte of its address, and its condition. Slice `n` is of service `n % 5`, and there is no
    /// fifth service. The pod [`PODS`] is a bare address.
    Endpoint(usize, usize, Option<(u8, usize)>),
    ReverseSlices,
    /// Whether a policy for the label `app: a1` is lost.
    Lose(bool),
    Registration(usize, Option<u8>),
    /// Adds or removes one of [`OBJECTS`]. That is an edit if the cluster has another version of it.
    Object(usize),
    /// The healthy endpoints of an export of `west`; with one it is headless.
    Export(usize, Option<u32>),
    RemotePod(u32),
    Address(Option<u8>),
    Drain(u32),
    FirstListener(u16),
}

fn change() -> impl Strategy<Value = Change> {
    let endpoint = (0..8_usize, 0..=PODS, option::weighted(0.8, (1..9_u8, 0..3_usize)));
    prop_oneof![
        10 => (0..PODS, option::weighted(0.9, (0..7_u8, weighted(0.8)))).prop_map(|(pod, is)| Change::Pod(pod, is)),
        8 => (0..PODS, 1..9_u8).prop_map(|(pod, last)| Change::PodAddress(pod, last)),
        16 => endpoint.prop_map(|(slice, pod, is)| Change::Endpoint(slice, pod, is)),
        1 => Just(Change::ReverseSlices),
        1 => any::<bool>().prop_map(Change::Lose),
        2 => (0..PODS, option::of(0..7_u8)).prop_map(|(pod, app)| Change::Registration(pod, app)),
        16 => (0..OBJECTS.len()).prop_map(Change::Object),
        4 => (0..2_usize, option::weighted(0.8, 0..3_u32)).prop_map(|(index, healthy)| Change::Export(index, healthy)),
        1 => (1..9_u32).prop_map(Change::RemotePod),
        1 => option::of(1..3_u8).prop_map(Change::Address),
        1 => (0..100_u32).prop_map(Change::Drain),
        1 => (20_000..20_009_u16).prop_map(Change::FirstListener),
    ]
}

struct Cluster {
    /// Which of [`OBJECTS`] it has.
    objects: Vec<bool>,
    /// Other objects, each under a number.
    added: BTreeMap<usize, Manifest>,
    pods: BTreeMap<String, Pod>,
    slices: BTreeMap<usize, BTreeMap<usize, (u8, usize)>>,
    reversed: bool,
    has_lost: bool,
    first_listener: u16,
    sources: Sources,
    compiler: Compiler,
    analyzer: Analyzer,
}

impl Cluster {
    fn new(mut objects: Vec<bool>) -> Self {
        objects[..SERVICES].fill(true);
        let (added, pods, slices, reversed, has_lost) = Default::default();
        let compiler = Compiler::new(START.clone(), &mut super::allocate);
        Self {
            objects,
            added,
            pods,
            slices,
            reversed,
            has_lost,
            first_listener: 20_000,
            sources: START.clone(),
            analyzer: Analyzer::new(compiler.config().clone(), input_of(&compiler), Gaps::default()),
            compiler,
        }
    }

    /// Compiles some changes together, and compares with a compilation of everything.
    fn check(&mut self, changes: impl IntoIterator<Item = Change>) -> Recompiled {
        changes.into_iter().for_each(|change| self.apply(change));
        let (inventory, trust_domain) = (self.inventory(), &START.mesh.trust_domain);
        let built = config::local::build(&inventory, trust_domain);
        let inventory = Arc::new(self.sources.content.inventory.followed_by(inventory));
        self.sources.content = Arc::new(self.sources.content.followed_by(inventory, trust_domain));
        let [updated, built] = [LocalCluster::clone(&self.sources.content.local), built].map(|mut local| {
            local.problems.sort();
            local
        });
        assert_eq!(updated, built);

        let allocate = &mut |wanted: &_| super::allocate(wanted).into_keys().zip(self.first_listener..).collect();
        let recompiled = self.compiler.update(self.sources.clone(), allocate);
        let whole = Compiler::new(self.sources.clone(), allocate);
        assert_eq!(self.compiler.config().configured().to_compiled(), whole.config().configured().to_compiled());
        assert_eq!(self.compiler.snapshot(), whole.snapshot());
        assert_eq!(self.compiler.exported_configs(), whole.exported_configs());

        self.analyzer.update(input_of(&whole));
        let fresh = Analyzer::new(whole.config().clone(), input_of(&whole), Gaps::default());
        let reject = |_: &_| Err("expired".to_owned());
        let members = Arc::new(whole.members());
        self.analyzer = self.analyzer.clone().with_members(Arc::clone(&members));
        assert_eq!(self.analyzer.findings(reject), fresh.clone().with_members(members).findings(reject));
        assert_eq!(self.analyzer.graph().size(), fresh.graph().size(), "nothing remains of earlier versions");
        recompiled
    }

    fn apply(&mut self, change: Change) {
        let labels = |app: u8| BTreeMap::from([("app".to_owned(), format!("a{app}"))]);
        let (west, remote) = ("west".parse().unwrap(), "default/remote".parse().unwrap());
        match change {
            Change::Pod(pod, is) => {
                let described = is.map(|(app, meshed)| Pod { labels: labels(app).into(), meshed, ..Pod::default() });
                set(&mut self.pods, format!("{}/p{pod}", namespace(pod == PODS - 1)), described);
            }
            Change::PodAddress(pod, last) => {
                let pod = self.pods.get_mut(&format!("{}/p{pod}", namespace(pod == PODS - 1)));
                pod.into_iter().for_each(|pod| pod.addresses = vec![[10, 0, 0, last].into()]);
            }
            Change::Endpoint(slice, pod, is) => {
                set(self.slices.entry(slice).or_default(), pod, is);
                self.slices.retain(|_, endpoints| !endpoints.is_empty());
            }
            Change::Lose(is_lost) => self.has_lost = is_lost,
            Change::ReverseSlices => self.reversed ^= true,
            Change::Registration(pod, app) => {
                let (namespace, account, locality) = ("default".parse().unwrap(), "own".to_owned(), String::new());
                let registered =
                    app.map(|app| WorkloadRegistration { namespace, account, labels: labels(app), locality });
                set(&mut self.sources.registrations, format!("default/p{pod}"), registered);
            }
            Change::Object(index) => self.objects[index] ^= true,
            Change::Export(index, healthy) => {
                let member = Arc::make_mut(self.sources.accepted.members.values_mut().next().unwrap());
                let name = member.exports.keys().nth(index).unwrap().clone();
                let fact = Arc::make_mut(&mut member.exports[&name]);
                let group = api::trust::Group { service_account: "a".into(), meshed: true, ..Default::default() };
                let pod = api::trust::Pod { name: "far".into(), ..Default::default() };
                fact.present = healthy.is_some();
                fact.value.headless = healthy == Some(1);
                fact.value.groups = vec![api::trust::Group { healthy: healthy.unwrap_or(0), ..group }];
                fact.value.pods = fact.value.headless.then_some(pod).into_iter().collect();
            }
            Change::RemotePod(number) => {
                self.sources.pods.insert(
                    crate::facts::pods::key(&west, &remote, "far"),
                    mesh::model::PodNumber::new(number).unwrap(),
                );
            }
            Change::Address(last) => {
                let addresses = last.map(|last| vec![[243, 0, 0, last].into()]);
                self.sources.addresses = self.sources.addresses.alter(|_| addresses, remote);
            }
            Change::Drain(share) => set(&mut self.sources.shares, west, Some(share)),
            Change::FirstListener(port) => self.first_listener = port,
        }
    }

    fn inventory(&self) -> Inventory {
        let mut manifests: Vec<_> = self.slices.iter().map(|(number, endpoints)| slice(*number, endpoints)).collect();
        if self.reversed {
            manifests.reverse();
        }
        manifests.extend(OBJECTS.iter().zip(&self.objects).filter(|(_, has)| **has).map(|(object, _)| object.clone()));
        manifests.extend(self.added.values().cloned());
        let mut keys = BTreeSet::new();
        manifests.retain(|it| keys.insert(it.key()));
        let object = ObjectRef { kind: "AuthorizationPolicy".into(), namespace: "default".into(), name: "lost".into() };
        let outline = Outline::of(Kind::AuthorizationPolicy, &json!({"selector": {"matchLabels": {"app": "a1"}}}));
        let lost =
            self.has_lost.then(|| LostObject { object: Some(object), error: String::new(), outline: Some(outline) });
        Inventory {
            manifests,
            pods: self.pods.clone().into(),
            lost: lost.into_iter().collect(),
            ..Inventory::default()
        }
    }
}

fn input_of(compiler: &Compiler) -> SharedInput {
    let Sources { content, mesh, .. } = &compiler.sources;
    SharedInput {
        manifests: content.inventory.manifests.clone(),
        local: Arc::clone(&content.local),
        mesh: mesh.clone(),
        imported: compiler.imported(),
    }
}

fn slice(number: usize, endpoints: &BTreeMap<usize, (u8, usize)>) -> Manifest {
    let endpoints = endpoints.iter().map(|(pod, (address, condition))| {
        let conditions = json!({"ready": *condition == 0, "serving": *condition != 1, "terminating": *condition == 2});
        let target = (*pod < PODS).then(|| json!({"kind": "Pod", "name": format!("p{pod}")}));
        json!({"addresses": [format!("10.0.0.{address}")], "conditions": conditions, "targetRef": target})
    });
    let labels = json!({"kubernetes.io/service-name": format!("s{}", number % 5),
        "endpointslice.kubernetes.io/managed-by": if number == 1 { "endpointslice-controller.k8s.io" } else { "user" }});
    let slice = json!({
        "metadata": {"name": format!("slice-{number}"), "namespace": namespace(number == 3), "labels": labels},
        "addressType": "IPv4",
        "ports": [{"name": if number == 7 { "admin" } else { "http" }, "port": 8080 + number / 5}],
        "endpoints": endpoints.collect::<Vec<_>>(),
    });
    Manifest::EndpointSlice(serde_json::from_value(slice).unwrap())
}

fn namespace(is_other: bool) -> &'static str {
    if is_other { "other" } else { "default" }
}

fn set<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: Option<V>) {
    map.remove(&key);
    map.extend(value.map(|value| (key, value)));
}

#[test]
fn the_life_of_a_pod_compiles_only_the_pod_and_its_service() {
    let mut cluster = Cluster::new(vec![true; OBJECTS.len()]);
    let start = [Change::Pod(1, Some((0, true))), Change::Endpoint(0, 1, Some((1, 0))), Change::Export(0, Some(2))];
    cluster.check(start);
    let life = [
        (Change::Pod(2, Some((0, true))), 0, 1),
        (Change::PodAddress(2, 2), 0, 0),
        (Change::Endpoint(0, 2, Some((2, 1))), 1, 1),
        (Change::Endpoint(0, 2, Some((2, 0))), 1, 0),
        (Change::Endpoint(0, 2, Some((2, 2))), 1, 0),
        (Change::Endpoint(0, 2, None), 1, 1),
        (Change::Pod(2, None), 0, 1),
        // The same in another cluster.
        (Change::Export(0, Some(3)), 1, 0),
    ];
    for (change, services, workloads) in life {
        assert_eq!(cluster.check([change.clone()]), Recompiled { services, workloads }, "{change:?}");
    }
}

#[test]
fn a_meshed_pod_of_no_service_is_known_by_its_address() {
    let mut cluster = Cluster::new(vec![false; OBJECTS.len()]);
    let identity = |cluster: &Cluster| {
        let resource = cluster.compiler.snapshot().get(discovery::Kind::Address, "10.0.0.5")?;
        Some(<api::discovery::Address as prost::Message>::decode(&resource.bytes[..]).unwrap().identity)
    };
    cluster.check([Change::Pod(1, Some((0, true))), Change::PodAddress(1, 5)]);
    assert_eq!(identity(&cluster).as_deref(), Some("spiffe://east.demo/ns/default/sa/default"));
    // A slice of the namespace `other` lists the address.
    cluster.check([Change::Endpoint(3, PODS, Some((5, 0)))]);
    assert_eq!(identity(&cluster).as_deref(), Some("spiffe://east.demo/ns/default/sa/default"));
    cluster.check([Change::Endpoint(3, PODS, None), Change::Pod(1, None)]);
    assert_eq!(identity(&cluster), None);
}

#[test]
fn a_lost_policy_closes_and_holds_only_the_pods_that_it_selects() {
    let mut cluster = Cluster::new(vec![false; OBJECTS.len()]);
    cluster.check([Change::Lose(true), Change::Pod(1, Some((1, true)))]);
    for change in [Change::Pod(2, Some((1, true))), Change::Pod(3, Some((0, true)))] {
        cluster.check([change]);
    }
    let snapshot = cluster.compiler.snapshot();
    for (pod, is_selected) in [("default/p1", true), ("default/p2", true), ("default/p3", false)] {
        let bytes = &snapshot.get(discovery::Kind::Workload, pod).unwrap().bytes[..];
        let workload =
            Workload::try_from(&<api::discovery::Workload as prost::Message>::decode(bytes).unwrap()).unwrap();
        let is_closed = !workload.config.inbound.authorization.is_empty();
        assert_eq!((is_closed, snapshot.is_held(discovery::Kind::Workload, pod)), (is_selected, is_selected), "{pod}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, max_shrink_iters: 500, ..ProptestConfig::default() })]

    #[test]
    fn incremental_equals_full(
        objects in vec(weighted(0.6), OBJECTS.len()),
        start in vec(change(), 0..40),
        batches in vec(vec(change(), 1..3), 1..30),
    ) {
        let mut cluster = Cluster::new(objects);
        cluster.check(start);
        for changes in batches {
            cluster.check(changes);
        }
    }
}
