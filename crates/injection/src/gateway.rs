//! Pods of Istio's gateway chart. Their container with the image `auto` becomes an ingress or egress gateway.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, Pod};
use serde_json::{Map, Value, json};

use crate::canonical;
use crate::containers::{self, SidecarKind, list};
use crate::names::{GATEWAY_CONTAINER, ISTIO_INJECT, ISTIO_SIDECAR_CONTAINER, MESHED_LABEL};
use crate::options::Options;
use crate::overrides::{self, is_placeholder};
use crate::patch::{Injection, PatchBuilder};
use crate::probes::written_container;
use crate::refusal::Refusal;
use crate::resources::resources;
use crate::scraping::{self, Takeover};

/// The key of [`GATEWAY_CONFIG`] in the ConfigMap of a namespace's proxies.
pub const GATEWAY_CONFIG_KEY: &str = "injected-gateway.yaml";
/// The configuration of every injected gateway. An ingress gateway also serves the Gateways of an egress gateway.
pub const GATEWAY_CONFIG: &str = "\
name: gateway
role: ingress
credential: /etc/isthmus/credential.json
cache_dir: /var/lib/isthmus
listen: {mtls: '[::]:15008', admin: '[::]:15020'}
drain_seconds: 20
";
/// The domains of the annotations that the pods and the service account of a deployed gateway may have.
pub const HARMLESS_ANNOTATION_DOMAINS: [&str; 4] =
    ["prometheus.io", "proxy.istio.io", "cluster-autoscaler.kubernetes.io", "karpenter.sh"];
/// The label by which the agent and `hubctl` recognize a gateway.
const ROLE_LABEL: &str = "gateway.isthmus.dev/role";
/// Fields of the placeholder that the gateway keeps.
const KEPT_FIELDS: [&str; 6] =
    ["lifecycle", "livenessProbe", "ports", "readinessProbe", "securityContext", "startupProbe"];

/// Whether a pod names Istio's template `gateway`, or has no container but the placeholder.
pub(crate) fn is_of_istios_chart(pod: &Pod) -> bool {
    let templates = pod.metadata.annotations.as_ref().and_then(|all| all.get("inject.istio.io/templates"));
    let names_template = templates.is_some_and(|names| names.split(',').any(|name| name.trim() == "gateway"));
    placeholder(pod).is_some() && (names_template || pod.spec.iter().flat_map(|it| &it.containers).all(is_placeholder))
}

fn placeholder(pod: &Pod) -> Option<(usize, &Container)> {
    let mut containers = pod.spec.as_ref()?.containers.iter().enumerate();
    containers.find(|(_, container)| is_placeholder(container) && container.name == ISTIO_SIDECAR_CONTAINER)
}

/// Plans the injection of a gateway pod. A gateway accepts connections itself, so nothing is captured.
pub(crate) fn plan(pod: &Pod, json: &Value, options: &Options) -> Result<Injection, Refusal> {
    let (mut patch, mut warnings) = (PatchBuilder::default(), Vec::new());
    if let Some((spec, (index, placeholder))) = pod.spec.as_ref().zip(placeholder(pod)) {
        let annotations = pod.metadata.annotations.clone().unwrap_or_default();
        let defaults = options.resources.clone().within_pod(spec.resources.as_ref());
        let resources = resources(&annotations, placeholder.resources.as_ref(), defaults)?;
        let mut gateway = container(options, &resources, written_container(json, "containers", &placeholder.name));
        let Container { env, env_from, .. } = placeholder.clone();
        warnings.extend(crate::drain::apply(pod, options.drain, &mut gateway));
        warnings.extend(overrides::apply(&mut gateway, &Container { env, env_from, ..Container::default() }));
        let index = index.to_string();
        patch.remove(&["spec", "containers", &index]);
        patch.set(&["spec", "containers", &index], gateway);
        patch.append(&["spec", "volumes"], spec.volumes.as_ref().is_none_or(Vec::is_empty), containers::volumes());
        containers::add_pull_secrets(spec, options, &mut patch);

        let labels = [(MESHED_LABEL, "true"), (ROLE_LABEL, "ingress")].map(|(key, it)| (key.to_owned(), json!(it)));
        let no_labels = pod.metadata.labels.as_ref().is_none_or(BTreeMap::is_empty);
        patch.extend_map(
            &["metadata", "labels"],
            no_labels,
            labels.into_iter().chain(canonical::labels(pod)).collect(),
        );
        let mut added = Map::from_iter([(ISTIO_INJECT.to_owned(), json!("false"))]);
        // A gateway merges no metrics, so it takes over no annotations.
        if scraping::plan(spec, &annotations, options.merge_metrics, &mut Vec::new())
            .is_some_and(|it| it.original.is_empty())
        {
            added.extend(Takeover::annotations());
        }
        patch.extend_map(&["metadata", "annotations"], annotations.is_empty(), added);
    }
    Ok(Injection { patch: patch.finish(), warnings })
}

/// The container of a gateway that the agent deploys, and the volumes that it mounts.
pub fn gateway_container(options: &Options) -> (Value, Vec<Value>) {
    let resources = json!({"requests": options.resources.requests, "limits": options.resources.limits});
    (container(options, &resources, &Value::Null), containers::volumes())
}

/// Builds the gateway's container, which has the files, environment and probe of a sidecar. `written` is the
/// placeholder container as it was written, with all its fields.
fn container(options: &Options, resources: &Value, written: &Value) -> Value {
    let mut gateway = containers::sidecar(SidecarKind::Ordinary, options, resources, Map::new());
    gateway["name"] = json!(GATEWAY_CONTAINER);
    gateway["command"] = json!([GATEWAY_CONTAINER]);
    gateway["args"] = json!(["--config", format!("/etc/isthmus/{GATEWAY_CONFIG_KEY}")]);
    // It serves until load balancers and kube-proxy know that it goes.
    gateway["lifecycle"] = json!({"preStop": {"exec": {"command": ["sleep", "5"]}}});
    list(&mut gateway, "volumeMounts").extend(written["volumeMounts"].as_array().into_iter().flatten().cloned());
    for field in KEPT_FIELDS.into_iter().filter(|field| !written[field].is_null()) {
        gateway[field] = written[field].clone();
    }
    gateway
}
