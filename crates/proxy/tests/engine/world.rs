//! Two clusters, their certificate authorities, and their workloads.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime};

use api::tunnel::{Accepted, Denied, PathEvent, Reply, reply};
use bytes::Bytes;
use http::{HeaderName, HeaderValue, Method, Request, Response};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo};
use identity::{ClusterCa, Credentials, PeerPolicy, Svid, TrustBundles};
use mesh::model::*;
use parking_lot::Mutex;
use proxy::hbone;
use proxy::http::body::{self, Body};
use proxy::http::serve::serve;
use proxy::inbound::{AppPort, Inbound, InboundConfig};
use proxy::io::listen::{Lifecycle, ListenerLimits};
use proxy::outbound::{OriginalDestination, Outbound, OutboundConfig};
use proxy::policy::enforcer::PolicyEnforcer;
use proxy::records::access::{Record, Recorder};
use proxy::records::metrics::Metrics;
use proxy::transport::resolve::{Resolve, SystemResolver};
use proxy::transport::tunnel;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{broadcast, mpsc, watch};

pub(crate) const PORT: u16 = 9080;
/// A second port of every application, for views in which a pod's port differs from its service's port.
pub(crate) const TARGET_PORT: u16 = 19080;

/// An address of 127/8 that is unique in this process, and hardly ever used in another.
pub(crate) fn address() -> IpAddr {
    static NEXT: AtomicU32 = AtomicU32::new(1);
    let next = NEXT.fetch_add(1, Ordering::Relaxed);
    let process = std::process::id();
    Ipv4Addr::new(127, 64 + (process % 128) as u8, (process / 128 % 256) as u8, next as u8).into()
}

pub(crate) fn td(cluster: &str) -> TrustDomain {
    TrustDomain::new(format!("{cluster}.demo")).unwrap()
}

pub(crate) fn id(cluster: &str, account: &str) -> SpiffeId {
    SpiffeId::new(td(cluster), Namespace::new("default").unwrap(), account).unwrap()
}

pub(crate) fn service(name: &str) -> ServiceName {
    ServiceName::new(Namespace::new("default").unwrap(), name).unwrap()
}

/// The certificate authorities of both clusters.
pub(crate) struct World {
    _directory: tempfile::TempDir,
    authorities: BTreeMap<&'static str, ClusterCa>,
}

impl World {
    pub(crate) fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let authorities = ["east", "west", "evil"]
            .map(|name| (name, ClusterCa::load_or_create(&directory.path().join(name), &td(name)).unwrap()));
        Self { authorities: authorities.into(), _directory: directory }
    }

    pub(crate) fn svid(&self, cluster: &str, id: &SpiffeId, ttl: Duration) -> Svid {
        self.authorities[cluster].issue_with_new_key(id, ttl, SystemTime::now()).unwrap()
    }

    pub(crate) fn bundles(&self) -> TrustBundles {
        let mut bundles = TrustBundles::new();
        for cluster in ["east", "west"] {
            bundles.insert(self.authorities[cluster].bundle(1).unwrap());
        }
        bundles
    }

    pub(crate) fn credentials(&self, cluster: &str, id: &SpiffeId) -> Credentials {
        Credentials::fixed(self.svid(cluster, id, Duration::from_secs(3600)), self.bundles())
    }
}

/// Builds views.
#[derive(Clone)]
pub(crate) struct ViewBuilder(pub(crate) View);

impl ViewBuilder {
    pub(crate) fn cluster(name: &str) -> Self {
        let mesh = MeshInfo {
            mesh_id: MeshId::new("demo").unwrap(),
            cluster: ClusterName::new(name).unwrap(),
            trust_domain: td(name),
            roots: Vec::new(),
            bundle_serial: 1,
            evacuation: None,
            host_names: Default::default(),
            holder_epoch: mesh::model::HolderEpoch::Untracked,
        };
        let other = if name == "east" { "west" } else { "east" };
        let clusters = BTreeMap::from([(ClusterName::new(other).unwrap(), Arc::new(member(other)))]);
        Self(View { revision: 1, mesh: Some(Arc::new(mesh)), clusters, ..View::default() })
    }

