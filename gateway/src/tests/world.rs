//! The mesh `demo` with the clusters `east` and `west`: their CAs, views, gateways, and a workload in `east` that calls
//! `default/reviews` in `west`.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};

use api::tunnel::{Denied, Header, Reply, reply};
use http::{HeaderName, HeaderValue};
use identity::{ClusterCa, Credentials, PeerPolicy, Svid, TrustBundles, connect_tls};
use mesh::model::{
    ClusterName, Endpoint, ExportPolicy, Group, GroupKey, Import, MeshId, MeshInfo, Namespace, Protocol, RemoteCluster,
    RemoteGateway, Service, ServiceName, ServicePort, SpiffeId, TrustDomain, View,
};
use mesh::transport::{TunnelMode, TunnelRequest};
use proxy::hbone::{Connecting, H2Client, H2Io, ResponseError, Settings};
use proxy::transport::tunnel;
use telemetry::{AccessLog, Registry, Shutdown};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use crate::flows::quota::PeerQuotas;
use crate::{GatewayComponents, RunError, RunningGateway, TunnelSettings};

pub(crate) const HOUR: Duration = Duration::from_secs(3600);
/// The address of the one endpoint of reviews in the view; connections go to the backend instead.
const POD: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 0, 0, 21));

pub(crate) fn id(text: &str) -> SpiffeId {
    text.parse().unwrap()
}

pub(crate) fn cluster(name: &str) -> ClusterName {
    ClusterName::new(name).unwrap()
}

pub(crate) fn service(name: &str) -> ServiceName {
    ServiceName::new(Namespace::new("default").unwrap(), name).unwrap()
}

/// The certificate authorities.
pub(crate) struct Trust {
    pub(crate) east: ClusterCa,
    pub(crate) west: ClusterCa,
    /// The relay, in the tests that have one.
    pub(crate) north: ClusterCa,
    /// Claims to be `east` but is not.
    pub(crate) impostor: ClusterCa,
    _directories: Vec<TempDir>,
}

impl Trust {
    pub(crate) fn new() -> Self {
        identity::install_crypto();
        let mut directories = Vec::new();
        let mut ca = |trust_domain: &str| {
            let directory = tempfile::tempdir().unwrap();
            let ca = ClusterCa::create(directory.path(), &TrustDomain::new(trust_domain).unwrap()).unwrap();
            directories.push(directory);
            ca
        };
        let east = ca("east.demo");
        let west = ca("west.demo");
        let impostor = ca("east.demo");
        let north = ca("north.demo");
        Self { east, west, north, impostor, _directories: directories }
    }

    pub(crate) fn bundles(&self) -> TrustBundles {
        [&self.east, &self.west, &self.north].into_iter().map(|ca| ca.bundle(1).unwrap()).collect()
    }

    /// Credentials of `name` from `ca`, valid now.
    pub(crate) fn credentials(&self, ca: &ClusterCa, name: &str) -> Credentials {
        let now = SystemTime::now();
        self.with_validity(ca, name, now - HOUR, now + HOUR)
    }

    pub(crate) fn with_validity(&self, ca: &ClusterCa, name: &str, from: SystemTime, to: SystemTime) -> Credentials {
        let svid: Svid = ca.issue_with_validity(&id(name), from, to).unwrap();
        Credentials::fixed(svid, self.bundles())
    }

    pub(crate) fn web(&self) -> Credentials {
        self.credentials(&self.east, "spiffe://east.demo/ns/default/sa/web")
    }

    pub(crate) fn east_gateway(&self) -> Credentials {
        self.credentials(&self.east, "spiffe://east.demo/ns/isthmus-system/sa/gateway")
    }

    pub(crate) fn west_gateway(&self) -> Credentials {
        self.credentials(&self.west, "spiffe://west.demo/ns/isthmus-system/sa/gateway")
    }
}

pub(super) fn own(name: &str) -> Option<Arc<MeshInfo>> {
    Some(Arc::new(MeshInfo {
        mesh_id: MeshId::new("demo").unwrap(),
        cluster: cluster(name),
        trust_domain: TrustDomain::new(format!("{name}.demo")).unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    }))
}

