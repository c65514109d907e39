//! Real files and certificates, with the time as an argument.

use std::time::{Duration, SystemTime};

use api::hub as pb;
use hub_client::{NODE_TTL, Root, RootDirectory};
use hub_state::{Action, Key, Operation, Role, State};
use identity::ClusterCa;
use mesh::model::{MeshId, TrustDomain};
use tempfile::TempDir;

use super::files::NodeFiles;
use super::members::MemberBundles;
use super::metrics::warnings;
use super::own::OwnIdentity;
use super::roots::{Roots, RootsRefusal};
use crate::test_state::{apply, join};

/// One directory as that of `hub init` and as the node's.
struct Fixture {
    place: TempDir,
    directory: RootDirectory,
}

impl Fixture {
    fn new() -> Self {
        let place = tempfile::tempdir().unwrap();
        ClusterCa::create(&place.path().join("ca"), &TrustDomain::of_hub(&mesh())).unwrap();
        let directory = RootDirectory::new(place.path(), &mesh());
        directory.issue_node(place.path()).unwrap();
        Self { place, directory }
    }

    fn start(&self, now: SystemTime) -> anyhow::Result<OwnIdentity> {
        OwnIdentity::load(NodeFiles::new(self.place.path(), &mesh()), now)
    }
}

fn mesh() -> MeshId {
    MeshId::new("demo").unwrap()
}

fn day(number: u64) -> SystemTime {
    SystemTime::now() + Duration::from_secs(number * 86_400)
}

fn roots(generation: u64, trusted: &[&Root], former: &[&Root]) -> Roots {
    let roots = trusted.iter().map(|root| root.der().to_vec()).collect();
    let public = pb::HubRoots { generation, roots, former_issuers: former.iter().map(|root| root.hash()).collect() };
    Roots::new(&TrustDomain::of_hub(&mesh()), public, Some(trusted[0].key_pem().to_owned())).unwrap()
}

fn is_valid(node: &OwnIdentity, now: SystemTime) -> bool {
    node.current().roots.issued(node.current().svid.chain(), now)
}

#[test]
fn a_node_needs_nobody_until_its_root_ends() {
    let fixture = Fixture::new();
    let mut node = fixture.start(day(0)).unwrap();
    let mut presented = std::collections::BTreeSet::new();
    for now in (0..3620).step_by(20).map(day) {
        assert!(is_valid(&node, now));
        assert_eq!(warnings(node.current(), None, now), [""; 0]);
        node.refresh(now).unwrap();
        presented.insert(node.current().svid.chain_pem());
    }
    assert_eq!(presented.len(), 18, "one for each 200 days, until one lasts as long as the root");
    assert!(warnings(node.current(), None, day(3630)).concat().contains("rotate-root"));
}

#[test]
fn a_node_has_a_valid_certificate_after_a_long_pause_and_after_its_clock_was_set_back() {
    let fixture = Fixture::new();
    let mut node = fixture.start(day(800)).unwrap();
    assert!(is_valid(&node, day(800)));
    node.refresh(day(400)).unwrap();
    assert!(is_valid(&node, day(400)));
}

#[test]
fn a_node_without_the_key_warns_until_it_gets_it() {
    let fixture = Fixture::new();
    std::fs::remove_file(fixture.place.path().join("tls/hub-ca.key")).unwrap();
    let mut node = fixture.start(day(340)).unwrap();
    let told = warnings(node.current(), Some(day(0) + NODE_TTL), day(340)).concat();
    for expected in ["node certificate expires in 24 d", "operator certificate expires in", "enable-renewal"] {
        assert!(told.contains(expected), "{told}");
    }
    node.set_roots(roots(1, &[&fixture.directory.issuer().unwrap()], &[]), day(340)).unwrap();
    assert_eq!(warnings(node.current(), None, day(340)), [""; 0]);
    assert!(is_valid(&fixture.start(day(900)).unwrap(), day(900)));
}

