//! Version skew: a warning, since releases work side by side. Builds of one version number differ in their levels.

use std::collections::BTreeMap;

use admin_api::agent::GetClients;
use hub_client::HubClient;
use tokio::task::JoinSet;

use super::super::proxy_status::{proxies, version};
use super::probe::{Check, PROBE_TIMEOUT};
use crate::installation::{Cluster, Listener};

/// Maximum number of processes listed for each build.
const NAMED: usize = 3;

/// The names of the processes that run each build.
#[derive(Debug, Default)]
struct Builds(BTreeMap<String, Vec<String>>);

impl Builds {
    fn add(&mut self, build: String, process: String) {
        self.0.entry(build).or_default().push(process);
    }

    fn judge(self) -> Result<String, String> {
        if self.0.len() <= 1 {
            return self.0.into_keys().next().ok_or_else(|| "no process reports its version".to_owned());
        }
        let builds = self.0.into_iter().map(|(build, mut names)| {
            names.sort();
            let more = if names.len() > NAMED { format!(" and {} more", names.len() - NAMED) } else { String::new() };
            names.truncate(NAMED);
            format!("{build}: {}{more}", names.join(", "))
        });
        Err(format!("version skew: {}; hint: finish the upgrade", builds.collect::<Vec<_>>().join("; ")))
    }
}

/// The nodes of the hub that answer.
pub(super) fn of_hub(client: HubClient) -> Check {
    Check::optional("hub: versions", async move {
        let mut asked = JoinSet::new();
        for address in client.addresses() {
            let client = client.clone();
            asked.spawn(async move { client.status_of(&address).await });
        }
        let mut builds = Builds::default();
        let nodes: Vec<_> = asked.join_all().await.into_iter().flatten().collect();
        let mut members = Vec::new();
        if !nodes.is_empty() {
            members = client.with_deadline(PROBE_TIMEOUT).probe_members().await.unwrap_or_default().members;
        }
        // A node of the first release tells no level, and nothing about the others.
        let has_first = nodes.iter().any(|status| status.feature_level == 0);
        for status in nodes {
            let build = match members.iter().find(|member| member.id == status.node_id && member.reachable) {
                _ if status.feature_level == 0 => "the first release".to_owned(),
                Some(member) => format!("{} (up to feature level {})", member.version, member.max_feature_level),
                None if has_first => "a later release".to_owned(),
                None => continue,
            };
            builds.add(build, format!("node {}", status.node_id));
        }
        builds.judge()
    })
}

/// The agents that answer, and the proxies that are connected to them.
pub(super) fn of_clusters(clusters: Vec<Cluster>) -> Check {
    Check::optional("clusters: versions", async move {
        let mut asked = JoinSet::new();
        for cluster in &clusters {
            for agent in &cluster.agents {
                let Ok(clients) = agent.admin.get_document(&GetClients, PROBE_TIMEOUT).await else { continue };
                let mut ask = |name: &str, admin: &Listener, level: Option<u32>| {
                    let (name, build) = (format!("{}/{name}", cluster.name), build(admin.clone(), level));
                    asked.spawn(async move { Some((build.await?, name)) });
                };
                ask(&agent.name, &agent.admin, clients.level);
                for proxy in proxies(cluster) {
                    if let Some(client) = clients.find(&proxy.node) {
                        ask(proxy.name, proxy.admin, client.level);
                    }
                }
            }
        }
        let mut builds = Builds::default();
        for (build, name) in asked.join_all().await.into_iter().flatten() {
            builds.add(build, name);
        }
        builds.judge()
    })
}

/// An agent of the first release tells no level, and speaks the first with every proxy.
async fn build(admin: Listener, level: Option<u32>) -> Option<String> {
    let (_, metrics) = admin.get("/metrics", PROBE_TIMEOUT).await.ok()?;
    Some(format!("{} (discovery level {})", version(&String::from_utf8_lossy(&metrics))?, level.unwrap_or(1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_builds_are_named_with_some_of_their_processes() {
        let judged = |builds: &[&str]| {
            let mut all = Builds::default();
            builds.iter().zip('a'..).for_each(|(build, name)| all.add((*build).to_owned(), name.into()));
            all.judge()
        };
        assert_eq!(judged(&["1", "1"]), Ok("1".to_owned()));
        let skew = "version skew: 1: b; 2: a, c, d and 1 more; hint: finish the upgrade";
        assert_eq!(judged(&["2", "1", "2", "2", "2"]), Err(skew.to_owned()));
    }
}