    fn service(mut self, name: &str, change: impl FnOnce(&mut Service)) -> Self {
        let empty = || Service {
            config: Default::default(),
            name: service(name),
            global: false,
            headless: false,
            clusterset_addresses: Vec::new(),
            listeners: Default::default(),
            cluster_addresses: Vec::new(),
            is_defined_locally: false,
            ports: Vec::new(),
            endpoints: Vec::new(),
            export: Some(ExportPolicy::Everyone),
            imports: BTreeMap::new(),
        };
        let mut edited = self.0.services.remove(&service(name)).map_or_else(empty, |service| (*service).clone());
        change(&mut edited);
        self.0.services.insert(service(name), Arc::new(edited));
        self.0.revision += 1;
        self
    }

    /// The same view with other routes or destination rules of a service.
    pub(crate) fn configure(self, name: &str, change: impl FnOnce(&mut ServiceConfig)) -> Self {
        self.service(name, |service| change(Arc::make_mut(&mut service.config)))
    }

    /// A local service with `protocol` and endpoints at these addresses.
    pub(crate) fn local(self, name: &str, protocol: Protocol, endpoints: &[IpAddr]) -> Self {
        let account = name.to_owned();
        self.endpoints(name, protocol, endpoints, PORT, Some(account))
    }

    pub(crate) fn endpoints(
        self,
        name: &str,
        protocol: Protocol,
        at: &[IpAddr],
        port: u16,
        account: Option<String>,
    ) -> Self {
        self.service(name, |service| {
            service.ports = vec![ServicePort { name: "main".into(), number: PORT, protocol }];
            service.endpoints = at
                .iter()
                .enumerate()
                .map(|(number, address)| Endpoint {
                    other_addresses: Vec::new(),
                    plain_ports: Default::default(),
                    pod_number: None,
                    unmeshed_identity: None,
                    weight: 1,
                    name: format!("{name}-{number}"),
                    address: *address,
                    ports: BTreeMap::from([(PORT, port)]),
                    identity: account.as_deref().map(|account| id("east", account)),
                    labels: Default::default(),
                    locality: String::new(),
                    ready: true,
                    hostname: None,
                })
                .collect();
        })
    }

    /// The same service in the cluster `west`.
    pub(crate) fn import(mut self, name: &str, protocol: Protocol) -> Self {
        let west = ClusterName::new("west").unwrap();
        let gateways =
            vec![RemoteGateway { name: "gateway-1".into(), quic_address: "127.0.0.1:1".into(), tcp_address: None }];
        let remote = RemoteCluster { gateways, imported: true, ..member("west") };
        self.0.clusters.insert(west.clone(), Arc::new(remote));
        let key = GroupKey { service_account: name.to_owned(), ..GroupKey::default() };
        self.service(name, |service| {
            let ports = vec![ServicePort { name: "main".into(), number: PORT, protocol }];
            service.ports.clone_from(&ports);
            service.imports.insert(
                west,
                Import {
                    serial: 1,
                    tls_ports: Default::default(),
                    routes: Vec::new(),
                    ports,
                    groups: vec![Group { key: key.into(), meshed: true, healthy: 1, hashed_pods: Vec::new() }],
                    pods: Vec::new(),
                    target_ports: Default::default(),
                },
            );
        })
    }

    pub(crate) fn gateway(mut self, name: &str, address: SocketAddr) -> Self {
        let identity = SpiffeId::system(td("east"), "gateway").unwrap();
        let gateway = LocalGateway { name: name.into(), hbone_address: address, identity };
        self.0.gateways.insert(name.into(), Arc::new(gateway));
        self
    }

    pub(crate) fn workload(mut self, name: &str, protocol: Protocol, mtls: MtlsMode) -> Self {
        let port = WorkloadPort {
            identifies_clients: None,
            number: PORT,
            name: "main".into(),
            protocol,
            service_ports: BTreeSet::from([PORT]),
            exports: BTreeMap::from([(PORT, ExportPolicy::Everyone)]),
            services: BTreeSet::from([format!("default/{name}").parse().unwrap()]),
        };
        self.0.workload = Some(Arc::new(Workload {
            locality: String::new(),
            config: Default::default(),
            namespace: Namespace::new("default").unwrap(),
            name: format!("{name}-1"),
            service_account: name.into(),
            labels: Default::default(),
            ports: vec![port],
            mtls,
            global_number: None,
        }));
        self
    }
}

/// Another cluster, from which nothing is imported.
fn member(name: &str) -> RemoteCluster {
    RemoteCluster {
        name: ClusterName::new(name).unwrap(),
        trust_domain: td(name),
        roots: Vec::new(),
        bundle_serial: 1,
        gateways: Vec::new(),
        imported: false,
        stale_since_ms: None,
        share_percent: 100,
        scope: None,
        peering: Default::default(),
    }
}

