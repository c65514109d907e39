//! Commands that run inside the namespaces of a fleet.
//!
//! With `ground: netns`, clients of a fleet run in its management namespace: `hubctl` starts itself again there
//! ([`Fleet::is_outside`], [`Fleet::enter_node`]). Processes of the fleet start inside their own namespaces
//! ([`Fleet::enter`]).

use std::net::IpAddr;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hint::Hint;
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use tokio::net::TcpSocket;

use crate::handle::Fleet;
use crate::network::{self, NODE, Namespace, NamespaceRole};
use crate::network_mode::{self, NetworkMode};
use crate::plan::ProcessPlan;
use crate::process::PidRecord;

/// The network namespace of a process of a fleet.
#[derive(Debug, Clone, Copy)]
pub struct NetworkNamespace {
    /// The process that keeps it open.
    holder: i32,
}

impl NetworkNamespace {
    /// An IPv4 socket inside the namespace, which reaches its loopback addresses as a forwarded port of a pod does. The
    /// caller must be in the fleet's management namespace.
    pub fn socket(self) -> std::io::Result<TcpSocket> {
        let namespace = std::fs::File::open(format!("/proc/{}/ns/net", self.holder))?;
        // A socket stays in the namespace in which it was created, so only a short-lived thread has to enter.
        let entering = std::thread::spawn(move || {
            move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network))?;
            TcpSocket::new_v4()
        });
        entering.join().map_err(|_| std::io::Error::other("the thread that enters the namespace failed"))?
    }
}

impl Fleet {
    /// Whether the calling process is outside of the fleet's network and cannot reach its listeners.
    pub fn is_outside(&self) -> bool {
        if self.plan().ground != NetworkMode::Netns {
            return false;
        }
        let node = self.record(&network::pause_process(NODE)).filter(PidRecord::is_alive);
        node.is_some_and(|node| !shares_namespace(node.pid, "net"))
    }

    /// The command prefix for the management namespace, with the files of the caller.
    pub fn enter_node(&self) -> Result<Vec<String>> {
        self.nsenter(NODE, &["--net"])
    }

    /// The command prefix for a namespace: its network and its `/etc`.
    pub fn enter(&self, namespace: &str) -> Result<Vec<String>> {
        self.nsenter(namespace, &["--net", "--mount"])
    }

    /// Like `enter`, but in the working directory of the caller.
    pub fn enter_here(&self, namespace: &str) -> Result<Vec<String>> {
        let here = std::env::current_dir().context("the working directory does not exist")?;
        self.nsenter(namespace, &["--net", "--mount", &format!("--wdns={}", here.display())])
    }

    /// The network namespace of the process that has an address. `None` if all processes share the machine's network.
    pub fn network_of(&self, address: IpAddr) -> Result<Option<NetworkNamespace>> {
        if self.plan().ground != NetworkMode::Netns {
            return Ok(None);
        }
        let has_address = |it: &Namespace| matches!(it.role, NamespaceRole::Member(own) if own == address);
        let namespace = network::namespaces(self.plan()).into_iter().find(has_address);
        let namespace = namespace.with_context(|| format!("no process of the fleet has the address {address}"))?;
        Ok(Some(NetworkNamespace { holder: self.holder(&namespace.name)?.pid }))
    }

    fn nsenter(&self, namespace: &str, parts: &[&str]) -> Result<Vec<String>> {
        let holder = self.holder(namespace)?;
        let mut words = vec!["nsenter".to_owned(), format!("--target={}", holder.pid)];
        if !shares_namespace(holder.pid, "user") {
            words.extend(["--user".to_owned(), "--preserve-credentials".to_owned()]);
        }
        words.extend(parts.iter().map(|part| (*part).to_owned()));
        words.push("--".to_owned());
        Ok(words)
    }

    /// The process that keeps a namespace open.
    pub(crate) fn holder(&self, namespace: &str) -> Result<PidRecord> {
        let pause = network::pause_process(namespace);
        self.record(&pause).filter(PidRecord::is_alive).ok_or_else(|| {
            let hint =
                format!("recreate it with `hubctl fleet start {pause}`; then start the processes that ran in it");
            Hint::error(format!("the namespace {namespace} does not exist"), hint)
        })
    }

    /// A namespace by name, for messages to people.
    pub fn namespace(&self, name: &str) -> Result<Namespace> {
        let all = if self.plan().ground == NetworkMode::Netns { network::namespaces(self.plan()) } else { Vec::new() };
        all.into_iter().find(|namespace| namespace.name == name).ok_or_else(|| {
            let hint = "`hubctl fleet status` lists the namespaces as <namespace>/pause";
            Hint::error(format!("there is no namespace {name:?}"), hint)
        })
    }

    /// The command of the process that creates a namespace and keeps it open.
    pub(crate) fn pause_command(&self, process: &ProcessPlan) -> Result<Vec<String>> {
        let namespace = self.namespace(process.namespace.as_deref().unwrap_or_default())?;
        let script = self.layout.namespace(&namespace.name).join("setup.sh");
        let script = script.to_str().map(str::to_owned).context("the fleet's directory is not valid UTF-8")?;
        let run = ["sh".to_owned(), script];
        let Some(parent) = namespace.parent(self.plan()) else {
            return Ok([network_mode::unshare_command(), run.into()].concat());
        };
        // In the user namespace of the first one, if it has one.
        let enter =
            if shares_namespace(self.holder(NODE)?.pid, "user") { Vec::new() } else { self.nsenter(NODE, &[])? };
        let unshare = ["unshare", "--net", "--mount", "--"].map(str::to_owned);
        let parent = self.holder(&parent)?.pid.to_string();
        Ok([enter, unshare.into(), run.into(), vec![parent]].concat())
    }
}

/// Whether a process and the caller are in the same namespace of a type, as `/proc/<pid>/ns` names them.
fn shares_namespace(pid: i32, kind: &str) -> bool {
    let of = |process: &str| std::fs::read_link(Path::new("/proc").join(process).join("ns").join(kind)).ok();
    let (theirs, ours): (Option<PathBuf>, Option<PathBuf>) = (of(&pid.to_string()), of("self"));
    theirs.is_some() && theirs == ours
}
