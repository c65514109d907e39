//! Says on standard error which mesh a command is about to change, also if the command then fails.

use std::path::Path;

use hub_client::MemberFile;

use crate::access::{Access, Subject};
use crate::cli::{Command, HubCommand};
use crate::context::Context;
use crate::installation::fleet::{self, Fleet};
use crate::kubernetes::client::current_context;
use crate::kubernetes::home;
use crate::output::note;
use crate::selection::{Mesh, known};

/// Prints the line if the command changes something. If its target cannot be found, the command reports that.
pub(crate) fn mesh(context: &Context, command: &Command) {
    let access = Access::of(command);
    if access.is_change
        && let Some(description) = of_new_target(command).or_else(|| describe(context, access))
    {
        note(&format!("acting on {description}"));
    }
}

/// What only the command line describes, because this machine need not know it yet.
fn of_new_target(command: &Command) -> Option<String> {
    match command {
        Command::Hub(HubCommand::Init { mesh_id, dir, .. }) => {
            Some(format!("mesh {mesh_id} (new hub in {})", dir.display()))
        }
        Command::JoinCluster(options) => {
            let place = options.context.as_ref().map(|name| format!("context {name}"));
            let place = place.or_else(|| Some(options.data.as_ref()?.display().to_string())).unwrap_or_default();
            Some(format!("the mesh of the hub at {} (cluster {}, {place})", options.hub.join(","), options.name))
        }
        _ => None,
    }
}

fn describe(context: &Context, access: Access<'_>) -> Option<String> {
    let all = |each: Vec<String>| (!each.is_empty()).then(|| each.join("; "));
    let is_of_fleet = !access.needs_hub || context.named_credential().is_none();

    match access.subject {
        Subject::Mesh | Subject::Member(_) if is_of_fleet && let Some(fleet) = context.selected_fleet().ok()? => {
            Some(of_fleet(&fleet))
        }
        Subject::Mesh | Subject::HubDirectory(_) if access.needs_hub => of_hub(context),
        Subject::Mesh => {
            all(context.kubernetes_contexts().ok()?.iter().map(|named| of_context(context, &named.context)).collect())
        }
        Subject::Member(name) => {
            let mut contexts = context.kubernetes_contexts().ok()?.into_iter();
            Some(of_context(context, &contexts.find(|it| it.cluster.as_ref().unwrap_or(&it.context) == name)?.context))
        }
        Subject::Kubernetes(name) => {
            let named = name.map(str::to_owned).or_else(|| context.options().contexts.first().cloned());
            Some(of_context(context, &named.or_else(|| current_context().ok())?))
        }
        Subject::Agents(directories) => all(directories.iter().map(|directory| of_agent(directory)).collect()),
        Subject::Fleet(directory) => {
            Some(of_fleet(&fleet::open(directory.or(context.options().fleet.as_deref())).ok()?))
        }
        Subject::HubDirectory(_) | Subject::OptionalMesh | Subject::Machine | Subject::Demo | Subject::Nothing => None,
    }
}

fn of_fleet(fleet: &Fleet) -> String {
    let place = format!("fleet {} in {}", fleet.name(), fleet.directory().display());
    // After `fleet up --no-install`, `install hub` names the mesh, whatever the fleet file says.
    let mesh_id = known::of_directory(fleet.directory()).and_then(|mesh| mesh.identity.mesh_id);
    mesh_id.map(|id| format!("mesh {id} ({place})")).unwrap_or(place)
}

fn of_hub(context: &Context) -> Option<String> {
    let Mesh { identity, credential, .. } = context.mesh().ok()?;
    let mesh_id = identity.mesh_id.as_ref()?;
    let path = credential.as_ref()?;
    if path.is_dir() {
        return Some(format!("mesh {mesh_id} (with the root key in {})", path.display()));
    }

    let place = match Vec::from_iter(home::installations_of(path).into_iter().map(|hub| hub.context)).as_slice() {
        [] => format!("at {}", context.read_operator().ok()?.api_addresses.join(",")),
        [only] => format!("on context {only}"),
        several => format!("on contexts {}", several.join(", ")),
    };
    Some(format!("mesh {mesh_id} (hub {place}, credential {})", path.display()))
}

fn of_context(context: &Context, name: &str) -> String {
    let mesh = context.known_meshes().iter().find(|mesh| mesh.has_context(name));
    match mesh.and_then(|mesh| mesh.identity.mesh_id.as_ref()) {
        Some(mesh_id) => format!("mesh {mesh_id} (context {name})"),
        None => format!("the mesh of context {name}"),
    }
}

fn of_agent(directory: &Path) -> String {
    match MemberFile::load(directory) {
        Ok(member) => format!("mesh {} (cluster {}, agent in {})", member.mesh_id, member.cluster, directory.display()),
        Err(_) => format!("the mesh of the agent in {}", directory.display()),
    }
}
