//! Where HTTP requests enter the engine: from the workload, at a gateway, or from the proxy itself.

use std::future::ready;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use dial::Chooser;
use http::{Request, Response};
use identity::PeerIdentity;
use mesh::model::{Destination, View};
use mesh::request::HeadRules;

use super::pipeline::Pipeline;
use crate::calls::CallClient;
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::serve::Http1ParseError;
use crate::http::{headers, reply, target};
use crate::io::stream::BoxFuture;
use crate::outbound::Outbound;
use crate::outbound::context::{IngressKind, RequestContext};
use crate::outbound::flows::stream::authority_of;
use crate::overload::{Share, Source};
use crate::records::access::{Record, Reporter};
use crate::records::export::Exporter;
use crate::request::{Entry, Sender, StartedRequest};
use crate::upgrade::Switch;

impl Outbound {
    /// Proxies one request with an explicit host, as clients of a forward proxy send them. Failures become responses.
    pub fn request(
        &self,
        request: Request<Body>,
        share: Share,
        source: SocketAddr,
    ) -> BoxFuture<'static, Response<Body>> {
        self.proxy_request(request, share, IngressKind::ExplicitHost(Some(source)))
    }

    /// Proxies one request that a gateway has started and its policies have allowed. If they have edited it, its head
    /// is checked again. Failures become responses.
    pub fn gateway_request(
        &self,
        mut started: StartedRequest,
        context: RequestContext,
        is_edited: bool,
    ) -> BoxFuture<'static, Response<Body>> {
        let (view, ingress) = (self.0.view(), IngressKind::Gateway(Arc::new(context)));
        if is_edited && let Err(refusal) = started.admit_again(HeadRules::for_proxies(view.paths())) {
            let version = started.request.version();
            let grpc = reply::is_grpc(started.request.headers());
            return Box::pin(ready(started.record.refuse_head(refusal, version, grpc)));
        }
        started.record.update(|record| {
            self.0.set_source(record, &view, ingress.peer());
            // From here on it describes the connection to the server.
            record.mutual_tls = false;
        });
        self.forward_started(started, view, ingress)
    }

    /// Sets the source of a gateway's record; `peer` is its client, if that is in the mesh.
    pub fn set_source(&self, record: &mut Record, view: &Arc<View>, peer: Option<&PeerIdentity>) {
        self.0.set_source(record, view, peer);
    }

    /// Records a malformed request of the workload, after the error response.
    pub fn record_malformed_request(&self, source: Option<SocketAddr>, why: Http1ParseError) {
        let mut record = Record::begin(Reporter::Source, "http", String::new());
        let (view, ingress) = (self.0.view(), IngressKind::ExplicitHost(source));
        self.0.set_source(&mut record, &view, ingress.peer());
        record.set_telemetry(&view, || ingress.downstream());
        record.set_downstream_address(source, None);
        self.0.config.recorder.http1_parse_error(record, why);
    }

    /// The client for the proxy's own calls. It shares no connection, DNS answer or circuit breaker with the workload, so
    /// the workload's traffic can neither redirect nor starve it.
    pub fn own_calls(&self) -> CallClient {
        // An issuer can be behind the gateway that needs its keys.
        self.0.own_calls.get_or_init(|| CallClient::new(self.0.separate_engine(Chooser::Proxy))).clone()
    }

    /// Sends the batches of an exporter until the process exits. They get mutual TLS and reach other clusters like the
    /// workload's requests, but route rules and the egress hosts of a Sidecar do not apply.
    pub fn export(&self, exporter: Exporter) {
        let client = self.own_calls();
        telemetry::spawn(exporter.run(Arc::new(move |collector, request| {
            let client = client.clone();
            // The exporter's own timeout, which includes the response's body, expires first.
            Box::pin(async move { client.call(&collector.destination, request, 2 * collector.timeout).await })
        })));
    }

    /// Sends a request of the proxy itself to a destination, as a mirror does.
    pub async fn send_to(
        &self,
        destination: &Destination,
        request: Request<Body>,
        port: u16,
        timeout: Duration,
    ) -> Result<Response<Body>, UpstreamError> {
        self.0.send_to(destination, request, port, timeout).await
    }

    /// Proxies one request of the workload.
    pub(crate) fn proxy_request(
        &self,
        request: Request<Body>,
        share: Share,
        ingress: IngressKind,
    ) -> BoxFuture<'static, Response<Body>> {
        let (view, original) = (self.0.view(), ingress.original_destination());
        let rules = HeadRules { connect: original.is_some(), ..HeadRules::for_clients(view.paths()) };
        let entry = Entry { reporter: Reporter::Source, rules, sender: Sender::Workload };
        let dialled = || original.map(|original| authority_of(&original.host, original.port));
        let describe = |record: &mut Record| {
            self.0.set_source(record, &view, ingress.peer());
            record.set_downstream_address(ingress.source(), None);
            record.set_telemetry(&view, || ingress.downstream());
        };
        match crate::request::start(request, entry, &self.0.config.recorder, dialled, describe) {
            Ok(mut started) => {
                started.record.join_trace(&view, started.request.headers_mut(), ingress.scheme());
                if let Err(error) = started.record.admit(&self.0.config.life.shares, share, Source::Own) {
                    let grpc = reply::is_grpc(started.request.headers());
                    return Box::pin(ready(started.record.refuse_overload(&error, grpc)));
                }
                self.forward_started(started, view, ingress)
            }
            Err(rejection) => Box::pin(ready(*rejection)),
        }
    }

    /// The synchronous part, up to the first wait, is not in the future: its locals would take room there, which is
    /// allocated and copied for every request.
    fn forward_started(
        &self,
        StartedRequest { mut request, authority, record }: StartedRequest,
        view: Arc<View>,
        ingress: IngressKind,
    ) -> BoxFuture<'static, Response<Body>> {
        // Whether a tunnel may be opened is for the server's side to check.
        let switch = Switch::of(&request, true);
        if ingress.original_destination().is_some() {
            target::keep_absolute_form(&mut request);
        } else if ingress.peer().is_none() {
            // The client has chosen this proxy, so the credentials are for no other.
            request.headers_mut().remove(http::header::PROXY_AUTHORIZATION);
        }
        headers::strip_hop_by_hop(request.headers_mut());
        headers::set_forwarded_scheme(request.headers_mut(), ingress.scheme());
        let (head, body) = request.into_parts();
        let mut pipeline = Pipeline { engine: Arc::clone(&self.0), view, ingress, head, body, authority, switch };
        Box::pin(async move { pipeline.run(record).await })
    }
}
