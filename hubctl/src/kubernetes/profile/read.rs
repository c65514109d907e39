//! From IstioOperator to a [`Profile`]. Every field is in effect, named as without effect, or rejected.

use anyhow::Result;
use federation_crds::nearest;
use hint::Hint;
use mesh::model::{ClusterName, MeshId};
use serde_json::{Map, Value};

use super::fields::Fields;
use super::overlay::{self, Base};
use super::{Cni, Profile, Quantities, check, gateways};
use crate::manifests::SourceText;

/// The members of the spec of an IstioOperator.
const SPEC_FIELDS: [&str; 13] = [
    "components",
    "compatibilityVersion",
    "defaultRevision",
    "hub",
    "installPackagePath",
    "meshConfig",
    "namespace",
    "profile",
    "resourceSuffix",
    "revision",
    "tag",
    "unvalidatedValues",
    "values",
];
const COMPONENTS: [&str; 7] = ["base", "cni", "egressGateways", "ingressGateways", "istiodRemote", "pilot", "ztunnel"];

/// What to know instead, by the beginning of a field's path.
const HINTS: [(&str, &str); 7] = [
    ("spec.values.pilot.traceSampling", "set meshConfig.defaultConfig.tracing.sampling"),
    ("spec.hub", "Isthmus uses a single image; set it with --image"),
    ("spec.tag", "Isthmus uses a single image; set it with --image"),
    ("spec.namespace", "the control plane runs in isthmus-system"),
    ("spec.revision", "revisions share all settings and differ only in the image; use --revision and --image"),
    ("spec.components.ztunnel", "Isthmus uses sidecars and has no ambient mode"),
    ("spec.values.global.proxy.clusterDomain", "the agent detects the cluster's domain"),
];

/// What an operator asks for.
#[derive(Debug, PartialEq)]
pub(crate) struct Request {
    pub(crate) profile: Profile,
    /// `values.global.multiCluster.clusterName`.
    pub(crate) cluster: Option<ClusterName>,
    /// `values.global.meshID`.
    pub(crate) mesh_id: Option<MeshId>,
    /// `values.global.imagePullSecrets`.
    pub(crate) image_pull_secrets: Option<Vec<String>>,
    /// Fields without effect, each with a hint.
    pub(crate) without_effect: Vec<(String, String)>,
}

impl Request {
    /// Whether all of MeshConfig comes from the built-in profile, and none of it from the operator.
    pub(crate) fn has_built_in_mesh_config(&self) -> bool {
        overlay::demo_mesh_config().as_object() == Some(&self.profile.mesh_config)
    }
}

/// Reads IstioOperator files, and the paths and values of `--set`.
pub(crate) fn read(base: Base<'_>, files: &[SourceText], settings: &[(String, String)]) -> Result<Request> {
    let mut spec = Fields { path: "spec".to_owned(), value: overlay::spec(base, files, settings)? };
    refuse_unknown(&spec.value, "spec", &SPEC_FIELDS)?;
    refuse_unknown(&spec.value["components"], "spec.components", &COMPONENTS)?;
    for component in ["base", "pilot"] {
        let enabled = spec.take(&format!("components.{component}.enabled"));
        if enabled.parse::<bool>()? == Some(false) {
            let hint =
                "every cluster needs its own agent; describe all gateways in one file, or pass several files with -f";
            return Err(enabled.refuse("this component cannot be disabled", hint));
        }
    }
    let (mut unused, mut without_effect) = (Vec::new(), Vec::new());
    let mut pilot = spec.take("components.pilot");
    let profile = Profile {
        mesh_config: mesh_config(&mut spec, &mut without_effect)?,
        sidecar_resources: sidecar_resources(spec.take("values.global.proxy.resources"))?,
        agent: pilot.pod_options()?,
        edge_gateways: gateways::read(&mut spec, &base.profile.edge_gateways, &mut unused)?,
        cni: cni(&mut spec, base.profile.cni.enabled, &mut unused)?,
    };
    if profile.agent.replicas == Some(0) {
        return Err(pilot.take("k8s.replicaCount").refuse("a cluster needs an agent", "use 1 or more"));
    }
    let (cluster, mesh_id) = (spec.get("values.global.multiCluster.clusterName")?, spec.get("values.global.meshID")?);
    let image_pull_secrets = spec.get("values.global.imagePullSecrets")?;
    unused.extend([pilot.leaves(), spec.leaves()].concat());
    without_effect.extend(unused.into_iter().map(with_hint));
    Ok(Request { profile, cluster, mesh_id, image_pull_secrets, without_effect })
}

fn refuse_unknown(value: &Value, path: &str, known: &[&str]) -> Result<()> {
    let mut keys = value.as_object().into_iter().flat_map(Map::keys);
    let Some(key) = keys.find(|key| !known.contains(&key.as_str())) else { return Ok(()) };
    let hint = match nearest(key, known.iter().copied()) {
        Some(similar) => format!("did you mean {similar}?"),
        None => format!("expected one of {}", known.join(", ")),
    };
    Err(Hint::error(format!("{path}.{key}: unknown field"), hint))
}

fn with_hint(path: String) -> (String, String) {
    if path.contains("gressGateways[") && path.contains(".k8s.service.ports[") {
        return (path, gateways::TARGET_PORT_HINT.to_owned());
    }
    let hint = HINTS.iter().find(|(part, _)| path.starts_with(part));
    (path, hint.map_or("docs/install/profiles.md lists the supported fields", |(_, hint)| hint).to_owned())
}

fn cni(spec: &mut Fields, is_installed: bool, unused: &mut Vec<String>) -> Result<Cni> {
    let (mut component, mut cni) = (spec.take("components.cni"), Cni::default());
    cni.enabled = component.get("enabled")?.unwrap_or_default();
    if cni.enabled {
        unused.extend(component.take("k8s.replicaCount").leaves());
        cni.pods = component.pod_options()?;
        for (path, directory) in
            [("values.cni.cniBinDir", &mut cni.bin_dir), ("values.cni.cniConfDir", &mut cni.conf_dir)]
        {
            let given = spec.take(path);
            *directory = given.parse()?.unwrap_or_else(|| directory.clone());
            if !Cni::is_directory(directory) {
                return Err(given.refuse("invalid directory", Cni::DIRECTORY_HINT));
            }
        }
    } else if is_installed {
        // Its installed settings go with it.
        spec.take("values.cni");
        return Ok(cni);
    }
    unused.extend(component.leaves());
    Ok(cni)
}

fn sidecar_resources(fields: Fields) -> Result<Option<Quantities>> {
    let injection::Resources { requests, limits } = injection::Resources::default();
    let defaults = Quantities { requests, limits };
    Ok(Some(fields.quantities(&defaults)?).filter(|quantities| *quantities != defaults))
}

fn mesh_config(spec: &mut Fields, without_effect: &mut Vec<(String, String)>) -> Result<Map<String, Value>> {
    let mut fields: Map<String, Value> = spec.get("meshConfig")?.unwrap_or_default();
    // What is left of a section whose only key was removed.
    fields.retain(|name, section| name != "isthmus" || section.as_object().is_none_or(|keys| !keys.is_empty()));

    let findings = check::mesh_config(&fields, "spec.meshConfig")?;
    without_effect.extend(findings.into_iter().map(|finding| (finding.path, finding.hint)));
    Ok(fields)
}
