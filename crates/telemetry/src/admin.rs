//! The admin listener that every process has: health, readiness, metrics, and the JSON debug pages of the process.

mod clients;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::{ACCEPT, ALLOW, CONTENT_TYPE};
use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use mesh::request::SourceConnectionCap;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;

use crate::exposition::{Format, joined};
use crate::readiness::Readiness;
use crate::registry::Registry;
use crate::scrape::{self, Body, MetricsText};
use crate::shed::record_shed_connection;
use crate::shutdown::Shutdown;
use clients::Connection;
pub use clients::DebugClients;

/// How many connections are served at a time; more are closed at once.
const MAX_CONNECTIONS: usize = 256;
/// The connection limit per source, so that a client that stalls cannot keep probes and scrapers out.
const MAX_CONNECTIONS_PER_SOURCE: usize = 64;
/// How long a request's header may take, also on a connection that is kept alive.
const HEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a handler may take.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
/// The largest request header, in bytes.
const HEADER_MAX: usize = 16 * 1024;

/// The usual port of the admin listener.
const ADMIN_PORT: u16 = 15020;
/// Istio's port for health checks of a proxy.
pub const STATUS_PORT: u16 = 15021;
/// Istio's path for them.
const STATUS_PATH: &str = "/healthz/ready";
/// For global load balancers. Readiness must not fail in an evacuation, or Kubernetes would refuse the remaining visitors.
const SERVING_PATH: &str = "/healthz/serving";
/// Istio's path with which a job ends its sidecar.
const QUIT_PATH: &str = "/quitquitquit";

const JSON: &str = "application/json";
const TEXT: &str = "text/plain; charset=utf-8";

/// The parameters of a request, `?a=1&b=2`; the last one of a name counts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Query(BTreeMap<String, String>);

type HandlerFuture = Pin<Box<dyn Future<Output = String> + Send>>;
type Handler = Arc<dyn Fn(Query) -> HandlerFuture + Send + Sync>;
type SubtreeFuture = Pin<Box<dyn Future<Output = (StatusCode, String)> + Send>>;
type SubtreeHandler = Arc<dyn Fn(String, HeaderMap) -> SubtreeFuture + Send + Sync>;
type ServingCheck = Arc<dyn Fn() -> Pin<Box<dyn Future<Output = bool> + Send>> + Send + Sync>;
type MergeFuture = Pin<Box<dyn Future<Output = (Format, MetricsText)> + Send>>;
type Merge = Arc<dyn Fn(HeaderMap, Format) -> MergeFuture + Send + Sync>;

/// Answers `GET /healthz`, `/readyz`, `/metrics`, `/stats/prometheus`, and the `/debug/…` paths that were added.
/// Only probes and metrics are public.
#[derive(Clone)]
pub struct Admin {
    registry: Registry,
    readiness: Readiness,
    /// The conditions that block `/readyz?reachable`, in addition to those of `readiness`.
    reachability: Readiness,
    routes: BTreeMap<&'static str, Handler>,
    subtrees: BTreeMap<&'static str, SubtreeHandler>,
    merge: Option<Merge>,
    is_evacuated: Option<ServingCheck>,
    access: Access,
    debug_clients: DebugClients,
}

/// What clients of a listener may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Access {
    /// Only ask for readiness: load balancers may expose the listener to anyone.
    Status,
    Read,
    /// Read, and from the process's own network namespace also end it.
    ReadAndQuit,
}

/// The listener broke.
#[derive(Debug, thiserror::Error)]
pub enum AdminError {
    /// It accepts no connections.
    #[error("the admin listener cannot accept connections")]
    Accept(#[source] io::Error),
}

impl Query {
    /// The value of a parameter.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    fn parse(text: &str) -> Self {
        let pairs = text.split('&').filter(|pair| !pair.is_empty());
        let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        Self(pairs.map(|(name, value)| (percent_decode(name), percent_decode(value))).collect())
    }
}

impl Admin {
    /// An admin interface without debug paths.
    pub fn new(registry: Registry, readiness: Readiness) -> Self {
        Self {
            registry,
            readiness,
            reachability: Readiness::new(),
            routes: BTreeMap::new(),
            subtrees: BTreeMap::new(),
            merge: None,
            is_evacuated: None,
            access: Access::Read,
            debug_clients: DebugClients::default(),
        }
    }

