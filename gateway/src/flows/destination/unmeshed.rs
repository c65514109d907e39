//! Flows to unmeshed pods: their inner mTLS ends here.

use std::time::Instant;

use api::tunnel::Accepted;
use mesh::model::{Denial, View};
use mesh::transport::{EndpointCandidate, TunnelRequest};
use proxy::inbound::Inbound;
use proxy::io::when_woken::when_woken;
use proxy::policy::open_flow::UntilDenied;
use proxy::records::access::unmeshed;

use super::connect::dial;
use super::reply::write_reply;
use crate::flows::context::Context;
use crate::flows::endpoints::{OrderedPods, StreamLoad};
use crate::flows::header;
use crate::records::flow_record::FlowRecord;
use crate::tunnel::stream::TunnelIo;

/// A pod, and the engine that serves it.
pub(super) struct UnmeshedFlow {
    pub(super) candidate: EndpointCandidate,
    engine: Inbound,
    _active_stream: StreamLoad,
}

/// Selects a pod of the ordered candidates, and its engine. For HTTP ports the pod must accept a connection first, so that another one can be
/// tried; with other protocols an empty connection may count against its peer, so only the engine connects.
/// After a failure, TCP ports are tried first too: only a denial lets the source gateway take another gateway.
/// A host with several addresses is also tried first, because no readiness probe removes an address that is dead.
pub(super) async fn select_pod(
    context: &Context,
    view: &View,
    request: &TunnelRequest,
    pods: &OrderedPods,
) -> Result<UnmeshedFlow, (Denial, String)> {
    let candidates = &pods.candidates;
    let service = view.services.get(&request.service);
    let protocol = service.and_then(|service| service.port(request.port));
    let has_unprobed_choice = candidates.len() > 1 && service.is_some_and(|service| service.is_exported_host());
    let is_in_doubt = !request.udp && (has_unprobed_choice || context.endpoints.has_failed(candidates, Instant::now()));

    let (candidate, active_stream) = if is_in_doubt || protocol.is_some_and(|port| port.protocol.is_http()) {
        let connected = dial(context, pods).await?;
        (connected.candidate, connected.active_stream)
    } else {
        let candidate = candidates.first().cloned().ok_or((Denial::NoEndpoint, String::new()))?;
        let active_stream = context.endpoints.begin_stream(pods, candidate.address);
        (candidate, active_stream)
    };
    let engine = context.unmeshed_servers.engine(&request.service, &candidate).await?;
    let endpoints = context.endpoints.clone();
    engine.on_unreached(move |address| endpoints.record_failure(address, Instant::now()));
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
    if let Err(error) = write_reply(&mut io, &header::accepted_reply(accepted)).await {
        record.error = error;
        return;
    }
    let too_slow = io.too_slow();
    io.count_in(record.count_bytes(&context.metrics));
    tokio::select! {
        () = flow.engine.serve_stream(Box::new(io), context.hbone_address, flow.candidate.address.port()) => record.closed_by = "client",
        denied = when_woken(withdrawn) => (record.closed_by, record.error) = ("gateway", denied.to_string()),
        () = too_slow.cancelled() => "the server reads too slowly".clone_into(&mut record.error),
        () = context.shutdown.ended().cancelled_owned() => "the gateway shut down".clone_into(&mut record.error),
    }
}
