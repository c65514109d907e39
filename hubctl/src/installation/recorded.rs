//! Which contexts the member clusters have: `join-cluster` records them, so that later commands need no `--context`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use identity::files;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::kubernetes::home;

/// In the directory [`home::directory`]: a list of [`RecordedMember`].
const FILE: &str = "members.json";
/// Beside it: `{"<cluster>": "<context>"}`, as `hubctl` of 0.6.0 recorded clusters. It does not say in which mesh.
const UNATTRIBUTED_FILE: &str = "clusters.json";
/// Beside it: `{"<instance>": "<context>"}`, for handovers.
const INSTANCES_FILE: &str = "instances.json";

type Contexts = BTreeMap<String, String>;

/// A cluster that was joined from this machine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RecordedMember {
    pub(crate) cluster: String,
    pub(crate) context: String,
    /// The hashes of its hub's roots. Empty if they are not known.
    pub(crate) hub_roots: BTreeSet<String>,
}

/// The recorded clusters; none without a record.
pub(crate) fn members() -> Result<Vec<RecordedMember>> {
    // Without a home directory nothing was recorded.
    home::directory().map_or_else(|_| Ok(Vec::new()), |directory| Records(directory).members())
}

/// Records a cluster, in place of what was recorded for its context, and for its name in the same mesh.
pub(crate) fn add(member: RecordedMember) -> Result<()> {
    Records(home::directory()?).add(member)
}

/// Records the context of one instance of a cluster.
pub(crate) fn add_instance(instance: &str, context: &str) -> Result<()> {
    change(&home::directory()?.join(INSTANCES_FILE), |contexts: &mut Contexts| {
        contexts.insert(instance.to_owned(), context.to_owned());
    })
}

/// The context through which an instance was joined, if the record is readable and has one.
pub(crate) fn context_of_instance(instance: &str) -> Option<String> {
    read::<Contexts>(&home::directory().ok()?.join(INSTANCES_FILE)).ok()?.remove(instance)
}

/// Forgets the clusters behind a context.
pub(crate) fn remove(context: &str) -> Result<()> {
    Records(home::directory()?).remove(context)
}

/// The files in one directory.
struct Records(PathBuf);

impl Records {
    fn members(&self) -> Result<Vec<RecordedMember>> {
        let mut members: Vec<RecordedMember> = read(&self.0.join(FILE))?;
        for (cluster, context) in read::<Contexts>(&self.0.join(UNATTRIBUTED_FILE))? {
            if members.iter().all(|known| known.context != context) {
                members.push(RecordedMember { cluster, context, hub_roots: BTreeSet::new() });
            }
        }

        members.sort_by(|one, other| one.cluster.cmp(&other.cluster));
        Ok(members)
    }

    fn add(&self, member: RecordedMember) -> Result<()> {
        let is_replaced = |it: &RecordedMember| {
            it.context == member.context
                || (it.cluster == member.cluster && !it.hub_roots.is_disjoint(&member.hub_roots))
        };

        change(&self.0.join(FILE), |members: &mut Vec<RecordedMember>| {
            members.retain(|it| !is_replaced(it));
            members.push(member.clone());
            members.sort_by(|one, other| one.context.cmp(&other.context));
        })
    }

    fn remove(&self, context: &str) -> Result<()> {
        change(&self.0.join(UNATTRIBUTED_FILE), |contexts: &mut Contexts| contexts.retain(|_, it| it != context))?;
        change(&self.0.join(FILE), |members: &mut Vec<RecordedMember>| members.retain(|it| it.context != context))
    }
}

/// Edits a file under a lock, because joins may run side by side.
fn change<T>(path: &Path, edit: impl Fn(&mut T)) -> Result<()>
where
    T: DeserializeOwned + Serialize + Default + Clone + PartialEq,
{
    let edited = || {
        let before: T = read(path)?;
        let mut after = before.clone();
        edit(&mut after);
        anyhow::Ok((after != before).then_some(after))
    };
    if edited()?.is_none() {
        return Ok(());
    }

    let directory = path.parent().context("the record has no directory")?;
    files::create_private_dir(directory)?;
    let lock = crate::os::open_for_locking(directory)?;
    // A file system that has no locks is not an error.
    let _unsupported = lock.lock();

    let Some(content) = edited()? else { return Ok(()) };
    Ok(files::write_private(path, &serde_json::to_vec_pretty(&content)?)?)
}

fn read<T: DeserializeOwned + Default>(path: &Path) -> Result<T> {
    match text_file::read(path) {
        Ok(text) => serde_json::from_str(&text).with_context(|| {
            format!("{} is malformed; hint: delete it, and select the clusters with --context", path.display())
        }),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(T::default()),
        Err(error) => Err(error).with_context(|| format!("{} cannot be read", path.display())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(cluster: &str, context: &str, root: &str) -> RecordedMember {
        let hub_roots = root.split_whitespace().map(str::to_owned).collect();
        RecordedMember { cluster: cluster.to_owned(), context: context.to_owned(), hub_roots }
    }

    #[test]
    fn two_meshes_can_have_a_cluster_of_the_same_name() {
        let directory = tempfile::tempdir().unwrap();
        let records = Records(directory.path().join("isthmus"));
        records.remove("kind-east").unwrap();
        assert!(!records.0.exists(), "nothing is written without need");

        for (context, root) in [("old", "prod"), ("staging", "staging"), ("new", "prod")] {
            records.add(member("east", context, root)).unwrap();
        }
        assert_eq!(records.members().unwrap(), [member("east", "new", "prod"), member("east", "staging", "staging")]);

        records.remove("new").unwrap();
        assert_eq!(records.members().unwrap(), [member("east", "staging", "staging")]);
    }

    #[test]
    fn the_record_of_a_release_stays_until_its_contexts_are_removed() {
        let directory = tempfile::tempdir().unwrap();
        let records = Records(directory.path().to_owned());
        std::fs::write(records.0.join(UNATTRIBUTED_FILE), r#"{"east": "kind-east", "west": "kind-west"}"#).unwrap();

        records.add(member("east", "kind-east", "prod")).unwrap();
        assert_eq!(records.members().unwrap(), [member("east", "kind-east", "prod"), member("west", "kind-west", "")]);

        records.remove("kind-east").unwrap();
        records.remove("kind-west").unwrap();
        assert_eq!(records.members().unwrap(), []);

        std::fs::write(records.0.join(FILE), "{").unwrap();
        assert!(records.members().unwrap_err().to_string().contains("members.json is malformed"));
    }
}
