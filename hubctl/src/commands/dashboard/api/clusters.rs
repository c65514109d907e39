//! The clusters of the mesh, and the pods that have a proxy.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin_api::live::Problem;
use anyhow::Result;
use api::hub::Resource;
use mesh::CollectTree as _;
use serde_json::{Value, json};

use super::marks::{self, Marks};
use super::parts::part_within;
use crate::commands::mesh::member_state::MemberState;
use crate::commands::mesh::reachability::{self, Observations, Testimony};
use crate::commands::mesh::{MemberRow, member_rows, read, summaries};
use crate::context::Context;
use crate::installation::Installation;

/// Every screen needs this document, so it does not wait long for a hub that is down.
const HUB_TIMEOUT: Duration = Duration::from_secs(3);

/// The fields of a member's row that still hold while the hub is unavailable. Leases and summaries do not.
const LASTING_FIELDS: [&str; 7] = ["trustDomain", "drain", "scope", "copies", "gateways", "exports", "joinedAtMs"];

/// The hub's latest answer.
pub(super) struct HubAnswer {
    resources: Vec<Resource>,
    received_at_ms: u64,
}

/// The rows of the document, by cluster.
type Rows = BTreeMap<String, Value>;

/// `latest` keeps the hub's answer from one call to the next.
pub(super) async fn mesh(context: &Context, installation: &Installation, latest: &RefCell<Option<HubAnswer>>) -> Value {
    let (resources, summaries, observations) = tokio::join!(
        part_within(HUB_TIMEOUT, "", "the members of the mesh", read(context)),
        Box::pin(summaries::read(context)),
        Box::pin(reachability::observe(&installation.clusters))
    );
    let mut problems = installation.unreadable.clone();
    if let (Ok(_), Err(error)) = (&resources, &summaries) {
        problems.push(Problem { cluster: String::new(), message: error.to_string() });
    }
    let summaries = summaries.unwrap_or_default();

    let members = resources.and_then(|resources| {
        let members = member_rows(&resources, observations.clone(), &summaries).map_err(|error| malformed(&error))?;
        latest.replace(Some(HubAnswer { resources, received_at_ms: identity::now_ms() }));
        Ok(members)
    });

    let is_hub_available = members.is_ok();
    let mut rows = match members {
        Ok(members) => by_name(Ok(members)),
        Err(problem) => {
            problems.push(problem);
            let marks = Box::pin(marks::of_agents(&installation.clusters)).await;
            let earlier =
                latest.borrow().as_ref().map(|it| member_rows(&it.resources, Observations::new(), &summaries));
            without_hub(installation, &observations, earlier.map(by_name).unwrap_or_default(), marks)
        }
    };
    add_queried(&mut rows, installation, &observations);

    json!({
        "meshId": mesh_id(context, installation),
        "version": env!("CARGO_PKG_VERSION"),
        "hubAvailable": is_hub_available,
        "hubAnsweredAtMs": latest.borrow().as_ref().map(|answer| answer.received_at_ms),
        "clusters": Vec::from_iter(rows.into_values()),
        "problems": problems,
    })
}

fn malformed(error: &anyhow::Error) -> Problem {
    Problem { cluster: String::new(), message: format!("{error:#}") }
}

fn by_name(members: Result<Vec<MemberRow>>) -> Rows {
    members.into_iter().flatten().map(|member| (member.cluster.clone(), json!(member))).collect_tree()
}

fn mesh_id<'a>(context: &'a Context, installation: &'a Installation) -> &'a str {
    let of_clusters = installation.clusters.iter().map(|it| it.mesh_id.as_str()).find(|id| !id.is_empty());
    of_clusters.or_else(|| context.mesh().ok()?.identity.mesh_id.as_deref()).unwrap_or_default()
}

/// A row for each cluster that the hub has listed `earlier`, or that the other clusters know.
fn without_hub(
    installation: &Installation,
    observations: &Observations,
    earlier: Rows,
    marks: BTreeMap<String, Marks>,
) -> Rows {
    let observed = observations.values().flat_map(|observed| observed.reachable.keys());
    let unreadable = installation.unreadable.iter().map(|problem| &problem.cluster);
    let names = observed.chain(unreadable).chain(earlier.keys()).chain(marks.keys());
    let names: BTreeSet<_> = names.collect_tree();
    let testimony = Testimony::of(observations);
    let mut rows: Rows = names.into_iter().map(|name| (name.clone(), without_lease(name, &testimony))).collect_tree();

    for (name, row) in &mut rows {
        for field in LASTING_FIELDS {
            if let Some(value) = earlier.get(name).and_then(|earlier| earlier.get(field)) {
                row[field] = value.clone();
            }
        }

        // The agents may have received a change after the hub's last answer. For a drain, the hub had more details.
        let Some(Marks { scope, drain }) = marks.get(name) else { continue };
        if let Some(scope) = scope {
            row["scope"] = json!(scope);
        }
        if let Some(drain) = drain.as_ref().filter(|_| row["drain"].as_str().is_none_or(str::is_empty)) {
            row["drain"] = json!(drain);
        }
    }
    rows
}

/// Without its lease, a cluster's state is known only if no gateway reaches it.
fn without_lease(name: &str, testimony: &Testimony<'_>) -> Value {
    let reachability = testimony.evaluate(name, true);
    let is_unreachable = reachability.state == MemberState::Unreachable;

    json!({
        "cluster": name,
        "trustDomain": "",
        "state": if is_unreachable { MemberState::Unreachable } else { MemberState::Unknown },
        "unreachableFrom": reachability.unreachable_from,
        "revokedBy": reachability.revoked_by,
    })
}

/// Marks the clusters that hubctl queries itself, and adds those among them that the hub does not list.
fn add_queried(rows: &mut Rows, installation: &Installation, observations: &Observations) {
    rows.values_mut().for_each(|row| row["connected"] = false.into());

    let testimony = Testimony::of(observations);
    for cluster in &installation.clusters {
        let row = rows.entry(cluster.name.clone()).or_insert_with(|| without_lease(&cluster.name, &testimony));
        row["connected"] = true.into();
        if row["trustDomain"] == "" {
            row["trustDomain"] = json!(cluster.trust_domain);
            row["gateways"] = cluster.gateways.len().into();
        }
    }
}

pub(super) fn pods(installation: &Installation) -> Value {
    let mut pods = Vec::new();
    for cluster in &installation.clusters {
        let pod = |[namespace, name, workload, kind]: [&str; 4]| json!({"cluster": cluster.name, "namespace": namespace, "name": name, "workload": workload, "kind": kind});
        pods.extend(cluster.meshed().map(|(it, _)| pod([&it.namespace, &it.name, &it.workload, "sidecar"])));
        pods.extend(cluster.edges.iter().map(|it| pod([&it.namespace, &it.process.name, &it.workload, it.role])));
    }
    json!({"pods": pods, "problems": installation.unreadable})
}
