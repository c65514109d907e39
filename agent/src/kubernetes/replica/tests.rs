//! Two agents on one API server, with the tasks that own state.

use std::collections::BTreeSet;
use std::time::Duration;

use identity::ClusterCa;
use tokio_util::sync::CancellationToken;

use super::*;
use crate::config::{Acceptance, GatewayConfig};
use crate::exports::reconcile::Exporter;
use crate::exports::signed_exports::SignedExports;
use crate::facts::tests::{good, mirror};
use crate::facts::{HubMirror, Importer, RemoteFacts};
use crate::imports::tests::Signer;
use crate::kubernetes::testing::ApiServer;
use crate::listeners::{PortAllocator, ServicePortKey};
use crate::metrics::Metrics;
use crate::source::Content;
use crate::state::{Replicated, replicate};

struct Agent {
    replica: AgentReplica,
    shutdown: Shutdown,
    mirror: watch::Sender<Option<Arc<HubMirror>>>,
    _state: Replicated,
    disk: tempfile::TempDir,
}

impl Agent {
    async fn start(server: &ApiServer, name: &str) -> Self {
        let (disk, shutdown) = (tempfile::tempdir().expect("a disk"), Shutdown::manual());
        let secrets = StateSecrets::restore(server.client(), disk.path()).await.expect("restored");
        let replica =
            AgentReplica::start(server.client(), name.to_owned(), None, LeaseRole::Candidate, &secrets, &shutdown);
        Self { replica, shutdown, mirror: watch::Sender::new(None), _state: replicate(disk.path(), secrets), disk }
    }

    fn import(&self) -> watch::Receiver<Arc<RemoteFacts>> {
        self.import_until(&Shutdown::manual())
    }

    fn import_until(&self, shutdown: &Shutdown) -> watch::Receiver<Arc<RemoteFacts>> {
        let (facts, imported) = watch::channel(Arc::default());
        let importer = Importer {
            trust: watch::channel(Arc::default()).1,
            own: "east".parse().expect("valid"),
            own_trust_domain: "east.demo".parse().expect("valid"),
            hub_trust_domain: "hub.demo".parse().expect("valid"),
            acceptance: Acceptance::Auto,
            data_dir: self.disk.path().to_owned(),
            mirror: self.mirror.subscribe(),
            facts,
            metrics: Metrics::default(),
            leadership: self.replica.leadership.clone(),
        };
        shutdown.spawn(importer.run(shutdown.draining()));
        imported
    }

    /// Exports a cluster in which this agent sees one gateway.
    fn export(&self, ca: &Arc<ClusterCa>, gateway: &str) -> watch::Receiver<Arc<SignedExports>> {
        let path = self.disk.path().join("state/exports.json");
        let loaded = SignedExports::load(&path, "east".parse().expect("valid")).expect("readable");
        let (signed_exports, signed) = watch::channel(Arc::new(loaded));
        let hbone = "127.0.0.1:1".parse().expect("valid");
        let gateways =
            vec![GatewayConfig { name: gateway.to_owned(), hbone, quic: "127.0.0.1:2".to_owned(), tcp: None }];
        let content = watch::Sender::new(Arc::new(Content { gateways, ..Content::default() }));
        let exporter = Exporter {
            own: watch::channel(Default::default()).1,
            connectivity: Default::default(),
            trust: watch::channel(Arc::default()).1,
            cluster: "east".parse().expect("valid"),
            authority: watch::channel(Arc::new(crate::trust::authority::Authority::new(Arc::clone(ca)))).1,
            content: content.subscribe(),
            configs: watch::channel(Default::default()).1,
            group_labels: BTreeSet::new(),
            mirror: self.mirror.subscribe(),
            client: watch::channel(None).1,
            signed_exports,
            metrics: Metrics::default(),
            leadership: self.replica.leadership.clone(),
        };
        telemetry::spawn(async move {
            exporter.run(CancellationToken::new()).await;
            drop(content);
        });
        signed
    }

    fn ports(&self) -> PortAllocator {
        let path = self.disk.path().join("state/listeners.json");
        PortAllocator::load(&path).expect("readable").shared(self.replica.leadership.clone())
    }
}

async fn reached<T: Clone>(level: &mut watch::Receiver<T>, holds: impl Fn(&T) -> bool) -> T {
    let reached = tokio::time::timeout(Duration::from_secs(60), level.wait_for(holds)).await;
    reached.expect("in time").expect("it runs").clone()
}