#[test]
fn a_node_renews_with_a_mounted_key_and_ignores_that_of_another_root() {
    let fixture = Fixture::new();
    let tls = fixture.place.path().join("tls");
    let other = Fixture::new().directory.issuer();
    std::fs::remove_file(tls.join("hub-ca.key")).unwrap();
    std::fs::create_dir(tls.join("root")).unwrap();
    let mount = |root: Root| std::fs::write(tls.join("root/hub-ca.key"), root.key_pem()).unwrap();

    mount(other.unwrap());
    let mut node = fixture.start(day(0)).unwrap();
    assert!(node.current().roots.key.is_none());

    mount(fixture.directory.issuer().unwrap());
    node.refresh(day(400)).unwrap();
    assert!(is_valid(&node, day(400)));
}

#[test]
fn a_rotation_outlives_restarts_and_never_goes_back() {
    let fixture = Fixture::new();
    let hub_client::Rotation { old, new } = &fixture.directory.begin_rotation().unwrap();
    let set = |next| {
        let refused = fixture.start(day(0)).unwrap().set_roots(next, day(0)).err();
        refused.map(|error| error.downcast::<RootsRefusal>().unwrap())
    };
    assert_eq!(set(roots(1, &[new, old], &[old])), Some(RootsRefusal::NotAuthorized), "not announced");
    assert_eq!(set(roots(1, &[old, new], &[])), None);
    assert_eq!(set(roots(1, &[old, new], &[])), None, "a retry");
    assert_eq!(set(roots(1, &[old], &[])), Some(RootsRefusal::Outdated(1)));
    assert_eq!(set(roots(2, &[new, old], &[])), Some(RootsRefusal::UnknownFiles));
    assert_eq!(set(roots(2, &[new, old], &[old])), None);
    assert_eq!(set(roots(9, &[old], &[])), Some(RootsRefusal::NotAuthorized));
    assert_eq!(set(roots(3, &[new], &[old])), None);
    let node = fixture.start(day(0)).unwrap();
    assert_eq!(node.current().roots.public.roots, [new.der()], "although tls/ has the old root");
    assert!(is_valid(&node, day(0)));

    std::fs::write(fixture.place.path().join("roots.json"), "{").unwrap();
    assert!(fixture.start(day(0)).is_err_and(|error| error.to_string().contains("roots.json")));
}

#[test]
fn new_files_count_on_a_node_that_missed_the_end_of_a_rotation() {
    let fixture = Fixture::new();
    let hub_client::Rotation { old, new } = &fixture.directory.begin_rotation().unwrap();
    let mut node = fixture.start(day(0)).unwrap();
    node.set_roots(roots(1, &[old, new], &[]), day(0)).unwrap();
    fixture.directory.promote_next().unwrap();
    fixture.directory.without_previous().issue_node(fixture.place.path()).unwrap();
    node.refresh(day(0)).unwrap();
    assert_eq!(node.current().roots.public.roots, [new.der()]);
    node.set_roots(roots(3, &[new], &[old]), day(0)).unwrap();
}

#[test]
fn only_bundles_that_changed_are_parsed() {
    let (mut state, mut members) = (State::default(), MemberBundles::default());
    let [east, west] = ["east", "west"].map(|name| join(&mut state, name));
    assert_eq!(members.update(&state).added.len(), 2);
    assert!(members.update(&state).is_empty());
    let parsed = members.get(&state, &east).unwrap();

    let north = join(&mut state, "north");
    let operations = vec![Operation::Delete { key: Key::Cluster(west.clone()) }];
    apply(&mut state, Action::Transact { request_id: "1".into(), role: Role::Operator, compares: vec![], operations });
    assert!(members.get(&state, &north).is_some() && members.get(&state, &west).is_none(), "also before the update");
    let changes = members.update(&state);
    let changed = changes.added.iter().chain(&changes.removed).map(|bundle| bundle.trust_domain().as_str());
    assert_eq!(Vec::from_iter(changed), ["north.demo", "west.demo"]);
    assert!(std::sync::Arc::ptr_eq(&parsed, &members.get(&state, &east).unwrap()));
}
