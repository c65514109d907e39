//! Requests at a port of a Gateway, and mesh peers on the port that serves all ports.

use std::net::IpAddr;
use std::sync::Arc;

use http::{HeaderMap, HeaderValue, Request, Response, StatusCode, Version};
use identity::PeerIdentity;
use mesh::model::{Denial, Reason, View};
use mesh::request::{
    Claims, Doubts, HeadRules, Home, InboundPeer, PortScope, client_scheme, edit_response_headers,
    is_anonymous_in_istio, parse_value,
};
use proxy::error::flag;
use proxy::hbone::Incoming;
use proxy::http::body::Body;
use proxy::http::grpc_web::GrpcWeb;
use proxy::http::headers;
use proxy::http::peer_report::PeerReport;
use proxy::http::reply;
use proxy::http::serve;
use proxy::io::listen::{self, Lifecycle};
use proxy::io::stream::{BoxFuture, BoxedStream};
use proxy::outbound::{PolicyVerdict, RequestContext, gateway_source};
use proxy::overload::{Cost, OverShare, Share};
use proxy::policy::enforcer::{Admission, ConnectionRefusal, DownstreamInfo, FlowContent, OpenFlow, Refusal};
use proxy::policy::open_flow::TunnelWatch;
use proxy::records::access::{ClosedBy, Downstream, OpenRecord, Record, Reporter};
use proxy::request::{self, Entry, Sender, StartedRequest};
use proxy::transport::migration::MovableConnections;
use proxy::transport::peers::{self, PeerHandler};
use tokio::net::TcpListener;

use super::connection_info::ConnectionInfo;
use super::http_connection::HttpConnection;
use super::responses::{self, ResponsePlan};
use super::{Edge, client_auth, forwarded};

impl Edge {
    /// Serves HTTP/1.1 and HTTP/2 until the client ends it or the listener drains.
    pub(super) async fn serve_http(self: &Arc<Self>, io: BoxedStream, connection: ConnectionInfo, life: &Lifecycle) {
        let edge = self.clone();
        let connection = Arc::new(HttpConnection::new(connection));
        let of_connection = connection.clone();
        let life = &mut life.clone();
        life.draining = life.draining.child_token();
        let go_away = life.draining.clone();
        let handle: serve::Handler = Box::new(move |request, share| {
            let edge = edge.clone();
            let connection = connection.clone();
            let view = edge.view();
            let should_end = connection.should_end(&view);
            let is_http2 = request.version() == Version::HTTP_2;
            if should_end && is_http2 {
                go_away.cancel();
            }
            Box::pin(async move {
                let plan =
                    ResponsePlan::of(&view, &request, connection.info.source.ip(), connection.info.trusted_hops(&view));
                let mut response = edge.handle_request(request, share, view, &connection).await;
                edge.responses.apply(plan, &mut response);
                if connection.info.peer.is_none() {
                    // Clients outside the mesh do not get internal headers.
                    headers::strip_internal(response.headers_mut());
                }
                // Closing an idle connection instead could cut off a POST.
                if should_end && !is_http2 && response.status() != StatusCode::SWITCHING_PROTOCOLS {
                    response.headers_mut().insert(http::header::CONNECTION, HeaderValue::from_static("close"));
                }
                response
            })
        });
        let directory = self.directory.clone();
        let error_headers: serve::ErrorHeaders = Arc::new(move |headers| {
            if let Some(rules) = responses::rules(&directory.view()) {
                edit_response_headers(rules, headers);
            }
        });
        if let Some(why) = serve::serve_with_error_headers(io, &self.limits, life, handle, error_headers).await {
            let mut record = self.begin("http", String::new(), &self.view(), &of_connection.info);
            record.error = (why == serve::Http1ParseError::Malformed).then(|| {
                format!(
                    "port {} of the Gateway expects HTTP, but the client did not send a valid HTTP request; \
                     hint: check port.protocol and tls of its server",
                    of_connection.info.port
                )
            });
            self.recorder.http1_parse_error(record, why);
        }
    }

