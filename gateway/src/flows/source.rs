//! The source side: HBONE flows from workloads of the local cluster, each over a path to another cluster.

mod attempt;
mod callers;
mod events;
mod splice;

use std::sync::Arc;
use std::time::Instant;

use api::tunnel::{Accepted, Header, Reply};
use http::{HeaderName, HeaderValue, Method, StatusCode};
use identity::{PeerIdentity, PeerPolicy};
use mesh::model::{Denial, SpiffeId, View};
use mesh::transport::{LaneSwitch, RemotePods, TunnelMode};
use proxy::hbone::{self, H2Io, H2Reader, Incoming, Responder};
use proxy::io::copy::{Side, copy_flow};
use proxy::io::stream::Io;
use proxy::io::when_woken::when_woken;
use proxy::overload::SHED;
use proxy::transport::lane::{LaneToken, Laned};
use proxy::transport::tunnel;
use tokio::io::{AsyncWriteExt, DuplexStream};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use crate::flows::accept::{ListenerSpec, PeerStream, accept};
use crate::flows::context::Context;
use crate::flows::datagrams::DatagramRelay;
use crate::flows::destination::aborted_outcome;
use crate::flows::header::{self, ParsedHeader};
use crate::flows::link_shares::TunnelShare;
use crate::flows::quota::{CONNECTIONS_PER_WORKLOAD, Quota};
use crate::flows::unready_pods::PodsInUse;
use crate::flows::withdrawal::until_withdrawn;
use crate::paths::{Connection, FlowRequirements, PodInUse};
use crate::records::flow_record::FlowRecord;
use attempt::{AcceptedFlow, Attempt, AttemptError};
pub(crate) use callers::CALLERS;

/// The most attempts for one flow: over every connection of a gateway that becomes unresponsive, and over one more.
const ATTEMPTS: u32 = 4;
/// The URL path of the path events.
const PATHS: &str = "/isthmus/paths";

/// Accepts connections until the process drains.
pub(crate) async fn listen(context: Arc<Context>, listener: TcpListener) {
    let peers = |context: &Context| PeerPolicy::trust_domain(context.trust_domain.clone());
    let spec = ListenerSpec { name: "hbone", peers, alpn: &[b"h2", api::LANE_ALPN] };
    let quota = Quota::new(CONNECTIONS_PER_WORKLOAD);
    accept(context, listener, spec, move |context, stream, peer| serve(context, stream, peer, quota.clone())).await;
}

/// Serves the connections of this process's own engine, which calls for unmeshed clients, until the process drains.
pub(crate) async fn listen_in_memory(context: Arc<Context>, mut connections: mpsc::UnboundedReceiver<DuplexStream>) {
    let draining = context.shutdown.draining();
    while let Some(Some(stream)) = draining.run_until_cancelled(connections.recv()).await {
        // The engine connects only when it has a certificate.
        let Some(own) = context.credentials.svid() else { continue };
        let context = Arc::clone(&context);
        telemetry::spawn(async move { serve_flows(&context, stream, own.id(), &hbone::Settings::default()).await });
    }
}

async fn serve(context: Arc<Context>, stream: PeerStream, peer: PeerIdentity, peers: Quota<SpiffeId>) {
    let Some(_permit) = peers.try_acquire(&peer.id) else {
        return context.metrics.refuse("hbone", "limit");
    };

    let settings = hbone::Settings { round_trip: stream.round_trip(), ..hbone::Settings::default() };
    tokio::select! {
        () = serve_flows(&context, stream, &peer.id, &settings) => {}
        reason = context.until_untrusted(&peer) => tracing::info!(peer = %peer.id, reason, "HBONE connection closed"),
    }
}

