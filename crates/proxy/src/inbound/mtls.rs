//! The mTLS port: one handshake, one authenticated peer, one HTTP/2 connection.

use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use http::Method;
use identity::PeerPolicy;
use parking_lot::Mutex;

use super::{Caller, CallerIdentity, Engine};
use crate::hbone::{self, Incoming, Settings};
use crate::http::body::chain;
use crate::http::h2body;
use crate::http2::STREAM_WINDOW;
use crate::io::batch::ReadAhead;
use crate::io::listen::AcceptedConnection;
use crate::io::stream::BoxedIo;
use crate::io::when_woken::when_woken;
use crate::overload::{Cost, Share, Source};
use crate::transport::migration::{Movable, MoveKey, Opening, SERVER_ALPN, read_opening};
use crate::transport::pool::expiry::END_GRACE;
use crate::transport::renewal;
use crate::udp::datagram_protection::TlsRole;
use crate::udp::side_channel::{DatagramChannel, MaybeSideChannel};

/// How long a connection to a terminating pod takes new requests. Meanwhile gateways learn to pick another pod for the next.
const TERMINATING_LIFETIME: Duration = Duration::from_secs(1);

/// How long a stream waits for the agent to report the owner of the global address that the peer claims.
const GLOBAL_ADDRESS_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(1);

impl Engine {
    /// Terminates TLS and serves the peer until it closes, or until its last certificate expires.
    pub(super) async fn serve_mtls_connection(self: Arc<Self>, accepted: AcceptedConnection) {
        let source = accepted.peer;
        let destination_ip = accepted.stream.local_addr().ok().map(|address| address.ip().to_canonical());
        let stream = Box::new(ReadAhead::new(accepted.stream.between_proxies()));
        Box::pin(self.serve_mtls_stream(stream, source, destination_ip, Some(accepted.share), None)).await;
    }

    /// Like `serve_mtls_connection`, but for any stream; `source` is the peer's address. A gateway knows the `pod_port` for which the stream was opened.
    pub(super) async fn serve_mtls_stream(
        self: Arc<Self>,
        stream: BoxedIo,
        source: SocketAddr,
        destination_ip: Option<IpAddr>,
        share: Option<Share>,
        pod_port: Option<u16>,
    ) {
        let limits = &self.config.limits;
        let mut claimed = None;
        let handshake = async {
            let (flow, framing) = match read_opening(stream, limits.handshake_timeout).await? {
                Opening::Connection(flow, framing) => (flow, framing),
                Opening::Move(flow, claim) => {
                    claimed = Some((flow, claim));
                    return None;
                }
            };
            // For an unmeshed pod, TLS ends in a gateway and cannot outlive it.
            let alpn: &[&[u8]] = if self.config.unmeshed_server.is_some() { &[b"h2"] } else { SERVER_ALPN };
            let config = self.config.credentials.server_config(PeerPolicy::AnyKnownOrFederated, alpn);
            let config = config.inspect_err(|error| tracing::error!(error = chain(error), "no TLS config")).ok()?;
            let (io, handle) = Movable::new(flow, framing);
            let (io, raw) = MaybeSideChannel::of(io, framing);
            match renewal::accept_tls(&self.config.credentials, config, io, limits.handshake_timeout).await {
                Ok((stream, peer)) => {
                    let tls = stream.tls().get_ref().1;
                    let export = |output, label: &[u8]| tls.export_keying_material(output, label, None);
                    let datagrams = raw.map(|raw| raw.protect(TlsRole::Server, export)).transpose().ok()?;
                    let registration = MoveKey::of(tls).map(|key| self.movable.register(key, peer.id.clone(), handle));
                    Some((stream, peer, datagrams, registration))
                }
                Err(error) => {
                    tracing::info!(peer = %source, error = chain(&error), "rejected a peer connection");
                    telemetry::record_shed_connection(limits.listener, "handshake");
                    None
                }
            }
        };
        // A gateway opens a connection for every flow of whole clusters. Handshakes beyond the limit per source queue;
        // the share of the gateway's address bounds the queue.
        let pending = match self.handshakes.acquire_within(source.ip(), limits.handshake_timeout).await {
            Ok(pending) => pending,
            Err(reason) => return telemetry::record_shed_connection(limits.listener, reason),
        };
        let accepted = pending.run(handshake).await.flatten();
        if let Some(((flow, claim), share)) = claimed.zip(share.as_ref()) {
            return self.movable.accept(flow, &claim, &self.config.life.shares, share).await;
        }
        let Some((mut stream, peer, datagrams, _registration)) = accepted else { return };
        // From here on the connection counts for the client, and not for the gateway that brought it.
        let client = Source::ProxyOf(peer.id.clone());
        if share.is_some_and(|share| !limits.admit(&self.config.life.shares, &share, client, Cost::PEER_CONNECTION)) {
            return;
        }
        let peer = Arc::new(peer);
        let settings = Settings {
            max_concurrent_streams: limits.max_concurrent_streams,
            stream_window: STREAM_WINDOW,
            round_trip: stream.round_trip(),
            max_header_list: crate::http::head_size::SHARED_HEADER_LIST,
            listener: limits.listener,
            extended_connect: true,
            ..Settings::default()
        };
        let own = self.config.credentials.svid();
        let is_local_cluster = own.is_none_or(|own| own.id().trust_domain() == peer.id.trust_domain());
        let settings = if is_local_cluster { settings } else { settings.across_clusters() };
        if !is_local_cluster {
            // Room for a whole frame with its TLS records, so that it takes one write.
            stream
                .tls_mut()
                .get_mut()
                .1
                .set_buffer_limit(Some((settings.download_frame() as usize).next_power_of_two()));
        }
        let drain = self.config.life.draining.child_token();
        let caller = Caller::new(CallerIdentity::Mutual(peer.clone()), source, destination_ip);
        let engine = self.clone();
        let datagrams = Mutex::new(datagrams);
        let dispatch = move |incoming| engine.dispatch(incoming, &caller, &datagrams);
        let serve = hbone::serve(stream, &settings, drain.clone(), dispatch);
        tokio::pin!(serve);
        // Clients in other clusters know no pods, and would use this connection until the application is gone.
        let terminating = async {
            self.config.life.terminating.cancelled().await;
            tokio::time::sleep(TERMINATING_LIFETIME).await;
            drain.cancel();
            std::future::pending().await
        };
        let unreached = async {
            if let Some((pod, port)) = self.remote_pod.get().zip(pod_port) {
                pod.unreached(port).await;
                drain.cancel();
            }
            std::future::pending().await
        };
        let result = tokio::select! {
            never = unreached => never,
            never = when_woken(terminating) => never,
            result = serve.as_mut() => result,
            reason = when_woken(self.config.credentials.wait_for_expiry(&peer)) => {
                tracing::info!(peer = %peer.id, ?reason, "closing a peer connection");
                // GOAWAY, a grace period for requests in flight, then close.
                drain.cancel();
                tokio::time::timeout(reason.grace_period(END_GRACE), serve).await.unwrap_or(Ok(()))
            }
        };
        if let Err(error) = result {
            tracing::debug!(peer = %peer.id, error = chain(&error), "a peer does not speak HTTP/2");
        }
    }

