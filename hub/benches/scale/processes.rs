//! The processes of a store, and what they use.

use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::Path;
use std::process::{Child, Command};
use std::time::Duration;

use anyhow::{Context as _, Result};

pub(crate) const NODES: usize = 3;
/// The unit of times in `/proc/<pid>/stat`.
const TICK: Duration = Duration::from_millis(10);

/// They end with this value.
pub(crate) struct Processes {
    commands: Vec<Command>,
    running: Vec<Child>,
    empty_kib: f64,
}

/// A loopback address that neither outgoing connections nor another run use.
pub(crate) fn own_ip() -> Ipv4Addr {
    let [_, _, a, b] = std::process::id().to_be_bytes();
    Ipv4Addr::new(127, 251, a, b)
}

/// Addresses that were free a moment ago.
pub(crate) fn free_addresses(count: usize) -> Result<Vec<SocketAddr>> {
    let bound = (0..count).map(|_| TcpListener::bind((own_ip(), 0))).collect::<Result<Vec<_>, _>>()?;
    Ok(bound.iter().map(TcpListener::local_addr).collect::<Result<_, _>>()?)
}

impl Processes {
    pub(crate) fn spawn(mut commands: Vec<Command>, logs: &Path) -> Result<Self> {
        for (node, command) in commands.iter_mut().enumerate() {
            let log = File::create(logs.join(format!("node-{}.log", node + 1)))?;
            command.stdout(log.try_clone()?).stderr(log);
        }
        let mut processes = Self { commands, running: Vec::new(), empty_kib: 0.0 };
        processes.start()?;
        Ok(processes)
    }

    pub(crate) fn start(&mut self) -> Result<()> {
        for command in &mut self.commands {
            let child = command.spawn();
            self.running
                .push(child.with_context(|| format!("cannot start {:?}; hint: see --help", command.get_program()))?);
        }
        Ok(())
    }

    pub(crate) fn kill(&mut self) {
        for mut child in self.running.drain(..) {
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// User and system time of all nodes together.
    pub(crate) fn cpu(&self) -> Result<Duration> {
        let mut ticks = 0;
        for child in &self.running {
            let stat = fs::read_to_string(format!("/proc/{}/stat", child.id()))?;
            let (_, fields) = stat.rsplit_once(')').context("stat has no name")?;
            ticks += fields.split_whitespace().skip(11).take(2).map(str::parse::<u32>).sum::<Result<u32, _>>()?;
        }
        Ok(TICK * ticks)
    }

    /// Resident memory of the average node.
    pub(crate) fn resident_kib(&self) -> Result<f64> {
        let mut total = 0.0;
        for child in &self.running {
            let status = fs::read_to_string(format!("/proc/{}/status", child.id()))?;
            let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).context("a node has ended")?;
            total += line.trim_end_matches("kB").trim().parse::<f64>()?;
        }
        Ok(total / NODES as f64)
    }

    /// Takes the baseline of [`grown_kib`](Self::grown_kib).
    pub(crate) fn mark_empty(&mut self) -> Result<()> {
        self.empty_kib = self.resident_kib()?;
        Ok(())
    }

    pub(crate) fn grown_kib(&self) -> Result<f64> {
        Ok(self.resident_kib()? - self.empty_kib)
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.kill();
    }
}
