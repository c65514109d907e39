//! Connects through a local gateway to a sidecar in another cluster.

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::{Duration, Instant};

use api::tunnel::Accepted;
use identity::{Credentials, PeerPolicy};
use mesh::model::{Denial, LocalGateway, SpiffeId, View};
use mesh::request::ClusterReach;
use mesh::timers::{DOUBTFUL_HEDGE_DELAY, GATEWAY_HEDGE_DELAY};
use mesh::transport::{Framing, LaneSwitch, StallTimeouts};
use tokio::time::timeout_at;
use tokio_util::sync::CancellationToken;

use super::DialOrder;
use super::flow_header::{accepted, connect_headers, refusal, tunnel_header};
use super::gateways::Gateways;
use super::local::wait_for_identity;
use super::mover::{Mover, PathDownToken};
use super::peer::PeerConnection;
use super::routes::Route;
use super::tunnel_lease::TunnelHold;
use crate::doubts::Subject;
use crate::error::UpstreamError;
use crate::http::body::chain;
use crate::http2::Settings;
use crate::records::access::{GatewayPath, MoveCount};
pub use crate::remote_key::RemoteKey;
use crate::transport::lane::Laned;
use crate::transport::migration::{Movable, MoveKey};
use crate::transport::renewal;
use crate::udp::datagram_protection::TlsRole;
use crate::udp::side_channel::MaybeSideChannel;

/// A request to the gateways.
pub struct RemoteRequest<'a> {
    /// The remote service and cluster to call.
    pub key: &'a RemoteKey,
    /// The server must authenticate as one of them.
    pub expected: &'a BTreeSet<SpiffeId>,
    /// How the other gateway picks the pod.
    pub(crate) order: &'a DialOrder,
    /// The timeout for all of it.
    pub timeout: Duration,
    /// For HTTP/2 on the connection. The path adds its own.
    pub settings: &'a Settings,
    /// Gets the name of a pod that its gateway has reached, and whose handshake is late.
    pub on_late_pod: &'a (dyn Fn(&str, Lateness) + Sync),
    /// Follows the paths between the gateways.
    pub path_down_token: PathDownToken,
}

/// How late the handshake of a pod is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lateness {
    /// The pod is in doubt.
    Overdue,
    /// The pod counts as unreachable.
    Stalled,
}

/// Opens inner mTLS to a server in another cluster. The next gateway is tried when one cannot be reached or has no path. When
/// one is slow, because of the path's latency or its own, another is tried in addition, and the first response is taken. That
/// is always safe, because no byte of a request is sent before.
pub async fn remote(
    credentials: &Credentials,
    gateways: &Arc<Gateways>,
    view: &View,
    request: &RemoteRequest<'_>,
) -> Result<PeerConnection, UpstreamError> {
    wait_for_identity(credentials).await?;

    let RemoteKey { cluster, service, .. } = request.key;
    let failures = &gateways.failures;
    let order = gateways.order(view, cluster, service);
    let mut pending: Vec<PendingGateway<'_, Result<PeerConnection, UpstreamError>>> = Vec::new();
    let mut last: Option<UpstreamError> = None;
    let mut left = order.iter();
    let over = tokio::time::sleep(request.timeout);
    tokio::pin!(over);

    loop {
        // Reached whenever the next gateway is due: at first, after a failure, on a doubt, and after the hedge delay.
        match left.next() {
            Some(gateway) => {
                let attempt = open_through(credentials, gateways, gateway, request, request.timeout);
                pending.push(PendingGateway { gateway, answer: Box::pin(attempt) });
            }
            None if pending.is_empty() => {
                let none =
                    || UpstreamError::denied(Denial::ClusterUnreachable, "no gateway of the local cluster is known");
                return Err(last.unwrap_or_else(none));
            }
            None => {}
        }

        let is_doubtful =
            pending.last().is_some_and(|it| failures.is_unproven(it.gateway.hbone_address, cluster, service));
        let hedge_delay = if is_doubtful { DOUBTFUL_HEDGE_DELAY } else { GATEWAY_HEDGE_DELAY };
        let has_no_path = last.as_ref().is_some_and(|it| it.denial == Some(Denial::ClusterUnreachable));
        let pair = pending.last().map(|it| it.gateway).zip(left.clone().next());
        let is_outdone = || pair.is_some_and(|(gateway, next)| gateways.is_outdone(gateway, next, cluster));
        let (gateway, outcome) = tokio::select! {
            biased;
            answered = first_answer(&mut pending) => answered,
            () = gateways.doubts.until(is_outdone) => continue,
            () = tokio::time::sleep(hedge_delay), if left.len() > 0 || has_no_path => {
                // If the cluster is lost, stop waiting for the pending gateways. A gateway that has connected to the
                // cluster by now would report a path, and a frozen gateway must not hide the loss.
                if left.len() == 0 && gateways.reach(cluster) == ClusterReach::Lost {
                    pending.drain(..).for_each(|it| failures.record_stall(it.gateway.hbone_address, cluster, service));
                }
                continue;
            }
            () = over.as_mut() => {
                pending.iter().for_each(|it| failures.record_stall(it.gateway.hbone_address, cluster, service));
                let names: Vec<_> = pending.iter().map(|it| it.gateway.name.as_str()).collect();
                return Err(UpstreamError::connect_timeout(&format!("{} through {}", request.key.cluster, names.join(", "))));
            }
        };

        let error = match outcome {
            Ok(remote) => {
                // Only this success shows that the pods were not to blame.
                let earlier = order.iter().take_while(|it| !Arc::ptr_eq(it, gateway));
                earlier.for_each(|it| failures.record_failure(it.hbone_address, cluster));
                failures.record_success(gateway.hbone_address, cluster, service);
                return Ok(remote);
            }
            Err(error) => error,
        };

        tracing::debug!(gateway = gateway.name, %error, "a gateway did not forward the flow");
        if !error.denial.is_none_or(Denial::is_retriable) {
            return Err(error);
        }
        // A gateway's denial says more than the failure to reach another one.
        if error.denial.is_some() || last.as_ref().is_none_or(|last| last.denial.is_none()) {
            last = Some(error);
        }
    }
}

