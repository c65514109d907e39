//! The patches in the ConfigMap of `infrastructure.parametersRef`, in Istio's format. Only listed fields can be changed, so
//! the owner of a Gateway cannot choose the image, service account, volumes or privileges of its pods.

use serde_json::{Map, Value};

use super::metadata::{is_harmless, is_reserved};
use super::mirror::Part;

const KEYS: [(&str, Part); 5] = [
    ("deployment", Part::Deployment),
    ("service", Part::Service),
    ("serviceAccount", Part::ServiceAccount),
    ("horizontalPodAutoscaler", Part::HorizontalPodAutoscaler),
    ("podDisruptionBudget", Part::PodDisruptionBudget),
];
/// The name of the gateway's container in Istio, which patches may use.
pub(super) const ISTIO_CONTAINER: &str = "istio-proxy";
const CONTAINERS: &str = "deployment.spec.template.spec.containers";
const PORTS: &str = "service.spec.ports";

/// The fields that a patch may set to any value, besides labels and annotations.
const ALLOWED: [&str; 28] = [
    "deployment.spec.minReadySeconds",
    "deployment.spec.replicas",
    "deployment.spec.strategy",
    "deployment.spec.template.spec.affinity",
    "deployment.spec.template.spec.containers.resources.limits",
    "deployment.spec.template.spec.containers.resources.requests",
    "deployment.spec.template.spec.nodeSelector",
    "deployment.spec.template.spec.terminationGracePeriodSeconds",
    "deployment.spec.template.spec.tolerations",
    "deployment.spec.template.spec.topologySpreadConstraints",
    "horizontalPodAutoscaler.spec.behavior",
    "horizontalPodAutoscaler.spec.maxReplicas",
    "horizontalPodAutoscaler.spec.metrics",
    "horizontalPodAutoscaler.spec.minReplicas",
    "podDisruptionBudget.spec.maxUnavailable",
    "podDisruptionBudget.spec.minAvailable",
    "podDisruptionBudget.spec.unhealthyPodEvictionPolicy",
    "service.spec.allocateLoadBalancerNodePorts",
    "service.spec.externalTrafficPolicy",
    "service.spec.internalTrafficPolicy",
    "service.spec.ipFamilies",
    "service.spec.ipFamilyPolicy",
    "service.spec.loadBalancerClass",
    "service.spec.loadBalancerSourceRanges",
    "service.spec.ports.nodePort",
    "service.spec.sessionAffinity",
    "service.spec.trafficDistribution",
    "service.spec.type",
];
/// The metadata that a patch may add to, and whether every annotation that is not reserved may be there.
const METADATA: [(&str, bool); 6] = [
    ("deployment.metadata", true),
    ("deployment.spec.template.metadata", false),
    ("horizontalPodAutoscaler.metadata", true),
    ("podDisruptionBudget.metadata", true),
    ("service.metadata", true),
    ("serviceAccount.metadata", false),
];

/// Whether the `data` of a ConfigMap has a patch for an object.
pub(super) fn has_patch(data: &Value, part: Part) -> bool {
    KEYS.iter().any(|(key, of)| *of == part && !data[key].is_null())
}

/// Applies the patches in the `data` of a ConfigMap to the objects.
pub(super) fn apply(data: &Value, objects: &mut [(Part, Value)]) -> Result<(), String> {
    for (key, text) in data.as_object().into_iter().flatten() {
        let part = KEYS.iter().find(|(name, _)| *name == key.as_str()).map(|(_, part)| *part);
        let Some((_, object)) = objects.iter_mut().find(|(of, _)| Some(*of) == part) else {
            return Err(format!(
                "the key {key:?} is not supported; hint: use {}",
                KEYS.map(|(name, _)| name).join(", ")
            ));
        };
        let patch: Value = serde_saphyr::from_str(text.as_str().unwrap_or_default()).map_err(|error| {
            let error = error.to_string();
            format!("{key}: {}; hint: write the patch in YAML", error.lines().next().unwrap_or_default())
        })?;
        merge(key, &patch, object)?;
    }
    Ok(())
}

fn merge(path: &str, patch: &Value, object: &mut Value) -> Result<(), String> {
    if patch.is_null() {
        return Ok(());
    }
    if ALLOWED.contains(&path) {
        overwrite(path, patch, object);
        return Ok(());
    }
    if [CONTAINERS, PORTS].contains(&path) {
        return merge_list(path, patch, object);
    }
    let (parent, field) = path.rsplit_once('.').unwrap_or_default();
    let metadata = METADATA.iter().find(|(at, _)| *at == parent && ["labels", "annotations"].contains(&field));
    if let Some((_, takes_all)) = metadata {
        let is_allowed = |key: &str| !is_reserved(key) && (field == "labels" || *takes_all || is_harmless(key));
        if let Some(key) = members(path, patch)?.keys().find(|key| !is_allowed(key)) {
            return Err(format!("{path}: {key} cannot be set here; hint: remove it"));
        }
        overwrite(path, patch, object);
        return Ok(());
    }
    let is_below =
        |allowed: &str| allowed.strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
    if !ALLOWED.into_iter().chain(METADATA.map(|(at, _)| at)).any(is_below) {
        return Err(format!("{path} cannot be changed; hint: docs/install/gateway-api.md lists the fields that can"));
    }
    members(path, patch)?.iter().try_for_each(|(key, value)| merge_member(path, key, value, object))
}

fn merge_member(parent: &str, key: &str, patch: &Value, object: &mut Value) -> Result<(), String> {
    // A key with a dot would pass for a deeper field.
    let path = if key.contains('.') { format!("{parent}[{key:?}]") } else { format!("{parent}.{key}") };
    if patch.is_null() { Ok(()) } else { merge(&path, patch, &mut object[key]) }
}

/// Patches the gateway's container by its name, or a port by its number. Nothing is added to either list.
fn merge_list(path: &str, patch: &Value, list: &mut Value) -> Result<(), String> {
    let id = if path == PORTS { "port" } else { "name" };
    for patch in patch.as_array().ok_or_else(|| format!("{path}: expected a list; hint: start each entry with -"))? {
        let is_meant = |it: &&mut Value| it[id] == patch[id] || (path == CONTAINERS && patch[id] == ISTIO_CONTAINER);
        match list.as_array_mut().into_iter().flatten().find(is_meant) {
            Some(entry) => {
                for (key, value) in members(path, patch)?.iter().filter(|(key, _)| *key != id) {
                    merge_member(path, key, value, entry)?;
                }
            }
            // An invalid listener has no port, and must not invalidate the other listeners.
            None if path == PORTS && patch[id].is_u64() => {}
            None => {
                let hint = "select the container by the name isthmus-gateway, and a port by its number";
                return Err(format!("{path}: no entry has the {id} {}; hint: {hint}", patch[id]));
            }
        }
    }
    Ok(())
}

/// Maps are merged, and all other values replaced.
fn overwrite(path: &str, patch: &Value, object: &mut Value) {
    let Some(members) = patch.as_object() else {
        // YAML users write `cpu: 1`, and the API's quantities are text.
        let is_quantity = patch.is_number() && path.starts_with(CONTAINERS);
        *object = if is_quantity { patch.to_string().into() } else { patch.clone() };
        return;
    };
    if !object.is_object() {
        *object = Map::new().into();
    }
    members.iter().for_each(|(key, value)| overwrite(path, value, &mut object[key]));
}

fn members<'a>(path: &str, patch: &'a Value) -> Result<&'a Map<String, Value>, String> {
    patch.as_object().ok_or_else(|| format!("{path}: expected a map; hint: check the indentation"))
}