async fn serve_flows(context: &Arc<Context>, stream: impl Io, peer: &SpiffeId, settings: &hbone::Settings) {
    let handler = {
        let context = Arc::clone(context);
        let peer = Arc::new(peer.clone());
        let pods = PodsInUse::new(usize::MAX);
        move |incoming: Incoming| dispatch(Arc::clone(&context), Arc::clone(&peer), pods.clone(), incoming)
    };

    let serving = hbone::serve(stream, settings, context.shutdown.draining(), handler);
    if let Some(Err(error)) = context.shutdown.ended().run_until_cancelled(serving).await {
        tracing::info!(%peer, %error, "HBONE connection rejected");
    }
}

/// `pods` are those to which the connection of the stream has flows.
async fn dispatch(context: Arc<Context>, peer: Arc<SpiffeId>, pods: PodsInUse, incoming: Incoming) {
    match *incoming.request.method() {
        Method::CONNECT => {
            let flow = handle_flow(Arc::clone(&context), peer, pods, incoming);
            // Tracked, so that draining waits for it.
            let _ = context.shutdown.spawn(flow).await;
        }
        Method::GET if incoming.request.uri().path() == PATHS => events::stream(&context, &pods, incoming).await,
        Method::GET if incoming.request.uri().path() == CALLERS => callers::answer(&context, &peer, incoming).await,
        _ => incoming.refuse(StatusCode::NOT_FOUND, Vec::new()),
    }
}

/// One flow from its header to its end.
async fn handle_flow(context: Arc<Context>, peer: Arc<SpiffeId>, pods: PodsInUse, incoming: Incoming) {
    let _open = context.open_flow();
    let mut record = FlowRecord::begin(context.full_name(), "outbound", &peer);
    let parsed = admit(&context, &peer, &incoming, &mut record);
    let (_, reader, responder) = incoming.split();
    match parsed {
        Ok((parsed, share)) => tunnel_flow(&context, (&parsed, &share), &pods, reader, responder, &mut record).await,
        Err((denial, message)) => deny(&context, responder, denial, message, &mut record),
    }
    record.finish(&context.metrics, &context.access);
}

fn admit(
    context: &Context,
    peer: &SpiffeId,
    incoming: &Incoming,
    record: &mut FlowRecord,
) -> Result<(ParsedHeader, TunnelShare), (Denial, String)> {
    let header = tunnel::header_of(incoming.request.headers())
        .ok_or_else(|| (Denial::BadHeader, format!("the request has no {}", api::TUNNEL_HEADER)))?
        .map_err(|error| (Denial::BadHeader, error.to_string()))?;
    // A workload must not learn about the pods that others use, or ask a relay for a tunnel.
    let parsed = header::parse(Header { watch_pods: false, relay_to: None, ..header })?;
    let view = context.current_view();
    record.request(&view, &parsed.request);
    if view.clusters.contains_key(&parsed.request.cluster) {
        record.cluster = parsed.request.cluster.to_string();
    }
    let decision = mesh::transport::admit_source(&view, peer, &parsed.request);
    record.revision = decision.revision;
    record.reasons = decision.reasons;
    decision.outcome.map_err(|denial| (denial, format!("{} in {}", parsed.request.service, parsed.request.cluster)))?;
    let share = context.outbound_links(&view, &parsed.request.cluster).admit(&parsed.request.cluster, peer)?;
    Ok((parsed, share))
}

