//! The hops of an installation, from the inside out.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::live::Problem;
use futures_util::future::join_all;
use mesh::CollectTree as _;

use super::super::mesh::standing::Standing;
use super::super::mesh::summaries;
use super::callers::Callers;
use super::paths::ProbingGateway;
use super::probe::{Check, PROBE_TIMEOUT, Verdict, unanswered};
use super::{
    claims, exported_hosts, gateways, hub, members, paths, requests, source, states, unmeshed_clients, versions,
};
use crate::commands::scope::enforcement::Scopes;
use crate::context::Context;
use crate::installation::{AgentFacts, Cluster, Import, Installation, Listener};

/// Every check: hub, then per cluster its components and its paths, then requests, then ingress and egress gateways.
pub(super) async fn checks(context: &Context, installation: &Installation) -> Vec<Check> {
    let facts_and_imports = async {
        let facts = join_all(installation.clusters.iter().map(AgentFacts::of)).await;
        let imports = installation.imports(&facts).await;
        (facts, imports)
    };
    let (standing, leases, summaries, (facts, mut imports), records, hosts) = tokio::join!(
        Box::pin(states::standing(context, installation)),
        Box::pin(states::leases(context)),
        Box::pin(summaries::read(context)),
        Box::pin(facts_and_imports),
        members::records(context),
        Box::pin(exported_hosts::checks(&installation.clusters))
    );
    let scopes = Scopes::of(&records);
    imports.retain(|import| members::is_in_scope(&scopes, import));

    let mut checks = hub::checks(context);
    for Problem { cluster, message } in installation.unreadable.clone() {
        let seen = format!("{message}; hint: its own hops were not tested; see its state below");
        checks.push(Check::new(format!("{cluster}: Kubernetes API"), async { Err(seen) }));
    }
    for facts in &facts {
        checks.extend(components(facts));
        checks.extend(source::checks(facts));
    }
    if !installation.clusters.is_empty() {
        checks.push(versions::of_clusters(installation.clusters.clone()));
    }

    // Other rows report a hub that does not answer at all.
    if let (Ok(_), Err(error)) = (&leases, &summaries) {
        checks.push(Check::judged("members: summaries", std::future::ready((Verdict::Fail, error.to_string()))));
    }
    let summaries = summaries.unwrap_or_default();

    checks.extend(Box::pin(members::checks(&records, &scopes, &installation.clusters, leases.as_ref().ok())).await);
    checks.extend(Box::pin(members::restore_checks(context)).await);
    checks.extend(Box::pin(super::join_entries::checks(context, &records)).await);
    checks.extend(states::checks(installation, &standing, &leases, &summaries));
    checks.extend(claims::checks(&summaries, &standing.observations));
    checks.extend(hosts);
    checks.extend(between_clusters(&installation.clusters, &imports, &standing));
    let of_clients = installation.clusters.iter().map(unmeshed_clients::checks);
    checks.extend(join_all(of_clients).await.into_iter().flatten());

    let of_gateways = installation.clusters.iter().map(|it| gateways::checks(installation, it));
    let of_gateways = join_all(of_gateways).await;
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
            imports.iter().filter(|import| import.to == cluster.name).map(|import| import.from.as_str()).collect_tree();
        let gateways = Vec::from_iter(cluster.gateways.iter().map(ProbingGateway::new));
        for remote in remotes {
            let of_remote = clusters.iter().find(|it| it.name == remote).map_or(&[][..], |it| &it.gateways);
            checks.extend(gateways.iter().map(|gateway| paths::check(cluster, gateway, (remote, of_remote), standing)));
        }
    }

    let callers: BTreeMap<_, _> =
        clusters.iter().map(|it| (&it.name, Callers::of(it, &standing.observations))).collect_tree();
    let is_meant_to_work = |import: &&Import| {
        standing.revocation_between(&import.to, &import.from).is_none() && !standing.is_removed(&import.to)
    };
    for import in imports.iter().filter(is_meant_to_work) {
        let of_import = callers.get(&import.to).into_iter().flat_map(|callers| requests::checks(import, callers));
        checks.extend(of_import.map(|check| check.limited_in(&import.to)));
    }
    checks
}

fn components(facts: &AgentFacts<'_>) -> Vec<Check> {
    let cluster = facts.cluster;
    let admin = |name: &str, listener: &Listener| {
        let hop = format!("{}: {name}", cluster.name);
        Check::judged(hop, ready(listener.clone()))
    };
    let mut checks: Vec<Check> = cluster.agents.iter().map(|agent| admin(&agent.name, &agent.admin)).collect();
    let rejected = std::future::ready(rejected_facts(facts));
    checks.push(Check::optional(format!("{}: facts of other clusters", cluster.name), rejected));
    checks.extend(cluster.dns.iter().chain(&cluster.gateways).map(|process| admin(&process.name, &process.admin)));
    for (pod, sidecar) in cluster.meshed() {
        let (hop, ready) = (format!("{}: sidecar of {}", cluster.name, pod.name), ready(sidecar.admin.clone()));
        let check = match sidecar.is_starting {
            true => Check::optional(hop, async {
                match ready.await {
                    (Verdict::Ok, seen) => Ok(seen),
                    (_, why) => Err(format!("not tested: the pod is starting: {why}")),
                }
            }),
            false => Check::judged(hop, ready),
        };
        checks.push(check.in_group(format!("{}: sidecars", cluster.name), &pod.name));
    }
    checks
}

/// A cluster whose facts are rejected is missing among the imports, and no other hop says why.
fn rejected_facts(facts: &AgentFacts<'_>) -> Result<String, String> {
    let imports = facts.imports.as_ref().map_err(|error| unanswered(error).1)?;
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

fn first_line(text: &str) -> String {
    text.lines().next().unwrap_or("no reason given").to_owned()
}
