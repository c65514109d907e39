//! grpcio, libpq and MinIO lose a third of their servers, with the mesh and without one at the same time.
//!
//! Without a mesh, the three servers are unmeshed pods of one network, and the lost one drops all packets.

use std::fmt;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use multicluster_tests::{
    Scenario, binaries, eventually, python, require_postgresql, require_tool, search_path, step, with_netns_fleet,
};
use rustix::process::{Pid, Signal, kill_process_group};

use super::{BETWEEN_CLUSTERS, CLUSTERS, SERVICE, export_peers, pod_name};

const FILE: &str = "
name: lost
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web}
      - {name: db}
      - {name: bare-web, mesh: false}
      - {name: bare-db, mesh: false, replicas: 3}
  - {name: west, workloads: [{name: db}]}
  - {name: north, workloads: [{name: db}]}
";
const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts");
const CLIENTS: [&str; 3] = ["grpcio", "libpq", "minio"];
/// How long the clients are watched after the loss.
const WATCHED: Duration = Duration::from_secs(90);
/// Threshold in seconds above which an operation counts as delayed by the loss.
const SLOW: f64 = 3.0;

/// One of the two setups that are compared, with or without the mesh: a client and three servers, of which the second
/// is lost.
struct Contender {
    name: &'static str,
    client: &'static str,
    pods: [String; 3],
    /// The names by which the pods reach each other.
    hosts: [String; 3],
    grpc_target: String,
}

/// A program in a pod. Dropping it ends the program with its children.
struct Running {
    child: Child,
    log: PathBuf,
}

impl Running {
    fn start(scenario: &Scenario, pod: &str, name: &str, command: &[&str]) -> Self {
        let log = scenario.test_file(&format!("{}-{name}.log", pod.replace('/', "-")));
        let file = std::fs::File::create(&log).unwrap();

        let mut hubctl = Command::new(binaries().join("hubctl"));
        hubctl.arg("--fleet").arg(scenario.path()).args(["fleet", "exec", pod, "--"]).args(command);
        hubctl
            .env("PATH", search_path())
            .env("MINIO_CI_CD", "1")
            .env("MINIO_BROWSER", "off")
            .env("MINIO_UPDATE", "off");
        hubctl.process_group(0).stdin(Stdio::null()).stderr(file.try_clone().unwrap()).stdout(file);
        Self { child: hubctl.spawn().unwrap(), log }
    }

    /// Returns the finished operations that `steady_client.py` has logged.
    fn operations(&self) -> Vec<Operation> {
        let text = std::fs::read_to_string(&self.log).unwrap();
        let parse = |line: &str| {
            let [began, ended, outcome] = line.split(' ').collect::<Vec<_>>()[..] else { return None };
            Some(Operation { began: began.parse().ok()?, ended: ended.parse().ok()?, has_failed: outcome != "ok" })
        };
        text.lines().filter_map(parse).collect()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _gone = kill_process_group(Pid::from_child(&self.child), Signal::KILL);
        let _reaped = self.child.wait();
    }
}

/// One finished operation of a client. Times are in seconds since the Unix epoch.
struct Operation {
    began: f64,
    ended: f64,
    has_failed: bool,
}

/// How a client has fared since the loss.
struct Recovery {
    succeeded: usize,
    failed: usize,
    /// Seconds from the loss until the end of the last operation that failed or was slow. `None` if operations still
    /// fail or are slow.
    after: Option<f64>,
}

impl Recovery {
    fn of(client: &Running, lost_at: f64) -> Self {
        let operations = Vec::from_iter(client.operations().into_iter().filter(|it| it.ended > lost_at));
        let is_troubled = |it: &&Operation| it.has_failed || it.ended - it.began > SLOW;
        let last_trouble = operations.iter().rfind(is_troubled).map_or(lost_at, |it| it.ended);
        let has_recovered =
            operations.last().is_some_and(|it| it.ended > last_trouble + SLOW && it.ended > now() - 2.0 * SLOW);

        let failed = operations.iter().filter(|it| it.has_failed).count();
        Self { succeeded: operations.len() - failed, failed, after: has_recovered.then_some(last_trouble - lost_at) }
    }
}

impl fmt::Display for Recovery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let after =
            self.after.map_or("stays slow or failing".to_owned(), |seconds| format!("recovers in {seconds:.0} s"));
        write!(f, "{after}; {} failed, {} succeeded", self.failed, self.succeeded)
    }
}

fn now() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs_f64()
}

