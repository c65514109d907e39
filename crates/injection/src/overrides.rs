//! Containers with the image `auto`, which Istio's users write to override settings of the injected containers.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Container, PodSpec};
use serde_json::{Value, json};

use crate::containers::list;
use crate::names::{APP_METRICS_VARIABLE, CAPTURE_DNS_VARIABLE, ISTIO_SIDECAR_CONTAINER, PROBES_VARIABLE};
use crate::patch::PatchBuilder;

/// Fields of an override that are applied, or that the API server fills in before it calls the webhook.
const EXPECTED_FIELDS: [&str; 9] = [
    "env",
    "envFrom",
    "image",
    "imagePullPolicy",
    "name",
    "resources",
    "terminationMessagePath",
    "terminationMessagePolicy",
    "volumeMounts",
];

/// Whether a container only holds overrides. No node can pull its image.
pub(crate) fn is_placeholder(container: &Container) -> bool {
    container.image.as_deref() == Some("auto") && [ISTIO_SIDECAR_CONTAINER, "istio-init"].contains(&&*container.name)
}

/// Removes all placeholders from `spec` and from the pod. Returns the sidecar's placeholder.
pub(crate) fn take(spec: &mut PodSpec, patch: &mut PatchBuilder, warnings: &mut Vec<String>) -> Option<Container> {
    let mut of_sidecar = None;
    let lists = [("containers", Some(&mut spec.containers)), ("initContainers", spec.init_containers.as_mut())];
    for (field, containers) in lists {
        let Some(containers) = containers else { continue };
        // From the end, so that a removal does not change the indexes of later removals.
        for index in (0..containers.len()).rev() {
            if !is_placeholder(&containers[index]) {
                continue;
            }
            patch.remove(&["spec", field, &index.to_string()]);
            match containers.remove(index) {
                container if container.name == ISTIO_SIDECAR_CONTAINER => of_sidecar = Some(container),
                container => warnings.push(format!("the overrides in the container {} have no effect", container.name)),
            }
        }
    }
    of_sidecar
}

/// Whether an environment variable is meant for Istio's proxy, or is one that the sidecar depends on.
fn is_reserved(variable: &str) -> bool {
    let own = ["POD_IP", "POD_NAME", "POD_NAMESPACE", APP_METRICS_VARIABLE, CAPTURE_DNS_VARIABLE, PROBES_VARIABLE];
    variable.starts_with("ISTIO_") || own.contains(&variable)
}

/// Applies the environment of a placeholder to the sidecar. Returns a warning for each setting without an effect.
pub(crate) fn apply(sidecar: &mut Value, placeholder: &Container) -> Vec<String> {
    let (ignored, applied): (Vec<_>, Vec<_>) = placeholder.env.iter().flatten().partition(|it| is_reserved(&it.name));
    let mut ignored: Vec<String> = ignored.iter().map(|variable| format!("env[{}]", variable.name)).collect();
    let replaced: BTreeSet<&str> = applied.iter().map(|variable| variable.name.as_str()).collect();
    let environment = list(sidecar, "env");
    environment.retain(|variable| !replaced.contains(variable["name"].as_str().unwrap_or_default()));
    environment.extend(applied.iter().map(|variable| json!(variable)));
    for source in placeholder.env_from.iter().flatten() {
        list(sidecar, "envFrom").push(json!(source));
    }
    if let Value::Object(fields) = json!(placeholder) {
        ignored.extend(fields.into_iter().map(|(field, _)| field).filter(|field| !EXPECTED_FIELDS.contains(&&**field)));
    }
    ignored.iter().map(|field| format!("{field} of the container {ISTIO_SIDECAR_CONTAINER} has no effect")).collect()
}
