//! Whether a connection satisfies the client authentication of a server.
//!
//! The SNI selects the server that accepts a connection, but its requests may name any host, also that of a server with
//! stricter client authentication. And the requirements may have changed since the handshake. So every request is
//! checked.

use identity::PeerIdentity;
use mesh::model::{Listener, Server, ServerTls, ServerTlsMode};

use super::connection_info::ConnectionInfo;
use super::servers::select_server;

/// Whether a request for `host` may be served on the connection: by the server that the host belongs to, and by the one
/// that accepted the connection, as configured now.
pub(super) fn satisfies_client_auth(connection: &ConnectionInfo, listener: &Listener, host: &str) -> bool {
    let owner = select_server(listener, Some(host));
    let entered = connection.server.as_ref().and_then(|_| select_server(listener, connection.sni.as_deref()));
    owner.into_iter().chain(entered).all(|server| is_client_authenticated(connection, server))
}

/// Whether the peer or the handshake of the connection satisfies a server.
pub(super) fn is_client_authenticated(connection: &ConnectionInfo, server: &Server) -> bool {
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
