//! Where a cluster keeps what concerns its CA: in the data directory, or in objects of Kubernetes.

use std::path::PathBuf;
use std::sync::Arc;

use file_changes::FileChanges;
use hub_client::ca_rotation::{REQUEST_FILE, Request, STATUS_FILE, Status};
use identity::{ClusterCa, ProvidedCa, versioned};

use super::proxies::Report;
use super::replicas::Reports;
use crate::kubernetes::trust::TrustObjects;

/// Whatever fails here is logged and tried again.
pub(super) type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Storage for CA state: the data directory, or Kubernetes objects.
pub(crate) struct Site {
    pub(super) data_dir: PathBuf,
    kubernetes: Option<TrustObjects>,
    /// The files of the request and of the provided CA.
    files: FileChanges,
}

impl Site {
    pub(crate) fn new(data_dir: PathBuf, kubernetes: Option<TrustObjects>) -> Self {
        let files = FileChanges::of([REQUEST_FILE, ProvidedCa::NAME].map(|name| data_dir.join(name)));
        Self { data_dir, kubernetes, files }
    }

    /// Resolves when the request or the provided CA may have changed.
    pub(super) async fn changed(&mut self) {
        match &mut self.kubernetes {
            Some(objects) => objects.changed().await,
            None => self.files.next().await,
        }
    }

    pub(super) async fn request(&self) -> Result<Option<Request>, Failure> {
        if let Some(objects) = &self.kubernetes {
            return Ok(objects.request().map(|text| versioned::decode(text.as_bytes())).transpose()?);
        }
        self.blocking(|data_dir| match versioned::read(&data_dir.join(REQUEST_FILE)) {
            Err(error) if error.is_not_found() => Ok(None),
            read => read.map(Some),
        })
        .await
    }

    pub(super) async fn provided(&self) -> Result<Option<ProvidedCa>, Failure> {
        match &self.kubernetes {
            Some(objects) => Ok(objects.provided()),
            None => self.blocking(|data_dir| ProvidedCa::read(&data_dir.join(ProvidedCa::NAME))).await,
        }
    }

    /// This agent's report together with those of the others.
    pub(super) async fn exchange(&mut self, report: Report) -> Result<Reports, Failure> {
        let Some(objects) = &mut self.kubernetes else {
            return Ok(Reports { agents: [("the agent".to_owned(), report)].into() });
        };
        let (own, running) = (objects.pod.clone(), objects.agents().await?);
        self.blocking(move |data_dir| Reports::exchange(&data_dir, own, report, running)).await
    }

    pub(super) async fn webhook_lacks(&mut self, roots_pem: String) -> Result<bool, Failure> {
        match &mut self.kubernetes {
            Some(objects) => objects.webhook_lacks(roots_pem).await,
            None => Ok(false),
        }
    }

    /// Replaces what operators back up: `ca/`, or the Secret `ca`.
    pub(super) async fn store_ca(&self, ca: Arc<ClusterCa>) -> Result<(), Failure> {
        if let Some(objects) = &self.kubernetes {
            objects.store_ca(&ca).await?;
        }
        self.blocking(move |data_dir| ca.save(&data_dir.join("ca"))).await
    }

    pub(super) async fn store_status(&self, status: Status) -> Result<(), Failure> {
        match &self.kubernetes {
            Some(objects) => objects.store_status(serde_json::to_string(&status)?).await,
            None => self.blocking(move |data_dir| versioned::write(&data_dir.join(STATUS_FILE), &status)).await,
        }
    }

    /// Works in the data directory, off the runtime's threads.
    pub(super) async fn blocking<T: Send + 'static, E: std::error::Error + Send + Sync + 'static>(
        &self,
        work: impl FnOnce(PathBuf) -> Result<T, E> + Send + 'static,
    ) -> Result<T, Failure> {
        let data_dir = self.data_dir.clone();
        Ok(tokio::task::spawn_blocking(move || work(data_dir)).await??)
    }
}
