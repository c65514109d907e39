//! Turns the options and variables of a command into clues, from local files alone.

use std::path::{Path, PathBuf};

use hub_client::{MemberFile, OperatorCredential};

use super::{Clue, Identity, Mesh, Origin, Part, known};
use crate::access::{Access, Subject};
use crate::cli::Command;
use crate::context::options::{ENV_CONTEXT, ENV_FLEET, ENV_OPERATOR, GlobalOptions};
use crate::installation::NamedContext;
use crate::kubernetes::home::Home;

/// The clues of a command. The directories that they name are added to `known`.
pub(crate) fn of(options: &GlobalOptions, command: &Command, known: &mut Vec<Mesh>) -> Vec<Clue> {
    let mut clues = Vec::new();
    clues.extend(options.operator.as_ref().map(|path| of_credential(path, options.operator_origin(), known)));

    if let Some(directory) = &options.fleet {
        let origin = options.fleet_origin();
        let source = if origin == Origin::CommandLine { "--fleet" } else { ENV_FLEET };
        let identity = of_directory(directory, known);
        clues.push(Clue { source: source.to_owned(), origin, identity, part: Part::Fleet(directory.clone()) });
    }

    if let Some(path) = &options.installation_file {
        clues.push(on_command_line("--installation", Identity::default(), Part::File(path.clone())));
    }

    let origin = if options.contexts.is_empty() { Origin::Environment } else { Origin::CommandLine };
    clues.extend(options.named_contexts().into_iter().map(|context| of_context(context, origin, known)));
    clues.extend(of_subject(command, known));
    clues
}

/// A clue that only says which mesh is meant.
pub(crate) fn of_identity(source: &str, identity: Identity) -> Clue {
    on_command_line(source, identity, Part::Nothing)
}

fn on_command_line(source: &str, identity: Identity, part: Part) -> Clue {
    Clue { source: source.to_owned(), origin: Origin::CommandLine, identity, part }
}

fn of_credential(path: &Path, origin: Origin, known: &mut Vec<Mesh>) -> Clue {
    let file = if path.is_dir() { Home::at(path.to_owned()).operator() } else { path.to_owned() };
    // A pipe can be read only once, and this process may still be replaced by one in a fleet's network.
    let credential = file.is_file().then(|| OperatorCredential::load(&file).ok()).flatten();
    let identity = credential.map(|it| Identity::of_credential(&it)).unwrap_or_default();

    let beside = std::path::absolute(&file).ok().and_then(|file| known::of_directory(file.parent()?));
    beside.filter(|mesh| mesh.identity.is_same(&identity)).into_iter().for_each(|mesh| known::add(known, mesh));

    let source = if origin == Origin::CommandLine { "--operator" } else { ENV_OPERATOR };
    Clue { source: source.to_owned(), origin, identity, part: Part::Credential(path.to_owned()) }
}

fn of_directory(directory: &Path, known: &mut Vec<Mesh>) -> Identity {
    let Some(mesh) = known::of_directory(directory).filter(|mesh| mesh.identity.is_known()) else {
        return Identity::default();
    };

    let identity = mesh.identity.clone();
    known::add(known, mesh);
    identity
}

/// A cluster with hub nodes stands for that hub, even if it is a member of no mesh.
fn of_context(context: String, origin: Origin, known: &[Mesh]) -> Clue {
    let mut recorded = known.iter().flat_map(|mesh| mesh.recorded_contexts().iter().map(move |named| (mesh, named)));
    let recorded = recorded.find(|(_, named)| named.context == context);

    // The contexts of two fleets, or of a cluster that was created again, can have the same name.
    let hosts = Vec::from_iter(known.iter().filter(|mesh| mesh.hub_contexts.contains(&context)));
    let mesh = if let [only] = hosts[..] { Some(only) } else { recorded.map(|(mesh, _)| mesh) };

    let name = if origin == Origin::CommandLine { "--context" } else { ENV_CONTEXT };
    let source = format!("{name} {context}");
    let identity = mesh.map(|mesh| mesh.identity.clone()).unwrap_or_default();
    let cluster = recorded.and_then(|(_, named)| named.cluster.clone());
    Clue { source, origin, identity, part: Part::Context(NamedContext { context, cluster }) }
}

/// The options of single commands that name a mesh.
fn of_subject(command: &Command, known: &mut Vec<Mesh>) -> Vec<Clue> {
    let of_agent = |directory: &PathBuf| {
        let identity = Identity::of_member(&MemberFile::load(directory).ok()?);
        Some(of_identity(&format!("--data {}", directory.display()), identity))
    };

    match (command, Access::of(command).subject) {
        (Command::JoinCluster(options), Subject::Machine) => {
            vec![of_identity("--ca-hash", Identity::of_roots([options.ca_hash.clone()]))]
        }
        (_, Subject::Agents(directories)) => directories.iter().filter_map(of_agent).collect(),
        (_, Subject::HubDirectory(directory)) => vec![of_identity("--dir", of_directory(directory, known))],
        _ => Vec::new(),
    }
}
