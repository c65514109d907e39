//! The running task against an API server in memory. Time is simulated: it passes when everybody waits.

use discovery::Kind;
use mesh::model::LocalGateway;

use super::api_server::{ApiServer, State};
use super::*;
use crate::imports::AcceptedFact;
use crate::imports::accept;
use crate::imports::tests::{Signer, policy};

/// The running task, and the ends that the rest of the agent holds.
struct Running {
    server: ApiServer,
    snapshots: watch::Sender<Option<Arc<Snapshot>>>,
    objects: watch::Sender<Arc<Objects>>,
    facts: watch::Sender<Arc<RemoteFacts>>,
    may_write: watch::Sender<bool>,
    addresses: watch::Receiver<Arc<ClustersetAddresses>>,
    _stop: tokio_util::sync::DropGuard,
    _signed_exports: watch::Sender<Arc<SignedExports>>,
}

impl Running {
    fn start(server: ApiServer) -> Self {
        let (snapshots, snapshots_rx) = watch::channel(None);
        let (objects, objects_rx) = watch::channel(Arc::default());
        let (facts, facts_rx) = watch::channel(Arc::default());
        let directory = tempfile::tempdir().expect("a directory");
        let own = SignedExports::load(&directory.path().join("exports.json"), cluster("east")).expect("empty");
        let (_signed_exports, signed_exports) = watch::channel(Arc::new(own));
        let (may_write, may_write_rx) = watch::channel(true);
        let (addresses_tx, addresses) = watch::channel(Arc::default());
        let stop = CancellationToken::new();
        let sources = ImportSources {
            cluster: cluster("east"),
            snapshots: snapshots_rx,
            objects: objects_rx,
            facts: facts_rx,
            signed_exports,
            may_write: may_write_rx,
        };
        telemetry::spawn(run(server.client(), sources, addresses_tx, stop.clone()));
        Self { server, snapshots, objects, facts, may_write, addresses, _stop: stop.drop_guard(), _signed_exports }
    }

    /// West exports `default/reviews`, and policy lets unmeshed clients use it; or it exports nothing.
    fn import(&self, imported: bool) {
        let mut snapshot = Snapshot::default();
        let hbone = "10.0.0.2:15008".parse().expect("an address");
        let identity = "spiffe://east.demo/ns/isthmus-system/sa/gateway".parse().expect("an identity");
        let gateway = LocalGateway { name: "gateway-1".into(), hbone_address: hbone, identity };
        snapshot.insert(Kind::LocalGateway, "gateway-1".into(), &api::discovery::LocalGateway::from(&gateway));
        if imported {
            let mut service = reviews(&[export("west", http())]).service;
            service.listeners.insert(9080, 20_000);
            snapshot.insert(Kind::Service, service.name.to_string(), &api::discovery::Service::from(&service));
            snapshot.shared_services.insert(service.name.to_string());
        }
        self.snapshots.send_replace(Some(Arc::new(snapshot)));
    }
}

/// West exports `default/reviews`.
fn facts(hub_revision: u64) -> RemoteFacts {
    let signer = Signer::new("west");
    let mut accepted = crate::imports::AcceptedFacts::default();
    accept(&mut accepted, &policy(), &signer.bundle(1)).expect("accepted");
    let member = Arc::make_mut(accepted.members.get_mut(&cluster("west")).expect("west"));
    let port = api::trust::Port { name: "http".into(), number: 9080, protocol: "http".into() };
    let value = api::trust::Export {
        cluster: "west".into(),
        namespace: "default".into(),
        name: "reviews".into(),
        ports: vec![port],
        ..Default::default()
    };
    let fact = AcceptedFact { signed: Default::default(), value, present: true };
    member.exports.insert("default/reviews".parse().expect("a name"), Arc::new(fact));
    RemoteFacts { accepted, hub_revision, ..RemoteFacts::default() }
}

