//! What `hubctl install hub` keeps on the operator's machine: `<configuration>/isthmus/<context>/` with the operator's
//! credential, the hub's root and a record of the installation, all private.

use std::collections::BTreeMap;
use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::Advertised;
use identity::files;
use mesh::model::MeshId;
use serde::{Deserialize, Serialize};

use super::manifests::ServiceType;
use super::settings::{HubSettings, PlatformDefaults};

pub(crate) const OPERATOR: &str = "operator.json";
const RECORD: &str = "installation.json";

/// How a hub was installed. Together with the files beside it, it gives the same manifests again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct HubInstallation {
    /// The context of the cluster that the hub runs on.
    pub(crate) context: String,
    /// The UID of its namespace `kube-system`: a recreated cluster has a different one.
    pub(crate) cluster_uid: String,
    pub(crate) mesh_id: MeshId,
    pub(crate) image: String,
    pub(crate) service_type: ServiceType,
    /// The StorageClass of the voters' volumes, which cannot change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) storage_class: Option<String>,
    /// Where each voter is reached, in the order of their pods.
    pub(crate) voters: Vec<Address>,
    /// Node ids by the number of their pod. A pod that is not listed has its number as id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) node_ids: BTreeMap<u64, u64>,
    /// What the operator chose with `--values`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) settings: HubSettings,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) defaults: PlatformDefaults,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl HubInstallation {
    /// The operator's settings with the defaults of the platform.
    pub(crate) fn effective_settings(&self) -> HubSettings {
        self.settings.clone().with(&self.defaults, self.service_type == ServiceType::LoadBalancer)
    }

    /// The ID of the hub node that runs in the pod `hub-<pod>`.
    pub(crate) fn node_id(&self, pod: u64) -> u64 {
        self.node_ids.get(&pod).copied().unwrap_or(pod)
    }

    /// Keeps only so many pods.
    pub(crate) fn truncate(&mut self, pods: u64) {
        self.voters.truncate(usize::try_from(pods).unwrap_or(usize::MAX));
        self.node_ids.retain(|pod, _| *pod <= pods);
    }
}

/// The addresses of one voter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Address {
    pub(crate) api: String,
    pub(crate) join: String,
}

impl From<&Address> for Advertised {
    fn from(address: &Address) -> Self {
        Self { api: address.api.clone(), join: address.join.clone() }
    }
}

/// The files of one installed hub.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Home(PathBuf);

impl Home {
    /// The directory for the hub on a context's cluster; it need not exist.
    pub(crate) fn of_context(context: &str) -> Result<Self> {
        Ok(Self(directory()?.join(file_name(context))))
    }

    /// The same files in another place, while they are made.
    pub(crate) fn at(path: PathBuf) -> Self {
        Self(path)
    }

