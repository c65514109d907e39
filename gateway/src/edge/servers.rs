//! Finds the listener for a port, and the server for an SNI, in the gateway's configuration.

use std::sync::Arc;

use mesh::model::{Listener, Server, ServerProtocol, View};

use super::connection_info::ConnectionInfo;

/// The listener of a port in a view.
pub(super) fn listener(view: &View, port: u16) -> Option<&Listener> {
    view.workload.as_ref()?.config.gateway.as_ref()?.listener(port)
}

/// Whether a request for `host` arrived on the TLS connection of another server, and one of the two is a listener of the
/// Gateway API. Browsers reuse a connection for all names of its certificate, and open a new one after a 421.
pub(super) fn is_misdirected(listener: &Listener, connection: &ConnectionInfo, host: &str) -> bool {
    let Some(handshake) = &connection.server else { return false };
    let sni = connection.sni.as_deref();
    let entered_listener = handshake.protocol == ServerProtocol::IsolatedHttp;
    // A load balancer without SNI would enter the same server of Istio again.
    if sni == Some(host) || (sni.is_none() && !entered_listener) {
        return false;
    }
    select_server(listener, Some(host)).is_some_and(|owner| {
        (entered_listener || owner.protocol == ServerProtocol::IsolatedHttp)
            && select_server(listener, sni).is_none_or(|entered| !Arc::ptr_eq(entered, owner))
    })
}

/// The server whose hosts match the SNI, most specific host first; without SNI one for any host.
pub(super) fn select_server<'a>(listener: &'a Listener, sni: Option<&str>) -> Option<&'a Arc<Server>> {
    // Among servers of equal rank, the first is the oldest.
    listener.servers_for(sni.unwrap_or("*")).map(|it| it.server).find(|server| server.tls.is_some())
}
