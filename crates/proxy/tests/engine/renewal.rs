//! Connections that outlive the certificates of their handshake.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use identity::{Credentials, EndReason, PeerPolicy, Renewal, RenewalError, Side, Svid, TrustBundles};
use mesh::model::{MTLS_PORT, MtlsMode, Protocol, Revocations, SpiffeId};
use proxy::hbone;
use proxy::io::detect::HTTP2_PREFACE;
use proxy::io::stream::Io;
use proxy::transport::pool::gateways::Gateways;
use proxy::transport::renewal;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::wire::{read_head, send};
use crate::world::*;

/// The lifetime of first certificates: enough to open a flow on a busy machine.
const BRIEF: Duration = Duration::from_secs(6);
const HOUR: Duration = Duration::from_secs(3600);
const PROMISED: Duration = Duration::from_secs(5);
const LIMIT: Duration = Duration::from_secs(60);

/// Credentials that a test changes.
struct Identity {
    cluster: &'static str,
    id: SpiffeId,
    svid: watch::Sender<Option<Arc<Svid>>>,
    bundles: watch::Sender<Arc<TrustBundles>>,
}

impl Identity {
    fn new(world: &World, cluster: &'static str, account: &str, ttl: Duration) -> Self {
        let id = id(cluster, account);
        let svid = watch::Sender::new(Some(Arc::new(world.svid(cluster, &id, ttl))));
        Self { cluster, id, svid, bundles: watch::Sender::new(Arc::new(world.bundles())) }
    }

    fn credentials(&self) -> Credentials {
        Credentials::new(self.svid.subscribe(), self.bundles.subscribe())
    }

    fn renew(&self, world: &World) {
        self.svid.send_replace(Some(Arc::new(world.svid(self.cluster, &self.id, HOUR))));
    }

    fn expiry(&self) -> SystemTime {
        self.credentials().svid().unwrap().not_after()
    }

    fn revoke(&self, id: &SpiffeId) {
        let revocations = Arc::new(Revocations { ids: [id.clone()].into(), ..Revocations::default() });
        self.bundles.send_modify(|bundles| Arc::make_mut(bundles).set_revocations(revocations));
    }
}

/// One open flow from `web` in east to `reviews`.
struct Flow {
    web: Identity,
    reviews: Identity,
    client: TcpStream,
    app: TcpStream,
    _proxies: (Client, Server, Gateway),
}

