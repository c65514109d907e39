//! Where an operator and an agent exchange what concerns the cluster's CA. No key is ever read from there.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::ca_rotation::{REQUEST_FILE, REQUEST_SECRET, Request, STATUS_FILE, STATUS_SECRET, Status};
use identity::{ProvidedCa, files, versioned};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::{Api, Patch, PatchParams};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use serde_json::json;

use super::select::Place;
use crate::installation::StateLocation;
use crate::kubernetes::apply::FIELD_MANAGER;
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::manifests::{MANAGED_BY, PART_OF};

pub(in crate::commands) enum CaStore {
    Directory(PathBuf),
    Secrets(Box<Api<Secret>>),
}

impl From<StateLocation> for CaStore {
    fn from(location: StateLocation) -> Self {
        match location {
            StateLocation::Directory(directory) => Self::Directory(directory),
            StateLocation::Kubernetes(client) => Self::Secrets(Box::new(Api::namespaced(client, SYSTEM_NAMESPACE))),
        }
    }
}

impl CaStore {
    pub(super) async fn open(place: &Place) -> Result<Self> {
        match place {
            Place::Directory(directory) => Ok(Self::Directory(directory.clone())),
            Place::Context(context) => Ok(StateLocation::Kubernetes(connect(context).await?).into()),
        }
    }

    pub(in crate::commands) async fn status(&self) -> Result<Status> {
        let status = match self {
            Self::Directory(directory) => match versioned::read(&directory.join(STATUS_FILE)) {
                Err(error) if error.is_not_found() => None,
                read => Some(read?),
            },
            Self::Secrets(secrets) => {
                let secret = secrets.get_opt(STATUS_SECRET).await.map_err(explain)?;
                let json = secret.and_then(|secret| secret.data?.remove(STATUS_FILE));
                json.map(|json| versioned::decode(&json.0)).transpose().context(STATUS_SECRET)?
            }
        };
        status.ok_or_else(|| {
            Hint::error(
                "no agent has reported the status of its CA in that cluster",
                "check --context or --data; start the agent, or upgrade it",
            )
        })
    }

    pub(super) async fn request(&self, request: &Request) -> Result<()> {
        match self {
            Self::Directory(directory) => Ok(versioned::write(&directory.join(REQUEST_FILE), request)?),
            Self::Secrets(secrets) => {
                apply(secrets, REQUEST_SECRET, [(REQUEST_FILE.to_owned(), serde_json::to_string(request)?)].into())
                    .await
            }
        }
    }

    pub(super) async fn has_provided(&self) -> Result<bool> {
        match self {
            Self::Directory(directory) => Ok(directory.join(ProvidedCa::NAME).symlink_metadata().is_ok()),
            Self::Secrets(secrets) => Ok(secrets.get_metadata_opt(ProvidedCa::NAME).await.map_err(explain)?.is_some()),
        }
    }

    /// Replaces `cacerts`, unless something else keeps it up to date.
    pub(super) async fn provide(&self, ca: ProvidedCa) -> Result<()> {
        let not_ours =
            |what| Err(Hint::error(format!("--ca: {what}"), "renew the CA at its source, or remove cacerts first"));
        match self {
            Self::Directory(directory) if directory.join(ProvidedCa::NAME).is_symlink() => {
                not_ours("cacerts is a symbolic link")
            }
            Self::Directory(directory) => replace_directory(&directory.join(ProvidedCa::NAME), &ca).context("cacerts"),
            Self::Secrets(secrets) => {
                let found = secrets.get_metadata_opt(ProvidedCa::NAME).await.map_err(explain)?;
                if found.is_some_and(|it| it.labels().get(MANAGED_BY.0).is_none_or(|by| by != MANAGED_BY.1)) {
                    return not_ours("the Secret cacerts was not created by hubctl");
                }
                apply(secrets, ProvidedCa::NAME, ca.0).await
            }
        }
    }
}

/// For a moment there is no directory, and the agent keeps the CA that it has.
fn replace_directory(directory: &Path, ca: &ProvidedCa) -> Result<()> {
    let [new, old] = ["new", "old"].map(|suffix| directory.with_file_name(format!(".cacerts-{suffix}")));
    let clear = |path: &Path| if path.exists() { std::fs::remove_dir_all(path) } else { Ok(()) };
    clear(&new).and(clear(&old))?;
    files::create_private_dir(&new)?;
    for (name, text) in &ca.0 {
        files::write_private(&new.join(name), text.as_bytes())?;
    }
    if directory.exists() {
        std::fs::rename(directory, &old)?;
    }
    std::fs::rename(&new, directory)?;
    Ok(clear(&old)?)
}

async fn apply(secrets: &Api<Secret>, name: &str, texts: BTreeMap<String, String>) -> Result<()> {
    let data: BTreeMap<_, _> = texts.into_iter().map(|(key, text)| (key, ByteString(text.into_bytes()))).collect_tree();
    let metadata = json!({"name": name, "labels": {PART_OF.0: PART_OF.1, MANAGED_BY.0: MANAGED_BY.1}});
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data});
    secrets.patch(name, &PatchParams::apply(FIELD_MANAGER).force(), &Patch::Apply(secret)).await.map_err(explain)?;
    Ok(())
}
