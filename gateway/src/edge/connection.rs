//! One connection at a port of a Gateway: whether TLS ends here, and the protocol inside.

use std::sync::Arc;

use bytes::Bytes;
use identity::peer_identity;
use mesh::model::{Server, ServerProtocol, ServerTlsMode, View};
use mesh::request::imitates_member;
use proxy::io::detect::Rewind;
use proxy::io::listen::{AcceptedConnection, Lifecycle, run_in_cpu_slot};
use proxy::io::proxy_protocol::{self, HeaderError, ReportedAddresses};
use proxy::io::stream::BoxedStream;
use proxy::outbound::PolicyVerdict;
use proxy::overload::{Cost, Source};
use proxy::policy::enforcer::{ConnectionAdmission, FlowContent, OpenFlow};
use proxy::tls::{ClientCheck, ClientHelloInfo, TlsClose, client_cert_header, client_certificate, read_client_hello};
use tokio::io::AsyncWriteExt;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::connection_info::{ConnectionInfo, HandshakeServer, VerifiedChain};
use super::servers::{listener, select_server};
use super::{Edge, client_auth, client_trust};

fn expects_proxy_protocol(view: &View) -> bool {
    view.workload.as_ref().and_then(|workload| workload.config.gateway.as_ref()).is_some_and(|it| it.proxy_protocol)
}

impl Edge {
    /// Serves a connection of a listener until it ends.
    pub(super) async fn serve_connection(self: Arc<Self>, accepted: AcceptedConnection, port: u16, life: Lifecycle) {
        let AcceptedConnection { stream, peer: source, share } = accepted;
        let destination_ip = stream.local_addr().ok().map(|address| address.ip().to_canonical());
        let mut connection = ConnectionInfo::new(port, source, destination_ip);
        let mut io: BoxedStream = Box::new(stream);
        if expects_proxy_protocol(&self.view()) {
            let Some((reported, rest)) = self.read_proxy_header(&mut io, &connection).await else { return };
            io = Box::new(Rewind::new(rest, io));
            if let Some(ReportedAddresses { source: client, destination }) = reported {
                // All clients of a load balancer together must not be limited like one.
                if !self.limits.admit(&life.shares, &share, Source::Address(client.ip()), Cost::CONNECTION) {
                    return;
                }
                (connection.source, connection.load_balancer) = (client, Some(source));
                connection.destination_ip = Some(destination.ip());
            }
        }
        Box::pin(self.serve_stream(io, connection, &life)).await;
    }

    /// Reads the header of the PROXY protocol, and returns the bytes after it too. `None`: the connection must be closed.
    async fn read_proxy_header(
        &self,
        io: &mut BoxedStream,
        connection: &ConnectionInfo,
    ) -> Option<(Option<ReportedAddresses>, Bytes)> {
        // Some load balancers send it only with the client's first bytes.
        let error = match tokio::time::timeout(self.limits.header_timeout, proxy_protocol::read(io)).await {
            Ok(Ok(read)) => return Some(read),
            Ok(Err(HeaderError::Unused)) => {
                // The health check of a load balancer.
                let _ = io.shutdown().await;
                return None;
            }
            Ok(Err(error)) => error.to_string(),
            Err(_) => "timed out reading the PROXY protocol header".to_owned(),
        };
        tracing::info!(
            port = connection.port,
            peer = %connection.source,
            "{error}; hint: enable the PROXY protocol on the load balancer, or remove gatewayTopology.proxyProtocol"
        );
        telemetry::record_shed_connection(self.limits.listener, "proxy-protocol");
        None
    }