type Records = Arc<Mutex<Vec<Record>>>;

pub(crate) fn recorder() -> (Recorder, Records) {
    let records = Records::default();
    let sink = records.clone();
    (Recorder::new(Metrics::default(), move |record| sink.lock().push(record.clone())), records)
}

/// A sidecar in front of an application.
pub(crate) struct Server {
    pub(crate) ip: IpAddr,
    pub(crate) life: Lifecycle,
    pub(crate) records: Records,
    pub(crate) view: watch::Sender<Arc<View>>,
}

impl Drop for Server {
    fn drop(&mut self) {
        self.life.draining.cancel();
        self.life.ended.cancel();
    }
}

impl Server {
    pub(crate) async fn start(credentials: Credentials, view: ViewBuilder, app: SocketAddr, ip: IpAddr) -> Self {
        Self::start_with_limits(ListenerLimits::default(), credentials, view, app, ip).await
    }

    pub(crate) async fn start_with_limits(
        limits: ListenerLimits,
        credentials: Credentials,
        view: ViewBuilder,
        app: SocketAddr,
        ip: IpAddr,
    ) -> Self {
        let (view, directory) = watch::channel(Arc::new(view.0));
        let (recorder, records) = recorder();
        let life = Lifecycle::default();
        let outbound = Outbound::start(OutboundConfig {
            dialer: dial::Dialer::unmarked(),
            directory: Arc::new(directory.clone()),
            credentials: credentials.clone(),
            resolver: Arc::new(SystemResolver),
            recorder: recorder.clone(),
            life: life.clone(),
            namespace: Namespace::new("default").unwrap(),
        });
        let config = InboundConfig {
            unmeshed_server: None,
            host_hops: std::collections::BTreeMap::new(),
            dialer: dial::Dialer::unmarked(),
            directory: Arc::new(directory),
            credentials,
            recorder,
            policy_enforcer: PolicyEnforcer::new(outbound.own_calls(), Default::default()),
            life: life.clone(),
            limits,
            application: None,
            ports: [(PORT, Protocol::Auto), (PORT, Protocol::Udp), (TARGET_PORT, Protocol::Auto)]
                .map(|(number, protocol)| AppPort { number, app: Some(app), protocol })
                .to_vec(),
        };
        let inbound = Inbound::start(config);
        let mtls = TcpListener::bind((ip, MTLS_PORT)).await.unwrap();
        let plain = TcpListener::bind((ip, PORT)).await.unwrap();
        let one = inbound.clone();
        let two = inbound;
        telemetry::spawn(async move { one.serve_mtls(mtls).await });
        telemetry::spawn(async move { two.serve_plain(plain, PORT).await });
        Self { ip, life, records, view }
    }

    /// A meshed server of the service `name`.
    pub(crate) async fn start_meshed(
        world: &World,
        cluster: &str,
        name: &str,
        protocol: Protocol,
        app: SocketAddr,
    ) -> Self {
        let view = ViewBuilder::cluster(cluster).workload(name, protocol, MtlsMode::Permissive);
        Self::start(world.credentials(cluster, &id(cluster, name)), view, app, address()).await
    }
}

/// The client's side: an outbound engine and a port that captures.
pub(crate) struct Client {
    pub(crate) outbound: Outbound,
    pub(crate) records: Records,
    pub(crate) view: watch::Sender<Arc<View>>,
}

impl Client {
    pub(crate) fn start(world: &World, view: ViewBuilder) -> Self {
        Self::start_with_credentials(world.credentials("east", &id("east", "web")), view)
    }

    pub(crate) fn start_with_credentials(credentials: Credentials, view: ViewBuilder) -> Self {
        Self::start_with_view(credentials, view.workload("web", Protocol::Http, MtlsMode::Permissive))
    }

    /// Local to the workload that the view names.
    pub(crate) fn start_with_view(credentials: Credentials, view: ViewBuilder) -> Self {
        Self::launch(credentials, view, Arc::new(SystemResolver))
    }

    /// With another resolver.
    pub(crate) fn start_with_resolver(world: &World, view: ViewBuilder, resolver: Arc<dyn Resolve>) -> Self {
        let view = view.workload("web", Protocol::Http, MtlsMode::Permissive);
        Self::launch(world.credentials("east", &id("east", "web")), view, resolver)
    }

