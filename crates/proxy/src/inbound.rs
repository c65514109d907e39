//! Traffic to a workload: mutual TLS from peers and gateways on one port, plain text on the workload's own ports.
//!
//! [`Inbound::serve_mtls`] terminates mutual TLS and dispatches requests and CONNECT flows; [`Inbound::serve_plain`]
//! serves one port of the workload. Both consult `mesh::request::authorize_inbound` for the port and the
//! [`PolicyEnforcer`] for each request or opaque connection before the application receives anything, and
//! again for open flows when the policies change.

mod client_address;
mod downstream;
mod flow;
mod http;
mod joining;
mod load;
mod mtls;
mod plain_text;
mod remote_pod;
mod udp;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::{Arc, OnceLock};

use ::http::{HeaderMap, HeaderValue};
use dial::{Dialer, Source};
use identity::{Credentials, HandshakeLimiter, PeerIdentity};
use mesh::model::{AppEndpoint, Denial, HostHop, PodNumber, Protocol, Reason, SpiffeId, View, WorkloadPort};
use mesh::request::{InboundDecision, InboundPeer, PortScope, UnmeshedClient, parse_value};
use parking_lot::Mutex;
use tokio::net::TcpListener;

use crate::directory::Directory;
use crate::http::headers;
use crate::io::listen::{self, AcceptedConnection, Lifecycle, ListenerLimits};
use crate::io::stream::{BoxFuture, Io};
use crate::overload;
use crate::per_view::PerView;
use crate::policy::circuit_breaker::CircuitBreaker;
use crate::policy::enforcer::{DownstreamInfo, FlowContent, OpenFlow, PolicyEnforcer, Reauthorizer};
use crate::records::access::{
    ClientClaim, Downstream, INBOUND_PASSTHROUGH, INTRODUCTION, Party, Record, Recorder, Reporter, WorkloadMetadata,
};
use crate::transport::migration::MovableConnections;
use crate::transport::pool::app::{AppPools, AppTarget};
pub use client_address::{InterceptionMode, InvalidInterceptionMode};
use load::PortLoad;
use plain_text::PlainTextClients;
use remote_pod::RemotePod;

/// A port of the workload and where its application listens.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppPort {
    /// The number that peers connect to.
    pub number: u16,
    /// The application; `None` when it listens on the port itself, at any of the pod's addresses.
    pub app: Option<SocketAddr>,
    /// The port's protocol; with [`Protocol::Auto`] the view decides.
    pub protocol: Protocol,
}

/// The configuration of the inbound engine.
pub struct InboundConfig {
    /// Where views come from.
    pub directory: Arc<dyn Directory>,
    /// The workload's identity, and the roots that it trusts.
    pub credentials: Credentials,
    /// Where records go.
    pub recorder: Recorder,
    /// When to stop.
    pub life: Lifecycle,
    /// Limits for peers.
    pub limits: ListenerLimits,
    /// The workload's ports.
    pub ports: Vec<AppPort>,
    /// Set when the application listens on its ports and connections to it are captured.
    pub application: Option<Application>,
    /// Applies the workload's policies.
    pub policy_enforcer: PolicyEnforcer,
    /// Opens connections to the application.
    pub dialer: Dialer,
    /// Set when a gateway serves an unmeshed workload: how records mark the server's end.
    pub unmeshed_server: Option<Arc<str>>,
    /// Set when that workload is an exported host: the hop of each service port.
    pub host_hops: BTreeMap<u16, HostHop>,
}

/// An application that listens on its ports: all can be opened, declared or not.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Application {
    /// The workload's address, for connections whose original destination is unknown.
    pub address: IpAddr,
    /// Ports that belong to the sidecar and never to the application.
    pub reserved: BTreeSet<u16>,
    /// Which address it sees for its clients.
    pub mode: InterceptionMode,
}

/// The inbound engine; clones share it.
#[derive(Clone)]
pub struct Inbound(Arc<Engine>);

