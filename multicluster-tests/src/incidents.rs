//! Applications that have a capacity and can fall ill, and callers whose rate does not depend on the responses.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use fleet::call::Call;
use http::{Request, Response, Version};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

use crate::{CallOutcome, call_once};

/// With these, a pod serves 20 requests a second. It answers 503 if 16 wait.
const WORKERS: usize = 2;
const WORK: Duration = Duration::from_millis(100);
const IN_FLIGHT_MAX: usize = WORKERS + 16;

/// How the pods of a cluster behave.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Condition {
    /// As usual.
    #[default]
    Well,
    /// Requests take four times as long.
    Slow,
    /// Three requests in ten get a server error at once.
    Failing,
    /// Every request gets this status at once.
    Answering(u16),
    /// No request gets an answer.
    Hanging,
    /// Requests also wait this long for a dependency, without a worker.
    Waiting(Duration),
}

/// The request path that can have a different [`Condition`] from all other paths.
pub const SECOND_PATH: &str = "/second";

/// The applications of one service in one cluster; clones share them.
#[derive(Clone)]
pub struct Pods {
    cluster: &'static str,
    /// The current conditions: the first for ordinary paths, and the second for [`SECOND_PATH`].
    conditions: Arc<Mutex<[Condition; 2]>>,
    seen: Arc<Mutex<Seen>>,
}

/// The requests that have reached the applications of all clusters.
#[derive(Default)]
struct Seen {
    ids: BTreeSet<http::HeaderValue>,
    repeated: usize,
}

struct Pod {
    places: Semaphore,
    workers: Semaphore,
    /// The busy share of the workers over about a second, and when that was computed.
    utilization: Mutex<(f64, Instant)>,
}

impl Pod {
    /// Call it before the number of requests changes.
    fn utilization(&self) -> f64 {
        let (mean, at) = &mut *self.utilization.lock();
        let busy = (IN_FLIGHT_MAX - self.places.available_permits()).min(WORKERS) as f64 / WORKERS as f64;
        *mean = busy + (*mean - busy) * (-at.elapsed().as_secs_f64()).exp();
        *at = Instant::now();
        mean.max(0.001)
    }

    async fn work(&self, condition: Condition) -> u16 {
        match condition {
            Condition::Failing if rand::random_bool(0.3) => return 500,
            Condition::Answering(status) => return status,
            Condition::Hanging => std::future::pending().await,
            Condition::Waiting(time) => sleep(time).await,
            Condition::Well | Condition::Slow | Condition::Failing => {}
        }

        self.utilization();
        let Ok(_place) = self.places.try_acquire() else { return 503 };
        let _worker = self.workers.acquire().await;
        sleep(if condition == Condition::Slow { 4 * WORK } else { WORK }).await;
        self.utilization();
        200
    }
}

impl Pods {
    /// Those of `east` and of `west`.
    pub fn in_two_clusters() -> [Self; 2] {
        let seen = Arc::<Mutex<Seen>>::default();
        ["east", "west"].map(|cluster| Self { cluster, conditions: Arc::default(), seen: Arc::clone(&seen) })
    }

    /// Changes all of them.
    pub fn set(&self, condition: Condition) {
        self.set_by_path([condition; 2]);
    }

    /// Sets the conditions of all these pods: the first for ordinary paths, and the second for [`SECOND_PATH`].
    pub fn set_by_path(&self, conditions: [Condition; 2]) {
        *self.conditions.lock() = conditions;
    }

    /// How many requests have reached more than one application, in any cluster.
    pub fn repeated(&self) -> usize {
        self.seen.lock().repeated
    }

    /// Adds a pod. It echoes bodies, answers HTTP/2 as gRPC, and reports its load to Envoy.
    pub fn serve(&self, listener: TcpListener) {
        let pods = self.clone();
        let utilization = Mutex::new((0.0, Instant::now()));
        let pod =
            Arc::new(Pod { places: Semaphore::new(IN_FLIGHT_MAX), workers: Semaphore::new(WORKERS), utilization });
        let service = hyper::service::service_fn(move |request| pods.clone().respond(Arc::clone(&pod), request));
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let service = service.clone();
                tokio::spawn(async {
                    drop(Builder::new(TokioExecutor::new()).serve_connection(TokioIo::new(stream), service).await)
                });
            }
        });
    }

    async fn respond(self, pod: Arc<Pod>, request: Request<Incoming>) -> hyper::Result<Response<Full<Bytes>>> {
        let (head, body) = request.into_parts();
        assert!(!head.headers.keys().any(|name| name.as_str().starts_with("x-isthmus-")), "{head:?}");
        if let Some(id) = head.headers.get("x-request-id") {
            let mut seen = self.seen.lock();
            seen.repeated += usize::from(!seen.ids.insert(id.as_bytes().try_into().expect("a value")));
        }
        let body = body.collect().await?.to_bytes();
        let condition = self.conditions.lock()[usize::from(head.uri.path() == SECOND_PATH)];
        let status = pod.work(condition).await;
        let response = Response::builder()
            .header("x-cluster", self.cluster)
            .header("x-isthmus-declined", "1;overloaded")
            .header("endpoint-load-metrics", format!("TEXT application_utilization={:.3}", pod.utilization()));
        let response = match head.version {
            Version::HTTP_2 => response
                .header("content-type", "application/grpc")
                .header("grpc-status", if status == 200 { 0 } else { 13 }),
            _ => response.status(status),
        };
        Ok(response.body(Full::new(if status == 200 { body } else { Bytes::new() })).expect("a response"))
    }
}

/// Makes the calls in turn, at random times that are the same in every run.
pub async fn offer(calls: &[Call], per_second: u32, seconds: u64) -> Vec<CallOutcome> {
    let mut random = StdRng::seed_from_u64(1);
    let mut due = Instant::now();
    let mut running = JoinSet::new();
    for (_, call) in (0..u64::from(per_second) * seconds).zip(calls.iter().cycle()) {
        due += Duration::from_secs_f64(-(1.0 - random.random::<f64>()).ln() / f64::from(per_second));
        sleep_until(due).await;
        let call = call.clone();
        running.spawn(async move { call_once(&call).await });
    }
    running.join_all().await
}

/// Percentages of the requests from `east`.
#[derive(Debug, Clone, Copy)]
pub struct Percent {
    /// Without a successful response.
    pub failed: f64,
    /// Answered by `west`.
    pub remote: f64,
}

impl Percent {
    /// Counts them.
    pub fn of(outcomes: &[CallOutcome]) -> Self {
        let percent = |is_one: fn(&&CallOutcome) -> bool| {
            100.0 * outcomes.iter().filter(is_one).count() as f64 / outcomes.len() as f64
        };
        Self {
            failed: percent(|it| it.status != 200 || !["", "0"].contains(&it.header("grpc-status"))),
            remote: percent(|it| it.header("x-cluster") == "west"),
        }
    }
}

/// A ClusterTrafficPolicy that lets a service spill over under load, with further fields.
pub fn on_load(service: &str, more: &str) -> String {
    format!(
        "{{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, metadata: {{name: {service}}}, \
         spec: {{services: [{service}], overflow: {{onLoad: true}}, {more}}}}}\n"
    )
}

/// Routes all visitors of an ingress gateway to the service `api` of any cluster.
pub const INGRESS_TO_API: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: site}
spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [site.test]}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: site}
spec: {hosts: [site.test], gateways: [site], http: [{route: [{destination: {host: api.default.svc.clusterset.local, port: {number: 9080}}}]}]}
";
