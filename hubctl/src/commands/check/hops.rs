//! The hops of an installation, from the inside out.

use std::collections::BTreeSet;
use std::sync::Arc;

use ::mesh::model::ClusterState;
use ::mesh::transport::Transport;
use admin_api::agent::GetImports;
use admin_api::gateway::{GetPaths, PathRow};

use super::super::mesh;
use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use super::{hub, requests, source, versions};
use crate::context::Context;
use crate::installation::{Cluster, Installation, Listener};

/// Every check: hub, then per cluster its components and its paths, then requests.
pub(super) async fn checks(context: &Context, installation: &Installation) -> Vec<Check> {
    let mut checks = hub::checks(context);
    for cluster in &installation.clusters {
        checks.extend(components(cluster));
        checks.extend(source::checks(cluster));
    }
    if !installation.clusters.is_empty() {
        checks.push(versions::of_clusters(installation.clusters.clone()));
    }
    checks.extend(states(context, installation).await);
    let imports = installation.imports().await;
    for cluster in &installation.clusters {
        let remote: BTreeSet<&str> =
            imports.iter().filter(|import| import.to == cluster.name).map(|import| import.from.as_str()).collect();
        checks.extend(paths(cluster, &remote));
    }
    for import in &imports {
        let to = installation.clusters.iter().find(|cluster| cluster.name == import.to);
        checks.extend(to.into_iter().flat_map(|to| requests::checks(import, to)));
    }
    checks
}

/// The state of each cluster, by its lease and its paths: a warning, because traffic flows without it.
async fn states(context: &Context, installation: &Installation) -> Vec<Check> {
    let observed = Arc::new(installation.clusters.clone());
    let client = context.operator().and_then(|operator| Ok(operator.client()?)).map_err(|error| format!("{error:#}"));
    let mut names: Vec<String> = installation.clusters.iter().map(|cluster| cluster.name.clone()).collect();
    let mut others = mesh::members(client.clone()).await;
    others.retain(|member| !names.contains(member));
    names.extend(others.iter().cloned());
    let unchecked = others.iter().map(|name| {
        let why = format!("not checked: it is a member of the mesh, but {}", installation.why_unknown());
        Check::optional(format!("{name}: processes"), async move { Err(why) })
    });
    let state = |name: String| {
        let (client, clusters) = (client.clone(), observed.clone());
        Check::optional(format!("{name}: state"), async move {
            let (lease, observations) =
                tokio::join!(mesh::lease_is_live(client, &name), mesh::reachability::observe(&clusters));
            let lease = lease?;
            let reachability = mesh::reachability::evaluate(&name, lease, &observations);
            let state_text = reachability.to_string();
            match (reachability.state, reachability.unreachable_from.is_empty()) {
                (ClusterState::Live, true) => Ok(state_text),
                (ClusterState::Live | ClusterState::Unreachable, _) => {
                    Err(format!("{state_text}; hint: see the hops (QUIC) to {name} below"))
                }
                (ClusterState::Stale, _) => Err(format!(
                    "{state_text}: its last announced state is still in use; hint: its agent cannot reach the hub"
                )),
                (ClusterState::Dead, _) => Err(format!(
                    "{state_text}: it receives no traffic, but its data is kept; hint: start its agent and \
                         gateways"
                )),
            }
        })
    };
    names.into_iter().map(state).chain(unchecked).collect()
}

fn components(cluster: &Cluster) -> Vec<Check> {
    let admin = |name: &str, listener: &Listener| {
        let hop = format!("{}: {name}", cluster.name);
        Check::new(hop, ready(listener.clone()))
    };
    let mut checks: Vec<Check> = cluster.agents.iter().map(|agent| admin(&agent.name, &agent.admin)).collect();
    checks.push(Check::optional(format!("{}: facts of other clusters", cluster.name), facts(cluster.agent.clone())));
    checks.extend(cluster.dns.iter().chain(&cluster.gateways).map(|process| admin(&process.name, &process.admin)));
    for (pod, sidecar) in cluster.meshed() {
        let (hop, ready) = (format!("{}: sidecar of {}", cluster.name, pod.name), ready(sidecar.admin.clone()));
        checks.push(match sidecar.is_starting {
            true => Check::optional(hop, async {
                ready.await.map_err(|why| format!("not tested: the pod is starting: {why}"))
            }),
            false => Check::new(hop, ready),
        });
    }
    checks
}

