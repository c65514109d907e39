//! The kube-proxy of a cluster's unmeshed pods with `ground: netns`: forwards connections to the address of a service
//! to its backends.
//!
//! The agent reports the backends (`/debug/addresses`). When they change, the ruleset of every pod is replaced in one
//! transaction; open connections keep their backend. Without the agent the last rules stay in effect. Like bridges and
//! links, this belongs to the emulated network, not to the mesh.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

use admin_api::agent::{GetAddresses, VirtualPort};
use anyhow::{Context, Result, ensure};
use tokio::io::AsyncWriteExt;
use tokio::net::UnixListener;

use crate::handle::Fleet;
use crate::http::get_document;
use crate::network::pause_process;
use crate::plan::{ClusterPlan, at, port};

/// Interval between polls of the agent.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Timeout of a request to the agent.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// The ruleset of a pod; loading it replaces the previous one in one transaction.
pub fn ruleset(ports: &[VirtualPort]) -> String {
    let (mut forward, mut refuse) = (String::new(), String::new());
    for VirtualPort { address, port, backends } in ports {
        let family = if address.is_ipv4() { "ip" } else { "ip6" };
        let destination = format!("{family} daddr {address} tcp dport {port}");
        let targets = backends.iter().map(|backend| format!("{} . {}", backend.ip(), backend.port()));
        let targets: Vec<String> = targets.enumerate().map(|(n, target)| format!("{n} : {target}")).collect();
        let _ = match targets.len() {
            0 => writeln!(refuse, "{destination} counter reject with tcp reset"),
            count => {
                writeln!(
                    forward,
                    "{destination} dnat {family} to numgen random mod {count} map {{ {} }}",
                    targets.join(", ")
                )
            }
        };
    }
    format!(
        "table inet services {{}}\ndelete table inet services\ntable inet services {{\n\
         chain lead {{\ntype nat hook output priority -100; policy accept;\n{forward}}}\n\
         chain refuse {{\ntype filter hook output priority 0; policy accept;\n{refuse}}}\n}}\n"
    )
}

/// Updates the rules of a cluster's unmeshed pods, for ever. Its control socket accepts once all of them are in effect.
/// `warn` is called once with the reason when they cannot be updated.
pub async fn run(fleet: &Fleet, cluster: &str, warn: impl Fn(&str)) -> Result<()> {
    let cluster = fleet.cluster(cluster)?;
    let mut pod_rules = PodRules { fleet, cluster, in_force: BTreeMap::new() };
    let socket = fleet.layout.control(&process_name(cluster));
    let (mut control, mut last_warning) = (None, String::new());
    loop {
        match pod_rules.sync().await {
            Ok(()) => {
                last_warning.clear();
                if control.is_none() {
                    control = Some(serve(&socket)?);
                }
            }
            Err(error) => {
                let why = format!("{error:#}");
                if why != last_warning {
                    warn(&format!("cannot update the pods' nftables rules: {why}"));
                    last_warning = why;
                }
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The name of a cluster's process.
pub fn process_name(cluster: &ClusterPlan) -> String {
    format!("{}/kube-proxy", cluster.name)
}

/// Accepts connections, which signals readiness, and closes them.
fn serve(socket: &std::path::Path) -> Result<tokio::task::JoinHandle<()>> {
    let _stale = std::fs::remove_file(socket);
    if let Some(directory) = socket.parent() {
        std::fs::create_dir_all(directory)?;
    }
    let listener = UnixListener::bind(socket).with_context(|| format!("cannot listen on {}", socket.display()))?;
    Ok(tokio::spawn(async move {
        loop {
            if listener.accept().await.is_err() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
    }))
}

struct PodRules<'a> {
    fleet: &'a Fleet,
    cluster: &'a ClusterPlan,
    /// By namespace: the process that keeps it open, and its loaded rules. A recreated namespace has none.
    in_force: BTreeMap<String, (i32, String)>,
}

impl PodRules<'_> {
    async fn sync(&mut self) -> Result<()> {
        let addresses = get_document(at(self.cluster.agent, port::ADMIN), &GetAddresses, REQUEST_TIMEOUT).await?;
        ensure!(addresses.revision.is_some(), "the agent has no snapshot yet");
        let rules = ruleset(&addresses.ports);
        for pod in self.cluster.pods.iter().filter(|pod| !pod.mesh) {
            let namespace = format!("{}/{}", self.cluster.name, pod.name);
            // A pod that is down gets its rules when it comes back.
            let Ok(holder) = self.fleet.holder(&namespace) else { continue };
            let expected = (holder.pid, rules.clone());
            if holder.is_namespace_ready() && self.in_force.get(&namespace) != Some(&expected) {
                load(self.fleet, &namespace, &rules).await?;
                self.in_force.insert(namespace, expected);
            }
        }
        Ok(())
    }
}

/// Replaces the rules of one namespace.
async fn load(fleet: &Fleet, namespace: &str, rules: &str) -> Result<()> {
    let words = fleet.enter(namespace)?;
    let mut command = tokio::process::Command::new(&words[0]);
    command.args(&words[1..]).args(["nft", "-f", "-"]).stdin(std::process::Stdio::piped());
    command.stdout(std::process::Stdio::null()).stderr(std::process::Stdio::piped()).kill_on_drop(true);
    let mut child = command.spawn().context("cannot run nsenter")?;
    let mut input = child.stdin.take().context("nft has no standard input")?;
    input.write_all(rules.as_bytes()).await?;
    drop(input);
    let output = child.wait_with_output().await?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{} does not accept the rules: {}", pause_process(namespace), stderr.trim());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_are_forwarded_to_backends_or_refused_without_any() {
        let port = |address: &str, port, backends: &[&str]| VirtualPort {
            address: address.parse().expect("an address"),
            port,
            backends: backends.iter().map(|backend| backend.parse().expect("a backend")).collect(),
        };
        let pods = ["10.42.1.20:9080", "10.42.1.21:9081"];
        let rules = ruleset(&[
            port("10.96.0.1", 80, &pods),
            port("fd69::1", 80, &["[fd69:42:1::20]:9080"]),
            port("240.0.0.1", 9080, &[]),
        ]);
        let expected = "table inet services {}
delete table inet services
table inet services {
chain lead {
type nat hook output priority -100; policy accept;
ip daddr 10.96.0.1 tcp dport 80 dnat ip to numgen random mod 2 map { 0 : 10.42.1.20 . 9080, 1 : 10.42.1.21 . 9081 }
ip6 daddr fd69::1 tcp dport 80 dnat ip6 to numgen random mod 1 map { 0 : fd69:42:1::20 . 9080 }
}
chain refuse {
type filter hook output priority 0; policy accept;
ip daddr 240.0.0.1 tcp dport 9080 counter reject with tcp reset
}
}
";
        assert_eq!(rules, expected);
    }
}
