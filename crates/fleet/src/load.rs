//! Load from a workload of a fleet. The generator is a process of `isthmus-playground`, so that it can run in a pod.

mod summary;

use std::process::Stdio;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result};
use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

use crate::handle::{Fleet, PLAYGROUND};
use crate::kind;
use crate::network_mode::NetworkMode;

pub use summary::{Recovery, RequestRecord, Summary, recovery, summarize};

/// A running `isthmus-playground load`. It ends with its standard input, so also when this is dropped.
#[derive(Debug)]
pub struct LoadProcess {
    child: Child,
    output: Lines<BufReader<ChildStdout>>,
    /// By the wall clock, which pods on this machine share.
    started: SystemTime,
}

impl Fleet {
    /// Starts `rate` requests per second from a workload, `<cluster>/<workload>`.
    pub async fn start_load(&self, workload: &str, url: &str, rate: u32) -> Result<LoadProcess> {
        let mut command;
        if self.plan().ground == NetworkMode::Kind {
            command = kind::exec_command(self, workload).await?;
            command.args([PLAYGROUND, "load"]);
        } else {
            command = Command::new(self.executable(PLAYGROUND)?);
            command.args(["load", "--proxy", &self.meshed_pod(workload)?.1.proxy().to_string()]);
        }
        command.args(["--rate", &rate.to_string(), url]);
        LoadProcess::start(command).await
    }
}

impl LoadProcess {
    /// Runs a command that starts the generator, and waits until it sends.
    pub async fn start(mut command: Command) -> Result<Self> {
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child = child.context("cannot start the load generator")?;
        let mut output = BufReader::new(child.stdout.take().context("the load generator has no output")?).lines();
        let started = next_document(&mut output).await?;
        Ok(Self { child, output, started })
    }

    /// Time since the start of the load: the clock of [`RequestRecord::due`].
    pub fn elapsed(&self) -> Duration {
        self.started.elapsed().unwrap_or_default()
    }

    /// Starts no more requests, waits for those in flight, and returns all records in the order in which they were due.
    pub async fn stop(mut self) -> Result<Vec<RequestRecord>> {
        drop(self.child.stdin.take());
        let records = next_document(&mut self.output).await?;
        self.child.wait().await?;
        Ok(records)
    }
}

async fn next_document<T: DeserializeOwned>(output: &mut Lines<BufReader<ChildStdout>>) -> Result<T> {
    let line = output.next_line().await?.context("the load generator exited without a report")?;
    serde_json::from_str(&line).context("the report of the load generator is malformed")
}
