//! The versions of all processes. Skew is a warning, because consecutive versions work together. A process that is
//! older than the oldest supported version fails the check.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::{Clients, DISCOVERY_LEVEL_MIN, GetClients, VERSION_MIN};
use api::hub::{Member, StatusResponse};
use hub_client::HubClient;
use mesh::CollectTree as _;
use tokio::task::JoinSet;

use super::super::proxy_status::{proxies, version};
use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use crate::commands::mesh::summaries::Summaries;
use crate::commands::scope::enforcement::some_of;
use crate::installation::{Cluster, Listener};

/// Maximum number of processes listed for each version.
const NAMED: usize = 3;

/// The processes of the hub, or of all clusters.
#[derive(Debug, Default)]
struct Versions {
    /// The names of the processes that run each supported version.
    supported: BTreeMap<String, Vec<String>>,
    /// The names of the processes that are older than [`VERSION_MIN`].
    outdated: BTreeSet<String>,
}

impl Versions {
    fn add(&mut self, version: String, process: String) {
        if major_and_minor(&version) < major_and_minor(VERSION_MIN) {
            self.outdated.insert(process);
        } else {
            self.supported.entry(version).or_default().push(process);
        }
    }

    fn of_hub(nodes: &[StatusResponse], members: Vec<Member>) -> Self {
        let mut versions = Self::default();
        for member in members.into_iter().filter(|member| member.reachable && !member.version.is_empty()) {
            versions.add(member.version, format!("node {}", member.id));
        }

        // The oldest nodes report neither a version nor a feature level.
        let silent = nodes.iter().filter(|status| status.feature_level == 0);
        versions.outdated.extend(silent.map(|status| format!("node {}", status.node_id)));
        versions
    }

    fn judge(self) -> (Verdict, String) {
        if !self.outdated.is_empty() {
            let names = some_of(&Vec::from_iter(self.outdated));
            let hint = format!("upgrade them to {VERSION_MIN} first, and restart old pods");
            return (Verdict::Fail, format!("older than {VERSION_MIN}, and not supported: {names}; hint: {hint}"));
        }

        if self.supported.len() <= 1 {
            return match self.supported.into_keys().next() {
                Some(version) => (Verdict::Ok, version),
                None => (Verdict::Warn, "no process reports its version".to_owned()),
            };
        }

        let versions = self.supported.into_iter().map(|(version, mut names)| {
            names.sort();
            let more = if names.len() > NAMED { format!(" and {} more", names.len() - NAMED) } else { String::new() };
            names.truncate(NAMED);
            format!("{version}: {}{more}", names.join(", "))
        });
        (Verdict::Warn, format!("version skew: {}; hint: finish the upgrade", Vec::from_iter(versions).join("; ")))
    }
}

/// `None`, which is less than every version, if the text does not begin with two numbers.
fn major_and_minor(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}

/// The nodes of the hub that answer.
pub(super) fn of_hub(client: HubClient) -> Check {
    Check::judged("hub: versions", async move {
        let mut asked = JoinSet::new();
        for address in client.addresses() {
            let client = client.clone();
            asked.spawn(async move { client.status_of(&address).await });
        }
        let nodes: Vec<_> = asked.join_all().await.into_iter().flatten().collect();

        let mut members = Vec::new();
        if !nodes.is_empty() {
            members = client.with_deadline(PROBE_TIMEOUT).probe_members().await.unwrap_or_default().members;
        }
        Versions::of_hub(&nodes, members).judge()
    })
}

/// The agents and proxies that answer, and the outdated proxies that only their agents know.
pub(super) fn of_clusters(clusters: Vec<Cluster>) -> Check {
    Check::judged("clusters: versions", async move {
        let mut versions = Versions::default();
        let mut asked = JoinSet::new();
        for cluster in &clusters {
            let proxies = proxies(cluster);
            let agents = cluster.agents.iter().map(|agent| (agent.name.as_str(), &agent.admin));
            for (name, admin) in agents.chain(proxies.iter().map(|proxy| (proxy.name, proxy.admin))) {
                let name = format!("{}/{name}", cluster.name);
                let admin = admin.clone();
                asked.spawn(async move { Some((version_of(admin).await?, name)) });
            }

            let mut answers = Vec::new();
            for agent in &cluster.agents {
                answers.extend(agent.admin.get_document(&GetClients, PROBE_TIMEOUT).await);
            }
            for node in outdated_nodes(&answers) {
                let name = proxies.iter().find(|proxy| proxy.node == node).map_or(node, |proxy| proxy.name);
                versions.outdated.insert(format!("{}/{name}", cluster.name));
            }
        }

        for (version, name) in asked.join_all().await.into_iter().flatten() {
            versions.add(version, name);
        }
        versions.judge()
    })
}

