//! Ingress and egress gateways, with the names and labels of Istio's.

use std::collections::BTreeSet;

use anyhow::Result;
use k8s_openapi::api::apps::v1::{Deployment, DeploymentSpec};
use k8s_openapi::api::autoscaling::v2::{
    CrossVersionObjectReference, HorizontalPodAutoscaler, HorizontalPodAutoscalerSpec,
};
use k8s_openapi::api::core::v1::{
    ConfigMap, ContainerPort, PodTemplateSpec, Service, ServiceAccount, ServicePort, ServiceSpec, Sysctl,
};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use mesh::CollectTree as _;
use mesh::model::EdgeRole;

use super::drain::{DRAIN_SECONDS, GatewayConfig};
use super::parts::{PART_OF, config_map, name_label, profile_metadata, selector, service_account, to_map};
use super::pod::{ADMIN_PORT, CONFIG_DIR, DATA_DIR, ProgramPod, port, proxy_files};
use super::rollout::{
    PROPAGATION_SECONDS, disruption_budget, placed, registration_seconds, replaceable_after, strategy,
};
use crate::kubernetes::object::Object;
use crate::kubernetes::profile::{Autoscaling, EdgeGateway, Profile, STATUS_PORT};
use crate::kubernetes::settings::{MemberSettings, Workloads};

/// The label of its pods, with `ingress` or `egress`.
pub(crate) const ROLE_LABEL: &str = config::GATEWAY_ROLE_LABEL;
const MTLS: u16 = 15008;
/// Istio's name for the port of health checks.
const STATUS_PORT_NAME: &str = "status-port";

pub(super) fn objects(
    gateway: &EdgeGateway,
    image: &str,
    profile: &Profile,
    settings: &MemberSettings,
) -> Result<Vec<Object>> {
    let name = gateway.name.as_str();
    let all = &settings.workloads;
    let overrides = settings.config.edge_gateway.clone();
    let config = GatewayConfig::new(&config(gateway), overrides, &gateway.pods.over(&all.pods), profile)?;
    let metadata = || profile_metadata(name, gateway.namespace.as_str(), name);
    let account = ObjectMeta { name: Some(account_name(gateway)), ..metadata() };
    let service = service(gateway, metadata());
    // EKS Auto Mode adds its class to a Service that has none.
    let mut admitted = service.clone();
    let class = &mut admitted.spec.get_or_insert_default().load_balancer_class;
    *class = class.take().or_else(|| settings.gateway_service.load_balancer_class.clone());
    let registration = registration_seconds(&[admitted])?;
    let template = template(gateway, image, &config, all, registration);

    let mut objects = vec![
        Object::new(&ServiceAccount { metadata: account, ..service_account(name) })?,
        Object::new(&ConfigMap { metadata: metadata(), ..config_map(name, "gateway.yaml", &config.text) })?,
        Object::new(&service)?,
        Object::new(&PodDisruptionBudget { metadata: metadata(), ..disruption_budget(name) })?,
        Object::new(&deployment(gateway, metadata(), template, registration))?,
    ];
    if let Some(autoscaling) = &gateway.autoscaling {
        objects.push(Object::new(&autoscaler(name, autoscaling, metadata()))?);
    }
    Ok(objects)
}

/// Istio's service account name, which AuthorizationPolicies refer to.
fn account_name(gateway: &EdgeGateway) -> String {
    format!("{}-service-account", gateway.name)
}

fn config(gateway: &EdgeGateway) -> String {
    format!(
        "name: '{}'
role: {}
credential: {CONFIG_DIR}/credential.json
cache_dir: {DATA_DIR}
listen:
  mtls: '[::]:{MTLS}'
  admin: '[::]:{ADMIN_PORT}'
drain_seconds: {DRAIN_SECONDS}
",
        gateway.name,
        gateway.role.as_str()
    )
}

