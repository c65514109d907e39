//! One cluster of kind.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::{Value, json};
use tokio::process::Command;

use super::options::IMAGE;
use super::tool::run;
use crate::handle::Fleet;

/// One cluster of a fleet on kind; it need not exist.
#[derive(Debug, Clone)]
pub struct KindCluster {
    /// Its name for kind.
    name: String,
    /// `kind-<cluster>`, in the fleet's kubeconfig.
    pub context: String,
    kubeconfig: PathBuf,
}

impl KindCluster {
    /// A cluster by its name in the fleet file.
    pub fn of(fleet: &Fleet, cluster: &str) -> Self {
        let name = format!("isthmus-{}-{cluster}", fleet.plan().name);
        Self { name, context: format!("kind-{cluster}"), kubeconfig: fleet.layout.kubeconfig() }
    }

    /// All clusters of a fleet.
    pub fn all(fleet: &Fleet) -> impl Iterator<Item = Self> {
        fleet.plan().clusters.iter().map(|cluster| Self::of(fleet, cluster.name.as_str()))
    }

    /// `kubectl` for this cluster.
    pub fn kubectl(&self) -> Command {
        let mut command = Command::new("kubectl");
        command.env("KUBECONFIG", &self.kubeconfig).args(["--context", &self.context]);
        command
    }

    /// Runs `kubectl <arguments> -f -` over objects, and returns what it printed.
    pub async fn with_objects(&self, arguments: &[&str], objects: &[Value]) -> Result<String> {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        run(self.kubectl().args(arguments).args(["-f", "-"]), &list.to_string()).await
    }

    /// Runs a shell script on the first node, and returns what it printed.
    pub async fn on_node(&self, script: &str) -> Result<String> {
        run_on(&self.node(), script).await
    }

    /// Runs a shell script on each node in turn, and returns all that they printed.
    pub async fn on_all_nodes(&self, script: &str) -> Result<String> {
        let mut printed = String::new();
        for node in self.nodes().await? {
            printed += &run_on(&node, script).await?;
        }
        Ok(printed)
    }

    /// The names of the nodes.
    pub async fn nodes(&self) -> Result<Vec<String>> {
        Ok(run(&mut self.kind(&["get", "nodes"]), "").await?.lines().map(str::to_owned).collect())
    }

    /// The first node's address in docker's network, and the pid of its first process. Blocking.
    pub fn node_address_and_pid(&self) -> Result<(Ipv4Addr, u32)> {
        address_and_pid(&self.node())
    }

    /// Writes the journal and the logs of all containers into a directory of its own below `directory`.
    pub async fn export_logs(&self, directory: &Path) -> Result<()> {
        run(self.kind(&["export", "logs"]).arg(directory.join(&self.name)), "").await.map(drop)
    }

    /// Copies images from docker to the nodes.
    pub async fn load_images(&self, images: &[&str]) -> Result<()> {
        run(self.kind(&["load", "docker-image"]).args(images), "").await.map(drop)
    }

    /// Deletes the cluster, if it exists.
    pub async fn delete(&self) -> Result<()> {
        run(&mut self.kind(&["delete", "cluster"]), "").await.map(drop)
    }

    /// Recreates the cluster and loads the image.
    pub(super) async fn create(&self, node_image: Option<&str>, config: &Value) -> Result<()> {
        self.delete().await?;
        let mut create = self.kind(&["create", "cluster", "--config", "-"]);
        run(create.args(node_image.map(|image| format!("--image={image}"))), &config.to_string()).await?;
        self.load_images(&[IMAGE]).await?;
        self.add_context(&run(&mut self.kind(&["get", "kubeconfig"]), "").await?)
    }

    /// Takes over the entries of kind's kubeconfig under the name of the context. It does not yield, so clusters that one
    /// task makes side by side do not overwrite each other's entries.
    fn add_context(&self, of_kind: &str) -> Result<()> {
        let added: Value = serde_saphyr::from_str(&of_kind.replace(&format!("kind-{}", self.name), &self.context))?;
        let mut all: Value = serde_saphyr::from_str(&text_file::read(&self.kubeconfig)?)?;
        for list in ["clusters", "users", "contexts"] {
            let others = all[list].as_array().into_iter().flatten().filter(|entry| entry["name"] != *self.context);
            all[list] = others.chain([&added[list][0]]).cloned().collect();
        }
        Ok(identity::files::write_private(&self.kubeconfig, all.to_string().as_bytes())?)
    }

    /// kind fails if another one has locked its kubeconfig, so each cluster has a file of its own for it.
    fn kind(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new("kind");
        command.env("KUBECONFIG", self.kubeconfig.with_extension(&self.context));
        command.args(arguments).args(["--name", &self.name]);
        command
    }

    fn node(&self) -> String {
        format!("{}-control-plane", self.name)
    }
}

/// Runs a shell script on a node, and returns what it printed.
pub(super) async fn run_on(node: &str, script: &str) -> Result<String> {
    run(Command::new("docker").args(["exec", node, "sh", "-ec", script]), "").await
}

/// A node's address in docker's network, and the pid of its first process. Blocking.
pub(super) fn address_and_pid(node: &str) -> Result<(Ipv4Addr, u32)> {
    let format = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}} {{.State.Pid}}";
    let output = std::process::Command::new("docker").args(["inspect", "--format", format, node]).output();
    let text = String::from_utf8(output.context("cannot run docker")?.stdout)?;
    let parsed = text.trim().split_once(' ').and_then(|(ip, pid)| Some((ip.parse().ok()?, pid.parse().ok()?)));
    parsed.with_context(|| format!("the node {node} is not running"))
}
