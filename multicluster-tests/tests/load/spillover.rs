//! `overflow.onLoad` and the warm-up of a cluster, with real proxies. `mesh::request::spillover` simulates longer incidents.

use std::time::Duration;

use fleet::call::{Call, CallProtocol};
use http::Method;
use multicluster_tests::application::{TEST_TIMEOUT, replace_application, set_readiness};
use multicluster_tests::incidents::{Condition, INGRESS_TO_API, Percent, Pods, offer, on_load};
use multicluster_tests::{Scenario, call_many, call_once, eventually, step};

const FLEET: &str = "
name: spill
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web}
      - &api {name: api, export: true, ports: [{name: http, port: 9080, protocol: http}, {name: grpc, port: 9090, protocol: grpc}]}
  - {name: west, workloads: [*api]}
";
const URL: &str = "http://api.default.svc.clusterset.local:9080/";
/// An empty gRPC message.
const BODY: &str = "\0\0\0\0\0";

/// A fleet whose sidecar in east knows the usual latency, and POSTs from a sidecar, from a visitor, and with gRPC.
async fn calm_fleet() -> (Scenario, Pods, [Call; 3]) {
    let scenario = Scenario::up(FLEET).await;
    let [east, west] = Pods::in_two_clusters();
    for (pod, pods) in [("east/api-1", &east), ("west/api-1", &west)] {
        replace_application::<2>(&scenario, pod).await.into_iter().for_each(|listener| pods.serve(listener));
    }
    scenario.apply("east", &format!("{}---{INGRESS_TO_API}", on_load("api", ""))).await;
    let visitor =
        Call::get((scenario.fleet.cluster("east").unwrap().edges[0].ip, 8080).into(), "http://site.test/").unwrap();
    let grpc =
        scenario.call_with_headers("east/web", &URL.replace("9080", "9090"), &["content-type: application/grpc"]);
    let calls = [scenario.call_from("east/web", URL), visitor, Call { protocol: CallProtocol::Http2, ..grpc }];
    let calls = calls.map(|mut call| {
        call.headers.insert("x-isthmus-spill", 1.into());
        Call { method: Method::POST, body: BODY.into(), ..call }
    });
    for call in &calls {
        let calm = Percent::of(&call_many(call, 30, 2).await);
        assert!(calm.failed == 0.0 && calm.remote == 0.0, "{calm:?}");
    }
    (scenario, east, calls)
}