fn service(gateway: &EdgeGateway, mut metadata: ObjectMeta) -> Service {
    metadata.annotations = Some(gateway.service_annotations.clone()).filter(|annotations| !annotations.is_empty());
    metadata.labels =
        Some(gateway.labels.clone().into_iter().chain(metadata.labels.into_iter().flatten()).collect_tree());

    let mut spec = ServiceSpec { selector: Some(name_label(&gateway.name)), ..gateway.service.clone() };
    if gateway.role == EdgeRole::Ingress {
        add_status_port(spec.ports.get_or_insert_default());
    }
    Service { metadata, spec: Some(spec), ..Service::default() }
}

/// Adds the port for the health checks of load balancers, unless a port has its number or leads to it. It comes last,
/// so that the other ports keep their positions. The chart's `edge-gateways.yaml` does the same.
fn add_status_port(ports: &mut Vec<ServicePort>) {
    let number = i32::from(STATUS_PORT);
    let target_port = Some(IntOrString::Int(number));
    if ports.iter().any(|it| it.port == number || it.target_port == target_port) {
        return;
    }

    let is_name_taken = ports.iter().any(|it| it.name.as_deref() == Some(STATUS_PORT_NAME));
    let name = if is_name_taken { format!("port-{number}") } else { STATUS_PORT_NAME.to_owned() };
    let protocol = Some("TCP".to_owned());
    ports.push(ServicePort { name: Some(name), port: number, target_port, protocol, ..ServicePort::default() });
}

/// Returns the pod template of an ingress or egress gateway. `registration` is the time, in seconds, for which the load
/// balancer may still send connections to a terminating pod.
fn template(
    gateway: &EdgeGateway,
    image: &str,
    config: &GatewayConfig,
    all: &Workloads,
    registration: i32,
) -> PodTemplateSpec {
    let pod = ProgramPod {
        component: "gateway",
        image,
        config: &config.text,
        arguments: vec!["--config".to_owned(), format!("{CONFIG_DIR}/gateway.yaml")],
        ports: container_ports(gateway),
        mounted: proxy_files(&gateway.name),
        cpu: "100m",
        memory: "64Mi",
        grace_seconds: config.grace_seconds,
        calls_api_server: false,
    };
    let template = replaceable_after(registration.max(PROPAGATION_SECONDS), &gateway.name, pod.template());
    let mut template = placed(template, all, &gateway.pods);

    // It is a workload of the mesh like a pod with a sidecar, and needs none.
    let own = [
        PART_OF,
        (ROLE_LABEL, gateway.role.as_str()),
        ("isthmus.dev/meshed", "true"),
        ("sidecar.istio.io/inject", "false"),
    ];
    let labels = gateway.labels.clone().into_iter().chain(to_map(own)).chain(name_label(&gateway.name));
    template.metadata.get_or_insert_default().labels.get_or_insert_default().extend(labels);

    let pod = template.spec.get_or_insert_default();
    pod.service_account_name = Some(account_name(gateway));
    // For Gateways whose target port is below 1024. Pod Security counts this setting as safe.
    let any_port = Sysctl { name: "net.ipv4.ip_unprivileged_port_start".to_owned(), value: "0".to_owned() };
    pod.security_context.get_or_insert_default().sysctls = Some(vec![any_port]);
    template
}

fn container_ports(gateway: &EdgeGateway) -> Vec<ContainerPort> {
    let targets = gateway.service.ports.iter().flatten().filter_map(|port| match port.target_port {
        Some(IntOrString::Int(number)) => u16::try_from(number).ok(),
        _ => None,
    });
    let of_target = |number: u16| ContainerPort {
        host_port: gateway.host_ports.get(&number).copied().map(i32::from),
        ..port(&format!("port-{number}"), number, "TCP")
    };
    BTreeSet::from_iter(targets).into_iter().map(of_target).chain([port("mtls", MTLS, "TCP")]).collect()
}