    /// Sets who may read debug pages. By default, only clients in the same network namespace may.
    #[must_use]
    pub fn with_debug_clients(self, debug_clients: DebugClients) -> Self {
        Self { debug_clients, ..self }
    }

    /// Lets clients in the same network namespace drain the process with `POST /quitquitquit`.
    #[must_use]
    pub fn with_quit(self) -> Self {
        Self { access: Access::ReadAndQuit, ..self }
    }

    /// Makes `/readyz?reachable` fail while `reachability` is blocked. This is a query parameter instead of a separate
    /// path, so that the same probe works with a version that does not know it.
    #[must_use]
    pub fn with_reachability(self, reachability: Readiness) -> Self {
        Self { reachability, ..self }
    }

    /// Adds `/healthz/serving`, which fails like `/healthz/ready` and also while `is_evacuated` returns true.
    /// `is_evacuated` must apply its own timeout.
    #[must_use]
    pub fn with_serving<F, A>(self, is_evacuated: F) -> Self
    where
        F: Fn() -> A + Send + Sync + 'static,
        A: Future<Output = bool> + Send + 'static,
    {
        Self { is_evacuated: Some(Arc::new(move || Box::pin(is_evacuated()))), ..self }
    }

    /// Serves only the health paths. The process does not depend on it, so a port that is taken is only a warning.
    pub async fn serve_status(self, address: SocketAddr, shutdown: Shutdown) {
        let served = match crate::listen::listen(address).await {
            Ok(listener) => Self { access: Access::Status, ..self }.serve(listener, shutdown).await,
            Err(error) => Err(AdminError::Accept(error)),
        };
        if let Err(AdminError::Accept(error)) = served {
            tracing::warn!(%address, %error, "{STATUS_PATH} is served only by the admin listener");
        }
    }

    /// The same on [`STATUS_PORT`] of the admin listener's address. Processes with another admin port than the usual one
    /// may share their address, so they serve nothing.
    pub async fn serve_status_beside(self, admin: SocketAddr, shutdown: Shutdown) {
        if admin.port() == ADMIN_PORT {
            self.serve_status(SocketAddr::new(admin.ip(), STATUS_PORT), shutdown).await;
        }
    }

