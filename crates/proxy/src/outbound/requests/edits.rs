//! The changes that a rule makes to a request and its response, and its local replies.

use std::borrow::Cow;
use std::sync::LazyLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use http::uri::{Authority, PathAndQuery};
use http::{HeaderMap, HeaderName, HeaderValue, Response, StatusCode, header, request};
use mesh::model::{AbortStatus, HeaderEdits, HttpAction, View};
use mesh::request::{
    CorsDecision, FormatFacts, HttpRequest, RouteDecision, RouteOutcome, header_operations, http_of_grpc,
};

use crate::http::body::{self, Body};
use crate::http::reply;
use crate::outbound::context::IngressKind;
use crate::outbound::decide::facts;
use crate::policy::enforcer::ResponseHeaders;

const ORIGINAL_PATH: HeaderName = HeaderName::from_static("x-envoy-original-path");
const ORIGINAL_HOST: HeaderName = HeaderName::from_static("x-envoy-original-host");
const SERVICE_TIME: HeaderName = HeaderName::from_static("x-envoy-upstream-service-time");

/// The changes that one decision makes to the response, also to a local reply.
pub(crate) struct ResponseEdits<'d> {
    decision: &'d RouteDecision,
    /// The values for Envoy's format strings, if there are any.
    format_context: Option<Box<FormatContext>>,
    cookie: Option<HeaderValue>,
    /// `None` if the rule has no CORS policy.
    cors: Option<Box<HeaderMap>>,
    /// The response to a preflight.
    preflight: Option<Box<HeaderMap>>,
    /// What the rule's authorizer adds.
    pub(crate) of_authorizer: ResponseHeaders,
    /// What rate limits add to the response to an admitted request. It is applied after the route's edits.
    pub(crate) of_limits: ResponseHeaders,
}

/// The parts of a request that values of headers may refer to (`mesh::request::FormatFacts`).
struct FormatContext {
    head: request::Parts,
    authority: Authority,
    ingress: IngressKind,
    port: Option<u16>,
    route: String,
    started: Duration,
}

impl FormatContext {
    /// `None` unless the decision's header operations depend on the request or the response.
    fn for_decision(
        view: &View,
        decision: &RouteDecision,
        head: &request::Parts,
        authority: &Authority,
        ingress: &IngressKind,
    ) -> Option<Box<Self>> {
        header_operations(decision).find(|found| found.request.has_operators() || found.response.has_operators())?;
        let route = decision.rule.as_ref().and_then(|rule| rule.origin.name.clone()).unwrap_or_default();
        let started = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Some(Box::new(Self {
            head: head.clone(),
            authority: authority.clone(),
            ingress: ingress.clone(),
            port: ingress.dialled(view).map(|address| address.port()),
            route,
            started,
        }))
    }

    fn render<'a>(&self, edits: &'a HeaderEdits, response: Option<(u16, &HeaderMap)>) -> Cow<'a, HeaderEdits> {
        let request = facts(&self.head, &self.authority, &self.ingress);
        let connection = self.ingress.facts();
        let certificate = self.ingress.certificate();
        edits.rendered(&FormatFacts {
            request: &request,
            protocol: protocol(self.head.version),
            response,
            started: self.started,
            source: self.ingress.source(),
            remote_ip: connection.remote_ip,
            destination_ip: connection.destination_ip,
            sni: connection.sni,
            port: self.port,
            certificate: certificate.as_deref(),
            route: &self.route,
        })
    }
}

/// The protocol as Envoy writes it.
fn protocol(version: http::Version) -> &'static str {
    match version {
        http::Version::HTTP_10 => "HTTP/1.0",
        http::Version::HTTP_2 => "HTTP/2",
        _ => "HTTP/1.1",
    }
}

impl<'d> ResponseEdits<'d> {
    /// Call it before anything of the request is changed.
    pub(crate) fn of(
        view: &View,
        decision: &'d RouteDecision,
        head: &request::Parts,
        authority: &Authority,
        ingress: &IngressKind,
    ) -> Self {
        let mut cors = None;
        let mut preflight = None;
        if let Some(policy) = decision.rule.as_ref().and_then(|rule| rule.cors.as_ref()) {
            match mesh::request::cors(policy, &facts(head, authority, ingress)) {
                CorsDecision::Preflight(headers) => preflight = Some(Box::new(headers)),
                CorsDecision::Headers(headers) => cors = Some(Box::new(headers)),
                CorsDecision::Nothing => cors = Some(Box::default()),
            }
        }
        let format_context = FormatContext::for_decision(view, decision, head, authority, ingress);
        let cookie = decision.affinity.as_ref().and_then(|affinity| affinity.set_cookie.as_ref());
        let cookie = cookie.and_then(|cookie| HeaderValue::from_bytes(cookie.value.as_bytes()).ok());
        Self {
            decision,
            format_context,
            cookie,
            cors,
            preflight,
            of_authorizer: ResponseHeaders::default(),
            of_limits: ResponseHeaders::default(),
        }
    }