fn deployment(gateway: &EdgeGateway, metadata: ObjectMeta, template: PodTemplateSpec, registration: i32) -> Deployment {
    // A new pod cannot be scheduled on a node while the old pod holds the host ports.
    let mut strategy = if gateway.host_ports.is_empty() { strategy(1, 0) } else { strategy(0, 1) };
    if registration > 0 && gateway.host_ports.is_empty() {
        // All new pods wait for the load balancer together.
        strategy.rolling_update.get_or_insert_default().max_surge = Some(IntOrString::String("100%".to_owned()));
    }

    let spec = DeploymentSpec {
        // Left out, it belongs to the autoscaler or to `kubectl scale`.
        replicas: gateway.pods.replicas.filter(|_| gateway.autoscaling.is_none()).map(i32::from),
        selector: selector(&gateway.name),
        strategy: Some(strategy),
        min_ready_seconds: Some(registration).filter(|seconds| *seconds > 0),
        template,
        ..DeploymentSpec::default()
    };
    Deployment { metadata, spec, ..Deployment::default() }
}

fn autoscaler(name: &str, autoscaling: &Autoscaling, metadata: ObjectMeta) -> HorizontalPodAutoscaler {
    let spec = HorizontalPodAutoscalerSpec {
        scale_target_ref: CrossVersionObjectReference {
            api_version: Some("apps/v1".to_owned()),
            kind: "Deployment".to_owned(),
            name: name.to_owned(),
        },
        min_replicas: Some(autoscaling.min_replicas.into()),
        max_replicas: autoscaling.max_replicas.into(),
        metrics: autoscaling.metrics.clone(),
        behavior: None,
    };
    HorizontalPodAutoscaler { metadata, spec, ..HorizontalPodAutoscaler::default() }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::kubernetes::profile;
    use crate::manifests::SourceText;

    /// The name, number and target of each port, for the default ingress gateway and an egress gateway.
    fn service_ports(ingress_ports: &Value) -> Vec<Value> {
        let mut spec = json!({"components": {"egressGateways": [{"name": "istio-egressgateway", "enabled": true}]}});
        if !ingress_ports.is_null() {
            spec["components"]["ingressGateways"] = json!([{"k8s": {"service": {"ports": ingress_ports}}}]);
        }
        let text =
            json!({"apiVersion": "install.istio.io/v1alpha1", "kind": "IstioOperator", "spec": spec}).to_string();
        let request = profile::tests::read_first(&[SourceText { source: "-".to_owned(), text }], &[]).unwrap();

        let ports = |gateway| service(gateway, ObjectMeta::default()).spec.unwrap().ports.unwrap();
        let describe = |it: ServicePort| json!([it.name, it.port, it.target_port]);
        request.profile.edge_gateways.iter().map(|it| ports(it).into_iter().map(describe).collect()).collect()
    }

    #[test]
    fn every_ingress_service_has_the_health_port_once() {
        let status = json!(["status-port", 15021, 15021]);
        let [ingress, egress] = service_ports(&Value::Null).try_into().unwrap();
        assert_eq!(ingress, json!([["http2", 80, 8080], ["https", 443, 8443], status]));
        assert!(!egress.to_string().contains("15021"), "{egress}");

        for (listed, expected) in [
            (json!([{"port": 81}]), json!([["port-81", 81, 81], status])),
            (json!([{"port": 15021}]), json!([["port-15021", 15021, 15021]])),
            (json!([{"port": 81, "targetPort": 15020}]), json!([["port-81", 81, 15021]])),
            (json!([{"port": 15021, "targetPort": 81}]), json!([["port-15021", 15021, 81]])),
            (
                json!([{"name": "status-port", "port": 81}]),
                json!([["status-port", 81, 81], ["port-15021", 15021, 15021]]),
            ),
        ] {
            assert_eq!(service_ports(&listed)[0], expected, "{listed}");
        }
    }
}