async fn leader_and_follower() -> (ApiServer, Agent, Agent) {
    let server = ApiServer::default();
    let mut leader = Agent::start(&server, "a").await;
    reached(&mut leader.replica.leads, |leads| *leads).await;
    let follower = Agent::start(&server, "b").await;
    (server, leader, follower)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_serves_what_the_leader_accepted_and_goes_on_from_there() {
    let (_server, leader, follower) = leader_and_follower().await;
    let (mut led, mut followed, west) = (leader.import(), follower.import(), Signer::new("west"));
    let hub = Arc::new(good(&west));
    leader.mirror.send_replace(Some(Arc::clone(&hub)));
    let accepted = reached(&mut led, |facts| facts.hub_revision > 0).await;
    reached(&mut followed, |facts| facts.configures_like(&accepted)).await;

    // Only the follower hears of another export, and of replayed gateways.
    let news = hub
        .resources
        .values()
        .map(|it| (**it).clone())
        .chain(west.exports(1))
        .chain([west.gateways(4, "127.6.6.6:1")])
        .collect();
    follower.mirror.send_replace(Some(Arc::new(mirror(11, news))));
    assert!(reached(&mut followed, |facts| facts.refused.len() == 1).await.configures_like(&accepted));

    leader.shutdown.drain();
    let newer = reached(&mut followed, |facts| facts.accepted != accepted.accepted).await;
    assert_eq!(newer.refused[0].refusal.reason.as_str(), "replayed");
    reached(&mut led, |facts| facts.configures_like(&newer)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_gets_single_services_as_updates_and_the_main_file_has_them_after_a_shutdown() {
    let (server, leader, follower) = leader_and_follower().await;
    let shutdown = Shutdown::manual();
    let _led = leader.import_until(&shutdown);
    let mut followed = follower.import();
    let west = Signer::new("west");
    // So many that the main file waits for the longest delay.
    let many = [vec![west.bundle(1)], west.exports(1500)].concat();
    let offers = |facts: &crate::imports::AcceptedFacts| {
        facts.members.values().flat_map(|it| it.exports.values()).filter(|it| it.present).count()
    };

    for (revision, exports) in
        (1..).zip([many.clone(), [many.clone(), vec![west.export(2)]].concat(), many[..1500].to_vec()])
    {
        let expected = exports.len() - 1;
        leader.mirror.send_replace(Some(Arc::new(mirror(revision, exports))));
        reached(&mut followed, |facts| offers(&facts.accepted) == expected).await;
    }
    assert!(server.names("secrets").contains(&"agent-state-import-updates".to_owned()));

    shutdown.drain();
    let main_file = follower.disk.path().join("state/imports.json");
    let mut news = follower.replica.leadership.clone();
    while offers(&tokio::task::block_in_place(|| crate::imports::store::load(&main_file)).expect("readable")) != 1499 {
        tokio::time::timeout(Duration::from_secs(60), news.changed()).await.expect("stored");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removal_applies_while_the_api_server_refuses_writes_and_is_stored_later() {
    let trusts = |facts: &RemoteFacts| facts.accepted.members.values().any(|it| it.bundle.present);
    let (server, leader, mut follower) = leader_and_follower().await;
    let mut imports = [leader.import(), follower.import()];
    leader.mirror.send_replace(Some(Arc::new(good(&Signer::new("west")))));
    for imported in &mut imports {
        reached(imported, |facts| trusts(facts) && !facts.hub_facts.addresses.is_empty()).await;
    }

    server.fail_with(403);
    for (agent, imported) in [&leader, &follower].into_iter().zip(&mut imports) {
        agent.mirror.send_replace(Some(Arc::new(mirror(11, Vec::new()))));
        reached(imported, |facts| !trusts(facts)).await;
    }
    assert!(crate::state::failures::below(leader.disk.path())[0].contains("in the cluster"));

    server.recover();
    while trusts(&tokio::task::block_in_place(|| crate::facts::load(follower.disk.path())).expect("readable")) {
        tokio::time::timeout(Duration::from_secs(60), follower.replica.leadership.changed()).await.expect("stored");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_leader_signs_while_it_cannot_store() {
    let (server, leader, follower) = leader_and_follower().await;
    let directory = tempfile::tempdir().expect("a directory");
    let ca = Arc::new(ClusterCa::create(directory.path(), &"east.demo".parse().expect("valid")).expect("a CA"));
    server.fail_with(403);
    reached(&mut leader.export(&ca, "of-a"), |signed| signed.gateways().is_some()).await;
    server.recover();
    reached(&mut follower.export(&ca, "of-b"), |signed| signed.gateways().is_some()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_leader_signs_and_the_next_one_continues_its_serials() {
    let (_server, leader, follower) = leader_and_follower().await;
    let directory = tempfile::tempdir().expect("a directory");
    let ca = Arc::new(ClusterCa::create(directory.path(), &"east.demo".parse().expect("valid")).expect("a CA"));
    let (mut followed, _led) = (follower.export(&ca, "of-b"), leader.export(&ca, "of-a"));
    let first = reached(&mut followed, |signed| signed.gateways().is_some()).await;
    let first = first.gateways().expect("signed");
    assert_eq!(first.gateways[0].name, "of-a");
    leader.shutdown.drain();
    let next = reached(&mut followed, |signed| signed.gateways() != Some(first)).await;
    let next = next.gateways().expect("signed");
    assert!(next.gateways[0].name == "of-b" && next.serial > first.serial, "{next:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn all_agents_have_the_ports_that_the_leader_allocated() {
    let keys = |names: &[&str]| -> BTreeSet<ServicePortKey> {
        names.iter().map(|name| (format!("default/{name}").parse().expect("a name"), 80)).collect()
    };
    let (server, leader, mut follower) = leader_and_follower().await;
    let (mut led, mut followed) = (leader.ports(), follower.ports());
    assert!(followed.allocate(&keys(&["a", "b"]), 0).is_empty() && !followed.is_outdated());
    let allocated = led.allocate(&keys(&["b"]), 0);
    while !followed.is_outdated() {
        follower.replica.leadership.changed().await;
    }
    assert_eq!(followed.allocate(&keys(&["a", "b"]), 0), allocated);

    leader.shutdown.drain();
    reached(&mut follower.replica.leads, |leads| *leads).await;
    assert!(followed.is_outdated(), "a has no port yet");
    server.fail_with(503);
    assert_eq!(followed.allocate(&keys(&["a", "b"]), 0), allocated);
    assert!(followed.is_outdated(), "it is tried again");
    server.recover();
    assert_eq!(followed.allocate(&keys(&["a", "b"]), 0).into_values().collect::<Vec<_>>(), [20_001, 20_000]);
    assert!(!followed.is_outdated());
}