    /// Where the root is too: a fleet on kind has only copies of credential and record at its top.
    pub(crate) fn original(self) -> Result<Self> {
        let below = self.installation()?.map(|it| self.0.join("isthmus").join(file_name(&it.context)));
        Ok(below.filter(|path| path.exists()).map_or(self, Self))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// The operator's credential.
    pub(crate) fn operator(&self) -> PathBuf {
        self.0.join(OPERATOR)
    }

    /// `None`: no hub was installed from here.
    pub(crate) fn installation(&self) -> Result<Option<HubInstallation>> {
        read_record(&self.0)
    }

    /// Stores the record.
    pub(crate) fn save(&self, installation: &HubInstallation) -> Result<()> {
        Ok(files::write_private(&self.0.join(RECORD), &serde_json::to_vec_pretty(installation)?)?)
    }

    /// Sets the files aside, for they belong to a cluster that is gone. Returns where they are now.
    pub(crate) fn retire(&self, cluster_uid: &str) -> Result<PathBuf> {
        let retired = self.0.parent().unwrap_or(&self.0).join("retired");
        files::create_private_dir(&retired)?;
        let name = self.0.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let target = retired.join(format!("{name}.{cluster_uid}"));
        fs::rename(&self.0, &target).with_context(|| format!("{} cannot be moved", self.0.display()))?;
        Ok(target)
    }
}

/// The credential of the only hub that was installed from this machine; `None` if there is none. Commands use it when no
/// credential is named.
pub(crate) fn operator() -> Result<Option<PathBuf>> {
    match directory() {
        Ok(directory) => only_operator(&directory),
        // Without a home directory there is nothing to find.
        Err(_) => Ok(None),
    }
}

/// The installation that a credential came from, if `install hub` wrote it.
pub(crate) fn installation_of(operator: &Path) -> Option<HubInstallation> {
    read_record(operator.parent()?).ok().flatten()
}

/// `isthmus` in the platform's configuration directory.
pub(crate) fn directory() -> Result<PathBuf> {
    let variable = |name: &str| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let configuration = crate::os::configuration_directory(env::consts::OS, variable);
    let configuration = configuration.ok_or_else(|| {
        Hint::error("cannot determine where to store the operator's credential", "set XDG_CONFIG_HOME to a directory")
    })?;
    Ok(configuration.join("isthmus"))
}

fn read_record(directory: &Path) -> Result<Option<HubInstallation>> {
    let path = directory.join(RECORD);
    match files::read_text(&path) {
        Err(error) if error.is_not_found() => Ok(None),
        text => {
            let record = serde_json::from_str(&text?).with_context(|| format!("{} is malformed", path.display()))?;
            Ok(Some(record))
        }
    }
}

fn only_operator(directory: &Path) -> Result<Option<PathBuf>> {
    let Ok(entries) = fs::read_dir(directory) else { return Ok(None) };
    // Names with a dot in front are files in the making.
    let entries = entries.flatten().filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));
    let credentials = entries.map(|entry| entry.path().join(OPERATOR));
    let mut found: Vec<PathBuf> = credentials.filter(|path| path.exists()).collect();
    found.sort();
    match found.as_slice() {
        [] => Ok(None),
        [only] => Ok(Some(only.clone())),
        several => {
            let paths: Vec<_> = several.iter().map(|path| path.display().to_string()).collect();
            let hint = format!("select one with --operator: {}", paths.join(", "));
            Err(Hint::error("several hubs were installed from this machine", hint))
        }
    }
}

/// A context's name as that of a file: names of clouds have slashes and colons.
fn file_name(context: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_.@".contains(c);
    let mut name = String::new();
    for (index, c) in context.chars().enumerate() {
        // No name may be `..`, or that of a hidden file.
        if plain(c) && (index > 0 || c != '.') {
            name.push(c);
        } else {
            name.push_str(&format!("%{:x}", u32::from(c)));
        }
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contexts_have_directories_of_their_own() {
        assert_eq!(file_name("kind-east"), "kind-east");
        assert_eq!(
            file_name("arn:aws:eks:eu-west-1:1:cluster/east"),
            "arn%3aaws%3aeks%3aeu-west-1%3a1%3acluster%2feast"
        );
        assert_eq!(file_name(".."), "%2e.");
        assert_ne!(file_name("a/b"), file_name("a:b"));
    }

    #[test]
    fn the_only_credential_is_found_and_several_are_named() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(only_operator(&directory.path().join("absent")).unwrap(), None);
        let credential = |context: &str| {
            let home = Home(directory.path().join(context));
            fs::create_dir_all(home.path()).unwrap();
            fs::write(home.operator(), "{}").unwrap();
            home
        };
        let east = credential("kind-east");
        assert_eq!(only_operator(directory.path()).unwrap(), Some(east.operator()));
        let west = credential("kind-west");
        let error = crate::failure::describe(&only_operator(directory.path()).unwrap_err());
        assert!(error.contains("kind-east/operator.json") && error.contains("kind-west/operator.json"), "{error}");
        let retired = west.retire("0123").unwrap();
        assert!(retired.join(OPERATOR).exists(), "nothing is lost");
        assert_eq!(only_operator(directory.path()).unwrap(), Some(east.operator()));
    }
}