impl Contender {
    fn both(scenario: &Scenario) -> [Self; 2] {
        let bare = [1, 2, 3].map(|number| format!("east/bare-db-{number}"));
        let addresses = bare.clone().map(|pod| scenario.fleet.pod(&pod).unwrap().1.ip.to_string());
        [
            Self {
                name: "with the mesh",
                client: "east/web-1",
                pods: CLUSTERS.map(|cluster| format!("{cluster}/db-1")),
                hosts: CLUSTERS.map(pod_name),
                grpc_target: format!("dns:///{SERVICE}:9090"),
            },
            Self {
                name: "without a mesh",
                client: "east/bare-web-1",
                pods: bare,
                grpc_target: format!("ipv4:{}:9090", addresses.join(":9090,")),
                hosts: addresses,
            },
        ]
    }

    fn start_servers(&self, scenario: &Scenario, data: &tempfile::TempDir) -> Vec<Running> {
        let python = python().display().to_string();
        let minio = require_tool("minio").display().to_string();
        let root = data.path().display();
        // MinIO survives the loss of two drives in six.
        let drives =
            self.hosts.iter().flat_map(|host| [1, 2].map(|it| format!("http://{host}:9000{root}/{host}-{it}")));
        let drives = Vec::from_iter(drives);
        let certificates = format!("{root}/certificates");

        let mut running = Vec::new();
        for (pod, host) in self.pods.iter().zip(&self.hosts) {
            let database = format!("{root}/{host}-postgres");
            std::fs::create_dir(&database).unwrap();
            let mut storage = vec![minio.as_str(), "server", "--certs-dir", &certificates];
            storage.extend(drives.iter().map(String::as_str));

            running.extend([
                Running::start(scenario, pod, "grpc", &[&python, &format!("{SCRIPTS}/grpc_server.py"), "0.0.0.0:9090"]),
                Running::start(
                    scenario,
                    pod,
                    "postgres",
                    &["sh", &format!("{SCRIPTS}/postgres.sh"), &database, "*", "5432"],
                ),
                Running::start(scenario, pod, "minio", &storage),
            ]);
        }
        running
    }

    /// Starts the clients, and returns them in the order of [`CLIENTS`].
    fn start_clients(&self, scenario: &Scenario) -> [Running; 3] {
        let python = python().display().to_string();
        let script = format!("{SCRIPTS}/steady_client.py");
        let [staying, lost, other] = &self.hosts;
        let start = |kind, target: &str| Running::start(scenario, self.client, kind, &[&python, &script, kind, target]);
        [start("grpcio", &self.grpc_target), start("libpq", &format!("{lost},{other}")), start("minio", staying)]
    }
}

#[test]
fn real_clients_recover_at_least_as_fast_as_without_a_mesh() {
    require_postgresql();
    require_tool("curl");
    with_netns_fleet(FILE, async |scenario| {
        // Let other users enter the directory, because PostgreSQL does not run as root.
        let permissions = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        let data = tempfile::Builder::new().permissions(permissions).tempdir().unwrap();

        export_peers(scenario, &[("grpc", 9090), ("postgres", 5432), ("http-minio", 9000)]).await;
        eventually("all pods have names", Duration::from_secs(60), async || {
            for (pod, host) in
                CLUSTERS.iter().flat_map(|it| CLUSTERS.map(|other| (format!("{it}/db-1"), pod_name(other))))
            {
                let found = scenario.hubctl(&["fleet", "exec", &pod, "--", "getent", "hosts", &host]).await;
                found.status.success().then_some(()).ok_or(format!("{pod} does not know {host}"))?;
            }
            Ok(())
        })
        .await;

        let contenders = Contender::both(scenario);
        let _servers = contenders.each_ref().map(|it| it.start_servers(scenario, &data));
        let clients = contenders.each_ref().map(|it| it.start_clients(scenario));
        for client in clients.iter().flatten() {
            eventually(&format!("{} succeeds steadily", client.log.display()), Duration::from_secs(180), async || {
                let in_a_row = client.operations().iter().rev().take_while(|it| !it.has_failed).count();
                (in_a_row >= 30).then_some(()).ok_or_else(|| std::fs::read_to_string(&client.log).unwrap())
            })
            .await;
        }

        step("a third of the servers is lost");
        let lost_at = now();
        tokio::join!(
            scenario.partition("west/fabric", &BETWEEN_CLUSTERS),
            scenario.partition("east/bare-db-2", &["iifname \"eth0\"", "oifname \"eth0\""]),
        );
        tokio::time::sleep(WATCHED).await;

        let [meshed, bare] = clients.each_ref().map(|all| all.each_ref().map(|it| Recovery::of(it, lost_at)));
        for (contender, recoveries) in contenders.iter().zip([&meshed, &bare]) {
            CLIENTS.iter().zip(recoveries).for_each(|(client, it)| println!("{client} {}: {it}", contender.name));
        }

        for (client, (meshed, bare)) in CLIENTS.iter().zip(meshed.iter().zip(&bare)) {
            let is_as_fast = meshed.after.is_some_and(|seconds| bare.after.is_none_or(|bare| seconds <= bare + 1.0));
            assert!(is_as_fast && meshed.failed <= bare.failed, "{client}");
        }
    });
}
