//! What all requests of a client's connection have in common.

use std::sync::Arc;
use std::time::{Duration, Instant};

use http::HeaderMap;
use http::uri::Authority;
use mesh::model::View;
use mesh::request::{HttpRequest, server_names_at_gateway};
use proxy::per_view::PerView;

use super::connection_info::ConnectionInfo;
use super::forwarded::PeerAddress;
use super::misdirected::Misdirected;
use super::servers::listener;

/// In an evacuation, a visitor's connection ends with its first response after this age. The next may reach another cluster.
const EVACUATION_LIFETIME: Duration = Duration::from_secs(10);

/// A connection whose handshakes are complete, so its properties no longer change.
pub(super) struct HttpConnection {
    pub(super) info: ConnectionInfo,
    pub(super) address: PeerAddress,
    last_host: PerView<Authority, HostRules>,
    opened_at: Instant,
}

/// How the listener treats the requests for one host on one connection.
#[derive(Clone, Default)]
pub(super) struct HostRules {
    pub(super) misdirected: Option<Misdirected>,
    pub(super) translates_grpc_web: bool,
    /// `connection.sni` of a mesh peer.
    pub(super) server_names: Option<Arc<[String]>>,
}

impl HttpConnection {
    pub(super) fn new(info: ConnectionInfo) -> Self {
        Self { address: PeerAddress::new(info.source), info, last_host: PerView::default(), opened_at: Instant::now() }
    }

    /// Whether the current request should be its last.
    pub(super) fn should_end(&self, view: &View) -> bool {
        view.evacuation().is_some() && self.info.peer.is_none() && self.opened_at.elapsed() >= EVACUATION_LIFETIME
    }

    pub(super) fn rules_for(&self, view: &Arc<View>, authority: &Authority) -> HostRules {
        self.last_host.get(view, authority, || {
            let Some(listener) = listener(view, self.info.port) else { return HostRules::default() };
            let host = host(authority.as_str());
            let misdirected = Misdirected::check(listener, &self.info, &host);
            let ConnectionInfo { peer, server, reported_sni, .. } = &self.info;
            let mesh_peer = peer.as_ref().filter(|_| server.is_none());
            let server_names =
                mesh_peer.and_then(|_| server_names_at_gateway(listener, Some(&host), reported_sni.as_deref()));
            HostRules { misdirected, server_names, translates_grpc_web: listener.translates_grpc_web(&host) }
        })
    }
}

/// The host of an authority, as routes match it.
fn host(authority: &str) -> String {
    let headers = HeaderMap::new();
    HttpRequest { method: "", scheme: "", authority, path_and_query: "/", headers: &headers }.host().into_owned()
}
