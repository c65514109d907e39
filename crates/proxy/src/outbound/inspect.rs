//! What becomes of a captured stream, by its port's protocol and its first bytes: HTTP requests, or an opaque flow.
//!
//! It is decided on one view, which a connection does not keep: it may be open for days. Only a client that stays silent
//! after the server was connected to is looked at again, on the view of then.

use std::io;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use mesh::model::{Protocol, Reason, View};
use mesh::request::{RouteDecision, RouteOutcome, needs_host_header, needs_sni};
use tokio::io::AsyncReadExt;

use super::connect::EarlyData;
use super::context::{IngressKind, OriginalDestination};
use super::stream::{OpaqueFlow, idle_timeout};
use super::{Engine, Outbound};
use crate::io::detect::{DetectedProtocol, PROTOCOL_DETECTION_TIMEOUT, Rewind, SniffResult, sniff};
use crate::io::stream::{AbortableStream, BoxFuture, BoxedStream};
use crate::overload::Source;
use crate::policy::open_flow::never_denied;
use crate::tls::read_client_hello;

/// How a stream is proxied.
enum Handling {
    Http(IngressKind),
    Opaque(Box<OpaqueFlow>),
}

/// A captured stream and the decision for its original destination.
struct Captured {
    original_dst: Arc<OriginalDestination>,
    /// How requests on it enter.
    of_requests: IngressKind,
    decision: RouteDecision,
}

impl Outbound {
    /// Proxies one stream to its original destination, by the port's declared protocol.
    pub fn stream(&self, io: BoxedStream, original_dst: OriginalDestination) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let mut io = Rewind::new(Bytes::new(), io);
            let handling = Box::pin(self.0.inspect(&mut io, Arc::new(original_dst))).await;
            match handling {
                Ok(Handling::Http(ingress)) => self.http(Box::new(io), ingress).await,
                Ok(Handling::Opaque(flow)) => Box::pin(self.0.relay_flow(io, *flow, never_denied())).await,
                Err(error) => tracing::debug!(%error, "a captured connection failed"),
            }
        })
    }
}

impl Engine {
    /// Reads as much as is needed to tell, and puts it back.
    async fn inspect(
        &self,
        io: &mut Rewind<BoxedStream>,
        original_dst: Arc<OriginalDestination>,
    ) -> io::Result<Handling> {
        let (mut view, ingress) = (self.view(), IngressKind::Captured(original_dst.clone()));
        let decision = self.decide_connection(&mut view, &original_dst.host, original_dst.port, &ingress).await;
        let in_mesh = !matches!(decision.outcome, RouteOutcome::Passthrough);
        let by_host = needs_host_header(&view, &decision, &original_dst.host, original_dst.port);
        let of_requests = if by_host || original_dst.transparent {
            IngressKind::CapturedByHost(original_dst.clone())
        } else {
            ingress
        };
        let captured = Captured { original_dst, of_requests, decision };
        let is_http = match captured.decision.protocol {
            // A CONNECT is for a proxy of the application's own choice.
            protocol if protocol.is_http() && captured.original_dst.transparent => {
                !captured.is_connect_request(&peek(io, self.limits.header_timeout).await?)
            }
            protocol if protocol.is_http() => true,
            Protocol::Auto if in_mesh || by_host => {
                let sniffed = peek(io, PROTOCOL_DETECTION_TIMEOUT).await?;
                if sniffed.first.is_empty() && !sniffed.closed {
                    return self.wait_for_first_byte(io, view, captured).await;
                }
                captured.is_http(&sniffed)
            }
            _ => false,
        };
        if is_http { Ok(Handling::Http(captured.of_requests)) } else { self.open_by_sni(io, view, captured).await }
    }

