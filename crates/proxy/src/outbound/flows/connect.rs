//! Connections for opaque flows: to sidecars, through gateways, to servers without either.

use std::any::Any;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use mesh::model::{Balancer, Protocol, SpiffeId, View};
use mesh::request::{Failure, RouteDecision, RouteOutcome, Target};
use mesh::timers::AVOIDED_FOR_TCP;
use mesh::transport::{PickPod, PodChoice};
use tokio_util::sync::CancellationToken;

use crate::error::UpstreamError;
use crate::hbone::{H2Io, Settings};
use crate::http::body::UploadWatch;
use crate::http::headers::{CLIENT, CLIENT_POD, GATEWAY, GLOBAL_NUMBER, HOME, SNI};
use crate::http2::{KEEP_ALIVE, Pings, WAN_STREAM_WINDOW};
use crate::io::stream::BoxedStream;
use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::outbound::local_dial::LocalPod;
use crate::outbound::remote::dialer::RemoteServers;
use crate::outbound::requests::exchange::{is_pod_ending, reported_home, reported_sni};
use crate::outbound::requests::upstream::Origin;
use crate::outbound::targets::attempt::{Attempts, RetrySafety, SelectedTarget, refusal_error};
use crate::outbound::targets::servers::{connected_server, server_party, unreached_server};
use crate::overload::{Cost, Direction, Share, Source};
use crate::policy::circuit_breaker::Permit;
use crate::records::access::{AttemptedServer, INTRODUCTION, Party, Record, Server};
use crate::records::metrics::MetricEvent;
use crate::transport::pool::local::LocalKey;
use crate::transport::pool::peer::PeerConnection;
use crate::transport::pool::{PoolRequest, Pooled, dial, origin};
use crate::udp::side_channel::DatagramChannel;

/// An open connection to a server, over which nothing but [`EarlyData`] was sent yet.
pub(crate) struct Connected {
    /// The upstream stream. For a UDP flow it carries datagrams as capsules.
    pub(crate) upstream: BoxedStream,
    /// Set for a UDP flow to another cluster.
    pub(crate) datagrams: Option<Box<RemoteDatagrams>>,
    pub(crate) server: Server,
    pub(crate) cost: Cost,
    /// Leases of the underlying connections.
    pub(crate) hold: Box<dyn Any + Send>,
}

impl Connected {
    /// Tells the flow's share what the connection takes.
    pub(crate) fn adjust(&self, share: &Share) {
        share.set_cost(self.cost);
        if self.server.via.is_some() {
            share.set_window(Direction::ToClient, WAN_STREAM_WINDOW);
        }
    }
}

/// What a UDP flow to another cluster has besides its stream.
pub(crate) struct RemoteDatagrams {
    /// `None` for a later flow on a shared connection, whose datagrams go on its stream.
    pub(crate) channel: Option<DatagramChannel>,
    pub(crate) pod_unready: Arc<CancellationToken>,
    pub(crate) path_down: Arc<CancellationToken>,
}

/// A connection that was opened for a decision.
pub(crate) struct Established {
    pub(crate) connected: Connected,
    /// Keeps the target counted as busy.
    pub(crate) chosen: Option<SelectedTarget>,
    /// The circuit breaker's permit.
    pub(crate) permit: Option<Permit>,
    pub(crate) attempts: u32,
}

/// The first bytes of a client. To another cluster they are sent with the CONNECT, which saves a round trip.
#[derive(Default)]
pub(crate) struct EarlyData<'a> {
    /// What has arrived so far; `None` where the flow may not be used.
    peek: Option<&'a mut (dyn FnMut() -> Bytes + Send)>,
    /// They may have reached an application, so no other target gets them.
    pub(crate) is_in_doubt: bool,
}

impl<'a> EarlyData<'a> {
    pub(crate) fn of(peek: &'a mut (dyn FnMut() -> Bytes + Send)) -> Self {
        Self { peek: Some(peek), is_in_doubt: false }
    }

    fn send(&mut self, io: &mut H2Io) {
        if let Some(bytes) = self.peek.as_mut().map(|peek| peek()).filter(|bytes| !bytes.is_empty()) {
            io.send_early(bytes);
            self.is_in_doubt = true;
        }
    }
}

/// What all attempts to connect one flow have in common.
#[derive(Clone, Copy)]
struct OutgoingFlow<'a> {
    view: &'a View,
    decision: &'a RouteDecision,
    ingress: &'a IngressKind,
    attempted: &'a AttemptedServer,
}