async fn metrics(scenario: &Scenario, pod: &str) -> String {
    let admin = (scenario.fleet.pod(pod).unwrap().1.ip, 15020).into();
    String::from_utf8_lossy(&fleet::http::get(admin, "/metrics", TEST_TIMEOUT).await.unwrap().1).into_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn posts_leave_slow_and_failing_pods_and_reach_one_application_each() {
    let _machine = crate::MACHINE.lock().await;
    let (scenario, east, calls) = calm_fleet().await;
    east.set(Condition::Slow);
    for call in calls.chunks(1) {
        let outcomes = offer(call, 14, 6).await;
        let slow = Percent::of(&outcomes);
        assert!(slow.failed == 0.0 && (40.0..90.0).contains(&slow.remote), "{slow:?} {call:?}");
        assert!(outcomes.iter().all(|it| it.body == BODY && it.header("x-isthmus-declined").is_empty()));
    }

    step("the tools say why, and count no error or retry");
    let explained = scenario.ok(&["explain", "--from", "east/web", "--to", URL]).await;
    assert!(explained.contains("pods are overloaded"), "{explained}");
    let log = std::fs::read_to_string(scenario.fleet.layout.log("east/web-1/sidecar")).unwrap();
    assert!(log.contains(r#"{"reason":"spilled","why":"overloaded"}"#) && !log.contains(r#""attempts":2"#), "{log}");
    let page = metrics(&scenario, "east/web").await + &metrics(&scenario, "east/api").await;
    assert!(page.contains(r#"reason="overloaded""#) && page.contains(r#"event="decline""#), "{page}");
    assert!(!page.contains(r#"event="retry""#) && !page.contains(r#"response_code="503""#), "{page}");
    assert!(scenario.ok(&["stat", "edge"]).await.contains("overloaded"));

    step("errors");
    east.set(Condition::Failing);
    let http_and_grpc = [calls[0].clone(), calls[2].clone()];
    offer(&http_and_grpc, 24, 10).await;
    let failing = Percent::of(&offer(&http_and_grpc, 24, 8).await);
    assert!(failing.failed < 8.0, "{failing:?}");
    assert!(metrics(&scenario, "east/web").await.contains(r#"reason="failing""#));
    assert_eq!(east.repeated(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_decline_fails_nothing_and_lifts_no_restriction() {
    let _machine = crate::MACHINE.lock().await;
    let (scenario, east, [call, visitor, _]) = calm_fleet().await;
    east.set(Condition::Slow);
    // Enough to be declined, and too few to fill the application's queue.
    let assert_stays = async |why: &str, call: &Call| {
        let percent = Percent::of(&call_many(call, 20, 10).await);
        assert!(percent.failed == 0.0 && percent.remote == 0.0, "{why}: {percent:?}");
    };
    let object = |kind: &str, group: &str, spec: &str| {
        format!("{{apiVersion: {group}.istio.io/v1, kind: {kind}, metadata: {{name: api}}, spec: {{{spec}}}}}")
    };
    let deny = |path: &str| {
        object(
            "AuthorizationPolicy",
            "security",
            &format!("action: DENY, rules: [{{to: [{{operation: {{paths: [{path}]}}}}]}}]"),
        )
    };
    assert_stays("a large body with a forged mark", &Call { body: vec![0; 70_000].into(), ..visitor }).await;
    let sticky = "host: api, trafficPolicy: {loadBalancer: {consistentHash: {useSourceIp: true}}}";
    for (cluster, manifest) in [("east", object("DestinationRule", "networking", sticky)), ("west", deny("/"))] {
        scenario.apply(cluster, &manifest).await;
        assert_stays(&manifest, &call).await;
        scenario.delete(cluster, &manifest).await;
    }

    step("west does not serve what east denies");
    scenario.apply("east", &deny("/admin")).await;
    let calls = [call.clone(), scenario.call_from("east/web", &format!("{URL}admin"))];
    let (allowed, denied) = tokio::join!(offer(&calls[..1], 14, 4), offer(&calls[1..], 10, 4));
    assert!(Percent::of(&allowed).remote > 0.0 && denied.iter().all(|it| it.status == 403));

    step("a cap");
    scenario.apply("east", &on_load("api", "cap: {maxSharePercent: 20}")).await;
    let capped = Percent::of(&call_many(&call, 50, 14).await);
    assert!((10.0..=20.0).contains(&capped.remote), "{capped:?}");

    step("west is dead, and retries are off");
    let no_retries = "hosts: [api], http: [{retries: {attempts: 0}, route: [{destination: {host: api}}]}]";
    scenario
        .apply("east", &format!("{}---\n{}", on_load("api", ""), object("VirtualService", "networking", no_retries)))
        .await;
    scenario.ok(&["fleet", "kill", "west/api-1/sidecar"]).await;
    assert_stays("west is dead", &call).await;
    assert_eq!(east.repeated(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_do_not_wait_for_a_frozen_way_to_another_cluster() {
    let _machine = crate::MACHINE.lock().await;
    let (scenario, east, [call, visitor, _]) = calm_fleet().await;
    east.set(Condition::Slow);
    for (process, call) in [("west/api-1/sidecar", call), ("east/gateway-1", visitor)] {
        scenario.ok(&["fleet", "kill", process, "--signal", "STOP"]).await;
        let outcomes = call_many(&call, 30, 10).await;
        let longest = outcomes.iter().map(|it| it.took).max().unwrap();
        assert!(Percent::of(&outcomes).failed == 0.0 && longest.as_secs() < 6, "{process}: {longest:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_that_returns_warms_up() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(FLEET).await;
    let rule = "{apiVersion: networking.istio.io/v1, kind: DestinationRule, metadata: {name: api}, \
        spec: {host: api, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN, warmup: {duration: 600s}}}}}";
    scenario.apply("east", rule).await;
    let call = scenario.call_from("east/web", URL);
    for (readiness, cluster) in [(Some(true), "east"), (None, "west"), (Some(true), "east")] {
        set_readiness(&scenario, "east/api-1", readiness).await;
        eventually(cluster, TEST_TIMEOUT, async || {
            let answered = call_once(&call).await.answer.whoami.cluster;
            (answered == cluster).then_some(()).ok_or(answered)
        })
        .await;
    }
    let local = call_many(&call, 300, 4).await.iter().filter(|it| it.answer.whoami.cluster == "east").count();
    multicluster_tests::assert_share("the returning cluster", local, 300, 0.1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_weight_or_an_evacuation_does_not_feed_a_cluster_that_serves_nothing() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(FLEET).await;
    let [east, west] = Pods::in_two_clusters();
    for (pod, pods) in [("east/api-1", &east), ("west/api-1", &west)] {
        replace_application::<2>(&scenario, pod).await.into_iter().for_each(|listener| pods.serve(listener));
    }

    let call = [Call { timeout: Duration::from_secs(2), ..scenario.call_from("east/web", URL) }];
    let west_serves = async || {
        west.set(Condition::Well);
        eventually("west gets requests", TEST_TIMEOUT, async || {
            let outcome = call_once(&call[0]).await;
            (outcome.header("x-cluster") == "west").then_some(()).ok_or(outcome.body)
        })
        .await;
    };
    let assert_west_is_passed_over = async || {
        for condition in [Condition::Hanging, Condition::Answering(429)] {
            west_serves().await;
            west.set(condition);
            offer(&call, 10, 3).await;
            let percent = Percent::of(&offer(&call, 10, 10).await);
            assert!(percent.failed <= 8.0, "{condition:?}: {percent:?}");
        }
    };

    let weighted = "{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, metadata: {name: api}, \
        spec: {mode: weighted, tiers: [{clusters: [{name: east, weight: 50}, {name: west, weight: 50}]}]}}";
    scenario.apply("east", weighted).await;
    assert_west_is_passed_over().await;
    scenario.delete("east", weighted).await;

    scenario.ok(&["drain", "east", "--all", "--force", "--over", "1s"]).await;
    assert_west_is_passed_over().await;
}
