//! Runs a sample of the simulated incidents on a fleet, and checks that `overflow.onLoad` adds at most three percentage
//! points to the share of failed requests.
//!
//! Two equal services, one with `onLoad`, meet each incident at the same time. Each incident has a dedicated port, so
//! the proxies begin it without state from earlier incidents.

use std::time::Duration;

use fleet::call::Call;
use multicluster_tests::application::{TEST_TIMEOUT, listen};
use multicluster_tests::incidents::Condition::{self, Answering, Hanging, Slow, Waiting, Well};
use multicluster_tests::incidents::{Percent, Pods, SECOND_PATH, offer, on_load};
use multicluster_tests::{NamespaceRuntime, Scenario, call_once, eventually, with_netns_fleet};

const FILE: &str = "
name: incidents
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web}
      - &plain {name: plain, replicas: 2, export: true, ports: PORTS}
      - &spilling {name: spilling, replicas: 2, export: true, ports: PORTS}
  - {name: west, workloads: [*plain, *spilling]}
wan: [{between: [east, west], delay: 90ms}]
";
const SERVICES: [&str; 2] = ["plain", "spilling"];
const FIRST_PORT: u16 = 9080;
/// Requests a second that the client sends: half of what the pods of one cluster can serve.
const RATE: u32 = 20;

/// An incident, described by how the pods of each cluster behave. In each pair, the first condition applies to three
/// quarters of the requests, and the second to the rest.
struct Incident {
    name: &'static str,
    before: Condition,
    east: [Condition; 2],
    west: [Condition; 2],
    /// The client's timeout for a request. The proxies do not know it.
    timeout: Duration,
}

const BROKEN: Condition = Answering(500);
/// A wait for a dependency that, together with the pod's own work, makes a request take most of a second.
const TIGHT: Condition = Waiting(Duration::from_millis(650));
const ORDINARY: Incident =
    Incident { name: "", before: Well, east: [Well, BROKEN], west: [Well; 2], timeout: Duration::from_secs(3) };
const HURRIED: Incident = Incident { timeout: Duration::from_secs(1), ..ORDINARY };

const INCIDENTS: [Incident; 7] = [
    Incident { name: "an unused standby hangs", west: [Hanging; 2], ..ORDINARY },
    Incident { name: "an unused standby answers 429", west: [Answering(429); 2], ..ORDINARY },
    Incident { name: "the standby hangs on the other path", west: [Hanging, Well], ..ORDINARY },
    Incident {
        name: "a path is broken everywhere",
        before: TIGHT,
        east: [TIGHT, BROKEN],
        west: [TIGHT, BROKEN],
        ..HURRIED
    },
    Incident { name: "a shared database is slow", east: [TIGHT; 2], west: [TIGHT; 2], ..HURRIED },
    Incident { name: "east is slow, and the standby fails", east: [Slow; 2], west: [BROKEN; 2], ..ORDINARY },
    Incident { name: "the standby is well", ..ORDINARY },
];

/// Replaces the applications of a service. Returns, for each incident, the applications in `east` and in `west`.
async fn serve(scenario: &Scenario, service: &str, runtimes: &mut Vec<NamespaceRuntime>) -> [[Pods; 2]; 7] {
    let all = INCIDENTS.map(|_| Pods::in_two_clusters());
    for (index, cluster) in ["east", "west"].into_iter().enumerate() {
        for name in [1, 2].map(|number| format!("{cluster}/{service}-{number}")) {
            scenario.ok(&["fleet", "kill", &format!("{name}/app")]).await;
            let pod = scenario.fleet.pod(&name).unwrap().1;
            let runtime = NamespaceRuntime::of(&scenario.fleet, &name);
            for (pods, port) in all.iter().zip(&pod.ports) {
                let pods = pods[index].clone();
                let address = (pod.ip, port.app).into();
                runtime.handle().spawn(async move { pods.serve(listen(address)) }).await.unwrap();
            }
            runtimes.push(runtime);
        }
    }
    all
}

async fn meet(scenario: &Scenario, url: String, incident: &Incident, [east, west]: &[Pods; 2]) -> Percent {
    let call = |path| Call { timeout: incident.timeout, ..scenario.call_from("east/web", &format!("{url}{path}")) };
    let calls = ["/", "/", "/", SECOND_PATH].map(call);

    east.set(incident.before);
    eventually("east answers", TEST_TIMEOUT, async || {
        let outcome = call_once(&calls[0]).await;
        (outcome.status == 200).then_some(()).ok_or(outcome.body)
    })
    .await;
    offer(&calls, RATE, 5).await;

    east.set_by_path(incident.east);
    west.set_by_path(incident.west);
    Percent::of(&offer(&calls, RATE, 25).await)
}

#[test]
fn on_load_adds_at_most_three_points_to_the_failures() {
    let ports =
        (FIRST_PORT..).take(INCIDENTS.len()).map(|it| format!("{{name: http-{it}, port: {it}, protocol: http}}"));
    let file = FILE.replace("PORTS", &format!("[{}]", Vec::from_iter(ports).join(", ")));
    with_netns_fleet(&file, async |scenario| {
        scenario.apply("east", &on_load("spilling", "")).await;

        let mut runtimes = Vec::new();
        let plain = serve(scenario, SERVICES[0], &mut runtimes).await;
        let spilling = serve(scenario, SERVICES[1], &mut runtimes).await;

        let mut harms = Vec::new();
        for (index, (incident, port)) in INCIDENTS.iter().zip(FIRST_PORT..).enumerate() {
            let [plain_url, spilling_url] =
                SERVICES.map(|it| format!("http://{it}.default.svc.clusterset.local:{port}"));
            let (without, with) = tokio::join!(
                meet(scenario, plain_url, incident, &plain[index]),
                meet(scenario, spilling_url, incident, &spilling[index]),
            );
            println!(
                "{}: {:.1} % fail without onLoad, and {:.1} % with it",
                incident.name, without.failed, with.failed
            );
            harms.push(with.failed - without.failed);
        }

        assert!(harms.iter().all(|harm| *harm <= 3.0), "{harms:.1?}");
        assert!(harms[INCIDENTS.len() - 1] < -10.0, "a standby that is well helps: {harms:.1?}");
    });
}
