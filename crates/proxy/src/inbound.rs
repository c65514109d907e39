//! Traffic to a workload: mutual TLS from peers and gateways on one port, plain text on the workload's own ports.
//!
//! [`Inbound::serve_mtls`] terminates mutual TLS and dispatches requests and CONNECT flows; [`Inbound::serve_plain`]
//! serves one port of the workload. Both consult `mesh::request::authorize_inbound` for the port and the
//! [`PolicyEnforcer`] for each request or opaque connection before the application receives anything.

mod flow;
mod http;
mod mtls;
mod plain_text;
mod udp;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};

use dial::Dialer;
use identity::{Credentials, HandshakeLimiter, PeerIdentity};
use mesh::model::{AppEndpoint, Denial, Host, Protocol, Reason, View, WorkloadPort};
use mesh::request::{InboundDecision, InboundPeer, PortScope};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;

use crate::access::{INBOUND_PASSTHROUGH, Record, Recorder, Reporter, WorkloadMetadata};
use crate::circuit_breaker::CircuitBreaker;
use crate::listen::{self, AcceptedConnection, Lifecycle, ListenerLimits};
use crate::outbound::Directory;
use crate::policy_enforcer::{DownstreamInfo, PolicyEnforcer};
use crate::pool::plain::PlainPool;
use plain_text::PlainTextClients;
pub use plain_text::{PlainTextClient, PlainTextReport};

/// A port of the workload and where its application listens.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppPort {
    /// The number that peers connect to.
    pub number: u16,
    /// The application; `None` when it listens on the port itself, at any of the pod's addresses.
    pub app: Option<SocketAddr>,
    /// Its protocol; [`Protocol::Auto`] leaves it to the view.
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
}

/// An application that listens on its ports: all can be opened, declared or not.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Application {
    /// Its address, for connections whose original destination is unknown.
    pub address: IpAddr,
    /// Ports that belong to the sidecar and never to the application.
    pub reserved: BTreeSet<u16>,
}

/// The inbound engine; clones share it.
#[derive(Clone)]
pub struct Inbound(Arc<Engine>);

struct Engine {
    config: InboundConfig,
    plain: PlainPool,
    handshakes: HandshakeLimiter,
    plain_text_clients: PlainTextClients,
    /// One for all ports, and one for each port that has limits of its own.
    circuit_breakers: Mutex<BTreeMap<Option<u16>, Arc<CircuitBreaker>>>,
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
    fn as_inbound(&self) -> InboundPeer<'_> {
        match self {
            Self::Mutual(peer) => InboundPeer::Mutual(&peer.id),
            Self::Plain => InboundPeer::Plain,
        }
    }
}

/// One downstream connection.
#[derive(Clone)]
struct Caller {
    peer: CallerIdentity,
    /// The peer's address; for callers of other clusters a gateway's.
    source: SocketAddr,
    /// The original destination.
    destination_ip: Option<IpAddr>,
}

impl Caller {
    fn downstream_info(&self, port: u16) -> DownstreamInfo {
        let peer = match &self.peer {
            CallerIdentity::Mutual(peer) => Some(peer.clone()),
            CallerIdentity::Plain => None,
        };
        DownstreamInfo {
            peer,
            port,
            source: Some(self.source),
            remote_ip: None,
            destination_ip: self.destination_ip,
            sni: None,
            scheme: "http",
        }
    }
}

/// A port that may be opened, and its application.
struct AdmittedPort {
    port: WorkloadPort,
    app: SocketAddr,
    protocol: Protocol,
}

/// How long connecting to the application may take; it runs on the same machine.
const APP_CONNECT_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(5);

impl Inbound {
    /// Starts the engine; listeners are passed to it one by one.
    pub fn start(config: InboundConfig) -> Self {
        let pod = config.application.as_ref().map(|application| application.address);
        let engine = Arc::new(Engine {
            plain: PlainPool::new(config.credentials.clone(), APP_CONNECT_TIMEOUT, config.dialer, pod),
            handshakes: config.limits.handshakes(),
            plain_text_clients: PlainTextClients::new(),
            circuit_breakers: Mutex::default(),
            config,
        });
        let (swept, ended) = (Arc::downgrade(&engine), engine.config.life.ended.clone());
        tokio::spawn(async move {
            let pause = std::time::Duration::from_secs(5);
            while ended.run_until_cancelled(tokio::time::sleep(pause)).await.is_some() {
                let Some(engine) = swept.upgrade() else { return };
                engine.plain.sweep();
            }
        });
        Self(engine)
    }

