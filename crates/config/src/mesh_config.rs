//! MeshConfig: the key `mesh` of the ConfigMap `istio` in the root namespace.

mod access_logs;
mod collectors;
mod entry_visibility;
mod external_hosts;
mod federation;
mod field_reader;
mod fields;
mod isthmus;
mod providers;
mod scoping;
mod service;
mod settings;
mod telemetry;
mod telemetry_settings;
mod trust_domains;

use federation_crds::{ConfigMap, Kind, Manifest};
use serde_json::Value;

use crate::finding::Finding;
use crate::object;
use field_reader::FieldReader;

pub use entry_visibility::EntryVisibility;
pub use external_hosts::ExternalHosts;
pub use federation::{BundleEndpoint, BundleSource, EndpointProfile, Federation, OwnEndpoint};
pub use scoping::{ExportDefaults, NamespaceSelector};
pub use settings::{MeshConfig, ROOT_NAMESPACE};
pub use telemetry_settings::MeshTelemetry;
pub(crate) use telemetry_settings::{DEFAULT_LOG_PROVIDER, LogFile, Provider, custom_tag, unsupported_operators};

/// The variable from which an agent of 0.6.0 takes its default for `isthmus.gatewayPolicies`.
pub const GATEWAY_POLICIES_VARIABLE: &str = "ISTHMUS_GATEWAY_POLICIES";

/// The name of the ConfigMap, and the key in it.
const CONFIG_MAP: (&str, &str) = ("istio", "mesh");

impl MeshConfig {
    /// Reads it from the manifests, or returns the default. Invalid fields keep their defaults and are findings.
    pub fn read(manifests: &[Manifest], findings: &mut Vec<Finding>) -> Self {
        let mut config = Self::default();
        let Some(map) = manifests.iter().find_map(config_map) else { return config };
        let origin = object::reference(Kind::ConfigMap, &map.metadata);
        let text = map.data.as_ref().and_then(|data| data.get(CONFIG_MAP.1));
        let Some(text) = text else { return config };
        let path = format!("data.{}", CONFIG_MAP.1);
        let mut reader = FieldReader { origin: &origin, findings };
        match serde_saphyr::from_str::<Value>(text) {
            Ok(Value::Object(members)) => fields::read(&mut config, &members, &mut reader),
            Ok(Value::Null) => {}
            Ok(_) => reader.invalid(&path, "is not an object", "specify MeshConfig fields, one per line"),
            Err(error) => {
                let message = format!("is not valid YAML: {}", error.without_snippet());
                reader.invalid(&path, &message, "fix the text under data.mesh, which must itself be YAML");
            }
        }
        config
    }
}

fn config_map(manifest: &Manifest) -> Option<&ConfigMap> {
    let Manifest::ConfigMap(map) = manifest else { return None };
    let own = object::namespace(&map.metadata) == ROOT_NAMESPACE && map.metadata.name.as_deref() == Some(CONFIG_MAP.0);
    own.then_some(map)
}

#[cfg(test)]
mod tests;
