//! Ten ingress gateways with rate limits on routes, for the tests and the benchmark of shared limits.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use fleet::call::{Call, parse_url};
use fleet::load::RequestRecord;
use fleet::plan::{at, port};
use playground::load::{Load, RunningLoad, Via};
use rustix::process::Signal;
use tokio::task::JoinSet;

use crate::{Scenario, call_once, eventually, metric};

/// Routes answer with a redirect, so that no server takes CPU time.
pub const ADMITTED: u16 = 302;
/// The fields of a limit of 1,000 requests per second.
pub const LARGE: &str = "scope: cluster, requests: 1000, per: 1s";
const TEST_TIMEOUT: Duration = Duration::from_secs(30);

/// The fleet. Each team has a namespace, and a route for the host `<team>.test`.
pub struct Quotas {
    /// The running fleet.
    pub scenario: Scenario,
}

impl Quotas {
    /// Starts the gateways. None serves before [`Self::scale`].
    pub async fn up() -> Self {
        let gateways = Vec::from_iter((0..10).map(|number| format!("{{name: edge-{number}}}"))).join(", ");
        let cluster = format!("{{name: east, gateways: 1, ingress: [{gateways}], workloads: [{{name: web}}]}}");
        let file = format!("{{name: quotas, mesh: demo, hub: {{nodes: 1}}, clusters: [{cluster}]}}");
        Self { scenario: Scenario::up(&file).await }
    }

    /// Runs the Gateway on this many replicas.
    pub async fn scale(&self, replicas: usize) {
        let addresses = (0..replicas).map(|number| format!("{{type: Hostname, value: edge-{number}}}"));
        let addresses = Vec::from_iter(addresses).join(", ");
        let gateway = format!(
            "
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {{name: public, namespace: istio-system}}
spec:
  gatewayClassName: isthmus
  addresses: [{addresses}]
  listeners: [{{name: http, port: 80, protocol: HTTP, allowedRoutes: {{namespaces: {{from: All}}}}}}]"
        );
        self.scenario.apply("east", &gateway).await;
        for replica in 0..replicas {
            let connect =
                async || tokio::net::TcpStream::connect(self.address(replica)).await.map_err(|it| it.to_string());
            eventually("the port is open", TEST_TIMEOUT, connect).await;
        }
    }

    /// Gives a team a route with one limit, which has these fields.
    pub async fn limit(&self, team: &str, fields: &str) {
        let objects = format!(
            "
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{name: api, namespace: {team}}}
spec:
  parentRefs: [{{name: public, namespace: istio-system}}]
  hostnames: [{team}.test]
  rules: [{{filters: [{{type: RequestRedirect, requestRedirect: {{hostname: admitted.test}}}}]}}]
---
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {{name: quota, namespace: {team}}}
spec:
  targetRefs: [{{group: gateway.networking.k8s.io, kind: HTTPRoute, name: api}}]
  limits: [{{{fields}}}]"
        );
        self.scenario.apply("east", &objects).await;
    }

    /// Where a replica listens.
    pub fn address(&self, replica: usize) -> SocketAddr {
        at(self.scenario.fleet.cluster("east").expect("east").edges[replica].ip, 8080)
    }

    /// How many requests the replicas have decided with a local bucket.
    pub async fn fallbacks(&self) -> u64 {
        let mut sum = 0;
        for edge in &self.scenario.fleet.cluster("east").expect("east").edges {
            sum += metric(at(edge.ip, port::ADMIN), "isthmus_rate_limit_fallbacks_total").await;
        }
        sum
    }

    /// Sends 200 requests at once, and returns how many are admitted.
    pub async fn burst(&self, team: &str, replicas: usize) -> usize {
        let send = |number| {
            let call = Call::get(self.address(number % replicas), &format!("http://{team}.test/")).expect("a URL");
            async move { call_once(&call).await.status }
        };
        count_admitted(JoinSet::from_iter((0..200).map(send)).join_all().await)
    }

    /// Sends this many requests per second, divided among the replicas, until `meanwhile` ends.
    pub async fn offer<T>(
        &self,
        team: &str,
        replicas: usize,
        rate: u32,
        meanwhile: impl Future<Output = T>,
    ) -> Vec<RequestRecord> {
        let start = |replica| {
            let url = parse_url(&format!("http://{team}.test/")).expect("a URL");
            let rate = rate / replicas as u32;
            Load { via: Via::Proxy(self.address(replica)), url, rate, duration: None, timeout: TEST_TIMEOUT }.start()
        };
        let loads = Vec::from_iter((0..replicas).map(start));
        meanwhile.await;
        JoinSet::from_iter(loads.into_iter().map(RunningLoad::stop)).join_all().await.concat()
    }

    /// Offers twice the [`LARGE`] limit to each number of replicas in turn, and scales under that load. Returns the
    /// admitted requests, divided by those that one exact bucket admits.
    pub async fn overload(&self, team: &str, sizes: &[usize], each: Duration) -> f64 {
        let began = Instant::now();
        let mut records = Vec::new();
        for (index, &replicas) in sizes.iter().enumerate() {
            // As behind a load balancer, a replica gets requests only after it starts and before it stops.
            let needed = sizes.get(index + 1).map_or(replicas, |next| replicas.max(*next));
            let scale = async {
                if sizes.len() > 1 {
                    self.scale(needed).await;
                }
                tokio::time::sleep(each).await;
            };
            records.extend(self.offer(team, replicas, 2000, scale).await);
        }
        admitted(&records) as f64 / (1000.0 + 1000.0 * began.elapsed().as_secs_f64())
    }

    /// Sends 100 requests per second while the agent is frozen for some time.
    pub async fn with_frozen_agent(&self, team: &str, replicas: usize, time: Duration) -> Vec<RequestRecord> {
        self.scenario.fleet.signal("east/agent", Signal::STOP).await.expect("the agent runs");
        let records = self.offer(team, replicas, 100, tokio::time::sleep(time)).await;
        self.scenario.fleet.signal("east/agent", Signal::CONT).await.expect("the agent exists");
        records
    }
}

/// How many requests were admitted. All others must have got 429.
pub fn admitted(records: &[RequestRecord]) -> usize {
    count_admitted(records.iter().map(|record| record.outcome.clone().expect("a response")))
}

fn count_admitted(statuses: impl IntoIterator<Item = u16>) -> usize {
    let others = statuses.into_iter().filter(|status| *status != 429);
    others.inspect(|status| assert_eq!(*status, ADMITTED)).count()
}
