//! Streams that the remote gateway answers and does not forward: probes, and the watch of its pods.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::tunnel::{Header, Pod, Reply, reply};
use mesh::model::{Namespace, ServiceName};
use mesh::transport::{PacketCounts, TunnelMode, TunnelRequest};
use proxy::transport::tunnel;
use tokio::io::AsyncWriteExt;

use super::PodInUse;
use super::connection::{Origin, PeerReport};
use super::{Connection, PathsContext, Target};

/// Probes the remote gateway; an error is the denial's reason or what failed.
pub(super) async fn probe(context: &PathsContext, target: &Target, connection: &Connection) -> Result<(), String> {
    let header = probe_header(context, target)?;
    let frame = tunnel::to_frame(&header).map_err(|error| error.to_string())?;
    let begun = Instant::now();
    let mut io = connection.open().await?;
    io.write_all(&frame).await.map_err(|error| error.to_string())?;
    io.shutdown().await.map_err(|error| error.to_string())?;
    let reply = tokio::select! {
        reply = tunnel::read_frame::<Reply, _>(&mut io) => reply.map_err(|error| error.to_string())?,
        reason = connection.wire.closed() => return Err(reason),
    };
    connection.record_probe_answer(begun.elapsed());
    match reply.reply {
        Some(reply::Reply::Accepted(accepted)) => {
            let packets = PacketCounts { sent: accepted.sent_packets, lost: accepted.lost_packets };
            let dialled = connection.wire.remote_address();
            let is_dialled = |it: SocketAddr| it.ip() == dialled.ip().to_canonical() && it.port() == dialled.port();
            connection.record_report(PeerReport {
                packets,
                link_rate: accepted.link_rate,
                instance: accepted.instance,
                holder_epoch: accepted.tenure.into(),
                is_direct: matches!(connection.origin, Origin::Dialled)
                    && accepted.local_address.parse().is_ok_and(is_dialled),
            });
            context.holders.observe(&target.trust_domain, accepted.tenure.into());
            connection.set_splicing(accepted.splices && context.splices_with(&target.cluster));
            Ok(())
        }
        Some(reply::Reply::Denied(denied)) => Err(denied.reason),
        None => Err("the response is empty".to_owned()),
    }
}

/// Passes on the remote gateway's reports of unready pods and of its drain, until the stream ends.
pub(super) async fn watch_pods(
    context: &PathsContext,
    target: &Target,
    connection: &Arc<Connection>,
) -> Result<(), String> {
    let header = Header { watch_pods: true, ..probe_header(context, target)? };
    let frame = tunnel::to_frame(&header).map_err(|error| error.to_string())?;
    let mut io = connection.open().await?;
    io.write_all(&frame).await.map_err(|error| error.to_string())?;
    tunnel::read_frame::<Reply, _>(&mut io).await.map_err(|error| error.to_string())?;
    while let Ok(pod) = tunnel::read_frame::<Pod, _>(&mut io).await {
        if let Some(departure) = pod.departure {
            context.reports.publish_departure(connection, departure.time_left_ms.map(Duration::from_millis));
        } else if let Some(pod) = PodInUse::reported_by(&target.cluster, pod) {
            context.reports.publish_unready(pod);
        }
    }
    Ok(())
}

pub(super) fn probe_header(context: &PathsContext, target: &Target) -> Result<Header, String> {
    let own = context.credentials.svid().ok_or("there is no certificate yet")?;
    let namespace = Namespace::new(mesh::model::SYSTEM_NAMESPACE).map_err(|error| error.to_string())?;
    let service = ServiceName::new(namespace, "probe").map_err(|error| error.to_string())?;
    Ok(Header::from(&TunnelRequest {
        service,
        port: 1,
        udp: false,
        cluster: target.cluster.clone(),
        group: None,
        pod: None,
        mode: TunnelMode::Probe,
        source: own.id().clone(),
        is_move: false,
    }))
}
