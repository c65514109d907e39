//! Every example of every command, on a machine that knows two meshes. Their hubs and clusters only count connections.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use clap::CommandFactory as _;
use futures_util::{StreamExt as _, stream};
use serde_json::json;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::process::Command;

/// The commands that create or change something on this machine alone, and that the test therefore does not run.
const OF_THIS_MACHINE: [&str; 5] = ["demo", "machine", "register", "fleet up", "hub init"];
/// The command lines that have a result without any mesh, or that look for a fleet.
const WITHOUT_MESH: [&str; 7] =
    ["sample", "completions", "inject", "version", "analyze manifests/", "hub verify hub.backup", "fleet"];
/// The options with which a command line names its target.
const TARGETS: [&str; 3] = ["--context", "--ca-hash", "--dir hub"];

/// The listeners of a mesh's hub and of its clusters. They never answer.
struct Mesh {
    hub: TcpListener,
    clusters: TcpListener,
}

impl Mesh {
    /// Leaves the files of an installation, and of joins through these contexts.
    async fn install(home: &Path, name: &str, contexts: &[&str]) -> (Self, Vec<serde_json::Value>) {
        let bind = async || TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mesh = Self { hub: bind().await, clusters: bind().await };

        let directory = home.join("isthmus").join(name);
        let member = format!("1={},127.0.0.1:1", mesh.hub.local_addr().unwrap());
        let init = format!("hub init --mesh-id {name} --dir {} --member {member}", directory.display());
        assert!(hubctl(home, &init).status().await.unwrap().success());

        let roots = hub_client::OperatorCredential::load(&directory.join("operator.json")).unwrap().hub_roots_pem;
        let root = identity::root_hash(&identity::files::certs_from_pem(&roots).unwrap()[0]);
        let record = |it: &&str| json!({"cluster": it.trim_start_matches("kind-"), "context": it, "hubRoots": [root]});
        (mesh, contexts.iter().map(record).collect())
    }

    async fn until_contacted(&self) {
        tokio::select! {
            _ = self.hub.accept() => {}
            _ = self.clusters.accept() => {}
        }
    }

    /// Call this after the command has ended.
    fn was_contacted(self) -> bool {
        [self.hub, self.clusters].into_iter().any(|listener| listener.into_std().unwrap().accept().is_ok())
    }
}

struct Machine {
    home: TempDir,
    /// The mesh with the contexts of the examples.
    live: Mesh,
    /// A mesh whose clusters have the same names, and which has the current context.
    drill: Mesh,
}

impl Machine {
    async fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        let (live, of_live) = Mesh::install(home.path(), "live", &["kind-east", "kind-west"]).await;
        let (drill, mut of_drill) = Mesh::install(home.path(), "drill", &["drill-1", "drill-2"]).await;
        of_drill.iter_mut().zip(["east", "west"]).for_each(|(member, name)| member["cluster"] = name.into());
        let members = json!([of_live, of_drill].concat());
        std::fs::write(home.path().join("isthmus/members.json"), members.to_string()).unwrap();

        let cluster = |name, mesh: &Mesh| json!({"name": name, "cluster": {"server": format!("http://{}", mesh.clusters.local_addr().unwrap())}});
        let context = |name, cluster| json!({"name": name, "context": {"cluster": cluster, "user": "a"}});
        let kubeconfig = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "drill-1", "users": [{"name": "a", "user": {}}],
            "clusters": [cluster("live", &live), cluster("drill", &drill)],
            "contexts": [
                context("kind-east", "live"), context("kind-west", "live"),
                context("drill-1", "drill"), context("drill-2", "drill"),
            ],
        });
        std::fs::write(home.path().join("kubeconfig"), kubeconfig.to_string()).unwrap();
        Self { home, live, drill }
    }
}

fn hubctl(home: &Path, line: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_hubctl"));
    command.args(line.split_whitespace().map(|word| word.trim_matches('\''))).current_dir(home).env_clear();
    command.env("HOME", home).env("XDG_CONFIG_HOME", home).env("KUBECONFIG", home.join("kubeconfig"));
    command.env("ISTHMUS_FLEETS", home.join("fleets"));
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
    command
}