/// A cluster whose facts are rejected is missing among the imports, and no other hop says why.
async fn facts(agent: Listener) -> Result<String, String> {
    let imports = agent.get_document(&GetImports, PROBE_TIMEOUT).await.map_err(|error| error.to_string())?;
    match imports.refused.first() {
        Some(first) => Err(first.message.clone()),
        None => Ok("none rejected".to_owned()),
    }
}

async fn ready(admin: Listener) -> Result<String, String> {
    match admin.get("/readyz", PROBE_TIMEOUT).await {
        Ok((status, _)) if status.is_success() => Ok("ready".to_owned()),
        Ok((_, body)) => Err(first_line(String::from_utf8_lossy(&body).trim())),
        Err(error) => Err(error.to_string()),
    }
}

/// The probe results of each gateway for each gateway of the clusters that it needs.
fn paths(cluster: &Cluster, remote: &BTreeSet<&str>) -> Vec<Check> {
    let mut checks = Vec::new();
    for gateway in &cluster.gateways {
        for remote in remote {
            let hop = format!("{}/{} -> {remote} (QUIC)", cluster.name, gateway.name);
            let (admin, remote) = (gateway.admin.clone(), (*remote).to_owned());
            checks.push(Check::judged(hop, async move {
                let paths = admin.get_document(&GetPaths, PROBE_TIMEOUT).await;
                paths.map_or_else(|error| (Verdict::Fail, error.to_string()), |paths| judge_paths(&paths, &remote))
            }));
        }
    }
    checks
}

/// All paths to a cluster must be usable: if one of two fails, traffic still flows, but the hop is broken.
fn judge_paths(paths: &[PathRow], remote: &str) -> (Verdict, String) {
    let to_remote = paths.iter().filter(|path| path.cluster == remote);
    let mut usable = Vec::new();
    let (mut broken, mut over_tcp) = (Vec::new(), Vec::new());
    for path in to_remote {
        let name = &path.remote_gateway;
        if path.usable {
            let rtt = path.rtt_ms.map(|rtt| format!(" {rtt:.1} ms")).unwrap_or_default();
            if path.transport == Transport::Tcp { &mut over_tcp } else { &mut usable }.push(format!("{name}{rtt}"));
        } else {
            let why = path.last_error.as_deref().unwrap_or("probes get no response");
            broken.push(format!("{name}: {why}"));
        }
    }
    if !broken.is_empty() {
        (Verdict::Fail, broken.join("; "))
    } else if !over_tcp.is_empty() {
        (
            Verdict::Warn,
            format!("over TCP instead of QUIC: {}; hint: allow UDP between the gateways", over_tcp.join(", ")),
        )
    } else if usable.is_empty() {
        (Verdict::Fail, "no gateway is known in that cluster".to_owned())
    } else {
        (Verdict::Ok, usable.join(", "))
    }
}

fn first_line(text: &str) -> String {
    text.lines().next().unwrap_or("no reason given").to_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn one_broken_path_of_two_is_named() {
        let paths: Vec<PathRow> = from_value(json!([
            {"path": "a", "cluster": "west", "remote_gateway": "gateway-1", "usable": true, "rtt_ms": 0.42},
            {"path": "b", "cluster": "west", "remote_gateway": "gateway-2", "usable": false, "last_error": "timed out"},
            {"path": "c", "cluster": "north", "remote_gateway": "gateway-1", "usable": true, "rtt_ms": 1.0},
            {"path": "d", "cluster": "dark", "remote_gateway": "gateway-1", "usable": true, "transport": "tcp"},
        ]))
        .unwrap();
        assert_eq!(judge_paths(&paths, "west"), (Verdict::Fail, "gateway-2: timed out".to_owned()));
        assert_eq!(judge_paths(&paths, "dark").0, Verdict::Warn, "QUIC does not work there");
        assert_eq!(judge_paths(&paths, "north"), (Verdict::Ok, "gateway-1 1.0 ms".to_owned()));
        assert_eq!(judge_paths(&paths, "south"), (Verdict::Fail, "no gateway is known in that cluster".to_owned()));
    }
}
