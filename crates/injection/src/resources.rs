//! The resources of the added containers: the installation's defaults, changed by the pod.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::ResourceRequirements;
use serde_json::{Value, json};

use crate::refusal::Refusal;

/// A resource, and its annotations for request and limit.
const ANNOTATIONS: [(&str, [&str; 2]); 2] = [
    ("cpu", ["sidecar.istio.io/proxyCPU", "sidecar.istio.io/proxyCPULimit"]),
    ("memory", ["sidecar.istio.io/proxyMemory", "sidecar.istio.io/proxyMemoryLimit"]),
];

/// Quantities by the name of the resource, as in a container's `resources`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resources {
    /// What the scheduler sets aside.
    pub requests: BTreeMap<String, String>,
    /// What may be used at most.
    pub limits: BTreeMap<String, String>,
}

/// An idle sidecar needs less than the requests; the limits are Istio's, because quotas of a namespace may demand some.
impl Default for Resources {
    fn default() -> Self {
        let of = |cpu: &str, memory: &str| [("cpu".into(), cpu.into()), ("memory".into(), memory.into())].into();
        Self { requests: of("50m", "40Mi"), limits: of("2", Self::MEMORY_LIMIT) }
    }
}

/// Why the API server would reject every pod with these resources.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ResourcesError {
    /// A value is not a valid quantity.
    #[error("invalid quantity {0:?}")]
    Quantity(String),
    /// A request is above its limit.
    #[error("the {0} request exceeds its limit")]
    AboveLimit(String),
}

impl Resources {
    /// The default memory limit of every proxy: a sidecar or a gateway.
    pub const MEMORY_LIMIT: &str = "1Gi";

    /// What to write instead of resources that [`Self::check`] rejects.
    pub const HINT: &str = "use quantities such as 100m or 128Mi, and limits that are at least as high as the requests";

    /// Checks that the resources are valid for a container.
    pub fn check(&self) -> Result<(), ResourcesError> {
        if let Some(value) = self.requests.values().chain(self.limits.values()).find(|it| quantity::parse(it).is_none())
        {
            return Err(ResourcesError::Quantity(value.clone()));
        }
        let is_above = |(name, request): &(&String, &String)| {
            self.limits.get(*name).is_some_and(|limit| quantity::parse(request) > quantity::parse(limit))
        };
        self.requests.iter().find(is_above).map_or(Ok(()), |(name, _)| Err(ResourcesError::AboveLimit(name.clone())))
    }
}

/// The variable that gives a sidecar without a memory limit a quarter of its pod's. Its cgroup shows the pod's whole limit, and
/// not what the application uses.
pub(crate) fn part_of_pod_memory(of_pod: Option<&ResourceRequirements>, own: &Value) -> Option<Value> {
    const LEAST_MEBIBYTES: f64 = 32.0;
    let limit = of_pod?.limits.as_ref()?.get("memory").filter(|_| own["limits"]["memory"].is_null())?;
    let mebibytes = (quantity::parse(&limit.0)? / 4.0 / f64::from(1 << 20)).max(LEAST_MEBIBYTES);
    Some(json!({"name": "ISTHMUS_POD_MEMORY_SHARE", "value": format!("{mebibytes:.0}Mi")}))
}

/// Whether an annotation sets a request or a limit.
pub(crate) fn is_resource_annotation(name: &str) -> bool {
    ANNOTATIONS.iter().any(|(_, names)| names.contains(&name))
}

impl Resources {
    /// Removes the defaults for resources that the pod sets as a whole (`spec.resources`). Kubernetes rejects a pod whose
    /// containers request more than that, so the sidecar shares the pod's amount.
    pub(crate) fn within_pod(mut self, of_pod: Option<&ResourceRequirements>) -> Self {
        for name in of_pod.iter().flat_map(|pod| [&pod.requests, &pod.limits]).flatten().flat_map(BTreeMap::keys) {
            self.requests.remove(name);
            self.limits.remove(name);
        }
        self
    }

    /// Applies the resources of a container with the image `auto`. A value that contradicts one of them is dropped.
    fn apply_overrides(&mut self, overrides: &ResourceRequirements) {
        for (name, request) in overrides.requests.iter().flatten() {
            self.requests.insert(name.clone(), request.0.clone());
            if self.limits.get(name).is_some_and(|limit| quantity::parse(&request.0) > quantity::parse(limit)) {
                self.limits.remove(name);
            }
        }
        for (name, limit) in overrides.limits.iter().flatten() {
            self.limits.insert(name.clone(), limit.0.clone());
            if self.requests.get(name).is_some_and(|request| quantity::parse(request) > quantity::parse(&limit.0)) {
                self.requests.remove(name);
            }
        }
    }
}

/// Requests and limits. An annotation replaces both defaults of its resource, so that a request never exceeds a default
/// limit, nor a default request the limit. Overrides take precedence over annotations.
pub(crate) fn resources(
    annotations: &BTreeMap<String, String>,
    overrides: Option<&ResourceRequirements>,
    defaults: Resources,
) -> Result<Value, Refusal> {
    let Resources { mut requests, mut limits } = defaults;
    for (resource, names) in ANNOTATIONS {
        if !names.iter().any(|name| annotations.contains_key(*name)) {
            continue;
        }
        for (name, quantities) in names.into_iter().zip([&mut requests, &mut limits]) {
            match annotations.get(name) {
                Some(value) if quantity::parse(value).is_some() => {
                    quantities.insert(resource.to_owned(), value.clone())
                }
                Some(value) => return Err(Refusal::Quantity { annotation: name, value: value.clone() }),
                None => quantities.remove(resource),
            };
        }
    }
    let mut resources = Resources { requests, limits };
    if let Some(overrides) = overrides {
        resources.apply_overrides(overrides);
    }
    Ok(json!({"requests": resources.requests, "limits": resources.limits}))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn annotated(annotations: &str) -> Result<Value, Refusal> {
        resources(&serde_saphyr::from_str(annotations).unwrap(), None, Resources::default())
    }

    #[test]
    fn annotations_replace_the_defaults_of_their_resource() {
        let defaults = json!({"requests": {"cpu": "50m", "memory": "40Mi"}, "limits": {"cpu": "2", "memory": "1Gi"}});
        assert_eq!(annotated("{}"), Ok(defaults));
        let request = json!({"requests": {"cpu": "4", "memory": "40Mi"}, "limits": {"memory": "1Gi"}});
        assert_eq!(annotated("{sidecar.istio.io/proxyCPU: '4'}"), Ok(request));
        let limit = json!({"requests": {"cpu": "50m"}, "limits": {"cpu": "2", "memory": "32Mi"}});
        assert_eq!(annotated("{sidecar.istio.io/proxyMemoryLimit: 32Mi}"), Ok(limit));
    }

    #[test]
    fn a_request_may_reach_its_limit_in_any_unit() {
        for (request, limit, is_valid) in [("100m", "0.1", true), ("1G", "1Gi", true), ("1025Mi", "1Gi", false)] {
            let [requests, limits] = [request, limit].map(|value| [("memory".to_owned(), value.to_owned())].into());
            assert_eq!(Resources { requests, limits }.check().is_ok(), is_valid, "{request} {limit}");
        }
    }

    #[test]
    fn what_is_no_quantity_is_refused_by_name() {
        let refused = annotated("{sidecar.istio.io/proxyMemory: 64MB}").unwrap_err().to_string();
        assert!(
            refused.starts_with("metadata.annotations[sidecar.istio.io/proxyMemory]: invalid value \"64MB\""),
            "{refused}"
        );
    }
}
