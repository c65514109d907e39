//! The plugin's entry in the CNI configuration of the node.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::install::{PLUGIN, replace};

/// Appends the plugin to the network that the runtime uses. Returns the file if that was necessary.
///
/// `binaries` must have the network's own plugin. Else the runtime would not find ours there either, and start no pod.
pub(crate) fn add(directory: &Path, binaries: &Path) -> Result<Option<PathBuf>> {
    let first = networks(directory)?.into_iter().next();
    let file = first.context("the node has no CNI configuration\nhint: check values.cni.cniConfDir")?;
    let add = |plugins: &mut Vec<Value>| {
        let main = plugins.first().and_then(|plugin| plugin["type"].as_str()).unwrap_or_default();
        ensure!(
            binaries.join(main).is_file(),
            "its plugin {main:?} is not in the same directory as the Isthmus plugin\nhint: check \
             values.cni.cniBinDir"
        );
        // The place in the list does not matter: others may append theirs too.
        if !plugins.iter().any(is_ours) {
            plugins.push(json!({"type": PLUGIN}));
        }
        Ok(())
    };
    Ok(edit(&file, add)?.then_some(file))
}

/// Takes the plugin out of every network.
pub(crate) fn remove(directory: &Path) -> Result<()> {
    let is_list = |file: &&PathBuf| file.extension().is_some_and(|extension| extension == "conflist");
    let remove = |plugins: &mut Vec<Value>| {
        plugins.retain(|plugin| !is_ours(plugin));
        Ok(())
    };
    let edited: Vec<_> = networks(directory)?.iter().filter(is_list).map(|file| edit(file, remove)).collect();
    edited.into_iter().try_for_each(|edited| edited.map(drop))
}

/// In the order in which runtimes prefer them.
fn networks(directory: &Path) -> Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(directory).with_context(|| format!("cannot read {}", directory.display()))?;
    let is_network =
        |file: &PathBuf| file.extension().is_some_and(|it| it == "conflist" || it == "conf" || it == "json");
    let mut files: Vec<_> = entries.flatten().map(|entry| entry.path()).filter(is_network).collect();
    files.sort();
    Ok(files)
}

fn is_ours(plugin: &Value) -> bool {
    plugin["type"] == PLUGIN
}

/// Changes the plugins of a network; whether that made a difference.
fn edit(file: &Path, change: impl FnOnce(&mut Vec<Value>) -> Result<()>) -> Result<bool> {
    let edit = || -> Result<bool> {
        let before: Value = serde_json::from_slice(&std::fs::read(file)?)?;
        let mut network = before.clone();
        let plugins = network.get_mut("plugins").and_then(Value::as_array_mut);
        change(plugins.context(
            "the file is not a plugin list\nhint: new pods wait until the node agent sets up their capture, a \
                 few seconds later",
        )?)?;
        if network != before {
            replace(file, &serde_json::to_vec_pretty(&network)?, std::fs::metadata(file)?.permissions())?;
        }
        Ok(network != before)
    };
    edit().with_context(|| format!("cannot change {}", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_plugin_joins_the_first_network_once_and_leaves_it_as_it_was() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        let read = |name| serde_json::from_slice::<Value>(&std::fs::read(path(name)).unwrap()).unwrap();
        let add = |directory| add(directory, directory);
        assert!(add(directory.path()).unwrap_err().to_string().contains("hint: "));
        let network = json!({"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "mtu": 1400}]});
        for name in ["05-old.conflist.bak", "10-a.conflist", "20-b.conflist"] {
            std::fs::write(path(name), network.to_string()).unwrap();
        }
        assert!(format!("{:#}", add(directory.path()).unwrap_err()).contains("cniBinDir"));
        std::fs::write(path("ptp"), "").unwrap();
        assert_eq!(add(directory.path()).unwrap(), Some(path("10-a.conflist")));
        assert_eq!(add(directory.path()).unwrap(), None);
        assert_eq!(read("10-a.conflist")["plugins"][1], json!({"type": "isthmus-cni"}));
        assert_eq!(read("20-b.conflist"), network);

        // Neither a single plugin nor half a file is touched, or keeps the entry in another file.
        for (name, text) in [("01-c.conf", r#"{"type": "multus"}"#), ("00-d.conflist", r#"{"plugins": ["#)] {
            std::fs::write(path(name), text).unwrap();
            add(directory.path()).unwrap_err();
            assert_eq!(std::fs::read_to_string(path(name)).unwrap(), text);
        }
        remove(directory.path()).unwrap_err();
        assert_eq!(read("10-a.conflist"), network);
    }
}
