use api::hub::join_server::{Join, JoinServer};
use api::hub::{JoinRequest, JoinResponse};
use discovery::server::accept_anonymous;
use hub_client::{InitRequest, Member, OperatorCredential};
use identity::{ClusterCa, Credentials, Svid, TrustBundles};
use parking_lot::Mutex;
use serde_json::json;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use super::*;
use crate::kubernetes::testing::ApiServer;

/// A request, and the Secrets that the cluster had by then.
type Joined = (JoinRequest, Vec<String>);

/// A hub's join listener, with real TLS: it admits every token but `t0`.
#[derive(Clone)]
struct Hub {
    server: ApiServer,
    operator: OperatorCredential,
    joins: Arc<Mutex<Vec<Joined>>>,
}

#[tonic::async_trait]
impl Join for Hub {
    async fn join(&self, request: Request<JoinRequest>) -> Result<Response<JoinResponse>, Status> {
        if request.get_ref().token.starts_with("t0.") {
            return Err(Status::permission_denied("the token has expired"));
        }
        let mut joins = self.joins.lock();
        joins.push((request.into_inner(), self.server.names("secrets")));
        let root = files::certs_from_pem(&self.operator.hub_roots_pem).expect("a root").remove(0);
        Ok(Response::new(JoinResponse {
            revision: 9,
            mesh_id: "demo".to_owned(),
            hub_trust_domain: "hub.demo".to_owned(),
            hub_roots: vec![root.to_vec()],
            hub_addresses: vec!["127.0.0.1:7443".to_owned()],
            version: api::PROTOCOL_MAX,
        }))
    }
}

impl Hub {
    /// Starts the listener and writes the file with its token.
    async fn start(server: &ApiServer, directory: &Path) -> Self {
        let members =
            vec![Member { id: 1, api: "127.0.0.1:1".to_owned(), join: "127.0.0.1:2".to_owned(), advertised: None }];
        let mesh_id = "demo".parse().expect("valid");
        hub_client::init(&InitRequest { mesh_id, dir: directory.to_owned(), members }).expect("a hub");
        let read = |name: &str| files::read_text(&directory.join("hub-1/tls").join(name)).expect("written");
        let ca = ClusterCa::load(&directory.join("ca")).expect("the hub's CA");
        let svid = Svid::from_pem(&read("node.crt"), &read("node.key")).expect("an SVID");
        let credentials = Credentials::fixed(svid, TrustBundles::from(ca.bundle(0).expect("a bundle")));
        let tls = credentials.server_config_without_client_cert(&[b"h2"]).expect("TLS");
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let operator = OperatorCredential::load(&directory.join("operator.json")).expect("written");
        let hub = Self { server: server.clone(), operator, joins: Arc::default() };
        let incoming = accept_anonymous(listener, tls, CancellationToken::new());
        telemetry::spawn(
            tonic::transport::Server::builder().add_service(JoinServer::new(hub.clone())).serve_with_incoming(incoming),
        );
        let file = json!({"hub": [address], "token": "t1.secret", "ca_hash": identity::root_hash(ca.root_der()), "trust_domain": null});
        std::fs::write(directory.join("join.json"), file.to_string()).expect("written");
        hub
    }
}

/// The agent in a new pod.
async fn joiner(server: &ApiServer, file: PathBuf, disk: &Path) -> Joiner {
    files::create_private_dir(&disk.join("state")).expect("created");
    let secrets = StateSecrets::restore(server.client(), disk).await.expect("restored");
    Joiner {
        cluster: "east".parse().expect("valid"),
        file,
        data_dir: disk.to_owned(),
        secrets,
        client: server.client(),
    }
}

/// The membership of the agent in a new pod.
async fn joined(server: &ApiServer, pod: &str, file: PathBuf, disk: &Path) -> MemberFile {
    let joiner = joiner(server, file, disk).await;
    let _state = crate::state::replicate(disk, Arc::<StateSecrets>::clone(&joiner.secrets));
    joiner
        .run(&AgentReplica::start(
            server.client(),
            pod.to_owned(),
            None,
            crate::kubernetes::lease::LeaseRole::Candidate,
            &joiner.secrets,
            &telemetry::Shutdown::manual(),
        ))
        .await;
    assert!(server.object("secrets/isthmus-system/agent-state-defaults").is_some());
    MemberFile::load(disk).expect("a member")
}

