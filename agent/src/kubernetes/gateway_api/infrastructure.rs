//! The objects that are deployed for one Gateway. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use config::GATEWAY_ROLE_LABEL;
use config::gateway_api::{GATEWAY_NAME_LABEL, GatewayStatus, MANAGED_LABEL, Port, SERVICE_TYPE_ANNOTATION};
use federation_crds::Kind;
use federation_crds::gateway_api::ApiGateway;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::{Service, ServiceAccount};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use mesh::CollectTree as _;
use mesh::model::Labels;
use serde_json::{Value, json};
use telemetry::STATUS_PORT;

use super::metadata::{MANAGED_BY, digest, is_harmless, is_inherited, is_reserved, object_name};
use super::mirror::Part;
use super::{parameters, scaling};

/// Istio's annotations that would give the objects another name or identity.
const UNSUPPORTED: [&str; 2] = ["gateway.istio.io/name-override", "gateway.istio.io/service-account"];
const SERVICE_TYPES: [&str; 3] = ["LoadBalancer", "ClusterIP", "NodePort"];
/// The annotation with a hash of what was applied. It shows that a field was removed, which a comparison of fields does not.
const HASH: &str = "gateway.isthmus.dev/hash";
/// The drain time in [`injection::GATEWAY_CONFIG`].
const DRAIN_SECONDS: u32 = 20;
/// What the grace period has beyond the drain time, for the `preStop` hook and the exit.
const GRACE_MARGIN_SECONDS: u32 = 15;
/// Minimum duration of the `preStop` hook, in seconds, which gives kube-proxy time to stop using the pod.
const PRE_STOP_SECONDS: u16 = 5;

/// What the objects of all Gateways have in common.
#[derive(Debug, Clone, Copy)]
pub(super) struct Settings<'a> {
    /// The image, pull secrets and resources of the pods.
    pub(super) pods: &'a injection::Options,
    /// A version in which the cluster serves Gateways. The garbage collector looks an owner up in that version.
    pub(super) api_version: &'a str,
}

/// What is deployed for a Gateway.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Infrastructure {
    /// The name of all objects.
    pub(super) name: String,
    /// In the order of [`Part::ALL`].
    pub(super) objects: Vec<(Part, Value)>,
    /// The keys of labels and annotations that are reserved or not supported.
    pub(super) ignored: BTreeSet<String>,
}

impl Infrastructure {
    /// `patches` is the data of the Gateway's ConfigMap. An error means that the parameters are invalid.
    pub(super) fn of(
        gateway: &ApiGateway,
        status: &GatewayStatus,
        patches: &Value,
        settings: Settings<'_>,
    ) -> Result<Self, String> {
        let name = object_name(gateway.metadata.name.as_deref().unwrap_or_default(), &gateway.spec.gateway_class_name);
        let (metadata, ignored) = metadata(gateway, settings.api_version, &name);
        let deployment = deployment(gateway, &metadata, settings.pods);
        let optional = scaling::objects(&deployment);
        let mut objects = vec![
            (Part::ServiceAccount, service_account(&metadata)),
            (Part::Deployment, deployment),
            (Part::Service, service(gateway, status, &metadata)),
        ];
        objects.extend(optional.into_iter().filter(|(part, _)| parameters::has_patch(patches, *part)));
        parameters::apply(patches, &mut objects)?;

        let registration = registration_seconds(&objects)?;
        for (part, object) in &mut objects {
            check_types(*part, object).map_err(|error| format!("{part:?}: {error}; hint: correct the patch"))?;
            match part {
                Part::Service => request_address(gateway, &mut object["spec"])?,
                Part::Deployment => {
                    set_drain(&mut object["spec"]["template"], settings.pods, registration)?;
                    wait_for_load_balancer(&mut object["spec"], registration);
                }
                Part::HorizontalPodAutoscaler => scaling::rename_container(object),
                _ => {}
            }
            object["metadata"]["annotations"][HASH] = digest(&object.to_string()).into();
        }

        Ok(Self { name, objects, ignored })
    }

    pub(super) fn has(&self, part: Part) -> bool {
        self.objects.iter().any(|(own, _)| *own == part)
    }
}

/// The IP addresses that a Gateway asks for.
pub(super) fn requested_addresses(gateway: &ApiGateway) -> Vec<IpAddr> {
    gateway.spec.addresses.iter().filter_map(|address| address.value.as_ref()?.parse().ok()).collect()
}

fn selector(gateway: &ApiGateway) -> Labels {
    let name = gateway.metadata.name.clone().unwrap_or_default();
    [(GATEWAY_NAME_LABEL.to_owned(), name), (MANAGED_LABEL.to_owned(), "true".to_owned())].into()
}

