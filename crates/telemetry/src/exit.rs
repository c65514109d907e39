//! How a process says why it ends.

use std::fmt::Display;
use std::io::Write as _;
use std::process::ExitCode;

/// What `main` returns. An error becomes the last thing on stderr, with its causes (`{:#}`) and whatever the log filter.
///
/// An error that `main` returns itself is printed with a backtrace where `RUST_BACKTRACE` is set. That pushes the reason
/// out of the few last lines that `hubctl`, `systemctl status` and Kubernetes show.
pub fn exit_code(outcome: Result<(), impl Display>) -> ExitCode {
    let Err(error) = outcome else { return ExitCode::SUCCESS };
    // If stderr is closed, only the exit code reports the error.
    let _ = writeln!(std::io::stderr(), "error: {error:#}");
    ExitCode::FAILURE
}
