//! Waits until the agents of a cluster serve a change of the revocations, and their proxies have acknowledged it.

use std::collections::BTreeSet;
use std::time::Duration;

use admin_api::agent::{Client, GetClients, GetRevocations, Revocations};
use identity::revocation_list::Subject;
use mesh::CollectTree as _;
use tokio::time::Instant;

use crate::installation::Cluster;

const POLL_INTERVAL: Duration = Duration::from_millis(40);
const TIMEOUT: Duration = Duration::from_secs(10);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// What the agents should say about a subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    Revoked,
    Trusted,
}

/// Returns remarks on proxies that may not enforce it; the error is what lacked at the end.
pub(super) async fn wait(cluster: &Cluster, subject: &Subject, wanted: Wanted) -> Result<String, String> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match acknowledging_clients(cluster, subject, wanted).await {
            Ok(clients) if wanted == Wanted::Revoked => return Ok(remarks(cluster, subject, &clients)),
            Ok(_) => return Ok(String::new()),
            Err(lacking) if Instant::now() >= deadline => return Err(lacking),
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

async fn acknowledging_clients(cluster: &Cluster, subject: &Subject, wanted: Wanted) -> Result<Vec<Client>, String> {
    if cluster.agents.is_empty() {
        return Err("no agent is running".into());
    }
    let mut all = Vec::new();
    for agent in &cluster.agents {
        let failed = |error| format!("{} does not answer: {error}", agent.name);
        let served = agent.admin.get_document(&GetRevocations, REQUEST_TIMEOUT).await.map_err(failed)?;
        let revision = served_since(&served, subject, wanted).map_err(|why| format!("{} {why}", agent.name))?;
        let clients = agent.admin.get_document(&GetClients, REQUEST_TIMEOUT).await.map_err(failed)?;
        for client in clients.clients {
            if client.acked_revision < Some(revision) {
                return Err(format!("{} has not acknowledged it", client.node));
            }
            all.push(client);
        }
    }
    Ok(all)
}

/// A revision that has the change.
fn served_since(revocations: &Revocations, subject: &Subject, wanted: Wanted) -> Result<u64, &'static str> {
    let name = subject.to_string();
    let served = revocations.served.clone().unwrap_or_default();
    let is_served = match (wanted, subject) {
        _ if served.subjects.contains(&name) != (wanted == Wanted::Revoked) => return Err("has not read it"),
        (Wanted::Revoked, Subject::Cluster(_)) => !served.trusted_clusters.contains(&name),
        (Wanted::Revoked, Subject::Workload(_)) => served.refused_ids.contains(&name),
        (Wanted::Trusted, _) if served.refused_ids.contains(&name) => {
            return Err("still has the announcement of the workload's cluster");
        }
        (Wanted::Trusted, _) => true,
    };
    revocations.revision.filter(|_| is_served).ok_or("has not compiled it")
}

fn remarks(cluster: &Cluster, subject: &Subject, clients: &[Client]) -> String {
    let connected: BTreeSet<&str> = clients.iter().map(|client| client.node.as_str()).collect_tree();
    let others = cluster.meshed().map(|(pod, _)| pod).filter(|pod| {
        format!("spiffe://{}/ns/{}/sa/{}", cluster.trust_domain, pod.namespace, pod.service_account)
            != subject.to_string()
    });
    let sidecars = others.map(|pod| format!("sidecar~{}/{}", pod.namespace, pod.name));
    let gateways = cluster.gateways.iter().chain(cluster.edges.iter().map(|edge| &edge.process));
    let expected = sidecars.chain(gateways.map(|gateway| gateway.node.clone()));
    let absent = expected.filter(|node| !connected.contains(node.as_str())).count();
    if absent == 0 { String::new() } else { format!("disconnected proxies, not notified: {absent}") }
}