    /// Serves a stream with the protocol of the port, TLS included.
    pub(super) async fn serve_stream(
        self: Arc<Self>,
        mut io: BoxedStream,
        connection: ConnectionInfo,
        life: &Lifecycle,
    ) {
        let view = self.view();
        let Some(listener) = listener(&view, connection.port) else { return };
        if listener.servers.iter().all(|server| server.tls.is_none()) {
            let protocol = listener.servers.first().map_or(ServerProtocol::Tcp, |server| server.protocol);
            // A connection must not keep old routes in memory.
            drop(view);
            return self.serve_protocol(io, protocol, connection, life).await;
        }
        let timeout = self.limits.handshake_timeout;
        let (hello, first) = match tokio::time::timeout(timeout, read_client_hello(&mut io, timeout)).await {
            Ok(Ok((Some(hello), first))) => (hello, first),
            Ok(Ok((None, _))) => {
                tracing::debug!(port = connection.port, client = %connection.source, "no ClientHello");
                return self.refuse_tls(connection.port, "not_tls");
            }
            Ok(Err(error)) => {
                tracing::debug!(port = connection.port, client = %connection.source, %error, "no ClientHello");
                return self.refuse_tls(connection.port, "not_tls");
            }
            Err(_) => return self.refuse_tls(connection.port, "not_tls"),
        };
        let Some(server) = select_server(listener, hello.sni.as_deref()) else {
            let sni = hello.sni.as_deref().unwrap_or("none");
            tracing::info!(
                port = connection.port,
                client = %connection.source,
                sni,
                "no Gateway server matches the SNI"
            );
            return self.refuse_tls(connection.port, "no_server");
        };
        let connection = ConnectionInfo { sni: hello.sni.as_deref().map(Arc::from), ..connection };
        let Some(tls) = &server.tls else { return };
        let io = Rewind::new(first, io);
        match tls.mode {
            ServerTlsMode::Passthrough | ServerTlsMode::AutoPassthrough => {
                drop(view);
                self.forward_tcp(Box::new(io), connection).await
            }
            _ => {
                let roots = client_trust::asks_for_certificate(tls).then(|| self.tls.client_check(tls, &view));
                let config = match self.tls.select(tls, &view, protocols(server, &hello)) {
                    Ok(config) => config,
                    Err(error) => {
                        let gateway = &server.gateway;
                        tracing::warn!(port = connection.port, gateway, %error, "rejected a TLS handshake");
                        return self.refuse_tls(connection.port, "no_certificate");
                    }
                };
                let Some((stream, connection)) =
                    self.accept_tls(TlsAcceptor::from(config), io, (server, roots), connection).await
                else {
                    return;
                };
                let stream =
                    if connection.peer.is_some() { TlsClose::strict(stream) } else { TlsClose::lenient(stream) };
                let protocol = server.protocol;
                drop(view);
                self.serve_while_trusted(Box::new(stream), protocol, connection, life).await;
            }
        }
    }

    /// Terminates TLS. Every rejection is logged with the Gateway and the client.
    async fn accept_tls(
        &self,
        acceptor: TlsAcceptor,
        io: Rewind<BoxedStream>,
        (server, roots): (&Arc<Server>, Option<ClientCheck>),
        mut connection: ConnectionInfo,
    ) -> Option<(TlsStream<Rewind<BoxedStream>>, ConnectionInfo)> {
        let tls = server.tls.as_ref()?;
        let handshake = tokio::time::timeout(self.limits.handshake_timeout, acceptor.accept(io).into_fallible());
        let stream = match run_in_cpu_slot(&self.handshakes, handshake).await? {
            Ok(Ok(stream)) => stream,
            outcome => {
                let error = match outcome {
                    Ok(Err((error, mut io))) => {
                        // A reset could discard the alert that tells the client why.
                        let _ = io.shutdown().await;
                        error.to_string()
                    }
                    _ => "the TLS handshake timed out".to_owned(),
                };
                let (port, client, gateway) = (connection.port, connection.source, &server.gateway);
                tracing::info!(port, %client, gateway, error, "TLS handshake failed");
                self.refuse_tls(connection.port, "handshake");
                return None;
            }
        };
        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
        if tls.mode == ServerTlsMode::IstioMutual {
            let peer = peer_identity(chain).ok()?;
            if !client_auth::allows_peer(tls, &peer) {
                let gateway = &server.gateway;
                tracing::info!(
                    port = connection.port,
                    peer = %peer.id,
                    gateway,
                    "rejected a peer that the Gateway server does not allow"
                );
                self.refuse_tls(connection.port, "handshake");
                return None;
            }
            connection.peer = Some(Arc::new(peer));
            connection.local_identity = self.credentials.svid().map(|svid| svid.id().clone());
        } else if let Some(leaf) = chain.first().filter(|_| self.tls.is_verified(tls, &self.view(), chain)) {
            connection.verified = Some(Arc::new(VerifiedChain { chain: chain.to_vec(), roots }));
            connection.certificate = client_cert_header(leaf);
            connection.certificate_parts = client_certificate(leaf).map(Arc::new);
            connection.doubts.certificate =
                connection.certificate_parts.as_ref().is_some_and(|it| imitates_member(&self.view(), it));
        }
        connection.scheme = "https";
        connection.server = Some(Arc::new(HandshakeServer { protocol: server.protocol, tls: tls.clone() }));
        Some((stream, connection))
    }

