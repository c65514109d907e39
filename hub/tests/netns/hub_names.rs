//! Nodes that know each other by name, as pods do: the names resolve only some time after the nodes started, and later
//! lead elsewhere. Each node runs in a mount namespace with a hosts file that the test writes.

use std::fmt::Write as _;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use api::hub as pb;
use hub_client::{HubClient, OperatorCredential};
use tempfile::TempDir;

const BINARY: &str = env!("CARGO_BIN_EXE_isthmus-hub");
const IDS: [u64; 3] = [1, 2, 3];
const TIMEOUT: Duration = Duration::from_secs(60);

/// Nodes and their names; all processes end with it.
struct Pods {
    directory: TempDir,
    running: Vec<(u64, Child)>,
}

/// An address of this test's own.
fn ip(number: u64) -> String {
    let [_, _, a, b] = std::process::id().to_be_bytes();
    format!("127.{}.{b}.{number}", 200 + a % 50)
}

/// What `--member` takes: the name for the nodes, the address for the test, which cannot resolve the name.
fn member(id: u64, ip: &str) -> String {
    format!("{id}=hub-{id}.hub:7443,hub-{id}.hub:7444,{ip}:7443,{ip}:7444")
}

impl Pods {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("nsswitch.conf"), "hosts: files\n").unwrap();
        let pods = Self { directory, running: Vec::new() };
        pods.resolve(&[]);
        let mut init = Command::new(BINARY);
        init.args(["init", "--mesh-id", "demo", "--dir"]).arg(pods.path(""));
        init.args(IDS.iter().flat_map(|id| ["--member".to_owned(), member(*id, &ip(*id))]));
        assert!(init.status().unwrap().success());
        pods
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Replaces what the names resolve to. The file stays the same, because it is mounted.
    fn resolve(&self, names: &[(u64, &str)]) {
        let mut hosts = "127.0.0.1 localhost\n".to_owned();
        names.iter().for_each(|(id, ip)| writeln!(hosts, "{ip} hub-{id}.hub").unwrap());
        std::fs::write(self.path("hosts"), hosts).unwrap();
    }

    fn start(&mut self, id: u64, ip: &str) {
        let mut config = format!(
            "node_id: {id}\nmesh_id: demo\ndata_dir: {}\nlisten: {{api: '{ip}:7443', join: '{ip}:7444', admin: '{ip}:15020'}}\nmembers:\n",
            self.path(&format!("hub-{id}")).display()
        );
        for other in IDS {
            let ip = if other == id { ip.to_owned() } else { self::ip(other) };
            let advertised = format!("advertised: {{api: '{ip}:7443', join: '{ip}:7444'}}");
            let name = format!("hub-{other}.hub");
            writeln!(config, "- {{id: {other}, api: '{name}:7443', join: '{name}:7444', {advertised}}}").unwrap();
        }
        let file = self.path(&format!("hub-{id}.yaml"));
        std::fs::write(&file, config).unwrap();
        let script = "mount --bind \"$0/hosts\" /etc/hosts && mount --bind \"$0/nsswitch.conf\" /etc/nsswitch.conf \
                      && exec \"$1\" --config \"$2\"";
        let mut command = Command::new("unshare");
        command.args(["--map-root-user", "--mount", "sh", "-c", script]);
        command.arg(self.path("")).arg(BINARY).arg(file).stderr(File::create(self.log(id)).unwrap());
        self.running.push((id, command.spawn().unwrap()));
    }

    fn log(&self, id: u64) -> PathBuf {
        self.path(&format!("hub-{id}.log"))
    }

    fn kill(&mut self, id: u64) {
        let at = self.running.iter().position(|(running, _)| *running == id).unwrap();
        let (_, mut process) = self.running.swap_remove(at);
        process.kill().unwrap();
        process.wait().unwrap();
    }

    fn client(&self) -> HubClient {
        OperatorCredential::load(&self.path("operator.json")).unwrap().client().unwrap()
    }
}

impl Drop for Pods {
    fn drop(&mut self) {
        for (_, process) in &mut self.running {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

/// The status of a node, once it fits.
async fn status(client: &HubClient, ip: &str, fits: impl Fn(&pb::StatusResponse) -> bool) -> pb::StatusResponse {
    let end = Instant::now() + TIMEOUT;
    loop {
        let status = client.status_of(&format!("{ip}:7443")).await;
        match status {
            Ok(status) if fits(&status) => return status,
            other => assert!(Instant::now() < end, "{ip}: {other:?}"),
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Waits for a line in the log of a process.
async fn logged(log: &Path, line: &str) {
    let end = Instant::now() + TIMEOUT;
    while !std::fs::read_to_string(log).unwrap().contains(line) {
        assert!(Instant::now() < end, "{line:?} is not in {}", std::fs::read_to_string(log).unwrap());
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_find_each_other_by_names_that_resolve_late_and_change() {
    let mut pods = Pods::new();
    let client = pods.client();
    IDS.iter().for_each(|id| pods.start(*id, &ip(*id)));
    for id in IDS {
        let status = status(&client, &ip(id), |_| true).await;
        assert_eq!(status.leader_id, 0, "no name resolves yet, not even a node's own");
    }
    pods.resolve(&[(1, &ip(1)), (2, &ip(2)), (3, &ip(3))]);
    let mut leader = 0;
    for id in IDS {
        leader = status(&client, &ip(id), |status| status.leader_id != 0).await.leader_id;
    }

    // A pod is replaced. Its address is given to another node's pod first, so that the leader connects to that one.
    let (replaced, other) = if leader == 1 { (2, 3) } else { (1, if leader == 2 { 3 } else { 2 }) };
    pods.kill(replaced);
    let names = |to: &str| IDS.map(|id| (id, if id == replaced { to.to_owned() } else { ip(id) }));
    let resolve = |names: [(u64, String); 3]| pods.resolve(&names.each_ref().map(|(id, ip)| (*id, ip.as_str())));
    resolve(names(&ip(other)));
    logged(&pods.log(leader), &format!("this is node {other}, not {replaced}")).await;
    let new_ip = ip(9);
    resolve(names(&new_ip));
    pods.start(replaced, &new_ip);
    let request = pb::CreateTokenRequest { cluster: "east".to_owned(), ..Default::default() };
    client.create_token(request).await.unwrap();
    let written = status(&client, &ip(leader), |_| true).await.applied_index;
    let found = status(&client, &new_ip, |status| status.applied_index >= written).await;
    assert_eq!(found.node_id, replaced);

    // Its file advertises the new address, and the hub passes it on.
    let is_known = |status: &pb::StatusResponse| {
        status.members.iter().any(|member| member.advertised_api_address == format!("{new_ip}:7443"))
    };
    status(&client, &ip(leader), is_known).await;
}
