//! What one request costs a proxy in instructions and allocations, by callgrind. The kernel's part is not in it.

use std::collections::BTreeMap;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

use multicluster_tests::{Scenario, binaries, step};
use tempfile::TempDir;

use super::arguments::{Arguments, Part};
use super::ingress;
use super::load::{self, Client, Extent, Saturation};
use super::programs::PROXIES;
use super::report::{Report, Table};
use super::setup::OUR_CLIENT;
use super::tracing;

const TITLE: &str = "for one request, 64 in flight";
const INSTRUCTIONS: &str = "instructions";
/// The requests of a short run, and those that a long one adds for each of `--seconds`.
const REQUESTS: u64 = 1024;
/// How much a count may exceed the published one.
const GROWTH_MAX: f64 = 1.03;
/// Each second's `date` header makes HPACK's search longer, until the table of a connection is full after this many seconds.
/// That adds more than `onLoad` or a scope does, so their cases need connections of that age.
const HPACK_FULL_AFTER: u64 = 70;
/// Runs sidecars and the gateway `quiet` under callgrind.
const WRAPPER: &str = r#"#!/bin/sh
case "$0 $*" in
*"sidecar --config "* | *quiet*)
  exec valgrind --quiet --tool=callgrind --compress-strings=no --callgrind-out-file="${0%/*}/callgrind.%p" "$0.real" "$@"
esac
exec "$0.real" "$@"
"#;

/// A directory of the same programs, whose proxies run under callgrind and write their counts there.
pub(crate) fn under_callgrind(programs: &Path) -> TempDir {
    let wrapped = tempfile::tempdir().expect("a directory");
    for program in std::fs::read_dir(programs.canonicalize().expect("the programs")).expect("the programs").flatten() {
        let name = program.file_name();
        // hubctl looks for the others beside its real path.
        if name == "hubctl" {
            std::fs::copy(program.path(), wrapped.path().join(name)).expect("copied");
        } else {
            symlink(program.path(), wrapped.path().join(name)).expect("linked");
        }
    }
    for path in PROXIES.map(|name| wrapped.path().join(name)) {
        std::fs::rename(&path, path.with_extension("real")).expect("renamed");
        std::fs::write(&path, WRAPPER).expect("written");
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).expect("executable");
    }
    wrapped
}

/// One kind of traffic.
struct Case {
    name: String,
    client: Client,
    url: String,
    /// The server's sidecar, if it has one.
    server: Option<&'static str>,
    traced_percent: Option<u8>,
    /// What it needs besides the fleet.
    objects: Option<String>,
}

fn between_sidecars() -> impl Iterator<Item = Case> {
    let near = ("near", "east/near-1/sidecar");
    let far = ("far.default.svc.clusterset.local", "west/far-1/sidecar");
    let traffic = [
        ("HTTP/1.1", Client::Http1, near, 9080, None),
        ("gRPC", Client::Grpc, near, 9082, None),
        ("TCP", Client::Http1, near, 9000, None),
        ("HTTP/1.1, 1 % traced", Client::Http1, near, 9080, Some(1)),
        ("HTTP/1.1, 100 % traced", Client::Http1, near, 9080, Some(100)),
        ("HTTP/1.1 across clusters", Client::Http1, far, 9080, None),
    ];
    traffic.into_iter().map(|(name, client, (host, server), port, traced_percent)| {
        let url = format!("http://{host}:{port}/");
        Case { name: name.to_owned(), client, url, server: Some(server), traced_percent, objects: None }
    })
}

/// A calm service that another cluster has too.
fn by_overflow() -> impl Iterator<Item = Case> {
    [("without", false), ("with", true)].into_iter().map(|(word, is_set)| Case {
        name: format!("local first {word} onLoad"),
        client: Client::Http1,
        url: "http://both.default.svc.clusterset.local:9080/".to_owned(),
        server: Some("east/both-1/sidecar"),
        traced_percent: None,
        objects: Some(multicluster_tests::incidents::on_load("both", "").replace("true", &is_set.to_string())),
    })
}

