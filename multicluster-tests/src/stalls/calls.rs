//! Calls at a fixed rate, however long the earlier ones take.

use std::error::Error;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use http::{Method, Request, header};
use http_body_util::{BodyExt as _, Empty};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep_until, timeout};

use crate::application::TEST_TIMEOUT;
use crate::{LongFlow, NamespaceRuntime, Scenario, eventually};

/// The port of the servers for HTTP.
pub const HTTP_PORT: u16 = 9080;
/// The port on which they speak first.
pub const TCP_PORT: u16 = 9100;
/// A call that takes longer has stalled. That is ten round trips.
const STALLED: Duration = Duration::from_millis(400);
/// How long a client waits.
const PATIENCE: Duration = Duration::from_secs(5);

/// What a client does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A request that a proxy may repeat.
    Get,
    /// One that it may not.
    Post,
    /// A new connection, until the server has spoken.
    Tcp,
}

impl Kind {
    /// Every kind.
    pub const ALL: [Self; 3] = [Self::Get, Self::Post, Self::Tcp];
}

/// One call.
#[derive(Debug, Clone)]
pub struct Sample {
    /// What it was.
    pub kind: Kind,
    /// When it was due.
    pub began: Instant,
    /// How long it took from then on.
    pub took: Duration,
    /// Why it failed.
    pub error: Option<String>,
}

impl Sample {
    /// Whether it has failed or stalled.
    pub fn is_hurt(&self) -> bool {
        self.error.is_some() || self.took > STALLED
    }
}

/// A client of one service, in a pod.
pub struct Caller {
    runtime: NamespaceRuntime,
    server: Server,
}

#[derive(Clone)]
struct Server {
    host: String,
    http: SocketAddr,
    tcp: SocketAddr,
    client: Client<HttpConnector, Empty<Bytes>>,
}

impl Caller {
    /// The client behind the sidecar of `east/web`, once its calls succeed.
    pub async fn of_isthmus(scenario: &Scenario, service: &str) -> Self {
        let host = format!("{service}.default.svc.clusterset.local");
        let lookup = ["fleet", "exec", "east/web", "--", "getent", "ahostsv4", &host];
        eventually("the name resolves", TEST_TIMEOUT, async || {
            scenario.hubctl(&lookup).await.status.success().then_some(()).ok_or_else(String::new)
        })
        .await;

        let http = scenario.resolve("east/web", &host, HTTP_PORT).await;
        Self::new(scenario, "east/web-1", host, [http, SocketAddr::new(http.ip(), TCP_PORT)]).await
    }

    /// A client in `pod` that dials these addresses for HTTP and for TCP, once its calls succeed.
    pub async fn new(scenario: &Scenario, pod: &str, host: String, [http, tcp]: [SocketAddr; 2]) -> Self {
        let client = Client::builder(TokioExecutor::new()).retry_canceled_requests(false).build_http();
        let caller =
            Self { runtime: NamespaceRuntime::of(&scenario.fleet, pod), server: Server { host, http, tcp, client } };
        caller.until_calm().await;
        caller
    }

    /// Waits until a second of calls passes without one that is hurt.
    pub async fn until_calm(&self) {
        eventually("no call is hurt", TEST_TIMEOUT, async || {
            let hurt = self.offer(10, Duration::from_secs(1)).await.into_iter().find(Sample::is_hurt);
            hurt.map_or(Ok(()), |it| Err(format!("{it:?}")))
        })
        .await;
    }

    /// Makes `rate` calls a second of each kind.
    pub async fn offer(&self, rate: u32, duration: Duration) -> Vec<Sample> {
        let interval = Duration::from_secs(1) / (3 * rate);
        let start = Instant::now();
        let times = (0..).map(|number| start + interval * number).take_while(|at| *at < start + duration);

        let calls = times.zip(Kind::ALL.into_iter().cycle()).map(|(began, kind)| {
            let server = self.server.clone();
            self.runtime.handle().spawn(async move {
                sleep_until(began).await;
                let result = timeout(PATIENCE, server.call(kind)).await.unwrap_or_else(|error| Err(error.into()));
                Sample { kind, began, took: began.elapsed(), error: result.err().map(|error| format!("{error:?}")) }
            })
        });
        join_all(calls).await.into_iter().map(Result::unwrap).collect()
    }

    /// Begins an endless download.
    pub fn download(&self) -> LongFlow {
        LongFlow::bulk(self.runtime.handle(), self.server.http, &self.server.host)
    }
}

impl Server {
    async fn call(&self, kind: Kind) -> Result<(), Box<dyn Error + Send + Sync>> {
        let method = match kind {
            Kind::Get => Method::GET,
            Kind::Post => Method::POST,
            Kind::Tcp => return Ok(_ = TcpStream::connect(self.tcp).await?.read_u8().await?),
        };

        let request = Request::builder().method(method).uri(format!("http://{}/", self.http));
        let request = request.header(header::HOST, format!("{}:{HTTP_PORT}", self.host)).body(Empty::new())?;
        let (head, body) = self.client.request(request).await?.into_parts();
        let body = body.collect().await?.to_bytes();
        let failed = || format!("{}: {}", head.status, String::from_utf8_lossy(&body)).into();
        head.status.is_success().then_some(()).ok_or_else(failed)
    }
}
