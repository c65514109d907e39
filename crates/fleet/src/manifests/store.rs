//! A cluster's directory of manifests: one object, one file, replaced by a rename, so that the agent never reads half an
//! object.

use std::path::Path;

use anyhow::{Context, Result};
use hint::Hint;
use k8s_openapi::jiff::Timestamp;
use serde_json::Value;

use crate::process::write_atomic;

/// The result for an object.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Applied {
    /// `Kind/namespace/name`.
    pub object: String,
    /// `created`, `configured`, `unchanged` or `deleted`.
    pub action: &'static str,
}

/// Splits a text of YAML documents into objects, validated as by the agent's webhook: all or nothing. `source` names
/// the text in messages.
pub fn read_all(source: &str, text: &str) -> Result<Vec<Value>> {
    federation_crds::parse_manifests(text, source).map_err(|errors| refused(source, errors))?;
    let objects = documents(source, text)?;
    if objects.is_empty() {
        let hint = "a manifest needs apiVersion: and kind:";
        return Err(Hint::error(format!("{source} contains no objects"), hint));
    }
    Ok(objects)
}

/// Splits a text of YAML documents into untyped objects; a `List` is expanded, and kinds that do not concern the mesh are
/// left out.
pub fn documents(source: &str, text: &str) -> Result<Vec<Value>> {
    let mut objects = federation_crds::parse_untyped(text, source).map_err(|errors| refused(source, errors))?;
    objects.retain(|object| !federation_crds::is_of_other_kind(object));
    Ok(objects)
}

/// The objects of a directory source. Files that cannot be read are skipped; the agent reports them.
pub fn read_directory(directory: &Path) -> Vec<Value> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let manifests = entries.filter(|entry| federation_crds::is_manifest_name(&entry.file_name().to_string_lossy()));
    manifests.filter_map(|entry| documents("", &text_file::read(entry.path()).ok()?).ok()).flatten().collect()
}

/// Writes objects into a directory source.
pub fn apply(directory: &Path, objects: &[Value]) -> Result<Vec<Applied>> {
    let mut applied = Vec::new();
    for object in objects {
        let path = directory.join(file_name(object)?);
        let existing = text_file::read(&path).ok();
        let stored = with_age(object, existing.as_deref(), Timestamp::now());
        let text = serde_saphyr::to_string(&stored).context("the object cannot be written as YAML")?;
        let action = match existing {
            Some(existing) if existing == text => "unchanged",
            Some(_) => "configured",
            None => "created",
        };
        if action != "unchanged" {
            write_atomic(&path, text.as_bytes())?;
        }
        applied.push(Applied { object: describe(object), action });
    }
    Ok(applied)
}

/// The Gateway API settles conflicts by age, so its objects get the time of their creation, as from an API server. Other
/// kinds stay in the order of their names, which released fleets have.
fn with_age(object: &Value, existing: Option<&str>, now: Timestamp) -> Value {
    const FIELD: &str = "creationTimestamp";
    let mut object = object.clone();
    if is_of_gateway_api(&object) && object["metadata"][FIELD].is_null() {
        let before = existing.and_then(|text| documents("", text).ok()?.pop());
        let created = before.as_ref().and_then(|it| it["metadata"][FIELD].as_str());
        object["metadata"][FIELD] = created.map_or_else(|| format!("{now:.0}"), str::to_owned).into();
    }
    object
}

fn is_of_gateway_api(object: &Value) -> bool {
    let group = object["apiVersion"].as_str().and_then(|version| version.split_once('/'));
    group.is_some_and(|(group, _)| group == federation_crds::gateway_api::GROUP)
}

/// Removes objects from a directory source; nothing is removed if one of them does not exist.
pub fn delete(directory: &Path, objects: &[Value]) -> Result<Vec<Applied>> {
    // Another file may have declared the same namespace and removed it already.
    let is_gone = |object: &Value| file_name(object).is_ok_and(|name| !directory.join(name).exists());
    let objects: Vec<&Value> = objects.iter().filter(|it| !(it["kind"] == "Namespace" && is_gone(it))).collect();
    let paths: Vec<_> =
        objects.iter().map(|object| Ok(directory.join(file_name(object)?))).collect::<Result<Vec<_>>>()?;
    let absent = paths.iter().zip(&objects).find(|(path, _)| !path.exists());
    if let Some((_, object)) = absent {
        let hint = format!("list the existing objects with `ls {}`", directory.display());
        return Err(Hint::error(format!("{} does not exist", describe(object)), hint));
    }
    for path in &paths {
        std::fs::remove_file(path).with_context(|| format!("cannot remove {}", path.display()))?;
    }
    Ok(objects.iter().map(|object| Applied { object: describe(object), action: "deleted" }).collect())
}

/// `<kind>.<namespace>.<name>.yaml`, lower case. The Gateway API's `Gateway` is `api-gateway`, because Istio has that kind too.
pub fn file_name(object: &Value) -> Result<String> {
    let needed = |field: &str| Hint::error(format!("an object has no {field}"), "set kind and metadata.name");
    let kind = object["kind"].as_str().ok_or_else(|| needed("kind"))?.to_lowercase();
    let kind = if kind == "gateway" && is_of_gateway_api(object) { "api-gateway" } else { &kind };
    let name = object["metadata"]["name"].as_str().ok_or_else(|| needed("metadata.name"))?;
    let file = format!("{kind}.{}.{name}.yaml", namespace(object));
    // Names become file names: they must not contain a path out of the directory.
    if !file.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'-')) {
        return Err(Hint::error(format!("invalid file name {file:?}"), "use letters, digits, '-' and '.' in names"));
    }
    Ok(file)
}

pub(super) fn namespace(object: &Value) -> &str {
    object["metadata"]["namespace"].as_str().unwrap_or("default")
}

/// `Kind/namespace/name`.
pub fn describe(object: &Value) -> String {
    let text = |value: &Value| value.as_str().unwrap_or("?").to_owned();
    format!("{}/{}/{}", text(&object["kind"]), namespace(object), text(&object["metadata"]["name"]))
}

fn refused(source: &str, error: impl std::fmt::Display) -> anyhow::Error {
    let hint = "nothing was applied; fix the fields listed above and apply again".to_owned();
    Hint::error(format!("{source} is rejected: {error}"), hint)
}
