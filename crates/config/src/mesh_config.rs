//! MeshConfig: the key `mesh` of the ConfigMap `istio` in the root namespace.

mod access_logs;
mod collectors;
mod entry_visibility;
mod external_hosts;
mod federation;
mod field_reader;
mod fields;
mod isthmus;
mod location;
mod providers;
mod retries;
mod scoping;
mod service;
mod settings;
mod slips;
mod telemetry;
mod telemetry_settings;
mod trust_domains;

use federation_crds::{ConfigMap, Manifest, ManifestError, ManifestErrors, Purpose, Reading, nearest};
use serde_json::{Map, Value};

use crate::finding::Finding;
use crate::object;
use field_reader::FieldReader;

pub use entry_visibility::EntryVisibility;
pub use external_hosts::ExternalHosts;
pub use federation::{BundleEndpoint, BundleSource, EndpointProfile, Federation, OwnEndpoint};
pub use location::ROOT_NAMESPACE;
pub use scoping::{ExportDefaults, NamespaceSelector};
pub use settings::MeshConfig;
pub(crate) use slips::{Meant, Slip, slips};
pub use telemetry_settings::MeshTelemetry;
pub(crate) use telemetry_settings::{DEFAULT_LOG_PROVIDER, LogFile, Provider, custom_tag, unsupported_operators};

/// The variable from which an agent of 0.6.0 takes its default for `isthmus.gatewayPolicies`.
pub const GATEWAY_POLICIES_VARIABLE: &str = "ISTHMUS_GATEWAY_POLICIES";

/// The name of the ConfigMap, and the key in it.
pub(crate) const CONFIG_MAP: (&str, &str) = ("istio", "mesh");

impl MeshConfig {
    /// Reads it from the manifests, or returns the default. Invalid fields keep their defaults and are findings.
    pub fn read(manifests: &[Manifest], findings: &mut Vec<Finding>) -> Self {
        let Some(map) = manifests.iter().find_map(config_map) else { return Self::default() };
        let mut reader = FieldReader::default();
        let config = read_config_map(map, &mut reader);
        findings.append(&mut reader.findings);
        config
    }
}

/// As [`federation_crds::read_manifests`], and an invalid MeshConfig is rejected too.
pub fn read_manifests(text: &str, origin: &str, purpose: Purpose) -> Reading {
    federation_crds::read_manifests_with(text, origin, purpose, validate)
}

/// Rejects a MeshConfig that cannot be parsed, or has an invalid value in a known field. Any other object passes.
pub fn validate(manifest: &Manifest, origin: &str) -> Result<(), ManifestErrors> {
    let Some(map) = config_map(manifest) else { return Ok(()) };
    let mut reader = FieldReader::default();
    read_config_map(map, &mut reader);

    let error = |Finding { object, path, message, hint, .. }| {
        let origin = origin.to_owned();
        let object = object.to_string();
        ManifestError { origin, document: 0, line: 0, object, path, message, hint }
    };
    let errors = Vec::from_iter(reader.errors.into_iter().map(error));
    if errors.is_empty() { Ok(()) } else { Err(ManifestErrors(errors)) }
}

/// Whether an object is the ConfigMap with MeshConfig.
pub fn is_mesh_config(manifest: &Manifest) -> bool {
    config_map(manifest).is_some()
}

/// Whether a top-level field would pass [`validate`].
pub(crate) fn is_valid_field(name: &str, value: &Value) -> bool {
    let mut reader = FieldReader::default();
    fields::read(&mut MeshConfig::default(), &Map::from_iter([(name.to_owned(), value.clone())]), &mut reader);
    reader.errors.is_empty()
}

/// Whether a key of the ConfigMap is `mesh`, or was meant to be.
pub(crate) fn may_be_its_key(key: &str) -> bool {
    nearest(key, [CONFIG_MAP.1, "meshConfig", "mesh.yaml"]).is_some()
}

fn read_config_map(map: &ConfigMap, reader: &mut FieldReader) -> MeshConfig {
    let mut config = MeshConfig::default();
    let Some(text) = map.data.as_ref().and_then(|data| data.get(CONFIG_MAP.1)) else {
        for key in map.data.iter().flat_map(|data| data.keys()).filter(|key| may_be_its_key(key)) {
            reader.invalid(&format!("data.{key}"), "is not read, and data.mesh is missing", "rename the key to mesh");
        }
        return config;
    };

    let path = format!("data.{}", CONFIG_MAP.1);
    match serde_saphyr::from_str::<Value>(text) {
        Ok(Value::Object(members)) => fields::read(&mut config, &members, reader),
        Ok(Value::Null) => {}
        Ok(_) => reader.invalid(&path, "is not an object", "specify MeshConfig fields, one per line"),
        Err(error) => {
            let message = format!("is not valid YAML: {}", error.without_snippet());
            reader.invalid(&path, &message, "fix the text under data.mesh, which must itself be YAML");
        }
    }
    config
}

fn config_map(manifest: &Manifest) -> Option<&ConfigMap> {
    let Manifest::ConfigMap(map) = manifest else { return None };
    let own = object::namespace(&map.metadata) == ROOT_NAMESPACE && map.metadata.name.as_deref() == Some(CONFIG_MAP.0);
    own.then_some(map)
}

#[cfg(test)]
mod tests;