    /// Serves mutual TLS for all ports until draining.
    pub async fn serve_mtls(&self, listener: TcpListener) {
        let config = &self.0.config;
        listen::accept(listener, &config.limits, &config.life, |accepted| {
            let engine = self.0.clone();
            async move { Box::pin(engine.serve_mtls_connection(accepted)).await }
        })
        .await;
    }

    /// Serves mutual TLS on one stream, which `source` opened, until its end.
    pub async fn serve_stream<T>(&self, stream: T, source: SocketAddr)
    where
        T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        self.0.clone().serve_mtls_stream(stream, source, None).await;
    }

    /// Serves one port of the workload in plain text until draining.
    pub async fn serve_plain(&self, listener: TcpListener, number: u16) {
        let config = &self.0.config;
        listen::accept(listener, &config.limits, &config.life, |accepted| {
            let engine = self.0.clone();
            async move {
                let local =
                    accepted.stream.local_addr().ok().map(|it| SocketAddr::new(it.ip().to_canonical(), it.port()));
                engine.serve_plain_connection(accepted, local, number).await;
            }
        })
        .await;
    }

    /// Who was let in without mutual TLS.
    pub fn plain_text_clients(&self) -> PlainTextReport {
        self.0.plain_text_clients.report()
    }

    /// Serves one captured connection in plain text, whose destination was `original`.
    pub async fn serve_captured(&self, accepted: AcceptedConnection, original: SocketAddr) {
        self.0.clone().serve_plain_connection(accepted, Some(original), original.port()).await;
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
        self.circuit_breakers.lock().unwrap_or_else(PoisonError::into_inner).entry(port).or_default().clone()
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
        let decision = match udp {
            true => mesh::request::authorize_inbound_udp(view, caller.peer.as_inbound(), number, scope),
            false => mesh::request::authorize_inbound(view, caller.peer.as_inbound(), number, scope),
        };
        let admitted = decision.outcome.clone().and_then(|port| {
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
            let protocol = declared.unwrap_or(port.protocol);
            let listeners = view.workload.as_ref().map(|workload| &workload.config.inbound.listeners);
            Ok(match listeners.and_then(|listeners| listeners.get(&port.number)).filter(|_| !udp) {
                Some(listener) => AdmittedPort {
                    app: listener.endpoint.map_or(app, |endpoint| app_address(endpoint, app.ip())),
                    protocol: if listener.protocol == Protocol::Auto { protocol } else { listener.protocol },
                    port,
                },
                None => AdmittedPort { port, app, protocol },
            })
        });
        (decision, admitted)
    }

    /// Copies the decision's fields; a connection to an undeclared port belongs to no service.
    fn apply_decision(record: &mut Record, decision: InboundDecision) {
        if decision.reasons.iter().any(|reason| matches!(reason, Reason::UndeclaredPort { .. })) {
            record.service = None;
            INBOUND_PASSTHROUGH.clone_into(&mut record.upstream_cluster);
        }
        record.revision = decision.revision;
        record.reasons = decision.reasons;
        record.attempts = 1;
    }

    fn begin_record(&self, protocol: &'static str, authority: String, view: &View, caller: &Caller) -> Record {
        let svid = self.config.credentials.svid();
        let mut record = Record::begin(Reporter::Destination, protocol, authority);
        record.unmeshed_server.clone_from(&self.config.unmeshed_server);
        record.destination =
            WorkloadMetadata::local(view.workload.as_deref(), view.cluster(), svid.as_ref().map(|svid| svid.id()));
        if let Some(workload) = &view.workload {
            let host = record.authority.rsplit_once(':').map_or(record.authority.as_str(), |(host, _)| host);
            record.service = Host::parse(host, &workload.namespace).service().cloned();
        }
        record.set_downstream_address(Some(caller.source), None);
        if let CallerIdentity::Mutual(peer) = &caller.peer {
            let own = view.mesh.as_deref().filter(|mesh| mesh.trust_domain == *peer.id.trust_domain());
            let cluster = own.map(|mesh| mesh.cluster.to_string());
            let other = || view.cluster_of(peer.id.trust_domain()).map(|cluster| cluster.name.to_string());
            let cluster = cluster.or_else(other).unwrap_or_default();
            record.source = WorkloadMetadata { cluster, ..WorkloadMetadata::of_identity(&peer.id) };
            record.mutual_tls = true;
        }
        record
    }
}