/// A gateway with a pending request for a flow.
struct PendingGateway<'a, T> {
    gateway: &'a Arc<LocalGateway>,
    answer: Pin<Box<dyn Future<Output = T> + Send + 'a>>,
}

/// Removes the gateway that responds first.
async fn first_answer<'a, T>(
    pending: &mut Vec<PendingGateway<'a, Result<T, UpstreamError>>>,
) -> (&'a Arc<LocalGateway>, Result<T, UpstreamError>) {
    std::future::poll_fn(|context| {
        for index in 0..pending.len() {
            if let Poll::Ready(outcome) = pending[index].answer.as_mut().poll(context) {
                let gateway = pending.remove(index).gateway;
                return Poll::Ready((gateway, outcome));
            }
        }
        Poll::Pending
    })
    .await
}

async fn open_through(
    credentials: &Credentials,
    gateways: &Arc<Gateways>,
    gateway: &Arc<LocalGateway>,
    request: &RemoteRequest<'_>,
    timeout: Duration,
) -> Result<PeerConnection, UpstreamError> {
    let key = request.key;
    let upstream = format!("{} in {} through {}", key.service, key.cluster, gateway.name);
    let headers = connect_headers(&tunnel_header(key, request.order, credentials), &upstream)?;
    let requested_at = Instant::now();
    let path_down_token = |path: &str| (request.path_down_token)(&gateway.name, path, requested_at);
    let tunnel = gateways.open(gateway, &key.authority(), headers, timeout).await?;

    // A gateway that calls for an unmeshed client takes its connections with it when it exits.
    let is_gateway = credentials.svid().is_some_and(|own| *own.id() == gateway.identity);
    let alpn: &[&[u8]] = if is_gateway { &[b"h2"] } else { &[api::MOVABLE_ALPN, b"h2"] };
    let config = credentials
        .client_config(PeerPolicy::Exactly(request.expected.clone()), alpn)
        .map_err(|error| UpstreamError::connect(format!("{upstream}: {}", chain(&error))))?;
    let framing = if key.udp { Framing::Capsules } else { Framing::Tls };
    let (io, handle) = Movable::new(Laned::new(tunnel.connecting.io, LaneSwitch::after(0, 0)), framing);
    let (io, raw) = MaybeSideChannel::of(io, framing);

    // The ClientHello is sent at once; the gateway's response and the ServerHello race.
    let handshake = renewal::connect_tls(credentials, config, io, timeout);
    let answer = tunnel.connecting.answer;
    tokio::pin!(handshake, answer);
    let mut lost = None;
    let (tls, parts) = tokio::select! {
        parts = answer.as_mut() => {
            let parts = parts.map_err(|error| refusal(&error, &upstream))?;
            let accepted = accepted(&parts.headers);
            let lost = lost.insert(path_down_token(&accepted.path));
            let handshake = watch_handshake(gateways, request, &accepted, handshake.as_mut());
            let tls = tokio::select! {
                tls = handshake => tls,
                // The ServerHello will not come, or so late that another path is better.
                () = lost.cancelled() => return Err(path_lost(&upstream)),
            };
            (tls, parts)
        }
        tls = handshake.as_mut() => match tls {
            Ok(tls) => (Ok(tls), answer.await.map_err(|error| refusal(&error, &upstream))?),
            // The handshake breaks when the gateway rejects the flow; the response contains the reason.
            Err(error) => match tokio::time::timeout(Duration::from_millis(200), answer).await {
                Ok(Err(answer)) => return Err(refusal(&answer, &upstream)),
                _ => (Err(error), http::Response::new(()).into_parts().0),
            },
        },
    };
    let (mut io, peer) = tls.map_err(|error| UpstreamError::connect(format!("{upstream}: {}", chain(&error))))?;

    let session = io.tls().get_ref().1;
    let export = |output, label: &[u8]| session.export_keying_material(output, label, None);
    let datagrams = raw.map(|raw| raw.protect(TlsRole::Client, export)).transpose();
    let datagrams = datagrams.map_err(|error| UpstreamError::connect(format!("{upstream}: {error}")))?;
    let accepted = accepted(&parts.headers);
    if let MaybeSideChannel::TlsOnly(movable) = io.tls_mut().get_mut().0
        && let Some(flow) = movable.flow_mut()
    {
        gateways.take_lane_offer(flow, gateway, &accepted);
    }

    let path_down = lost.unwrap_or_else(|| path_down_token(&accepted.path));
    let move_key = MoveKey::of(io.tls().get_ref().1);
    // The mover follows the path of a connection that can change it.
    let follows_first_path = move_key.is_none() || path_down.is_cancelled();
    let lost = Arc::new(if follows_first_path { path_down.child_token() } else { CancellationToken::new() });

    // The time of the handshake includes the gateways' search for a path.
    let round_trip = match accepted.round_trip_us {
        0 => io.round_trip(),
        micros => Duration::from_micros(micros.into()),
    };
    let watchdog = gateways.watchdog(
        Arc::clone(gateway),
        &tunnel.hold,
        key.of_pod(&accepted.endpoint),
        round_trip,
        key.udp.then(|| Arc::clone(&lost)),
    );

    let link_rate = Some(accepted.link_rate).filter(|rate| *rate > 0);
    let mut lease = tunnel.hold;
    let own_address = lease.own_address();
    lease.set_accepted(&accepted, path_down);
    let route = Route {
        gateways: Arc::clone(gateways),
        cluster: key.cluster.clone(),
        gateway: gateway.hbone_address,
        path: accepted.path.clone(),
    };
    let via = GatewayPath {
        source_gateway: gateway.name.clone(),
        gateway: accepted.gateway,
        path: accepted.path,
        moves: MoveCount::default(),
    };
    let hold = match move_key {
        None => TunnelHold::Fixed(lease),
        Some(move_key) => {
            let mover = Mover {
                gateways: Arc::clone(gateways),
                servers: key.clone(),
                pod: accepted.endpoint.clone(),
                key: move_key,
                handle,
                round_trip,
                lost: Arc::clone(&lost),
                moves: via.moves.clone(),
                path_down_token: Arc::clone(&request.path_down_token),
            };
            mover.start(lease)
        }
    };

    let settings =
        Settings { round_trip: io.round_trip(), link_rate, watchdog: Some(watchdog), ..request.settings.clone() };
    let mut connection = PeerConnection::handshake(io, &settings.for_client_across_clusters()).await?;
    if accepted.min_round_trip_us > 0 {
        connection.client.state.meter.set_link_round_trip(Duration::from_micros(accepted.min_round_trip_us.into()));
    }
    connection.via = Some(Arc::new(via));
    connection.own_address = own_address;
    connection.endpoint = accepted.endpoint;
    connection.hold = Some(Arc::new(hold));
    connection.has_better_route = Some(Box::new(move |client| route.has_better(client)));
    connection.path_down = lost;
    connection.datagrams = datagrams.map(|channel| Box::new(Some(channel).into()));
    Ok(connection.authenticated(credentials.clone(), peer))
}