/// The versions that members report. That is a claim, so it is a warning at most.
pub(super) fn of_summaries(summaries: &Summaries) -> Check {
    let mut versions = Versions::default();
    for (name, summary) in summaries {
        for version in BTreeSet::from_iter(summary.versions.iter().map(|it| &it.version)) {
            versions.add(version.clone(), name.clone());
        }
    }

    let (verdict, detail) = versions.judge();
    Check::judged("members: versions", std::future::ready((verdict.min(Verdict::Warn), detail)))
}

async fn version_of(admin: Listener) -> Option<String> {
    let (_, metrics) = admin.get("/metrics", PROBE_TIMEOUT).await.ok()?;
    version(&String::from_utf8_lossy(&metrics))
}

/// The node ids of the outdated proxies that the agents of one cluster have rejected. Agents of 0.6.0 reject none, and
/// list them as connected.
fn outdated_nodes(agents: &[Clients]) -> BTreeSet<&str> {
    let connected = agents.iter().flat_map(|agent| &agent.clients);
    let (outdated, current): (Vec<_>, Vec<_>) =
        connected.partition(|client| client.level.is_some_and(|level| level < DISCOVERY_LEVEL_MIN));

    // An upgraded gateway keeps its name, and its agent remembers the rejection for a while.
    let is_upgraded = |node: &String| current.iter().any(|client| client.node == *node);
    let rejected = agents.iter().flat_map(|agent| &agent.outdated).filter(|node| !is_upgraded(node));
    rejected.chain(outdated.into_iter().map(|client| &client.node)).map(String::as_str).collect_tree()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    fn judged(versions: &[&str]) -> (Verdict, String) {
        let mut all = Versions::default();
        versions.iter().zip('a'..).for_each(|(version, name)| all.add((*version).to_owned(), name.into()));
        all.judge()
    }

    #[test]
    fn two_versions_are_named_with_some_of_their_processes() {
        assert_eq!(judged(&["0.10.0", "0.10.0"]), (Verdict::Ok, "0.10.0".to_owned()));

        let skew = "version skew: 0.6.0: b; 0.7.0: a, c, d and 1 more; hint: finish the upgrade";
        assert_eq!(judged(&["0.7.0", "0.6.0", "0.7.0", "0.7.0", "0.7.0"]), (Verdict::Warn, skew.to_owned()));
    }

    #[test]
    fn an_outdated_process_fails_the_check_even_without_skew() {
        for (versions, names) in [(&["0.7.0", "0.5.0", "0.6.0", "0.1.0"][..], "b, d"), (&["0.5.0"], "a")] {
            let (verdict, detail) = judged(versions);
            assert_eq!(verdict, Verdict::Fail);
            assert!(detail.starts_with(&format!("older than 0.6.0, and not supported: {names}; hint:")), "{detail}");
        }
    }

    #[test]
    fn outdated_hub_nodes_are_found_with_or_without_a_version() {
        let member = |id, version: &str| Member { id, version: version.into(), reachable: true, ..Member::default() };
        let status = |node_id, feature_level| StatusResponse { node_id, feature_level, ..StatusResponse::default() };
        let members = vec![member(1, "0.6.0"), member(2, "0.5.0"), member(3, "")];

        let versions = Versions::of_hub(&[status(1, 1), status(3, 0)], members);
        assert_eq!(Vec::from_iter(versions.outdated), ["node 2", "node 3"]);
    }

    #[test]
    fn outdated_proxies_are_found_whether_their_agent_rejects_or_serves_them() {
        let rejecting = json!({"outdated": ["sidecar~a/rejected", "gateway~a/upgraded"]});
        let serving =
            json!({"clients": [{"node": "dns~a/served", "level": 6}, {"node": "gateway~a/upgraded", "level": 7}]});
        let agents: [Clients; 2] = [rejecting, serving].map(|agent| from_value(agent).unwrap());

        assert_eq!(Vec::from_iter(outdated_nodes(&agents)), ["dns~a/served", "sidecar~a/rejected"]);
    }
}
