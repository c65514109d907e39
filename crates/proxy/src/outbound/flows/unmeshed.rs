//! Where the connections of clients without a sidecar enter the engine of an east-west gateway (ADR 48).

use std::net::SocketAddr;
use std::sync::Arc;

use bytes::Bytes;
use mesh::model::{ClientLookup, Denial, Reason, ServiceName};

use super::stream::authority_of;
use crate::io::detect::Rewind;
use crate::io::stream::{BoxFuture, BoxedStream};
use crate::outbound::Outbound;
use crate::outbound::context::{IngressKind, OriginalDestination};
use crate::overload::Source;
use crate::policy::open_flow::UntilDenied;
use crate::records::access::{self, ClientClaim, ClosedBy, Record, Reporter};

/// A connection that a gateway has accepted from a client without a sidecar.
#[derive(Debug, Clone)]
pub struct UnmeshedCall {
    /// The gateway, as `<cluster>/<name>`.
    pub gateway: String,
    /// The client's address.
    pub source: SocketAddr,
    /// The client's pod.
    pub client: ClientLookup,
    /// The service that the gateway's port stands for.
    pub service: ServiceName,
    /// The port of that service.
    pub port: u16,
}

impl UnmeshedCall {
    fn claim(&self) -> Option<ClientClaim> {
        self.client.as_ref().ok().map(ClientClaim::of_pod)
    }

    /// Adds what is known about the client to a record whose source is the gateway.
    fn describe_client(&self, claim: Option<&ClientClaim>, record: &mut Record) {
        record.unmeshed_client = Some(access::unmeshed(&self.gateway));
        if let Some(claim) = claim {
            record.source = claim.describe(&record.source).into();
            record.mutual_tls = false;
        }
        if let Err(why) = self.client {
            record.reasons.retain(|reason| !matches!(reason, Reason::UnidentifiedClient { .. }));
            record.reasons.insert(0, Reason::UnidentifiedClient { why: why.to_string() });
        }
    }
}

impl Outbound {
    /// Relays a connection as opaque bytes until it is `denied`, whatever the protocol of its port. The gateway authenticates
    /// as itself and names the client's pod. No byte is inspected, so the connection goes to its service and nowhere else.
    pub fn unmeshed_stream(&self, io: BoxedStream, call: UnmeshedCall, denied: UntilDenied) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let claim = call.claim().map(Arc::new);
            let ingress = IngressKind::Captured(Arc::new(OriginalDestination {
                host: call.service.clusterset_host(),
                port: call.port,
                source: Some(call.source),
                transparent: false,
                udp: false,
                claim: claim.clone(),
            }));

            let mut io = Rewind::new(Bytes::new(), io);
            let mut flow = self.0.decide_and_open_flow(&mut io, Source::Address(call.source.ip()), ingress).await;
            call.describe_client(claim.as_deref(), &mut flow.record);
            drop((call, claim));

            Box::pin(self.0.relay_flow(io, *flow, denied)).await;
        })
    }

    /// Records a connection that the gateway has denied for this `reason`.
    pub fn record_denied_call(&self, call: &UnmeshedCall, reason: Reason) {
        let view = self.0.view();
        let is_unidentified = matches!(reason, Reason::UnidentifiedClient { .. });
        let denial = if is_unidentified { Denial::Unidentified } else { Denial::Policy };
        let mut record =
            Record::begin(Reporter::Source, "tcp", authority_of(&call.service.clusterset_host(), call.port));
        self.0.set_source(&mut record, &view, None);
        record.set_downstream_address(Some(call.source), None);
        record.service = Some(call.service.clone());

        record.error = Some(format!("{denial}: {reason}"));
        (record.revision, record.reasons) = (view.revision, vec![reason, Reason::Denied { denial }]);
        record.closed_by = ClosedBy::Us;
        call.describe_client(call.claim().as_ref(), &mut record);

        self.0.config.recorder.connection_opened(&record);
        self.0.config.recorder.connection_closed(record);
    }
}
