//! The commands of the processes of the plan.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hint::Hint;

use super::Fleet;
use crate::layout::ANNOTATIONS;
use crate::network_mode::NetworkMode;
use crate::plan::{PodPlan, ProcessKind, ProcessPlan};
use crate::process::Launch;
use crate::{kind, network};

/// Environment variable that names the directory of the executables.
pub const ENV_BIN_DIR: &str = "ISTHMUS_BIN_DIR";

/// The executable with the echo server and the load generator.
pub const PLAYGROUND: &str = "isthmus-playground";

/// The executables that must be in one directory for a fleet. `hubctl` may be in another.
pub const BINARIES: [&str; 6] =
    ["isthmus-hub", "isthmus-agent", "isthmus-gateway", "isthmus-sidecar", "isthmus-dns", PLAYGROUND];

/// Finds the directory of the executables: `ISTHMUS_BIN_DIR`; else that of the running one, `libexec/isthmus` beside it,
/// or one in `PATH`.
pub fn find_binaries() -> Result<PathBuf> {
    if let Some(directory) = std::env::var_os(ENV_BIN_DIR) {
        let directory = std::path::absolute(directory)?;
        let missing: Vec<_> = BINARIES.into_iter().filter(|name| !directory.join(name).is_file()).collect();
        if missing.is_empty() {
            return Ok(directory);
        }
        let message = format!("{ENV_BIN_DIR}: {} has no {}", directory.display(), missing.join(", "));
        return Err(Hint::error(message, "set it to the directory that contains the executables, or unset it"));
    }
    let own = crate::executable::own_directory()?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    with_binaries(&own, std::env::split_paths(&path)).ok_or_else(|| {
        let message = format!("neither {} nor ../libexec/isthmus nor PATH has {}", own.display(), BINARIES.join(", "));
        Hint::error(message, format!("build them with `cargo build --bins`, install them, or set {ENV_BIN_DIR}"))
    })
}

/// The first directory that has all executables.
fn with_binaries(own: &Path, path: impl Iterator<Item = PathBuf>) -> Option<PathBuf> {
    let installed = own.parent().map(|prefix| prefix.join("libexec/isthmus"));
    let mut candidates =
        std::iter::once(own.to_owned()).chain(installed).chain(path.filter(|entry| entry.is_absolute()));
    candidates.find(|directory| BINARIES.iter().all(|name| directory.join(name).is_file()))
}

impl Fleet {
    /// The path of an executable: in `ISTHMUS_BIN_DIR`, or else with those that the fleet was started with. One that is not
    /// there is beside the running one, where an installed `hubctl` is.
    pub(crate) fn executable(&self, name: &str) -> Result<PathBuf> {
        let is_chosen = std::env::var_os(ENV_BIN_DIR).is_some();
        let with_others = if is_chosen { find_binaries()?.join(name) } else { self.state.binaries.join(name) };
        if with_others.is_file() { Ok(with_others) } else { Ok(crate::executable::own_directory()?.join(name)) }
    }

    /// How to start a process.
    pub fn launch(&self, process: &ProcessPlan) -> Result<Launch> {
        let (command, environment) = match process.kind {
            ProcessKind::App => {
                let (cluster, pod) = self.pod(process.name.trim_end_matches("/app"))?;
                (self.app(pod)?, pod.environment(&cluster.name))
            }
            ProcessKind::Wan => (self.wan_command(process)?, Vec::new()),
            ProcessKind::KubeProxy => (self.kube_proxy_command(process)?, Vec::new()),
            ProcessKind::Sidecar if process.namespace.is_some() => {
                (self.sidecar_with_capture(process)?, sidecar_environment())
            }
            ProcessKind::Sidecar => (self.component(process)?, sidecar_environment()),
            ProcessKind::Pause => (self.pause_command(process)?, Vec::new()),
            _ => (self.component(process)?, Vec::new()),
        };
        let command = match &process.namespace {
            Some(namespace) if process.kind != ProcessKind::Pause => [self.enter(namespace)?, command].concat(),
            _ => command,
        };
        Ok(Launch {
            command,
            environment,
            instance: self.state.instance.clone(),
            log: self.layout.log(&process.name),
            record: self.layout.pid(&process.name),
        })
    }

    fn component(&self, process: &ProcessPlan) -> Result<Vec<String>> {
        let config = self.config_of(process).with_context(|| format!("{} has no configuration file", process.name))?;
        let binary = text(&self.executable(process.kind.binary())?)?;
        Ok(vec![binary, "--config".to_owned(), text(&config)?])
    }

