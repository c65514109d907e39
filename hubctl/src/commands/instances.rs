//! `hubctl cluster instances` and `hubctl cluster handover`.

mod policies;

use ::mesh::model::ClusterName;
use ::mesh::timers::HANDOVER_DEADLINE;
use anyhow::Result;
use api::hub::{Cluster, FencedInstance, HandOverRequest, Instance};
use hint::Hint;
use serde::Serialize;
use serde_json::json;

use super::mesh::{record_of, records};
use crate::cli::Handover;
use crate::context::Context;
use crate::installation::recorded::{self, RecordedMember};
use crate::output::{self, Table, note};

#[derive(Serialize)]
struct Row<'a> {
    instance: &'a str,
    state: &'static str,
    running: bool,
    description: &'a str,
    shortfall: &'a str,
    /// The member that still reaches the gateways of the serving instance, if this one waits.
    witness: Option<&'a str>,
}

pub(super) async fn list(context: &Context, name: &ClusterName) -> Result<u8> {
    let hub = context.hub()?;
    let records = records(&hub).await?;
    let record = record_of(&records, name)?;
    let is_live = super::mesh::lease_is_live(Ok(hub), name.as_str()).await.map_err(anyhow::Error::msg)?;
    let mut rows = Vec::new();
    if let Some(Instance { id, description }) = &record.holder {
        rows.push(Row { instance: id, state: "serving", running: is_live, description, shortfall: "", witness: None });
    }
    for FencedInstance { instance, is_running, was_replaced, shortfall, witness, is_waiting } in &record.fenced {
        let Some(Instance { id, description }) = instance else { continue };
        let state = match (is_waiting, was_replaced) {
            (true, _) => "waiting",
            (false, true) => "replaced",
            (false, false) => "copy",
        };
        rows.push(Row {
            instance: id,
            state,
            running: *is_running,
            description,
            shortfall,
            witness: witness.as_deref(),
        });
    }
    let mut table = Table::new(&["INSTANCE", "STATE", "RUNNING", "WHERE", "NOT READY"]);
    for Row { instance, state, running, description, shortfall, .. } in &rows {
        table.row([*instance, state, if *running { "yes" } else { "no" }, description, shortfall].map(str::to_owned));
    }
    output::print(context.output, &table, &rows)?;
    for Row { instance: id, witness, .. } in rows.iter().filter(|it| it.running && it.state == "waiting") {
        let evidence = match witness {
            Some(witness) => format!("{witness} still reaches the gateways of the serving instance"),
            None => "the serving instance may still run".to_owned(),
        };
        note(&format!(
            "{id} waits, because {evidence}\nhint: repair the serving instance, stop one of the two, or run `hubctl cluster \
             handover {name} --to {id}`"
        ));
    }
    if rows.is_empty() {
        note(&format!("warning: nothing protects {name} from a copy\nhint: that needs a running agent"));
    }
    Ok(0)
}

pub(super) async fn hand_over(context: &Context, options: Handover) -> Result<u8> {
    let hub = context.hub()?;
    let name = &options.name;
    let records = records(&hub).await?;
    let record = record_of(&records, name)?;
    let successor = successor(record, &options)?;
    if let Some(holder) = record.holder.as_ref().filter(|holder| holder.id != successor.id && !options.force) {
        Box::pin(policies::check(context, name, [holder, &successor])).await?;
    }

    let request = HandOverRequest { cluster: name.to_string(), instance: successor.id.clone() };
    let revision = hub.hand_over(request).await?.revision;
    note(&format!("{successor} has the name {name}"));
    note(&format!(
        "calls move now, and connections to the previous instance end within {} s",
        HANDOVER_DEADLINE.as_secs()
    ));

    if let Some(joined_through) = recorded::context_of_instance(&successor.id) {
        let hub_roots = context.mesh()?.identity.roots.clone();
        recorded::add(RecordedMember { cluster: name.to_string(), context: joined_through, hub_roots })?;
    }
    if context.output.is_document() {
        output::document(context.output, &json!({"cluster": name, "instance": successor.id, "revision": revision}))?;
    }
    Ok(0)
}

/// Without `--to`, a replaced instance is no candidate, so that repeating the command does not undo it.
fn successor(record: &Cluster, Handover { name, to, force }: &Handover) -> Result<Instance> {
    let is_named = |instance: &Instance| Some(&instance.id) == to.as_ref();
    if let Some(holder) = record.holder.clone().filter(is_named) {
        return Ok(holder);
    }

    let is_meant = |it: &&FencedInstance| match to {
        Some(_) => it.instance.as_ref().is_some_and(is_named),
        None => it.is_running && !it.was_replaced,
    };
    let see = format!("pass an instance from `hubctl cluster instances {name}` to --to");
    let found = match Vec::from_iter(record.fenced.iter().filter(is_meant))[..] {
        [only] => only,
        [] if to.is_some() => return Err(Hint::error(format!("--to: {name} has no such instance"), see)),
        [] => {
            let hint = format!("start the new instance and wait 40 seconds, or {see}");
            return Err(Hint::error(format!("no new instance of {name} is running"), hint));
        }
        _ => return Err(Hint::error(format!("several copies of {name} are running"), see)),
    };

    let instance = found.instance.clone().unwrap_or_default();
    let obstacle = if found.is_running { found.shortfall.as_str() } else { "it is not running" };
    if obstacle.is_empty() {
        return Ok(instance);
    }
    if *force {
        note(&format!("warning: calls can fail, because {instance} is not ready: {obstacle}"));
        return Ok(instance);
    }
    Err(Hint::error(
        format!("{instance} cannot take over yet: {obstacle}"),
        "try again when it is ready, or pass --force",
    ))
}
