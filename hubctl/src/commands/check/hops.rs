//! The hops of an installation, from the inside out.

use std::collections::BTreeSet;

use ::mesh::transport::Transport;
use admin_api::agent::GetImports;
use admin_api::gateway::{GetPaths, PathRow};
use futures_util::future::join_all;

use super::super::mesh::standing::Standing;
use super::probe::{Check, PROBE_TIMEOUT, Verdict, unanswered};
use super::{gateways, hub, requests, source, states, versions};
use crate::context::Context;
use crate::installation::{Cluster, Import, Installation, Listener, Process};

/// Every check: hub, then per cluster its components and its paths, then requests, then ingress and egress gateways.
pub(super) async fn checks(context: &Context, installation: &Installation) -> Vec<Check> {
    let mut checks = hub::checks(context);
    for cluster in &installation.clusters {
        checks.extend(components(cluster));
        checks.extend(source::checks(cluster));
    }
    if !installation.clusters.is_empty() {
        checks.push(versions::of_clusters(installation.clusters.clone()));
    }
    let (standing, imports) = tokio::join!(Box::pin(states::standing(context, installation)), installation.imports());
    checks.extend(states::checks(context, installation, &standing));
    checks.extend(between_clusters(&installation.clusters, &imports, &standing));
    let of_gateways = join_all(installation.clusters.iter().map(|it| gateways::checks(installation, it))).await;
    for (cluster, of_gateways) in installation.clusters.iter().zip(of_gateways) {
        checks.extend(edges(installation, cluster));
        checks.extend(of_gateways);
    }
    checks
}

/// Kubernetes sends no traffic to a pod that is not ready, so there only the row of its Gateway can fail.
fn edges(installation: &Installation, cluster: &Cluster) -> Vec<Check> {
    let when_unready = if installation.client(cluster).is_some() { Verdict::Warn } else { Verdict::Fail };
    let mut checks = Vec::new();
    for edge in &cluster.edges {
        let probe = ready(edge.process.admin.clone());
        checks.push(Check::judged(format!("{}: {}/{}", cluster.name, edge.namespace, edge.process.name), async move {
            let (verdict, seen) = probe.await;
            (if verdict == Verdict::Fail { when_unready } else { verdict }, seen)
        }));
    }
    checks
}

/// Paths, then requests. What an operator has revoked is not meant to work, and is not probed.
fn between_clusters(clusters: &[Cluster], imports: &[Import], standing: &Standing) -> Vec<Check> {
    let mut checks = Vec::new();
    for cluster in clusters {
        let remotes: BTreeSet<&str> =
            imports.iter().filter(|import| import.to == cluster.name).map(|import| import.from.as_str()).collect();
        for remote in remotes {
            checks.extend(cluster.gateways.iter().map(|gateway| path(cluster, gateway, remote, standing)));
        }
    }
    for import in imports.iter().filter(|import| standing.revocation_between(&import.to, &import.from).is_none()) {
        let to = clusters.iter().find(|cluster| cluster.name == import.to);
        checks.extend(to.into_iter().flat_map(|to| requests::checks(import, to, &standing.observations)));
    }
    checks
}

fn components(cluster: &Cluster) -> Vec<Check> {
    let admin = |name: &str, listener: &Listener| {
        let hop = format!("{}: {name}", cluster.name);
        Check::judged(hop, ready(listener.clone()))
    };
    let mut checks: Vec<Check> = cluster.agents.iter().map(|agent| admin(&agent.name, &agent.admin)).collect();
    checks.push(Check::optional(format!("{}: facts of other clusters", cluster.name), facts(cluster.agent.clone())));
    checks.extend(cluster.dns.iter().chain(&cluster.gateways).map(|process| admin(&process.name, &process.admin)));
    for (pod, sidecar) in cluster.meshed() {
        let (hop, ready) = (format!("{}: sidecar of {}", cluster.name, pod.name), ready(sidecar.admin.clone()));
        checks.push(match sidecar.is_starting {
            true => Check::optional(hop, async {
                match ready.await {
                    (Verdict::Ok, seen) => Ok(seen),
                    (_, why) => Err(format!("not tested: the pod is starting: {why}")),
                }
            }),
            false => Check::judged(hop, ready),
        });
    }
    checks
}

/// A cluster whose facts are rejected is missing among the imports, and no other hop says why.
async fn facts(agent: Listener) -> Result<String, String> {
    let imports = agent.get_document(&GetImports, PROBE_TIMEOUT).await.map_err(|error| unanswered(&error).1)?;
    match imports.refused.first() {
        Some(first) => Err(first.message.clone()),
        None => Ok("none rejected".to_owned()),
    }
}

