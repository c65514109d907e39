//! `hubctl hub status`.

use anyhow::Result;
use api::hub::{Member, StatusResponse};
use serde_json::{Value, json};

use crate::context::Context;
use crate::failure::describe_hub_error;
use crate::hub_nodes::admin::Admin;
use crate::hub_nodes::membership::{Node, even_voters, for_clients, role};
use crate::hub_nodes::survey::{Answer, Survey};
use crate::hub_nodes::tolerance::{LocationNames, Tolerance};
use crate::output::{self, Table, note};

/// The columns of the table, and the keys of the document that they show.
const COLUMNS: [(&str, &str); 12] = [
    ("NODE", "node"),
    ("ADDRESS", "address"),
    ("ROLE", "role"),
    ("TERM", "term"),
    ("APPLIED", "appliedIndex"),
    ("REVISION", "revision"),
    ("STATE", "stateDigest"),
    ("VERSION", "version"),
    ("LEVEL", "featureLevel"),
    ("RTT MS", "rttMs"),
    ("LOCATION", "location"),
    ("ERROR", "error"),
];

/// Free space below which a node gets a warning. The alert `IsthmusHubDiskLow` has the same threshold.
const LOW_DISK_BYTES: u64 = 128 << 20;

/// Queries every node. Exit code 1 if one does not respond or cannot write, or if they have two histories.
pub(super) async fn run(context: &Context) -> Result<u8> {
    let admin = Admin::new(context)?;
    let survey = admin.survey().await.accepted()?;
    let membership = survey.membership();
    let tolerance = Tolerance::of_hub(context, &admin.hub, &membership);
    let (mut rows, tolerance) = tokio::join!(rows(&admin, &survey), tolerance);

    let names = LocationNames::of(context);
    for (row, node) in rows.iter_mut().zip(membership.nodes.values()) {
        let Some(location) = names.of_node(node) else { continue };
        row["isLocationCritical"] = json!(tolerance.critical.contains(&location));
        row["location"] = json!(location);
    }

    output::print(context.output, &table(&rows), &rows)?;
    if survey.answers().iter().all(|answer| answer.status.leader_id == 0) {
        note(
            "warning: no leader is known; if a majority of the voters is permanently lost, see `hubctl hub recover \
             --help` and `hubctl hub restore --help`",
        );
    }
    if let Some(warning) = even_voters(&membership.nodes) {
        note(&warning);
    }
    tolerance.warn();
    rows.iter().filter_map(low_disk).for_each(|warning| note(&warning));

    let has_two_histories = context.histories().counting(context.chosen_history()).is_err();
    Ok(u8::from(has_two_histories || rows.iter().any(|row| row["error"].is_string())))
}

fn low_disk(row: &Value) -> Option<String> {
    let free = row["diskFreeBytes"].as_u64().filter(|free| *free < LOW_DISK_BYTES && row["error"].is_null())?;
    Some(format!(
        "warning: the disk of node {} has only {} MiB free\nhint: free some space or enlarge the volume; a node with a \
         full disk stops writing",
        row["node"],
        free >> 20
    ))
}

/// One document for each node.
pub(in crate::commands) async fn rows(admin: &Admin, survey: &Survey) -> Vec<Value> {
    let nodes = survey.membership().nodes;
    let configured = admin.hub.addresses();
    let probed = probe(admin, survey).await;
    let member = |(id, node): (&u64, &Node)| {
        let probed = probed.iter().find(|member| member.id == *id && member.reachable);
        let mut row = match survey.of(*id) {
            Some(answer) => answered(answer),
            None => silent(*id, node, survey, probed, &configured),
        };
        if let Some(probed) = probed {
            row["version"] = json!(probed.version);
            row["rttMs"] = json!(probed.rtt_ms);
        }
        row
    };
    if nodes.is_empty() { by_address(survey) } else { nodes.iter().map(member).collect() }
}

/// The start of a node's digest, which is enough for people.
fn short_digest(status: &StatusResponse) -> String {
    identity::hex(status.state_digest.get(..6).unwrap_or_default())
}

