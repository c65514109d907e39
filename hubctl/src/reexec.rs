//! Restarts commands where the fleet can be reached: with `ground: netns` most commands start themselves again inside
//! the fleet's management namespace, and with `ground: kind` with the fleet's kubeconfig.

use std::net::{SocketAddr, TcpListener};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::process::Command as Process;

use anyhow::{Context as _, Result};
use fleet::{Fleet, block};

use crate::cli::{Command, FleetCommand, TrustCommand};
use crate::context::Context;

/// Replaces this process by the same command inside the management namespace, if the command talks to a fleet that cannot be
/// reached from here; otherwise returns.
pub(crate) fn enter_fleet_network(context: &Context, command: &Command) -> Result<()> {
    // A missing fleet is reported by the command itself.
    let fleet = match command {
        Command::Fleet(FleetCommand::Up(_)) => None,
        Command::Fleet(_) => context.fleet().ok(),
        _ => selected_fleet(context),
    };
    let Some(fleet) = fleet else { return Ok(()) };

    use_fleet_kubeconfig(&fleet)?;
    if !needs_fleet_network(command) || !fleet.is_outside() {
        return Ok(());
    }

    let listener = match command {
        Command::Fleet(FleetCommand::Forward { local, .. }) => Some(bind(*local)?),
        _ => None,
    };
    Err(same_command(&fleet, listener)?.exec().into())
}

/// Replaces this process by the same command with the fleet's kubeconfig, if the fleet has one.
fn use_fleet_kubeconfig(fleet: &Fleet) -> Result<()> {
    let kubeconfig = fleet.layout.kubeconfig();
    if !kubeconfig.exists() || std::env::var_os("KUBECONFIG").is_some_and(|named| named == kubeconfig) {
        return Ok(());
    }
    let executable = fleet::executable::own_path()?;
    Err(Process::new(executable).args(std::env::args_os().skip(1)).env("KUBECONFIG", kubeconfig).exec().into())
}

fn selected_fleet(context: &Context) -> Option<Fleet> {
    Fleet::open(context.selected_fleet().ok()??.directory()).ok()
}

/// Like [`enter_fleet_network`], for a command that already has its listener. It gets the listener back if it stays.
pub(crate) fn enter_with_listener(
    context: &Context,
    listener: TcpListener,
    variable: Option<(&str, &str)>,
) -> Result<TcpListener> {
    match selected_fleet(context).filter(Fleet::is_outside) {
        Some(fleet) => Err(same_command(&fleet, Some(listener))?.envs(variable).exec().into()),
        None => Ok(listener),
    }
}

/// Set when standard input is a listener that was bound outside of the management namespace.
const ENV_LISTENER: &str = "ISTHMUS_LISTENER";

/// This command inside the management namespace. It inherits `listener`, whose clients are outside of the namespace.
fn same_command(fleet: &Fleet, listener: Option<TcpListener>) -> Result<Process> {
    let mut command = reexec_command(fleet, std::env::args_os().skip(1))?;
    if let Some(listener) = listener {
        command.stdin(OwnedFd::from(listener)).env(ENV_LISTENER, "stdin");
    }
    Ok(command)
}

/// The listener that was bound before this process moved.
pub(crate) fn inherited_listener() -> Result<Option<TcpListener>> {
    let inherit = |_| Ok(TcpListener::from(std::io::stdin().as_fd().try_clone_to_owned()?));
    std::env::var_os(ENV_LISTENER).map(inherit).transpose()
}

/// A listener for clients outside of the fleet: the inherited one, or a new one.
pub(crate) fn listener(local: SocketAddr) -> Result<TcpListener> {
    let listener = inherited_listener()?.map_or_else(|| bind(local), Ok)?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

fn bind(local: SocketAddr) -> Result<TcpListener> {
    TcpListener::bind(local).with_context(|| format!("cannot listen on {local}"))
}

/// This executable with other arguments, inside the management namespace of a fleet.
pub(crate) fn reexec_command(
    fleet: &Fleet,
    arguments: impl IntoIterator<Item = impl AsRef<std::ffi::OsStr>>,
) -> Result<Process> {
    let executable = fleet::executable::own_path()?;
    let words = fleet.enter_node()?;
    let mut command = Process::new(&words[0]);
    command.args(&words[1..]).arg(executable).args(arguments);
    command
        .env(block::ENV_REGISTRY, &fleet.state.registry)
        .env(crate::context::options::ENV_FLEET, fleet.layout.root());
    Ok(command)
}

/// Whether a command talks to listeners of a fleet.
fn needs_fleet_network(command: &Command) -> bool {
    match command {
        Command::Trust(TrustCommand::Peers(_) | TrustCommand::Accept(_)) => true,
        // It moves by itself, after it has opened the browser.
        Command::Dashboard(_) => false,
        Command::Demo(_)
        | Command::Analyze(_)
        | Command::Sample { .. }
        | Command::Completions { .. }
        | Command::Version { client: true }
        | Command::Install(_)
        | Command::Inject(_)
        | Command::Machine(_)
        | Command::Trust(_)
        | Command::Uninstall(_)
        | Command::Preflight(_)
        | Command::VerifyInstall(_)
        | Command::BugReport(_) => false,
        Command::Fleet(command) => !matches!(
            command,
            FleetCommand::Up(_)
                | FleetCommand::Down { .. }
                | FleetCommand::List
                | FleetCommand::Logs { .. }
                | FleetCommand::Kill { .. }
                | FleetCommand::Exec { .. }
                | FleetCommand::Wan(_)
                | FleetCommand::Echo { .. }
        ),
        _ => true,
    }
}
