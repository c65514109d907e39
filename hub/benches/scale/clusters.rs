//! Clusters and the exports that they sign. Both stores get the same bytes.

use std::path::PathBuf;

use anyhow::Result;
use api::trust;
use identity::ClusterCa;
use mesh::model::TrustDomain;
use prost::Message as _;
use tempfile::TempDir;

pub(crate) const MESH: &str = "scale";
/// Clusters that export to each other.
pub(crate) const GROUP_SIZE: usize = 10;

pub(crate) struct Clusters {
    directory: TempDir,
    authorities: Vec<ClusterCa>,
}

/// Who may see an export.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Audience {
    Group(usize),
    Everybody,
}

#[derive(Clone, Copy, Hash)]
pub(crate) struct Export {
    pub(crate) cluster: usize,
    pub(crate) number: usize,
    pub(crate) audience: Audience,
}

#[derive(Clone)]
pub(crate) struct Change {
    pub(crate) export: Export,
    /// `None` deletes.
    pub(crate) value: Option<Vec<u8>>,
}

pub(crate) fn name(cluster: usize) -> String {
    format!("c{cluster:04}")
}

/// For the clusters' own files: syncing thousands of them would take longer than all that is measured.
pub(crate) fn directory_in_memory() -> Result<TempDir> {
    Ok(tempfile::tempdir_in("/dev/shm")?)
}

impl Audience {
    pub(crate) fn group_of(cluster: usize) -> Self {
        Self::Group(cluster / GROUP_SIZE)
    }
}

impl Export {
    /// No two clusters export the same name, so that each export costs the hub an address too.
    pub(crate) fn service(&self) -> String {
        format!("{}/service-{:02}", name(self.cluster), self.number)
    }
}

impl Clusters {
    pub(crate) fn create(count: usize) -> Result<Self> {
        let mut clusters = Self { directory: directory_in_memory()?, authorities: Vec::new() };
        for cluster in 0..count {
            let trust_domain = TrustDomain::new(format!("{}.{MESH}", name(cluster)))?;
            clusters.authorities.push(ClusterCa::create(&clusters.ca_dir(cluster), &trust_domain)?);
        }
        Ok(clusters)
    }

    pub(crate) fn count(&self) -> usize {
        self.authorities.len()
    }

    pub(crate) fn ca_dir(&self, cluster: usize) -> PathBuf {
        self.directory.path().join(name(cluster))
    }

    /// A service with one port and endpoints in two zones.
    pub(crate) fn sign(&self, export: Export, serial: usize) -> Result<Change> {
        let service = format!("service-{:02}", export.number);
        let endpoints = |zone: &str| trust::Group {
            hashed_pods: Vec::new(),
            excluded_labels: Vec::new(),
            service_account: service.clone(),
            labels: [("app".to_owned(), service.clone())].into(),
            locality: format!("europe-west/{zone}"),
            meshed: true,
            healthy: 3,
        };
        let payload = trust::Export {
            cluster: name(export.cluster),
            serial: serial as u64,
            namespace: name(export.cluster),
            ports: vec![trust::Port { name: "http".to_owned(), number: 8080, protocol: "http".to_owned() }],
            groups: vec![endpoints("a"), endpoints("b")],
            to_clusters: match export.audience {
                Audience::Group(group) => (group * GROUP_SIZE..).take(GROUP_SIZE).map(name).collect(),
                Audience::Everybody => Vec::new(),
            },
            name: service,
            ..Default::default()
        };
        let parts = self.authorities[export.cluster].sign("export", payload.encode_to_vec())?;
        let signed = trust::Signed {
            kind: parts.kind,
            payload: parts.payload,
            signature: parts.signature,
            signer: parts.signer,
        };
        Ok(Change { export, value: Some(signed.encode_to_vec()) })
    }
}
