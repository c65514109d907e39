//! What counts as an acknowledgement.

mod kubernetes;

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use api::hub::{Kind, Resource, operation};
use discovery::server::{ClientState, Snapshot, SyncProgress};
use hub_client::ca_rotation::Blocker;
use identity::ClusterCa;
use mesh::model::ClusterName;

use super::acknowledgements::{Received, operations};
use super::own_facts::OwnFacts;
use super::proxies::{Proxies, Rotating};
use crate::facts::tests::{mirror, resource};
use crate::facts::{RemoteFacts, import};
use crate::imports::tests::policy;

fn name(cluster: &str) -> ClusterName {
    cluster.parse().unwrap()
}

fn new_ca(cluster: &str) -> ClusterCa {
    ClusterCa::generate(&format!("{cluster}.demo").parse().unwrap(), SystemTime::now()).unwrap()
}

fn snapshot(revision: u64, bundle_serial: u64) -> Snapshot {
    let mut snapshot = Snapshot { revision, ..Snapshot::default() };
    let mesh = api::discovery::Mesh { bundle_serial, ..Default::default() };
    snapshot.insert(discovery::Kind::Mesh, discovery::types::MESH_NAME.to_owned(), &mesh);
    snapshot
}

fn acknowledgement(ca: &ClusterCa, to: &str, serial: u64) -> Resource {
    let rotating = Rotating::from([(name(to), serial)]);
    let own = OwnFacts { mirror: &mirror(1, Vec::new()), cluster: &name("west") };
    let sent = operations(own, ca, &rotating, &rotating, SystemTime::now()).unwrap().remove(0);
    let Some(operation::Operation::Put(put)) = sent.operation else { panic!("no put") };
    Resource { key: put.key, revision: 1, value: put.value }
}

#[test]
fn the_hub_can_neither_forge_nor_replay_nor_redirect_an_acknowledgement() {
    let west = new_ca("west");
    let bundle = hub_client::sign_bundle(&west, &name("west"), 1, vec![west.root_der().to_vec()]).unwrap();
    let missing = |acknowledgement| {
        let hub = mirror(1, vec![resource(Kind::Bundle, "west", "", &bundle), acknowledgement]);
        let facts = import(&RemoteFacts::default(), &policy(), &hub, 0);
        assert!(facts.accepted.members[&name("west")].exports.is_empty(), "it is no service");
        Received::default().missing(
            OwnFacts { mirror: &hub, cluster: &name("east") },
            7,
            &facts.accepted,
            &facts.hub_facts,
        )
    };
    let real = acknowledgement(&west, "east", 7);
    let redirected = Resource { key: real.key.clone(), ..acknowledgement(&west, "north", 7) };
    assert_eq!(missing(real), []);
    for wrong in [acknowledgement(&new_ca("west"), "east", 7), acknowledgement(&west, "east", 6), redirected] {
        assert_eq!(missing(wrong), [Blocker::Cluster(name("west"))]);
    }
}

#[test]
fn a_proxy_is_waited_for_until_it_has_the_bundle_and_a_new_certificate() {
    let (old, new, start) = (new_ca("east"), new_ca("east"), Instant::now());
    let proxy = |ca: &ClusterCa, acked_revision| ClientState {
        node: "sidecar~default/web".to_owned(),
        identity: String::new(),
        certificate: Arc::from(crate::trust::own_svid::issue(ca, Duration::from_secs(60)).unwrap().chain()[0].as_ref()),
        level: 1,
        software: discovery::server::Software { role: discovery::Role::Sidecar, version: String::new() },
        progress: [(discovery::Kind::Mesh, SyncProgress { acked_revision, ..SyncProgress::default() })].into(),
    };
    let mut proxies = Proxies::new(name("east"), start);
    for (what, second, served, clients, lagging) in [
        ("the agent has just started", 1, 7, vec![], None),
        ("the bundle is not compiled", 10, 6, vec![], None),
        ("not acknowledged", 11, 7, vec![proxy(&new, 4)], Some(1)),
        ("an old certificate", 12, 7, vec![proxy(&old, 5)], Some(1)),
        ("it reconnects", 13, 7, vec![], Some(1)),
        ("it is gone", 30, 7, vec![], Some(0)),
        ("it has both", 31, 7, vec![proxy(&new, 5)], Some(0)),
    ] {
        let now = start + Duration::from_secs(second);
        proxies.handle_clients(clients, new.root_der(), now);
        let report = proxies.report(&[(name("east"), 7)].into(), &snapshot(5, served), now);
        assert_eq!(report.get(&name("east")).map(|it| it.lagging.len()), lagging, "{what}");
    }
}
