//! Whether a connection satisfies the client authentication of a server.
//!
//! The SNI selects the server that accepts a connection, but its requests may name any host, also that of a server with
//! stricter client authentication. And the requirements may have changed since the handshake. So every request is
//! checked.

use identity::PeerIdentity;
use mesh::model::{Denial, Listener, Server, ServerProtocol, ServerTls, ServerTlsMode, View};
use mesh::request::{mesh_server, server_names_at_gateway};

use super::connection_info::ConnectionInfo;
use super::servers::{listener, select_server};

/// Whether a request for `host` may be served on the connection: by the server that the host belongs to, and by the one
/// that accepted the connection, as configured now.
pub(super) fn satisfies_client_auth(connection: &ConnectionInfo, listener: &Listener, host: &str) -> bool {
    let owner = select_server(listener, Some(host));
    let entered = connection.server.as_ref().and_then(|_| select_server(listener, connection.sni.as_deref()));
    owner.into_iter().chain(entered).all(|server| is_client_authenticated(connection, server))
}

/// Whether the peer or the handshake of the connection satisfies a server.
fn is_client_authenticated(connection: &ConnectionInfo, server: &Server) -> bool {
    let Some(tls) = &server.tls else { return true };
    match tls.mode {
        ServerTlsMode::IstioMutual => connection.peer.as_ref().is_some_and(|peer| allows_peer(tls, peer)),
        ServerTlsMode::Mutual => {
            let handshake = connection.server.as_ref().map(|server| &server.tls);
            handshake.is_some_and(|handshake| handshake.has_same_client_auth(tls))
        }
        _ => true,
    }
}

/// Whether a server accepts a mesh peer.
pub(super) fn allows_peer(tls: &ServerTls, peer: &PeerIdentity) -> bool {
    tls.subject_alt_names.is_empty() || tls.subject_alt_names.contains(&peer.id.to_string())
}

/// Gives a mesh peer's flow its SNI, and returns the protocol of its `ISTIO_MUTUAL` server; `None` if the port has no such
/// server. If a TCP flow names no server, all of them must accept the peer. Requests are checked one by one.
pub(super) fn enter_mesh_server(
    view: &View,
    connection: &mut ConnectionInfo,
) -> Option<Result<ServerProtocol, Denial>> {
    let listener = listener(view, connection.port)?;
    let named = connection.reported_sni.as_deref().and_then(|name| mesh_server(listener, name));
    let is_mesh = |server: &Server| server.tls.as_ref().is_some_and(|tls| tls.mode == ServerTlsMode::IstioMutual);
    let servers: Vec<_> = match named {
        Some(server) => vec![server],
        None => listener.servers.iter().filter(|server| is_mesh(server)).collect(),
    };
    let protocol = servers.first()?.protocol;
    if named.is_some() && !protocol.is_http() {
        connection.sni.clone_from(&connection.reported_sni);
    } else {
        connection.doubts.server_names = server_names_at_gateway(listener, None, None);
    }
    let is_accepted =
        protocol == ServerProtocol::Http || servers.iter().all(|server| is_client_authenticated(connection, server));
    Some(if is_accepted { Ok(protocol) } else { Err(Denial::Policy) })
}
