//! One `isthmus-hub` process, with its disk and its clock.

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::nemesis::disk::Disk;
use crate::nemesis::network::{Host, api_address, ip, join_address};
use crate::nemesis::sandbox::{run_line, setting};

pub(crate) const MESH: &str = "nemesis";
/// So few that a node that was away for some seconds needs a snapshot.
const SNAPSHOT_EVERY: u64 = 25;
static LIBFAKETIME: LazyLock<String> = LazyLock::new(|| run_line("faketime -m now printenv LD_PRELOAD"));

pub(crate) struct Node {
    pub(crate) id: u64,
    pub(crate) disk: Disk,
    /// It lost data that it cannot rebuild, and may give up whenever it notices.
    pub(crate) is_damaged: bool,
    /// Its disk had no byte left, which the process need not survive.
    pub(crate) may_crash: bool,
    host: Host,
    /// The path of its configuration, log and clock, without the extension.
    files: PathBuf,
    process: Option<Child>,
    tracer: Option<Child>,
}

pub(crate) fn program() -> PathBuf {
    setting("ISTHMUS_NEMESIS_HUB").unwrap_or_else(|| env!("CARGO_BIN_EXE_isthmus-hub").into())
}

impl Node {
    /// Starts a node whose certificate was issued. `ids` are those of all nodes, by host.
    pub(crate) fn create(directory: &Path, host: Host, ids: &[u64]) -> Self {
        let id = ids[host];
        let files = directory.join(format!("hub-{id}"));
        let disk = Disk::over(files.clone());
        let mut node = Self { id, disk, is_damaged: false, may_crash: false, host, files, process: None, tracer: None };
        node.configure(ids);
        node.set_clock(0);
        node.start();
        node
    }

    /// An emptied node asks the members of its configuration about its id. If they are all gone, it waits for ever.
    pub(crate) fn configure(&self, ids: &[u64]) {
        let Self { id, host, ref files, .. } = *self;
        let member = |(host, id)| json!({"id": id, "api": api_address(host), "join": join_address(host)});
        let config = json!({
            "node_id": id,
            "mesh_id": MESH,
            "data_dir": files,
            "listen": {"api": api_address(host), "join": join_address(host), "admin": format!("{}:15020", ip(host))},
            "members": ids.iter().enumerate().map(member).collect::<Value>(),
            "snapshot_every": SNAPSHOT_EVERY,
        });
        self.replace_file("yaml", &format!("{config:#}"));
    }

    /// Does nothing if it was started already.
    pub(crate) fn start(&mut self) {
        if self.process.is_some() {
            return;
        }
        let log = File::options().create(true).append(true).open(self.files.with_extension("log")).unwrap();
        let mut command = Command::new("nsenter");
        command.arg(format!("--net=/run/netns/host{}", self.host));
        command.args(["env", &format!("LD_PRELOAD={}", LIBFAKETIME.trim())]);
        command.arg(program()).arg("--config").arg(self.files.with_extension("yaml"));
        command.env("FAKETIME_TIMESTAMP_FILE", self.files.with_extension("clock"));
        command.envs([
            ("FAKETIME_CACHE_DURATION", "1"),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
            ("RUST_BACKTRACE", "0"),
        ]);
        self.process = Some(command.stderr(log).spawn().unwrap());
    }

    /// A process that ended by itself stays for [`take_exit`](Self::take_exit): a fault must not hide a crash.
    pub(crate) fn kill(&mut self) {
        let was_running = self.pid().is_some();
        self.signal(Signal::KILL);
        self.end_tracer();
        if let Some(mut process) = self.process.take_if(|_| was_running) {
            process.wait().unwrap();
        }
    }

    pub(crate) fn signal(&mut self, signal: Signal) {
        if let Some(pid) = self.pid() {
            kill_process(pid, signal).unwrap();
        }
    }

    /// The status and the end of the log, if the process ended by itself.
    pub(crate) fn take_exit(&mut self) -> Option<String> {
        let status = self.process.as_mut()?.try_wait().unwrap()?;
        self.process = None;
        let log = fs::read_to_string(self.files.with_extension("log")).unwrap();
        let lines: Vec<_> = log.lines().collect();
        Some(format!("node {} ended with {status}:\n{}", self.id, lines[lines.len().saturating_sub(8)..].join("\n")))
    }

    /// The system clock jumps to this offset within two seconds.
    pub(crate) fn set_clock(&self, seconds: i64) {
        self.replace_file("clock", &format!("{seconds:+}\n"));
    }

    pub(crate) fn delay_syncs(&mut self, delay: Duration) {
        self.end_tracer();
        let Some(pid) = self.pid() else { return };
        let mut strace = Command::new("strace");
        strace.args(["-f", "-o/dev/null", "--trace=fsync,fdatasync", &format!("--attach={}", pid.as_raw_nonzero())]);
        strace.arg(format!("--inject=fsync,fdatasync:delay_enter={}", delay.as_micros()));
        let tracer = self.tracer.insert(strace.stderr(Stdio::piped()).spawn().unwrap());
        // Its first line says that it has attached.
        BufReader::new(tracer.stderr.as_mut().unwrap()).read_line(&mut String::new()).unwrap();
    }

    /// Ends every fault that can be ended.
    pub(crate) fn heal(&mut self) {
        self.end_tracer();
        self.set_clock(0);
        self.disk.free();
        self.signal(Signal::CONT);
        self.start();
    }

    fn replace_file(&self, extension: &str, text: &str) {
        let next = self.files.with_extension("next");
        fs::write(&next, text).unwrap();
        fs::rename(next, self.files.with_extension(extension)).unwrap();
    }

    fn pid(&mut self) -> Option<Pid> {
        let process = self.process.as_mut()?;
        process.try_wait().unwrap().is_none().then(|| Pid::from_child(process))
    }

    fn end_tracer(&mut self) {
        if let Some(mut tracer) = self.tracer.take() {
            tracer.kill().unwrap();
            tracer.wait().unwrap();
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
    }
}
