//! What `hubctl install hub` keeps on the operator's machine: `<configuration>/isthmus/<context>/` with the operator's
//! credential, the hub's root and a record of the installation, all private. Each additional cluster with nodes has its
//! record and its keys in `clusters/<location>/`.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use hint::Hint;
use identity::files;

/// Beside the directories of the hubs: those of hubs that are gone.
const RETIRED: &str = "retired";

pub(crate) use super::hub_installation::{Address, HubInstallation, other_nodes};

pub(crate) const OPERATOR: &str = "operator.json";
/// The file that lists the hashes of retired roots, one per line. The nodes know these hashes too, but lose them in a
/// restore.
pub(crate) const RETIRED_ROOTS: &str = "retired-roots";
const RECORD: &str = "installation.json";
const CLUSTERS: &str = "clusters";

/// The files of one installed hub.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Home(PathBuf);

impl Home {
    /// The directory for the hub on a context's cluster; it need not exist.
    pub(crate) fn of_context(context: &str) -> Result<Self> {
        Ok(Self(directory()?.join(file_name(context))))
    }

    /// Finds the hub directory that has a record of a context's cluster, and returns the directory with that record.
    /// The context's own directory is searched first, then `preferred`, and then all other hub directories.
    pub(crate) fn hosted_on(
        context: &str,
        cluster_uid: &str,
        preferred: Option<Self>,
    ) -> Result<Option<(Self, HubInstallation)>> {
        let own = Self::of_context(context)?;
        if let Some(record) = own.installation()? {
            return Ok(Some((own, record)));
        }

        let is_of_cluster = |it: &HubInstallation| {
            (it.cluster_uid == cluster_uid && !it.voters.is_empty()) || (it.context == context && it.location.is_some())
        };
        // A damaged file of an unrelated hub must not fail the command.
        let mut homes = preferred.into_iter().chain(all());
        Ok(homes.find_map(|home| {
            let mut records = home.installations().ok()?.into_iter();
            records.find(is_of_cluster).map(|record| (home, record))
        }))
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

    /// Returns the hashes of the roots that rotations have retired, oldest first.
    pub(crate) fn retired_roots(&self) -> Result<Vec<String>> {
        match files::read_text(&self.0.join(RETIRED_ROOTS)) {
            Err(error) if error.is_not_found() => Ok(Vec::new()),
            text => Ok(text?.split_whitespace().map(str::to_owned).collect()),
        }
    }

    /// `None`: no hub was installed from here.
    pub(crate) fn installation(&self) -> Result<Option<HubInstallation>> {
        read_record(&self.0)
    }

    /// The records of all clusters, beginning with the one in which the hub was installed.
    pub(crate) fn installations(&self) -> Result<Vec<HubInstallation>> {
        let directories = [self.0.clone()].into_iter().chain(subdirectories(&self.0.join(CLUSTERS)));
        directories.filter_map(|directory| read_record(&directory).transpose()).collect()
    }

    /// Returns the directory that holds a cluster's record and the directories of its pods.
    pub(crate) fn directory_of(&self, installation: &HubInstallation) -> PathBuf {
        installation.location.as_ref().map_or_else(|| self.0.clone(), |it| self.0.join(CLUSTERS).join(file_name(it)))
    }

    /// Stores the record.
    pub(crate) fn save(&self, installation: &HubInstallation) -> Result<()> {
        let directory = self.directory_of(installation);
        if !directory.exists() {
            files::create_private_dir(&directory)?;
        }
        Ok(files::write_private(&directory.join(RECORD), &serde_json::to_vec_pretty(installation)?)?)
    }

    /// Records that a cluster has no nodes. The hub's first cluster keeps an empty record, which shows that the hub was
    /// installed on Kubernetes. The directory of any other cluster is deleted.
    pub(crate) fn forget(&self, mut installation: HubInstallation) -> Result<()> {
        if installation.location.is_none() {
            installation.truncate(0);
            return self.save(&installation);
        }

        let directory = self.directory_of(&installation);
        match fs::remove_dir_all(&directory) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
            removed => removed.with_context(|| format!("{} cannot be deleted", directory.display())),
        }
    }

    /// Sets the files aside, for they belong to a cluster that is gone. Returns where they are now.
    pub(crate) fn retire(&self, cluster_uid: &str) -> Result<PathBuf> {
        let retired = self.0.parent().unwrap_or(&self.0).join(RETIRED);
        files::create_private_dir(&retired)?;
        let name = self.0.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let target = retired.join(format!("{name}.{cluster_uid}"));
        fs::rename(&self.0, &target).with_context(|| format!("{} cannot be moved", self.0.display()))?;
        Ok(target)
    }
}

/// The directories of the hubs that were installed from this machine.
pub(crate) fn all() -> Vec<Home> {
    // Without a home directory there is nothing to find.
    directory().map(|directory| subdirectories(&directory)).unwrap_or_default().into_iter().map(Home).collect()
}

/// The directories that [`Home::retire`] has set aside.
pub(crate) fn retired() -> Vec<Home> {
    directory().map(|it| subdirectories(&it.join(RETIRED))).unwrap_or_default().into_iter().map(Home).collect()
}

/// Returns the records of the clusters that have nodes of the hub that a credential belongs to. The list is empty
/// unless `install hub` wrote the credential.
pub(crate) fn installations_of(operator: &Path) -> Vec<HubInstallation> {
    let home = operator.parent().and_then(|directory| Home::at(directory.to_owned()).original().ok());
    let mut records = home.and_then(|home| home.installations().ok()).unwrap_or_default();
    records.retain(|record| !record.voters.is_empty());
    records
}

/// Returns the record of the first cluster with nodes of a credential's hub, or else the record of the cluster that the
/// hub was installed in.
pub(crate) fn installation_of(operator: &Path) -> Option<HubInstallation> {
    installations_of(operator).into_iter().next().or_else(|| read_record(operator.parent()?).ok()?)
}

/// Lists the subdirectories, sorted by name. Names that begin with a dot are skipped, because those directories are
/// still being created.
fn subdirectories(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let entries = entries.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).filter(|path| path.is_dir()).collect();
    paths.sort();
    paths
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
    fn the_tutorial_names_the_directory_that_remains_after_uninstalling() {
        let directory = tempfile::tempdir().unwrap();
        let home = Home(directory.path().join("kind-east"));
        fs::create_dir(home.path()).unwrap();

        let retired = home.retire("ID").unwrap();

        let relative = retired.strip_prefix(directory.path()).unwrap().to_string_lossy().replace('\\', "/");
        let expected = format!("`~/.config/isthmus/{}`", relative.replace("ID", "<cluster ID>"));
        assert!(include_str!("../../../docs/getting-started/kind.md").contains(&expected), "{expected}");
    }
}