/// Waits for the handshake of a pod that its gateway has reached, and reports when it is late.
async fn watch_handshake<T, E>(
    gateways: &Gateways,
    request: &RemoteRequest<'_>,
    accepted: &Accepted,
    handshake: impl Future<Output = Result<T, E>>,
) -> Result<T, E> {
    let round_trip = Duration::from_micros(accepted.round_trip_us.into());
    let began = tokio::time::Instant::now();
    let mut handshake =
        std::pin::pin!(async { handshake.await.inspect(|_| gateways.doubts.record_dial(began, round_trip)) });
    tokio::select! {
        biased;
        tls = &mut handshake => return tls,
        () = gateways.doubts.until_dial_is_overdue(began, round_trip) => {}
    }

    let doubt = gateways.doubts.raise(Subject::Remote(request.key.of_pod(&accepted.endpoint)));
    (request.on_late_pod)(&accepted.endpoint, Lateness::Overdue);
    if let Ok(tls) = timeout_at(began + StallTimeouts::of(round_trip).stalled_after, &mut handshake).await {
        return tls;
    }

    (request.on_late_pod)(&accepted.endpoint, Lateness::Stalled);
    drop(doubt);
    handshake.await
}

/// The path between the gateways went down before anything of a request or flow was sent: another path is needed.
pub(crate) fn path_lost(upstream: &str) -> UpstreamError {
    UpstreamError::denied(Denial::ClusterUnreachable, format!("{upstream}: the path went down"))
}
