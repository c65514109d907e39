//! A local and a remote caller meet the same incident, and lose the same share of their requests.

mod connections;

use std::time::Duration;

use bytes::Bytes;
use fleet::call::{Call, CallProtocol};
use http::{Method, Request, Response, Version};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use multicluster_tests::application::{TEST_TIMEOUT, replace_application};
use multicluster_tests::{Scenario, call_once, eventually};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio::time::sleep;

const FLEET: &str = "
name: sick
hub: {nodes: 1}
clusters:
  - {name: east, workloads: [{name: web}]}
  - name: west
    workloads:
      - {name: web}
      - {name: api, replicas: 4, export: true, ports: PORTS}
      - {name: legacy, replicas: 4, export: true, mesh: false, ports: PORTS}
";
const PORTS: &str = "[{name: http, port: 9080, protocol: http}, {name: grpc, port: 9090, protocol: grpc}]";
const UNMESHED: &str = "{apiVersion: multicluster.x-k8s.io/v1alpha1, kind: ServiceExport, \
    metadata: {name: legacy, annotations: {isthmus.dev/unmeshed: allow}}}";

/// An empty gRPC message.
const ANSWER: &str = "\0\0\0\0\0";
const BATCH: u32 = 200;
/// With so many requests, chance alone rarely makes a difference of 5 points.
const REQUESTS_MAX: u32 = 2400;

#[derive(Debug, Clone, Copy)]
struct Incident {
    /// What the first of four pods does.
    sickness: &'static str,
    balancer: &'static str,
    has_retries: bool,
    ejects: bool,
    is_grpc: bool,
    service: &'static str,
}

const DEFAULTS: Incident = Incident {
    sickness: "fails",
    balancer: "LEAST_REQUEST",
    has_retries: false,
    ejects: false,
    is_grpc: false,
    service: "api",
};

impl Incident {
    /// The numbers up to 191 give all combinations.
    fn numbered(number: usize) -> Self {
        Self {
            sickness: ["fails", "hangs", "resets", "is-slow"][number % 4],
            has_retries: number & 4 != 0,
            ejects: number & 8 != 0,
            is_grpc: number & 16 != 0,
            service: if number & 32 == 0 { "api" } else { "legacy" },
            balancer: ["LEAST_REQUEST", "ROUND_ROBIN", "RANDOM"][number / 64],
        }
    }

    /// Settings that differ from the last round's end its ejections.
    fn manifests(self, round: usize) -> String {
        let Self { balancer, service, .. } = self;
        let host = format!("{service}.default.svc.clusterset.local");
        let outliers = format!("outlierDetection: {{baseEjectionTime: {}s, maxEjectionPercent: 25}}", 100 + round);
        let outliers = if self.ejects { &outliers } else { "" };
        let retries = "retries: {attempts: 2, perTryTimeout: 1s, retryOn: '5xx,internal,unavailable'}";
        let limits = if self.has_retries { retries } else { "timeout: 1s" };
        let object = |kind: &str, spec: String| {
            format!(
                "---\n{{apiVersion: networking.istio.io/v1, kind: {kind}, metadata: {{name: a}}, spec: {{{spec}}}}}\n"
            )
        };
        let policy = format!("host: {host}, trafficPolicy: {{loadBalancer: {{simple: {balancer}}}, {outliers}}}");
        let routes = format!("hosts: [{host}], http: [{{route: [{{destination: {{host: {host}}}}}], {limits}}}]");
        object("DestinationRule", policy) + &object("VirtualService", routes)
    }

    fn call(self, scenario: &Scenario, from: &str) -> Call {
        let url = |port| format!("http://{}.default.svc.clusterset.local:{port}/{}", self.service, self.sickness);
        if !self.is_grpc {
            return scenario.call_from(from, &url(9080));
        }
        let call = scenario.call_with_headers(from, &url(9090), &["content-type: application/grpc"]);
        Call { protocol: CallProtocol::Http2, method: Method::POST, body: ANSWER.into(), ..call }
    }
}