struct Engine {
    config: InboundConfig,
    reauthorizer: Reauthorizer,
    apps: AppPools,
    remote_pod: OnceLock<Arc<RemotePod>>,
    handshakes: HandshakeLimiter,
    movable: MovableConnections,
    plain_text_clients: PlainTextClients,
    /// One for all ports, and one for each port that has limits of its own.
    circuit_breakers: Mutex<BTreeMap<Option<u16>, Arc<CircuitBreaker>>>,
    /// One for each port of a Service, and one for all others.
    loads: Mutex<BTreeMap<Option<u16>, Arc<PortLoad>>>,
}

/// The peer's identity.
#[derive(Clone)]
enum CallerIdentity {
    /// Authenticated by mutual TLS.
    Mutual(Arc<PeerIdentity>),
    /// Unauthenticated.
    Plain,
}

impl CallerIdentity {
    fn authenticated(&self) -> Option<&Arc<PeerIdentity>> {
        match self {
            Self::Mutual(peer) => Some(peer),
            Self::Plain => None,
        }
    }

    fn as_inbound(&self) -> InboundPeer<'_> {
        match self {
            Self::Mutual(peer) => InboundPeer::Mutual(&peer.id),
            Self::Plain => InboundPeer::Plain,
        }
    }
}

/// One downstream connection.
struct Caller {
    peer: CallerIdentity,
    /// The peer's address; for callers of other clusters a gateway's.
    source: SocketAddr,
    /// The original destination.
    destination_ip: Option<IpAddr>,
    /// What the peer's proxy has said about its workload.
    claimed: OnceLock<WorkloadMetadata>,
    /// The number of the global address that the peer claims for its pod. The claim is not verified here.
    global_number: OnceLock<PodNumber>,
    /// The pod without a sidecar on whose behalf an east-west gateway calls. Set only in the `Caller` of a single flow.
    client_pod: Option<ClientClaim>,
    /// The two ends of the connection, cached by the workload's own identity and by whether there is a claim.
    ends: PerView<(Option<SpiffeId>, bool), Arc<Ends>>,
    /// Cached decisions, by port number.
    port: PerView<u16, PortDecision>,
}

type PortDecision = (Arc<InboundDecision>, Result<Arc<AdmittedPort>, Denial>);

/// The two ends of a connection, as its requests are recorded and forwarded.
struct Ends {
    source: Party,
    destination: Party,
    /// The workload's identity, if the peer connected with mTLS.
    local_identity: Option<SpiffeId>,
    /// The peer in `x-forwarded-client-cert`.
    xfcc: Option<HeaderValue>,
    /// A remote cluster's CA vouches for its own workloads only, not for clients that they assert.
    is_same_trust_domain: bool,
}

impl Ends {
    fn is_remote(&self) -> bool {
        self.local_identity.is_some() && !self.is_same_trust_domain
    }
}

impl Caller {
    fn new(peer: CallerIdentity, source: SocketAddr, destination_ip: Option<IpAddr>) -> Arc<Self> {
        let (claimed, global_number, ends, port) = Default::default();
        Arc::new(Self { peer, source, destination_ip, claimed, global_number, client_pod: None, ends, port })
    }

    /// Returns the caller of one flow. This is the caller of the connection, unless a gateway names a client's pod in
    /// the flow's `head`.
    fn of_flow(self: Arc<Self>, view: &View, head: &HeaderMap) -> Arc<Self> {
        let client_pod = self.peer.authenticated().and_then(|peer| ClientClaim::read(view, &peer.id, head));
        if client_pod.is_none() {
            return self;
        }

        let Self { source, destination_ip, .. } = *self;
        let (claimed, global_number, ends, port) = Default::default();
        Arc::new(Self {
            peer: self.peer.clone(),
            source,
            destination_ip,
            claimed,
            global_number,
            client_pod,
            ends,
            port,
        })
    }

    /// Returns the client without a sidecar on whose behalf the peer calls, as policies see that client at `port`.
    fn unmeshed_client(&self, view: &View, port: &WorkloadPort) -> Option<UnmeshedClient> {
        let claimed = self.client_pod.as_ref().map(|claim| &claim.identity);
        UnmeshedClient::at_port(view, &self.peer.authenticated()?.id, claimed, port)
    }