#[tokio::test(flavor = "multi_thread")]
async fn two_agents_that_start_at_once_join_once_and_have_one_ca() {
    let (server, directory) = (ApiServer::default(), tempfile::tempdir().expect("a directory"));
    let (hub, file) = (Hub::start(&server, directory.path()).await, directory.path().join("join.json"));
    let [a, b, c] = ["a", "b", "c"].map(|pod| directory.path().join(pod));
    let members = tokio::join!(joined(&server, "a", file.clone(), &a), joined(&server, "b", file.clone(), &b));
    assert_eq!(members.0, members.1);
    assert_eq!(hub.joins.lock().len(), 1);
    let root = |disk: &Path| ClusterCa::load(&disk.join("ca")).expect("a CA").root_der().to_vec();
    assert_eq!(root(&a), root(&b));

    // A new cluster with nothing but that Secret has the same CA.
    let rebuilt = ApiServer::default();
    rebuilt.put("secrets/isthmus-system/ca", server.object("secrets/isthmus-system/ca").expect("stored"));
    joined(&rebuilt, "c", file.clone(), &c).await;
    assert_eq!(root(&c), root(&a));

    server.put("secrets/isthmus-system/ca", serde_json::Value::Null);
    let without = joiner(&server, file, &directory.path().join("d")).await;
    assert!(matches!(without.fetch_ca().await, Err(AttemptError::NoCa)));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_token_is_used_after_what_a_retry_needs_is_stored() {
    let (server, directory) = (ApiServer::default(), tempfile::tempdir().expect("a directory"));
    let hub = Hub::start(&server, directory.path()).await;
    let file = directory.path().join("join.json");

    // The first pod ends after the hub admitted the cluster and before that is stored.
    let disk = tempfile::tempdir().expect("a disk");
    let first = joiner(&server, file.clone(), disk.path()).await;
    let (join, _) = first.prepare().await.expect("prepared");
    first.secrets.keep_ca().await.expect("stored");
    first.secrets.keep("join-request").await.expect("stored");
    join.redeem().await.expect("admitted");

    let disk = tempfile::tempdir().expect("a disk");
    let member = joined(&server, "a", file.clone(), disk.path()).await;
    assert_eq!(member.trust_domain.as_str(), "east.demo");
    let joins = hub.joins.lock().clone();
    let [(lost, _), (retry, stored)] = joins.as_slice() else { panic!("{} joins", joins.len()) };
    assert_eq!((&lost.request_id, &lost.token), (&retry.request_id, &retry.token));
    assert_eq!(lost.bundle.as_ref().map(|it| &it.payload), retry.bundle.as_ref().map(|it| &it.payload));
    assert_eq!(*stored, ["agent-state-data-join-request", "agent-state-defaults", "ca"]);

    // A member needs neither token nor hub.
    let disk = tempfile::tempdir().expect("a disk");
    let again = joined(&server, "b", directory.path().join("nothing"), disk.path()).await;
    assert_eq!(again, member);
    assert_eq!(hub.joins.lock().len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_token_is_used_while_nothing_can_be_stored() {
    let (server, directory) = (ApiServer::default(), tempfile::tempdir().expect("a directory"));
    let hub = Hub::start(&server, directory.path()).await;
    let disk = tempfile::tempdir().expect("a disk");
    let joiner = joiner(&server, directory.path().join("join.json"), disk.path()).await;
    server.fail_with(503);
    assert!(matches!(joiner.attempt().await, Err(AttemptError::Secrets(_))));
    assert!(hub.joins.lock().is_empty());
    server.recover();
    joiner.attempt().await.expect("a member");
}

#[test]
fn a_file_that_is_missing_or_wrong_is_reported_with_a_hint() {
    let directory = tempfile::tempdir().expect("a directory");
    let path = directory.path().join("join.json");
    let error = read(&path).err().expect("missing").to_string();
    assert!(error.contains("no join token was provided\nhint: "), "{error}");
    std::fs::write(&path, r#"{"hub": [], "token": "a.b"}"#).expect("written");
    let error = read(&path).err().expect("incomplete");
    let source = std::error::Error::source(&error).expect("the reason").to_string();
    assert!(source.contains("ca_hash") && error.to_string().contains("join.json is not valid\nhint: "), "{source}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_join_says_why_and_removes_only_a_ca_that_it_made() {
    let server = ApiServer::default();
    let [directory, disk] = [(); 2].map(|()| tempfile::tempdir().expect("a directory"));
    let _hub = Hub::start(&server, directory.path()).await;
    let file = directory.path().join("join.json");
    std::fs::write(&file, files::read_text(&file).expect("written").replace("t1.", "t0.")).expect("written");
    let joiner = joiner(&server, file, disk.path()).await;
    let has_ca = || server.names("secrets").contains(&"ca".to_owned());
    let error = joiner.attempt().await.expect_err("refused");
    assert!(telemetry::with_causes(&error).contains("the token has expired"));
    assert!(!has_ca() && !disk.path().join("ca").exists());

    ClusterCa::create(&disk.path().join("ca"), &"east.demo".parse().expect("valid")).expect("a CA");
    joiner.secrets.keep_ca().await.expect("stored");
    joiner.attempt().await.expect_err("refused");
    assert!(has_ca());
}
