//! Dialling a gateway, over either transport.

use std::net::SocketAddr;
use std::sync::Arc;

use identity::{DUMMY_SERVER_NAME, Renewal};
use mesh::transport::Transport;

use super::connection::EstablishedConnection;
use super::connection_slot::ConnectionSlot;
use super::{PathsContext, Target};
use crate::tunnel::happy_eyeballs::first_to_connect;
use crate::tunnel::opener::Opener;
use crate::tunnel::quic::client_config;
use crate::tunnel::quic::renewal::QuicRenewals;
use crate::tunnel::tcp;

/// Connects a slot to its gateway. A name is resolved each time, because the addresses of a load balancer change.
pub(super) async fn dial(
    context: &PathsContext,
    target: &Target,
    slot: &ConnectionSlot,
) -> Result<EstablishedConnection, String> {
    context.credentials.ready().await;
    let tcp_address = target.gateway.tcp_address.as_ref().filter(|_| slot.transport == Transport::Tcp);
    let name = tcp_address.unwrap_or(&target.gateway.quic_address);
    let addresses = tokio::net::lookup_host(name).await.map_err(|error| error.to_string())?;
    first_to_connect(addresses.collect(), |address| dial_address(context, target, slot, address)).await
}

async fn dial_address(
    context: &PathsContext,
    target: &Target,
    slot: &ConnectionSlot,
    address: SocketAddr,
) -> Result<EstablishedConnection, String> {
    match slot.transport {
        Transport::Quic => quic(context, target, slot, address).await,
        Transport::Tcp => {
            let bytes = Arc::default();
            let (stream, peer) =
                tcp::connect(address, &context.credentials, &target.trust_domain, Arc::clone(&bytes)).await?;
            let wire = Opener::over_tcp(stream, address, bytes, &context.tunnel).await?;
            Ok(EstablishedConnection { wire, peer, renewals: None })
        }
    }
}

async fn quic(
    context: &PathsContext,
    target: &Target,
    slot: &ConnectionSlot,
    address: SocketAddr,
) -> Result<EstablishedConnection, String> {
    let config =
        client_config(&context.credentials, &target.trust_domain, &context.tunnel, &context.min_rtt, &context.exiting)
            .map_err(|error| error.to_string())?;
    // Every slot has its own socket, and so its own UDP source port.
    let endpoint = context.endpoints.get(slot.index % context.endpoints.len().max(1)).ok_or("there is no endpoint")?;
    let renewal = Renewal::prepare(&context.credentials);
    let connecting = endpoint.connect_with(config, address, DUMMY_SERVER_NAME).map_err(|error| error.to_string())?;
    let connection = connecting.await.map_err(|error| error.to_string())?;
    let mut peer = identity::quic_peer(&connection).map_err(|error| error.to_string())?;
    let renewals = Some(QuicRenewals::bind(renewal, &connection, &mut peer)?);
    Ok(EstablishedConnection { wire: Opener::Quic(connection), peer, renewals })
}