    /// Header operations on the request, with format strings replaced by their values.
    fn of_request<'a>(&self, edits: &'a HeaderEdits) -> Cow<'a, HeaderEdits> {
        match &self.format_context {
            Some(format_context) => format_context.render(edits, None),
            None => Cow::Borrowed(edits),
        }
    }

    /// The local reply to a preflight, if the request is one.
    pub(crate) fn preflight(&mut self) -> Option<Response<Body>> {
        let headers = self.preflight.take()?;
        let mut response = Response::new(body::empty());
        mesh::request::apply_cors(&headers, response.headers_mut());
        self.of_limits.apply(response.headers_mut());
        Some(response)
    }

    /// Whether [`Self::preflight`] will answer the request.
    pub(crate) fn has_preflight(&self) -> bool {
        self.preflight.is_some()
    }

    /// Changes a response of a server, or a local reply.
    pub(crate) fn apply<B>(&self, response: &mut Response<B>) {
        self.of_authorizer.apply(response.headers_mut());
        let status = response.status().as_u16();
        for edits in header_operations(self.decision).map(|operations| &operations.response) {
            let edits = match &self.format_context {
                Some(format_context) => format_context.render(edits, Some((status, response.headers()))),
                None => Cow::Borrowed(edits),
            };
            mesh::request::apply_headers(&edits, response.headers_mut());
        }
        let headers = response.headers_mut();
        if let Some(cookie) = &self.cookie {
            headers.append(header::SET_COOKIE, cookie.clone());
        }
        if let Some(cors) = &self.cors {
            mesh::request::apply_cors(cors, headers);
        }
        self.of_limits.apply(headers);
    }
}

/// Sets the header with the server's response time.
pub(crate) fn service_time(headers: &mut HeaderMap, time: Duration) {
    static SHORT: LazyLock<[HeaderValue; 100]> = LazyLock::new(|| std::array::from_fn(HeaderValue::from));
    let millis = usize::try_from(time.as_millis()).unwrap_or(usize::MAX);
    headers.insert(SERVICE_TIME, SHORT.get(millis).cloned().unwrap_or_else(|| millis.into()));
}

/// Changes the head of a request and the authority that the server sees, as its rule says. `None` if the
/// rewritten path is invalid.
pub(crate) fn edit(
    decision: &RouteDecision,
    answers: &ResponseEdits<'_>,
    head: &mut request::Parts,
    authority: &mut Authority,
    scheme: &str,
) -> Option<()> {
    if decision.rule.is_none() {
        return Some(());
    }
    let original = head.uri.path_and_query().cloned();
    let original = original.as_ref().map_or("/", PathAndQuery::as_str);
    let facts = HttpRequest {
        method: head.method.as_str(),
        scheme,
        authority: authority.as_str(),
        path_and_query: original,
        headers: &head.headers,
    };
    let edits = mesh::request::rewrite(decision, &facts);
    for operations in header_operations(decision) {
        mesh::request::apply_headers(&answers.of_request(&operations.request), &mut head.headers);
    }
    if let Some(path) = edits.path_and_query.filter(|path| path != "*" || original != "*") {
        let path = match path.as_bytes().first() {
            Some(b'/') => path,
            None | Some(b'?') => format!("/{path}"),
            Some(_) => return None,
        };
        let mut parts = head.uri.clone().into_parts();
        parts.path_and_query = Some(PathAndQuery::try_from(path).ok()?);
        if let Ok(uri) = http::Uri::from_parts(parts) {
            head.uri = uri;
        }
        if let Ok(original) = HeaderValue::from_bytes(original.as_bytes()) {
            head.headers.insert(ORIGINAL_PATH, original);
        }
    }
    if let Some(rewritten) = edits.authority.and_then(|authority| authority.parse().ok()) {
        if let Ok(original) = HeaderValue::from_str(authority.as_str()) {
            head.headers.insert(ORIGINAL_HOST, original);
        }
        *authority = rewritten;
    }
    Some(())
}

/// The local reply of a decision: a redirect or a direct response.
pub(crate) fn redirect_or_direct_response(decision: &RouteDecision, grpc: bool) -> Option<Response<Body>> {
    match &decision.outcome {
        RouteOutcome::Redirect { status, location } => {
            let mut response = reply::direct(status_of(*status), &[], grpc);
            if let Ok(location) = HeaderValue::from_bytes(location.as_bytes()) {
                response.headers_mut().insert(header::LOCATION, location);
            }
            Some(response)
        }
        RouteOutcome::Direct => match &decision.rule.as_ref()?.action {
            HttpAction::Direct(direct) => Some(reply::direct(status_of(direct.status), &direct.body, grpc)),
            // gRPC has no status for 500 but UNKNOWN, and the Gateway API demands UNAVAILABLE.
            HttpAction::Route(_) => {
                let status = if grpc { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::INTERNAL_SERVER_ERROR };
                Some(reply::text_or_grpc(status, "the route has no valid backend", grpc))
            }
            HttpAction::Redirect(_) => None,
        },
        _ => None,
    }
}

/// The response of an injected abort. Clients that do not use gRPC get the HTTP status that a gRPC status maps to.
pub(crate) fn abort(with: AbortStatus, grpc: bool) -> Response<Body> {
    const MESSAGE: &str = "fault filter abort";
    match with {
        AbortStatus::Http(status) => reply::text_or_grpc(status_of(status), MESSAGE, grpc),
        AbortStatus::Grpc(code) if grpc => reply::trailers_only(code, MESSAGE),
        AbortStatus::Grpc(code) => {
            let mut response = reply::text(status_of(http_of_grpc(code)), MESSAGE);
            response.headers_mut().insert("grpc-status", HeaderValue::from(code));
            response
        }
    }
}

fn status_of(status: u16) -> StatusCode {
    StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}