    fn launch(credentials: Credentials, view: ViewBuilder, resolver: Arc<dyn Resolve>) -> Self {
        let (view, directory) = watch::channel(Arc::new(view.0));
        let (recorder, records) = recorder();
        let config = OutboundConfig {
            dialer: dial::Dialer::unmarked(),
            directory: Arc::new(directory),
            credentials,
            resolver,
            recorder,
            life: Lifecycle::default(),
            namespace: Namespace::new("default").unwrap(),
        };
        Self { outbound: Outbound::start(config), records, view }
    }

    /// A port whose connections go to the service `name`.
    pub(crate) async fn capture(&self, name: &str) -> SocketAddr {
        self.capture_to(service(name).clusterset_host()).await
    }

    /// A port whose connections go to a host.
    pub(crate) async fn capture_to(&self, host: String) -> SocketAddr {
        self.capture_as(host, None).await
    }

    /// Like `capture_to`, but as if the connection came from another machine.
    pub(crate) async fn capture_as(&self, host: String, source: Option<SocketAddr>) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at = listener.local_addr().unwrap();
        let outbound = self.outbound.clone();
        telemetry::spawn(async move {
            while let Ok((stream, peer)) = listener.accept().await {
                let original_destination = OriginalDestination {
                    host: host.clone(),
                    port: PORT,
                    source: source.or(Some(peer)),
                    transparent: false,
                    udp: false,
                    claim: None,
                };
                let outbound = outbound.clone();
                telemetry::spawn(async move { outbound.stream(Box::new(stream), original_destination).await });
            }
        });
        at
    }

    /// One HTTP/1.1 request on a connection of its own.
    pub(crate) async fn http1(&self, name: &str, request: Request<Body>) -> Response<Bytes> {
        let at = self.capture(name).await;
        collect(http1(at, request).await).await
    }
}

pub(crate) async fn http1(at: SocketAddr, mut request: Request<Body>) -> Response<Incoming> {
    let stream = TcpStream::connect(at).await.unwrap();
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await.unwrap();
    telemetry::spawn(connection);
    request.headers_mut().entry("host").or_insert("reviews.default.svc.clusterset.local:9080".parse().unwrap());
    sender.send_request(request).await.unwrap()
}

pub(crate) async fn http2(at: SocketAddr) -> hyper::client::conn::http2::SendRequest<Body> {
    let stream = TcpStream::connect(at).await.unwrap();
    let (sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await.unwrap();
    telemetry::spawn(connection);
    sender
}

pub(crate) async fn collect(response: Response<Incoming>) -> Response<Bytes> {
    let (head, body) = response.into_parts();
    Response::from_parts(head, body.collect().await.unwrap().to_bytes())
}

pub(crate) fn get(path: &str) -> Request<Body> {
    Request::get(path).body(body::empty()).unwrap()
}

pub(crate) fn post(path: &str, bytes: impl Into<Bytes>) -> Request<Body> {
    Request::post(path).body(body::full(bytes)).unwrap()
}

/// An HTTP application: `/echo` returns the body with a trailer, anything else describes the request.
pub(crate) async fn http_app(name: &'static str) -> SocketAddr {
    app_with(move |request| async move { answer(name, request) }).await
}

pub(crate) async fn app_with<H, F>(handle: H) -> SocketAddr
where
    H: Fn(Request<Body>) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = Response<Body>> + Send + 'static,
{
    app_at(([127, 0, 0, 1], 0).into(), handle).await
}

pub(crate) async fn app_at<H, F>(at: SocketAddr, handle: H) -> SocketAddr
where
    H: Fn(Request<Body>) -> F + Clone + Send + Sync + 'static,
    F: Future<Output = Response<Body>> + Send + 'static,
{
    let listener = TcpListener::bind(at).await.unwrap();
    let at = listener.local_addr().unwrap();
    telemetry::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let handle = handle.clone();
            telemetry::spawn(async move {
                serve(
                    Box::new(stream),
                    &ListenerLimits::default(),
                    &Lifecycle::default(),
                    proxy::http::serve::handler(handle),
                )
                .await
            });
        }
    });
    at
}

pub(crate) fn answer(name: &str, request: Request<Body>) -> Response<Body> {
    if request.uri().path() == "/echo" {
        let trailers = async {
            let mut trailers = http::HeaderMap::new();
            trailers.insert("grpc-status", "0".parse().unwrap());
            Some(Ok(trailers))
        };
        let grpc = request.headers().get("content-type").cloned();
        let body = request.into_body().with_trailers(trailers).boxed_unsync();
        let mut response = Response::new(body);
        if let Some(grpc) = grpc {
            response.headers_mut().insert("content-type", grpc);
        }
        return response;
    }
    let headers: BTreeMap<&str, &str> = request
        .headers()
        .iter()
        .map(|(name, value)| (name.as_str(), str::from_utf8(value.as_bytes()).unwrap()))
        .collect();
    let seen = serde_json::json!({
        "app": name,
        "version": format!("{:?}", request.version()),
        "method": request.method().as_str(),
        "uri": request.uri().to_string(),
        "headers": headers,
    });
    Response::new(body::full(seen.to_string()))
}

