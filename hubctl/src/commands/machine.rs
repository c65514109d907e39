//! `hubctl machine`: one Linux machine as an outbound-only cluster.

mod credential;
mod new_export;
mod ports;
mod status;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::{JoinConfig, MemberFile};
use machine::{Directory, ExportOptions, Settings, system};
use mesh::CollectTree as _;

use crate::cli::{CredentialArgs, JoinMachine, Leave, Machine, MachineCommand};
use crate::context::Context;
use crate::kubernetes::settings::explain_field;
use crate::output::note;

const PROGRAMS: [&str; 3] = ["isthmus-agent", "isthmus-gateway", "isthmus-sidecar"];

pub(super) async fn run(context: &Context, Machine { dir, command }: Machine) -> Result<u8> {
    let directory = match (&command, dir) {
        (MachineCommand::Child { program, arguments }, _) => match system::exec_child(program, arguments)? {},
        (MachineCommand::Join(JoinMachine { systemd: true, .. }), dir) => unit_directory(dir)?,
        (_, Some(path)) => Directory::new(path)?,
        (MachineCommand::Join(JoinMachine { token: Some(_), .. }), None) => system::user_directory()?,
        (MachineCommand::Join(JoinMachine { credential: Some(_), .. }), None) => system::user_directory()?,
        (_, None) => system::joined_directory()?,
    };
    if let Some(as_owner) = system::as_owner(&directory, &fleet::executable::own_path()?)? {
        return run_as_root(as_owner, &directory, &command);
    }
    match command {
        MachineCommand::Join(options) => join(&directory, options).await,
        MachineCommand::Run => supervise(&directory).await,
        MachineCommand::Export { target, local, protocol, to, to_all, shared } => {
            if let Some(code) = repeat_with_stored_proxy(&directory.load()?.1)? {
                return Ok(code);
            }
            let options = ExportOptions { to: to.or(to_all.then(Vec::new)), is_shared: shared };
            ports::export(&directory, &target, local, protocol, options).await
        }
        MachineCommand::Import { target, local, identity } => ports::import(&directory, &target, local, identity).await,
        MachineCommand::Remove { target } => {
            directory.update(|settings| settings.remove(&target))?;
            note(&format!("{target} is removed; its connections close within a few seconds"));
            Ok(0)
        }
        MachineCommand::Status => status::show(context, &directory).await,
        MachineCommand::Leave { offline } => leave(context, &directory, offline).await,
        MachineCommand::Child { .. } => unreachable!("it has replaced this process"),
    }
}

fn unit_directory(given: Option<PathBuf>) -> Result<Directory> {
    let directory = system::unit_directory()?;
    match given.is_none_or(|path| path == directory.path()) {
        true => Ok(directory),
        false => Err(Hint::error("the systemd unit has its own directory", "omit --dir or --systemd")),
    }
}

/// Repeats the command as the directory's owner, and then does what only root may do.
fn run_as_root(mut as_owner: Command, directory: &Directory, command: &MachineCommand) -> Result<u8> {
    as_owner.args(std::env::args_os().skip(1)).env(Machine::DIR_VARIABLE, directory.path());
    let was_member = directory.has_joined();
    if let MachineCommand::Join(options) = command {
        credential::hand_to(&mut as_owner, options);
    }
    if !as_owner.status().context("cannot run hubctl as the owner of the machine's directory")?.success() {
        return Ok(1);
    }

    if let MachineCommand::Join(options) = command {
        credential::delete_if_asked(options, was_member);
    }
    match command {
        MachineCommand::Join(JoinMachine { systemd: true, .. }) => system::set_unit_enabled(directory, true)?,
        MachineCommand::Leave { .. } => system::set_unit_enabled(directory, false)?,
        _ => {}
    }
    Ok(0)
}

async fn join(directory: &Directory, options: JoinMachine) -> Result<u8> {
    // Before the token is spent.
    programs()?;
    check_hub_options(&options)?;
    let relays: Vec<_> = options.relays.iter().map(ToString::to_string).collect();
    settings::agent::connectivity(true, ("--relay", &relays), ("", &[])).map_err(explain_field)?;
    let variable = |name: &str| Some((name.to_owned(), http_proxy::variable(name)?));
    let environment: BTreeMap<_, _> = http_proxy::VARIABLES.into_iter().filter_map(variable).collect_tree();
    let configure = |settings: &mut Settings| {
        // Repeating the command without them, as after a reboot, must not cut the machine off.
        if !options.relays.is_empty() {
            settings.relays.clone_from(&options.relays);
        }
        settings.environment.extend(environment);
    };
    let request = options.token.clone().zip(options.ca_hash.clone()).map(|(token, ca_hash)| JoinConfig {
        hub: options.hub.clone(),
        token,
        ca_hash,
        cluster: options.name.clone(),
        trust_domain: options.trust_domain.clone(),
        data_dir: directory.agent(),
    });

    let was_member = directory.has_joined();
    match (request, &options.credential) {
        (_, Some(file)) if !was_member => {
            hub_client::join_with_credential(credential::read(file)?, options.name.clone(), &directory.agent()).await?;
            directory.initialize(configure)?;
        }
        (Some(request), _) if !was_member => {
            hub_client::join(request).await?;
            directory.initialize(configure)?;
        }
        (request, _) => {
            refuse_other_name(directory, &options)?;
            if let Some(request) = request {
                join_again(directory, request).await?;
            }
            if !options.hub_addresses.is_empty() {
                let member = MemberFile { hub_addresses: options.hub_addresses.clone(), ..directory.load()?.0 };
                member.save(&directory.agent())?;
            }
            directory.update(|settings| {
                configure(settings);
                Ok(())
            })?;
        }
    }
    credential::delete_if_asked(&options, was_member);

    let (member, _) = directory.load()?;
    note(&format!(
        "{} is a member of mesh {}; its keys are in {}",
        member.cluster,
        member.mesh_id,
        directory.path().display()
    ));
    if options.systemd || directory.is_running()? { Ok(0) } else { supervise(directory).await }
}

