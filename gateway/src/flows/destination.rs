//! The destination side: streams from gateways of other clusters, each forwarded to an endpoint selected for it.
//!
//! [`quic`] and [`tcp`] accept the connections, and [`reverse`] dials them in an outbound-only cluster. Their streams are
//! served alike.

mod connect;
pub(crate) mod quic;
mod relay;
mod reply;
pub(crate) mod reverse;
pub(crate) mod tcp;
mod unmeshed;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::tunnel::{Accepted, Pod};
use identity::PeerIdentity;
use mesh::model::{ClusterName, Denial, SpiffeId, View};
use mesh::timers::HANDSHAKE_TIMEOUT;
use mesh::transport::{EndpointCandidate, LaneSwitch, PacketCounts, Transport, TunnelMode, TunnelRequest};
use parking_lot::Mutex;
use proxy::io::copy::{CopyOutcome, Side, abort_tcp, copy_flow};
use proxy::io::when_woken::when_woken;
use proxy::overload::SHED;
use proxy::policy::open_flow::UntilDenied;
use proxy::transport::lane::{LaneOffer, Laned};
use proxy::transport::migration::Claim;
use proxy::transport::tunnel;
use quinn::VarInt;
use telemetry::next_tick;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::oneshot;
use tokio::time::timeout;

use crate::flows::context::Context;
use crate::flows::datagrams::DatagramRelay;
use crate::flows::header;
use crate::flows::link_shares::TunnelShare;
use crate::flows::quota::QuotaPermit;
use crate::flows::unready_pods;
use crate::flows::withdrawal::until_withdrawn;
use crate::paths::PodInUse;
use crate::records::flow_record::FlowRecord;
use crate::records::metrics::TransportKindLabels;
use crate::tunnel::opener::Opener;
use crate::tunnel::stream::{ConnectionFlows, TunnelIo};
use connect::{ConnectedEndpoint, dial};
use reply::{send_reply_and_close, write_reply};

/// How long rejecting a stream may take.
const REFUSE_TIMEOUT: Duration = Duration::from_secs(1);
/// How often slow readers are checked for.
const SLOW_READER_INTERVAL: Duration = Duration::from_secs(1);
/// The application error code of a connection that we end because its peer is not trusted (any more).
const UNTRUSTED: VarInt = VarInt::from_u32(2);
/// The application error code of a connection beyond a limit.
const OVERLOADED: VarInt = VarInt::from_u32(3);

/// A peer that may open streams, and its permit.
struct Admission {
    peer: Arc<PeerIdentity>,
    _permit: QuotaPermit<SpiffeId>,
}

/// Admits the authenticated peer of a new connection; an error is the close code and the reason.
fn admit_peer(
    context: &Context,
    peer: PeerIdentity,
    listener: &'static str,
) -> Result<Admission, (VarInt, &'static str)> {
    let trust_domain = peer.id.trust_domain();
    let refusal = if *trust_domain == context.trust_domain {
        Some((UNTRUSTED, "own-cluster"))
    } else if context.current_view().cluster_of(trust_domain).is_none() {
        Some((UNTRUSTED, "unknown-cluster"))
    } else {
        None
    };
    let permit =
        refusal.map_or_else(|| context.peer_connections.try_acquire(&peer.id).ok_or((OVERLOADED, "limit")), Err);
    match permit {
        Ok(permit) => Ok(Admission { peer: Arc::new(peer), _permit: permit }),
        Err((code, reason)) => {
            context.metrics.refuse(listener, reason);
            tracing::info!(peer = %peer.id, reason, listener, "connection refused");
            Err((code, reason))
        }
    }
}

/// Takes the first stream of a connection that this gateway has dialled, which is for heartbeats.
type FirstStream = Option<oneshot::Sender<TunnelIo>>;

/// The handler of the streams of one connection.
fn on_stream(context: &Arc<Context>, peer: &Arc<PeerIdentity>, first: FirstStream) -> impl Fn(TunnelIo) + use<> {
    let context = Arc::clone(context);
    let peer = Arc::clone(peer);
    let first = Mutex::new(first);
    move |io| match first.lock().take() {
        Some(first) => drop(first.send(io)),
        None => begin_stream(&context, &peer, io),
    }
}