    /// Keeps the first introduction. Only the heads of a peer's own streams may be passed: a request inside a flow is
    /// written by the peer's application.
    fn note_introduction(&self, headers: &HeaderMap) {
        if self.claimed.get().is_none()
            && let Some(header) = headers.get(INTRODUCTION)
        {
            self.claimed.get_or_init(|| WorkloadMetadata::claimed(header));
        }
        if let Some(number) = headers.get(headers::GLOBAL_NUMBER).and_then(parse_value).and_then(PodNumber::new) {
            self.global_number.get_or_init(|| number);
        }
    }

    /// Returns the global address that the peer claims, as the source for connections to the application. Returns
    /// `None` unless the view confirms that the address belongs to a pod with the peer's identity.
    fn global_source(&self, view: &View) -> Option<Source> {
        let number = *self.global_number.get()?;
        let peer = self.peer.authenticated()?;
        let offset = number.global_offset()?;
        mesh::request::is_number_of(view, number, &peer.id).then_some(Source::Global(offset))
    }

    /// Who a request or flow with this head counts for. Only the heads of a peer's own streams may be passed.
    fn share_source(&self, headers: &HeaderMap) -> overload::Source {
        let client = || parse_value(headers.get(headers::CLIENT)?);
        match &self.peer {
            CallerIdentity::Mutual(peer) => overload::Source::Workload(peer.id.clone(), client()),
            CallerIdentity::Plain => overload::Source::Address(self.source.ip()),
        }
    }
}

/// A port that may be opened, and its application.
struct AdmittedPort {
    port: WorkloadPort,
    /// The number by which the peer requested it: its own, or that of a service port.
    requested: u16,
    app: AppTarget,
    /// The application's address as text, formatted once for the `upstream` field of each request's record.
    upstream: Arc<str>,
    protocol: Protocol,
    load: Arc<PortLoad>,
    /// The client without a sidecar on whose behalf the peer calls, if there is one.
    unmeshed_client: Option<UnmeshedClient>,
}

impl AdmittedPort {
    fn open_flow(&self, downstream: DownstreamInfo, content: FlowContent) -> OpenFlow {
        OpenFlow { downstream, port: Some((self.port.clone(), self.requested)), content }
    }
}

/// How long connecting to the application may take; it runs on the same machine.
const APP_CONNECT_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(5);

impl Inbound {
    /// Starts the engine; listeners are passed to it one by one.
    pub fn start(config: InboundConfig) -> Self {
        let pod = config.application.as_ref().map(|application| application.address);
        let engine = Arc::new(Engine {
            reauthorizer: Reauthorizer::start(config.policy_enforcer.clone(), config.directory.clone()),
            apps: AppPools::new(APP_CONNECT_TIMEOUT, config.dialer, pod, &config.host_hops),
            handshakes: config.limits.handshakes(),
            movable: MovableConnections::default(),
            remote_pod: OnceLock::new(),
            plain_text_clients: PlainTextClients::new(),
            circuit_breakers: Mutex::default(),
            loads: Mutex::default(),
            config,
        });
        let (swept, ended) = (Arc::downgrade(&engine), engine.config.life.ended.clone());
        tokio::spawn(async move {
            let pause = std::time::Duration::from_secs(5);
            while ended.run_until_cancelled(tokio::time::sleep(pause)).await.is_some() {
                let Some(engine) = swept.upgrade() else { return };
                engine.apps.sweep();
            }
        });
        Self(engine)
    }