async fn ready(admin: Listener) -> (Verdict, String) {
    match admin.get("/readyz", PROBE_TIMEOUT).await {
        Ok((status, _)) if status.is_success() => (Verdict::Ok, "ready".to_owned()),
        Ok((_, body)) => (Verdict::Fail, first_line(String::from_utf8_lossy(&body).trim())),
        Err(error) => unanswered(&error),
    }
}

/// The probe results of one gateway for each gateway of another cluster.
fn path(cluster: &Cluster, gateway: &Process, remote: &str, standing: &Standing) -> Check {
    let hop = format!("{}/{} -> {remote} (QUIC)", cluster.name, gateway.name);
    if let Some(why) = standing.revocation_between(&cluster.name, remote) {
        return Check::optional(hop, async move { Err(format!("not tested: {why}")) });
    }
    let problem = standing.problem(remote).or_else(|| standing.problem(&cluster.name));
    let (admin, remote) = (gateway.admin.clone(), remote.to_owned());
    Check::judged(hop, async move {
        match (admin.get_document(&GetPaths, PROBE_TIMEOUT).await, problem) {
            (Ok(paths), Some(problem)) if paths.iter().all(|path| path.cluster != remote) => (Verdict::Fail, problem),
            (Ok(paths), _) => judge_paths(&paths, &remote),
            (Err(error), _) => unanswered(&error),
        }
    })
}

/// All paths to a cluster must be usable: if one of two fails, traffic still flows, but the hop is broken.
fn judge_paths(paths: &[PathRow], remote: &str) -> (Verdict, String) {
    let to_remote = paths.iter().filter(|path| path.cluster == remote);
    let mut usable = Vec::new();
    let mut lossy = Vec::new();
    let (mut broken, mut over_tcp) = (Vec::new(), Vec::new());
    for path in to_remote {
        let name = &path.remote_gateway;
        if path.usable && !path.unreachable_services.is_empty() {
            broken.push(format!("{name}: cannot reach the pods of {}", path.unreachable_services.join(", ")));
        } else if path.usable && path.lossy {
            lossy.push(name.as_str());
        } else if path.usable {
            let rtt = path.rtt_ms.map(|rtt| format!(" {rtt:.1} ms")).unwrap_or_default();
            if path.transport == Transport::Tcp { &mut over_tcp } else { &mut usable }.push(format!("{name}{rtt}"));
        } else {
            let why = path.last_error.as_deref().unwrap_or("probes get no response");
            broken.push(format!("{name}: {why}"));
        }
    }
    if !broken.is_empty() {
        (Verdict::Fail, broken.join("; "))
    } else if !lossy.is_empty() {
        (
            Verdict::Warn,
            format!(
                "heavy packet loss: {}; hint: unless the link is full, check the nodes of both gateways",
                lossy.join(", ")
            ),
        )
    } else if !over_tcp.is_empty() {
        (
            Verdict::Warn,
            format!("over TCP instead of QUIC: {}; hint: allow UDP between the gateways", over_tcp.join(", ")),
        )
    } else if usable.is_empty() {
        let hint = "see `hubctl gateways`, and the rows about that cluster's state and facts";
        (Verdict::Fail, format!("no gateway is known in that cluster; hint: {hint}"))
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
            {"cluster": "cut", "remote_gateway": "gateway-1", "usable": true, "unreachable_services": ["shop/store"]},
            {"cluster": "bad", "remote_gateway": "gateway-2", "usable": true, "lossy": true},
        ]))
        .unwrap();
        assert_eq!(judge_paths(&paths, "west"), (Verdict::Fail, "gateway-2: timed out".to_owned()));
        assert_eq!(judge_paths(&paths, "dark").0, Verdict::Warn, "QUIC does not work there");
        assert_eq!(judge_paths(&paths, "north"), (Verdict::Ok, "gateway-1 1.0 ms".to_owned()));
        assert_eq!(
            judge_paths(&paths, "cut"),
            (Verdict::Fail, "gateway-1: cannot reach the pods of shop/store".to_owned())
        );
        assert!(judge_paths(&paths, "bad").1.starts_with("heavy packet loss: gateway-2"));
        let (verdict, why) = judge_paths(&paths, "south");
        assert!(verdict == Verdict::Fail && why.starts_with("no gateway is known in that cluster"), "{why}");
    }
}
