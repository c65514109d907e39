//! Gets a new connection for a path: dials the gateway, asks a relay, or waits until the gateway dials.

use api::tunnel::RelayTarget;
use identity::{DUMMY_SERVER_NAME, PeerIdentity, Renewal};
use mesh::model::Reach;
use mesh::transport::Transport;

use super::connection::{EstablishedConnection, Origin};
use super::connection_slot::ConnectionSlot;
use super::context::{PathsContext, Target};
use super::peers::Peers;
use super::relay;
use crate::tunnel::happy_eyeballs::first_to_connect;
use crate::tunnel::opener::Opener;
use crate::tunnel::quic::renewal::QuicRenewals;
use crate::tunnel::quic::{client_config, failure};
use crate::tunnel::tcp::{Connector, Dialled};

pub(super) async fn establish(
    context: &PathsContext,
    peers: &Peers,
    target: &Target,
    slot: &ConnectionSlot,
) -> Result<EstablishedConnection, String> {
    context.credentials.ready().await;
    if let Some(key) = &slot.arrival_key {
        loop {
            match context.arrivals.take(key) {
                Some(connection) => return Ok(connection),
                None => context.arrivals.until_waiting(key).await,
            }
        }
    }
    if slot.transport == Transport::Quic {
        let (connection, peer, renewals) = quic(context, target, slot.index, api::TUNNEL_ALPN).await?;
        let wire = Opener::Quic(connection);
        let flows = context.flows_of(&wire, &peer);
        return Ok(EstablishedConnection { wire, flows, origin: Origin::Dialled, peer, renewals: Some(renewals) });
    }
    let connector = tcp(context, target, api::TUNNEL_TCP_ALPN);
    let (Dialled { stream, peer, remote, bytes }, origin) = match &target.reach {
        Reach::Relayed(relays) => {
            let to = RelayTarget { cluster: target.cluster.to_string(), gateway: target.gateway.name.clone() };
            let opened = relay::open_stream(context, peers.matching(|it| relays.contains(&it.cluster)), &to).await;
            let (io, flow) = opened.map_err(|error| format!("through the relay: {error}"))?;
            (connector.handshake(io, flow.connection().wire.remote_address()).await?, Origin::Relayed(flow))
        }
        _ => (connector.connect().await?, Origin::Dialled),
    };
    let wire = Opener::over_tcp(stream, remote, bytes, &context.tunnel).await?;
    Ok(EstablishedConnection { flows: context.flows_of(&wire, &peer), wire, origin, peer, renewals: None })
}

/// How to dial a gateway over TCP.
pub(crate) fn tcp<'a>(context: &'a PathsContext, target: &'a Target, alpn: &'static [u8]) -> Connector<'a> {
    Connector {
        credentials: &context.credentials,
        trust_domain: &target.trust_domain,
        alpn,
        address: target.tcp_address(),
        proxy: context.proxy_to(target),
    }
}

/// Dials a gateway over QUIC. Each `index` has its own socket, and so its own UDP source port.
pub(crate) async fn quic(
    context: &PathsContext,
    target: &Target,
    index: usize,
    alpn: &[u8],
) -> Result<(quinn::Connection, PeerIdentity, QuicRenewals), String> {
    let PathsContext { credentials, tunnel, min_rtt, exiting, endpoints, .. } = context;
    let config = client_config(credentials, &target.trust_domain, alpn, tunnel, min_rtt, exiting);
    let config = &config.map_err(|error| error.to_string())?;
    let endpoint = endpoints.get(index % endpoints.len().max(1)).ok_or("there is no endpoint")?;
    // A name is resolved each time, because the addresses of a load balancer change.
    let addresses = tokio::net::lookup_host(&target.gateway.quic_address).await.map_err(|error| error.to_string())?;
    let connect = |address| async move {
        let renewal = Renewal::prepare(credentials);
        let connecting = endpoint.connect_with(config.clone(), address, DUMMY_SERVER_NAME);
        let connection =
            connecting.map_err(|error| error.to_string())?.await.map_err(|error| failure::describe(&error))?;
        let mut peer = identity::quic_peer(&connection).map_err(|error| error.to_string())?;
        let renewals = QuicRenewals::bind(renewal, &connection, &mut peer)?;
        Ok((connection, peer, renewals))
    };
    first_to_connect(addresses.collect(), connect).await
}