/// Each balancer with one pod and with many. The pods have no sidecars.
fn by_balancer() -> impl Iterator<Item = Case> {
    let balancers = [
        ("least-request", "simple: LEAST_REQUEST"),
        ("round-robin", "simple: ROUND_ROBIN"),
        ("hash", "consistentHash: {useSourceIp: true}"),
    ];
    let case = |(balancer, setting): (&str, &str), pods: u8| {
        let service = format!("{balancer}-{pods}");
        let endpoints: Vec<_> = (1..=pods).map(|pod| format!("{{addresses: [127.0.20.{pod}]}}")).collect();
        let endpoints = endpoints.join(", ");
        let objects = format!(
            "
{{apiVersion: v1, kind: Service, metadata: {{name: {service}}}, spec: {{ports: [{{name: http, port: 9080}}]}}}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {{name: {service}, labels: {{kubernetes.io/service-name: {service}}}}}
addressType: IPv4
ports: [{{name: http, port: 9080}}]
endpoints: [{endpoints}]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {{name: {service}}}
spec: {{host: {service}, trafficPolicy: {{loadBalancer: {{{setting}}}}}}}
"
        );
        let name = format!("balancing by {balancer} over {pods}");
        let url = format!("http://{service}:9080/");
        Case { name, client: Client::Http1, url, server: None, traced_percent: None, objects: Some(objects) }
    };
    balancers.into_iter().flat_map(move |balancer| [case(balancer, 1), case(balancer, 200)])
}

pub(crate) async fn measure(scenario: &Scenario, arguments: &Arguments) -> Report {
    let mut counter = Counter { scenario, arguments, table: Table::new(TITLE), dumps: BTreeMap::new() };
    ingress::configure_gateways(scenario, (scenario.fleet.pod("east/origin").expect("a pod").1.ip, 9080).into()).await;
    let gateway = (scenario.fleet.cluster("east").expect("east").edges[0].ip, 8443).into();
    for traffic in [ingress::HTTP1, ingress::HTTP2, ingress::BROWSER] {
        let send = async |extent: Extent| traffic.send(gateway, extent).await;
        counter.count(traffic.name, &[("ingress gateway", "east/quiet")], send).await;
    }
    for Case { name, client, url, server, traced_percent, objects } in
        between_sidecars().chain(by_overflow()).chain(by_balancer())
    {
        let mut proxies = vec![("client's sidecar", "east/web-1/sidecar")];
        proxies.extend(server.map(|server| ("server's sidecar", server)));
        if !counter.wants(&name, &proxies) {
            continue;
        }
        if let Some(objects) = objects {
            scenario.apply("east", &objects).await;
        }
        let send = async |extent: Extent| load::saturate(scenario, (OUR_CLIENT, &url), client, extent).await;
        if name.ends_with("without onLoad") {
            send(Extent::Seconds(HPACK_FULL_AFTER)).await;
        }
        Box::pin(tracing::sampling(scenario, traced_percent, counter.count(&name, &proxies, send))).await;
    }
    Box::pin(count_scopes(&mut counter)).await;
    if arguments.check {
        assert!(counter.table.cases().next().is_some(), "--only has selected no case");
        let grown = grown(&Table::published(Part::Instructions, TITLE), &counter.table);
        assert!(grown.is_empty(), "requests take more instructions: {grown:#?}\nhint: find the cause with --profile");
    }
    Report { tables: vec![counter.table], svg: None }
}

/// The server's sidecar is the only proxy that checks a scope for each request.
async fn count_scopes(counter: &mut Counter<'_>) {
    let (scenario, url) = (counter.scenario, "http://far.default.svc.clusterset.local:9080/");
    let proxies = [("server's sidecar", "west/far-1/sidecar")];
    let [without, with] = ["without", "with"].map(|word| format!("from a member {word} a scope"));
    if !counter.wants(&without, &proxies) && !counter.wants(&with, &proxies) {
        return;
    }
    let send = async |extent: Extent| load::saturate(scenario, (OUR_CLIENT, url), Client::Http1, extent).await;
    send(Extent::Seconds(HPACK_FULL_AFTER)).await;
    counter.count(&without, &proxies, send).await;
    scenario.ok(&["cluster", "scope", "east", "--may-import=default/far,shop", "--may-call-as=default"]).await;
    scenario.wait_until_acknowledged("west").await;
    counter.count(&with, &proxies, send).await;
}

/// The cases whose best round exceeds the published count, or that have none.
fn grown(published: &Table, measured: &Table) -> Vec<String> {
    let growth = |case| {
        let now = measured.spread(case, INSTRUCTIONS)?.lowest;
        let before = published.spread(case, INSTRUCTIONS).map_or(0.0, |it| it.median);
        (now > before * GROWTH_MAX).then(|| format!("{case}: {now:.0} instead of {before:.0}"))
    };
    measured.cases().filter_map(growth).collect()
}

/// Collects the counts of all cases.
struct Counter<'a> {
    scenario: &'a Scenario,
    arguments: &'a Arguments,
    table: Table,
    /// How many files each process has written.
    dumps: BTreeMap<i32, u32>,
}

