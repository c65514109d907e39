//! `hubctl hub feature-level`.

use anyhow::Result;
use api::hub::Member;
use hint::Hint;
use hub_state::FeatureLevel;
use mesh::VERSION_MIN;
use serde_json::json;

use crate::context::Context;
use crate::output::{self, Table, note};

pub(super) async fn raise(context: &Context) -> Result<u8> {
    let hub = context.hub()?;
    let raised = hub.raise_feature_level().await?;
    let members = hub.probe_members().await?.members;
    if let Some(oldest) = members.iter().find(|member| supported(member) == Some(raised.level))
        && members.iter().any(|member| supported(member) > Some(raised.level))
    {
        let message = format!("node {} supports only level {}", oldest.id, raised.level);
        return Err(Hint::error(message, "upgrade every node first"));
    }
    print(context, raised.level, &members)
}

pub(super) async fn show(context: &Context) -> Result<u8> {
    let status = context.hub()?.probe_members().await?;
    print(context, status.feature_level, &status.members)
}

/// The highest level of a node; `None` if it did not say.
fn supported(member: &Member) -> Option<u32> {
    member.reachable.then_some(member.max_feature_level)
}

fn print(context: &Context, level: u32, members: &[Member]) -> Result<u8> {
    let by_all = members.iter().map(supported).min().flatten();
    let mut table = Table::new(&["NODE", "VERSION", "LEVEL", "SUPPORTS"]);
    let mut nodes = Vec::new();
    for member in members {
        let supports = supported(member).map_or_else(|| "unknown".to_owned(), |level| level.to_string());
        table.row([member.id.to_string(), member.version.clone(), level.to_string(), supports]);
        nodes.push(json!({"node": member.id, "version": member.version, "maxFeatureLevel": supported(member)}));
    }
    output::print(context.output, &table, &json!({"featureLevel": level, "maxFeatureLevel": by_all, "nodes": nodes}))?;
    if let Some(higher) = by_all.filter(|by_all| *by_all > level.max(FeatureLevel::FLOOR.get())) {
        note(&format!("every node supports level {higher}; --raise ends the downgrade to {VERSION_MIN}"));
    }
    Ok(0)
}
