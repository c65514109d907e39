//! Rejects a global option that a command would ignore, because it has a target of another kind.

use anyhow::Result;
use hint::Hint;

use crate::access::{Access, Subject};
use crate::cli::{Command, MachineCommand};
use crate::context::options::GlobalOptions;
use crate::installation::fleet;
use crate::selection::Origin;

/// A global option, and whether it is given.
type Given = (&'static str, bool);

/// Variables of the environment are only defaults, so they never conflict.
pub(crate) fn check(options: &GlobalOptions, command: &Command) -> Result<()> {
    let contexts = ("--context", !options.contexts.is_empty());
    let installation = ("--installation", options.installation_file.is_some());
    let fleet = ("--fleet", options.fleet_option().is_some());

    match Access::of(command).subject {
        Subject::Demo => refuse(&[contexts, installation, fleet], "a new fleet of its own"),
        Subject::Machine if uses_default_machine(command) => {
            refuse(&[contexts, installation, fleet], "this machine, or on the one in --dir")
        }
        Subject::Machine => refuse(&[contexts], "this machine"),
        Subject::Agents(_) if matches!(command, Command::Register(_)) => refuse(&[contexts], "this machine"),
        Subject::Kubernetes(_) => {
            let fleet = (fleet.0, fleet.1 && !has_contexts_of_fleet(options));
            refuse(&[installation, fleet], "the Kubernetes cluster of --context")
        }
        Subject::Fleet(own) => {
            let operator =
                ("--operator", options.operator.is_some() && options.operator_origin() == Origin::CommandLine);
            let contexts = (contexts.0, contexts.1 && !has_contexts_of_fleet(options));
            refuse(&[installation, contexts, operator], "a fleet")?;

            let Some((own, named)) = own.zip(options.fleet_option()) else { return Ok(()) };
            let [one, other] = [own, named].map(|path| path.canonicalize().or_else(|_| std::path::absolute(path)).ok());
            refuse(&[("--fleet", one != other)], &format!("the fleet in {}", own.display()))
        }
        Subject::Mesh | Subject::OptionalMesh | Subject::Member(_) => Ok(()),
        Subject::Agents(_) | Subject::HubDirectory(_) | Subject::Nothing => Ok(()),
    }
}

/// `join` and `leave` also act on a hub, which a fleet can name.
fn uses_default_machine(command: &Command) -> bool {
    let Command::Machine(machine) = command else { return false };
    machine.dir.is_none() && !matches!(machine.command, MachineCommand::Join(_) | MachineCommand::Leave { .. })
}

fn refuse(options: &[Given], target: &str) -> Result<()> {
    options.iter().find(|(_, is_given)| *is_given).map_or(Ok(()), |(option, _)| {
        Err(Hint::error(
            format!("{option} names another target: this command acts on {target}"),
            format!("omit {option}"),
        ))
    })
}

/// Whether the fleet runs on kind, and has all named contexts.
fn has_contexts_of_fleet(options: &GlobalOptions) -> bool {
    let own = fleet::open(options.fleet.as_deref()).ok().and_then(|fleet| fleet.kind_contexts());
    own.is_some_and(|own| options.contexts.iter().all(|name| own.iter().any(|it| it.context == *name)))
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;
    use crate::cli::{Cli, EXAMPLES};

    #[test]
    fn a_fleet_command_rejects_a_credential() {
        let Cli { options, command } = Cli::parse_from(["hubctl", "--operator", "other.json", "fleet", "down"]);
        let error = check(&options, &command).unwrap_err().to_string();
        assert!(error.contains("--operator names another target"), "{error}");
    }

    /// Every command has an example.
    #[test]
    fn a_command_with_a_target_of_its_own_rejects_the_others() {
        for example in EXAMPLES {
            let words = example.split(' ').map(|word| word.trim_matches('\''));
            let Cli { mut options, command } = Cli::parse_from(["hubctl"].into_iter().chain(words));
            let subject = Access::of(&command).subject;
            if !matches!(subject, Subject::Demo | Subject::Machine | Subject::Kubernetes(_) | Subject::Fleet(_)) {
                continue;
            }

            options.contexts = vec!["elsewhere".to_owned()];
            options.fleet = Some("/nonexistent".into());
            let error = check(&options, &command).expect_err(example).to_string();
            assert!(error.contains("names another target"), "{example}: {error}");
        }
    }
}
