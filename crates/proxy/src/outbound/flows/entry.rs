//! Where TCP connections and UDP flows enter the engine: from the workload, or at a gateway.

use std::hash::Hash;
use std::sync::Arc;

use bytes::Bytes;
use http::Response;
use hyper::upgrade::OnUpgrade;
use mesh::request::RouteDecision;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::connect::EarlyData;
use super::inspect::Handling;
use super::postgres::Sequel;
use crate::http::body::{self, Body};
use crate::http::reply;
use crate::http::serve::{self, upgraded_stream};
use crate::io::detect::Rewind;
use crate::io::stream::{AbortableStream as _, BoxFuture, BoxedStream};
use crate::outbound::Outbound;
use crate::outbound::context::{IngressKind, OriginalDestination, RequestContext};
use crate::outbound::pod_connection::PodConnection;
use crate::overload::Source;
use crate::policy::open_flow::{UntilDenied, never_denied};
use crate::udp::flow::{Deliver, LocalEndpoint};
use crate::udp::flow_table::FlowTable;

impl Outbound {
    /// Proxies one stream to its original destination, by the port's declared protocol.
    pub fn stream(&self, io: BoxedStream, original_dst: OriginalDestination) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let mut io = Rewind::new(Bytes::new(), io);
            let original_dst = Arc::new(original_dst);
            let accepted_at = Instant::now();
            let handling = loop {
                let handling = Box::pin(self.0.inspect(&mut io, Arc::clone(&original_dst))).await;
                let mut flow = match handling {
                    Ok(Handling::Opaque(flow)) if flow.established.is_err() => flow,
                    handling => break handling,
                };

                match (
                    Box::pin(self.0.sequel_of(&mut flow, &mut io, &original_dst, accepted_at)).await,
                    &flow.established,
                ) {
                    (Sequel::Retry, _) => {}
                    (Sequel::Told, Err(error)) => return self.0.record_connect_failure(error, flow.record),
                    _ => break Ok(Handling::Opaque(flow)),
                }
            };

            match handling {
                Ok(Handling::Http(ingress, None)) => self.http(Box::new(io), ingress, None).await,
                Ok(Handling::Http(ingress, Some(decision))) => Box::pin(self.http_to_pod(io, ingress, decision)).await,
                Ok(Handling::Opaque(flow)) => Box::pin(self.0.relay_flow(io, *flow, never_denied())).await,
                Err(error) => tracing::debug!(%error, "a captured connection failed"),
            }
        })
    }

    /// Relays one opaque stream that arrived at a gateway, by its SNI if it has one, until it is `denied`.
    pub fn gateway_stream(&self, io: BoxedStream, context: RequestContext, denied: UntilDenied) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let mut io = Rewind::new(Bytes::new(), io);
            let ingress = IngressKind::Gateway(Arc::new(context));
            let flow = self.0.decide_and_open_flow(&mut io, ingress.share_source(), ingress).await;
            Box::pin(self.0.relay_flow(io, *flow, denied)).await;
        })
    }

    /// Serves an HTTP connection to one pod of a headless Service. `decision` is the route decision for the connection
    /// itself.
    async fn http_to_pod(&self, mut io: Rewind<BoxedStream>, ingress: IngressKind, decision: Box<RouteDecision>) {
        let pod = PodConnection::of(&self.0, &decision);
        if pod.as_ref().is_some_and(PodConnection::follows_reset)
            && Box::pin(self.0.is_still_unreachable(&mut io, &ingress, *decision)).await
        {
            return io.abort();
        }

        self.http(Box::new(io), ingress, pod).await;
    }

    async fn http(&self, io: BoxedStream, ingress: IngressKind, pod: Option<PodConnection>) {
        let outbound = self.clone();
        let of_requests = ingress.clone();
        let pod_of_requests = pod.clone();
        let handle = move |mut request: http::Request<Body>, share| {
            if let Some(pod) = &pod_of_requests {
                pod.attach(&mut request);
            }
            outbound.proxy_request(request, share, of_requests.clone())
        };

        let limits = &self.0.limits;
        let life = &self.0.config.life;
        let served = match &pod {
            None => serve::serve(io, limits, life, Box::new(handle)),
            Some(pod) => serve::serve_until(io, limits, life, Box::new(handle), Box::pin(pod.until_closing(&self.0))),
        };
        if let Some(why) = served.await {
            Box::pin(self.0.record_malformed_stream(&ingress, why)).await;
        }
    }

    /// An empty table whose dropped datagrams count in this proxy's metrics.
    pub fn flow_table<K: Eq + Hash + Clone>(&self, max_flows: usize) -> FlowTable<K> {
        let outbound = self.clone();
        FlowTable::new(max_flows, move || outbound.count_dropped_datagram())
    }

    /// Relays the datagrams of one flow until `from` closes, its destination changes or fails, or none is relayed for
    /// [`crate::udp::flow::IDLE`]. When it returns, `from` is closed: a later datagram begins another flow.
    pub fn datagrams(
        &self,
        from: mpsc::Receiver<Bytes>,
        to: Deliver,
        original_dst: OriginalDestination,
    ) -> BoxFuture<'_, ()> {
        let ingress = IngressKind::Captured(Arc::new(OriginalDestination { udp: true, ..original_dst }));
        Box::pin(self.0.relay_datagrams(LocalEndpoint::Queue(from, to), ingress, never_denied()))
    }

    /// Like [`Self::datagrams`], for a flow that arrived at a gateway. It also ends when it is `denied`.
    pub fn gateway_datagrams(
        &self,
        (from, to): (mpsc::Receiver<Bytes>, Deliver),
        context: RequestContext,
        denied: UntilDenied,
    ) -> BoxFuture<'_, ()> {
        let ingress = IngressKind::Gateway(Arc::new(RequestContext { udp: true, ..context }));
        Box::pin(self.0.relay_datagrams(LocalEndpoint::Queue(from, to), ingress, denied))
    }

    /// Counts a datagram of the workload that no flow took.
    pub fn count_dropped_datagram(&self) {
        self.0.config.recorder.metrics.datagrams("source", "to_server", "dropped", 1);
    }

    /// Whether a host is the target of a TCP probe of `hubctl check`.
    pub fn is_probe(&self, host: &str) -> bool {
        self.0.host(&self.0.view(), host).probed().is_some()
    }

    /// Responds to a CONNECT once the server is connected, or with the reason why it cannot be. Any other CONNECT is
    /// accepted before its server is reached, which would tell a probe nothing.
    pub fn probe(&self, client: OnUpgrade, to: OriginalDestination) -> BoxFuture<'static, Response<Body>> {
        let engine = Arc::clone(&self.0);
        Box::pin(async move {
            let (mut view, ingress) = (engine.view(), IngressKind::Captured(Arc::new(to)));
            let decision = engine.decide_connection(&mut view, &ingress.host(), ingress.port(), &ingress).await;
            let flow = engine.open_flow(view, decision, (&ingress, Source::Own), EarlyData::default()).await;
            if let Err(error) = &flow.established {
                engine.record_connect_failure(error, flow.record);
                return reply::for_error(error, false);
            }
            engine.config.life.clone().spawn(async move {
                if let Some(io) = client.await.ok().and_then(upgraded_stream) {
                    Box::pin(engine.relay_flow(Rewind::new(Bytes::new(), io), *flow, never_denied())).await;
                }
            });
            Response::new(body::empty())
        })
    }
}
