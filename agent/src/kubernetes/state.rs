//! What the agent keeps under `data_dir` is in Secrets of `isthmus-system`: a pod's disk ends with the pod.
//!
//! A file is the Secret `agent-state-…` with an index and the content. A large file has its pieces in Secrets of their own,
//! which are never changed; the index names them. So one write of one object replaces the file, and the API server
//! rejects it if another agent has written since. The CA is the Secret `ca` with `ca.crt` and `ca.key`.

mod content;
mod error;
mod follow;
mod secrets;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use backoff::Backoff;
use identity::ProvidedCa;
use identity::files::{self, FileError};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::{DeleteParams, ListParams, PostParams};
use mesh::model::SYSTEM_NAMESPACE;
use tokio::runtime::Handle;
use tokio::sync::{Mutex, watch};
use tokio_util::sync::CancellationToken;

use crate::leadership::FileVersions;
use crate::state::{Replica, ReplicaError, failures};
use content::MAX_FILE;
pub(crate) use error::SecretsError;
use error::within;
use secrets::{Index, Piece, STATE_LABEL, StoredFile, digest};
pub(super) use secrets::{secret_of_texts, texts_of_secret};

/// Secret of the cluster's CA.
pub(super) const CA_SECRET: &str = "ca";
/// The files of the CA, and the keys of its Secret.
const CA_FILES: [&str; 2] = ["ca.crt", "ca.key"];
/// Delays while the state cannot be restored.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(15));
/// Attempts at one write, if the Secret changes meanwhile without another agent having written it.
const MAX_ATTEMPTS: u32 = 3;

/// The Secrets behind `data_dir`.
pub(crate) struct StateSecrets {
    secrets: Api<Secret>,
    data_dir: PathBuf,
    runtime: Handle,
    /// Tells the writes of this process, whose answer may have been lost, from those of another agent.
    writer: String,
    /// By path below `data_dir`. Locked during a write, so that there is one at a time.
    known: Mutex<BTreeMap<String, KnownFile>>,
    versions: watch::Sender<FileVersions>,
}

/// A file as it was last read or written here.
#[derive(Debug, Clone, Default)]
struct KnownFile {
    /// Resource version of the file's Secret; `None` if there is no Secret.
    resource_version: Option<String>,
    index: Index,
    /// Another agent wrote it and nobody has read that here.
    is_unread: bool,
}

impl StateSecrets {
    /// As [`StateSecrets::restore`], as soon as the API server allows it; `None` at shutdown.
    pub(crate) async fn open(
        client: kube::Client,
        data_dir: &Path,
        shutdown: &CancellationToken,
    ) -> Result<Option<Arc<Self>>, SecretsError> {
        let mut backoff = BACKOFF;
        loop {
            let error = tokio::select! {
                () = shutdown.cancelled() => return Ok(None),
                restored = Self::restore(client.clone(), data_dir) => match restored {
                    Err(error) if error.may_pass() => error,
                    restored => return restored.map(Some),
                },
            };
            tracing::warn!(error = &error as &dyn std::error::Error, "the agent is waiting for its state");
            let delay = backoff.next_delay(&mut rand::rng());
            tokio::select! {
                () = shutdown.cancelled() => return Ok(None),
                () = tokio::time::sleep(delay) => {}
            }
        }
    }

    /// Restores `data_dir` from the Secrets. Must be called inside a tokio runtime with several threads.
    pub(crate) async fn restore(client: kube::Client, data_dir: &Path) -> Result<Arc<Self>, SecretsError> {
        files::create_private_dir(&data_dir.join("state"))?;
        let secrets = Api::namespaced(client, SYSTEM_NAMESPACE);
        // One list is one moment: an index and its pieces belong together.
        let stored = within(secrets.list(&ListParams::default().labels(STATE_LABEL)), "list").await?.items;
        let mut known = BTreeMap::new();
        for stored in secrets::files(&stored)? {
            files::write_private(&data_dir.join(&stored.index.file), &stored.content)?;
            known.insert(stored.index.file.clone(), KnownFile::of(stored));
        }
        let state = Self {
            secrets,
            data_dir: data_dir.to_owned(),
            runtime: Handle::current(),
            writer: format!("{:016x}", rand::random::<u64>()),
            known: Mutex::new(known),
            versions: watch::Sender::default(),
        };
        Ok(Arc::new(state))
    }

    /// Tells when a file has what another agent stored.
    pub(crate) fn versions(&self) -> watch::Receiver<FileVersions> {
        self.versions.subscribe()
    }

