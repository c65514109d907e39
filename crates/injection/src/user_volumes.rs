//! Volumes that a pod's owner adds to the sidecar, for example for the certificate files of a DestinationRule.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::{PodSpec, Volume, VolumeMount};
use serde::Deserialize;
use serde_json::Value;

use crate::containers::{VOLUMES, list};
use crate::names::{ISTIO_USER_VOLUME, ISTIO_USER_VOLUME_MOUNT};

/// The volumes of the annotation `userVolume` that the pod does not have yet.
pub(crate) fn volumes(
    spec: &PodSpec,
    annotations: &BTreeMap<String, String>,
    warnings: &mut Vec<String>,
) -> Vec<Value> {
    let mut names: BTreeSet<_> = spec.volumes.iter().flatten().map(|volume| volume.name.clone()).collect();
    names.extend(VOLUMES.map(str::to_owned));
    let example = r#"{"certs": {"secret": {"secretName": "certs"}}}"#;
    let mut volumes = entries::<Volume>(annotations, ISTIO_USER_VOLUME, example, warnings);
    volumes.retain(|volume| {
        let name = volume["name"].as_str().unwrap_or_default();
        let is_new = names.insert(name.to_owned());
        if !is_new {
            warnings.push(format!(
                "metadata.annotations[{ISTIO_USER_VOLUME}]: ignored {name:?}: the pod already has a volume with this name"
            ));
        }
        is_new
    });
    volumes
}

/// The mounts of the annotation `userVolumeMount`.
pub(crate) fn mounts(annotations: &BTreeMap<String, String>, warnings: &mut Vec<String>) -> Vec<Value> {
    let example = r#"{"certs": {"mountPath": "/etc/certs"}}"#;
    entries::<VolumeMount>(annotations, ISTIO_USER_VOLUME_MOUNT, example, warnings)
}

/// Mounts volumes in the sidecar. `volumes` has the names of all volumes of the pod. Returns a warning for each mount that
/// would make the pod invalid.
pub(crate) fn mount(sidecar: &mut Value, mounts: Vec<Value>, volumes: &BTreeSet<&str>) -> Vec<String> {
    let text = |mount: &Value, field: &str| mount[field].as_str().unwrap_or_default().trim_end_matches('/').to_owned();
    let mounted = list(sidecar, "volumeMounts");
    let mut paths: BTreeSet<_> = mounted.iter().map(|mount| text(mount, "mountPath")).collect();
    let mut warnings = Vec::new();
    for mount in mounts {
        let (name, path) = (text(&mount, "name"), text(&mount, "mountPath"));
        let problem = if !volumes.contains(name.as_str()) {
            "the pod has no volume with this name"
        } else if path.is_empty() {
            "mountPath must be a directory or file below /"
        } else if !paths.insert(path.clone()) {
            "another volume is mounted there"
        } else {
            mounted.push(mount);
            continue;
        };
        warnings.push(format!("the volume {name:?} is not mounted in the sidecar at {path:?}: {problem}"));
    }
    warnings
}

/// The entries of an annotation, each with its `name`. An invalid annotation has no entries and causes a warning.
fn entries<T: for<'de> Deserialize<'de>>(
    annotations: &BTreeMap<String, String>,
    annotation: &str,
    example: &str,
    warnings: &mut Vec<String>,
) -> Vec<Value> {
    let Some(text) = annotations.get(annotation) else { return Vec::new() };
    parse::<T>(text).unwrap_or_else(|why| {
        warnings.push(format!("metadata.annotations[{annotation}]: ignored: {why}; expected JSON such as {example}"));
        Vec::new()
    })
}

/// Istio accepts a map from names to entries, or a list of entries that have names.
fn parse<T: for<'de> Deserialize<'de>>(text: &str) -> Result<Vec<Value>, String> {
    let with_name = |(name, mut entry): (String, Value)| {
        if let Some(fields) = entry.as_object_mut() {
            fields.entry("name").or_insert(name.into());
        }
        entry
    };
    let entries = match serde_json::from_str(text).map_err(|error| error.to_string())? {
        Value::Object(by_name) => by_name.into_iter().map(with_name).collect(),
        Value::Array(entries) => entries,
        _ => return Err("neither a map nor a list".to_owned()),
    };
    for entry in &entries {
        serde_json::from_value::<T>(entry.clone()).map_err(|error| error.to_string())?;
        if entry["name"].as_str().is_none_or(str::is_empty) {
            return Err("an entry has no name".to_owned());
        }
    }
    Ok(entries)
}