impl Engine {
    /// Like [`Engine::establish`], if the source has room for one more flow. The record gets the servers that failed.
    pub(crate) async fn establish_within(
        &self,
        (share, source): (&Share, Source),
        routed: (&View, &RouteDecision),
        ingress: &IngressKind,
        early: &mut EarlyData<'_>,
        record: &mut Record,
    ) -> Result<Established, UpstreamError> {
        self.config.life.shares.admit(share, source, Cost::FLOW).map_err(UpstreamError::overflow)?;
        let mut attempted = AttemptedServer::default();
        let established = Box::pin(self.establish(routed, &ingress.host(), ingress, early, &attempted)).await;
        attempted.note_retried(record);
        let established = established.inspect_err(|_| attempted.blame(record))?;
        established.connected.adjust(share);
        Ok(established)
    }

    /// Connects to a target of the decision, or to the host that the client named when it is outside the mesh.
    pub(crate) async fn establish(
        &self,
        (view, decision): (&View, &RouteDecision),
        host: &str,
        ingress: &IngressKind,
        early: &mut EarlyData<'_>,
        attempted: &AttemptedServer,
    ) -> Result<Established, UpstreamError> {
        match &decision.outcome {
            RouteOutcome::Refuse | RouteOutcome::Redirect { .. } | RouteOutcome::Direct => Err(refusal_error(decision)),
            RouteOutcome::Passthrough => {
                let permit = self
                    .destinations
                    .of(decision)
                    .circuit_breaker
                    .admit_connection(&decision.policy.pool)
                    .map_err(UpstreamError::overflow)?;
                let addresses = self.passthrough_addresses(decision, host, ingress).await?;
                let origin = Origin { host, addresses: &addresses, server: &|at| Server::at(at, Party::default()) };
                let connected = self.connect_origin((view, decision), origin, ingress).await?;
                Ok(Established { connected, chosen: None, permit: Some(permit), attempts: 1 })
            }
            RouteOutcome::Forward { .. } => self.connect((view, decision), host, ingress, early, attempted).await,
        }
    }

    /// Where traffic goes that is passed through: to what the client dialled, or else to the host that it named.
    pub(crate) async fn passthrough_addresses(
        &self,
        decision: &RouteDecision,
        named: &str,
        ingress: &IngressKind,
    ) -> Result<Vec<SocketAddr>, UpstreamError> {
        let host = ingress.original_destination().map_or(named, |dialled| &dialled.host);
        self.dns_cache.addresses(&*self.config.resolver, host, decision.passthrough_port(), false).await
    }

    /// Connects to the first address of a server without a sidecar that accepts.
    async fn connect_origin(
        &self,
        (view, decision): (&View, &RouteDecision),
        origin: Origin<'_>,
        ingress: &IngressKind,
    ) -> Result<Connected, UpstreamError> {
        if ingress.facts().udp {
            return self.connect_udp_origin(decision, origin).await;
        }
        let Origin { host, addresses, server } = origin;
        let mut failed = None;
        for &address in addresses {
            let target = origin.target(address, view, decision, ingress);
            match origin::connect(self.direct.connector(), view, &target).await {
                Ok(io) => {
                    let io = match &decision.policy.tunnel {
                        Some(settings) => origin::tunnel(io, settings, decision.connect_timeout).await?,
                        None => io,
                    };
                    let server = Arc::unwrap_or_clone(server(address));
                    return Ok(Connected {
                        upstream: Box::new(io),
                        datagrams: None,
                        server,
                        cost: Cost::FLOW,
                        hold: Box::new(()),
                    });
                }
                Err(error) => failed.get_or_insert(error),
            };
        }
        Err(failed.unwrap_or_else(|| UpstreamError::connect(format!("{host} has no address"))))
    }

    async fn connect(
        &self,
        (view, decision): (&View, &RouteDecision),
        host: &str,
        ingress: &IngressKind,
        early: &mut EarlyData<'_>,
        attempted: &AttemptedServer,
    ) -> Result<Established, UpstreamError> {
        let mut attempts = Attempts::new(self, decision, UploadWatch::default());
        let permit =
            attempts.destination.circuit_breaker.admit_connection(&decision.policy.pool).map_err(|overflow| {
                attempts.count(MetricEvent::Overflow);
                UpstreamError::overflow(overflow)
            })?;
        loop {
            let Some(chosen) = attempts.next() else { return Err(attempts.no_target_error()) };
            attempted.retry();
            let flow = OutgoingFlow { view, decision, ingress, attempted };
            let connecting = Box::pin(self.connect_to(flow, (&attempts, &chosen), host, early));
            match attempts.within_upstream_wait(connecting).await {
                Ok(connected) => {
                    attempts.record_connected(&chosen);
                    let (chosen, permit) = (Some(chosen), Some(permit));
                    return Ok(Established { connected, chosen, permit, attempts: attempts.made });
                }
                Err(error) if error.is_outdone => attempts.take_back(&chosen),
                Err(error) => {
                    tracing::debug!(%error, attempt = attempts.made, "an attempt to connect failed");
                    let blame = attempts.record_failure(&chosen, &error);
                    attempted.set_if_unknown(|| unreached_server(view, decision, &chosen.target));
                    let repeatable = RetrySafety { idempotent: true, replayable: !early.is_in_doubt };
                    if attempts.retry(chosen, &error, blame, repeatable).await.is_err() {
                        return Err(error);
                    }
                }
            }
        }
    }

