//! Shared rate limits with the default timeout: how exact they are, and what they cost.

use std::time::Duration;

use fleet::load::summarize;
use multicluster_tests::quotas::{LARGE, Quotas, admitted};
use multicluster_tests::step;
use tokio::time::sleep;

use super::arguments::Arguments;
use super::load::{self, Client};
use super::report::{Report, Table};
use super::requests::cpu_seconds;
use super::setup::start_loopback;
use super::usage;

/// It must run in a network namespace of its own.
pub(crate) async fn measure(arguments: &Arguments) -> Report {
    start_loopback(&[]);
    let quotas = Quotas::up().await;
    let mut table = Table::new("with scope: cluster");
    for replicas in [3, 10] {
        quotas.scale(replicas).await;
        quotas.limit("local", "requests: 1000000, per: 1s").await;
        quotas.limit("shared", "requests: 1000000, per: 1s, scope: cluster").await;
        for round in 1..=arguments.rounds {
            step(&format!("limits, {replicas} replicas, round {round} of {}", arguments.rounds));
            let mut add = |case: &str, value: f64| table.add(case, &format!("{replicas} replicas"), value);
            let team = format!("team-{replicas}-{round}");
            accuracy(&quotas, &team, replicas, Duration::from_secs(arguments.seconds), &mut add).await;
            add("CPU per request of proxy and agent ÷ with a local limit", cpu_ratio(&quotas, arguments.seconds).await);
        }
    }
    Report { tables: vec![table], svg: None }
}

async fn accuracy(quotas: &Quotas, team: &str, replicas: usize, time: Duration, add: &mut impl FnMut(&str, f64)) {
    let with_full_bucket = async |case: &str, fields: &str| {
        let team = format!("{team}-{case}");
        quotas.limit(&team, fields).await;
        team
    };
    let team = with_full_bucket("small", "requests: 10, per: 1m, scope: cluster").await;
    add("10 a minute, 200 at once: admitted", quotas.burst(&team, replicas).await as f64);
    let team = with_full_bucket("over", LARGE).await;
    let ratio = quotas.overload(&team, &[replicas], time).await;
    add("1,000/s, 2,000/s offered: admitted, % of an exact bucket", 100.0 * ratio);
    let team = with_full_bucket("one", LARGE).await;
    let records = quotas.offer(&team, 1, 800, sleep(time)).await;
    add("1,000/s, 800/s to one replica: rejected", (records.len() - admitted(&records)) as f64);
    let team = with_full_bucket("frozen", LARGE).await;
    let records = quotas.with_frozen_agent(&team, replicas, time).await;
    add("frozen agent: rejected", (records.len() - admitted(&records)) as f64);
    add("frozen agent: slowest request, ms", summarize(&records).longest_ms);
}

/// Alternates short runs, because the machine's speed drifts by more than the difference.
async fn cpu_ratio(quotas: &Quotas, seconds: u64) -> f64 {
    let process = |name: &str| (name.to_owned(), quotas.scenario.fleet.record(name).expect("it runs").pid);
    let processes = ["east/edge-0", "east/agent"].map(process);
    let url = format!("http://{}/", quotas.address(0));
    let mut cpu = [0.0; 2];
    for index in [0, 1, 1, 0].repeat(seconds as usize) {
        let options = ["-H", [":authority: local.test", ":authority: shared.test"][index]];
        let load = load::saturate_from_here(&url, Client::Http1, &options, load::Extent::Requests(10_000));
        let (run, used) = usage::during(&processes, load).await;
        assert_eq!(run.failed, 0.0, "requests below the limit were rejected");
        cpu[index] += cpu_seconds(&used);
    }
    cpu[1] / cpu[0]
}