    /// Adds a path, such as `/debug/view`, that answers with JSON.
    #[must_use]
    pub fn route<F, A>(self, path: &'static str, answer: F) -> Self
    where
        F: Fn(Query) -> A + Send + Sync + 'static,
        A: Future<Output = Value> + Send + 'static,
    {
        self.route_encoded(path, move |query| {
            let value = answer(query);
            async move { value.await.to_string() }
        })
    }

    /// Like `route`, but for a handler that returns JSON text.
    pub(crate) fn route_encoded<F, A>(mut self, path: &'static str, answer: F) -> Self
    where
        F: Fn(Query) -> A + Send + Sync + 'static,
        A: Future<Output = String> + Send + 'static,
    {
        self.routes.insert(path, Arc::new(move |query| Box::pin(answer(query))));
        self
    }

    /// Adds all paths that begin with `prefix`, such as `/app-health/`. The handler gets the path and the headers of a
    /// request, and answers with a status and a text. It limits its own time.
    #[must_use]
    pub fn subtree<F, A>(mut self, prefix: &'static str, answer: F) -> Self
    where
        F: Fn(String, HeaderMap) -> A + Send + Sync + 'static,
        A: Future<Output = (StatusCode, String)> + Send + 'static,
    {
        self.subtrees.insert(prefix, Arc::new(move |path, headers| Box::pin(answer(path, headers))));
        self
    }

    /// Replaces the text of `/stats/prometheus`. `merge` gets the headers of a request and the format that they prefer, and
    /// returns the format that it chose and the uncompressed text. It limits its own time.
    #[must_use]
    pub fn merge_metrics<F, A>(self, merge: F) -> Self
    where
        F: Fn(HeaderMap, Format) -> A + Send + Sync + 'static,
        A: Future<Output = (Format, MetricsText)> + Send + 'static,
    {
        Self { merge: Some(Arc::new(move |headers, format| Box::pin(merge(headers, format)))), ..self }
    }

    fn subtree_of(&self, path: &str) -> Option<&SubtreeHandler> {
        self.subtrees.iter().find(|(prefix, _)| path.starts_with(**prefix)).map(|(_, handler)| handler)
    }

    /// Serves until the process ends; it continues while it drains, so that the drain can be watched.
    pub async fn serve(self, listener: TcpListener, shutdown: Shutdown) -> Result<(), AdminError> {
        let ended = shutdown.ended();
        let serving = Arc::new(AdminService { admin: self, shutdown });
        let slots = Arc::new(Semaphore::new(MAX_CONNECTIONS));
        let sources = SourceConnectionCap::default();
        loop {
            let (stream, source) = tokio::select! {
                () = ended.cancelled() => return Ok(()),
                accepted = listener.accept() => match accepted {
                    Ok(accepted) => accepted,
                    Err(error) if is_transient(&error) => {
                        tokio::time::sleep(Duration::from_millis(50)).await;
                        continue;
                    }
                    Err(error) => return Err(AdminError::Accept(error)),
                },
            };
            let Some(of_source) = sources.try_acquire(source.ip(), MAX_CONNECTIONS_PER_SOURCE) else {
                record_shed_connection("admin", "per-source");
                continue;
            };
            let Ok(slot) = Arc::clone(&slots).try_acquire_owned() else {
                record_shed_connection("admin", "connections");
                continue;
            };
            let serving = Arc::clone(&serving);
            let ended = ended.clone();
            crate::spawn(async move {
                tokio::select! {
                    () = serve_connection(serving, stream) => {}
                    () = ended.cancelled() => {}
                }
                drop((slot, of_source));
            });
        }
    }
}

impl std::fmt::Debug for Admin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Admin").field("routes", &self.routes.keys()).finish_non_exhaustive()
    }
}

/// A peer that went away, or too many open files, is no reason to stop listening.
fn is_transient(error: &io::Error) -> bool {
    !matches!(error.kind(), io::ErrorKind::InvalidInput | io::ErrorKind::NotConnected | io::ErrorKind::Unsupported)
}

async fn serve_connection(serving: Arc<AdminService>, stream: TcpStream) {
    let (Ok(client), Ok(listener)) = (stream.peer_addr(), stream.local_addr()) else { return };
    let addresses = Connection::new(client.ip(), listener.ip());

    let service = service_fn(move |request| {
        let serving = Arc::clone(&serving);
        async move { Ok::<_, Infallible>(serving.answer(&request, addresses).await) }
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .max_buf_size(HEADER_MAX)
        .serve_connection(TokioIo::new(stream), service);
    if let Err(error) = connection.await {
        tracing::debug!(%error, "an admin connection failed");
        match error {
            error if error.is_parse_too_large() => record_shed_connection("admin", "head-too-large"),
            error if error.is_parse() => record_shed_connection("admin", "malformed-request"),
            error if error.is_timeout() => record_shed_connection("admin", "slow-head"),
            _ => {}
        }
    }
}

struct AdminService {
    admin: Admin,
    shutdown: Shutdown,
}

impl AdminService {
    async fn answer(&self, request: &Request<Incoming>, connection: Connection) -> Response<Body> {
        if self.admin.access != Access::Status
            && let Err(failure) = self.admin.debug_clients.admit(connection, request.uri().path(), request.headers())
        {
            return json_response(StatusCode::FORBIDDEN, &json!(failure));
        }

        match (request.uri().path(), request.method(), self.admin.access) {
            (STATUS_PATH, &Method::GET | &Method::HEAD, _) => return self.ready(),
            // HAProxy checks with OPTIONS by default.
            (SERVING_PATH, &Method::GET | &Method::HEAD | &Method::OPTIONS, _) if self.admin.is_evacuated.is_some() => {
                let is_evacuated = match &self.admin.is_evacuated {
                    Some(ask) => ask().await,
                    None => false,
                };
                return self.health("serving", is_evacuated.then_some("the cluster is evacuated"));
            }
            (_, _, Access::Status) => return response(StatusCode::NOT_FOUND, TEXT, "not found\n".to_owned()),
            (QUIT_PATH, &Method::POST, Access::ReadAndQuit) => return self.quit(connection),
            (QUIT_PATH, _, Access::ReadAndQuit) => return only("POST"),
            (_, &Method::GET, _) => {}
            _ => return only("GET"),
        }
        match request.uri().path() {
            "/healthz" => response(StatusCode::OK, TEXT, "ok\n".to_owned()),
            "/readyz" if request.uri().query() == Some("reachable") => {
                self.health("ready", self.admin.reachability.blockers().first().copied())
            }
            "/readyz" => self.ready(),
            "/metrics" => self.metrics(request.headers(), Format::OpenMetrics, None).await,
            // Where Istio has them.
            "/stats/prometheus" => self.metrics(request.headers(), Format::Prometheus, self.admin.merge.as_ref()).await,
            "/debug" | "/debug/" => {
                json_response(StatusCode::OK, &json!({"paths": self.admin.routes.keys().collect::<Vec<_>>()}))
            }
            path => self.answer_added(path, request).await,
        }
    }

    async fn answer_added(&self, path: &str, request: &Request<Incoming>) -> Response<Body> {
        if let Some(handler) = self.admin.subtree_of(path) {
            let (status, text) = handler(path.to_owned(), request.headers().clone()).await;
            return response(status, TEXT, text + "\n");
        }
        let Some(handler) = self.admin.routes.get(path) else {
            return json_response(StatusCode::NOT_FOUND, &json!({"error": "not found; see /debug"}));
        };
        let query = Query::parse(request.uri().query().unwrap_or_default());
        match tokio::time::timeout(ANSWER_TIMEOUT, handler(query)).await {
            Ok(text) => response(StatusCode::OK, JSON, text + "\n"),
            Err(_) => json_response(StatusCode::GATEWAY_TIMEOUT, &json!({"error": "the request timed out"})),
        }
    }

    async fn metrics(&self, headers: &HeaderMap, without_accept: Format, merge: Option<&Merge>) -> Response<Body> {
        let accept = joined(headers, &ACCEPT);
        let preferred = if accept.is_empty() { without_accept } else { Format::accepted(&accept) };
        let (format, text): (_, MetricsText) = match merge {
            Some(merge) => merge(headers.clone(), preferred).await,
            None => {
                let chunks = self.admin.registry.chunks(preferred).map(Bytes::from);
                (preferred, Box::pin(futures_util::stream::iter(chunks)))
            }
        };
        scrape::response(headers, format, text)
    }

    fn quit(&self, connection: Connection) -> Response<Body> {
        if !connection.is_local() {
            return json_response(StatusCode::FORBIDDEN, &json!({"error": "only the pod itself may end its sidecar"}));
        }
        tracing::info!("draining because of POST {QUIT_PATH}");
        // An idle process would end before the response is written.
        self.shutdown.spawn(tokio::time::sleep(Duration::from_millis(200)));
        self.shutdown.drain();
        response(StatusCode::OK, TEXT, "OK\n".to_owned())
    }

    fn ready(&self) -> Response<Body> {
        self.health("ready", None)
    }

    fn health(&self, key: &str, blocker: Option<&'static str>) -> Response<Body> {
        let mut blockers = self.admin.readiness.blockers();
        blockers.extend(blocker);
        if self.shutdown.draining().is_cancelled() {
            blockers.push("draining");
        }
        let status = if blockers.is_empty() { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
        json_response(status, &json!({key: blockers.is_empty(), "blockers": blockers}))
    }
}

fn only(method: &'static str) -> Response<Body> {
    let error = json!({"error": format!("only {method} is allowed")});
    let mut response = json_response(StatusCode::METHOD_NOT_ALLOWED, &error);
    response.headers_mut().insert(ALLOW, HeaderValue::from_static(method));
    response
}

fn json_response(status: StatusCode, value: &Value) -> Response<Body> {
    response(status, JSON, format!("{value}\n"))
}

fn response(status: StatusCode, content_type: &'static str, body: String) -> Response<Body> {
    let mut response = Response::new(Full::new(Bytes::from(body)).map_err(|never| match never {}).boxed_unsync());
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}

/// Decodes `%41` and `+`; an invalid escape stays as it is.
fn percent_decode(text: &str) -> String {
    percent_encoding::percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    async fn start(admin: Admin, shutdown: &Shutdown) -> std::net::SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        crate::spawn(admin.serve(listener, shutdown.clone()));
        address
    }

    async fn ask(address: std::net::SocketAddr, method: &str, path: &str) -> (u16, String) {
        ask_from("127.0.0.1", address, method, path).await
    }

    async fn ask_from(client: &str, address: SocketAddr, method: &str, path: &str) -> (u16, String) {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(SocketAddr::new(client.parse().unwrap(), 0)).unwrap();
        let mut stream = socket.connect(address).await.unwrap();
        let request = format!("{method} {path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut text = String::new();
        stream.read_to_string(&mut text).await.unwrap();
        let (head, body) = text.split_once("\r\n\r\n").unwrap();
        (head.split(' ').nth(1).unwrap().parse().unwrap(), body.to_owned())
    }

    #[tokio::test]
    async fn readyz_names_the_blockers_until_they_are_gone_and_while_it_drains() {
        let readiness = Readiness::new();
        let block = readiness.block("first certificate");
        let shutdown = Shutdown::manual();
        let address = start(Admin::new(Registry::default(), readiness), &shutdown).await;
        let blocked = "{\"ready\":false,\"blockers\":[\"first certificate\"]}\n".to_owned();
        assert_eq!(ask(address, "GET", "/readyz").await, (503, blocked));
        drop(block);
        assert_eq!(ask(address, "GET", "/readyz").await, (200, "{\"ready\":true,\"blockers\":[]}\n".to_owned()));
        shutdown.drain();
        assert_eq!(ask(address, "GET", "/readyz").await.0, 503);
        assert_eq!(ask(address, "GET", "/healthz").await, (200, "ok\n".to_owned()));
    }

    #[tokio::test]
    async fn debug_paths_get_the_query_and_are_listed() {
        let admin = Admin::new(Registry::default(), Readiness::new())
            .route("/debug/echo", |query| async move { json!(query.get("to")) });
        let address = start(admin, &Shutdown::manual()).await;
        assert_eq!(ask(address, "GET", "/debug/echo?x&to=a%2Fb+c%zz").await, (200, "\"a/b c%zz\"\n".to_owned()));
        assert_eq!(ask(address, "GET", "/debug").await, (200, "{\"paths\":[\"/debug/echo\"]}\n".to_owned()));
        assert_eq!(ask(address, "GET", "/debug/other").await.0, 404);
        assert_eq!(ask(address, "POST", "/debug/echo").await.0, 405);
        assert!(ask(address, "GET", "/metrics").await.1.contains("isthmus_build_info"));
    }

    #[tokio::test]
    async fn a_client_that_is_not_local_is_told_how_to_read_debug_pages() {
        let admin = Admin::new(Registry::default(), Readiness::new())
            .route("/debug/view", |_| async { json!("sesame") })
            .with_debug_clients(DebugClients::own_namespace_and(&[[127, 0, 0, 7].into()]));
        let address = start(admin, &Shutdown::manual()).await;

        let (status, body) = ask_from("127.0.0.6", address, "GET", "/debug/view").await;
        assert!(status == 403 && body.contains("listen.debug_from") && !body.contains("sesame"), "{status} {body}");
        assert_eq!(ask_from("127.0.0.6", address, "GET", "/readyz?reachable").await.0, 200);
        assert_eq!(ask_from("127.0.0.7", address, "GET", "/debug/view").await.0, 200);
    }

    #[tokio::test]
    async fn a_subtree_chooses_its_status() {
        let admin = Admin::new(Registry::default(), Readiness::new()).subtree("/app/", |path, headers| async move {
            (StatusCode::IM_A_TEAPOT, format!("{path} {:?}", headers.get("host")))
        });
        let address = start(admin, &Shutdown::manual()).await;
        assert_eq!(ask(address, "GET", "/app/a/b?c").await, (418, "/app/a/b Some(\"x\")\n".to_owned()));
        assert_eq!(ask(address, "GET", "/app").await.0, 404);
    }

    #[tokio::test]
    async fn a_connection_too_many_of_one_source_is_closed_and_the_others_go_on() {
        let shutdown = Shutdown::manual();
        let address = start(Admin::new(Registry::default(), Readiness::new()), &shutdown).await;
        let mut held = Vec::new();
        for _ in 0..MAX_CONNECTIONS_PER_SOURCE {
            let mut stream = TcpStream::connect(address).await.unwrap();
            stream.write_all(b"GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
            assert_ne!(stream.read(&mut [0; 512]).await.unwrap(), 0);
            held.push(stream);
        }
        let mut refused = TcpStream::connect(address).await.unwrap();
        assert!(matches!(refused.read(&mut [0; 1]).await, Ok(0) | Err(_)));
        let other = tokio::net::TcpSocket::new_v4().unwrap();
        other.bind("127.0.0.2:0".parse().unwrap()).unwrap();
        held.push(other.connect(address).await.unwrap());
        for at in [0, MAX_CONNECTIONS_PER_SOURCE] {
            held[at].write_all(b"GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
            assert_ne!(held[at].read(&mut [0; 512]).await.unwrap(), 0, "another source, and who is there already");
        }
    }

    #[tokio::test]
    async fn it_stops_when_the_process_ends() {
        let shutdown = Shutdown::manual();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let serving = crate::spawn(Admin::new(Registry::default(), Readiness::new()).serve(listener, shutdown.clone()));
        shutdown.end();
        assert!(serving.await.unwrap().is_ok());
    }

    #[tokio::test]
    async fn metrics_have_the_format_that_is_accepted() {
        let address = start(Admin::new(Registry::default(), Readiness::new()), &Shutdown::manual()).await;
        for (path, accept, open) in [
            ("/metrics", "", true),
            ("/metrics", "accept: text/plain\r\n", false),
            ("/stats/prometheus", "", false),
            ("/stats/prometheus", "accept: application/openmetrics-text\r\n", true),
        ] {
            let mut stream = TcpStream::connect(address).await.unwrap();
            stream.write_all(format!("GET {path} HTTP/1.0\r\n{accept}\r\n").as_bytes()).await.unwrap();
            let mut text = String::new();
            stream.read_to_string(&mut text).await.unwrap();
            assert_eq!((text.ends_with("# EOF\n"), text.contains("version=0.0.4")), (open, !open), "{path} {accept}");
        }
    }

    #[tokio::test]
    async fn the_status_listener_shows_nothing_but_health() {
        let admin = Admin::new(Registry::default(), Readiness::new())
            .route("/debug/view", |_| async { json!({}) })
            .subtree("/app/", |_, _| async { (StatusCode::OK, String::new()) })
            .with_serving(|| async { true });
        let address = start(Admin { access: Access::Status, ..admin }, &Shutdown::manual()).await;

        assert_eq!(ask(address, "GET", STATUS_PATH).await.0, 200);
        assert_eq!(ask(address, "GET", SERVING_PATH).await.0, 503);
        for path in ["/metrics", "/stats/prometheus", "/debug", "/debug/view", "/app/a", "/healthz/../metrics"] {
            assert_eq!(ask(address, "GET", path).await.0, 404, "{path}");
        }
        assert_eq!(ask(address, "POST", QUIT_PATH).await.0, 404);
    }

    #[tokio::test]
    async fn only_a_post_from_the_own_namespace_ends_the_process() {
        let shutdown = Shutdown::manual();
        let admin = Admin::new(Registry::default(), Readiness::new());
        assert_eq!(ask(start(admin.clone(), &shutdown).await, "POST", QUIT_PATH).await.0, 405);
        let listed = DebugClients::own_namespace_and(&[[127, 0, 0, 7].into()]);
        let address = start(admin.with_quit().with_debug_clients(listed), &shutdown).await;
        assert_eq!(ask(address, "GET", QUIT_PATH).await.0, 405);

        for client in ["127.0.0.6", "127.0.0.7"] {
            assert_eq!(ask_from(client, address, "POST", QUIT_PATH).await.0, 403, "{client}");
        }
        assert!(!shutdown.draining().is_cancelled());

        assert_eq!(ask(address, "POST", QUIT_PATH).await.0, 200);
        assert!(shutdown.draining().is_cancelled());
    }
}
