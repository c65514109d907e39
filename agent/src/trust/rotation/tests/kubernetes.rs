//! Two agents on one API server. The test stands in for the compiler and the hub, which have every bundle at once.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hub_client::ca_rotation::{Options, REQUEST_FILE, REQUEST_SECRET, Request, STATUS_FILE, STATUS_SECRET, Status};
use serde_json::{Value, json};
use telemetry::Shutdown;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::*;
use crate::kubernetes::replica::AgentReplica;
use crate::kubernetes::state::StateSecrets;
use crate::kubernetes::testing::ApiServer;
use crate::kubernetes::trust::TrustObjects;
use crate::trust::authority::{LiveAuthority, store};
use crate::trust::rotation::{CaMetrics, Rotator, Site};

struct Agent {
    authority: LiveAuthority,
    shutdown: Shutdown,
    _task: AbortOnDropHandle<()>,
}

async fn start(server: &ApiServer, pod: &str) -> Agent {
    let (disk, shutdown) = (tempfile::tempdir().unwrap(), Shutdown::manual());
    let secrets = StateSecrets::restore(server.client(), disk.path()).await.unwrap();
    secrets.keep_ca().await.unwrap();
    let restored = store::restore(disk.path(), ClusterCa::load(&disk.path().join("ca")).unwrap()).unwrap();
    let replica = AgentReplica::start(
        server.client(),
        pod.to_owned(),
        None,
        crate::kubernetes::lease::LeaseRole::Candidate,
        &secrets,
        &shutdown,
    );
    let (sender, authority) = watch::channel(Arc::new(restored));
    let (hub, snapshots) = (watch::Sender::new(None), watch::Sender::new(None));
    let rotator = Rotator {
        cluster: name("east"),
        site: Site::new(disk.path().to_owned(), Some(TrustObjects::follow(server.client(), pod.to_owned()))),
        svid_ttl: Duration::from_secs(3600),
        authority: sender,
        trust: watch::channel(Arc::default()).1,
        facts: watch::channel(Arc::default()).1,
        mirror: hub.subscribe(),
        client: watch::channel(None).1,
        snapshots: snapshots.subscribe(),
        clients: Default::default(),
        leadership: replica.leadership.clone(),
        metrics: CaMetrics::default(),
    };
    let deliver = crate::trust::authority::with_current(authority.clone(), move |now| {
        let bundle = hub_client::sign_bundle(&now.ca, &name("east"), now.serial, now.roots()).unwrap();
        hub.send_replace(Some(Arc::new(mirror(1, vec![resource(Kind::Bundle, "east", "", &bundle)]))));
        snapshots.send_replace(Some(Arc::new(snapshot(1, now.serial))));
        std::future::pending()
    });
    let task = telemetry::spawn(async move {
        let _held = (crate::state::replicate(disk.path(), secrets), replica);
        tokio::join!(deliver, rotator.run(Instant::now() - Duration::from_secs(10)));
    });
    Agent { authority, shutdown, _task: AbortOnDropHandle::new(task) }
}

fn put_secret(server: &ApiServer, name: &str, texts: &[(&str, String)]) {
    let data: Value = texts.iter().map(|(key, text)| (*key, STANDARD.encode(text))).collect();
    server.put(&format!("secrets/isthmus-system/{name}"), json!({"data": data}));
}

async fn until_status(server: &ApiServer, holds: impl Fn(Status) -> bool) {
    let status = |server: &ApiServer| {
        let secret = server.object(&format!("secrets/isthmus-system/{STATUS_SECRET}"))?;
        serde_json::from_slice(&STANDARD.decode(secret["data"][STATUS_FILE].as_str()?).ok()?).ok()
    };
    server.wait_until(|server| status(server).is_some_and(&holds)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rotation_to_a_secret_waits_for_replica_and_webhook_and_outlives_its_leader() {
    const WEBHOOK: &str = "mutatingwebhookconfigurations/isthmus-sidecar-injector";
    let (server, old, new) = (ApiServer::default(), new_ca("east"), new_ca("east"));
    let pem = |ca: &ClusterCa| identity::files::certs_to_pem([ca.root_der()]);
    put_secret(&server, "ca", &[("ca.crt", pem(&old)), ("ca.key", old.to_private_pem())]);
    for (pod, state, deleted_at) in [
        ("a", "running", None),
        ("b", "running", None),
        ("crashing", "waiting", None),
        ("on-a-dead-node", "running", Some("2020-01-01T00:00:00Z")),
    ] {
        let metadata = json!({"labels": {"app.kubernetes.io/name": "isthmus-agent"}, "deletionTimestamp": deleted_at});
        let status = json!({"phase": "Running", "containerStatuses": [{"state": {state: {}}}]});
        server.put(&format!("pods/isthmus-system/{pod}"), json!({"metadata": metadata, "status": status}));
    }
    let mut webhook = serde_json::to_value(injection::webhook_configuration(&Default::default())).unwrap();
    server.put(WEBHOOK, webhook.clone());
    let mut first = start(&server, "a").await;

    put_secret(&server, "cacerts", &[("tls.crt", pem(&new)), ("tls.key", old.to_private_pem())]);
    until_status(&server, |it| it.rotation.is_none() && it.problem.is_some_and(|why| why.contains("tls.key"))).await;
    let request =
        Request { replace: old.fingerprint(), generate: false, options: Options { overlap_seconds: 0, force: false } };
    put_secret(&server, REQUEST_SECRET, &[(REQUEST_FILE, serde_json::to_string(&request).unwrap())]);
    put_secret(&server, "cacerts", &[("tls.crt", pem(&new)), ("tls.key", new.to_private_pem())]);
    let waits_for = |expected: Vec<Blocker>| move |it: Status| it.rotation.is_some_and(|it| it.waiting_for == expected);
    until_status(&server, waits_for(vec![Blocker::Webhook, Blocker::Agent("b".into())])).await;
    let second = start(&server, "b").await;
    until_status(&server, waits_for(vec![Blocker::Webhook])).await;

    // The first gives up the Lease and continues as a follower.
    first.shutdown.drain();
    server
        .wait_until(|server| {
            server.object("leases/isthmus-system/agent").is_some_and(|it| it["spec"]["holderIdentity"] == "b")
        })
        .await;
    for hook in webhook["webhooks"].as_array_mut().unwrap() {
        hook["clientConfig"]["caBundle"] = STANDARD.encode(pem(&old) + &pem(&new)).into();
    }
    server.put(WEBHOOK, webhook);
    until_status(&server, |it| it.fingerprint == new.fingerprint()).await;
    until_status(&server, |it| it.rotation.is_none() && it.provided).await;
    assert_eq!(second.authority.borrow().roots_pem(), pem(&new));
    assert_eq!(first.authority.borrow_and_update().roots_pem(), pem(&new));
    assert_eq!(server.object("secrets/isthmus-system/ca").unwrap()["data"]["ca.crt"], STANDARD.encode(pem(&new)));
}