    /// Opens the record of a request, or rejects its head.
    fn start_request(
        &self,
        request: Request<Body>,
        view: &Arc<View>,
        connection: &ConnectionInfo,
    ) -> Result<StartedRequest, Box<Response<Body>>> {
        let (rules, sender) = match connection.peer {
            Some(_) => (HeadRules::for_proxies(view.paths()), Sender::Workload),
            None => (HeadRules::for_clients(view.paths()), Sender::Outside),
        };
        let entry = Entry { reporter: Reporter::Source, rules, sender };
        let describe = |record: &mut Record| self.describe(record, view, connection);
        request::start(request, entry, &self.recorder, || connection.dialled_host(), describe)
    }

    /// Sets the headers of a request, applies policies, forwards it.
    async fn handle_request(
        &self,
        request: Request<Body>,
        share: Share,
        view: Arc<View>,
        http: &HttpConnection,
    ) -> Response<Body> {
        let connection = &http.info;
        let StartedRequest { mut request, authority, mut record } = match self.start_request(request, &view, connection)
        {
            Ok(started) => started,
            Err(rejection) => return *rejection,
        };
        let hops = connection.trusted_hops(&view);
        let scheme = client_scheme(request.headers(), connection.scheme, hops);
        record.join_trace(&view, request.headers_mut(), scheme);
        let Some(workload) = &view.workload else {
            return record.local_reply(reply::text(
                StatusCode::SERVICE_UNAVAILABLE,
                "the gateway has not received its configuration yet",
            ));
        };
        let client = forwarded::set_forwarded_headers(request.headers_mut(), &http.address, scheme, hops);
        if let Err(error) = self.charge_client(&mut record, &request, share, connection, client) {
            return record.refuse_overload(&error, reply::is_grpc(request.headers()));
        }
        self.forward_client_certificate(request.headers_mut(), connection);
        let rules = http.rules_for(&view, &authority);
        if let Some(misdirected) = rules.misdirected {
            return misdirected.respond(record, reply::is_grpc(request.headers()));
        }
        let grpc_web = if rules.translates_grpc_web { GrpcWeb::of(request.headers()) } else { None };
        if let Some(grpc_web) = &grpc_web {
            request = grpc_web.request(request);
        }
        let mut downstream = DownstreamInfo { scheme, ..connection.facts(Some(client)) };
        downstream.doubts.server_names = rules.server_names;
        let response = match self.guard.admit(&workload.config.inbound, &downstream, &mut request).await {
            Ok(Admission { is_edited, response_headers, claims, reasons, audit, uncounted }) => {
                self.reauthorize_upgrade(&mut request, &view, (connection, &downstream), claims.as_ref());
                let verdict = PolicyVerdict { reasons, audit, limits: Some(self.guard.pending_limits(uncounted)) };
                let context = RequestContext { claims, scheme, ..connection.request_context(Some(client), verdict) };
                let mut response = self
                    .outbound
                    .gateway_request(StartedRequest { request, authority, record }, context, is_edited)
                    .await;
                response_headers.apply(response.headers_mut());
                response
            }
            Err(refusal) => refusal.respond(record),
        };
        match grpc_web {
            Some(grpc_web) => grpc_web.response(response),
            None => response,
        }
    }

    /// Records who has sent a request, and counts it in that client's share.
    fn charge_client(
        &self,
        record: &mut OpenRecord,
        request: &Request<Body>,
        share: Share,
        connection: &ConnectionInfo,
        client: IpAddr,
    ) -> Result<(), OverShare> {
        record.update(|record| {
            record.set_forwarded_for(request);
            record.set_downstream_address(Some(connection.source), Some(client));
        });
        record.admit(&self.life.shares, share, gateway_source(connection.peer.as_deref(), client))
    }

    fn forward_client_certificate(&self, headers: &mut HeaderMap, connection: &ConnectionInfo) {
        if let Some(peer) = &connection.peer {
            let own = self.credentials.svid();
            headers::rewrite_xfcc(headers, own.as_ref().map(|svid| svid.id()), peer);
        } else if let Some(certificate) = &connection.certificate {
            headers.insert(headers::XFCC, certificate.clone());
        }
    }

