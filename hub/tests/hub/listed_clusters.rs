//! Clusters that join with a token of their service account, from an issuer on this machine.

mod mesh_file;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant, SystemTime};

use api::hub as pb;
use api::hub::join_client::JoinClient;
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair as _};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hub_client::{JoinConfig, JoinError, JoinOutcome, PreparedJoin};
use parking_lot::Mutex;
use serde_json::{Value, json};
use settings::joins::{IssuerKeys, ListedCluster};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;

use crate::support::{Hub, Setup, eventually};

/// A key that signs service account tokens.
struct Signer {
    id: &'static str,
    key: Ed25519KeyPair,
}

impl Signer {
    fn new(id: &'static str) -> Self {
        Self { id, key: Ed25519KeyPair::generate().unwrap() }
    }

    fn key_set(&self) -> String {
        let x = URL_SAFE_NO_PAD.encode(self.key.public_key());
        json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "kid": self.id, "x": x}]}).to_string()
    }

    fn sign(&self, claims: &Value) -> String {
        let parts = [&json!({"alg": "EdDSA", "kid": self.id}), claims].map(|it| URL_SAFE_NO_PAD.encode(it.to_string()));
        let signed = parts.join(".");
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(self.key.sign(signed.as_bytes())))
    }
}

/// An HTTPS server with OpenID discovery.
struct Issuer {
    url: String,
    ca_pem: String,
    keys: Arc<Mutex<String>>,
    requests: Arc<AtomicUsize>,
    _server: JoinSet<()>,
}

impl Issuer {
    async fn start(signer: &Signer) -> Self {
        Self::answering(signer, "200 OK").await
    }

    /// An issuer whose responses begin with this status and these headers.
    async fn answering(signer: &Signer, head: &'static str) -> Self {
        let certified = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let tls = ServerConfig::builder_with_provider(default_provider().into()).with_safe_default_protocol_versions();
        let key = certified.signing_key.serialize_der().try_into().unwrap();
        let tls = tls.unwrap().with_no_client_auth().with_single_cert(vec![certified.cert.der().clone()], key);
        let acceptor = TlsAcceptor::from(Arc::new(tls.unwrap()));

        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let configuration = json!({"issuer": url, "jwks_uri": format!("{url}/keys")}).to_string();
        let keys = Arc::new(Mutex::new(signer.key_set()));
        let requests = Arc::new(AtomicUsize::new(0));

        let mut server = JoinSet::new();
        let served = Arc::clone(&keys);
        let counted = Arc::clone(&requests);
        server.spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                counted.fetch_add(1, Ordering::Relaxed);
                let Ok(mut stream) = acceptor.accept(stream).await else { continue };
                let mut request = Vec::with_capacity(1024);
                let _ = stream.read_buf(&mut request).await;
                let is_for_keys = request.starts_with(b"GET /keys ");
                let body = if is_for_keys { served.lock().clone() } else { configuration.clone() };
                let response = format!("HTTP/1.1 {head}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
                let _ = stream.write_all(response.as_bytes()).await;
                let _ = stream.shutdown().await;
            }
        });
        Self { url, ca_pem: certified.cert.pem(), keys, requests, _server: server }
    }

    fn entry(&self, cluster: &str) -> ListedCluster {
        let scope = mesh::model::Scope { may_export: "shop".parse().unwrap(), ..Default::default() };
        ListedCluster {
            cluster: cluster.parse().unwrap(),
            issuer: self.url.clone(),
            keys: IssuerKeys::Published { ca: Some(self.ca_pem.clone()) },
            trust_domain: None,
            scope: Some(scope),
        }
    }

    fn claims(&self, audience: &str) -> Value {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs();
        json!({"iss": self.url, "sub": "system:serviceaccount:isthmus-system:agent", "aud": [audience], "exp": now + 600})
    }
}

/// A cluster with the CA in this directory.
async fn prepare(hub: &Hub, cluster: &str, directory: &str) -> PreparedJoin {
    let listed = hub.client.list_join_entries().await.unwrap();
    let config = JoinConfig {
        hub: listed.join_addresses,
        token: String::new(),
        ca_hash: listed.hub_ca_hash,
        cluster: cluster.parse().unwrap(),
        trust_domain: None,
        data_dir: hub.directory.path().join(directory),
    };
    PreparedJoin::listed(config).await.unwrap()
}

