//! Flows to unmeshed pods: their inner mTLS ends here.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context as Waker, Poll};

use api::tunnel::Accepted;
use mesh::model::{Denial, View};
use mesh::transport::{EndpointCandidate, TunnelRequest};
use proxy::inbound::Inbound;
use proxy::io::when_woken::when_woken;
use proxy::policy::open_flow::UntilDenied;
use proxy::records::access::unmeshed;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::connect::dial;
use super::reply::write_reply;
use crate::context::Context;
use crate::endpoints::ActiveStream;
use crate::flow;
use crate::record::FlowRecord;
use crate::stream::TunnelIo;

/// A pod, and the engine that serves it.
pub(super) struct UnmeshedFlow {
    pub(super) candidate: EndpointCandidate,
    engine: Inbound,
    _active_stream: ActiveStream,
}

/// Selects a pod of the ordered candidates, and its engine. For HTTP ports the pod must accept a connection first, so that another one can be
/// tried; with other protocols an empty connection may count against its peer, so only the engine connects.
pub(super) async fn select_pod(
    context: &Context,
    view: &View,
    request: &TunnelRequest,
    candidates: Vec<EndpointCandidate>,
) -> Result<UnmeshedFlow, (Denial, String)> {
    let protocol = view.services.get(&request.service).and_then(|service| service.port(request.port));
    let (candidate, active_stream) = if protocol.is_some_and(|port| port.protocol.is_http()) {
        let connected = dial(context, candidates).await?;
        (connected.candidate, connected.active_stream)
    } else {
        let candidate = candidates.into_iter().next().ok_or((Denial::NoEndpoint, String::new()))?;
        let active_stream = context.endpoints.begin_stream(candidate.address);
        (candidate, active_stream)
    };
    let engine = context.unmeshed_servers.engine(request.service.namespace(), &candidate).await?;
    Ok(UnmeshedFlow { candidate, engine, _active_stream: active_stream })
}

/// Accepts the flow and lets the engine serve the inner connection.
pub(super) async fn forward_flow(
    context: &Context,
    mut io: TunnelIo,
    (flow, withdrawn): (UnmeshedFlow, UntilDenied),
    record: &mut FlowRecord,
) {
    record.endpoint.clone_from(&flow.candidate.endpoint);
    record.server = Some(unmeshed(&context.full_name()));
    let endpoint = flow.candidate.endpoint.clone();
    let accepted = Accepted { gateway: context.name.clone(), endpoint, ..Accepted::default() };
    record.accepted();
    if let Err(error) = write_reply(&mut io, &flow::accepted_reply(accepted)).await {
        record.error = error;
        return;
    }
    let too_slow = io.too_slow();
    let byte_counts = Arc::new(ByteCounts::default());
    let counted = CountingIo { io, byte_counts: Arc::clone(&byte_counts) };
    tokio::select! {
        () = flow.engine.serve_stream(Box::new(counted), context.hbone_address) => record.closed_by = "client",
        denied = when_woken(withdrawn) => (record.closed_by, record.error) = ("gateway", denied.to_string()),
        () = too_slow.cancelled() => "the server reads too slowly".clone_into(&mut record.error),
        () = context.shutdown.ended().cancelled_owned() => "the gateway shut down".clone_into(&mut record.error),
    }
    record.set_bytes(byte_counts.read.load(Ordering::Relaxed), byte_counts.written.load(Ordering::Relaxed));
}

/// Bytes of one flow.
#[derive(Debug, Default)]
struct ByteCounts {
    read: AtomicU64,
    written: AtomicU64,
}

/// Counts the bytes of a flow.
struct CountingIo {
    io: TunnelIo,
    byte_counts: Arc<ByteCounts>,
}

impl AsyncRead for CountingIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Waker<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let polled = Pin::new(&mut self.io).poll_read(cx, buffer);
        let count = buffer.filled().len().saturating_sub(before);
        self.byte_counts.read.fetch_add(count as u64, Ordering::Relaxed);
        polled
    }
}

impl AsyncWrite for CountingIo {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Waker<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.io).poll_write(cx, bytes);
        if let Poll::Ready(Ok(count)) = &polled {
            self.byte_counts.written.fetch_add(*count as u64, Ordering::Relaxed);
        }
        polled
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Waker<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Waker<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}
