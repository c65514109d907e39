//! The configuration that is in effect, and its analysis.

use std::sync::Arc;

use config::analyze::{Analyzer, Gaps, Members};
use config::{Compiler, Finding, FindingSet, ImportedService, LocalCluster, SharedInput, SharedInventory};
use federation_crds::Manifest;
use imbl::OrdMap;
use mesh::model::{MeshInfo, ServiceName};
use parking_lot::Mutex;

/// The configuration that proxies get.
#[derive(Debug, Clone, Default)]
pub(crate) struct InForce {
    /// The revision of the snapshot that was compiled from it.
    pub(crate) revision: u64,
    /// The Kubernetes objects that are in effect.
    pub(crate) inventory: Arc<SharedInventory>,
    /// What compilation found. Analysis finds more.
    pub(crate) findings: FindingSet,
    /// The services and workloads among them.
    pub(crate) local: Arc<LocalCluster>,
    /// What other clusters export.
    pub(crate) imported: OrdMap<ServiceName, ImportedService>,
    /// The other members that the agent has accepted.
    pub(crate) members: Arc<Members>,
    /// `None` before anything is compiled.
    pub(crate) mesh: Option<MeshInfo>,
    /// What became of the objects of the Gateway API.
    pub(crate) gateway_api: Arc<config::gateway_api::Status>,
    /// The results from which the first analysis starts.
    pub(crate) compiler: Option<Compiler>,
    /// All versions share it. It is apart from the compiler, so that proxies never wait for analysis.
    pub(crate) analyzer: Arc<Mutex<Option<Analyzer>>>,
}

impl InForce {
    /// The options of proxies, with the defaults that MeshConfig has for them.
    pub(crate) fn proxy_options(&self, installed: &injection::Options) -> injection::Options {
        let config = self.inventory.manifests.settings();
        injection::Options { merge_metrics: config.merge_metrics, drain: config.drain, ..installed.clone() }
    }

    /// Returns the findings that `candidate` would have if it were applied to `newest`, which may be newer than the
    /// inventory in effect.
    pub(crate) fn findings_of(&self, candidate: &Manifest, newest: &SharedInventory) -> Vec<Finding> {
        self.analyzed().map(|it| it.of_candidate(candidate, &self.inventory, newest)).unwrap_or_default()
    }

    /// Brings the shared analyzer to this version, and returns a copy of it. Blocking.
    pub(crate) fn analyzed(&self) -> Option<Analyzer> {
        let input = SharedInput {
            manifests: self.inventory.manifests.clone(),
            local: Arc::clone(&self.local),
            mesh: self.mesh.clone()?,
            imported: self.imported.clone(),
        };
        let mut shared = self.analyzer.lock();
        // It is taken out, so that a panic leaves no half of an update behind.
        let analyzer = match shared.take() {
            Some(mut analyzer) => {
                analyzer.update(input);
                analyzer
            }
            None => {
                Analyzer::new(self.compiler.clone().unwrap_or_else(|| Compiler::new(&input)), input, Gaps::default())
            }
        };
        Some(shared.insert(analyzer.with_members(Arc::clone(&self.members))).clone())
    }
}