/// The metadata of all objects, and the keys that were left out of it.
fn metadata(gateway: &ApiGateway, api_version: &str, name: &str) -> (Value, BTreeSet<String>) {
    let chosen = gateway.spec.infrastructure.clone().map(|it| (it.labels, it.annotations));
    let (mut labels, mut annotations) = chosen.unwrap_or_default();
    let mut ignored: BTreeSet<String> =
        labels.keys().chain(annotations.keys()).filter(|key| is_reserved(key)).cloned().collect_tree();
    let written = gateway.metadata.annotations.iter().flatten().chain(&annotations).map(|(key, _)| key);
    ignored.extend(written.filter(|key| UNSUPPORTED.contains(&key.as_str())).cloned());
    labels.retain(|key, _| !ignored.contains(key));
    annotations.retain(|key, _| !ignored.contains(key));
    labels.extend(selector(gateway));
    let own = [MANAGED_BY, (GATEWAY_ROLE_LABEL, "ingress")];
    labels.extend(own.map(|(key, value)| (key.to_owned(), value.to_owned())));
    let owner = json!({
        "apiVersion": api_version, "kind": Kind::ApiGateway.as_str(), "controller": true,
        "name": gateway.metadata.name, "uid": gateway.metadata.uid,
    });
    let metadata = json!({
        "name": name, "namespace": gateway.metadata.namespace, "ownerReferences": [owner],
        "labels": labels, "annotations": annotations,
    });
    (metadata, ignored)
}

/// Of the Gateway's own labels or annotations.
fn inherited(own: Option<&Labels>) -> impl Iterator<Item = (&str, Value)> {
    own.into_iter().flatten().filter(|(key, _)| is_inherited(key)).map(|(key, value)| (key.as_str(), json!(value)))
}

fn harmless_annotations(metadata: &Value) -> BTreeMap<&str, Value> {
    let all = metadata["annotations"].as_object().into_iter().flatten();
    all.filter(|(key, _)| is_harmless(key)).map(|(key, value)| (key.as_str(), value.clone())).collect_tree()
}

fn service_account(metadata: &Value) -> Value {
    let mut account = json!({
        "apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata, "automountServiceAccountToken": false,
    });
    account["metadata"]["annotations"] = json!(harmless_annotations(metadata));
    account
}

/// Nothing in it depends on the listeners, so that they can change without a restart. `replicas` is left to `kubectl scale`
/// or an autoscaler.
fn deployment(gateway: &ApiGateway, metadata: &Value, pods: &injection::Options) -> Value {
    let mut labels = metadata["labels"].clone();
    labels[injection::MESHED_LABEL] = json!("true");
    labels["sidecar.istio.io/inject"] = json!("false");
    labels["service.istio.io/canonical-name"] = metadata["name"].clone();
    let mut annotations = BTreeMap::from(injection::SCRAPE_ANNOTATIONS.map(|(key, value)| (key, json!(value))));
    // A change of any other annotation of the Gateway must not restart its pods.
    let for_pods =
        inherited(gateway.metadata.annotations.as_ref()).filter(|(key, _)| key.contains('/') && is_harmless(key));
    annotations.extend(for_pods);
    annotations.extend(harmless_annotations(metadata));
    let selector = json!({"matchLabels": selector(gateway)});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
        "spec": {
            "selector": selector,
            "strategy": {"type": "RollingUpdate"},
            "template": {
                "metadata": {"labels": labels, "annotations": annotations},
                "spec": pod(&metadata["name"], &selector, pods),
            },
        },
    })
}