async fn join(hub: &Hub, issuer: &Issuer, signer: &Signer, directory: &str) -> Result<JoinOutcome, JoinError> {
    let prepared = prepare(hub, "east", directory).await;
    let token = signer.sign(&issuer.claims(&prepared.audience().unwrap()));
    prepared.redeem_as_listed(token).await
}

/// A hub that lists `east`, and has fetched its keys.
async fn hub_of(issuer: &Issuer) -> Hub {
    let hub = Hub::with_joins(Setup { nodes: 1, ..Setup::default() }, &[issuer.entry("east")]).await;
    let stranger = Signer::new("first");
    eventually("the keys", async || {
        join(&hub, issuer, &stranger, "east").await.unwrap_err().to_string().contains("has signed").then_some(())
    })
    .await;
    hub
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn only_the_agents_token_for_this_ca_admits_it() {
    let signer = Signer::new("first");
    let issuer = Issuer::start(&signer).await;
    let hub = hub_of(&issuer).await;
    let before = hub.converged().await.revision;
    let good = issuer.claims(&prepare(&hub, "east", "east").await.audience().unwrap());

    let with = |claim: &str, value: Value| {
        let mut claims = good.clone();
        claims[claim] = value;
        claims.as_object_mut().unwrap().retain(|_, value| !value.is_null());
        signer.sign(&claims)
    };
    for (cluster, directory, token, why) in [
        ("east", "east", with("sub", json!("system:serviceaccount:default:agent")), "does not belong to"),
        ("east", "east", with("iss", json!("https://other.example")), "issuer is not the one"),
        ("east", "east", with("aud", json!(["https://kubernetes.default.svc"])), "not for this mesh"),
        ("east", "east", with("aud", Value::Null), "not for this mesh"),
        ("east", "east", with("exp", json!(1000)), "has expired"),
        ("east", "east", with("exp", Value::Null), "has no expiry"),
        ("east", "east", Signer::new("first").sign(&good), "has signed"),
        ("east", "east", "text".to_owned(), "malformed"),
        ("east", "thief", signer.sign(&good), "not for this mesh, cluster and CA"),
        ("west", "west", signer.sign(&good), "does not list west"),
    ] {
        let error = prepare(&hub, cluster, directory).await.redeem_as_listed(token).await.unwrap_err();
        assert!(error.has_changed_nothing() && error.to_string().contains(why), "{why}: {error}");
    }
    assert_eq!(hub.converged().await.revision, before);

    let joined = join(&hub, &issuer, &signer, "east").await.unwrap();
    assert_eq!(join(&hub, &issuer, &signer, "east").await.unwrap(), joined, "a retry changes nothing");
    let audit = hub.client.list_audit(100).await.unwrap().entries;
    let entry = audit.iter().find(|it| it.actor == "joins:east").unwrap();
    assert!(entry.action.contains("join cluster east (east.demo), scope: may-export shop;"), "{entry:?}");

    let rebuilt = join(&hub, &issuer, &signer, "rebuilt").await.unwrap_err().to_string();
    assert!(rebuilt.contains("--reuse-name"), "{rebuilt}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_rotated_key_is_accepted_and_a_removed_cluster_stays_out() {
    let old = Signer::new("first");
    let new = Signer::new("second");
    let issuer = Issuer::start(&old).await;
    let hub = hub_of(&issuer).await;

    *issuer.keys.lock() = new.key_set();
    eventually("the new key", async || join(&hub, &issuer, &new, "east").await.ok()).await;
    assert!(join(&hub, &issuer, &old, "another-ca").await.unwrap_err().to_string().contains("has signed"));

    for remove in [false, true] {
        hub.client
            .leave_cluster(pb::LeaveClusterRequest { cluster: "east".to_owned(), force: true, remove })
            .await
            .unwrap();
    }
    let before = hub.converged().await.revision;
    for directory in ["east", "rebuilt"] {
        assert!(join(&hub, &issuer, &new, directory).await.unwrap_err().to_string().contains("was removed"));
    }
    assert_eq!(hub.converged().await.revision, before);
    assert_eq!(hub.client.list_join_entries().await.unwrap().entries[0].state, "removed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_flood_of_bad_tokens_reaches_neither_the_issuer_nor_the_log() {
    const FLOOD: usize = 2000;
    let signer = Signer::new("first");
    let issuer = Issuer::start(&signer).await;
    let began = Instant::now();
    let hub = hub_of(&issuer).await;
    let before = hub.converged().await;

    // All of its claims are right, and its key is one that the hub has never seen.
    let audience = hub_client::join_audience(&"demo".parse().unwrap(), &"east".parse().unwrap(), &[]);
    let request = pb::JoinRequest {
        cluster: "east".to_owned(),
        trust_domain: "east.demo".to_owned(),
        request_id: "r".to_owned(),
        service_account_token: Signer::new("unknown").sign(&issuer.claims(&audience)),
        ..Default::default()
    };
    let address = hub.nodes[&1].config.listen_join.to_string();
    let channel = crate::access::open_channel(&address, &identity::Credentials::anonymous(hub.hub_bundles()));
    let refused = Arc::new(AtomicUsize::new(0));
    let mut flood = JoinSet::new();
    for _ in 0..8 {
        let mut client = JoinClient::new(channel.clone());
        let request = request.clone();
        let refused = Arc::clone(&refused);
        flood.spawn(async move {
            while client.join(request.clone()).await.is_err_and(|status| status.message().contains("has signed")) {
                refused.fetch_add(1, Ordering::Relaxed);
            }
        });
    }

    eventually("the flood", async || (refused.load(Ordering::Relaxed) >= FLOOD).then_some(())).await;
    let during = hub.converged().await;
    assert_eq!(during.revision, before.revision);
    assert!(during.last_log_index - before.last_log_index < 10, "{before:?} {during:?}");

    join(&hub, &issuer, &signer, "east").await.unwrap();
    assert!(flood.try_join_next().is_none(), "the flood went on during the join");
    let refreshes = 1 + began.elapsed().div_duration_f32(Duration::from_secs(15)) as usize;
    assert!(issuer.requests.load(Ordering::Relaxed) <= 2 * refreshes);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn an_issuer_that_stalls_or_is_not_trusted_delays_no_other() {
    let signer = Signer::new("first");
    let issuer = Issuer::start(&signer).await;
    let untrusted = Issuer::start(&signer).await;
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let entries = [
        ListedCluster { issuer: format!("https://{}", silent.local_addr().unwrap()), ..issuer.entry("a") },
        ListedCluster { issuer: untrusted.url.clone(), ..issuer.entry("b") },
        issuer.entry("east"),
    ];
    let hub = Hub::with_joins(Setup { nodes: 1, ..Setup::default() }, &entries).await;

    eventually("the join", async || join(&hub, &issuer, &signer, "east").await.ok()).await;
    eventually("the reasons", async || {
        let entries = hub.client.list_join_entries().await.unwrap().entries;
        (entries[0].keys_error.contains("no response") && entries[1].keys_error.contains("certificate")).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn an_issuer_that_asks_for_fewer_requests_gets_them() {
    let signer = Signer::new("first");
    let cached = Issuer::answering(&signer, "200 OK\r\ncache-control: max-age=604800").await;
    let throttling = Issuer::answering(&signer, "429 Too Many Requests").await;
    let unavailable = Issuer::answering(&signer, "503 Service Unavailable\r\nretry-after: 600").await;
    let plain = Issuer::start(&signer).await;
    let entries = [cached.entry("a"), throttling.entry("b"), unavailable.entry("c"), plain.entry("d")];
    let hub = Hub::with_joins(Setup { nodes: 1, ..Setup::default() }, &entries).await;

    let requests = |issuer: &Issuer| issuer.requests.load(Ordering::Relaxed);
    eventually("the second fetch from an issuer without wishes", async || (requests(&plain) >= 4).then_some(())).await;
    assert_eq!([&cached, &throttling, &unavailable].map(requests), [2, 1, 1]);

    let error = &hub.client.list_join_entries().await.unwrap().entries[1].keys_error;
    assert!(error.contains("429") && error.contains("hint: wait"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn an_issuer_that_differs_in_a_trailing_slash_is_reported() {
    let signer = Signer::new("first");
    let mut issuer = Issuer::start(&signer).await;
    let hint = format!("hint: set `issuer` to {:?}", issuer.url);
    issuer.url.push('/');
    let hub = hub_of(&issuer).await;

    let error = &hub.client.list_join_entries().await.unwrap().entries[0].keys_error;
    assert!(error.ends_with(&hint), "{error}");

    // A token that is spelled like the entry is still accepted.
    join(&hub, &issuer, &signer, "east").await.unwrap();
}