    /// An upgraded connection outlives its request, so it must end when a policy or the roots no longer allow it.
    fn reauthorize_upgrade(
        &self,
        request: &mut Request<Body>,
        view: &Arc<View>,
        (connection, downstream): (&ConnectionInfo, &DownstreamInfo),
        claims: Option<&Arc<Claims>>,
    ) {
        if request.headers().contains_key(http::header::UPGRADE) {
            let content = FlowContent::tunnel(request, claims.cloned());
            let flow = OpenFlow { downstream: downstream.clone(), port: None, content };
            TunnelWatch::attach(request, self.or_untrusted(connection, self.reauthorizer.until_denied(view, flow)));
        }
    }

    pub(super) fn record_refused_connection(
        &self,
        protocol: &'static str,
        connection: &ConnectionInfo,
        refusal: &ConnectionRefusal,
    ) {
        let authority = connection.sni.as_deref().map(str::to_owned);
        let authority = authority.or_else(|| connection.destination_ip.map(|ip| ip.to_string())).unwrap_or_default();
        let mut record = self.begin(protocol, format!("{authority}:{}", connection.port), &self.view(), connection);
        record.flags = refusal.flag;
        record.reasons.clone_from(&refusal.reasons);
        record.audit = refusal.audit;
        record.error = Some(refusal.denial.to_string());
        record.closed_by = ClosedBy::Us;
        self.recorder.connection_opened(&record);
        self.recorder.connection_closed(record);
    }

    fn begin(
        &self,
        protocol: &'static str,
        authority: String,
        view: &Arc<View>,
        connection: &ConnectionInfo,
    ) -> Record {
        let mut record = Record::begin(Reporter::Source, protocol, authority);
        self.describe(&mut record, view, connection);
        record
    }

    /// Adds the client's end of a connection to a record.
    fn describe(&self, record: &mut Record, view: &Arc<View>, connection: &ConnectionInfo) {
        self.outbound.set_source(record, view, connection.peer.as_deref());
        record.mutual_tls = connection.peer.is_some();
        record.revision = view.revision;
        record.set_downstream_address(Some(connection.source), None);
        record.set_telemetry(view, || Downstream {
            ip: connection.destination_ip,
            port: Some(connection.port),
            server_name: connection.sni.as_deref().map(str::to_owned),
            mutual_tls: connection.peer.is_some(),
        });
    }

    /// Serves mesh mTLS until draining.
    pub(crate) async fn serve_mesh(self: Arc<Self>, listener: TcpListener) {
        let life = self.life.clone();
        listen::accept(listener, &self.limits, &life, |accepted| {
            let edge = self.clone();
            async move {
                let source = accepted.peer;
                let destination_ip = accepted.stream.local_addr().ok().map(|address| address.ip().to_canonical());
                let peers = Arc::new(MeshConnection { edge: edge.clone(), source, destination_ip });
                let bounds = (&edge.limits, &edge.handshakes);
                Box::pin(peers::serve(accepted, &edge.credentials, bounds, &edge.life, peers)).await;
            }
        })
        .await;
    }
}

/// For a mesh peer that names a port which the gateway does not serve, or not to the peer's cluster.
fn unknown_port(grpc: bool) -> Refusal {
    let denial = Denial::UnknownPort;
    let response = reply::denied(StatusCode::FORBIDDEN, denial, "the gateway has no such port", grpc);
    let details = denial.as_str().into();
    let reasons = vec![Reason::Denied { denial }];
    Refusal { response, denial, flag: flag::NO_ROUTE, details, reasons, audit: false }
}

/// One mesh mTLS connection.
struct MeshConnection {
    edge: Arc<Edge>,
    source: std::net::SocketAddr,
    destination_ip: Option<IpAddr>,
}

impl MeshConnection {
    /// The listener of a port: by its number in Gateways, or by the port that it binds.
    fn connection_info(
        &self,
        view: &View,
        port: u16,
        peer: Arc<PeerIdentity>,
        report: PeerReport,
    ) -> Option<ConnectionInfo> {
        let config = view.workload.as_ref()?.config.gateway.as_ref()?;
        let bound = || config.listeners.iter().find(|listener| listener.target_port == port);
        let listener = config.listener(port).or_else(bound)?;
        let port = listener.port;
        if !self.is_exported_to(view, port, &peer) {
            tracing::info!(
                peer = %peer.id,
                port,
                "a peer in another cluster requested a port that is not exported to that cluster"
            );
            return None;
        }

        let home = report.home.map(|home| Arc::new(Home::from(home)));
        let doubts = Doubts { peer_identity: is_anonymous_in_istio(listener), home, ..Doubts::default() };
        Some(ConnectionInfo { reported_sni: report.sni, doubts, ..self.at_port(port, peer) })
    }

