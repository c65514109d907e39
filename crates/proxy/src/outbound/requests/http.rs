//! Where HTTP requests enter the engine: from the workload, or at a gateway.

use std::future::ready;
use std::net::SocketAddr;
use std::sync::Arc;

use http::{Request, Response};
use mesh::model::View;
use mesh::request::HeadRules;

use super::pipeline::Pipeline;
use crate::http::body::Body;
use crate::http::{headers, reply, target};
use crate::io::stream::BoxFuture;
use crate::outbound::Outbound;
use crate::outbound::context::{IngressKind, RequestContext};
use crate::outbound::flows::stream::authority_of;
use crate::overload::{Share, Source};
use crate::records::access::{Record, Reporter};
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
        let mut pipeline = Pipeline { outbound: self.clone(), view, ingress, head, body, authority, switch };
        Box::pin(async move { pipeline.run(record).await })
    }
}