    /// Serves mutual TLS for all ports until draining.
    pub fn serve_mtls(&self, listener: TcpListener) -> BoxFuture<'_, ()> {
        let config = &self.0.config;
        Box::pin(listen::accept(listener, &config.limits, &config.life, |accepted| {
            let engine = self.0.clone();
            async move { Box::pin(engine.serve_mtls_connection(accepted)).await }
        }))
    }

    /// Serves mutual TLS on one stream, which `source` opened for a port of the pod, until its end.
    pub fn serve_stream(&self, stream: Box<dyn Io>, source: SocketAddr, pod_port: u16) -> BoxFuture<'static, ()> {
        Box::pin(self.0.clone().serve_mtls_stream(stream, source, None, None, Some(pod_port)))
    }

    /// Serves one port of the workload in plain text until draining.
    pub fn serve_plain(&self, listener: TcpListener, number: u16) -> BoxFuture<'_, ()> {
        let config = &self.0.config;
        Box::pin(listen::accept(listener, &config.limits, &config.life, move |accepted| {
            let engine = self.0.clone();
            async move {
                let local =
                    accepted.stream.local_addr().ok().map(|it| SocketAddr::new(it.ip().to_canonical(), it.port()));
                engine.serve_plain_connection(accepted, local, number).await;
            }
        }))
    }

    /// Reports each address of the application that refuses a connection or is slow to accept it, and then drains the
    /// connections to that port. Only the first call counts.
    pub fn on_unreached(&self, report: impl Fn(SocketAddr) + Send + Sync + 'static) {
        self.0.remote_pod.get_or_init(|| RemotePod::new(report));
    }

    /// Who was let in without mutual TLS.
    pub fn plain_text_clients(&self) -> admin_api::sidecar::PlainTextReport {
        self.0.plain_text_clients.report()
    }

    /// Serves one captured connection in plain text, whose destination was `original`.
    pub fn serve_captured(&self, accepted: AcceptedConnection, original: SocketAddr) -> BoxFuture<'static, ()> {
        Box::pin(self.0.clone().serve_plain_connection(accepted, Some(original), original.port()))
    }
}

/// The address of a Sidecar's endpoint, for an application that listens on `own`. Workloads that share a machine have
/// loopback addresses of their own.
fn app_address(endpoint: AppEndpoint, own: IpAddr) -> SocketAddr {
    match endpoint {
        AppEndpoint::Loopback(port) if own.is_loopback() => SocketAddr::new(own, port),
        AppEndpoint::Loopback(port) => SocketAddr::new(Ipv4Addr::LOCALHOST.into(), port),
        AppEndpoint::Instance(port) => SocketAddr::new(own, port),
    }
}

impl Engine {
    /// The circuit breaker of a port with limits of its own, or the shared one. There are no more than the workload has ports.
    fn circuit_breaker(&self, port: Option<u16>) -> Arc<CircuitBreaker> {
        self.circuit_breakers.lock().entry(port).or_default().clone()
    }

    fn load_of(&self, port: &WorkloadPort) -> Arc<PortLoad> {
        let key = (!port.service_ports.is_empty()).then_some(port.number);
        self.loads.lock().entry(key).or_default().clone()
    }

    /// The decision on a port, and the application that it maps to if it may be opened.
    fn authorize_port(
        &self,
        view: &View,
        caller: &Caller,
        number: u16,
        udp: bool,
    ) -> (InboundDecision, Result<AdmittedPort, Denial>) {
        let application = self.config.application.as_ref();
        let scope = application.map_or(PortScope::Declared, |_| PortScope::All);
        let mut decision = match udp {
            true => mesh::request::authorize_inbound_udp(view, caller.peer.as_inbound(), number, scope),
            false => mesh::request::authorize_inbound(view, caller.peer.as_inbound(), number, scope),
        };
        let unmeshed_client = decision.outcome.as_ref().ok().and_then(|port| caller.unmeshed_client(view, port));
        let checked = unmeshed_client.as_ref().map_or(Ok(()), |client| client.check(view, &mut decision.reasons));

        let admitted = checked.and_then(|()| decision.outcome.clone()).and_then(|port| {
            if application.is_some_and(|application| application.reserved.contains(&port.number)) {
                return Err(Denial::UnknownPort);
            }
            let known =
                self.config.ports.iter().find(|known| known.number == port.number && known.protocol.is_udp() == udp);
            let declared = known.map(|known| known.protocol).filter(|protocol| *protocol != Protocol::Auto);
            let own = |application: &Application| {
                SocketAddr::new(caller.destination_ip.unwrap_or(application.address), port.number)
            };
            let app = known.and_then(|known| known.app).or_else(|| application.map(own)).ok_or(Denial::UnknownPort)?;
            let of_hop = self.config.host_hops.get(&number).map(|hop| hop.protocol);
            let protocol = of_hop.or(declared).unwrap_or(port.protocol);
            let listeners = view.workload.as_ref().map(|workload| &workload.config.inbound.listeners);
            let listener = listeners.and_then(|listeners| listeners.get(&port.number)).filter(|_| !udp);
            let app =
                listener.and_then(|listener| listener.endpoint).map_or(app, |endpoint| app_address(endpoint, app.ip()));
            let protocol =
                listener.map(|listener| listener.protocol).filter(|own| *own != Protocol::Auto).unwrap_or(protocol);
            let source = application.map_or(Source::Default, |application| {
                let (peer, own) = (caller.peer.authenticated(), self.config.credentials.svid());
                let peer = peer.map(|peer| &peer.id);
                let own = own.as_ref().map(|own| own.id());
                caller.global_source(view).unwrap_or_else(|| application.mode.source(caller.source.ip(), peer, own))
            });
            let app = AppTarget { address: app, source };
            let load = self.load_of(&port);
            let upstream = app.to_string().into();
            Ok(AdmittedPort { port, requested: number, app, upstream, protocol, load, unmeshed_client })
        });
        (decision, admitted)
    }