fn pod(account: &Value, selector: &Value, options: &injection::Options) -> Value {
    let (mut container, volumes) = injection::gateway_container(options);
    // The image names its user, and OpenShift assigns another one.
    if let Some(security) = container["securityContext"].as_object_mut() {
        security.retain(|field, _| !["runAsUser", "runAsGroup"].contains(&field.as_str()));
    }
    container["readinessProbe"]["periodSeconds"] = json!(2);
    let spread = ["kubernetes.io/hostname", "topology.kubernetes.io/zone"].map(
        |key| json!({"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": selector}),
    );
    let mut pod = json!({
        "serviceAccountName": account,
        "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        // Lets the gateway bind ports below 1024. Pod Security counts this setting as safe.
        "securityContext": {"sysctls": [{"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}]},
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "topologySpreadConstraints": spread,
        "containers": [container],
        "volumes": volumes,
    });
    if !options.image_pull_secrets.is_empty() {
        pod["imagePullSecrets"] = options.image_pull_secrets.iter().map(|name| json!({"name": name})).collect();
    }
    pod
}

/// The grace period follows the drain time, unless a patch has set it.
fn set_drain(template: &mut Value, options: &injection::Options, registration: u16) -> Result<(), String> {
    let annotation = template["metadata"]["annotations"].get(injection::ISTIO_PROXY_CONFIG).and_then(Value::as_str);
    let seconds = injection::drain_seconds(annotation, options.drain)?;
    if let Some(seconds) = seconds {
        injection::set_drain(&mut template["spec"]["containers"][0], seconds);
    }
    let grace = &mut template["spec"]["terminationGracePeriodSeconds"];
    if grace.is_null() {
        *grace = json!(seconds.unwrap_or(DRAIN_SECONDS) + GRACE_MARGIN_SECONDS + u32::from(registration));
    }
    Ok(())
}

/// The seconds that the Service's load balancer needs to notice that a pod has come or gone.
fn registration_seconds(objects: &[(Part, Value)]) -> Result<u16, String> {
    let service = objects.iter().find(|(part, _)| *part == Part::Service);
    // `check_types` reports a Service that cannot be read.
    let service = service.and_then(|(_, service)| serde_json::from_value(service.clone()).ok());
    service.map_or(Ok(0), |service| injection::registration_seconds(&service))
}

/// Slows a Deployment's rollouts down to the load balancer's `registration` time, in seconds. An old pod stays until
/// the load balancer uses the new pod, and then serves until the load balancer has stopped using the old pod.
fn wait_for_load_balancer(deployment: &mut Value, registration: u16) {
    if registration == 0 {
        return;
    }
    if deployment["minReadySeconds"].is_null() {
        deployment["minReadySeconds"] = json!(registration);
    }

    // The drain must fit into a grace period that a patch has set.
    let pod = &mut deployment["template"]["spec"];
    if pod["terminationGracePeriodSeconds"].as_u64() >= Some(u64::from(registration) + u64::from(GRACE_MARGIN_SECONDS))
    {
        let seconds = registration.max(PRE_STOP_SECONDS).to_string();
        pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"] = json!(["sleep", seconds]);
    }
}

/// It has the port of a listener that waits for its certificate, so that the load balancer is complete when that arrives.
fn service(gateway: &ApiGateway, status: &GatewayStatus, metadata: &Value) -> Value {
    let port = |(Port { number, is_udp }, protocol): (&Port, &String)| {
        let transport = if *is_udp { "UDP" } else { "TCP" };
        json!({"name": format!("{protocol}-{number}"), "port": number, "targetPort": number, "protocol": transport})
    };
    let mut ports: Vec<_> = status.ports.iter().map(port).collect();
    // No listener can use the status port. A Service with only UDP ports does not get it, because some clouds reject a
    // load balancer with both TCP and UDP.
    if status.ports.keys().any(|it| !it.is_udp) {
        ports.push(json!({"name": "status-port", "port": STATUS_PORT, "targetPort": STATUS_PORT, "protocol": "TCP"}));
    }

    let mut metadata = metadata.clone();
    for (field, own) in [("labels", &gateway.metadata.labels), ("annotations", &gateway.metadata.annotations)] {
        for (key, value) in inherited(own.as_ref()) {
            if metadata[field].get(key).is_none() {
                metadata[field][key] = value;
            }
        }
    }
    json!({
        "apiVersion": "v1", "kind": "Service", "metadata": metadata,
        "spec": {
            "type": metadata["annotations"][SERVICE_TYPE_ANNOTATION].as_str().unwrap_or(SERVICE_TYPES[0]),
            "selector": selector(gateway),
            "ports": ports,
        },
    })
}

/// Checks the type of the Service, and asks its load balancer for the Gateway's address. `externalIPs` would accept any
/// address, and let the owner of a Gateway intercept the cluster's traffic to it.
fn request_address(gateway: &ApiGateway, service: &mut Value) -> Result<(), String> {
    if !SERVICE_TYPES.iter().any(|known| service["type"] == *known) {
        return Err(format!("invalid Service type {}; hint: use {}", service["type"], SERVICE_TYPES.join(", ")));
    }
    if let Some(address) = requested_addresses(gateway).first().filter(|_| service["type"] == "LoadBalancer") {
        service["loadBalancerIP"] = json!(address);
    }
    Ok(())
}

fn check_types(part: Part, object: &Value) -> Result<(), serde_json::Error> {
    // Decoding from a reference would compile a second decoder for pods.
    let object = object.clone();
    match part {
        Part::ServiceAccount => serde_json::from_value::<ServiceAccount>(object).map(drop),
        Part::Deployment => serde_json::from_value::<Deployment>(object).map(drop),
        Part::Service => serde_json::from_value::<Service>(object).map(drop),
        Part::HorizontalPodAutoscaler => serde_json::from_value::<HorizontalPodAutoscaler>(object).map(drop),
        Part::PodDisruptionBudget => serde_json::from_value::<PodDisruptionBudget>(object).map(drop),
    }
}
