//! An agent's tasks on Kubernetes, against API servers in memory that count their requests.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use config::LocalCluster;
use discovery::server::Snapshot;
use mesh::model::ClusterName;
use serde_json::json;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
use crate::kubernetes::imports::tests::api_server::ApiServer;
use crate::kubernetes::imports::{self, ImportSources};
use crate::kubernetes::state::StateSecrets;
use crate::kubernetes::status::{self, InForce, StatusSources};
use crate::kubernetes::testing;
use crate::kubernetes::watch::Objects;
use crate::state::{self, Replicated};

/// Longer than any task waits before it writes, and shorter than the time between two lists.
const QUIET_TIME: Duration = Duration::from_secs(20);

/// The Secrets behind a data directory.
pub(super) struct Secrets {
    server: testing::ApiServer,
    _replicated: Replicated,
    _runtime: Runtime,
}

impl Secrets {
    pub(super) fn behind(data_dir: &Path) -> Self {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let server = testing::ApiServer::default();
        let secrets = runtime.block_on(async { StateSecrets::restore(server.client(), data_dir).await }).unwrap();
        Self { server, _replicated: state::replicate(data_dir, secrets), _runtime: runtime }
    }

    pub(super) fn requests(&self) -> usize {
        self.server.requests().len()
    }
}

/// The task that writes the status of the exporting cluster, and the one that writes the imports of the other.
pub(super) struct Writers {
    /// Its time passes when all tasks wait.
    runtime: Runtime,
    server: ApiServer,
    pub(super) in_force: watch::Sender<Option<Arc<InForce>>>,
    pub(super) local: watch::Sender<Arc<LocalCluster>>,
    pub(super) signed_exports: watch::Sender<Arc<SignedExports>>,
    pub(super) imported_snapshot: watch::Sender<Option<Arc<Snapshot>>>,
    pub(super) imported_facts: watch::Sender<Arc<RemoteFacts>>,
}

impl Writers {
    /// The clusters have no exports yet.
    pub(super) fn start(no_exports: SignedExports, importer: ClusterName, namespaces: Vec<String>) -> Self {
        let writers = Self {
            runtime: Builder::new_current_thread().enable_time().start_paused(true).build().unwrap(),
            server: ApiServer::start(),
            in_force: watch::Sender::default(),
            local: watch::Sender::default(),
            signed_exports: watch::Sender::new(Arc::new(no_exports.clone())),
            imported_snapshot: watch::Sender::default(),
            imported_facts: watch::Sender::default(),
        };
        for name in namespaces {
            let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
            writers.server.put("namespaces", namespace);
        }

        writers.runtime.block_on(async { writers.spawn(no_exports, importer) });
        writers
    }

    fn spawn(&self, no_exports: SignedExports, importer: ClusterName) {
        let objects = constant(Arc::new(Objects::default()));
        let sources = StatusSources {
            in_force: self.in_force.subscribe(),
            objects: objects.clone(),
            local: self.local.subscribe(),
            signed_exports: self.signed_exports.subscribe(),
            facts: constant(Arc::default()),
            may_write: constant(true),
        };
        telemetry::spawn(status::run(self.server.client(), sources, CancellationToken::new()));

        let sources = ImportSources {
            cluster: importer,
            snapshots: self.imported_snapshot.subscribe(),
            objects,
            facts: self.imported_facts.subscribe(),
            signed_exports: constant(Arc::new(no_exports)),
            may_write: constant(true),
        };
        telemetry::spawn(imports::run(
            self.server.client(),
            sources,
            watch::Sender::default(),
            CancellationToken::new(),
        ));
    }

    /// Runs the tasks until they have nothing left to do.
    pub(super) fn settle(&self) {
        self.runtime.block_on(async { tokio::time::sleep(QUIET_TIME).await });
    }

    pub(super) fn requests(&self) -> usize {
        self.server.state().requests
    }

    pub(super) fn imports(&self) -> usize {
        self.server.state().objects.keys().filter(|(plural, ..)| plural == "serviceimports").count()
    }
}

/// A source that stays open, and never changes.
fn constant<T: Send + Sync + 'static>(value: T) -> watch::Receiver<T> {
    let (sender, receiver) = watch::channel(value);
    telemetry::spawn(async move { sender.closed().await });
    receiver
}