/// Finds a connection on which the flow is accepted, then forwards it.
async fn tunnel_flow(
    context: &Context,
    (parsed, share): (&ParsedHeader, &TunnelShare),
    pods: &PodsInUse,
    reader: H2Reader,
    responder: Responder,
    record: &mut FlowRecord,
) {
    let mut attempt = match Attempt::new(&parsed.header, reader, responder) {
        Ok(attempt) => attempt,
        Err((responder, message)) => return deny(context, responder, Denial::BadHeader, message, record),
    };
    let key = (parsed.request.service.clone(), parsed.request.port);
    let remote_pods = RemotePods::from(&parsed.request);
    let class = context.expected_flow_class(&key);
    let since = Instant::now();
    let mut denied_by = Vec::new();
    let mut tried: Vec<Arc<Connection>> = Vec::new();
    let mut last = (Denial::ClusterUnreachable, format!("no usable path to {}", parsed.request.cluster), String::new());
    for _ in 0..ATTEMPTS {
        let requirements = FlowRequirements { pods: &remote_pods, class, since, denied_by: &denied_by };
        let Some(connection) = context.paths.select_connection(requirements, &tried).await else { break };
        if let Some(failed) = tried.last() {
            record.replays += 1;
            context.metrics.replays.get_or_create(failed.labels()).inc();
        }
        connection.id().clone_into(&mut record.path);
        record.transport = connection.transport().as_str();
        let opening = Box::pin(attempt.open(&connection));
        let answer = context.paths.await_answer(requirements, &connection, tried.len(), opening).await;
        match answer.unwrap_or_else(|| Err(AttemptError::Connection("the answer took too long".to_owned()))) {
            Ok(opened) => {
                if parsed.request.mode != TunnelMode::Probe {
                    context.paths.record_success(&remote_pods, &connection, &parsed.header);
                }
                let cluster = parsed.request.cluster.clone();
                let name = opened.accepted.endpoint.clone();
                let _in_use = pods.try_acquire(&PodInUse { cluster, service: key.0.clone(), name, group: None });
                forward(context, (parsed, share), attempt, opened, &connection, record).await;
                return context.learn(&key, record.total_bytes());
            }
            Err(AttemptError::Abandoned) => {
                record.closed_by = "client";
                "the client gave up before the flow was accepted".clone_into(&mut record.error);
                return;
            }
            Err(AttemptError::Reset(error)) => {
                record.closed_by = "server";
                record.error = format!("{}: the stream ended without an answer: {error}", connection.id());
                return attempt.reset();
            }
            Err(AttemptError::Denied { denial, message, by }) => {
                if denial == Denial::Draining {
                    context.paths.context().reports.publish_departure(&connection, None);
                } else if denial == Denial::EndpointUnreachable {
                    // No pod has seen a byte, and the fault may be the gateway's.
                    context.paths.record_failure(&remote_pods, &connection);
                    denied_by.push(connection.labels().remote_gateway.clone());
                } else if denial != Denial::Overloaded {
                    return deny_by(attempt.into_responder(), denial, message, by, record);
                }
                last = (denial, message, by);
            }
            Err(AttemptError::Connection(error)) => {
                tracing::info!(connection = connection.id(), error, "flow not accepted; trying another connection");
                last = (Denial::ClusterUnreachable, format!("{}: {error}", connection.id()), String::new());
            }
        }
        tried.push(connection);
    }
    let (denial, message, by) = last;
    let by = if by.is_empty() { context.full_name() } else { by };
    deny_by(attempt.into_responder(), denial, message, by, record);
}

