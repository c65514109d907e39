//! What becomes of a captured stream, by its port's protocol and its first bytes: HTTP requests, or an opaque flow.
//!
//! It is decided on one view, which a connection does not keep: it may be open for days. Only a client that is silent at
//! first is looked at again, on the view of then.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use mesh::model::{Protocol, View};
use mesh::request::{Inspection, RouteDecision, RouteRequest, inspection};
use tokio::io::AsyncReadExt;
use tokio::time::timeout;

use super::connect::EarlyData;
use super::stream::{OpaqueFlow, idle_timeout};
use crate::io::detect::{DetectedProtocol, PROTOCOL_DETECTION_TIMEOUT, Rewind, SniffResult, sniff};
use crate::io::stream::{AbortableStream, BoxedStream};
use crate::outbound::Engine;
use crate::outbound::context::{IngressKind, OriginalDestination};
use crate::overload::Source;
use crate::tls::read_client_hello;

/// How long no server is dialled for a silent client at a port for HTTP or TLS. It is not unlimited, because any namespace
/// can declare a port, and another server at that port may speak first.
const LATE_CLIENT_TIMEOUT: Duration = Duration::from_secs(5);

/// How a stream is proxied.
pub(super) enum Handling {
    /// The stream is served as HTTP. The second field is the route decision for the connection itself, and is set if
    /// the client has dialled one pod of a headless Service.
    Http(IngressKind, Option<Box<RouteDecision>>),
    Opaque(Box<OpaqueFlow>),
}

/// A captured stream and the decision for its original destination.
struct Captured {
    original_dst: Arc<OriginalDestination>,
    inspection: Inspection,
    decision: RouteDecision,
}

impl Engine {
    /// Reads as much as is needed to tell, and puts it back.
    pub(super) async fn inspect(
        &self,
        io: &mut Rewind<BoxedStream>,
        original_dst: Arc<OriginalDestination>,
    ) -> io::Result<Handling> {
        let (view, captured) = self.decide_captured(original_dst).await;
        let Inspection { protocol, needs_sni, .. } = captured.inspection;
        let depends_on_client = protocol == Protocol::Auto || (needs_sni && !protocol.is_http());
        if depends_on_client {
            match timeout(PROTOCOL_DETECTION_TIMEOUT, first_bytes(io)).await {
                Ok(read) => read?,
                Err(_) => return Box::pin(self.inspect_silent(io, view, captured)).await,
            }
        }
        self.by_first_bytes(io, view, captured).await
    }

    async fn decide_captured(&self, original_dst: Arc<OriginalDestination>) -> (Arc<View>, Captured) {
        let mut view = self.view();
        let ingress = IngressKind::Captured(original_dst.clone());
        let decision = self.decide_connection(&mut view, &original_dst.host, original_dst.port, &ingress).await;
        let host = self.host(&view, &original_dst.host);
        let request = RouteRequest { connection: ingress.facts(), ..RouteRequest::to(&host, original_dst.port) };
        let inspection = inspection(&view, &request, &decision);
        (view, Captured { original_dst, inspection, decision })
    }

    /// The client may be late, or wait for the server. However late its first bytes are, they decide where it goes.
    async fn inspect_silent(
        &self,
        io: &mut Rewind<BoxedStream>,
        view: Arc<View>,
        captured: Captured,
    ) -> io::Result<Handling> {
        if captured.inspection.is_client_first
            && let Ok(read) = timeout(LATE_CLIENT_TIMEOUT, first_bytes(io)).await
        {
            read?;
        } else if let Some(flow) = self.connect_silent(io, view, &captured).await? {
            return Ok(Handling::Opaque(flow));
        }
        let (view, captured) = self.decide_captured(captured.original_dst).await;
        self.by_first_bytes(io, view, captured).await
    }