/// Hands a connection that an outbound-only gateway has dialled to its path, and holds it while the peer is trusted.
async fn hold_reverse(context: &Context, wire: Opener, peer: PeerIdentity) {
    let admission = match admit_peer(context, peer.clone(), wire.transport().as_str()) {
        Ok(admission) => admission,
        Err((_, reason)) => return wire.close(0, reason),
    };
    let reason = tokio::select! {
        reason = context.paths.serve_reverse(wire.clone(), peer) => reason,
        reason = context.until_untrusted(&admission.peer) => reason,
        // QUIC connections are closed together, once nothing can hold their last packets back.
        () = context.shutdown.ended().cancelled_owned(), if wire.quic().is_none() => "the gateway shut down".to_owned(),
    };
    wire.close(0, &reason);
    tracing::info!(peer = %admission.peer.id, reason, "reverse connection ended");
}

/// Starts one stream of a peer, or rejects it when its cluster is at its limit.
fn begin_stream(context: &Arc<Context>, peer: &Arc<PeerIdentity>, mut io: TunnelIo) {
    let Some(permit) = context.cluster_streams.try_acquire(peer.id.trust_domain()) else {
        let transport = io.transport().as_str();
        context.metrics.refused_streams.get_or_create(&TransportKindLabels { transport }).inc();
        // The flow header is not read in this case.
        let message = "the cluster has too many streams open".to_owned();
        let reply = header::denied_reply(Denial::Overloaded, message, context.full_name());
        telemetry::spawn(async move {
            let refusing = async {
                let _ = write_reply(&mut io, &reply).await;
                let _ = io.shutdown().await;
            };
            let _ = timeout(REFUSE_TIMEOUT, refusing).await;
        });
        return;
    };
    let flow = serve_stream(Arc::clone(context), Arc::clone(peer), io);
    context.shutdown.spawn(async move {
        flow.await;
        drop(permit);
    });
}

/// Resets the slow readers among the flows of one connection, forever.
async fn reset_slow_readers(context: &Context, flows: &ConnectionFlows, transport: Transport) {
    loop {
        next_tick(SLOW_READER_INTERVAL).await;
        let count = flows.reset_slow_readers(Instant::now());
        if count > 0 {
            tracing::warn!(flows = count, "flows reset: their readers are too slow");
            let labels = TransportKindLabels { transport: transport.as_str() };
            context.metrics.slow_readers.get_or_create(&labels).inc_by(count as u64);
        }
    }
}

/// One flow from its header to its end.
async fn serve_stream(context: Arc<Context>, peer: Arc<PeerIdentity>, mut io: TunnelIo) {
    let _open = context.open_flow();
    let mut record = FlowRecord::begin(context.full_name(), "inbound", &peer.id);
    record.transport = io.transport().as_str();
    match admit(&context, &peer, &mut io, &mut record).await {
        Ok(Admitted::Probe { splices }) => {
            let PacketCounts { sent: sent_packets, lost: lost_packets } = io.flows().packet_counts();
            let accepted = Accepted {
                gateway: context.name.clone(),
                sent_packets,
                lost_packets,
                splices,
                instance: context.instance,
                tenure: context.current_view().holder_epoch().into(),
                link_rate: io.flows().link_rate().unwrap_or(0),
                local_address: local_address(&context, &io).map(|it| it.to_string()).unwrap_or_default(),
                ..Accepted::default()
            };
            // A probe is no flow: it is neither logged nor counted.
            return send_reply_and_close(&mut io, &header::accepted_reply(accepted)).await;
        }
        // In a task of its own, for it is no flow: it neither counts in the quota nor delays a drain.
        Ok(Admitted::WatchPods(cluster)) => return drop(telemetry::spawn(serve_pod_watch(context, peer, cluster, io))),
        Ok(Admitted::Flow(flow, withdrawn, pod, share, offer)) => {
            let _in_use = context.pods_in_use.try_acquire(&pod);
            forward_flow(&context, io, (*flow, withdrawn), offer, &share, &mut record).await;
        }
        // Boxed: it serves requests itself, and its future is large.
        Ok(Admitted::Unmeshed(unmeshed_flow, withdrawn, pod, share)) => {
            let _in_use = context.pods_in_use.try_acquire(&pod);
            tokio::select! {
                () = Box::pin(unmeshed::forward_flow(&context, io, (*unmeshed_flow, withdrawn), &mut record)) => {}
                () = share.shed() => SHED.clone_into(&mut record.error),
            }
        }
        Ok(Admitted::Relayed(tunnel)) => Box::pin(tunnel.serve(&context, io, &mut record)).await,
        Err((denial, message)) => {
            record.denied(denial);
            record.error.clone_from(&message);
            send_reply_and_close(&mut io, &header::denied_reply(denial, message, context.full_name())).await;
        }
    }
    record.finish(&context.metrics, &context.access);
}