pub(super) fn remote(name: &str, gateways: &[SocketAddr]) -> BTreeMap<ClusterName, Arc<RemoteCluster>> {
    let gateway = |(n, address): (usize, &SocketAddr)| RemoteGateway {
        name: format!("gateway-{}", n + 1),
        quic_address: address.to_string(),
        tcp_address: None,
    };
    let remote = RemoteCluster {
        name: cluster(name),
        trust_domain: TrustDomain::new(format!("{name}.demo")).unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        gateways: gateways.iter().enumerate().map(gateway).collect(),
        imported: !gateways.is_empty(),
        stale_since_ms: None,
        share_percent: 100,
        scope: None,
        peering: Default::default(),
    };
    BTreeMap::from([(cluster(name), Arc::new(remote))])
}

fn reviews(name: &str) -> Service {
    Service {
        config: Default::default(),
        name: service(name),
        global: false,
        headless: false,
        clusterset_addresses: Vec::new(),
        listeners: Default::default(),
        cluster_addresses: Vec::new(),
        is_defined_locally: false,
        ports: [("http", Protocol::Http), ("datagrams", Protocol::Udp)]
            .map(|(name, protocol)| ServicePort { name: name.into(), number: 9080, protocol })
            .to_vec(),
        endpoints: Vec::new(),
        export: None,
        imports: BTreeMap::new(),
    }
}

/// `east` imports `reviews`, and `secret` by an outdated view, from `west` behind these gateways.
pub(crate) fn east_view(gateways: &[SocketAddr]) -> View {
    let import = |name: &str| {
        let mut service = reviews(name);
        let key = GroupKey { service_account: name.into(), ..GroupKey::default() };
        let groups = vec![Group { key: key.into(), meshed: true, healthy: 1, hashed_pods: Vec::new() }];
        service.imports.insert(
            cluster("west"),
            Import {
                serial: 1,
                tls_ports: Default::default(),
                routes: Vec::new(),
                ports: service.ports.clone(),
                groups,
                pods: Vec::new(),
                target_ports: Default::default(),
            },
        );
        (service.name.clone(), Arc::new(service))
    };
    let services = vec![import("reviews"), import("secret")].into();
    View { revision: 7, mesh: own("east"), clusters: remote("west", gateways), services, ..View::default() }
}

/// `west` exports `reviews`, and runs `secret` without exporting it.
pub(crate) fn west_view() -> View {
    let local = |name: &str, export| {
        let mut service = reviews(name);
        service.export = export;
        service.endpoints.push(Endpoint {
            other_addresses: Vec::new(),
            plain_ports: Default::default(),
            pod_number: None,
            unmeshed_identity: None,
            weight: 1,
            name: format!("{name}-1"),
            address: POD,
            ports: BTreeMap::from([(9080, 9080)]),
            identity: Some(id(&format!("spiffe://west.demo/ns/default/sa/{name}"))),
            labels: Default::default(),
            locality: String::new(),
            ready: true,
            hostname: None,
        });
        (service.name.clone(), Arc::new(service))
    };
    let services = vec![local("reviews", Some(ExportPolicy::Everyone)), local("secret", None)].into();
    View { revision: 9, mesh: own("west"), clusters: remote("east", &[]), services, ..View::default() }
}

/// Certificates that a test has issued.
#[derive(Default)]
pub(crate) struct FixedIdentities(pub(crate) BTreeMap<SpiffeId, Credentials>);

impl crate::IdentityProvider for FixedIdentities {
    fn follow(&self, _wanted: &BTreeSet<SpiffeId>) {}

    fn credentials(&self, identity: &SpiffeId) -> Option<Credentials> {
        self.0.get(identity).cloned()
    }
}

/// A gateway with its handles for tests.
pub(crate) struct Gateway {
    pub(crate) running: RunningGateway,
    pub(crate) view: watch::Sender<Arc<View>>,
    pub(crate) shutdown: Shutdown,
    pub(crate) registry: Registry,
}

impl Gateway {
    pub(crate) fn hbone(&self) -> SocketAddr {
        self.running.hbone_address()
    }

    pub(crate) fn quic(&self) -> SocketAddr {
        self.running.quic_address().unwrap()
    }
}