/// Rejects invalid addresses of the hub, and warns about options that only a join with a token uses.
fn check_hub_options(options: &JoinMachine) -> Result<()> {
    let of_join = [
        ("--hub", !options.hub.is_empty()),
        ("--ca-hash", options.ca_hash.is_some()),
        ("--trust-domain", options.trust_domain.is_some()),
    ];
    if let Some((option, _)) = of_join.iter().find(|(_, is_given)| *is_given && options.token.is_none()) {
        note(&hint::join(
            &format!("warning: {option} has no effect without --token"),
            "omit it; if the hub has moved, pass the addresses that `hubctl hub status` shows with --hub-address",
        ));
    }

    options.hub_addresses.iter().find(|it| !hub_client::is_host_port(it)).map_or(Ok(()), |invalid| {
        Err(Hint::error(format!("--hub-address: invalid address {invalid:?}"), "use HOST:PORT"))
    })
}

/// A new token repairs a machine that was removed, or has missed a rotation of the hub's root.
async fn join_again(directory: &Directory, request: JoinConfig) -> Result<()> {
    if request.is_redeemed() {
        note("the token is not used, because the machine has joined with it already");
        return Ok(());
    }
    match hub_client::join(request).await.context("the machine has not joined again") {
        Ok(_) => note("the machine has joined again, and keeps its keys and settings"),
        Err(error) if directory.is_running()? => return Err(error),
        // The command may be what starts the machine after a reboot.
        Err(error) => note(&crate::failure::describe(&error).replacen("error", "warning", 1)),
    }
    Ok(())
}

fn refuse_other_name(directory: &Directory, options: &JoinMachine) -> Result<()> {
    match directory.load()?.0.cluster {
        name if name == options.name => Ok(()),
        name => Err(Hint::error(
            format!("this machine has joined as {name}"),
            "run `hubctl machine leave` first, or pass another --dir",
        )),
    }
}

/// The directory with hubctl and the programs that it starts.
fn programs() -> Result<PathBuf> {
    let mut directory = fleet::executable::own_path()?;
    directory.pop();
    match PROGRAMS.iter().find(|name| !directory.join(name).exists()) {
        None => Ok(directory),
        Some(name) => Err(Hint::error(
            format!("{name} is not in {}", directory.display()),
            "install the package `isthmus`, or put all programs of a release into one directory",
        )),
    }
}

async fn supervise(directory: &Directory) -> Result<u8> {
    let hubctl = fleet::executable::own_path()?;
    let programs = programs()?;
    let command_for = |program: &str| {
        let mut command = Command::new(&hubctl);
        command.args(["machine", "child"]).arg(programs.join(program)).arg("--");
        command
    };
    machine::supervise(directory, &command_for, &note).await?;
    Ok(0)
}

/// Runs this command again with the stored HTTP proxy, which may be the only way to the hub, and returns its exit code.
/// Returns `None` if this process has those variables already.
fn repeat_with_stored_proxy(settings: &Settings) -> Result<Option<u8>> {
    let unset: Vec<_> = settings
        .environment
        .iter()
        .filter(|(key, value)| !value.is_empty() && http_proxy::variable(key).is_none())
        .collect();
    if unset.is_empty() {
        return Ok(None);
    }

    let mut again = Command::new(fleet::executable::own_path()?);
    Ok(Some(u8::from(!again.args(std::env::args_os().skip(1)).envs(unset).status()?.success())))
}

async fn leave(context: &Context, directory: &Directory, is_offline: bool) -> Result<u8> {
    let (member, settings) = directory.load()?;
    if let Some(code) = repeat_with_stored_proxy(&settings)? {
        return Ok(code);
    }

    let name = member.cluster.to_string();
    if is_offline {
        note(&format!(
            "the hub was not told; if this was a copy of {name}, nothing is left to do; otherwise an operator must run \
             `hubctl cluster leave {name} --force`, which removes all its instances"
        ));
    } else {
        let options = Leave { name, force: true, credential: CredentialArgs { data: Some(directory.agent()) } };
        if let Err(error) = super::cluster::leave(context, options).await {
            let hint = "to delete the machine's keys without the hub, pass --offline";
            return Err(Hint::error(format!("the machine has not left: {}", crate::failure::of(&error).error), hint));
        }
    }
    directory.delete()?;
    note(&format!("the processes have stopped, and the keys in {} are deleted", directory.path().display()));
    Ok(0)
}