/// Where the packets of a QUIC stream arrive, after any load balancer.
fn local_address(context: &Context, io: &TunnelIo) -> Option<SocketAddr> {
    let listener = context.paths.context().endpoints.first()?.local_addr().ok()?;
    Some(SocketAddr::new(io.flows().local_ip()?.to_canonical(), listener.port()))
}

async fn serve_pod_watch(context: Arc<Context>, peer: Arc<PeerIdentity>, cluster: ClusterName, mut io: TunnelIo) {
    let Some(_permit) = context.pod_watches.try_acquire(&peer.id) else { return };
    let accepted = Accepted { gateway: context.name.clone(), ..Accepted::default() };
    if write_reply(&mut io, &header::accepted_reply(accepted)).await.is_ok() {
        let reporting = unready_pods::report(&mut io, &cluster, &context.pods_in_use, || context.current_view());
        if context.shutdown.draining().run_until_cancelled(reporting).await.is_none()
            && let Ok(frame) = tunnel::to_frame(&Pod { departure: Some(context.departure()), ..Pod::default() })
            && io.write_all(&frame).await.is_ok()
        {
            let _ = io.shutdown().await;
            // Over TCP, dropping the stream would reset it before the peer has read the frame.
            let _ = timeout(context.drain, io.read_u8()).await;
        }
    }
}

/// An admitted request.
enum Admitted {
    Probe {
        /// Whether the peer's flows are offered lanes.
        splices: bool,
    },
    /// By a gateway of this cluster.
    WatchPods(ClusterName),
    Flow(Box<ConnectedEndpoint>, UntilDenied, PodInUse, TunnelShare, Option<LaneOffer>),
    Relayed(Box<relay::RelayedTunnel>),
    /// For an unmeshed pod.
    Unmeshed(Box<unmeshed::UnmeshedFlow>, UntilDenied, PodInUse, TunnelShare),
}

async fn admit(
    context: &Context,
    peer: &PeerIdentity,
    io: &mut TunnelIo,
    record: &mut FlowRecord,
) -> Result<Admitted, (Denial, String)> {
    let header = timeout(HANDSHAKE_TIMEOUT, tunnel::read_frame(io))
        .await
        .map_err(|_| (Denial::BadHeader, "no flow header was received".to_owned()))?
        .map_err(|error| (Denial::BadHeader, error.to_string()))?;
    let parsed = header::parse(header)?;
    let view = context.current_view();
    record.request(&view, &parsed.request);
    // From TLS alone; the decision compares the header's claim with it.
    let cluster = view.cluster_of(peer.id.trust_domain()).ok_or((Denial::ClusterUnknown, String::new()))?;
    record.cluster = cluster.name.to_string();
    if context.is_draining() {
        return Err((Denial::Draining, "the gateway is shutting down".to_owned()));
    }
    let decision = mesh::transport::admit_destination(&view, &cluster.name, &parsed.request);
    record.revision = decision.revision;
    record.reasons = decision.reasons;
    let candidates = decision.outcome.map_err(|denial| (denial, denial_message(&parsed.request)))?;
    // A lane would not survive the next change of the peer's address.
    let splices = context.splices_with(&cluster.name) && !io.flows().has_migrated();
    if parsed.request.mode == TunnelMode::Probe {
        if let Some(to) = &parsed.header.relay_to {
            record.relayed(to);
            let admitted = Box::pin(relay::admit(context, (&cluster.name, &peer.id), to)).await?;
            return Ok(Admitted::Relayed(Box::new(admitted)));
        }
        return Ok(if parsed.header.watch_pods {
            Admitted::WatchPods(cluster.name.clone())
        } else {
            Admitted::Probe { splices }
        });
    }
    // The decision has checked that the source belongs to the peer's cluster.
    let share = context.inbound_links.admit(&cluster.name, &parsed.request.source)?;
    let pods = context.endpoints.order(candidates, &parsed.header, Instant::now());
    let in_use = |candidate: &EndpointCandidate| PodInUse {
        cluster: cluster.name.clone(),
        service: parsed.request.service.clone(),
        name: candidate.endpoint.clone(),
        group: parsed.request.group.clone(),
    };
    let of_peer = cluster.name.clone();
    let request = parsed.request.clone();
    let denial = move |view: &View| mesh::transport::withdrawn_export(view, &of_peer, &request);
    let withdrawn = until_withdrawn(context.view.clone(), context.export_changes.clone(), denial);
    if parsed.request.mode == TunnelMode::Unmeshed {
        let unmeshed_flow = unmeshed::select_pod(context, &view, &parsed.request, &pods).await?;
        let pod = in_use(&unmeshed_flow.candidate);
        return Ok(Admitted::Unmeshed(Box::new(unmeshed_flow), withdrawn, pod, share));
    }
    let claim = if parsed.request.is_move { Some(read_claim(io).await?) } else { None };
    let mut connected = dial(context, &pods).await?;
    if let Some(claim) = claim {
        connected.send_first(claim.as_bytes()).await?;
    }
    let pod = in_use(&connected.candidate);
    let may_move = splices && !parsed.request.has_datagrams();
    Ok(Admitted::Flow(
        Box::new(ConnectedEndpoint { has_datagrams: parsed.request.has_datagrams(), ..connected }),
        withdrawn,
        pod,
        share,
        may_move.then(|| context.lane_offers.offer(&peer.id, &parsed.request.source)),
    ))
}