    /// For a port without a declared protocol: connects to the destination, and the first byte from either side decides.
    async fn wait_for_first_byte(
        &self,
        io: &mut Rewind<BoxedStream>,
        view: Arc<View>,
        captured: Captured,
    ) -> io::Result<Handling> {
        let ingress = IngressKind::Captured(captured.original_dst.clone());
        let mut flow =
            self.open_flow(view, captured.decision.clone(), (&ingress, Source::Own), EarlyData::default()).await;
        let Ok(established) = &mut flow.established else { return Ok(Handling::Opaque(flow)) };
        let (mut of_client, mut of_server) = (BytesMut::with_capacity(1024), BytesMut::with_capacity(1024));
        let first_byte = async {
            tokio::select! {
                read = io.read_buf(&mut of_client) => read,
                read = established.connected.upstream.read_buf(&mut of_server) => read,
            }
        };
        let idle = idle_timeout(&captured.decision).unwrap_or(std::time::Duration::MAX);
        if let Err(error) = tokio::time::timeout(idle, first_byte).await.unwrap_or_else(|late| Err(late.into())) {
            established.connected.upstream.abort();
            io.abort();
            return Err(error);
        }
        // The server spoke first, or one of the two ended.
        if of_client.is_empty() {
            flow.of_server = of_server.freeze();
            return Ok(Handling::Opaque(flow));
        }
        io.unread(of_client.freeze());
        if captured.is_http(&peek(io, PROTOCOL_DETECTION_TIMEOUT).await?) {
            // Requests use pooled connections; the one that was opened here is not needed.
            return Ok(Handling::Http(captured.of_requests));
        }
        // The client may have been silent for long.
        let (mut view, to) = (self.view(), &captured.original_dst);
        if !needs_sni(&view, &captured.decision, &to.host) {
            return Ok(Handling::Opaque(flow));
        }
        drop(flow);
        let decision = self.decide_connection(&mut view, &to.host, to.port, &ingress).await;
        self.open_by_sni(io, view, Captured { decision, ..captured }).await
    }

    /// Connects a stream that is not HTTP. If rules match the SNI, the ClientHello is read first.
    async fn open_by_sni(
        &self,
        io: &mut Rewind<BoxedStream>,
        mut view: Arc<View>,
        Captured { original_dst, mut decision, .. }: Captured,
    ) -> io::Result<Handling> {
        let mut ingress = IngressKind::Captured(original_dst.clone());
        let (hello, first) = match needs_sni(&view, &decision, &original_dst.host) {
            true => read_client_hello(io, PROTOCOL_DETECTION_TIMEOUT).await?,
            false => (None, Bytes::new()),
        };
        io.unread(first);
        if let Some(name) = hello.and_then(|hello| hello.sni) {
            // For an unknown address the SNI names the server.
            let host = if decision.reasons.contains(&Reason::NotInMesh) { &name } else { &original_dst.host };
            ingress = IngressKind::CapturedWithSni(original_dst.clone(), name.as_str().into());
            let by_name = self.decide_connection(&mut view, host, original_dst.port, &ingress).await;
            // The address is known to be outside the mesh, whatever the name is.
            if !by_name.is_host_unanswered() {
                decision = by_name;
            }
        }
        Ok(Handling::Opaque(
            self.open_flow(view, decision, (&ingress, Source::Own), EarlyData::of(&mut || io.peek_now())).await,
        ))
    }
}

impl Captured {
    fn is_http(&self, sniffed: &SniffResult) -> bool {
        sniffed.protocol != DetectedProtocol::Opaque && !self.is_connect_request(sniffed)
    }

    /// Whether a client that does not know this proxy sends CONNECT to another one, which must receive it.
    fn is_connect_request(&self, sniffed: &SniffResult) -> bool {
        self.original_dst.transparent && sniffed.first.trim_ascii_start().starts_with(b"CONNECT ")
    }
}

async fn peek(io: &mut Rewind<BoxedStream>, timeout: std::time::Duration) -> io::Result<SniffResult> {
    sniff(io, timeout).await.inspect(|sniffed| io.unread(sniffed.first.clone()))
}