async fn forward(
    context: &Context,
    (parsed, share): (&ParsedHeader, &TunnelShare),
    attempt: Attempt,
    opened: AcceptedFlow,
    connection: &Arc<Connection>,
    record: &mut FlowRecord,
) {
    let AcceptedFlow { mut io, accepted, flow_guard: _in_use } = opened;
    record.accepted();
    record.endpoint.clone_from(&accepted.endpoint);

    let request = &parsed.request;
    let may_move = request.mode != TunnelMode::Probe && !request.has_datagrams();
    let offered =
        LaneToken::try_from(&accepted.lane[..]).ok().filter(|_| may_move && context.splices_with(&request.cluster));
    // The source was admitted only if it is the TLS peer.
    let offer = (may_move && context.paths.context().lanes.sidecars)
        .then(|| context.lane_offers.offer(&request.source, &request.source));

    let accepted = Accepted {
        lane: offer.as_ref().map(|offer| offer.token().into()).unwrap_or_default(),
        path: connection.id().to_owned(),
        tunnel: connection.number,
        source_gateway: context.name.clone(),
        usable_for_ms: connection.usable_for_ms(
            Instant::now(),
            context.paths.context().tunnel.outbound_only,
            request.mode,
        ),
        link_rate: context.paths.link_rate(&request.cluster),
        round_trip_us: connection.rtt().as_micros().try_into().unwrap_or(u32::MAX),
        min_round_trip_us: connection.min_rtt().as_micros().try_into().unwrap_or(u32::MAX),
        ..accepted
    };

    let (reader, responder, sent) = attempt.into_parts();
    let Some(headers) = reply_headers(&header::accepted_reply(accepted)) else { return };
    let writer = match responder.accept(headers) {
        Ok(writer) => writer,
        Err(error) => {
            record.closed_by = "client";
            record.error = error.to_string();
            return;
        }
    };
    if parsed.request.mode == TunnelMode::Probe {
        // The remote gateway has ended the stream already.
        let _ = io.shutdown().await;
    }

    let too_slow = io.too_slow();
    let bytes = record.count_bytes(&context.metrics);
    bytes.to_tunnel.add(sent.len());
    let mut client = Laned::new(H2Io::join(reader, writer), LaneSwitch::after(0, sent.len() as u64));
    if let Some(offer) = offer {
        client.observe(record.measure_hop(&context.metrics, "sidecar"));
        client.await_claim(offer);
    }
    let mut io = Laned::new(io, LaneSwitch::after(sent.len() as u64, 0));
    io.observe(
        record.measure_hop(&context.metrics, "gateway").of_tunnel(bytes.clone(), Some(Arc::clone(connection.lanes()))),
    );
    if let Some(token) = offered {
        io.dial_when_busy(splice::dial_lane(context, connection, request, token));
    }

    let copying = async {
        match parsed.request.has_datagrams() {
            true => {
                let io = io.stream_mut();
                let relay =
                    DatagramRelay { datagrams: io.datagrams(), already_sent: &sent, bytes, metrics: &context.metrics };
                relay.run(client.stream_mut(), io).await
            }
            false => copy_flow(&mut client, &mut io, &share.of_process).await,
        }
    };

    let cluster = request.cluster.clone();
    let service = request.service.clone();
    let denial = move |view: &View| mesh::transport::withdrawn_import(view, &cluster, &service);
    let withdrawn = until_withdrawn(context.view.clone(), context.export_changes.clone(), denial);
    // The client of a headless service picks another pod itself, once it learns that this one is dead.
    let is_headless = context.current_view().services.get(&request.service).is_some_and(|it| it.headless);
    let outcome = tokio::select! {
        outcome = copying => outcome,
        () = when_woken(context.paths.until_dead(&request.cluster, connection)), if is_headless => {
            aborted_outcome("the pod's cluster is dead")
        }
        _ = when_woken(withdrawn) => aborted_outcome("the service is outside the scope of its cluster"),
        () = share.shed() => aborted_outcome(SHED),
        () = too_slow.cancelled() => aborted_outcome("the client reads too slowly"),
        () = context.shutdown.ended().cancelled_owned() => aborted_outcome("the gateway shut down"),
    };

    record.closed_by = match outcome.closed_by {
        Side::A => "client",
        Side::B => "server",
        Side::Us => "gateway",
    };
    if outcome.closed_by == Side::Us {
        client.abort();
        io.abort();
    }
    match outcome.error {
        Some(error) => record.error = error.to_string(),
        None => io.stream_mut().wait_until_acked().await,
    }
}

fn deny(context: &Context, responder: Responder, denial: Denial, message: String, record: &mut FlowRecord) {
    deny_by(responder, denial, message, context.full_name(), record);
}

fn deny_by(responder: Responder, denial: Denial, message: String, by: String, record: &mut FlowRecord) {
    record.denied(denial);
    record.error = format!("{by}: {message}");
    let headers = reply_headers(&header::denied_reply(denial, message, by)).unwrap_or_default();
    responder.refuse(StatusCode::SERVICE_UNAVAILABLE, headers);
}

fn reply_headers(reply: &Reply) -> Option<Vec<(HeaderName, HeaderValue)>> {
    let value = tunnel::to_header_value(reply).ok()?;
    Some(vec![(HeaderName::from_static(api::TUNNEL_REPLY), value)])
}
