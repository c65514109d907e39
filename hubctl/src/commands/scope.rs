//! `hubctl cluster scope`.

pub(super) mod enforcement;
mod impact;

use std::time::Duration;

use ::mesh::model::{ClusterName, Scope, ScopeRecord};
use admin_api::live::HISTORY_SECONDS;
use anyhow::Result;
use api::hub::{Cluster, Kind, ReadRequest, SetScopeRequest};
use hint::Hint;
use hub_client::HubClient;
use serde_json::json;

use super::mesh::{record_of, records};
use crate::cli::SetScope;
use crate::context::Context;
use crate::installation::Installation;
use crate::live;
use crate::output::{self, note};
use impact::Impact;

pub(super) async fn run(context: &Context, options: SetScope) -> Result<u8> {
    let hub = context.hub()?;
    let name = &options.name;
    let records = records(&hub).await?;
    let record = record_of(&records, name)?;
    let wanted =
        if options.unrestricted { Some(Scope::unrestricted()) } else { options.scope.over(record.restriction())? };
    if record.scope_set_at_ms == ScopeRecord::RESTORED_MS {
        let doubt =
            format!("the scope of {name} comes from a backup of the hub, and may have rights that were removed since");
        if options.scope.is_partial() {
            return Err(Hint::error(
                doubt,
                "pass all of --may-export, --may-import, --may-call-as and --peers this time",
            ));
        }
        if options.dry_run || wanted.is_none() {
            note(&format!("warning: {doubt}"));
        }
    }
    let scope = wanted.clone().or_else(|| record.restriction()).unwrap_or_else(Scope::unrestricted);
    let mut impact = Impact::on_exports(&scope, exports(&hub, name).await?);
    if wanted.is_some() && !options.dry_run {
        let request = SetScopeRequest {
            cluster: name.to_string(),
            scope: Some((&scope).into()),
            replaces_set_at_ms: record.scope_set_at_ms,
        };
        hub.set_scope(request).await?;
    }
    let installation = context.readable_clusters().await?;
    if options.dry_run {
        let measured = Box::pin(live::measure(&installation, Duration::from_secs(HISTORY_SECONDS))).await;
        let is_covered = |it: &&Cluster| {
            installation.cluster(&it.name).is_ok() && measured.problems.iter().all(|problem| problem.cluster != it.name)
        };
        let others = records.iter().filter(|it| it.name != name.as_str() && !is_covered(it));
        impact.uncovered = others.map(|it| it.name.clone()).collect();
        impact.add_calls(name, &scope, &measured);
        if is_covered(&record) {
            impact.uncovered.clear();
        }
    }
    let gaps = warn(name, &scope, &records, &installation).await;
    if context.output.is_document() {
        let document =
            json!({"cluster": name, "scope": scope, "dryRun": options.dry_run, "impact": impact, "enforcement": gaps});
        output::document(context.output, &document)?;
    } else {
        output::text(&format!("{name}: {scope}\n"))?;
        impact.print(options.dry_run)?;
    }
    Ok(0)
}

/// Warns of what keeps the scope of a future member from working, if the credential may read the members.
pub(super) async fn warn_before_join(context: &Context, name: &ClusterName, scope: &Scope) -> Result<()> {
    if let Ok(records) = records(&context.hub()?).await {
        warn(name, scope, &records, &context.readable_clusters().await?).await;
    }
    Ok(())
}

async fn warn(
    name: &ClusterName,
    scope: &Scope,
    records: &[Cluster],
    installation: &Installation,
) -> enforcement::Gaps {
    for peer in scope.peers.entries().filter(|peer| *peer != "*" && records.iter().all(|it| it.name != *peer)) {
        note(&format!("warning: --peers: {peer} is not a member\nhint: `hubctl clusters` lists the members"));
    }
    let gaps = enforcement::gaps(enforcement::peers(name.as_str(), scope, records), &installation.clusters).await;
    for gap in gaps.doubts() {
        note(&format!("warning: {gap}"));
    }
    gaps
}

async fn exports(hub: &HubClient, name: &ClusterName) -> Result<Vec<String>> {
    let request = ReadRequest { kind: Kind::Export.into(), cluster: name.to_string(), stale: false };
    Ok(hub.read(request).await?.resources.into_iter().filter_map(|resource| Some(resource.key?.name)).collect())
}
