//! The members of a clustered program, and the commands of `client.py`.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Duration;

use multicluster_tests::{ExternalServer, Scenario, eventually, search_path, texts};
use serde_json::{Value, json};

use super::{CLUSTERS, Program};

/// The tool that runs `client.py`.
pub(super) const CLIENTS: &str = "database-clients";
const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/clustered");
const CLIENT_POD: &str = "east/web-1";
/// Time limit for a command of `client.py`. It is longer than the script's own waits, so that the script reports what
/// it waited for.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(300);
const DNS_TIMEOUT: Duration = Duration::from_secs(60);

/// A member of the database, identified by its cluster and its hostname in the StatefulSet.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Member {
    cluster: &'static str,
    hostname: String,
}

impl Member {
    /// The fleet's pod in which the member first runs.
    fn pod(&self) -> String {
        format!("{}/{}", self.cluster, self.hostname)
    }

    fn dns_name(&self) -> String {
        format!("{}.{}.db.default.svc.clusterset.local", self.hostname, self.cluster)
    }
}

/// The running members of a clustered program. Dropping this value kills them.
pub(super) struct Database<'a> {
    scenario: &'a Scenario,
    program: &'a Program,
    /// All members, in the order of [`CLUSTERS`].
    members: Vec<Member>,
    servers: BTreeMap<Member, ExternalServer>,
}

impl<'a> Database<'a> {
    /// Starts the members under STRICT mTLS, and waits until they work together.
    pub(super) async fn form(scenario: &'a Scenario, program: &'a Program) -> Self {
        let in_cluster = |cluster| {
            (1..=program.members_per_cluster).map(move |number| Member { cluster, hostname: format!("db-{number}") })
        };
        let members = Vec::from_iter(CLUSTERS.into_iter().flat_map(in_cluster));
        let mut database = Self { scenario, program, members: members.clone(), servers: BTreeMap::new() };

        // The members are not started by the fleet's `command`, which would run before the policy applies. The fleet
        // runs echo servers instead, which must be stopped to free the ports.
        let echo_servers = Vec::from_iter(members.iter().map(|member| format!("{}/app", member.pod())));
        scenario.fleet.terminate(&echo_servers).await.unwrap();
        for cluster in CLUSTERS {
            scenario.apply_example(cluster, "mtls-strict.yaml").await;
        }

        for member in &members {
            database.until_resolved(member).await;
        }
        for member in &members {
            database.start(member, &member.pod());
        }

        database.run_client("form").await;
        database.until_healthy().await;
        database
    }

    /// Waits until every member has joined and is up to date.
    pub(super) async fn until_healthy(&self) {
        self.run_client("check").await;
    }

    /// Kills `db-1` of `west`, and starts it with its data in the pod `spare-1`, which has another IP address.
    pub(super) async fn replace_pod_in_west(&mut self) {
        let scenario = self.scenario;
        let member = Member { cluster: "west", hostname: "db-1".to_owned() };
        let addresses = self.until_resolved(&member).await;
        let mut slices = fleet::manifests::generate(scenario.fleet.cluster("west").unwrap());
        slices.retain(|object| object["endpoints"][0]["hostname"] == member.hostname);
        let as_text = |slices: &[Value]| Vec::from_iter(slices.iter().map(Value::to_string)).join("\n---\n");

        self.servers.remove(&member);
        scenario.fleet.terminate(&[format!("{}/sidecar", member.pod())]).await.unwrap();
        scenario.delete("west", &as_text(&slices)).await;

        let spare = scenario.fleet.pod("west/spare-1").unwrap().1;
        for slice in &mut slices {
            let is_ipv4 = slice["addressType"] == "IPv4";
            let endpoint = &mut slice["endpoints"][0];
            endpoint["addresses"] = if is_ipv4 { json!([spare.ip]) } else { json!([fleet::network::ipv6(spare.ip)]) };
            endpoint["targetRef"]["name"] = json!(spare.name);
        }
        scenario.apply("west", &as_text(&slices)).await;
        self.start(&member, "west/spare-1");

        assert_eq!(self.until_resolved(&member).await, addresses, "the new pod has another global address");
        self.until_healthy().await;
    }

    /// Waits until a member's name resolves in every cluster, and returns the address in each.
    async fn until_resolved(&self, member: &Member) -> Vec<Ipv4Addr> {
        let name = member.dns_name();
        eventually(&format!("{name} resolves"), DNS_TIMEOUT, async || {
            let mut addresses = Vec::new();
            for pod in [CLIENT_POD, "west/spare-1", "north/db-1"] {
                let (found, _) =
                    texts(&self.scenario.hubctl(&["fleet", "exec", pod, "--", "getent", "ahostsv4", &name]).await);
                let address = found.split(' ').next().and_then(|word| word.parse().ok());
                addresses.push(address.ok_or(format!("{pod} gets no address"))?);
            }

            let differ = self.program.needs_global_addresses && addresses.iter().any(|it| *it != addresses[0]);
            if differ { Err(format!("the addresses differ: {addresses:?}")) } else { Ok(addresses) }
        })
        .await
    }

    fn start(&mut self, member: &Member, pod: &str) {
        let data = self.scenario.test_file(&format!("data-{}", member.dns_name()));
        std::fs::create_dir_all(&data).unwrap();

        let mut command = self.scenario.fleet.enter(pod).unwrap();
        command.extend([
            "env".to_owned(),
            format!("HOST={}", self.scenario.fleet.pod(pod).unwrap().1.ip),
            format!("POD={}", member.hostname),
            format!("CLUSTER={}", member.cluster),
            "NAMESPACE=default".to_owned(),
            format!("{SCRIPTS}/{}.sh", self.program.name),
            data.display().to_string(),
        ]);
        command.extend(self.members.iter().map(Member::dns_name));

        let server = self.spawn(&pod.replace('/', "-"), &command);
        self.servers.insert(member.clone(), server);
    }

    fn spawn(&self, name: &str, command: &[String]) -> ExternalServer {
        ExternalServer::spawn(self.scenario, name, &Vec::from_iter(command.iter().map(String::as_str)))
    }

    /// Starts a command of `client.py` that does not end.
    pub(super) fn spawn_client(&self, command: &str) -> ExternalServer {
        self.spawn(command, &self.client(command))
    }

    /// Runs a command of `client.py`, which must succeed, and returns its output.
    pub(super) async fn run_client(&self, command: &str) -> String {
        let words = self.client(command);
        let mut client = tokio::process::Command::new(&words[0]);
        client.args(&words[1..]).env("PATH", search_path()).kill_on_drop(true);

        let output = tokio::time::timeout(CLIENT_TIMEOUT, client.output()).await;
        let output = output.unwrap_or_else(|_| panic!("client.py {command} did not end")).unwrap();
        let (stdout, stderr) = texts(&output);
        assert!(output.status.success(), "client.py {command}: {stdout}\n{stderr}");
        stdout
    }

    fn client(&self, command: &str) -> Vec<String> {
        let mut words = self.scenario.fleet.enter(CLIENT_POD).unwrap();
        words.extend([CLIENTS, &format!("{SCRIPTS}/client.py"), self.program.name, command].map(str::to_owned));
        words.extend(self.members.iter().map(Member::dns_name));
        words
    }
}

impl Drop for Database<'_> {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        for (member, server) in &self.servers {
            let log = server.log();
            let lines = Vec::from_iter(log.lines());
            eprintln!("--- {}\n{}", member.dns_name(), lines[lines.len().saturating_sub(20)..].join("\n"));
        }
    }
}
