//! The part of an agent that imports and compiles.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use mesh::model::MeshInfo;

use super::kubernetes::Secrets;
use super::measure::{Cost, allocating};
use crate::compile::{Compiler, Sources};
use crate::facts::stored::StoredFiles;
use crate::facts::versions::Versions;
use crate::facts::{self, HubMirror, RemoteFacts};
use crate::imports::AcceptancePolicy;
use crate::imports::tests::policy;
use crate::source::Content;

pub(super) struct Agent {
    pub(super) mesh: MeshInfo,
    pub(super) data_dir: PathBuf,
    pub(super) secrets: Secrets,
    pub(super) compiler: Compiler,
    policy: AcceptancePolicy,
    versions: Versions,
    files: StoredFiles,
}

impl Agent {
    pub(super) fn new(cluster: &str, root: &Path) -> Self {
        let mesh = MeshInfo {
            mesh_id: "demo".parse().unwrap(),
            cluster: cluster.parse().unwrap(),
            trust_domain: format!("{cluster}.demo").parse().unwrap(),
            roots: Vec::new(),
            bundle_serial: 1,
            evacuation: None,
            host_names: Default::default(),
            holder_epoch: mesh::model::HolderEpoch::Untracked,
        };
        let data_dir = root.join(cluster);

        Self {
            policy: AcceptancePolicy { own: mesh.cluster.clone(), ..policy() },
            secrets: Secrets::behind(&data_dir),
            data_dir,
            versions: Versions::new(Arc::default(), Instant::now()),
            files: StoredFiles::default(),
            compiler: Compiler::new(Sources::new(mesh.clone(), Arc::default()), &mut |_| BTreeMap::new()),
            mesh,
        }
    }

    pub(super) fn import(&mut self, hub: &HubMirror, cost: &mut Cost) {
        self.versions.handle_import(facts::import(&self.versions.newest(), &self.policy, hub, 0));
        if !self.versions.has_urgent_changes() {
            return;
        }

        let newest = self.versions.newest();
        allocating(&mut cost.allocated.by_storing, || {
            self.files = self.files.clone().save_changes(&self.data_dir, Arc::clone(&newest)).unwrap();
        });
        self.versions.handle_save(newest, Instant::now());
    }

    pub(super) fn facts(&mut self) -> Arc<RemoteFacts> {
        self.versions.in_effect(Instant::now())
    }

    pub(super) fn compile(&mut self, content: &Arc<Content>) {
        let facts = self.facts();
        let sources = Sources {
            accepted: facts.accepted.clone(),
            addresses: facts.hub_facts.addresses.clone(),
            ..Sources::new(self.mesh.clone(), Arc::clone(content))
        };
        self.compiler.update(sources, &mut |_| BTreeMap::new());
        // Each snapshot is published as a copy.
        drop(self.compiler.snapshot().clone());
    }
}