    fn at_port(&self, port: u16, peer: Arc<PeerIdentity>) -> ConnectionInfo {
        let local_identity = self.edge.credentials.svid().map(|svid| svid.id().clone());
        ConnectionInfo {
            peer: Some(peer),
            local_identity,
            ..ConnectionInfo::new(port, self.source, self.destination_ip)
        }
    }

    /// Peers of other clusters reach exported ports only, as at every workload.
    fn is_exported_to(&self, view: &View, port: u16, peer: &PeerIdentity) -> bool {
        let own = self.edge.credentials.svid();
        own.is_some_and(|own| own.id().trust_domain() == peer.id.trust_domain())
            || mesh::request::authorize_inbound(view, InboundPeer::Mutual(&peer.id), port, PortScope::Declared)
                .outcome
                .is_ok()
    }
}

impl PeerHandler for MeshConnection {
    fn movable(&self) -> &MovableConnections {
        &self.edge.movable
    }

    fn request(
        self: Arc<Self>,
        mut request: Request<Body>,
        share: Share,
        peer: Arc<PeerIdentity>,
    ) -> BoxFuture<'static, Response<Body>> {
        Box::pin(async move {
            proxy::http::target::read_headers(&mut request);
            let named = request.headers().get(headers::PORT).and_then(parse_value);
            let port = named.or(headers::authority(&request).and_then(|authority| authority.port_u16()));
            let view = self.edge.view();
            let plan = ResponsePlan::of(&view, &request, self.source.ip(), 0);
            let report = PeerReport::of_request(request.headers());
            let mut response = match port.and_then(|port| self.connection_info(&view, port, peer.clone(), report)) {
                Some(info) => self.edge.handle_request(request, share, view, &HttpConnection::new(info)).await,
                None => match self.edge.start_request(request, &view, &self.at_port(port.unwrap_or_default(), peer)) {
                    Ok(started) => unknown_port(reply::is_grpc(started.request.headers())).respond(started.record),
                    Err(rejection) => *rejection,
                },
            };
            self.edge.responses.apply(plan, &mut response);
            response
        })
    }

    fn flow(self: Arc<Self>, incoming: Incoming, peer: Arc<PeerIdentity>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let view = self.edge.view();
            let port = incoming.request.uri().authority().and_then(http::uri::Authority::port_u16);
            let report = PeerReport::of_flow(incoming.request.headers());
            let Some(mut connection) = port.and_then(|port| self.connection_info(&view, port, peer, report)) else {
                let reason = HeaderValue::from_static(Denial::UnknownPort.as_str());
                return incoming.refuse(StatusCode::FORBIDDEN, vec![(headers::DENIAL, reason)]);
            };
            let ended = client_auth::enter_mesh_server(&view, &mut connection);
            if ended == Some(Err(Denial::Policy)) {
                let reason = HeaderValue::from_static(Denial::Policy.as_str());
                return incoming.refuse(StatusCode::FORBIDDEN, vec![(headers::DENIAL, reason)]);
            }
            let life = self.edge.life.clone();
            let source = gateway_source(connection.peer.as_deref(), self.source.ip());
            let Ok(share) = life.shares.open(source, Cost::MULTIPLEXED_FLOW) else {
                let reason = HeaderValue::from_static(Denial::Overloaded.as_str());
                return incoming.refuse(StatusCode::SERVICE_UNAVAILABLE, vec![(headers::DENIAL, reason)]);
            };
            let Ok(io) = incoming.accept(Vec::new()) else { return };
            let serving = async {
                match ended.and_then(Result::ok) {
                    Some(protocol) => self.edge.serve_protocol(Box::new(io), protocol, connection, &life).await,
                    None => Box::pin(self.edge.clone().serve_stream(Box::new(io), connection, &life)).await,
                }
            };
            share.unless_shed(Box::pin(serving)).await;
        })
    }
}