/// A move may reach a pod that is not ready, so it must not be able to begin a new connection.
async fn read_claim(io: &mut TunnelIo) -> Result<Claim, (Denial, String)> {
    let claim = timeout(HANDSHAKE_TIMEOUT, Claim::read(io)).await.map_err(std::io::Error::from).flatten();
    claim.map_err(|error| (Denial::BadHeader, error.to_string()))
}

fn denial_message(request: &TunnelRequest) -> String {
    format!("{} port {}", request.service, request.port)
}

async fn forward_flow(
    context: &Context,
    mut io: TunnelIo,
    (mut connected, withdrawn): (ConnectedEndpoint, UntilDenied),
    offer: Option<LaneOffer>,
    share: &TunnelShare,
    record: &mut FlowRecord,
) {
    record.endpoint.clone_from(&connected.candidate.endpoint);
    let accepted = Accepted {
        gateway: context.name.clone(),
        endpoint: connected.candidate.endpoint.clone(),
        lane: offer.as_ref().map(|offer| offer.token().into()).unwrap_or_default(),
        ..Accepted::default()
    };
    record.accepted();
    if let Err(error) = write_reply(&mut io, &header::accepted_reply(accepted)).await {
        record.error = error;
        return abort_tcp(&connected.stream);
    }
    let too_slow = io.too_slow();
    let bytes = record.count_bytes(&context.metrics);
    bytes.from_tunnel.add(connected.sent);
    let mut io = Laned::new(io, LaneSwitch::after(0, connected.sent as u64));
    io.observe(record.measure_hop(&context.metrics, "gateway").of_tunnel(bytes.clone(), None));
    if let Some(offer) = offer {
        io.await_claim(offer);
    }
    let copying = async {
        match connected.has_datagrams {
            true => {
                let io = io.stream_mut();
                let relay =
                    DatagramRelay { datagrams: io.datagrams(), already_sent: &[], bytes, metrics: &context.metrics };
                flipped(relay.run(&mut connected.stream, io).await)
            }
            false => copy_flow(&mut io, &mut connected.stream, &share.of_process).await,
        }
    };
    let outcome = tokio::select! {
        outcome = copying => outcome,
        denied = when_woken(withdrawn) => aborted_outcome(denied.to_string()),
        () = share.shed() => aborted_outcome(SHED),
        () = too_slow.cancelled() => aborted_outcome("the server reads too slowly"),
        () = context.shutdown.ended().cancelled_owned() => aborted_outcome("the gateway shut down"),
    };
    record.closed_by = match outcome.closed_by {
        Side::A => "client",
        Side::B => "server",
        Side::Us => "gateway",
    };
    match outcome.error {
        Some(error) => {
            record.error = error.to_string();
            abort_tcp(&connected.stream);
            if outcome.closed_by == Side::Us {
                io.abort();
            }
        }
        None => io.stream_mut().wait_until_acked().await,
    }
}

/// The outcome as seen from the other side.
fn flipped(outcome: CopyOutcome) -> CopyOutcome {
    let closed_by = match outcome.closed_by {
        Side::A => Side::B,
        Side::B => Side::A,
        Side::Us => Side::Us,
    };
    CopyOutcome { a_to_b: outcome.b_to_a, b_to_a: outcome.a_to_b, closed_by, error: outcome.error }
}

/// The outcome of a copy that the gateway aborted.
pub(crate) fn aborted_outcome(why: impl Into<String>) -> CopyOutcome {
    let error = std::io::Error::other(why.into());
    CopyOutcome { a_to_b: 0, b_to_a: 0, closed_by: Side::Us, error: Some(error) }
}