    /// Makes the Secret and the directory `ca` the same. The Secret counts; without one, a CA in the directory makes it.
    /// Returns whether it did.
    pub(crate) async fn keep_ca(&self) -> Result<bool, SecretsError> {
        let mut is_created = false;
        let directory = self.data_dir.join("ca");
        let mut found = within(self.secrets.get_opt(CA_SECRET), "read").await?;
        if found.is_none() && directory.join(CA_FILES[0]).exists() {
            let read = |name: &str| Ok((name.to_owned(), files::read_text(&directory.join(name))?));
            let texts = CA_FILES.into_iter().map(read).collect::<Result<BTreeMap<_, _>, FileError>>()?;
            let secret = secret_of_texts(CA_SECRET, texts);
            found = match within(self.secrets.create(&PostParams::default(), &secret), "create").await {
                // Another agent was faster, or an answer was lost.
                Err(error) if error.is_conflict() => within(self.secrets.get_opt(CA_SECRET), "read").await?,
                created => {
                    is_created = true;
                    Some(created?)
                }
            };
        }
        let Some(data) = found.and_then(|secret| secret.data) else { return Ok(false) };
        files::create_private_dir(&directory)?;
        for name in CA_FILES {
            let missing = || SecretsError::Damaged { secret: CA_SECRET.to_owned(), why: format!("{name} is missing") };
            files::write_private(&directory.join(name), &data.get(name).ok_or_else(missing)?.0)?;
        }
        Ok(is_created)
    }

    /// Removes a CA that no hub has accepted.
    pub(crate) async fn remove_ca(&self) -> Result<(), SecretsError> {
        within(self.secrets.delete_opt(CA_SECRET, &DeleteParams::default()), "delete").await?;
        let path = self.data_dir.join("ca");
        Ok(std::fs::remove_dir_all(&path).map_err(|source| FileError { action: "remove", path, source })?)
    }

    /// Copies the Secret `cacerts` into the data directory, where a join looks for the operator's CA.
    pub(crate) async fn fetch_provided_ca(&self) -> Result<(), SecretsError> {
        let found = within(self.secrets.get_opt(ProvidedCa::NAME), "read").await?;
        let directory = self.data_dir.join(ProvidedCa::NAME);
        // It is there only after an attempt that failed.
        let _absent = std::fs::remove_dir_all(&directory);
        let Some(secret) = found else { return Ok(()) };
        files::create_private_dir(&directory)?;
        for (name, text) in texts_of_secret(secret) {
            files::write_private(&directory.join(name), text.as_bytes())?;
        }
        Ok(())
    }

    /// Stores a file that was written without [`crate::state::write`]. If another agent has stored one meanwhile, the file
    /// has that content afterwards.
    pub(crate) async fn keep(&self, file: &str) -> Result<(), SecretsError> {
        self.mark_read(file).await;
        let path = self.data_dir.join(file);
        let content = std::fs::read(&path).map_err(|source| FileError { action: "read", path, source })?;
        match self.replace(file, &content).await {
            Err(SecretsError::Superseded) => {
                self.mark_read(file).await;
                Ok(())
            }
            replaced => replaced,
        }
    }

    async fn mark_read(&self, file: &str) {
        if let Some(known) = self.known.lock().await.get_mut(file) {
            known.is_unread = false;
        }
    }

    /// Replaces a file in its Secret, unless another agent wrote it since it was last read here.
    async fn replace(&self, file: &str, content: &[u8]) -> Result<(), SecretsError> {
        if content.len() > MAX_FILE {
            return Err(SecretsError::TooLarge(content.len()));
        }
        let mut all = self.known.lock().await;
        let mut known = all.get(file).cloned().unwrap_or_default();
        if known.is_unread {
            return Err(SecretsError::Superseded);
        }
        if known.resource_version.is_some() && known.index.digest == digest(content) {
            return Ok(());
        }
        let mut attempt = 1;
        loop {
            match self.try_replace(file, content, &known).await {
                Err(error) if error.is_conflict() && attempt < MAX_ATTEMPTS => attempt += 1,
                written => {
                    all.insert(file.to_owned(), written?);
                    return Ok(());
                }
            }
            known = match self.find(file).await? {
                // Another agent came to the same result.
                Some(found) if found.index.digest == digest(content) => {
                    all.insert(file.to_owned(), KnownFile::of(found));
                    return Ok(());
                }
                Some(found) if found.index != known.index && found.index.writer != self.writer => {
                    tracing::warn!(
                        file,
                        "another agent of this cluster has written the state; using that agent's version"
                    );
                    self.adopt(&mut all, found)?;
                    return Err(SecretsError::Superseded);
                }
                // Only its labels changed, or the answer to an earlier write of this process was lost.
                Some(found) => KnownFile::of(found),
                // Somebody deleted the Secret.
                None => KnownFile::default(),
            };
        }
    }

    /// Takes over a file as another agent stored it.
    fn adopt(&self, known: &mut BTreeMap<String, KnownFile>, found: StoredFile) -> Result<(), SecretsError> {
        let file = found.index.file.clone();
        let is_unread = match known.get(&file) {
            Some(same) if same.index.digest == found.index.digest => same.is_unread,
            _ => {
                let path = self.data_dir.join(&file);
                let written = tokio::task::block_in_place(|| files::write_private(&path, &found.content));
                failures::record(&path, written.as_ref().err().map(|error| telemetry::with_causes(error)));
                written?;
                self.versions.send_modify(|versions| *versions.entry(path).or_default() += 1);
                true
            }
        };
        known.insert(file, KnownFile { is_unread, ..KnownFile::of(found) });
        Ok(())
    }

