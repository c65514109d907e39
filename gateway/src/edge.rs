//! Ingress and egress gateways, which serve the Gateway objects of the configuration.
//!
//! An edge gateway is a workload with its own identity and no application. [`listeners`] opens and closes ports as the
//! workload's configuration says; [`connection`] terminates TLS, or forwards it by SNI; [`requests`] applies policies
//! (tokens, authorization, rate limits) and passes every request to the outbound engine, which routes it. Mesh peers
//! connect by mTLS on one port for all, and reach the same servers.

mod client_auth;
mod client_trust;
mod connection;
mod connection_info;
mod datagrams;
mod debug;
mod directory;
mod forwarded;
mod http_connection;
mod listener_state;
mod listeners;
mod misdirected;
mod requests;
mod responses;
mod servers;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use identity::Credentials;
use mesh::model::{Namespace, View};
use parking_lot::Mutex;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use proxy::directory::Directory;
use proxy::io::listen::{Lifecycle, ListenerLimits};
use proxy::outbound::{Outbound, OutboundConfig};
use proxy::policy::enforcer::{PolicyEnforcer, RateLimiter, Reauthorizer};
use proxy::records::access::Recorder;
use proxy::tls::ServerConfigs;
use proxy::transport::migration::MovableConnections;
use proxy::transport::resolve::Resolve;
use telemetry::{Readiness, Registry};
use tokio::sync::{Semaphore, watch};

pub(crate) use directory::DiscoveryDirectory;

/// How long a client may take to send a request's head.
const HEAD_TIMEOUT: Duration = Duration::from_secs(60);

/// The components of an edge gateway, wherever its view and credentials come from.
pub(crate) struct EdgeComponents {
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) views: watch::Receiver<Arc<View>>,
    pub(crate) credentials: Credentials,
    pub(crate) limiter: RateLimiter,
    pub(crate) resolver: Arc<dyn Resolve>,
    pub(crate) recorder: Recorder,
    pub(crate) life: Lifecycle,
    pub(crate) namespace: Namespace,
    pub(crate) bind: IpAddr,
    /// How long connections of a removed listener may continue.
    pub(crate) drain: Duration,
    pub(crate) readiness: Readiness,
    pub(crate) registry: Registry,
}

/// A running edge gateway.
pub(crate) struct Edge {
    directory: Arc<dyn Directory>,
    credentials: Credentials,
    pub(crate) outbound: Outbound,
    guard: PolicyEnforcer,
    reauthorizer: Reauthorizer,
    responses: responses::ResponseEditor,
    tls: ServerConfigs,
    client_roots: watch::Sender<connection_info::ClientRoots>,
    pub(crate) recorder: Recorder,
    life: Lifecycle,
    limits: ListenerLimits,
    handshakes: Semaphore,
    movable: MovableConnections,
    bind: IpAddr,
    drain: Duration,
    readiness: Readiness,
    refused: Family<RefusedLabels, Counter>,
    listeners: Mutex<listener_state::Listeners>,
}

/// Labels of rejected handshakes.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RefusedLabels {
    /// The port number in the Gateway object.
    port: u16,
    /// `not_tls`: the client sent nothing, or something other than TLS. `no_server`: no server on the port matches the
    /// SNI. `no_certificate`: the server has no usable certificate. `handshake`: TLS failed or timed out, or the client
    /// is not allowed.
    reason: &'static str,
}

impl Edge {
    /// Starts the engine and follows the configuration; ports are opened as soon as a view names them.
    pub(crate) fn start(parts: EdgeComponents) -> Arc<Self> {
        let outbound = Outbound::start(OutboundConfig {
            dialer: dial::Dialer::unmarked(),
            directory: parts.directory.clone(),
            credentials: parts.credentials.clone(),
            resolver: parts.resolver,
            recorder: parts.recorder.clone(),
            life: parts.life.clone(),
            namespace: parts.namespace,
        });
        let help = "TLS connections rejected on a Gateway port";
        let refused: Family<RefusedLabels, Counter> = parts.registry.make("isthmus_gateway_tls_refused", help);
        let limits = ListenerLimits {
            listener: "edge",
            header_timeout: HEAD_TIMEOUT,
            http2_websockets: true,
            ..ListenerLimits::default()
        };
        let guard = PolicyEnforcer::before_routes(outbound.own_calls(), parts.limiter);
        let edge = Arc::new(Self {
            reauthorizer: Reauthorizer::start(guard.clone(), parts.directory.clone()),
            guard,
            responses: responses::ResponseEditor::new(&parts.registry),
            tls: ServerConfigs::new(parts.credentials.clone()),
            client_roots: watch::Sender::default(),
            handshakes: Semaphore::new(limits.max_handshakes),
            directory: parts.directory,
            credentials: parts.credentials,
            outbound,
            recorder: parts.recorder,
            life: parts.life,
            limits,
            bind: parts.bind,
            drain: parts.drain,
            readiness: parts.readiness,
            refused,
            listeners: Mutex::default(),
            movable: MovableConnections::default(),
        });
        telemetry::spawn(edge.clone().follow(parts.views));
        telemetry::spawn(edge.life.ended.clone().run_until_cancelled_owned(edge.clone().follow_client_roots()));
        edge
    }

    fn view(&self) -> Arc<View> {
        self.directory.view()
    }

    fn refuse_tls(&self, port: u16, reason: &'static str) {
        self.refused.get_or_create(&RefusedLabels { port, reason }).inc();
        telemetry::record_shed_connection("edge", reason);
    }
}

#[cfg(test)]
mod tests;
