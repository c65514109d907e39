//! Named credentials and revocations at a hub of three nodes.

use std::time::Duration;

use api::hub as pb;
use api::hub::hub_client::HubClient as Rpc;
use hub_client::{JoinError, OperatorCredential};
use hub_state::FeatureLevel;
use tokio::io::AsyncReadExt;
use tokio::time::{Instant, timeout_at};
use tonic::transport::Channel;
use tonic::{Code, Streaming};

use crate::access::channel;
use crate::support::{HOUR, Hub, Setup};

const REVOCATION_TIME: Duration = Duration::from_secs(5);

/// An open connection with a watch.
struct Session {
    rpc: Rpc<Channel>,
    watch: Streaming<pb::WatchResponse>,
}

impl Session {
    async fn open(hub: &Hub, node: u64, credential: &OperatorCredential) -> Self {
        let mut rpc = Rpc::new(channel(&hub.api(node), &credential.to_credentials().unwrap()));
        let watch = rpc.watch(pb::WatchRequest::default()).await.unwrap().into_inner();
        Self { rpc, watch }
    }

    async fn assert_ends(mut self, code: Code, deadline: Instant) {
        let status = loop {
            match timeout_at(deadline, self.watch.message()).await.expect("the watch ends in time") {
                Ok(message) => assert!(message.is_some()),
                Err(status) => break status,
            }
        };
        assert_eq!(status.code(), code, "{status}");
        let read = self.rpc.read(pb::ReadRequest { stale: true, ..Default::default() }).await;
        assert_eq!(read.unwrap_err().code(), code);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_revocation_ends_open_connections_at_every_node() {
    let hub = Hub::start(Setup::default()).await;
    let admin = hub.operator.create_named("on-call", "admin", HOUR).await.unwrap().client().unwrap();
    let reader = hub.operator.create_named("support", "read-only", HOUR).await.unwrap();
    for (name, credential) in [("support", &reader), ("operator", &hub.operator)] {
        let mut sessions = Vec::new();
        for node in hub.running() {
            sessions.push(Session::open(&hub, node, credential).await);
        }
        admin.revoke_credential(name).await.unwrap();
        let deadline = Instant::now() + REVOCATION_TIME;
        for session in sessions {
            session.assert_ends(Code::PermissionDenied, deadline).await;
        }
        let entry = admin.list_audit(1).await.unwrap().entries.remove(0);
        assert_eq!(entry.actor, "spiffe://hub.demo/ns/isthmus-operators/sa/on-call");
        assert_eq!(entry.action, format!("revoke credential {name}"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_revoked_certificate_keeps_no_idle_connection() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let reader = hub.operator.create_named("support", "read-only", HOUR).await.unwrap().to_credentials().unwrap();
    let connect = async || {
        let config = reader.client_config(identity::PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
        let tcp = tokio::net::TcpStream::connect(hub.api(1)).await.unwrap();
        identity::connect_tls(config, tcp, HOUR).await.unwrap().0
    };
    let earlier = connect().await;
    hub.client.revoke_credential("support").await.unwrap();
    let deadline = Instant::now() + 2 * REVOCATION_TIME;
    for mut connection in [earlier, connect().await] {
        let _reset = timeout_at(deadline, connection.read_to_end(&mut Vec::new())).await.expect("it is closed");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_that_could_miss_a_revocation_serves_no_named_credential() {
    let mut hub = Hub::start(Setup::default()).await;
    let reader = hub.operator.create_named("support", "read-only", HOUR).await.unwrap();
    let alone = hub.leader().await;
    let session = Session::open(&hub, alone, &reader).await;
    for node in hub.running().into_iter().filter(|node| *node != alone) {
        hub.stop(node).await;
    }
    session.assert_ends(Code::Unavailable, Instant::now() + REVOCATION_TIME).await;
    hub.client.status_of(&hub.api(alone)).await.expect("the shared credential needs no quorum");
    for node in 1..=3 {
        let error = reader.client().unwrap().status_of(&hub.api(node)).await.unwrap_err();
        assert_eq!(error.is_from_node(), node == alone, "a restore must notice a running node: {error:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn of_two_administrators_who_revoke_each_other_one_stays() {
    let hub = Hub::start(Setup::default()).await;
    let one = hub.operator.create_named("one", "admin", HOUR).await.unwrap().client().unwrap();
    let two = hub.operator.create_named("two", "admin", HOUR).await.unwrap().client().unwrap();
    one.revoke_credential("operator").await.unwrap();
    let (by_one, by_two) = tokio::join!(one.revoke_credential("two"), two.revoke_credential("one"));
    assert_ne!(by_one.is_ok(), by_two.is_ok());
    assert_eq!([one.status().await.is_ok(), two.status().await.is_ok()], [by_one.is_ok(), by_two.is_ok()]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn invalid_credentials_and_reused_cluster_names_are_rejected() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    for (name, role, ttl, field) in [
        ("a/sa/operator", "admin", HOUR, "credential name"),
        ("root", "admin", HOUR, "reserved"),
        ("a", "", HOUR, "role"),
        ("a", "admin", Duration::ZERO, "ttl_seconds"),
        ("a", "admin", Duration::MAX, "ttl_seconds"),
    ] {
        let error = hub.operator.create_named(name, role, ttl).await.unwrap_err().to_string();
        assert!(error.contains(field), "{error}");
    }
    assert_eq!(hub.client.list_credentials().await.unwrap().len(), 1);

    let pipeline = hub.operator.create_named("pipeline", "token-creator", HOUR).await.unwrap().client().unwrap();
    let request = |reuse_name| pb::CreateTokenRequest { cluster: "north".into(), reuse_name, ..Default::default() };
    pipeline.create_token(request(false)).await.unwrap();
    assert_eq!(pipeline.create_token(request(true)).await.unwrap_err().code(), Some(Code::PermissionDenied));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_unused_token_of_a_revoked_credential_admits_nobody() {
    for level in [FeatureLevel::FLOOR, FeatureLevel::LATEST] {
        let hub = Hub::start(Setup { level, ..Setup::default() }).await;
        let leaving = hub.operator.create_named("leaving", "admin", HOUR).await.unwrap().client().unwrap();
        let request = pb::CreateTokenRequest { cluster: "north".to_owned(), ..Default::default() };
        let withdrawn = leaving.create_token(request).await.unwrap();
        let other = hub.token("south").await;

        leaving.revoke_credential("leaving").await.unwrap();

        let refused = hub_client::join(hub.join_config(&withdrawn, "north")).await.unwrap_err();
        assert!(matches!(refused, JoinError::Refused { code: Code::PermissionDenied, .. }), "{refused}");
        let last = hub.client.list_audit(1).await.unwrap().entries.remove(0).action;
        assert_eq!(last == format!("revoke token {}", withdrawn.id), level == FeatureLevel::FLOOR, "{last}");
        hub_client::join(hub.join_config(&other, "south")).await.unwrap();
    }
}