    async fn connect_to(
        &self,
        flow: OutgoingFlow<'_>,
        (attempts, chosen): (&Attempts<'_>, &SelectedTarget),
        named: &str,
        early: &mut EarlyData<'_>,
    ) -> Result<Connected, UpstreamError> {
        let OutgoingFlow { view, decision, ingress, attempted } = flow;
        let target = &chosen.target;
        match target {
            Target::Local { endpoint, address, expected: Some(expected), .. } => {
                let key = LocalKey::of(*address, expected);
                let pod = LocalPod { name: endpoint, address: *address, key: &key };
                let dial = |_| self.dial_local(decision, pod, Settings::default());
                let request = PoolRequest::local(None, Some(Pings::FLOWS));
                let lease = attempts.unless_outdone(chosen, self.opaque.get(&key, &request, dial)).await?;

                let (host, early) = (address.ip().to_string(), &mut EarlyData::default());
                let opening = send_connect(&lease, (&host, address.port()), (view, decision), ingress, None, early);
                let io = attempts.unless_outdone(chosen, opening).await;
                let party = server_party(view, decision, target, endpoint, Some(expected));
                let upstream = key.address.to_string().into();
                let server = Server { party, upstream, mutual_tls: true, ..Server::default() };
                let io = io.inspect_err(|error| note_refusal(attempted, &server, error))?;
                Ok(Connected {
                    upstream: Box::new(io),
                    datagrams: None,
                    server,
                    cost: Cost::MULTIPLEXED_FLOW,
                    hold: Box::new(lease),
                })
            }
            Target::Local { endpoint, address, expected: None, .. } => {
                let server = &|at| Server::at(at, server_party(view, decision, target, endpoint, None));
                let origin = Origin { host: named, addresses: &[*address], server };
                self.connect_origin((view, decision), origin, ingress).await
            }
            Target::Hostname { host, port, one_address, .. } => {
                let addresses = self.addresses_of(decision, host, *port, *one_address).await?;
                let server = &|at| Server::at(at, server_party(view, decision, target, host, None));
                let origin = Origin { host, addresses: &addresses, server };
                self.connect_origin((view, decision), origin, ingress).await
            }
            Target::Remote { expected, .. } => {
                Box::pin(self.connect_remote(flow, (attempts, chosen), expected, early)).await
            }
        }
    }

    async fn connect_remote(
        &self,
        OutgoingFlow { view, decision, ingress, attempted }: OutgoingFlow<'_>,
        (attempts, chosen): (&Attempts<'_>, &SelectedTarget),
        expected: &BTreeSet<SpiffeId>,
        early: &mut EarlyData<'_>,
    ) -> Result<Connected, UpstreamError> {
        let target = &chosen.target;
        let (key, group) = chosen.remote()?;
        let pings = Pings::of_remote_flows(&decision.policy.pool);
        let shunned = &attempts.shunned_pods(chosen);
        let pick: &PickPod<'_> = &attempts.pod_picker(group);
        // Flows stay for long. While no pod fails, taking the least busy one spreads them better than a random choice.
        let takes_least_busy = key.udp
            || target.pods() <= 1
            || (decision.policy.balancer == Balancer::LeastRequest && shunned.failing.is_empty());
        let pods = PodChoice { count: target.pods(), shunned, pick: (!takes_least_busy).then_some(pick) };
        let servers = RemoteServers { key, group, expected, pods, timeout: decision.connect_timeout };
        let leasing = self.remote_flows.lease(&self.remote_dialer, &servers, decision.subset.as_deref(), pings);
        let lease = attempts.unless_outdone(chosen, leasing).await?;
        chosen.bind(&lease.endpoint);
        // Early data would forbid a retry if the pooled connection turns out to be dead.
        let may_be_dead = lease.may_be_dead;
        let mut none = EarlyData::default();
        let early = if may_be_dead { &mut none } else { early };
        let host = key.service.clusterset_host();
        let authority = format!("{host}:{}", key.port);
        let opening = async {
            let mut first = match &lease.datagrams {
                Some(channel) => Some(channel.lock().await).filter(|channel| channel.is_some()),
                None => None,
            };
            let channel = first.as_mut().and_then(|channel| channel.take());
            let io = send_connect(&lease, (&host, key.port), (view, decision), ingress, pings, early).await?;
            Ok((io, channel))
        };
        let set_aside = async {
            self.doubts().until(|| lease.is_set_aside()).await;
            Err(UpstreamError::outdone())
        };
        let opened: Result<_, UpstreamError> = tokio::select! {
            biased;
            () = lease.path_down.cancelled() => Err(dial::path_lost(&authority)),
            opened = opening => opened,
            // With early data, no other connection could take the flow.
            () = lease.client.silent(), if may_be_dead => Err(dial::path_lost(&authority)),
            outdone = attempts.unless_outdone(chosen, set_aside), if may_be_dead => return outdone,
        };
        let server = connected_server(view, decision, target, &lease, authority);
        let (io, channel) = opened.inspect_err(|error| {
            note_refusal(attempted, &server, error);
            if is_pod_ending(error) || (error.denial.is_none() && error.failure == Failure::Connect) {
                self.remote_flows.avoid(key, std::slice::from_ref(&lease.endpoint));
                if !key.udp {
                    chosen.record_refusal(AVOIDED_FOR_TCP);
                }
            }
        })?;
        lease.note_accepted_flow();

        let datagrams = key.udp.then(|| {
            let pod_unready = self.remote_dialer.paths.unready_token(key, &lease.endpoint);
            Box::new(RemoteDatagrams { channel, pod_unready, path_down: Arc::clone(&lease.path_down) })
        });
        let cost = if lease.is_exclusive { Cost::DEDICATED_FLOW } else { Cost::MULTIPLEXED_FLOW };
        Ok(Connected { upstream: Box::new(io), datagrams, server, cost, hold: Box::new(lease) })
    }
}

/// Names the server of a flow that failed. Only an answer of its proxy shows that it was reached.
fn note_refusal(attempted: &AttemptedServer, server: &Server, error: &UpstreamError) {
    if error.is_outdone {
        return;
    }
    let is_reached = error.denial.is_some();
    attempted.set(&Arc::new(Server { mutual_tls: is_reached, is_unreached: !is_reached, ..server.clone() }));
}

/// Sends the CONNECT of a flow, and waits until the server side is connected. That is asked to use `pings`.
async fn send_connect(
    connection: &PeerConnection,
    (host, port): (&str, u16),
    (view, decision): (&View, &RouteDecision),
    ingress: &IngressKind,
    pings: Option<Pings>,
    early: &mut EarlyData<'_>,
) -> Result<H2Io, UpstreamError> {
    // An IPv6 address needs brackets.
    let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
    let authority = format!("{host}:{port}");
    let mut headers = Vec::from_iter(Engine::introduction(view).map(|value| (INTRODUCTION, value)));
    headers.extend(Engine::global_number(view).map(|number| (GLOBAL_NUMBER, number)));
    headers.extend(ingress.outside_client().map(|client| (CLIENT, client)));
    headers.extend(ingress.client_pod().map(|pod| (CLIENT_POD, pod)));
    headers.extend(ingress.gateway_kind(decision).map(|kind| (GATEWAY, kind)));
    headers.extend(reported_sni(view, decision).map(|name| (SNI, name)));
    headers.extend(reported_home(view, decision, connection).map(|home| (HOME, home)));

    let hbone = &connection.client;
    let connecting = match decision.protocol {
        Protocol::Udp => hbone.connect_udp(&host, port, headers).await,
        _ => {
            headers.extend(pings.and_then(Pings::to_header).map(|value| (KEEP_ALIVE, value)));
            headers.extend(hbone.state.meter.round_trip_header());
            hbone.connect(&authority, headers).await
        }
    };
    let mut connecting = connecting.map_err(|error| UpstreamError::from_request(&error, &authority))?;
    early.send(&mut connecting.io);
    match tokio::time::timeout(decision.connect_timeout, connecting.answer).await {
        Ok(Ok(_)) => Ok(connecting.io),
        // It was accepted and reset at once, as by a policy on a port without a declared protocol. Its reads say so.
        Ok(Err(error)) if early.is_in_doubt && error.is_cancellation() => Ok(connecting.io),
        Ok(Err(error)) => {
            // A sidecar reads nothing of a flow that it rejects.
            early.is_in_doubt &= !error.is_refusal();
            Err(UpstreamError::from_connect(&error, &authority))
        }
        Err(_) => Err(UpstreamError::connect_timeout(&authority)),
    }
}
