//! What the operators of one cluster have revoked. `hubctl` writes it and the agent reads it.
//!
//! Each entry is a file of its own in [`DIRECTORY`], on Kubernetes a key of the Secret [`SECRET`], so that operators who
//! revoke at the same time lose nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fmt, fs, io};

use mesh::model::{ClusterName, SpiffeId, TrustDomain};
use serde::{Deserialize, Serialize};

use crate::crypto::{hex, sha256};
use crate::files::FileError;
use crate::versioned;

/// Below the agent's data directory.
pub const DIRECTORY: &str = "revoked";
/// Name of the Secret, in the agent's namespace, that holds the revocations.
pub const SECRET: &str = "agent-state-revoked";
/// Bytes of the SPIFFE ids that one cluster announces to the others: they are part of one signed fact.
pub const MAX_ANNOUNCED_BYTES: usize = 32 * 1024;

/// The target of a revocation.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    /// Another member, with all its workloads and gateways.
    Cluster(ClusterName),
    /// Any peer with this identity, in any trust domain.
    Workload(SpiffeId),
}

impl Subject {
    /// The name of its entry. A SPIFFE id is too long for a file name, and has slashes.
    pub fn key(&self) -> String {
        match self {
            Self::Cluster(name) => format!("cluster-{name}.json"),
            Self::Workload(id) => format!("workload-{}.json", hex(&sha256(id.to_string().as_bytes())[..16])),
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Cluster(name) => name.fmt(f),
            Self::Workload(id) => id.fmt(f),
        }
    }
}

/// One revocation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The target of the revocation.
    pub subject: Subject,
    /// Unix milliseconds; only for people.
    pub revoked_at_ms: u64,
    /// What the operator noted; may be empty.
    pub reason: String,
}

/// All entries of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RevocationList {
    /// The revocations, by entry name.
    pub entries: BTreeMap<String, Entry>,
    /// Names of entries that cannot be read.
    pub damaged: BTreeSet<String>,
}

impl RevocationList {
    /// Reads the list in an agent's data directory. Blocking.
    pub fn read(data_dir: &Path) -> Result<Self, FileError> {
        let directory = data_dir.join(DIRECTORY);
        let failed = |source| FileError { action: "read", path: directory.clone(), source };
        let mut list = Self::default();
        let files = match fs::read_dir(&directory) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(list),
            files => files.map_err(failed)?,
        };
        for file in files {
            let name = file.map_err(failed)?.file_name().to_string_lossy().into_owned();
            match fs::read(directory.join(&name)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                bytes => list.add(name, &bytes.unwrap_or_default()),
            }
        }
        Ok(list)
    }

    /// Adds a stored entry. Temporary files are none.
    pub fn add(&mut self, name: String, bytes: &[u8]) {
        if name.starts_with('.') || Path::new(&name).extension().is_none_or(|extension| extension != "json") {
            return;
        }
        match versioned::decode(bytes) {
            Ok(entry) => _ = self.entries.insert(name, entry),
            Err(_) => _ = self.damaged.insert(name),
        }
    }

    /// Whether there is an entry for a subject.
    pub fn contains(&self, subject: &Subject) -> bool {
        self.entries.values().any(|entry| entry.subject == *subject)
    }

    /// The revoked identities.
    pub fn ids(&self) -> impl Iterator<Item = &SpiffeId> {
        self.entries.values().filter_map(|entry| match &entry.subject {
            Subject::Workload(id) => Some(id),
            Subject::Cluster(_) => None,
        })
    }

    /// What the cluster of a trust domain tells the others: it speaks only for its own identities.
    pub fn announced(&self, own: &TrustDomain) -> Vec<String> {
        self.ids().filter(|id| id.trust_domain() == own).map(ToString::to_string).collect()
    }
}
