//! One hop falls silent while others are healthy. All contenders meet each fault at the same time, with pods of their own.

mod envoys;

use std::time::Duration;

use futures_util::future::join_all;
use multicluster_tests::stalls::{Caller, FalseAlarm, Fault, Kind, LOCAL, REMOTE, Sample, fleet};
use multicluster_tests::{Scenario, step, with_netns_fleet};
use tokio::time::sleep;

use self::envoys::{Checks, Envoys};
use super::arguments::Arguments;
use super::report::{Report, Table};
use super::usage::{self, Proxy};

/// The shortest fault. It outlasts a connect timeout, so that calls meet what happens after one.
pub(crate) const SECONDS_MIN: u64 = 12;
/// Calls a second of each kind.
const RATE: u32 = 50;
/// The traffic before a fault, in which connections return to the hop of the last one.
const BEFORE: Duration = Duration::from_secs(8);
const IDLE_CASE: &str = "all proxies of the fleet";

struct Contender {
    name: &'static str,
    remote: Caller,
    local: Caller,
    /// By their process in the fleet, or by their pod.
    proxies: Vec<Proxy>,
}

pub(crate) fn measure(arguments: &Arguments) -> Report {
    let mut tables = Vec::new();
    with_netns_fleet(&fleet(true), async |scenario| {
        let envoys = [Envoys::start(scenario, Checks::None).await, Envoys::start(scenario, Checks::Every200Ms).await];
        let mut contenders = vec![isthmus(scenario).await];
        contenders.push(envoys[0].contender(scenario, "Envoy, Istio's defaults").await);
        contenders.push(envoys[1].contender(scenario, "Envoy, checks every 200 ms").await);

        tables.extend(faults(scenario, &contenders, arguments).await);
        tables.push(idle(&contenders, arguments).await);
        drop(envoys);
        tables.push(false_alarms(scenario, &contenders[0], arguments).await);
    });
    Report { tables, svg: None }
}

async fn isthmus(scenario: &Scenario) -> Contender {
    let is_proxy = |name: &String| name.ends_with("/sidecar") || name.contains("/gateway-") && !name.contains("pause");
    let names = scenario.fleet.plan().processes().into_iter().map(|it| it.name).filter(is_proxy);
    Contender {
        name: "Isthmus",
        remote: Caller::of_isthmus(scenario, REMOTE).await,
        local: Caller::of_isthmus(scenario, LOCAL).await,
        proxies: names.map(|name| (name.clone(), scenario.fleet.record(&name).expect("it runs").pid)).collect(),
    }
}

async fn faults(scenario: &Scenario, contenders: &[Contender], arguments: &Arguments) -> [Table; 2] {
    let mut all = Table::new("calls that fail or stall, if");
    let mut by_kind = Table::detail("the same, by kind of call");
    let watched = Duration::from_secs(arguments.seconds);

    for round in 1..=arguments.rounds {
        for (fault, case) in Fault::ALL.into_iter().filter(|(_, case)| arguments.wants(case)) {
            step(&format!("{case}, round {round} of {}", arguments.rounds));
            let twin = fault.frozen().map(|(_, twin)| twin);
            // Istio's sidecars dial the other cluster's gateways themselves.
            let contenders = if twin == Some(None) { &contenders[..1] } else { contenders };
            let proxies = contenders.iter().flat_map(|it| &it.proxies);
            let frozen = Vec::from_iter(proxies.filter(|(pod, _)| twin == Some(Some(pod))).map(|(_, pid)| *pid));

            let callers = contenders.iter().map(|it| if fault.service() == LOCAL { &it.local } else { &it.remote });
            join_all(callers.clone().map(Caller::until_calm)).await;
            let damage = async {
                // A random part of an interval of the checks.
                sleep(BEFORE - Duration::from_millis(rand::random_range(0..200))).await;
                fault.set(scenario, true, &frozen).await;
            };
            let (results, ()) = tokio::join!(join_all(callers.map(|it| it.offer(RATE, BEFORE + watched))), damage);
            fault.set(scenario, false, &frozen).await;

            for (contender, samples) in contenders.iter().zip(results) {
                let hurt = |kinds: &[Kind]| count(&samples, |it| it.is_hurt() && kinds.contains(&it.kind));
                all.add(case, contender.name, hurt(&Kind::ALL));
                Kind::ALL
                    .into_iter()
                    .for_each(|kind| by_kind.add(&format!("{case}: {kind:?}"), contender.name, hurt(&[kind])));
            }
        }
    }
    [all, by_kind]
}

/// The pools are still full from the calls before.
async fn idle(contenders: &[Contender], arguments: &Arguments) -> Table {
    let mut table = Table::new("ms of CPU a second, without calls");
    for _ in (0..arguments.rounds).filter(|_| arguments.wants(IDLE_CASE)) {
        step(IDLE_CASE);
        join_all(contenders.iter().flat_map(|it| [it.remote.until_calm(), it.local.until_calm()])).await;

        let time = Duration::from_secs(arguments.seconds);
        let used = join_all(contenders.iter().map(|it| usage::during(&it.proxies, sleep(time)))).await;
        for (contender, ((), used)) in contenders.iter().zip(used) {
            let cpu_seconds: f64 = used.iter().map(|it| it.cpu_seconds).sum();
            table.add(IDLE_CASE, contender.name, cpu_seconds * 1e3 / time.as_secs_f64());
        }
    }
    table
}

async fn false_alarms(scenario: &Scenario, ours: &Contender, arguments: &Arguments) -> Table {
    let mut table = Table::new("calls of Isthmus, with");
    let time = Duration::from_secs(arguments.seconds);

    for _ in 0..arguments.rounds {
        for (alarm, case) in FalseAlarm::ALL.into_iter().filter(|(_, case)| arguments.wants(case)) {
            step(case);
            ours.remote.until_calm().await;
            let calls = join_all([&ours.remote, &ours.local].map(|it| it.offer(RATE, time)));
            let samples = alarm.during(scenario, &ours.remote, calls).await.concat();

            table.add(case, "that fail", count(&samples, |it| it.error.is_some()));
            table.add(case, "that fail or stall", count(&samples, Sample::is_hurt));
        }
    }
    table
}

fn count(samples: &[Sample], is_counted: impl Fn(&Sample) -> bool) -> f64 {
    samples.iter().filter(|it| is_counted(it)).count() as f64
}
