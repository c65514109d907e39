//! The network mode of a fleet (`ground`), and whether this machine supports it.

use std::fmt;
use std::process::{Command, Stdio};

use anyhow::Result;
use hint::Hint;
use serde::{Deserialize, Serialize};

use crate::process::path_with_sbin;

/// The network mode of a fleet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NetworkMode {
    /// Addresses in 127.0.0.0/8 and explicit proxies. Needs no privileges; no boundary between local users.
    #[default]
    Loopback,
    /// A network and a mount namespace per pod, gateway, agent, hub node and DNS shim. Needs root or user namespaces.
    Netns,
    /// A Kubernetes cluster for each cluster. Needs a Docker Engine, `kind` and `kubectl`.
    Kind,
}

/// The tools that `netns` needs: iproute2, nftables and util-linux.
const TOOLS: [(&str, &str); 4] =
    [("ip", "iproute2"), ("nft", "nftables"), ("nsenter", "util-linux"), ("unshare", "util-linux")];

/// Everything that `up` needs from the kernel, in namespaces that end with the script.
const PROBE_SCRIPT: &str = "ip link set lo up && ip link add trial0 type veth peer name trial1 \
    && ip link add trial2 type bridge && nft add table inet trial && echo 1 > /proc/sys/net/ipv4/ip_forward \
    && mount --bind /etc/hosts /etc/resolv.conf";

impl NetworkMode {
    /// Every network mode, in the order that messages list them.
    pub const ALL: [Self; 3] = [Self::Loopback, Self::Netns, Self::Kind];

    /// The name used in files and on the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Loopback => "loopback",
            Self::Netns => "netns",
            Self::Kind => "kind",
        }
    }

    /// The network mode of a name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|ground| ground.as_str() == name)
    }

    /// Tries the network mode on this machine. The error contains what is missing, with a hint.
    pub fn check(self) -> Result<()> {
        match self {
            Self::Loopback => Ok(()),
            Self::Netns => check_netns(),
            Self::Kind => check_kind(),
        }
    }
}

impl fmt::Display for NetworkMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Whether root creates the namespaces; otherwise they are created inside a user namespace.
pub(crate) fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// The command prefix that creates new namespaces, outside of any user namespace that a fleet has.
pub(crate) fn unshare_command() -> Vec<String> {
    let user: &[&str] = if is_root() { &[] } else { &["--user", "--map-root-user"] };
    ["unshare"].iter().chain(user).chain(&["--net", "--mount", "--"]).map(|word| (*word).to_owned()).collect()
}

fn check_kind() -> Result<()> {
    for words in [&["kind", "version"][..], &["kubectl", "version", "--client"], &["docker", "version"]] {
        let why = match Command::new(words[0]).args(&words[1..]).output() {
            Ok(output) if output.status.success() => continue,
            Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
            Err(error) => error.to_string(),
        };
        let message = format!("`ground: kind` needs {}, but `{}` fails: {why}", words[0], words.join(" "));
        return Err(Hint::error(message, "install kind and kubectl, and start a Docker Engine"));
    }
    Ok(())
}

fn check_netns() -> Result<()> {
    for (tool, package) in TOOLS {
        let found = Command::new(tool).env("PATH", path_with_sbin()).arg("--version").output();
        if found.is_err() {
            let hint = format!("install it (Debian: {package}), or use --ground loopback");
            return Err(Hint::error(format!("`ground: netns` needs `{tool}`, which is not installed"), hint));
        }
    }
    let words = unshare_command();
    let mut trial = Command::new(&words[0]);
    trial.env("PATH", path_with_sbin());
    let tried = trial.args(&words[1..]).args(["sh", "-c", PROBE_SCRIPT]).stdin(Stdio::null()).output()?;
    if tried.status.success() {
        return Ok(());
    }
    let stderr = String::from_utf8_lossy(&tried.stderr);
    let who = if is_root() { "root" } else { "this user" };
    let message = format!(
        "{who} is not allowed to create network namespaces on this machine: {}",
        stderr.trim().replace('\n', "; ")
    );
    let hint = "run as root with CAP_SYS_ADMIN and CAP_NET_ADMIN, allow unprivileged user namespaces, or use --ground \
         loopback";
    Err(Hint::error(message, hint))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_network_mode_is_found_by_its_name() {
        for ground in NetworkMode::ALL {
            assert_eq!(NetworkMode::parse(ground.as_str()), Some(ground));
        }
        assert_eq!(NetworkMode::parse("cloud"), None);
    }
}
