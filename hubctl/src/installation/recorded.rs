//! Which contexts the member clusters have: `join-cluster` records them, so that later commands need no `--context`.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result};
use identity::files;

use super::NamedContext;
use crate::kubernetes::home;

/// In the directory [`home::directory`]: `{"<cluster>": "<context>"}`.
const FILE: &str = "clusters.json";
/// Beside it: `{"<instance>": "<context>"}`, for handovers.
const INSTANCES_FILE: &str = "instances.json";

type Contexts = BTreeMap<String, String>;

/// The recorded clusters; none without a record.
pub(crate) fn clusters() -> Result<Vec<NamedContext>> {
    // Without a home directory nothing was recorded.
    let recorded = home::directory().map_or_else(|_| Ok(Contexts::new()), |directory| read(&directory.join(FILE)))?;
    let named = |(cluster, context)| NamedContext { context, cluster: Some(cluster) };
    Ok(recorded.into_iter().map(named).collect())
}

/// The context through which a cluster was joined, if the record is readable and has one.
pub(crate) fn context_of(cluster: &str) -> Option<String> {
    read(&home::directory().ok()?.join(FILE)).ok()?.remove(cluster)
}

/// Records that a cluster was joined through a context.
pub(crate) fn add(cluster: &str, context: &str) -> Result<()> {
    change(&home::directory()?.join(FILE), |contexts| {
        contexts.insert(cluster.to_owned(), context.to_owned());
    })
}

/// Records the context of one instance of a cluster.
pub(crate) fn add_instance(instance: &str, context: &str) -> Result<()> {
    change(&home::directory()?.join(INSTANCES_FILE), |contexts| {
        contexts.insert(instance.to_owned(), context.to_owned());
    })
}

/// Makes the context of an instance that of its cluster, if it is recorded.
pub(crate) fn switch_to(cluster: &str, instance: &str) -> Result<()> {
    let Ok(directory) = home::directory() else { return Ok(()) };
    read(&directory.join(INSTANCES_FILE))?.get(instance).map_or(Ok(()), |context| add(cluster, context))
}

/// Forgets the clusters behind a context.
pub(crate) fn remove(context: &str) -> Result<()> {
    change(&home::directory()?.join(FILE), |contexts| contexts.retain(|_, recorded| recorded != context))
}

fn change(path: &Path, edit: impl FnOnce(&mut Contexts)) -> Result<()> {
    let before = read(path)?;
    let mut contexts = before.clone();
    edit(&mut contexts);
    if contexts == before {
        return Ok(());
    }
    path.parent().map(files::create_private_dir).transpose()?;
    Ok(files::write_private(path, &serde_json::to_vec_pretty(&contexts)?)?)
}

fn read(path: &Path) -> Result<Contexts> {
    match text_file::read(path) {
        Ok(text) => serde_json::from_str(&text).with_context(|| {
            format!("{} is malformed; hint: `hubctl --context …` does not need this file", path.display())
        }),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Contexts::new()),
        Err(error) => Err(error).with_context(|| format!("{} cannot be read", path.display())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clusters_are_recorded_until_their_context_is_forgotten() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("isthmus").join(FILE);
        let add = |cluster: &str, context: &str| {
            change(&path, |contexts| {
                contexts.insert(cluster.to_owned(), context.to_owned());
            })
            .unwrap();
        };
        change(&path, |contexts| contexts.clear()).unwrap();
        assert!(!path.exists(), "nothing is written without need");
        add("west", "kind-west");
        add("east", "kind-old");
        add("east", "kind-east");
        let text = std::fs::read_to_string(&path).unwrap();
        assert_eq!(text, "{\n  \"east\": \"kind-east\",\n  \"west\": \"kind-west\"\n}");
        change(&path, |contexts| contexts.retain(|_, recorded| recorded != "kind-west")).unwrap();
        assert_eq!(read(&path).unwrap(), [("east".to_owned(), "kind-east".to_owned())].into());
        std::fs::write(&path, "{").unwrap();
        assert!(read(&path).unwrap_err().to_string().contains("clusters.json is malformed"));
    }
}
