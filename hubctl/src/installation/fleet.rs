//! The boundary between local fleets, which need Linux, and the commands that also work on real clusters.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Result;
use config::analyze::ClusterManifests;
use federation_crds::Manifest;
use mesh::model::ClusterName;
use tokio::net::TcpSocket;

use super::kubernetes::NamedContext;
use super::model::Cluster;

/// A fleet on this machine.
pub(crate) type Fleet = Arc<dyn RunningFleet>;

/// What those commands may know about a fleet.
pub(crate) trait RunningFleet: Debug + Send + Sync {
    fn name(&self) -> String;
    fn directory(&self) -> &Path;
    /// `Some` if its clusters are kind clusters. The methods below are for fleets of processes.
    fn kind_contexts(&self) -> Option<Vec<NamedContext>>;
    fn clusters(&self) -> Vec<Cluster>;
    fn agent_directory(&self, cluster: &str) -> PathBuf;
    /// The directory from which the agent of a cluster reads its objects.
    fn manifest_directory(&self, cluster: &str) -> PathBuf;
    /// What the agents read, with `newer` on top of what one of them has, or each.
    fn manifests(&self, newer: &[Manifest], of: Option<&ClusterName>) -> Vec<ClusterManifests>;
    fn names_of_addresses(&self, cluster: &str) -> BTreeMap<IpAddr, String>;
    fn pods_behind(&self, cluster: &str, service: &str) -> Vec<String>;
    /// A socket in the network namespace of the process with this address, if it has its own.
    fn socket_beside(&self, address: IpAddr) -> Result<Option<TcpSocket>>;
}

/// The fleet in a directory, or else the only one that runs.
#[cfg(fleets)]
pub(crate) fn open(directory: Option<&Path>) -> Result<Fleet> {
    Ok(Arc::new(directory.map_or_else(fleet::Fleet::only, fleet::Fleet::open)?))
}

#[cfg(not(fleets))]
pub(crate) fn open(_directory: Option<&Path>) -> Result<Fleet> {
    Err(crate::os::needs_linux("--fleet"))
}

/// The fleets that this user runs.
pub(crate) fn running() -> Vec<Fleet> {
    cfg_select! {
        fleets => fleet::handle::running().iter().filter_map(|directory| open(Some(directory)).ok()).collect(),
        _ => Vec::new(),
    }
}