fn cluster_with_namespace() -> ApiServer {
    let server = ApiServer::start();
    server.put("namespaces", json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default"}}));
    server
}

fn is_imported(state: &State) -> bool {
    let import = state.get("serviceimports", "reviews");
    let ready = import["status"]["conditions"][0]["status"] == "True";
    ready && state.objects.keys().any(|(plural, _, _)| plural == "endpointslices")
}

#[tokio::test(start_paused = true)]
async fn an_export_becomes_reachable_and_its_withdrawal_removes_everything() {
    let mut running = Running::start(cluster_with_namespace());
    running.facts.send_replace(Arc::new(facts(1)));
    running.import(true);
    running.server.wait_for("an import", is_imported).await;
    let import = running.server.state().get("serviceimports", "reviews").clone();
    let addresses = running.addresses.wait_for(|addresses| !addresses.is_empty()).await.expect("running").clone();
    let (name, known) = addresses.get_min().expect("one");
    assert_eq!((name.to_string(), json!(known)), ("default/reviews".into(), import["spec"]["ips"].clone()));

    // Nothing happens, so nothing is written, whatever the time.
    let writes = running.server.state().writes.len();
    tokio::time::sleep(RESYNC_INTERVAL * 3).await;
    assert_eq!(running.server.state().writes[writes..], [] as [String; 0]);

    running.import(false);
    let only_the_namespace = |state: &State| state.objects.len() == 1;
    running.server.wait_for("the end of the import", only_the_namespace).await;
    assert_eq!(running.server.state().writes[writes..], ["DELETE serviceimports default/reviews"]);
    running.addresses.wait_for(|addresses| addresses.is_empty()).await.expect("running");
}

#[tokio::test(start_paused = true)]
async fn a_change_of_any_single_input_is_written_without_a_new_list() {
    let began = Instant::now();
    let running = Running::start(cluster_with_namespace());
    running.facts.send_replace(Arc::new(facts(1)));
    running.import(true);
    running.server.wait_for("an import", is_imported).await;
    let slice = |state: &State| state.get("endpointslices", &format!("{}-west-ipv4-0", derived())).clone();
    let edit_snapshot = |edit: &dyn Fn(&mut Snapshot)| {
        running.snapshots.send_modify(|snapshot| edit(Arc::make_mut(snapshot.as_mut().expect("a snapshot"))));
    };
    let until = async |what, holds: &dyn Fn(&State) -> bool| {
        running.server.wait_for(what, holds).await;
        // The events of that write must not hide that the next change is missed.
        tokio::time::sleep(10 * PAUSE).await;
    };
    until("quiet", &is_imported).await;

    let mut labelled = facts(1);
    let west = Arc::make_mut(labelled.accepted.members.get_mut(&cluster("west")).expect("west"));
    let name = west.exports.keys().next().expect("an export").clone();
    Arc::make_mut(&mut west.exports[&name]).value.labels = [("team".into(), "a".into())].into();
    running.facts.send_replace(Arc::new(labelled));
    until("the label", &|state| state.get("serviceimports", "reviews")["metadata"]["labels"]["team"] == "a").await;

    let mut service = reviews(&[export("west", http())]).service;
    service.listeners.insert(9080, 20_001);
    edit_snapshot(&|it| it.insert(Kind::Service, service.name.to_string(), &api::discovery::Service::from(&service)));
    until("the port", &|state| slice(state)["ports"][0]["port"] == 20_001).await;

    let mut tampered = slice(&running.server.state());
    tampered["ports"][0]["port"] = 1.into();
    running.server.put("endpointslices", tampered);
    until("the repair", &|state| slice(state)["ports"][0]["port"] == 20_001).await;

    let mut inventory = config::SharedInventory::default();
    inventory.pods.insert("isthmus-system/gateway-1".into(), scheduled("10.0.0.2", "eu/eu-2"));
    running.objects.send_replace(Arc::new(Objects { inventory: Some(Arc::new(inventory)), ..Objects::default() }));
    until("the gateway's pod", &|state| slice(state)["endpoints"][0]["zone"] == "eu-2").await;

    edit_snapshot(&|it| it.remove(Kind::LocalGateway, "gateway-1"));
    until("the end of the gateway", &|state| slice(state)["endpoints"][0].is_null()).await;
    assert!(began.elapsed() < RESYNC_INTERVAL / 10);
}

#[tokio::test(start_paused = true)]
async fn a_new_import_writes_its_status_once() {
    let running = Running::start(cluster_with_namespace());
    running.facts.send_replace(Arc::new(facts(1)));
    running.import(true);
    running.server.wait_for("an import", is_imported).await;
    let writes = running.server.state().writes.clone();
    assert_eq!(writes.iter().filter(|write| write.contains("status")).count(), 1, "{writes:#?}");
}

#[tokio::test(start_paused = true)]
async fn an_import_whose_service_is_refused_is_pending() {
    let running = Running::start(cluster_with_namespace());
    running.server.state().refused.insert("services");
    running.facts.send_replace(Arc::new(facts(1)));
    running.import(true);
    let is_pending =
        |state: &State| state.get("serviceimports", "reviews")["status"]["conditions"][0]["reason"] == "Pending";
    running.server.wait_for("a status", is_pending).await;
}

#[tokio::test(start_paused = true)]
async fn without_the_hub_nothing_is_deleted() {
    let running = Running::start(cluster_with_namespace());
    running.facts.send_replace(Arc::new(facts(0)));
    running.import(true);
    running.server.wait_for("an import", is_imported).await;
    running.import(false);
    tokio::time::sleep(RESYNC_INTERVAL * 3).await;
    assert!(is_imported(&running.server.state()));
    running.facts.send_replace(Arc::new(facts(1)));
    running.server.wait_for("the end of the import", |state| state.objects.len() == 1).await;
}

#[tokio::test(start_paused = true)]
async fn only_the_writer_writes_and_all_know_the_addresses() {
    let server = cluster_with_namespace();
    let writer = Running::start(server.clone());
    writer.may_write.send_replace(false);
    writer.facts.send_replace(Arc::new(facts(1)));
    writer.import(true);
    tokio::time::sleep(RESYNC_INTERVAL * 3).await;
    assert_eq!(server.state().writes, [] as [String; 0]);
    let mut reader = Running::start(server.clone());
    reader.may_write.send_replace(false);
    writer.may_write.send_replace(true);
    reader.addresses.wait_for(|addresses| !addresses.is_empty()).await.expect("running");
}

#[tokio::test(start_paused = true)]
async fn a_refused_write_is_repeated_ever_more_rarely_until_it_succeeds() {
    let running = Running::start(cluster_with_namespace());
    running.server.state().refused.insert("services");
    running.facts.send_replace(Arc::new(facts(1)));
    running.import(true);
    let attempts = |state: &State| state.writes.iter().filter(|write| write.contains(" services ")).count();
    running.server.wait_for("attempts", |state| attempts(state) > 3).await;
    let before = attempts(&running.server.state());
    tokio::time::sleep(Duration::from_secs(3600)).await;
    let within_an_hour = attempts(&running.server.state()) - before;
    assert!((12..40).contains(&within_an_hour), "{within_an_hour}");
    running.server.state().refused.clear();
    running.server.wait_for("an import", is_imported).await;
}

#[tokio::test(start_paused = true)]
async fn an_object_of_somebody_else_is_not_overwritten() {
    let server = cluster_with_namespace();
    let taken = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": derived(), "namespace": "default"}});
    server.put("services", taken);
    let running = Running::start(server);
    running.facts.send_replace(Arc::new(facts(1)));
    running.import(true);
    running.server.wait_for("a slice", |state| state.writes.iter().any(|write| write.contains("endpointslices"))).await;
    tokio::time::sleep(RESYNC_INTERVAL).await;
    let state = running.server.state();
    assert_eq!(state.get("services", &derived())["spec"], Value::Null);
    assert!(!state.writes.iter().any(|write| write.contains(" services ")), "{:#?}", state.writes);
}

#[tokio::test(start_paused = true)]
async fn nobody_waits_for_the_addresses_of_a_cluster_without_the_crds() {
    let server = cluster_with_namespace();
    server.state().unserved.insert("multicluster.x-k8s.io/v1beta1");
    let mut running = Running::start(server.clone());
    running.addresses.changed().await.expect("running");
    server.state().unserved.clear();
    running.facts.send_replace(Arc::new(facts(1)));
    running.import(true);
    server.wait_for("an import", is_imported).await;
}
