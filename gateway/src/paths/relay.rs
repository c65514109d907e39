//! Opens the streams that carry a relayed tunnel: from its source to the relay, and from there to its destination.

use std::sync::Arc;
use std::time::Instant;

use api::tunnel::{Header, RelayTarget, Reply, reply};
use mesh::transport::{FlowClass, pick_connection};
use proxy::transport::tunnel;
use rand::seq::SliceRandom as _;
use tokio::io::AsyncWriteExt;

use super::connection::{Connection, FlowGuard};
use super::context::PathsContext;
use super::peer::Peer;
use super::probe::probe_header;
use crate::tunnel::stream::TunnelIo;

/// Tries the paths in a random order, until one accepts a stream for the gateway `to`.
pub(super) async fn open_stream(
    context: &PathsContext,
    mut paths: Vec<Arc<Peer>>,
    to: &RelayTarget,
) -> Result<(TunnelIo, FlowGuard), String> {
    paths.shuffle(&mut rand::rng());
    let mut last_error = "no connection is usable".to_owned();
    for peer in paths {
        let (loads, connections): (Vec<_>, Vec<_>) = peer.loads(0, Instant::now()).into_iter().unzip();
        let picked = pick_connection(&loads, FlowClass::Bulk, rand::random_range(0.0..1.0));
        let Some(connection) = picked.and_then(|index| connections.get(index)) else { continue };
        let header = Header { relay_to: Some(to.clone()), ..probe_header(context, &peer.target)? };
        let flow = connection.begin_flow();
        let answer = tokio::select! {
            answer = ask(connection, &header) => answer,
            why = connection.until_unusable() => Err(why),
        };
        match answer {
            Ok(io) => return Ok((io, flow)),
            Err(error) => last_error = error,
        }
    }
    Err(last_error)
}

async fn ask(connection: &Connection, header: &Header) -> Result<TunnelIo, String> {
    let frame = tunnel::to_frame(header).map_err(|error| error.to_string())?;
    let mut io = connection.open_flow().await?;
    io.write_all(&frame).await.map_err(|error| error.to_string())?;
    match tunnel::read_frame::<Reply, _>(&mut io).await.map_err(|error| error.to_string())?.reply {
        Some(reply::Reply::Accepted(_)) => Ok(io),
        Some(reply::Reply::Denied(denied)) => {
            Err(format!("{}: {}", denied.by, denied.message).escape_debug().to_string())
        }
        None => Err("the response is empty".to_owned()),
    }
}