    /// Copies the decision on the port `requested`, and names the service that owns the port.
    fn apply_decision(record: &mut Record, view: &View, requested: u16, decision: &InboundDecision) {
        if let Some(workload) = &view.workload {
            let port = match &decision.outcome {
                Ok(port) => Some(port),
                Err(Denial::MtlsRequired | Denial::MtlsDisabled) => {
                    workload.port_over(requested, record.protocol == "udp")
                }
                Err(_) => None,
            };
            record.service = port.and_then(|port| workload.service_of(port, &record.authority)).cloned();
        }
        if decision.reasons.iter().any(|reason| matches!(reason, Reason::UndeclaredPort { .. })) {
            record.service = None;
            INBOUND_PASSTHROUGH.clone_into(&mut record.upstream_cluster);
        }
        record.revision = decision.revision;
        // With room for the reason of the policies.
        record.reasons.reserve(decision.reasons.len() + 1);
        record.reasons.extend_from_slice(&decision.reasons);
        record.attempts = 1;
        record.set_downstream_port(decision.outcome.as_ref().ok().map(|port| port.number));
    }

    fn ends(&self, view: &Arc<View>, caller: &Caller) -> Arc<Ends> {
        let own = self.config.credentials.svid().map(|svid| svid.id().clone());
        let claimed = caller.claimed.get();
        let key = (own, claimed.is_some());
        caller.ends.get(view, &key, || {
            let (own, peer) = (key.0.as_ref(), caller.peer.authenticated());
            let source = peer.map(|peer| WorkloadMetadata::of_introduced_peer(view, &peer.id, claimed));
            let client = caller.client_pod.as_ref().zip(source.as_ref()).map(|(pod, gateway)| pod.describe(gateway));
            Arc::new(Ends {
                source: client.or(source).map(Party::from).unwrap_or_default(),
                destination: WorkloadMetadata::local(view.workload.as_deref(), view.cluster(), own).into(),
                local_identity: peer.and(own).cloned(),
                xfcc: peer.and_then(|peer| headers::xfcc_element(own, peer)),
                is_same_trust_domain: own
                    .zip(peer)
                    .is_some_and(|(own, peer)| own.trust_domain() == peer.id.trust_domain()),
            })
        })
    }

    fn begin_record(&self, protocol: &'static str, authority: String, view: &Arc<View>, caller: &Caller) -> Record {
        let mut record = Record::begin(Reporter::Destination, protocol, authority);
        self.record_ends(&mut record, &self.ends(view, caller), view, caller);
        record
    }

    fn record_ends(&self, record: &mut Record, ends: &Ends, view: &View, caller: &Caller) {
        record.unmeshed_server.clone_from(&self.config.unmeshed_server);
        (record.source, record.destination) = (ends.source.clone(), ends.destination.clone());
        record.set_downstream_address(Some(caller.source), None);
        let mutual_tls = caller.peer.authenticated().is_some();
        record.set_telemetry(view, || Downstream { ip: caller.destination_ip, mutual_tls, ..Downstream::default() });
        record.mutual_tls = mutual_tls && caller.client_pod.is_none();
    }
}