    /// The configuration file of a component of the mesh. `None` for any other process.
    pub(super) fn config_of(&self, process: &ProcessPlan) -> Option<PathBuf> {
        let cluster = process.cluster.as_deref().unwrap_or_default();
        let name = process.name.split('/').nth(1).unwrap_or_default();

        Some(match process.kind {
            ProcessKind::Hub => self.layout.root().join(&process.name).join("hub.yaml"),
            ProcessKind::Agent => self.layout.agent(cluster).join("agent.yaml"),
            ProcessKind::Gateway | ProcessKind::Edge => self.layout.component(cluster, name).join("gateway.yaml"),
            ProcessKind::Dns => self.layout.component(cluster, name).join("dns.yaml"),
            ProcessKind::Sidecar => self.layout.pod(cluster, name).join("sidecar.yaml"),
            ProcessKind::App | ProcessKind::Pause | ProcessKind::Wan | ProcessKind::KubeProxy => return None,
        })
    }

    /// An emulated link, with the addresses and routes that a direct one would have.
    fn wan_command(&self, process: &ProcessPlan) -> Result<Vec<String>> {
        let plan = self.plan();
        let link = plan.wan.iter().find(|link| network::wan_name(link) == process.name);
        let link = link.with_context(|| format!("{} is not in the plan", process.name))?;
        let binary = text(&self.executable(ProcessKind::Wan.binary())?)?;
        let mut words =
            vec![binary, "run".to_owned(), "--control".to_owned(), text(&self.layout.control(&process.name))?];
        words.extend(["--spec".to_owned(), serde_json::to_string(&link.link)?]);
        for (side, end) in [("left", 0), ("right", 1)] {
            let (local, remote) = (&link.between[end], &link.between[1 - end]);
            if plan.ground == NetworkMode::Kind {
                words.extend(kind::wan_end_args(self, link, side, local, remote)?);
                continue;
            }
            let holder = self.holder(&network::fabric_of(local))?.pid;
            words.extend([format!("--{side}"), format!("/proc/{holder}/ns/net")]);
            words.extend(network::wan_end_args(plan, side, local, remote));
        }
        Ok(words)
    }

    fn kube_proxy_command(&self, process: &ProcessPlan) -> Result<Vec<String>> {
        let binary = text(&self.executable(process.kind.binary())?)?;
        let cluster = process.cluster.clone().unwrap_or_default();
        let words =
            [binary, "--fleet".to_owned(), text(self.layout.root())?, "fleet".to_owned(), "kube-proxy".to_owned()];
        Ok([words.to_vec(), vec![cluster]].concat())
    }

    /// A sidecar with traffic capture: every start first loads the ruleset, as an init container would; loading it
    /// again changes nothing. Requests to the shim and to the explicit proxy are not captured.
    fn sidecar_with_capture(&self, process: &ProcessPlan) -> Result<Vec<String>> {
        let (cluster, pod) = self.pod(network::namespace_of(&process.name))?;
        let annotations = text(&self.layout.pod(cluster.name.as_str(), &pod.name).join(ANNOTATIONS))?;
        let script = "\"$0\" capture apply --config \"$2\" --annotations \"$3\" && exec \"$0\" \"$1\" \"$2\"";
        let shell = ["sh", "-c", script].map(str::to_owned).to_vec();
        Ok([shell, self.component(process)?, vec![annotations]].concat())
    }

    fn app(&self, pod: &PodPlan) -> Result<Vec<String>> {
        match &pod.command {
            Some(words) => Ok(words.iter().map(|word| pod.expand(word, &pod.ip.to_string(), &pod.name)).collect()),
            None => Ok(pod.echo_command(&text(&self.executable(ProcessKind::App.binary())?)?, self.plan().ground)),
        }
    }
}

fn text(path: &Path) -> Result<String> {
    path.to_str().map(str::to_owned).with_context(|| format!("{} is not valid UTF-8", path.display()))
}

/// A fleet's sidecars share a cgroup, so each gets the memory limit of an injected sidecar unless the operator has set one.
fn sidecar_environment() -> Vec<(String, String)> {
    let variable = "ISTHMUS_MEMORY_LIMIT";
    Vec::from_iter(std::env::var_os(variable).is_none().then(|| (variable.to_owned(), "1Gi".to_owned())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn executables_are_found_beside_hubctl_then_in_libexec_then_on_the_path() {
        let root = tempfile::tempdir().unwrap();
        let [bin, libexec, other] = ["bin", "libexec/isthmus", "other"].map(|name| root.path().join(name));
        let found = || with_binaries(&bin, [PathBuf::from("relative"), other.clone()].into_iter());
        assert_eq!(found(), None);
        for directory in [&other, &libexec, &bin] {
            std::fs::create_dir_all(directory).unwrap();
            std::fs::write(directory.join(BINARIES[0]), "").unwrap();
            assert_ne!(found().as_ref(), Some(directory), "one executable is not enough");
            BINARIES.iter().for_each(|name| std::fs::write(directory.join(name), "").unwrap());
            assert_eq!(found().as_ref(), Some(directory));
        }
    }
}
