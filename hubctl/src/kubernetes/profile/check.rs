//! Checks a profile, which a values file can set without an IstioOperator.

use std::collections::BTreeSet;

use anyhow::Result;
use config::Finding;
use config::analyze::codes;
use config::mesh_config::{MeshConfig, ROOT_NAMESPACE};
use federation_crds::Manifest;
use hint::Hint;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use serde_json::{Map, Value, json};

use super::{Cni, EdgeGateway, Profile, gateways};

impl Profile {
    /// Rejects what the agent or the API server would reject only after other objects have changed.
    pub(crate) fn check(&self) -> Result<()> {
        mesh_config(&self.mesh_config, "meshConfig")?;
        if self.agent.replicas == Some(0) {
            return Err(Hint::error("agent.replicas: a cluster needs an agent", "use 1 or more"));
        }
        if let Some(quantities) = self.sidecar_resources.clone() {
            let resources = injection::Resources { requests: quantities.requests, limits: quantities.limits };
            resources
                .check()
                .map_err(|why| Hint::error(format!("sidecarResources: {why}"), injection::Resources::HINT))?;
        }
        for (key, directory) in [("binDir", &self.cni.bin_dir), ("confDir", &self.cni.conf_dir)] {
            if !Cni::is_directory(directory) {
                return Err(Hint::error(format!("cni.{key}: invalid directory"), Cni::DIRECTORY_HINT));
            }
        }

        let mut names = BTreeSet::new();
        for (index, gateway) in self.edge_gateways.iter().enumerate() {
            let is_unique = names.insert((&gateway.namespace, &gateway.name));
            if let Some((key, hint)) =
                problem(gateway).or((!is_unique).then_some(("name", "give each gateway a unique name")))
            {
                return Err(Hint::error(format!("edgeGateways[{index}].{key}: invalid value"), hint));
            }
        }
        Ok(())
    }
}

/// The invalid key of a gateway, and a hint.
fn problem(gateway: &EdgeGateway) -> Option<(&'static str, &'static str)> {
    let is_usable = |target: &Option<IntOrString>| match target {
        Some(IntOrString::Int(port)) => u16::try_from(*port).is_ok_and(|port| !gateways::OWN_PORTS.contains(&port)),
        _ => false,
    };

    if !gateways::is_name(&gateway.name) {
        Some(("name", gateways::NAME_HINT))
    } else if gateways::RESERVED_NAMESPACES.contains(&gateway.namespace.as_str()) {
        Some(("namespace", "choose a namespace that is not reserved for Isthmus"))
    } else if !gateway.service.ports.iter().flatten().all(|port| port.name.is_some() && is_usable(&port.target_port)) {
        Some(("service.ports", "give each port a name, and a numeric targetPort other than 15008 and 15020"))
    } else {
        None
    }
}

/// Reads MeshConfig as the agent will, and rejects what the agent would call invalid. Returns the fields without effect,
/// with their paths below `path`.
pub(super) fn mesh_config(fields: &Map<String, Value>, path: &str) -> Result<Vec<Finding>> {
    let metadata = json!({"name": "istio", "namespace": ROOT_NAMESPACE});
    let config_map =
        serde_json::from_value(json!({"metadata": metadata, "data": {"mesh": json!(fields).to_string()}}))?;

    let mut findings = Vec::new();
    MeshConfig::read(&[Manifest::ConfigMap(config_map)], &mut findings);
    findings.iter_mut().for_each(|finding| finding.path = finding.path.replacen("data.mesh", path, 1));

    match findings.iter().find(|finding| finding.code != codes::WITHOUT_EFFECT) {
        Some(finding) => Err(Hint::error(format!("{}: {}", finding.path, finding.message), &finding.hint)),
        None => Ok(findings),
    }
}