    /// Connects to the destination, and waits for either side. `None` if the client's first bytes need a new decision.
    async fn connect_silent(
        &self,
        io: &mut Rewind<BoxedStream>,
        view: Arc<View>,
        captured: &Captured,
    ) -> io::Result<Option<Box<OpaqueFlow>>> {
        let ingress = IngressKind::Captured(captured.original_dst.clone());
        let decision = captured.decision.clone();
        let mut opening = pin!(self.open_flow(view, decision, (&ingress, Source::Own), EarlyData::default()));
        // A firewall may drop the direct connection to a host that is routed through an egress gateway.
        let mut flow = tokio::select! {
            flow = &mut opening => flow,
            read = first_bytes(io) => {
                read?;
                return Ok(if captured.needs_decision(io).await? { None } else { Some(opening.await) });
            }
        };
        let idle = idle_timeout(&captured.decision).unwrap_or(Duration::MAX);
        let Ok(established) = &mut flow.established else {
            let has_spoken = captured.inspection.is_client_first && timeout(idle, first_bytes(io)).await.is_ok();
            return Ok(if has_spoken && captured.needs_decision(io).await? { None } else { Some(flow) });
        };
        let mut of_server = BytesMut::with_capacity(1024);
        let is_server_first = async {
            tokio::select! {
                read = first_bytes(io) => read.map(|()| false),
                read = established.connected.upstream.read_buf(&mut of_server) => read.map(|_| true),
            }
        };
        match timeout(idle, is_server_first).await.unwrap_or_else(|late| Err(late.into())) {
            Ok(true) => flow.of_server = of_server.freeze(),
            Ok(false) if captured.needs_decision(io).await? => return Ok(None),
            Ok(false) => {}
            Err(error) => {
                established.connected.upstream.abort();
                io.abort();
                return Err(error);
            }
        }
        Ok(Some(flow))
    }

    async fn by_first_bytes(
        &self,
        io: &mut Rewind<BoxedStream>,
        mut view: Arc<View>,
        captured: Captured,
    ) -> io::Result<Handling> {
        let is_http = match captured.inspection.protocol {
            // A CONNECT is for a proxy of the application's own choice.
            protocol if protocol.is_http() && captured.original_dst.transparent => {
                !captured.is_connect_request(&peek(io, self.limits.header_timeout).await?)
            }
            protocol => protocol.is_http() || captured.detects_http(io).await?,
        };

        let to = captured.original_dst.clone();
        if is_http {
            let by_host = captured.inspection.needs_host_header || to.transparent;
            let ingress = if by_host { IngressKind::CapturedByHost(to) } else { IngressKind::Captured(to) };
            let to_pod = captured.decision.client_choice.map(|_| Box::new(captured.decision));
            return Ok(Handling::Http(ingress, to_pod));
        }

        let (decision, ingress) = match captured.sni(io).await? {
            Some(name) => {
                let ingress = IngressKind::CapturedWithSni(to.clone(), name);
                (self.decide_connection(&mut view, &to.host, to.port, &ingress).await, ingress)
            }
            None => (captured.decision, IngressKind::Captured(to)),
        };
        Ok(Handling::Opaque(
            self.open_flow(view, decision, (&ingress, Source::Own), EarlyData::of(&mut || io.peek_now())).await,
        ))
    }
}

impl Captured {
    /// Whether the client has sent a request or a server name, which the decision did not know.
    async fn needs_decision(&self, io: &mut Rewind<BoxedStream>) -> io::Result<bool> {
        Ok(self.detects_http(io).await? || self.sni(io).await?.is_some())
    }

    async fn detects_http(&self, io: &mut Rewind<BoxedStream>) -> io::Result<bool> {
        if self.inspection.protocol != Protocol::Auto {
            return Ok(false);
        }
        let sniffed = peek(io, PROTOCOL_DETECTION_TIMEOUT).await?;
        Ok(sniffed.protocol != DetectedProtocol::Opaque && !self.is_connect_request(&sniffed))
    }

    /// The name in the ClientHello, if it can change the decision.
    async fn sni(&self, io: &mut Rewind<BoxedStream>) -> io::Result<Option<Arc<str>>> {
        if !self.inspection.needs_sni {
            return Ok(None);
        }
        let (hello, first) = read_client_hello(io, PROTOCOL_DETECTION_TIMEOUT).await?;
        io.unread(first);
        Ok(hello.and_then(|hello| hello.sni).map(|name| name.as_str().into()))
    }

    /// Whether a client that does not know this proxy sends CONNECT to another one, which must receive it.
    fn is_connect_request(&self, sniffed: &SniffResult) -> bool {
        self.original_dst.transparent && sniffed.first.trim_ascii_start().starts_with(b"CONNECT ")
    }
}

/// Waits until the client has sent something or closed, and consumes nothing. It can be cancelled.
pub(super) async fn first_bytes(io: &mut Rewind<BoxedStream>) -> io::Result<()> {
    let mut first = BytesMut::with_capacity(1024);
    io.read_buf(&mut first).await?;
    io.unread(first.freeze());
    Ok(())
}

pub(super) async fn peek(io: &mut Rewind<BoxedStream>, timeout: Duration) -> io::Result<SniffResult> {
    sniff(io, timeout).await.inspect(|sniffed| io.unread(sniffed.first.clone()))
}
