//! Lossy links, long links, links with small packets.

use std::time::Duration;

use fleet::load::summarize;
use multicluster_tests::{Scenario, step};
use tokio::time::{Instant, sleep};

use crate::wan::gateways::ejections;
use crate::wan::on_wan;
use crate::wan::traffic::{BackgroundTraffic, Traffic, wan};

/// How long each condition is measured.
const WINDOW: Duration = Duration::from_secs(10);

/// What small requests and a download must achieve under a condition that lasts.
struct Threshold<'a> {
    name: &'a str,
    words: &'a str,
    /// Requests that may fail, in percent.
    failed: f64,
    /// 99th percentile of the latency.
    p99: Duration,
    /// Megabits per second of the download.
    goodput: f64,
    /// Connections that may be ejected while the condition lasts.
    ejections: u64,
}

/// Sets a condition, lets connections get used to it, and measures.
async fn lasting(scenario: &Scenario, threshold: Threshold<'_>) {
    step(threshold.name);
    wan(scenario, threshold.words);
    let traffic = Traffic::start(scenario, BackgroundTraffic::FlowsAndBulk).await;
    // Earlier measurements fade with a few round trips.
    sleep(WINDOW).await;
    let before = ejections(scenario).await;
    let from = Instant::now();
    sleep(WINDOW).await;
    let to = Instant::now();
    traffic.assert_alive();
    let goodput =
        traffic.flows.iter().filter(|flow| flow.name == "bulk").map(|flow| flow.goodput(from, to)).sum::<f64>();
    let gap = traffic.flows.iter().map(|flow| flow.longest_gap(from)).max().unwrap_or_default();
    let since = traffic.due(from);
    let records = traffic.finish().await;
    let summary = summarize(records.iter().filter(|record| record.due >= since));
    let ejected = ejections(scenario).await - before;
    println!(
        "| {} | {} % fail, p99 {} ms, bulk {} Mbit/s, {} ejections | {} of {} fail, p50 {} ms, p99 {} ms, bulk {goodput:.1} Mbit/s, longest pause of a flow {:.1} s, {ejected} ejections |",
        threshold.name,
        threshold.failed,
        threshold.p99.as_millis(),
        threshold.goodput,
        threshold.ejections,
        summary.failed,
        summary.requests,
        summary.p50_ms,
        summary.p99_ms,
        gap.as_secs_f64(),
    );
    assert!(
        summary.failed as f64 <= summary.requests as f64 * threshold.failed / 100.0,
        "{}: {:?}\n{}",
        threshold.name,
        summary,
        scenario.logs()
    );
    assert!(summary.p99_ms <= threshold.p99.as_secs_f64() * 1e3, "{}: {summary:?}", threshold.name);
    assert!(goodput >= threshold.goodput, "{}: {goodput} Mbit/s", threshold.name);
    assert!(ejected <= threshold.ejections, "{}: {ejected} ejections\n{}", threshold.name, scenario.logs());
}

fn threshold<'a>(name: &'a str, words: &'a str, p99_ms: u64) -> Threshold<'a> {
    Threshold { name, words, failed: 0.0, p99: Duration::from_millis(p99_ms), goodput: 0.1, ejections: 0 }
}

#[test]
fn packets_are_lost() {
    on_wan(async |scenario| {
        lasting(scenario, Threshold { goodput: 10.0, ..threshold("no loss", "loss=off", 1_000) }).await;
        lasting(scenario, Threshold { goodput: 20.0, ..threshold("loss 1 %", "loss=1%", 1_500) }).await;
        lasting(scenario, Threshold { goodput: 10.0, ..threshold("loss 3 %", "loss=3%", 2_000) }).await;
        lasting(scenario, Threshold { goodput: 5.0, ..threshold("loss 10 %", "loss=10%", 3_000) }).await;
        let worst = threshold("loss 30 %", "loss=30%", 8_000);
        lasting(scenario, Threshold { failed: 2.0, goodput: 0.0, ejections: 20, ..worst }).await;
    });
}

#[test]
fn packets_are_reordered() {
    on_wan(async |scenario| {
        for (name, words) in [("1 % overtake", "reorder=1%"), ("jitter 2 ms", "reorder=off jitter=2ms")] {
            lasting(scenario, Threshold { goodput: 20.0, ..threshold(name, words, 1_500) }).await;
        }
    });
}

#[test]
fn round_trips_are_long() {
    on_wan(async |scenario| {
        for (name, words, p99) in [
            ("RTT 250 ms", "delay=125ms", 1_000),
            ("RTT 500 ms", "delay=250ms", 2_000),
            ("RTT 1,000 ms", "delay=500ms", 4_000),
            ("RTT 2,000 ms", "delay=1s", 8_000),
        ] {
            lasting(scenario, threshold(name, words, p99)).await;
        }
    });
}

#[test]
fn large_packets_are_dropped_silently() {
    on_wan(async |scenario| {
        for (name, words) in
            [("MTU 1,380, ICMP dropped", "mtu=1380 icmp=off"), ("MTU 1,280, ICMP dropped", "mtu=1280 icmp=off")]
        {
            lasting(scenario, Threshold { goodput: 5.0, ..threshold(name, words, 2_000) }).await;
        }
    });
}