async fn serve(listener: TcpListener, is_sick: bool) {
    let respond = move |request: Request<Incoming>| async move {
        let (head, body) = request.into_parts();
        body.collect().await.map_err(|_| "the request broke off")?;
        let sickness = if is_sick { head.uri.path() } else { "" };
        match sickness {
            "/fails" => {}
            "/resets" => return Err("reset"),
            "/hangs" => sleep(Duration::from_secs(3)).await,
            "/is-slow" => {
                sleep(Duration::from_millis(rand::random_range(200..400) + 1000 * rand::random_range(0..2))).await
            }
            _ => sleep(Duration::from_millis(100)).await,
        }
        let fails = sickness == "/fails";
        let response = if head.version == Version::HTTP_2 {
            Response::builder()
                .header("content-type", "application/grpc")
                .header("grpc-status", if fails { 13 } else { 0 })
        } else {
            Response::builder().status(if fails { 500 } else { 200 })
        };
        Ok(response.body(Full::new(Bytes::from(if fails { "" } else { ANSWER }))).unwrap())
    };
    loop {
        let stream = TokioIo::new(listener.accept().await.unwrap().0);
        tokio::spawn(async move {
            drop(
                Builder::new(TokioExecutor::new()).serve_connection(stream, hyper::service::service_fn(respond)).await,
            );
        });
    }
}

/// How many requests of a batch fail. The rate is fixed, so that failures do not change it.
async fn failures(call: &Call) -> u32 {
    let mut calls = JoinSet::new();
    let mut ticks = tokio::time::interval(Duration::from_millis(25));
    for _ in 0..BATCH {
        ticks.tick().await;
        let call = call.clone();
        calls.spawn(async move { u32::from(call_once(&call).await.body != ANSWER) });
    }
    calls.join_all().await.into_iter().sum()
}

/// The local and the remote share of failures. It sends requests until their difference is clearly on one side of 5 points.
async fn shares(scenario: &Scenario, incident: Incident, round: usize) -> [f64; 2] {
    for (cluster, caller) in [("west", "west/web"), ("east", "east/web")] {
        scenario.apply(cluster, &incident.manifests(round)).await;
        let call = Incident { sickness: "is-well", ..incident }.call(scenario, caller);
        eventually("the service answers", TEST_TIMEOUT, async || {
            let body = call_once(&call).await.body;
            (body == ANSWER).then_some(()).ok_or(body)
        })
        .await;
    }
    let calls = ["west/web", "east/web"].map(|from| incident.call(scenario, from));
    let mut failed = [0, 0];
    let mut sent = 0;
    loop {
        let (local, remote) = tokio::join!(failures(&calls[0]), failures(&calls[1]));
        failed = [failed[0] + local, failed[1] + remote];
        sent += BATCH;
        let shares = failed.map(|it| f64::from(it) / f64::from(sent));
        let error = (shares.iter().map(|it| it * (1.0 - it)).sum::<f64>() / f64::from(sent)).sqrt();
        let excess = (shares[0] - shares[1]).abs() - 0.05;
        if excess < -1.5 * error || excess > 4.0 * error || sent >= REQUESTS_MAX {
            println!("{incident:?}: {} local and {} remote failures of {sent}", failed[0], failed[1]);
            return shares;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_sick_pod_costs_a_remote_caller_as_much_as_a_local_one() {
    let _machine = crate::MACHINE.lock().await;
    let seed: u64 = std::env::var("ISTHMUS_SEED").map_or_else(|_| rand::random(), |it| it.parse().unwrap());
    let rounds: usize = std::env::var("ISTHMUS_ROUNDS").map_or(6, |it| it.parse().unwrap());
    println!("REPRODUCE WITH: ISTHMUS_SEED={seed} ISTHMUS_ROUNDS={rounds} cargo timed sick_pods::");
    let mut random = StdRng::seed_from_u64(seed);
    let scenario = Scenario::up(&FLEET.replace("PORTS", PORTS)).await;
    scenario.apply("west", UNMESHED).await;
    for (service, pod) in ["api", "legacy"].into_iter().flat_map(|it| (1..=4).map(move |pod| (it, pod))) {
        for listener in replace_application::<2>(&scenario, &format!("west/{service}-{pod}")).await {
            tokio::spawn(serve(listener, pod == 1));
        }
    }
    let mut unequal = Vec::new();
    // Without sharing, connections are used as on a long link.
    for is_sharing in [true, false] {
        println!("sharing: {is_sharing}");
        scenario.set_tunnels(&format!("{{sharing: {is_sharing}}}")).await;
        let mut incidents = Vec::from_iter((0..192).map(Incident::numbered));
        incidents.shuffle(&mut random);
        for (round, incident) in [DEFAULTS].into_iter().chain(incidents.into_iter().take(rounds)).enumerate() {
            let [local, remote] = shares(&scenario, incident, 2 * round + usize::from(is_sharing)).await;
            assert!(round > 0 || (local.min(remote) > 0.0 && local.max(remote) <= 0.25), "{local} and {remote}");
            unequal.extend(((local - remote).abs() > 0.05).then_some((is_sharing, incident)));
        }
    }
    assert!(unequal.is_empty(), "{unequal:#?}");
}