impl Flow {
    /// An opaque connection, or an HTTP response without an end, to a server in `cluster`.
    async fn open(world: &World, (cluster, protocol): (&'static str, Protocol), ttl: Duration) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let web = Identity::new(world, "east", "web", ttl);
        let reviews = Identity::new(world, cluster, "reviews", ttl);
        let view = ViewBuilder::cluster(cluster).workload("reviews", protocol, MtlsMode::Strict);
        let server = Server::start(reviews.credentials(), view, listener.local_addr().unwrap(), address()).await;
        let gateway = Gateway::start(world, "g", Behavior::Pipe((server.ip, MTLS_PORT).into())).await;
        let view = match cluster {
            "east" => ViewBuilder::cluster("east").local("reviews", protocol, &[server.ip]),
            _ => ViewBuilder::cluster("east").import("reviews", protocol).gateway("g", gateway.address),
        };
        let sidecar = Client::start_with_credentials(web.credentials(), view);
        let request = "GET / HTTP/1.1\r\nhost: reviews.default.svc.clusterset.local:9080\r\n\r\n";
        let mut client = send(sidecar.capture("reviews").await, request).await;
        let mut app = listener.accept().await.unwrap().0;
        read_head(&mut app).await;
        app.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 1000000\r\n\r\n").await.unwrap();
        read_head(&mut client).await;
        Self { web, reviews, client, app, _proxies: (sidecar, server, gateway) }
    }

    async fn is_open(&mut self) -> bool {
        self.app.write_u8(7).await.is_ok() && self.client.read_u8().await.is_ok()
    }

    /// Waits for the end of the flow, and returns how long after `cause` that was.
    async fn end_after(&mut self, cause: SystemTime) -> Duration {
        assert!(timeout(LIMIT, self.client.read_u8()).await.expect("the flow is still open").is_err());
        SystemTime::now().duration_since(cause).expect("the flow ended too early")
    }
}

const PATHS: [(&str, Protocol); 4] =
    [("east", Protocol::Tcp), ("east", Protocol::Http), ("west", Protocol::Tcp), ("west", Protocol::Http)];

/// Runs a test on all paths at once.
async fn on_every_path<F>(test: impl Fn(Arc<World>, (&'static str, Protocol)) -> F)
where
    F: Future<Output = ()> + Send + 'static,
{
    let world = Arc::new(World::new());
    let tests: tokio::task::JoinSet<()> = PATHS.into_iter().map(|path| test(world.clone(), path)).collect();
    tests.join_all().await;
}

/// A flow whose first certificates expired longer ago than any grace period.
async fn renewed_flow(world: &World, path: (&'static str, Protocol)) -> Flow {
    let mut flow = Flow::open(world, path, BRIEF).await;
    flow.web.renew(world);
    flow.reviews.renew(world);
    let mut not_renewed = Flow::open(world, path, BRIEF + Duration::from_secs(1)).await;
    not_renewed.end_after(not_renewed.web.expiry().min(not_renewed.reviews.expiry())).await;
    assert!(flow.is_open().await, "{path:?}");
    flow
}

#[tokio::test]
async fn a_flow_outlives_renewed_certificates_until_its_client_is_revoked() {
    on_every_path(|world, path| async move {
        let mut flow = renewed_flow(&world, path).await;
        let revoked = SystemTime::now();
        flow.reviews.revoke(&flow.web.id);
        assert!(flow.end_after(revoked).await <= PROMISED, "{path:?}");
    })
    .await;
}

#[tokio::test]
async fn a_flow_outlives_renewed_certificates_until_its_server_is_no_longer_trusted() {
    on_every_path(|world, path| async move {
        let mut flow = renewed_flow(&world, path).await;
        let other_roots = Arc::new(World::new().bundles());
        let replaced = SystemTime::now();
        flow.web.bundles.send_replace(other_roots);
        assert!(flow.end_after(replaced).await <= PROMISED, "{path:?}");
    })
    .await;
}

#[tokio::test]
async fn a_flow_ends_when_only_its_client_renews() {
    on_every_path(|world, path| async move {
        let mut flow = Flow::open(&world, path, BRIEF).await;
        flow.web.renew(&world);
        assert!(flow.end_after(flow.reviews.expiry()).await <= PROMISED, "{path:?}");
    })
    .await;
}

#[tokio::test]
async fn a_flow_ends_when_only_its_server_renews() {
    on_every_path(|world, path| async move {
        let mut flow = Flow::open(&world, path, BRIEF).await;
        flow.reviews.renew(&world);
        assert!(flow.end_after(flow.web.expiry()).await <= PROMISED, "{path:?}");
    })
    .await;
}

#[tokio::test]
async fn a_certificate_of_another_identity_ends_the_flow() {
    on_every_path(|world, path| async move {
        let mut flow = Flow::open(&world, path, 3 * BRIEF).await;
        let expiry = flow.web.expiry();
        let replaced = SystemTime::now();
        flow.reviews.renew(&world);
        flow.web.svid.send_replace(Some(Arc::new(world.svid("east", &id("east", "admin"), HOUR))));
        flow.end_after(replaced).await;
        assert!(SystemTime::now() < expiry, "{path:?}: it lasted until its certificate expired");
    })
    .await;
}

/// Expiry does not clean up after a connection that renews, so its stream of path events must not keep it open.
#[tokio::test]
async fn a_connection_to_a_gateway_closes_when_neither_the_pool_nor_a_flow_needs_it() {
    let world = World::new();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at: SocketAddr = listener.local_addr().unwrap();
    let gateway = ViewBuilder::cluster("east").gateway("g", at).0.gateways.values().next().unwrap().clone();
    let config = world.credentials("east", &gateway.identity).server_config(PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
    let served = telemetry::spawn(async move {
        let (tls, _) = identity::accept_tls(config, listener.accept().await.unwrap().0, LIMIT).await.unwrap();
        let keep_open = |incoming: hbone::Incoming| async move {
            let _stream = incoming.accept(Vec::new());
            std::future::pending::<()>().await;
        };
        hbone::serve(tls, &hbone::Settings::default(), Default::default(), keep_open).await
    });
    let credentials = world.credentials("east", &id("east", "web"));
    let gateways =
        Arc::new(Gateways::new(credentials, dial::Dialer::unmarked(), Arc::new(Arc::default), Arc::new(|_, _| {})));
    gateways.open(&gateway, "a:1", Vec::new(), LIMIT).await.unwrap().connecting.answer.await.unwrap();
    drop(gateways);
    timeout(LIMIT / 3, served).await.expect("the connection is still open").unwrap().unwrap();
}

#[tokio::test]
async fn a_proof_from_another_connection_ends_the_connection() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    let web = Identity::new(&world, "east", "web", HOUR);
    let connect = async || {
        let config = web.credentials().client_config(PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
        let stream = TcpStream::connect((server.ip, MTLS_PORT)).await.unwrap();
        identity::connect_tls(config, stream, LIMIT).await.unwrap()
    };
    let (own, mut peer) = connect().await;
    let (other, _) = connect().await;
    let export =
        |output: &mut [u8], label: &[u8]| own.get_ref().1.export_keying_material(output, label, None).map(drop);
    // Without a first certificate, the proof is due at once.
    let (mut outbox, _) = {
        let svid = web.svid.send_replace(None);
        let renewal = Renewal::prepare(&web.credentials());
        web.svid.send_replace(svid);
        renewal.bind(Side::Client, &mut peer, export).unwrap()
    };
    let proof = outbox.next_proof().await;
    let length = u32::try_from(proof.len()).unwrap().to_be_bytes();
    let mut connections = Vec::new();
    for mut tls in [own, other] {
        let settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        tls.write_all(&[HTTP2_PREFACE, &settings, &length[1..], &[0xf5, 0, 0, 0, 0, 0], &proof].concat())
            .await
            .unwrap();
        connections.push(telemetry::spawn(is_told_to_go_away(tls)));
    }
    let other = connections.remove(1);
    let own = connections.remove(0);
    assert!(timeout(LIMIT, other).await.unwrap().unwrap());
    assert!(!own.is_finished());
}

/// Reads frames until a GOAWAY, or until the connection ends without one.
async fn is_told_to_go_away(mut tls: impl AsyncRead + Unpin) -> bool {
    let mut head = [0; 9];
    while tls.read_exact(&mut head).await.is_ok() && head[3] != 7 {
        let length = u32::from_be_bytes([0, head[0], head[1], head[2]]);
        tls.read_exact(&mut vec![0; length as usize]).await.unwrap();
    }
    head[3] == 7
}

/// The pipe is so small that most writes end inside a frame. The server has sent GOAWAY, so no stream can be opened.
#[tokio::test]
async fn proofs_pass_between_the_frames_of_a_busy_connection_and_do_not_disturb_an_old_peer() {
    for is_server_old in [false, true] {
        let world = World::new();
        let [web, reviews] = ["web", "reviews"].map(|account| Identity::new(&world, "east", account, HOUR));
        let of_web = web.credentials();
        let of_reviews = reviews.credentials();
        let (near, far) = tokio::io::duplex(1000);
        let config = of_web.client_config(PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
        let connected = renewal::connect_tls(&of_web, config, near, LIMIT);
        let accepted = async {
            let config = of_reviews.server_config(PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
            let boxed = |io, peer| -> (Box<dyn Io>, _) { (io, peer) };
            match is_server_old {
                true => identity::accept_tls(config, far, LIMIT).await.map(|(io, peer)| boxed(Box::new(io), peer)),
                false => {
                    let accepted = renewal::accept_tls(&of_reviews, config, far, LIMIT).await;
                    accepted.map(|(io, peer)| boxed(Box::new(io), peer))
                }
            }
        };
        let ((near, _), (far, peer)) = tokio::try_join!(Box::pin(connected), Box::pin(accepted)).unwrap();
        let drain = tokio_util::sync::CancellationToken::new();
        let echo = |incoming: hbone::Incoming| async move {
            let (mut reader, mut writer) = incoming.accept(Vec::new()).unwrap().split();
            let _ended = tokio::io::copy(&mut reader, &mut writer).await;
        };
        let draining = drain.clone();
        telemetry::spawn(async move { hbone::serve(far, &hbone::Settings::default(), draining, echo).await });
        let connection = hbone::H2Client::handshake(near, &hbone::Settings::default()).await.unwrap();
        let hbone::Connecting { io, answer } = connection.connect("a:1", Vec::new()).await.unwrap();
        answer.await.unwrap();
        drain.cancel();

        let (mut reader, mut writer) = io.split();
        let sent: Vec<u8> = (0..4_000_000_u32).map(|index| (index % 251) as u8).collect();
        let send = async {
            for chunk in sent.chunks(100_003) {
                for identity in [&web, &reviews] {
                    identity.renew(&world);
                }
                for piece in chunk.chunks(40_001) {
                    writer.write_all(piece).await.unwrap();
                    // A change of the bundles makes a delayed proof due.
                    [&web, &reviews].iter().for_each(|identity| identity.bundles.send_modify(|_| {}));
                    tokio::task::yield_now().await;
                }
            }
        };
        let mut received = vec![0; sent.len()];
        let ((), read) = tokio::join!(send, reader.read_exact(&mut received));
        assert!(read.is_ok() && received == sent, "{read:?}");
        if !is_server_old {
            web.svid.send_replace(reviews.credentials().svid());
            let reason = timeout(LIMIT, of_reviews.wait_for_expiry(&peer)).await.unwrap();
            assert_eq!(reason, EndReason::InvalidRenewal(RenewalError::OtherIdentity(reviews.id.clone())));
        }
    }
}
