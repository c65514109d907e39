//! Loads the state that the agent stored when it last ran.

use std::path::PathBuf;

use hub_client::MemberFile;
use identity::ClusterCa;
use mesh::model::{MeshId, TrustDomain};

use super::error::RunError;
use crate::config::{Config, Source};
use crate::defaults;
use crate::exports::signed_exports::SignedExports;
use crate::facts::{self, RemoteFacts};
use crate::listeners::PortAllocator;
use crate::revisions::RevisionAllocator;
use crate::source::{self, Content, Files};

/// What was known when the agent last ran, and the directory as it is now.
pub(super) struct RestoredState {
    pub(super) files: Files,
    pub(super) content: Content,
    pub(super) facts: RemoteFacts,
    pub(super) signed_exports: SignedExports,
}

impl RestoredState {
    pub(super) fn load(config: &Config, ca: &ClusterCa) -> Result<Self, RunError> {
        defaults::warn_of_variable();

        let path = manifests_path(config);
        let mut restored = source::restore(&path)?;
        let files = match &config.source {
            Source::Directory(directory) => {
                defaults::store(&config.data_dir)?;
                restored.allows_all_external_hosts = config.allows_all_external_hosts;
                source::read_at_start(directory, &path, restored)
            }
            Source::Kubernetes => restored,
        };
        Ok(Self {
            content: Content { gateways: config.gateways.clone(), ..Content::of(&files, ca.trust_domain()) },
            files,
            facts: facts::load(&config.data_dir)?,
            signed_exports: SignedExports::load(&config.state_dir().join("exports.json"), config.cluster.clone())?,
        })
    }
}

/// The allocators of snapshot revisions and listener ports, which continue from the previous run.
pub(super) struct Allocators {
    pub(super) revisions: RevisionAllocator,
    pub(super) listeners: PortAllocator,
}

impl Allocators {
    pub(super) fn load(config: &Config) -> Result<Self, RunError> {
        Ok(Self {
            revisions: match config.source {
                Source::Directory(_) => RevisionAllocator::load(&config.state_dir().join("revision.json"))?,
                Source::Kubernetes => RevisionAllocator::ByClock { last: 0 },
            },
            listeners: PortAllocator::load(&config.state_dir().join("listeners.json"))?,
        })
    }
}

pub(super) fn manifests_path(config: &Config) -> PathBuf {
    config.state_dir().join("manifests.json")
}

/// The CA that joining created, perhaps for another trust domain than the default one, or a new one.
pub(super) fn load_ca(config: &Config, mesh_id: &MeshId) -> Result<ClusterCa, RunError> {
    let directory = config.data_dir.join("ca");
    if directory.join("ca.crt").exists() {
        return ClusterCa::load(&directory).map_err(RunError::Ca);
    }
    ClusterCa::of_cluster(&config.data_dir, &TrustDomain::of_cluster(&config.cluster, mesh_id)).map_err(RunError::Ca)
}

/// The mesh of the configuration, else the one that the cluster joined.
pub(super) fn mesh_id(config: &Config) -> Result<MeshId, RunError> {
    match &config.mesh_id {
        Some(mesh_id) => Ok(mesh_id.clone()),
        None => Ok(MemberFile::load(&config.data_dir).map_err(RunError::NoMember)?.mesh_id),
    }
}
