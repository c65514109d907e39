//! Runs other programs to their end.

use std::process::Stdio;

use anyhow::{Context, Result};
use hint::Hint;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

/// Runs a command with `input` as its standard input, and returns its standard output.
///
/// # Errors
/// It cannot be started, or it fails. The error has what it printed, and its own hint if it gave one.
pub async fn run(command: &mut Command, input: &str) -> Result<String> {
    let program = command.as_std().get_program().to_string_lossy().into_owned();
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    let mut child = command.spawn().with_context(|| format!("cannot run {program}"))?;
    let mut stdin = child.stdin.take().context("the command has no standard input")?;
    // A program that fails does not read its input to the end; its exit status tells.
    let (_, output) = tokio::join!(async move { stdin.write_all(input.as_bytes()).await }, child.wait_with_output());
    let output = output?;
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    if output.status.success() {
        return Ok(stdout.into_owned());
    }

    let text = format!("{program} failed:\n{stdout}{}", stderr.trim_end());
    Err(match hint::split(&text) {
        hint::Parts { message, hint: Some(hint) } => Hint::error(message, hint),
        hint::Parts { hint: None, .. } => anyhow::Error::msg(text),
    })
}