/// An address of 127/8 that nothing else in this process uses, and hardly anything in another: a port of it that was free a moment ago
/// still is.
pub(crate) fn own_address() -> IpAddr {
    static NEXT: AtomicU16 = AtomicU16::new(1);
    let [_, _, a, b] = std::process::id().to_be_bytes();
    let [high, low] = NEXT.fetch_add(1, Ordering::Relaxed).to_be_bytes();
    Ipv4Addr::new(127, 64 + (a & 0x3f), b.wrapping_add(high), low).into()
}

/// A TCP listener on a port of the address that is free for UDP too.
pub(crate) async fn tunnel_port(address: IpAddr) -> TcpListener {
    loop {
        let tcp = TcpListener::bind((address, 0)).await.unwrap();
        if std::net::UdpSocket::bind(tcp.local_addr().unwrap()).is_ok() {
            return tcp;
        }
    }
}

/// Starts a gateway whose endpoints are all at `backend`.
pub(crate) async fn gateway(trust_domain: &str, credentials: Credentials, view: View, backend: SocketAddr) -> Gateway {
    gateway_with(trust_domain, credentials, view, backend, |_, _| {}).await
}

/// As [`gateway`], with some components or quotas changed.
pub(crate) async fn gateway_with(
    trust_domain: &str,
    credentials: Credentials,
    view: View,
    backend: SocketAddr,
    change: impl FnOnce(&mut GatewayComponents, &mut PeerQuotas),
) -> Gateway {
    try_gateway_with(trust_domain, credentials, view, backend, change).await.unwrap()
}

/// As [`gateway_with`], for gateways that cannot start.
pub(crate) async fn try_gateway_with(
    trust_domain: &str,
    credentials: Credentials,
    view: View,
    backend: SocketAddr,
    change: impl FnOnce(&mut GatewayComponents, &mut PeerQuotas),
) -> Result<Gateway, RunError> {
    let address = own_address();
    let tcp = tunnel_port(address).await;
    let (view_tx, view) = watch::channel(Arc::new(view));
    let shutdown = Shutdown::manual();
    let registry = Registry::new("gateway");
    let mut parts = GatewayComponents {
        name: "gateway-1".into(),
        process: rand::random_range(1..=u64::MAX),
        shares: Default::default(),
        trust_domain: TrustDomain::new(trust_domain).unwrap(),
        view,
        credentials,
        hbone: TcpListener::bind((address, 0)).await.unwrap(),
        quic: tcp.local_addr().unwrap(),
        tcp: Some(tcp),
        tunnel: TunnelSettings::default(),
        lanes: Default::default(),
        state_dir: None,
        registry: registry.clone(),
        access: AccessLog::disabled(),
        shutdown: shutdown.clone(),
        drain: Duration::from_secs(20),
        namespace: Namespace::new(mesh::model::SYSTEM_NAMESPACE).unwrap(),
        identities: Arc::new(FixedIdentities::default()),
        client_pods: discovery::ClientPods::start(|_| std::future::ready(Vec::new())),
        limiter: Default::default(),
    };
    let dial = move |_: SocketAddr| crate::flows::context::dial_tcp(backend);
    let mut bounds = PeerQuotas::default();
    change(&mut parts, &mut bounds);
    let running = crate::startup::east_west::start_with(parts, Arc::new(dial), bounds)?;
    Ok(Gateway { running, view: view_tx, shutdown, registry })
}

/// The time in which this process ran. It stands still while the machine does not schedule the process, so that it
/// measures the gateways and not the load of the machine.
pub(crate) struct OwnTime {
    micros: Arc<AtomicU64>,
    _counting: AbortOnDropHandle<()>,
}

impl OwnTime {
    /// More than this between two ticks is time in which nothing ran.
    const LOOK_MAX: Duration = Duration::from_millis(30);

    pub(crate) fn begin() -> Self {
        let micros = Arc::new(AtomicU64::new(0));
        let counted = Arc::clone(&micros);
        let counting = telemetry::spawn(async move {
            let mut last_tick = Instant::now();
            loop {
                tokio::time::sleep(Duration::from_millis(10)).await;
                let now = Instant::now();
                let ran = now.duration_since(last_tick).min(Self::LOOK_MAX);
                counted.fetch_add(u64::try_from(ran.as_micros()).unwrap_or(u64::MAX), Ordering::Relaxed);
                last_tick = now;
            }
        });
        Self { micros, _counting: AbortOnDropHandle::new(counting) }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        Duration::from_micros(self.micros.load(Ordering::Relaxed))
    }
}