    /// Serves the protocol inside TLS, for a client with a certificate only as long as that is trusted.
    async fn serve_while_trusted(
        self: &Arc<Self>,
        io: BoxedStream,
        protocol: ServerProtocol,
        connection: ConnectionInfo,
        life: &Lifecycle,
    ) {
        // Each request of a client without a certificate is checked, and so is each of its WebSockets.
        let is_watched = connection.peer.is_some() || connection.verified.is_some() || !protocol.is_http();
        let Some(untrusted) = is_watched.then(|| self.until_untrusted(&connection)).flatten() else {
            return self.serve_protocol(io, protocol, connection, life).await;
        };
        let own = life.child();
        let serving = self.serve_protocol(io, protocol, connection, &own);
        tokio::pin!(serving);
        tokio::select! {
            () = serving.as_mut() => {}
            grace = untrusted => {
                own.draining.cancel();
                let _ = tokio::time::timeout(grace, serving).await;
            }
        }
    }

    /// Serves the protocol inside TLS, or in plain text.
    pub(super) async fn serve_protocol(
        self: &Arc<Self>,
        io: BoxedStream,
        protocol: ServerProtocol,
        connection: ConnectionInfo,
        life: &Lifecycle,
    ) {
        match protocol {
            ServerProtocol::Http | ServerProtocol::IsolatedHttp => self.serve_http(io, connection, life).await,
            ServerProtocol::Tcp | ServerProtocol::IsolatedOpaque => self.forward_tcp(io, connection).await,
        }
    }

    /// Forwards bytes.
    async fn forward_tcp(&self, io: BoxedStream, connection: ConnectionInfo) {
        let view = self.view();
        let Some(workload) = &view.workload else { return };
        let admitted = self.guard.admit_connection(&workload.config.inbound, &connection.facts(None)).await;
        match admitted {
            Ok(ConnectionAdmission { reasons, audit }) => {
                let request_context = connection.request_context(None, PolicyVerdict { reasons, audit, limits: None });
                let flow = OpenFlow { downstream: connection.facts(None), port: None, content: FlowContent::Opaque };
                self.outbound.gateway_stream(io, request_context, self.reauthorizer.until_denied(&view, flow)).await;
            }
            Err(refusal) => {
                io.abort();
                drop(io);
                self.record_refused_connection("tcp", &connection, &refusal);
            }
        }
    }
}

/// The ALPN protocols to offer. A client that supports none is served without ALPN, as by Envoy, instead of being
/// rejected.
fn protocols(server: &Server, hello: &ClientHelloInfo) -> &'static [&'static [u8]] {
    const HTTP: [&[u8]; 2] = [b"h2", b"http/1.1"];
    let supported = hello.alpn.iter().any(|name| HTTP.contains(&name.as_slice()));
    if server.protocol.is_http() && supported { &HTTP } else { &[] }
}
