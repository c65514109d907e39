//! What one event costs in a mesh with many exports, beside one with few, and how often idle processes wake.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use fleet::dns::{RecordType, query};
use fleet::plan::ProcessKind;
use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{Scenario, eventually, step};
use tokio::time::sleep;

use super::arguments::Arguments;
use super::report::{Report, Table};
use super::setup::start_loopback;
use super::usage::{self, Profile, Proxy};

const FLEET: &str = "{name: cost, hub: {nodes: 1}, clusters: [{name: east, workloads: [{name: web}]}, {name: west}]}";
const FEW: usize = 20;
const MANY: usize = 2000;
const SERVICES_PER_FILE: usize = 100;

const POD: &str = "one pod more or less";
const EXPORT: &str = "a new export";
const CHECK: &str = "hubctl check";
const IDLE: &str = "idle";

/// Longer than an exporter waits between two versions of an export.
const CHANGE_INTERVAL: Duration = Duration::from_secs(2);
/// The changes of one round. They take longer than an importer waits to store new counts.
const POD_CHANGES: usize = 10;
const IDLE_TIME: Duration = Duration::from_secs(20);
const LOOKUP_INTERVAL: Duration = Duration::from_millis(2);

/// A fleet in which `west` exports services, and `east` imports them.
struct Mesh {
    scenario: Scenario,
    name: String,
    /// The number of the next new service.
    next: usize,
}

/// It must run in a network namespace of its own.
pub(crate) async fn measure(arguments: &Arguments) -> Report {
    start_loopback(&[]);
    let mut meshes = [Mesh::up(FEW).await, Mesh::up(MANY).await];
    let mut events = Table::new("exports");
    let mut idle = Table::new("wake-ups a second, idle");

    for round in 1..=arguments.rounds {
        step(&format!("round {round} of {}", arguments.rounds));
        if arguments.wants(IDLE) {
            meshes[0].idle(&mut idle).await;
        }
        if arguments.wants(POD) {
            let agents = meshes[1].agents();
            let _profile = (arguments.profile && round == 1).then(|| Profile::start(&agents, &arguments.output(), POD));
            let [few, many] = &meshes;
            let costs = tokio::join!(few.pod_changes(Duration::ZERO), many.pod_changes(CHANGE_INTERVAL / 2));
            add_row(&mut events, &meshes, "a pod, exporting agent's CPU ms", [costs.0[0], costs.1[0]]);
            add_row(&mut events, &meshes, "a pod, importing agent's CPU ms", [costs.0[1], costs.1[1]]);
        }
        if arguments.wants(EXPORT) {
            let times = [meshes[0].new_export().await, meshes[1].new_export().await];
            add_row(&mut events, &meshes, "new export to first answer, ms", times);
        }
    }

    // Last, because it makes the sidecar subscribe to every service.
    for _ in (0..arguments.rounds).filter(|_| arguments.wants(CHECK)) {
        for mesh in &meshes {
            events.add(&mesh.name, "hubctl check, CPU s", mesh.check().await);
        }
    }
    Report { tables: vec![events, idle], svg: None }
}

/// Adds the values of both meshes, and their ratio.
fn add_row(table: &mut Table, meshes: &[Mesh; 2], column: &str, values: [f64; 2]) {
    for (mesh, value) in meshes.iter().zip(values) {
        table.add(&mesh.name, column, value);
    }
    table.add(&format!("{} ÷ {}", meshes[1].name, meshes[0].name), column, values[1] / values[0]);
}

impl Mesh {
    async fn up(exports: usize) -> Self {
        step(&format!("a mesh with {exports} exports"));
        let mesh = Self { scenario: Scenario::up(FLEET).await, name: exports.to_string(), next: exports };
        mesh.scenario.ok(&["quota", "set", "west", "--exports", "5000"]).await;

        mesh.write("changing", &service(0, 2));
        let numbers = Vec::from_iter(1..exports);
        for (index, numbers) in numbers.chunks(SERVICES_PER_FILE).enumerate() {
            mesh.write(&format!("many-{index}"), &String::from_iter(numbers.iter().map(|it| service(*it, 3))));
        }

        for number in 0..exports {
            eventually("every export resolves", TEST_TIMEOUT, async || {
                mesh.resolves(number).await.then_some(()).ok_or_else(|| format!("s{number} does not"))
            })
            .await;
        }
        sleep(IDLE_TIME / 2).await;
        mesh
    }