pub(crate) fn json(response: &Response<Bytes>) -> serde_json::Value {
    serde_json::from_slice(response.body()).unwrap_or_else(|_| panic!("{response:?}"))
}

/// What a fake gateway does with flows.
#[derive(Clone)]
pub(crate) enum Behavior {
    /// Pipes to this sidecar.
    Pipe(SocketAddr),
    /// Pipes to this sidecar after this delay.
    DelayedAccept(Duration, SocketAddr),
    /// Pipes to this sidecar; after the first duration nothing is forwarded for the second one.
    BlackHole(Duration, Duration, SocketAddr),
    /// Pipes to this sidecar; every byte, and the gateway's response, has this latency in each direction.
    Latency(Duration, SocketAddr),
    /// Pipes to this sidecar, over a connection between the gateways that accepts new flows for so many milliseconds.
    Expiring(u64, SocketAddr),
    /// Denies for this reason.
    Deny(Denial),
    /// Denies the first flow for this reason, and never responds to later ones; all of them are counted.
    DenyOnce(Denial),
}

/// A local gateway that pipes to a sidecar of the other cluster, as source and destination gateway in one.
pub(crate) struct Gateway {
    pub(crate) address: SocketAddr,
    pub(crate) behavior: watch::Sender<Behavior>,
    pub(crate) events: broadcast::Sender<PathEvent>,
    pub(crate) life: Lifecycle,
    /// Flows that were accepted, and those that reached [`Behavior::DenyOnce`].
    pub(crate) flows: Arc<AtomicU32>,
}

