//! Nodes that the operator starts: `hubctl` writes a directory for each, to be copied to its machine.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_state::backup::RESTORE_FILE;
use identity::files;
use mesh::model::MeshId;

use super::membership::{Addresses, Membership, Node, Nodes};
use super::node_config;
use crate::output::note;

/// The location name of nodes on machines in a hub that was installed on Kubernetes. It is also the name of the
/// directory that holds those nodes' directories.
pub(crate) const LOCATION: &str = "machines";

/// The directories of a hub's nodes.
#[derive(Clone)]
pub(crate) struct Machines {
    pub(crate) mesh_id: MeshId,
    /// What `hub init` made, with the hub's root.
    pub(crate) home: PathBuf,
    /// Where `hub-<id>` are written.
    pub(crate) parent: PathBuf,
    /// Where a node has its directory on its machine, if not at the same path.
    pub(crate) data_dir: Option<PathBuf>,
    /// Whether the hub was installed on Kubernetes, in which case machines need a separate location.
    pub(crate) is_beside_clusters: bool,
}

impl Machines {
    /// With the nodes' directories beside the root.
    pub(crate) fn at(home: &Path, mesh_id: MeshId) -> Self {
        Self { mesh_id, home: home.to_owned(), parent: home.to_owned(), data_dir: None, is_beside_clusters: false }
    }

    /// Returns the location that all nodes on machines share; `None` if the hub was installed on machines.
    pub(crate) fn location(&self) -> Option<String> {
        self.is_beside_clusters.then(|| LOCATION.to_owned())
    }

    /// Returns a voter on a machine with these addresses.
    pub(crate) fn place(&self, addresses: Addresses, advertised: Option<Addresses>) -> Node {
        Node { voter: true, addresses, advertised, location: self.location() }
    }

    pub(crate) fn directory(&self, id: u64) -> PathBuf {
        self.parent.join(format!("hub-{id}"))
    }

    /// The id for a new node: the next one that was not issued for another.
    pub(crate) fn next_id(&self, membership: &Membership, node: &Node) -> u64 {
        let is_same = |issued: Node| issued.addresses == node.addresses && issued.advertised == node.advertised;
        let mut id = membership.highest_id + 1;
        while self.directory(id).exists() && (self.has_data(id) || !self.issued(id).is_ok_and(is_same)) {
            id += 1;
        }
        id
    }

    /// The node that a directory was written for.
    pub(crate) fn issued(&self, id: u64) -> Result<Node> {
        let path = self.directory(id).join(node_config::FILE);
        let message = format!("node {id} is not a member, and was not issued here");
        let hint = "`hubctl hub add --address HOST` issues a node and adds it".to_owned();
        let text = files::read_text(&path).context(Hint { message, hint })?;
        let mut nodes = node_config::members(&text).with_context(|| format!("{} is malformed", path.display()))?;
        nodes.remove(&id).with_context(|| format!("{}: members: node {id} is not listed", path.display()))
    }

    /// Writes the directory of one of these nodes, unless it is there: the operator may have edited or copied it.
    pub(crate) fn issue(&self, id: u64, nodes: &Nodes) -> Result<()> {
        if self.has_config(id) {
            return Ok(());
        }
        self.write_tls(id)?;
        self.write_config(id, nodes)
    }

    /// Fails unless certificates can be issued, so that a command stops before its first change.
    pub(crate) fn check_root(&self) -> Result<()> {
        let message = format!("{} does not have the hub's root", self.home.display());
        let hint =
            "pass --operator the directory that has this hub's ca/, or a credential in that directory".to_owned();
        identity::ClusterCa::load(&self.home.join("ca")).map(drop).context(Hint { message, hint })
    }

    pub(crate) fn write_tls(&self, id: u64) -> Result<()> {
        Ok(hub_client::issue_node_tls(&self.home, &self.mesh_id, &self.directory(id))?)
    }

    pub(crate) fn write_config(&self, id: u64, nodes: &Nodes) -> Result<()> {
        let text = node_config::render(&self.mesh_id, id, nodes, &self.data_dir(id)?)?;
        Ok(files::write_private(&self.directory(id).join(node_config::FILE), text.as_bytes())?)
    }

    /// Tells the operator how to start a node.
    pub(crate) fn explain_start(&self, id: u64) -> Result<()> {
        let (from, to) = (self.directory(id), self.data_dir(id)?);
        let place = if from == to { "the same path".to_owned() } else { to.display().to_string() };
        note(&format!("move {} to {place} on the machine of node {id}, and run there:", from.display()));
        note(&format!("  isthmus-hub --config {}/{}", to.display(), node_config::FILE));
        Ok(())
    }

    /// Writes the directories of a restored hub.
    pub(crate) fn restore(&self, nodes: &Nodes, file: &[u8]) -> Result<()> {
        if let Some(id) = nodes.keys().find(|id| self.has_data(**id)) {
            let message = format!("{} contains data, which a restore never overwrites", self.directory(*id).display());
            return Err(Hint::error(message, "pass a new directory with --dir, or move the existing directory"));
        }

        let mut nodes = nodes.clone();
        nodes.values_mut().for_each(|node| node.location = self.location());
        for id in nodes.keys().copied() {
            self.write_restore_file(id, file)?;
            self.write_config(id, &nodes)?;
        }
        nodes.keys().try_for_each(|id| self.explain_start(*id))
    }

    /// With a new certificate: the old one may have expired.
    pub(crate) fn write_restore_file(&self, id: u64, file: &[u8]) -> Result<()> {
        self.write_tls(id)?;
        Ok(files::write_private(&self.directory(id).join(RESTORE_FILE), file)?)
    }

    pub(crate) fn has_config(&self, id: u64) -> bool {
        self.directory(id).join(node_config::FILE).exists()
    }

    /// Whether a directory has more than `issue` writes.
    pub(crate) fn has_data(&self, id: u64) -> bool {
        let mut entries = std::fs::read_dir(self.directory(id)).into_iter().flatten().flatten();
        entries.any(|entry| entry.file_name() != "tls" && entry.file_name() != node_config::FILE)
    }

    fn data_dir(&self, id: u64) -> Result<PathBuf> {
        // Nodes run on Linux, where a path of another platform means nothing.
        let usual = if cfg!(target_os = "linux") { self.directory(id) } else { "/var/lib/isthmus-hub".into() };
        let path = self.data_dir.clone().unwrap_or(usual);
        // Windows would add a drive to a path that is meant for the node.
        Ok(if path.has_root() { path } else { std::path::absolute(path)? })
    }
}
