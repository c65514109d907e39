//! The commands.

mod run;
mod show;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand, ValueEnum};
use wan::{Rebind, Request, SETTINGS, Status, parse_change, send_request};

/// Emulate a WAN between two network namespaces: delay, loss, rate, MTU, NAT and outages, adjustable at run time.
#[derive(Debug, Parser)]
#[command(name = "isthmus-wan", version)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create a TUN device in each namespace and forward packets between them until SIGTERM or SIGINT.
    Run(Box<run::Run>),
    /// Change the conditions of a running link. Nothing changes if any value is invalid.
    #[command(after_help = knobs())]
    Set {
        /// Control socket of the link.
        #[arg(long)]
        control: PathBuf,
        /// `left-to-right`, `right-to-left` or `both` (the default), each followed by conditions such as `delay=40ms`; `nat=left:ADDRESS,…`.
        #[arg(required = true)]
        words: Vec<String>,
    },
    /// Simulate NAT rebinding: give translated flows a new source port or address.
    Rebind {
        /// Control socket of the link.
        #[arg(long)]
        control: PathBuf,
        /// What to change.
        what: RebindTarget,
    },
    /// Show the settings and counters of a link.
    Show {
        /// Control socket of the link.
        #[arg(long)]
        control: PathBuf,
        /// Output format.
        #[arg(short, long, default_value = "text")]
        output: Output,
    },
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum RebindTarget {
    /// A new port on the same address.
    Port,
    /// The next NAT address, and a new port.
    Address,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Output {
    /// Human-readable text.
    Text,
    /// The status message of the control protocol, as JSON.
    Json,
}

fn knobs() -> String {
    let lines: Vec<_> = SETTINGS.iter().map(|knob| format!("  {}={}", knob.name, knob.form)).collect();
    format!(
        "Conditions (`off` restores the default):\n{}\nFor the whole link:\n  nat=left|right:ADDRESS[,ADDRESS…]|off",
        lines.join("\n")
    )
}

pub(crate) fn main() -> ExitCode {
    match execute(Cli::parse().command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let causes: Vec<_> = error.chain().skip(1).map(ToString::to_string).collect();
            let causes = if causes.is_empty() { String::new() } else { format!("\n    cause: {}", causes.join(": ")) };
            show::print_error(&format!("error: {error}{causes}"));
            ExitCode::FAILURE
        }
    }
}

fn execute(command: Command) -> anyhow::Result<()> {
    match command {
        Command::Run(run) => run.execute(),
        Command::Set { control, words } => {
            let change = parse_change(words.iter().map(String::as_str))?;
            let status = send_request(&control, &Request::Set { change })?;
            show::print(&show::conditions(&status))
        }
        Command::Rebind { control, what } => {
            let what = match what {
                RebindTarget::Port => Rebind::Port,
                RebindTarget::Address => Rebind::Address,
            };
            send_request(&control, &Request::Rebind { what }).map(drop).map_err(Into::into)
        }
        Command::Show { control, output } => {
            let status = send_request(&control, &Request::Show {})?;
            show::print(&rendered(&status, output)?)
        }
    }
}

fn rendered(status: &Status, output: Output) -> anyhow::Result<String> {
    match output {
        Output::Text => Ok(show::text(status)),
        Output::Json => Ok(serde_json::to_string_pretty(status)?),
    }
}