impl Gateway {
    pub(crate) async fn start(world: &World, name: &'static str, behavior: Behavior) -> Self {
        let credentials = world.credentials("east", &SpiffeId::system(td("east"), "gateway").unwrap());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (behavior, current) = watch::channel(behavior);
        let events = broadcast::channel(8).0;
        let life = Lifecycle::default();
        let flows = Arc::new(AtomicU32::new(0));
        let sender = events.clone();
        let stop = life.ended.clone();
        let count = flows.clone();
        let draining = life.draining.clone();
        telemetry::spawn(async move {
            loop {
                let accepted = tokio::select! {
                    accepted = listener.accept() => accepted,
                    () = draining.cancelled() => return,
                };
                let Ok((stream, _)) = accepted else { return };
                let config = credentials.server_config(PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
                let current = current.clone();
                let sender = sender.clone();
                let stop = stop.clone();
                let count = count.clone();
                let drain = draining.child_token();
                telemetry::spawn(async move {
                    let Ok((tls, _)) = identity::accept_tls(config, stream, Duration::from_secs(5)).await else {
                        return;
                    };
                    let ended = stop.clone();
                    let drain = drain.clone();
                    let settings = hbone::Settings::default();
                    let serve = hbone::serve(tls, &settings, drain, move |incoming| {
                        let behavior = current.borrow().clone();
                        let events = sender.subscribe();
                        let count = count.clone();
                        async move { serve_flow(name, incoming, behavior, events, &count).await }
                    });
                    tokio::select! {
                        _ = serve => {}
                        () = ended.cancelled() => {}
                    }
                });
            }
        });
        Self { address, behavior, events, life, flows }
    }
}

async fn serve_flow(
    name: &str,
    incoming: hbone::Incoming,
    behavior: Behavior,
    mut events: broadcast::Receiver<PathEvent>,
    flows: &AtomicU32,
) {
    if incoming.request.method() == Method::GET {
        let mut io = incoming.accept(Vec::new()).unwrap();
        while let Ok(event) = events.recv().await {
            io.write_all(&tunnel::encode_event(&event)).await.unwrap();
            io.flush().await.unwrap();
        }
        return;
    }
    let header = tunnel::header_of(incoming.request.headers()).unwrap().unwrap();
    assert_eq!((header.version, header.cluster.as_str(), header.port), (1, "west", u32::from(PORT)));
    let reply_header = |reply| {
        let value = tunnel::to_header_value(&Reply { reply: Some(reply) }).unwrap();
        vec![(HeaderName::from_static(api::TUNNEL_REPLY), value)]
    };
    match behavior {
        Behavior::Deny(denial) | Behavior::DenyOnce(denial) => {
            if matches!(behavior, Behavior::DenyOnce(_)) && flows.fetch_add(1, Ordering::Relaxed) > 0 {
                std::future::pending::<()>().await;
            }
            let denied = Denied { reason: denial.as_str().into(), message: "no".into(), by: "west/gateway-1".into() };
            let headers = reply_header(reply::Reply::Denied(denied));
            incoming.refuse(http::StatusCode::SERVICE_UNAVAILABLE, headers);
        }
        Behavior::Pipe(to)
        | Behavior::DelayedAccept(_, to)
        | Behavior::Latency(_, to)
        | Behavior::BlackHole(_, _, to)
        | Behavior::Expiring(_, to) => {
            if let Behavior::DelayedAccept(delay, _) = behavior {
                tokio::time::sleep(delay).await;
            }
            let Ok(mut server) = TcpStream::connect(to).await else {
                let denied = Denied { reason: "endpoint-unreachable".into(), ..Denied::default() };
                return incoming
                    .refuse(http::StatusCode::SERVICE_UNAVAILABLE, reply_header(reply::Reply::Denied(denied)));
            };
            let accepted = Accepted {
                gateway: "gateway-1".into(),
                endpoint: "reviews-west-1".into(),
                path: format!("{name}-to-west"),
                source_gateway: name.into(),
                usable_for_ms: if let Behavior::Expiring(millis, _) = behavior { millis } else { 0 },
                ..Accepted::default()
            };
            flows.fetch_add(1, Ordering::Relaxed);
            if let Behavior::Latency(delay, _) = behavior {
                return relay_with_latency(incoming, reply_header(reply::Reply::Accepted(accepted)), server, delay)
                    .await;
            }
            let mut io = incoming.accept(reply_header(reply::Reply::Accepted(accepted))).unwrap();
            let outcome = pipe(&mut io, &mut server, &behavior).await;
            if outcome.error.is_some() {
                proxy::io::copy::abort_tcp(&server);
            }
        }
    }
}

/// Copies in both directions, except during a blackhole.
async fn pipe(io: &mut hbone::H2Io, server: &mut TcpStream, behavior: &Behavior) -> proxy::io::copy::CopyOutcome {
    let copy = proxy::io::copy::copy_bidirectional(io, server, None);
    tokio::pin!(copy);
    if let Behavior::BlackHole(from, lasts, _) = behavior {
        tokio::select! {
            outcome = copy.as_mut() => return outcome,
            () = tokio::time::sleep(*from) => tokio::time::sleep(*lasts).await,
        }
    }
    copy.await
}

/// Copies in both directions with a latency, which also delays the response.
async fn relay_with_latency(
    incoming: hbone::Incoming,
    answer: Vec<(HeaderName, HeaderValue)>,
    server: TcpStream,
    delay: Duration,
) {
    let (_, reader, responder) = incoming.split();
    let (of_server, to_server) = server.into_split();
    let (there_tx, there) = mpsc::unbounded_channel();
    let (back_tx, back) = mpsc::unbounded_channel();
    let answering = async {
        tokio::time::sleep(delay * 2).await;
        if let Ok(writer) = responder.accept(answer) {
            deliver_when_due(back, writer).await;
        }
    };
    tokio::join!(
        send_delayed(reader, there_tx, delay),
        deliver_when_due(there, to_server),
        send_delayed(of_server, back_tx, delay),
        answering
    );
}

type DelayedChunk = (tokio::time::Instant, Vec<u8>);

async fn send_delayed(mut reader: impl AsyncRead + Unpin, queue: mpsc::UnboundedSender<DelayedChunk>, delay: Duration) {
    let mut bytes = vec![0; 16 * 1024];
    while let Ok(count @ 1..) = reader.read(&mut bytes).await {
        let _ = queue.send((tokio::time::Instant::now() + delay, bytes[..count].to_vec()));
    }
}

async fn deliver_when_due(mut queue: mpsc::UnboundedReceiver<DelayedChunk>, mut writer: impl AsyncWrite + Unpin) {
    while let Some((due, bytes)) = queue.recv().await {
        tokio::time::sleep_until(due).await;
        if writer.write_all(&bytes).await.is_err() {
            return;
        }
        let _ = writer.flush().await;
    }
    let _ = writer.shutdown().await;
}
