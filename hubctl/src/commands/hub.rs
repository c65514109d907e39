//! `hubctl hub`.

mod backup;
mod compare;
pub(super) mod decisions;
mod feature_level;
mod joins;
mod members;
mod recover;
mod restore;
pub(super) mod status;

use anyhow::Result;
use hub_client::{InitRequest, Member};
use mesh::model::MeshId;

use crate::cli::{HubCommand, Verify};
use crate::context::Context;
use crate::hub_nodes::machines::Machines;
use crate::hub_nodes::membership::{even_voters, voters};
use crate::output::note;

pub(super) async fn run(context: &Context, command: HubCommand) -> Result<u8> {
    match command {
        HubCommand::Init { mesh_id, dir, members } => {
            let members = members.iter().map(|member| member.parse::<Member>()).collect::<Result<_, _>>()?;
            init(InitRequest { mesh_id: MeshId::new(mesh_id)?, dir, members })
        }
        HubCommand::Certificate(command) => Box::pin(super::certificates::run(context, command)).await,
        HubCommand::Status => status::run(context).await,
        HubCommand::Decisions(options) => decisions::run(context, options).await,
        HubCommand::Joins => joins::run(context).await,
        HubCommand::Issue(options) => Box::pin(members::issue(context, options)).await,
        HubCommand::Add(options) => Box::pin(members::add(context, options)).await,
        HubCommand::Promote(options) => members::promote(context, options).await,
        HubCommand::Remove(options) => Box::pin(members::remove(context, options)).await,
        HubCommand::Replace(options) => Box::pin(members::replace(context, options)).await,
        HubCommand::Backup(options) => backup::take(context, options).await,
        HubCommand::Restore(options) => Box::pin(restore::run(context, options)).await,
        HubCommand::Recover(options) => Box::pin(recover::run(context, options)).await,
        HubCommand::Verify(Verify { file: Some(file), .. }) => backup::verify(context, &file),
        HubCommand::Verify(Verify { file: None, timeout }) => compare::run(context, timeout).await,
        HubCommand::FeatureLevel { raise: true } => feature_level::raise(context).await,
        HubCommand::FeatureLevel { raise: false } => feature_level::show(context).await,
    }
}

fn init(request: InitRequest) -> Result<u8> {
    hub_client::init(&request)?;
    let (machines, nodes) = (Machines::at(&request.dir, request.mesh_id), voters(request.members));
    for id in nodes.keys().filter(|id| !machines.has_config(**id)) {
        machines.write_config(*id, &nodes)?;
    }
    note(&format!("wrote the hub's root, its nodes' directories and {}/operator.json", request.dir.display()));
    note("keep these files private; copy each hub-<id>/ directory to its node, and check data_dir in its hub.yaml");
    if let Some(warning) = even_voters(&nodes) {
        note(&warning);
    }
    Ok(0)
}
