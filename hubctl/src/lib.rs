//! `hubctl`, the one tool an operator needs: the hub and its members, probes of every hop, and whole fleets on one machine.
//!
//! What it is not: a place for decisions. It prints what the components report about themselves, and makes changes
//! through the hub's API, a cluster's directory of manifests, or the `fleet` crate.
//!
//! **Invariant:** standard output is data only (tables, or a document with `-o json` and `-o yaml`); progress, errors
//! (`error: …`) and their `hint: …` go to standard error. Exit code 0: done; 1: failed; 2: wrong usage.
//!
//! Start reading at [`cli`], which lists the commands; each has a module in `commands`.

#![cfg_attr(not(fleets), expect(dead_code, reason = "the command line and its helpers are the same in every build"))]

mod access;
mod announce;
mod backup_file;
pub mod cli;
mod commands;
mod consent;
mod context;
mod credential;
#[cfg(fleets)]
mod demo;
mod failure;
mod findings;
mod gateway_health;
mod hub_nodes;
mod installation;
mod kubernetes;
mod live;
mod manifests;
mod os;
mod output;
#[cfg(fleets)]
mod reexec;
mod reference;
mod selection;
mod targets;

pub use reference::reference;

use std::process::ExitCode;

use clap::FromArgMatches as _;

/// Parses the command line, runs the command, prints what failed.
pub fn main() -> ExitCode {
    let matches = cli::Cli::with_help().get_matches();
    let mut cli = cli::Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    cli.options.note_origins(&matches);
    identity::install_crypto();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    let outcome = match runtime {
        Ok(runtime) => {
            let outcome = runtime.block_on(commands::run(cli));
            // A blocked read of a log or a terminal must not delay the exit.
            runtime.shutdown_background();
            outcome
        }
        Err(error) => Err(error.into()),
    };
    match outcome {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            output::note(&failure::describe(&error));
            ExitCode::from(1)
        }
    }
}
