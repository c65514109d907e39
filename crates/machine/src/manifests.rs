//! Finds the mistakes in a machine's manifests that would leave an export without its policy.

use std::fs::{self, DirEntry};

use anyhow::{Context as _, Result};
use config::read_manifests;
use federation_crds::{FILE_MAX, Manifest, Purpose, decode, is_manifest_name, too_large};
use hint::Hint;

use crate::directory::Directory;
use crate::settings::{Export, Settings};

/// All objects. Fails for a file that the agent would reject or skip.
pub fn read(directory: &Directory) -> Result<Vec<Manifest>> {
    let path = directory.manifests();
    let mut all = Vec::new();
    for entry in fs::read_dir(&path).with_context(|| format!("cannot read {}", path.display()))? {
        all.extend(read_file(&entry?)?);
    }
    Ok(all)
}

fn read_file(entry: &DirEntry) -> Result<Vec<Manifest>> {
    let name = entry.file_name().to_string_lossy().into_owned();
    // Temporary files and the backups of editors.
    if name.starts_with('.') || name.ends_with('~') {
        return Ok(Vec::new());
    }
    if !entry.path().is_file() || !is_manifest_name(&name) {
        let hint = "only files named *.yaml, *.yml or *.json are read, and no subdirectories; rename or remove it";
        return Err(Hint::error(format!("manifests/{name} is ignored"), hint));
    }
    if fs::metadata(entry.path())?.len() > FILE_MAX as u64 {
        return Err(too_large(&name).into());
    }
    let bytes = fs::read(entry.path()).map_err(|error| {
        Hint::error(
            format!("cannot read manifests/{name}: {error}"),
            "let the owner of the machine's directory read it",
        )
    })?;
    Ok(read_manifests(&decode(&bytes, &name)?, &name, Purpose::Run).into_manifests()?)
}

/// Describes each AuthorizationPolicy whose namespace and selector match no export.
pub fn unused_policies(manifests: &[Manifest], settings: &Settings) -> Vec<String> {
    let is_unused = |manifest: &&Manifest| {
        let Manifest::AuthorizationPolicy(policy) = manifest else { return false };
        !settings.exports.iter().any(|Export { service, .. }| {
            let mut labels = policy.spec.selector.iter().flat_map(|selector| &selector.match_labels);
            ["istio-system", service.namespace().as_str()].contains(&manifest.namespace())
                && labels.all(|(key, value)| key == "app" && value == service.name())
        })
    };
    let describe = |it: &Manifest| {
        format!("{} applies to no export; hint: check its namespace, and select `app: <service>`", it.key())
    };
    manifests.iter().filter(is_unused).map(describe).collect()
}