/// Both clusters, with one gateway each.
pub(crate) struct World {
    pub(crate) trust: Trust,
    pub(crate) east: Gateway,
    pub(crate) west: Gateway,
}

impl World {
    /// `backend` is the server in `west`.
    pub(crate) async fn new(backend: SocketAddr) -> Self {
        let trust = Trust::new();
        let west = gateway("west.demo", trust.west_gateway(), west_view(), backend).await;
        let east = gateway("east.demo", trust.east_gateway(), east_view(&[west.quic()]), backend).await;
        super::health::until_usable(&east, 1).await;
        Self { trust, east, west }
    }

    /// The workload's connection to its gateway.
    pub(crate) async fn web(&self) -> H2Client {
        connect_hbone(self.east.hbone(), &self.trust.web()).await.unwrap()
    }
}

/// Connects to an HBONE listener.
pub(crate) async fn connect_hbone(address: SocketAddr, credentials: &Credentials) -> Result<H2Client, String> {
    let config = credentials.client_config(PeerPolicy::AnyKnown, &[b"h2"]).map_err(|error| error.to_string())?;
    let stream = TcpStream::connect(address).await.map_err(|error| error.to_string())?;
    let connected = connect_tls(config, stream, Duration::from_secs(5)).await;
    let (stream, _) = connected.map_err(|error| error.to_string())?;
    H2Client::handshake(stream, &Settings::default()).await.map_err(|error| error.to_string())
}

/// A request of the workload `web`.
pub(crate) fn request(name: &str) -> TunnelRequest {
    TunnelRequest {
        service: service(name),
        port: 9080,
        udp: false,
        cluster: cluster("west"),
        group: None,
        pod: None,
        mode: TunnelMode::Mesh,
        source: id("spiffe://east.demo/ns/default/sa/web"),
        is_move: false,
    }
}

pub(crate) async fn open(hbone: &H2Client, request: &TunnelRequest) -> Connecting {
    let value = tunnel::to_header_value(&Header::from(request)).unwrap();
    let headers: Vec<(HeaderName, HeaderValue)> = vec![(HeaderName::from_static(api::TUNNEL_HEADER), value)];
    hbone.connect("reviews.default.svc.clusterset.local:9080", headers).await.unwrap()
}

/// The denial of a flow that must be denied.
pub(crate) async fn denial(hbone: &H2Client, request: &TunnelRequest) -> Denied {
    match open(hbone, request).await.answer.await {
        Err(ResponseError::Refused(parts)) => match tunnel::reply_of(&parts.headers) {
            Some(Reply { reply: Some(reply::Reply::Denied(denied)) }) => denied,
            other => panic!("no denial but {other:?}"),
        },
        other => panic!("not refused but {other:?}"),
    }
}

/// Sends `question`, ends, and reads the whole answer.
pub(crate) async fn ask(hbone: &H2Client, question: &[u8]) -> Result<Vec<u8>, String> {
    let Connecting { io, answer } = open(hbone, &request("reviews")).await;
    let (mut reader, mut writer): (_, _) = H2Io::split(io);
    let sending = async {
        writer.write_all(question).await?;
        writer.shutdown().await
    };
    let mut received = Vec::new();
    let (sent, read) = tokio::join!(sending, reader.read_to_end(&mut received));
    answer.await.map_err(|error| error.to_string())?;
    sent.map_err(|error| error.to_string())?;
    read.map_err(|error| error.to_string())?;
    Ok(received)
}

/// A server that echoes everything, and ends when the client has ended.
pub(crate) async fn echo() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    telemetry::spawn(async move {
        loop {
            let (mut stream, _) = listener.accept().await.unwrap();
            telemetry::spawn(async move {
                let (mut reader, mut writer) = stream.split();
                let _ = tokio::io::copy(&mut reader, &mut writer).await;
                let _ = writer.shutdown().await;
            });
        }
    });
    address
}