/// What the leader learns from the members, or else the most advanced node.
async fn probe(admin: &Admin, survey: &Survey) -> Vec<Member> {
    let Some(first) = survey.answers().first().copied() else { return Vec::new() };
    let asked = survey.of(first.status.leader_id).unwrap_or(first);
    let probed = async {
        admin.hub.set_addresses(vec![asked.address.to_owned()])?;
        admin.hub.probe_members().await
    };
    probed.await.map(|status| status.members).unwrap_or_default()
}

fn answered(Answer { address, status }: Answer<'_>) -> Value {
    let role = match status.members.iter().any(|member| member.id == status.node_id && member.voter) {
        _ if status.leader_id == status.node_id => "leader",
        true => "follower",
        false => "learner",
    };
    let mut row = json!({
        "node": status.node_id, "address": address, "role": role, "term": status.term,
        "appliedIndex": status.applied_index, "revision": status.revision, "stateDigest": short_digest(status),
        "featureLevel": status.feature_level, "historyId": identity::hex(&status.history_id),
    });
    if status.disk_free_bytes > 0 {
        row["diskFreeBytes"] = json!(status.disk_free_bytes);
    }
    if !status.disk_error.is_empty() {
        row["error"] = json!(status.disk_error);
    }
    row
}

/// A member that did not answer. Behind a load balancer or a tunnel that is no fault, if the others reach it.
fn silent(id: u64, node: &Node, survey: &Survey, probed: Option<&Member>, configured: &[String]) -> Value {
    let address = &for_clients(node).api;
    let mut row = json!({"node": id, "address": address, "role": role(node)});
    match (survey.0.get(address), probed) {
        (Some(Err(error)), _) if probed.is_none_or(|it| !it.disk_full && configured.contains(address)) => {
            row["error"] = json!(describe_hub_error(error));
        }
        (_, Some(probed)) => {
            row["appliedIndex"] = json!(probed.applied_index);
            if probed.disk_full {
                row["error"] = json!(format!("the disk of hub node {id} is full; hint: free some space on its volume"));
            }
        }
        (_, None) => row["error"] = json!("unreachable: a different node responds at this address"),
    }
    row
}

/// Status rows by address, for when no node reports the membership.
fn by_address(survey: &Survey) -> Vec<Value> {
    let rows = survey.0.iter().map(|(address, answer)| match answer {
        Ok(status) => answered(Answer { address, status }),
        Err(error) => json!({"address": address, "error": describe_hub_error(error)}),
    });
    rows.collect()
}

fn table(rows: &[Value]) -> Table {
    let has_locations = rows.iter().any(|row| row["location"].is_string());
    let columns = || COLUMNS.into_iter().filter(|(_, key)| has_locations || *key != "location");

    let mut table = Table::new(&Vec::from_iter(columns().map(|(title, _)| title)));
    for row in rows {
        table.row(columns().map(|(_, key)| match &row[key] {
            Value::Null => String::new(),
            Value::String(text) => text.clone(),
            other => other.to_string(),
        }));
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_is_an_error_and_a_nearly_full_disk_a_warning() {
        // Free space of 0 means that it is unknown.
        for (free_mib, error, warns) in
            [(0, None, false), (128, None, false), (127, None, true), (7, Some("full"), false)]
        {
            let disk_error = error.unwrap_or_default().to_owned();
            let status = StatusResponse { disk_error, disk_free_bytes: free_mib << 20, ..StatusResponse::default() };
            let row = answered(Answer { address: "hub:7443", status: &status });
            assert_eq!((row["error"].as_str(), low_disk(&row).is_some()), (error, warns), "{row}");
        }
    }

    #[test]
    fn a_full_disk_behind_a_load_balancer_is_reported_by_another_node() {
        let member = Member { id: 2, reachable: true, disk_full: true, ..Member::default() };
        let status = StatusResponse { node_id: 1, members: vec![member.clone()], ..StatusResponse::default() };
        let survey = Survey([("hub:7443".to_owned(), Ok(status))].into());
        let row = silent(2, &survey.membership().nodes[&2], &survey, Some(&member), &[]);
        assert!(row["error"].as_str().unwrap().starts_with("the disk of hub node 2 is full"));
    }
}