    /// Replaces a file of `west`.
    fn write(&self, name: &str, text: &str) {
        let directory = self.scenario.fleet.layout.manifests("west");
        std::fs::write(directory.join(".next"), text).expect("written");
        std::fs::rename(directory.join(".next"), directory.join(format!("{name}.yaml"))).expect("renamed");
    }

    async fn resolves(&self, service: usize) -> bool {
        let shim = self.scenario.fleet.cluster("east").expect("planned").resolver();
        let name = format!("s{service}.default.svc.clusterset.local");
        query(shim, &name, RecordType::A, TEST_TIMEOUT).await.is_ok_and(|answer| !answer.addresses.is_empty())
    }

    fn process(&self, name: &str) -> Proxy {
        (name.to_owned(), self.scenario.fleet.record(name).expect("it runs").pid)
    }

    /// The exporting agent, and the importing one.
    fn agents(&self) -> [Proxy; 2] {
        ["west/agent", "east/agent"].map(|name| self.process(name))
    }

    /// Returns the CPU milliseconds of both agents for one change, with what they use until the next.
    async fn pod_changes(&self, offset: Duration) -> Vec<f64> {
        sleep(offset).await;
        let changes = async {
            for change in 0..POD_CHANGES {
                self.write("changing", &service(0, 3 - change % 2));
                sleep(CHANGE_INTERVAL).await;
            }
        };

        let ((), used) = usage::during(&self.agents(), changes).await;
        used.iter().map(|it| it.cpu_seconds * 1e3 / POD_CHANGES as f64).collect()
    }

    /// Returns the milliseconds from writing a Service and its export in `west` to its first answer in `east`.
    async fn new_export(&mut self) -> f64 {
        let number = self.next;
        self.next += 1;

        let began = Instant::now();
        self.write(&format!("new-{number}"), &service(number, 3));
        while !self.resolves(number).await {
            assert!(began.elapsed() < TEST_TIMEOUT, "s{number} does not resolve");
            sleep(LOOKUP_INTERVAL).await;
        }

        let took = began.elapsed();
        sleep(CHANGE_INTERVAL).await;
        took.as_secs_f64() * 1e3
    }

    /// Returns the CPU seconds of the command. Its requests fail, because no pod runs.
    async fn check(&self) -> f64 {
        let before = cpu_seconds_of_children();
        let output = self.scenario.hubctl(&["check"]).await;
        assert!(String::from_utf8_lossy(&output.stdout).contains("services in west"), "{output:?}");
        cpu_seconds_of_children() - before
    }

    async fn idle(&self, table: &mut Table) {
        let kinds =
            [ProcessKind::Agent, ProcessKind::Sidecar, ProcessKind::Gateway, ProcessKind::Dns, ProcessKind::Hub];
        let planned = self.scenario.fleet.plan().processes().into_iter().filter(|it| kinds.contains(&it.kind));
        let processes =
            Vec::from_iter(planned.filter(|it| !it.name.starts_with("west/")).map(|it| self.process(&it.name)));

        let ((), used) = usage::during(&processes, sleep(IDLE_TIME)).await;
        for ((name, _), used) in processes.iter().zip(used) {
            table.add(name, "all threads", used.switches / IDLE_TIME.as_secs_f64());
        }
    }
}

/// An exported Service with its pods.
fn service(number: usize, pods: usize) -> String {
    let mut endpoints = String::new();
    for pod in 3 * number..3 * number + pods {
        write!(endpoints, "{{addresses: [127.200.{}.{}]}},", pod / 250, pod % 250 + 1).expect("a string grows");
    }

    format!(
        "---
{{apiVersion: v1, kind: Service, metadata: {{name: s{number}}}, spec: {{ports: [{{name: http, port: 80}}]}}}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {{name: s{number}, labels: {{kubernetes.io/service-name: s{number}}}, annotations: {{isthmus.dev/meshed: 'true'}}}}
addressType: IPv4
ports: [{{name: http, port: 80}}]
endpoints: [{endpoints}]
---
{{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceExport, metadata: {{name: s{number}}}}}
"
    )
}

/// Of the children that have ended and were waited for.
fn cpu_seconds_of_children() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("the process exists");
    // `cutime` and `cstime`, the fields 16 and 17, in hundredths of a second. The name before them may have spaces.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(13).take(2);
    fields.filter_map(|ticks| ticks.parse::<f64>().ok()).sum::<f64>() / 100.0
}