impl Counter<'_> {
    fn wants(&self, name: &str, proxies: &[(&str, &str)]) -> bool {
        proxies.iter().any(|(role, _)| self.arguments.wants(&format!("{name}: {role}")))
    }

    /// Each proxy is its role and its process. `send` runs the load.
    async fn count(&mut self, name: &str, proxies: &[(&str, &str)], send: impl AsyncFn(Extent) -> Saturation) {
        if !self.wants(name, proxies) {
            return;
        }
        step(&format!("instructions: {name}"));
        let pid = |process| self.scenario.fleet.record(process).expect("it runs").pid;
        let proxies: Vec<_> = proxies.iter().map(|(role, process)| (format!("{name}: {role}"), pid(process))).collect();
        // Connections are opened, and valgrind translates the code.
        send(Extent::Requests(REQUESTS)).await;
        for _ in 0..self.arguments.rounds {
            // Both runs open the same connections, so their difference has only requests.
            let mut runs = Vec::new();
            for count in [REQUESTS, REQUESTS * (1 + self.arguments.seconds)] {
                proxies.iter().for_each(|(_, pid)| control(*pid, "zero"));
                let requests = send(Extent::Requests(count)).await.requests;
                runs.push((requests, proxies.iter().map(|(case, pid)| self.dump(case, *pid)).collect::<Vec<_>>()));
            }
            let (few, of_few) = &runs[0];
            let (many, of_many) = &runs[1];
            for (((case, _), of_few), of_many) in proxies.iter().zip(of_few).zip(of_many) {
                for ((column, less), (_, more)) in of_few.iter().zip(of_many) {
                    self.table.add(case, column, (more - less) / (many - few));
                }
            }
        }
    }

    fn dump(&mut self, case: &str, pid: i32) -> [(&'static str, f64); 4] {
        control(pid, "dump");
        let number = self.dumps.entry(pid).and_modify(|number| *number += 1).or_insert(1);
        let dump = std::fs::read_to_string(binaries().join(format!("callgrind.{pid}.{number}"))).expect("a dump");
        let counts = [
            (INSTRUCTIONS, instructions(&dump).expect("a total")),
            ("allocations", calls(&dump, &["malloc", "calloc", "posix_memalign"])),
            ("reallocations", calls(&dump, &["realloc"])),
            // The standard library and tokio reach futex(2) through syscall(2), and hardly anything else.
            ("futex calls", calls(&dump, &["syscall"])),
        ];
        if self.arguments.profile {
            let file = format!("{}.callgrind", super::usage::file_stem(case));
            std::fs::write(self.arguments.output().join(file), dump).expect("written");
        }
        counts
    }
}

fn control(pid: i32, command: &str) {
    let output = Command::new("vgdb").args([&format!("--pid={pid}"), command]).output().expect("vgdb runs");
    assert!(output.status.success(), "vgdb {command}: {}", String::from_utf8_lossy(&output.stderr));
}

fn instructions(dump: &str) -> Option<f64> {
    dump.lines().rev().find_map(|line| line.strip_prefix("totals:")?.trim().parse().ok())
}

/// How often these functions were called (Valgrind's manual, "Callgrind Format Specification").
fn calls(dump: &str, functions: &[&str]) -> f64 {
    let count = |(called, next): (&str, &str)| {
        functions.contains(&called.strip_prefix("cfn=")?).then_some(())?;
        next.strip_prefix("calls=")?.split(' ').next()?.parse::<f64>().ok()
    };
    dump.lines().zip(dump.lines().skip(1)).filter_map(count).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_are_added_over_all_callers() {
        let dump = "fn=a\ncfn=malloc\ncalls=3 10\n1 90\ncfn=free\ncalls=5 20\n1 9\nfn=b\ncfn=malloc\ncalls=4 10\n1 70\n\ntotals: 169\n";
        assert_eq!((calls(dump, &["malloc"]), instructions(dump)), (7.0, Some(169.0)));
    }

    #[test]
    fn growth_beyond_three_percent_and_unpublished_cases_fail_the_check() {
        let mut published = Table::default();
        let mut measured = Table::default();
        ["a", "b"].iter().for_each(|case| published.add(case, INSTRUCTIONS, 100.0));
        for (case, count) in [("a", 102.0), ("a", 110.0), ("b", 104.0), ("c", 1.0)] {
            measured.add(case, INSTRUCTIONS, count);
        }
        assert_eq!(grown(&published, &measured), ["b: 104 instead of 100", "c: 1 instead of 0"]);
    }
}
