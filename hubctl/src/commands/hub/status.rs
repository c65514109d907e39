//! `hubctl hub status`.

use anyhow::Result;
use api::hub::{Member, StatusResponse};
use serde_json::{Value, json};

use crate::context::Context;
use crate::failure::describe_hub_error;
use crate::hub_nodes::admin::{Admin, Answer, Survey};
use crate::hub_nodes::membership::{Node, even_voters, for_clients, role};
use crate::output::{self, Table, note};

/// The columns of the table, and the keys of the document that they show.
const COLUMNS: [(&str, &str); 11] = [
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
    ("ERROR", "error"),
];

/// Queries every node. Exit code 1 if one does not respond.
pub(super) async fn run(context: &Context) -> Result<u8> {
    let admin = Admin::new(context)?;
    let survey = admin.survey().await;
    let rows = rows(&admin, &survey).await;
    output::print(context.output, &table(&rows), &rows)?;
    if survey.answers().iter().all(|answer| answer.status.leader_id == 0) {
        note(
            "warning: no leader is known; if a majority of the voters is permanently lost, see `hubctl hub restore \
             --help`",
        );
    }
    if let Some(warning) = even_voters(&survey.membership().nodes) {
        note(&warning);
    }
    Ok(u8::from(rows.iter().any(|row| row["error"].is_string())))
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
    json!({
        "node": status.node_id, "address": address, "role": role, "term": status.term,
        "appliedIndex": status.applied_index, "revision": status.revision, "stateDigest": short_digest(status),
        "featureLevel": status.feature_level.max(1), "historyId": identity::hex(&status.history_id),
    })
}

/// A member that did not answer. Behind a load balancer or a tunnel that is no fault, if the others reach it.
fn silent(id: u64, node: &Node, survey: &Survey, probed: Option<&Member>, configured: &[String]) -> Value {
    let address = &for_clients(node).api;
    let mut row = json!({"node": id, "address": address, "role": role(node)});
    match (survey.0.get(address), probed) {
        (Some(Err(error)), _) if probed.is_none() || configured.contains(address) => {
            row["error"] = json!(describe_hub_error(error));
        }
        (_, Some(probed)) => row["appliedIndex"] = json!(probed.applied_index),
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
    let mut table = Table::new(&COLUMNS.map(|(title, _)| title));
    for row in rows {
        table.row(COLUMNS.map(|(_, key)| match &row[key] {
            Value::Null => String::new(),
            Value::String(text) => text.clone(),
            other => other.to_string(),
        }));
    }
    table
}