    /// Returns the task that serves one stream. If the peer claims a global address, the task first waits until the
    /// view has the owner of that address, for at most [`GLOBAL_ADDRESS_TIMEOUT`].
    fn dispatch(
        self: &Arc<Self>,
        incoming: Incoming,
        caller: &Arc<Caller>,
        side_channel: &Mutex<Option<DatagramChannel>>,
    ) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        caller.note_introduction(incoming.request.headers());

        let task = self.task_of_stream(incoming, caller, side_channel);
        let Some(number) = caller.global_number.get().filter(|_| self.config.application.is_some()) else {
            return task;
        };

        let engine = Arc::clone(self);
        let [address, _] = number.addresses();
        Box::pin(async move {
            let lookup = engine.demand_services_at(address);
            // Without an answer, the application sees the placeholder address.
            let _in_time = tokio::time::timeout(GLOBAL_ADDRESS_TIMEOUT, lookup).await.is_ok();
            task.await;
        })
    }

    async fn demand_services_at(&self, address: std::net::IpAddr) {
        let directory = &self.config.directory;
        directory.demand_address(address).await;

        let owner = directory.view().addresses.get(&address).cloned();
        for service in owner.iter().flat_map(|owner| &owner.services) {
            directory.demand(service).await;
        }
    }

    /// Returns the task that serves a stream as a UDP flow, a TCP flow or an HTTP request. Each kind is boxed
    /// separately, because flows have large futures, and requests must not carry room for them.
    fn task_of_stream(
        self: &Arc<Self>,
        mut incoming: Incoming,
        caller: &Arc<Caller>,
        side_channel: &Mutex<Option<DatagramChannel>>,
    ) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        let (engine, caller) = (Arc::clone(self), Arc::clone(caller));

        if incoming.is_connect_udp() {
            // They belong to the first flow, the only one.
            let datagrams = side_channel.lock().take();
            return Box::pin(async move { engine.serve_connect_udp(incoming, caller, datagrams).await });
        }
        if let Some(protocol) = incoming.protocol() {
            tracing::debug!(protocol = protocol.as_str(), "a peer requested an unsupported protocol");
            incoming.refuse(http::StatusCode::NOT_IMPLEMENTED, Vec::new());
            return Box::pin(std::future::ready(()));
        }
        if incoming.request.method() == Method::CONNECT {
            return Box::pin(engine.serve_connect(incoming, caller));
        }

        crate::http::target::read_headers(&mut incoming.request);
        Box::pin(h2body::serve(incoming, move |request, share| {
            crate::http::timing::report_duration(request, |request| {
                engine.serve_proxied_request(request, share, &caller)
            })
        }))
    }
}
