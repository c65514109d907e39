//! Shared rate limits under load. `cargo compare limits` measures the same with the default timeout.

use std::time::{Duration, Instant};

use fleet::plan::{at, port};
use multicluster_tests::quotas::{LARGE, Quotas, admitted};
use multicluster_tests::{check_latency, eventually, metric, require_tool, step};
use tokio::time::sleep;

/// A wait for grants that a busy machine does not exceed.
const LONG_TIMEOUT: &str = "timeout: 10s";
/// An hour, so that no token is added during a slow run.
const SMALL: &str = "scope: cluster, requests: 10, per: 1h, timeout: 10s";
const RUN: Duration = Duration::from_secs(6);
/// When the load stops, the replicas can hold 250 unspent tokens, however long it ran. That must be well below 2%.
/// Each run waits for its responses. In one long run, the backlog of a busy machine would outgrow the limit's timeout.
const OVERLOAD_RUNS: usize = 4;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn limits_hold_for_three_and_ten_replicas_and_while_scaling() {
    let _machine = crate::MACHINE.lock().await;
    let quotas = Quotas::up().await;
    for (index, sizes) in [&[3][..], &[3, 10, 3], &[10]].into_iter().enumerate() {
        step(&format!("replicas: {sizes:?}"));
        quotas.scale(sizes[0]).await;
        let [small, large] = ["small", "large"].map(|name| format!("{name}-{index}"));
        quotas.limit(&small, SMALL).await;
        assert_eq!(quotas.burst(&small, sizes[0]).await, 10);
        assert_eq!(quotas.burst("small-0", sizes[0]).await, 0, "new replicas bring no tokens");
        quotas.limit(&large, &format!("{LARGE}, {LONG_TIMEOUT}")).await;
        let scale = async { tokio::join!(sleep(RUN), quotas.scale(sizes[sizes.len() / 2])) };
        let records = quotas.offer(&large, 1, 800, scale).await;
        assert_eq!(admitted(&records), records.len());
        quotas.scale(sizes[0]).await;
        let overloaded = format!("over-{index}");
        quotas.limit(&overloaded, &format!("{LARGE}, {LONG_TIMEOUT}")).await;
        let runs = Vec::from_iter(sizes.iter().copied().cycle().take(OVERLOAD_RUNS));
        let ratio = quotas.overload(&overloaded, &runs, RUN).await;
        step(&format!("admitted {ratio:.4} of an exact bucket's requests"));
        assert!((0.98..=1.0).contains(&ratio), "{ratio}");
    }
    assert_eq!(quotas.fallbacks().await, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_frozen_agent_fails_no_request_and_a_flood_of_keys_harms_nobody() {
    let _machine = crate::MACHINE.lock().await;
    require_tool("h2load");
    let quotas = Quotas::up().await;
    quotas.scale(3).await;
    quotas.limit("shop", LARGE).await;
    quotas.limit("early", SMALL).await;
    quotas.limit("late", SMALL).await;
    quotas.limit("loud", &format!("{SMALL}, by: [path]")).await;

    step("the agent is frozen");
    let records = quotas.with_frozen_agent("shop", 3, RUN).await;
    assert_eq!([admitted(&records), quotas.fallbacks().await as usize], [records.len(); 2]);
    let mut latencies = Vec::from_iter(records.iter().map(|record| record.latency));
    latencies.sort();
    check_latency("p90, as only the first requests wait", latencies[records.len() * 9 / 10], Duration::from_millis(15));
    assert_eq!(quotas.burst("early", 3).await, 10, "the limits are shared again");

    step("100,000 keys");
    let urls = String::from_iter((0..100_000).map(|key| format!("http://{}/{key}\n", quotas.address(0))));
    let urls = quotas.scenario.write_test_file("urls", &urls);
    let mut h2load = tokio::process::Command::new("h2load");
    h2load.args(["-n100000", "-m100", "-H", ":authority: loud.test", "-i", &urls]).kill_on_drop(true);
    let mut flood = h2load.spawn().unwrap();
    let agent = at(quotas.scenario.fleet.cluster("east").unwrap().agent, port::ADMIN);
    let buckets = async || metric(agent, "isthmus_agent_rate_limit_buckets").await;
    let has_begun = async || (buckets().await > 5000).then_some(()).ok_or_else(String::new);
    eventually("the flood has begun", Duration::from_secs(60), has_begun).await;
    assert_eq!(quotas.burst("late", 3).await, 10);
    let began = Instant::now();
    quotas.scenario.ok(&["trust", "revoke", "east/web"]).await;
    quotas.scenario.wait_until_acknowledged("east").await;
    check_latency("a revocation and a change reach all proxies", began.elapsed(), Duration::from_secs(5));
    assert!(buckets().await < 100_000, "the flood ended too early");
    assert!(flood.wait().await.unwrap().success());
    assert!(buckets().await >= 100_000);
    assert_eq!(quotas.burst("early", 3).await, 0, "the flood refilled the bucket of another team");
}