    /// One attempt, on top of what is known.
    async fn try_replace(&self, file: &str, content: &[u8], known: &KnownFile) -> Result<KnownFile, SecretsError> {
        let damaged = |why: std::io::Error| SecretsError::Damaged { secret: file.to_owned(), why: why.to_string() };
        let mut index = Index::new(file, content, &self.writer);
        let pieces = content::pieces(content);
        let mut whole = None;
        let mut created = Vec::new();
        if let [piece] = pieces.as_slice() {
            whole = Some(content::compress(piece).map_err(damaged)?);
        } else {
            for piece in pieces {
                let digest = digest(piece);
                let same = known.index.pieces.iter().find(|known| known.digest == digest);
                let piece = match same {
                    Some(same) => same.clone(),
                    None => {
                        let secret = secrets::piece(file, content::compress(piece).map_err(damaged)?);
                        let name = secret.metadata.name.clone().unwrap_or_default();
                        within(self.secrets.create(&PostParams::default(), &secret), "create").await?;
                        created.push(name.clone());
                        Piece { name, digest }
                    }
                };
                index.pieces.push(piece);
            }
        }
        let secret = secrets::file(&index, whole, known.resource_version.clone());
        let name = secret.metadata.name.clone().unwrap_or_default();
        let written = match &known.resource_version {
            Some(_) => within(self.secrets.replace(&name, &PostParams::default(), &secret), "update").await,
            None => within(self.secrets.create(&PostParams::default(), &secret), "create").await,
        };
        let unused: Vec<String> = match &written {
            Ok(_) => known
                .index
                .pieces
                .iter()
                .filter(|old| !index.pieces.contains(old))
                .map(|old| old.name.clone())
                .collect(),
            Err(error) if error.is_conflict() => created,
            // Perhaps it was written, and names them. Those that nothing names are deleted by the next leader.
            Err(_) => Vec::new(),
        };
        for name in unused {
            self.delete(&name).await;
        }
        Ok(KnownFile { resource_version: written?.metadata.resource_version, index, is_unread: false })
    }

    /// The file as it is in the cluster now.
    async fn find(&self, file: &str) -> Result<Option<StoredFile>, SecretsError> {
        let Some(secret) = within(self.secrets.get_opt(&secrets::name(file)), "read").await? else { return Ok(None) };
        let mut found = vec![secret];
        for name in secrets::piece_names(&found) {
            found.extend(within(self.secrets.get_opt(&name), "read").await?);
        }
        Ok(secrets::files(&found)?.pop())
    }

    /// Deletes a piece that nothing names. What is left over is deleted by the next leader.
    async fn delete(&self, name: &str) {
        if let Err(error) = within(self.secrets.delete_opt(name, &DeleteParams::default()), "delete").await {
            tracing::info!(name, error = &error as &dyn std::error::Error, "failed to delete an unused Secret");
        }
    }
}

impl KnownFile {
    fn of(stored: StoredFile) -> Self {
        Self { resource_version: stored.resource_version, index: stored.index, is_unread: false }
    }
}

impl Replica for StateSecrets {
    fn store(&self, path: &Path, content: &[u8]) -> Result<(), ReplicaError> {
        let stored = self.block_on(self.replace(&self.file(path), content));
        stored.map_err(|error| match error {
            SecretsError::Superseded => ReplicaError::Superseded,
            SecretsError::TooLarge(size) => ReplicaError::TooLarge { size, max: MAX_FILE },
            error => ReplicaError::Failed(Box::new(error)),
        })
    }

    fn before_read(&self, path: &Path) {
        self.block_on(self.mark_read(&self.file(path)));
    }
}

impl StateSecrets {
    /// The path below `data_dir`.
    fn file(&self, path: &Path) -> String {
        path.strip_prefix(&self.data_dir).unwrap_or(path).to_string_lossy().into_owned()
    }

    /// State is written from threads for blocking work and, rarely, from tasks, whose thread then takes no others.
    fn block_on<T>(&self, work: impl Future<Output = T>) -> T {
        tokio::task::block_in_place(|| self.runtime.block_on(work))
    }
}

/// The files in `data_dir` that belong into Secrets, but for the CA.
fn local_files(data_dir: &Path) -> Vec<String> {
    let state = std::fs::read_dir(data_dir.join("state")).into_iter().flatten().flatten();
    let state = state.filter_map(|entry| entry.file_name().into_string().ok());
    // Others are temporary.
    let state =
        state.filter(|name| name.ends_with(".json") && !name.starts_with('.')).map(|name| format!("state/{name}"));
    let others = ["hub.json", "join-request"].map(str::to_owned).into_iter();
    others.filter(|name| data_dir.join(name).exists()).chain(state).collect()
}

#[cfg(test)]
mod tests;
