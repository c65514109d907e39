//! The first start of a node of a restored hub.
//!
//! **Invariant:** the restore file is gone for good before Raft starts. A crash before that repeats the restore, and a node
//! that loses its data later has nothing to restore itself from, which would make it forget its votes.

use std::fs::{self, File};
use std::io::ErrorKind;

use anyhow::{Context as _, Result, ensure};
use hub_client::Advertised;
use hub_state::State;
use hub_state::backup::{self, Addresses, Backup, Metadata, RESTORE_FILE, Source};
use mesh::CollectTree as _;

use crate::config::Config;
use crate::hub_node::HubNode;
use crate::storage::{self, DataDir, OpenedStorage};

/// Opens the node's storage, filled first from the file that `hubctl hub restore` left, if there is one. Blocks.
pub(crate) fn open_storage(config: &Config) -> Result<OpenedStorage> {
    let path = config.data_dir.join(RESTORE_FILE);
    let file = match fs::read(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            return Ok(storage::open(&DataDir(config.data_dir.clone()), config.node_id)?);
        }
        read => read.with_context(|| format!("cannot read {}", path.display()))?,
    };
    let opened =
        restore(config, &file).with_context(|| format!("the node cannot be restored from {}", path.display()))?;
    let removed = fs::remove_file(&path).and_then(|()| File::open(&config.data_dir)?.sync_all());
    removed.with_context(|| format!("cannot delete {}", path.display()))?;
    Ok(opened)
}

fn restore(config: &Config, file: &[u8]) -> Result<OpenedStorage> {
    let Backup { metadata, state, .. } = Backup::decode(file, identity::sha256)?;
    check(config, &metadata)?;
    let volume = DataDir(config.data_dir.clone());
    let voters = metadata.nodes.into_iter().map(|(id, node)| (id, hub_node(node, config.location()))).collect_tree();
    if storage::seed(&volume, &state, voters)? {
        tracing::info!(revision = state.revision(), "restored the node from a backup");
    }
    // Data of the same history is that of an earlier start, which ended before it deleted the file.
    let opened = storage::open(&volume, config.node_id)?;
    ensure!(
        opened.state_machine.replica().read(State::history_id) == state.history_id(),
        "data_dir has data, which a restore never overwrites\nhint: delete the restore file to continue with the \
         existing data, or restore into an empty directory"
    );
    Ok(opened)
}

fn check(config: &Config, metadata: &Metadata) -> Result<()> {
    const HINT: &str = "hint: use the directory that `hubctl hub restore` writes for this node";
    ensure!(metadata.source == Source::Restored, "it is a plain backup, which would continue the old history\n{HINT}");
    ensure!(metadata.mesh_id == config.mesh_id, "mesh_id: the file belongs to the mesh {}\n{HINT}", metadata.mesh_id);
    ensure!(metadata.nodes.contains_key(&config.node_id), "node_id: the file has no node {}\n{HINT}", config.node_id);
    Ok(())
}

/// Converts a node of a backup. All nodes get the same `location`, because a hub is restored in one location.
fn hub_node(node: backup::Node, location: Option<String>) -> HubNode {
    let advertised = node.advertised.map(|Addresses { api, join }| Advertised { api, join });
    HubNode { api: node.addresses.api, join: node.addresses.join, advertised, location }
}
