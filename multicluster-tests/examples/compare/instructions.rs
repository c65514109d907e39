//! What one request costs a sidecar in instructions and allocations, by callgrind. The kernel's part is not in it.

use std::collections::BTreeMap;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

use multicluster_tests::{Scenario, binaries, step};
use tempfile::TempDir;

use super::arguments::Arguments;
use super::load::{self, Client};
use super::report::{Report, Table};
use super::setup::OUR_CLIENT;
use super::tracing;

const SIDECAR: &str = "isthmus-sidecar";

/// A directory of the same programs, whose sidecar runs under callgrind and writes its counts there.
pub(crate) fn under_callgrind(programs: &Path) -> TempDir {
    let wrapped = tempfile::tempdir().expect("a directory");
    for program in std::fs::read_dir(programs.canonicalize().expect("the programs")).expect("the programs").flatten() {
        let name = if program.file_name() == SIDECAR { "real-sidecar".into() } else { program.file_name() };
        // hubctl looks for the others beside its real path.
        if name == "hubctl" {
            std::fs::copy(program.path(), wrapped.path().join(name)).expect("copied");
        } else {
            symlink(program.path(), wrapped.path().join(name)).expect("linked");
        }
    }
    let script = r#"#!/bin/sh
here=$(dirname "$0")
[ "$1" = --config ] || exec "$here/real-sidecar" "$@"
exec valgrind --quiet --tool=callgrind --compress-strings=no --callgrind-out-file="$here/callgrind.%p" "$here/real-sidecar" "$@"
"#;
    let path = wrapped.path().join(SIDECAR);
    std::fs::write(&path, script).expect("written");
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).expect("executable");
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
    let mut table = Table::new("for one request, 64 in flight");
    let mut dumps = BTreeMap::<i32, u32>::new();
    for case in between_sidecars().chain(by_balancer()).filter(|case| arguments.wants(&case.name)) {
        let Case { name, client, url, server, traced_percent, objects } = case;
        step(&format!("instructions: {name}"));
        if let Some(objects) = objects {
            scenario.apply("east", &objects).await;
        }
        let ends = [("client's", "east/web-1/sidecar")].into_iter().chain(server.map(|server| ("server's", server)));
        let ends: Vec<_> = ends.map(|(end, name)| (end, scenario.fleet.record(name).expect("it runs").pid)).collect();
        let rounds = async {
            // Connections are opened, and valgrind translates the code.
            load::saturate(scenario, (OUR_CLIENT, &url), client, 3).await;
            for _ in 0..arguments.rounds {
                ends.iter().for_each(|(_, pid)| control(*pid, "zero"));
                let run = load::saturate(scenario, (OUR_CLIENT, &url), client, arguments.seconds).await;
                for &(end, pid) in &ends {
                    control(pid, "dump");
                    let number = *dumps.entry(pid).and_modify(|number| *number += 1).or_insert(1);
                    let dump =
                        std::fs::read_to_string(binaries().join(format!("callgrind.{pid}.{number}"))).expect("a dump");
                    let case = format!("{name}: {end} sidecar");
                    table.add(&case, "instructions", instructions(&dump).expect("a total") / run.requests);
                    table.add(
                        &case,
                        "allocations",
                        calls(&dump, &["malloc", "calloc", "posix_memalign"]) / run.requests,
                    );
                    table.add(&case, "reallocations", calls(&dump, &["realloc"]) / run.requests);
                    // The standard library and tokio reach futex(2) through syscall(2), and hardly anything else.
                    table.add(&case, "futex calls", calls(&dump, &["syscall"]) / run.requests);
                    if arguments.profile {
                        let file = format!(
                            "{}-{}.callgrind",
                            name.replace(['/', ',', ' ', '%'], "").to_lowercase(),
                            end.trim_end_matches("'s")
                        );
                        std::fs::write(arguments.output().join(file), dump).expect("written");
                    }
                }
            }
        };
        Box::pin(tracing::sampling(scenario, traced_percent, rounds)).await;
    }
    Report { tables: vec![table], svg: None }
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
}