/// The examples in the help. Fails if a command has none.
fn examples(command: &clap::Command, path: &str, lines: &mut Vec<String>) {
    if OF_THIS_MACHINE.contains(&path) || command.is_hide_set() {
        return;
    }

    let arguments = path.split_whitespace().chain(["--help"]);
    let help = std::process::Command::new(env!("CARGO_BIN_EXE_hubctl")).args(arguments).output().unwrap().stdout;
    let help = String::from_utf8(help).unwrap().replace("hub.example.org", "127.0.0.1");
    let listed = help.split_once("Examples:").map_or("", |(_, listed)| listed);
    // A long example takes several lines.
    let own =
        Vec::from_iter(listed.split("\n  hubctl ").skip(1).map(|it| Vec::from_iter(it.split_whitespace()).join(" ")));
    assert!(command.has_subcommands() || !own.is_empty(), "`hubctl {path}` has no example");

    lines.extend(own.into_iter().filter(|_| !path.is_empty()));
    for subcommand in command.get_subcommands() {
        examples(subcommand, format!("{path} {}", subcommand.get_name()).trim(), lines);
    }
}

fn files(directory: &Path, found: &mut BTreeMap<PathBuf, Vec<u8>>) {
    for path in std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            files(&path, found);
        } else {
            found.insert(path.clone(), std::fs::read(path).unwrap());
        }
    }
}

/// What is wrong if the command runs without a target. It may have only local effects on standard output.
async fn without_target(line: &str) -> Option<String> {
    let Machine { home, live, drill } = Machine::new().await;
    let [mut before, mut after] = [BTreeMap::new(), BTreeMap::new()];

    files(home.path(), &mut before);
    let output = hubctl(home.path(), line).output().await.unwrap();
    files(home.path(), &mut after);

    let stderr = String::from_utf8_lossy(&output.stderr);
    let lists_both =
        ["this machine knows 2 meshes", "(mesh live, ", "(mesh drill, "].iter().all(|it| stderr.contains(it));
    let needs_mesh = !WITHOUT_MESH.iter().any(|start| line.starts_with(start));
    if live.was_contacted() || drill.was_contacted() || before != after {
        Some(format!("`{line}` has acted without a mesh: {stderr}"))
    } else {
        (needs_mesh && (output.status.success() || !lists_both)).then(|| format!("`{line}` lists no meshes: {stderr}"))
    }
}

/// What is wrong if a variable selects `live`. The command runs until it ends, or until it waits for that mesh.
async fn with_target(line: &str) -> Option<String> {
    // Connections that a command opens at the same time may arrive in any order.
    const SAME_TIME: Duration = Duration::from_millis(300);

    let Machine { home, live, drill } = Machine::new().await;
    let mut command = hubctl(home.path(), line);
    command.env("ISTHMUS_OPERATOR", home.path().join("isthmus/live/operator.json"));

    let mut running = command.spawn().unwrap();
    tokio::select! {
        _ = running.wait() => {}
        () = live.until_contacted() => drop(tokio::time::timeout(SAME_TIME, running.wait()).await),
        () = drill.until_contacted() => return Some(format!("`{line}` has contacted the other mesh")),
    }
    running.kill().await.unwrap();
    drill.was_contacted().then(|| format!("`{line}` has contacted the other mesh"))
}

#[tokio::test(flavor = "multi_thread")]
async fn no_command_acts_before_it_has_one_mesh_and_none_touches_another() {
    let mut lines = Vec::new();
    examples(&hubctl::cli::Cli::command(), "", &mut lines);
    lines.sort();
    lines.dedup();
    assert!(lines.len() > 100, "{lines:?}");

    let faults = async |line: &String| {
        let names_target = TARGETS.iter().any(|option| line.contains(option));
        let without = if names_target { None } else { without_target(line).await };
        [without, with_target(line).await]
    };
    let faults: Vec<_> = stream::iter(&lines).map(faults).buffer_unordered(8).collect().await;
    let faults = Vec::from_iter(faults.into_iter().flatten().flatten());
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
