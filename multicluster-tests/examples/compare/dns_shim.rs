//! The DNS shim beside unbound and a bare loop, for a name that all know without asking anybody.

use std::time::Duration;

use multicluster_tests::{Scenario, eventually, step};

use super::arguments::Arguments;
use super::load::{exec, numbers};
use super::report::{Report, Table};
use super::setup::{ENVOY_CLIENT, KilledOnDrop, example, in_pod};
use super::usage;

const NAME: &str = "far.default.svc.clusterset.local";

pub(crate) async fn measure(scenario: &Scenario, arguments: &Arguments) -> Report {
    let (cluster, pod) = scenario.fleet.pod("east/enear").expect("a pod");
    let config = format!(
        "server:\n interface: {}\n access-control: 0.0.0.0/0 allow\n num-threads: 1\n username: ''\n chroot: ''\n pidfile: ''\n \
         use-syslog: no\n verbosity: 0\n local-data: '{NAME}. 5 A 192.0.2.1'\n",
        pod.ip
    );
    let config = scenario.write_test_file("unbound.conf", &config);
    let unbound =
        KilledOnDrop(in_pod(scenario, "east/enear").args(["unbound", "-d", "-c", &config]).spawn().expect("it starts"));
    let other = scenario.fleet.pod("east/eother").expect("a pod").1.ip;
    let raw = in_pod(scenario, "east/eother").arg(example("raw_hickory")).arg(format!("{other}:53")).spawn();
    let raw = KilledOnDrop(raw.expect("it starts"));
    let servers = [
        ("DNS shim", cluster.dns.to_string(), scenario.fleet.record("east/dns").expect("it runs").pid),
        ("unbound", pod.ip.to_string(), unbound.0.id().cast_signed()),
        ("raw hickory loop", other.to_string(), raw.0.id().cast_signed()),
    ];
    for (name, address, _) in &servers {
        eventually(&format!("{name} answers"), Duration::from_secs(20), async || {
            let answer =
                exec(scenario, ENVOY_CLIENT, &["dig", "+short", "+time=1", &format!("@{address}"), NAME]).await;
            answer.trim().parse::<std::net::Ipv4Addr>().map_err(|_| answer)
        })
        .await;
    }
    let (queries, seconds) =
        (scenario.write_test_file("queries", &format!("{NAME} A\n")), arguments.seconds.to_string());
    let mut table = Table::new("server, with 64 queries in flight");
    for round in 1..=arguments.rounds {
        step(&format!("dns, round {round} of {}", arguments.rounds));
        for (name, address, pid) in servers.iter().filter(|(name, ..)| arguments.wants(name)) {
            let command = ["dnsperf", "-s", address, "-d", &queries, "-l", &seconds, "-q", "64"];
            let server = [((*name).to_owned(), *pid)];
            let _profile =
                (arguments.profile && round == 1).then(|| usage::Profile::start(&server, &arguments.output(), name));
            let (output, used) = usage::during(&server, exec(scenario, ENVOY_CLIENT, &command)).await;
            let first = |text| numbers(&output, text).first().copied().unwrap_or_else(|| panic!("dnsperf: {output}"));
            table.add(name, "queries/s", first("Queries per second:"));
            table.add(name, "CPU per query, µs", used[0].cpu_seconds * 1e6 / first("NOERROR"));
            table.add(name, "failed queries", first("Queries sent:") - first("NOERROR"));
        }
    }
    Report { tables: vec![table], svg: None }
}
