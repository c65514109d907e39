//! `components.ingressGateways` and `components.egressGateways`, with Istio's defaults.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use config::mesh_config::ROOT_NAMESPACE;
use k8s_openapi::api::core::v1::{ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use mesh::model::EdgeRole;
use mesh::model::{Namespace, SYSTEM_NAMESPACE};
use serde_json::json;

use super::fields::Fields;
use super::{Autoscaling, EdgeGateway};

/// It is part of a label's value and of the name of an account.
const NAME_LENGTH_MAX: usize = 47;
/// The gateway's own port for the mutual TLS of the mesh.
const MTLS_PORT: u16 = 15008;
/// Older profiles use it for health checks. Here it also has the metrics, which no Service may expose.
const ADMIN_PORT: u16 = 15020;
/// Serves only the health check.
pub(crate) const STATUS_PORT: u16 = 15021;
/// The hint for a `targetPort` without effect.
pub(super) const TARGET_PORT_HINT: &str = "port 15020 serves debug pages, so this Service port leads to the health check \
     on 15021 instead; scrape metrics from the pods";

/// The gateways that are enabled. What has no effect on them is added to `unused`.
pub(super) fn read(spec: &mut Fields, unused: &mut Vec<String>) -> Result<Vec<EdgeGateway>> {
    let (mut gateways, mut names) = (Vec::new(), BTreeSet::new());
    for role in [EdgeRole::Ingress, EdgeRole::Egress] {
        let mut values = spec.take(&format!("values.gateways.istio-{}gateway", role.as_str()));
        let defaults = Defaults::read(&mut values, role)?;
        unused.extend(values.leaves());
        for mut fields in spec.take(&format!("components.{}Gateways", role.as_str())).elements()? {
            if fields.get::<bool>("enabled")? == Some(false) {
                continue;
            }
            let gateway = gateway(&mut fields, &defaults, unused)?;
            if !names.insert((gateway.namespace.clone(), gateway.name.clone())) {
                return Err(
                    fields.refuse("another gateway has this name and namespace", "give each gateway a unique name")
                );
            }
            unused.extend(fields.leaves());
            gateways.push(gateway);
        }
    }
    Ok(gateways)
}

/// What `values.gateways` says of all gateways of a role.
struct Defaults {
    role: EdgeRole,
    service_type: String,
    autoscaling: Option<(u16, u16)>,
}

impl Defaults {
    fn read(values: &mut Fields, role: EdgeRole) -> Result<Self> {
        let service_type = if role == EdgeRole::Ingress { "LoadBalancer" } else { "ClusterIP" };
        let range = (values.get("autoscaleMin")?.unwrap_or(1), values.get("autoscaleMax")?.unwrap_or(5));
        Ok(Self {
            role,
            service_type: values.get("type")?.unwrap_or_else(|| service_type.to_owned()),
            autoscaling: values.get("autoscaleEnabled")?.unwrap_or(true).then_some(range),
        })
    }
}

fn gateway(fields: &mut Fields, defaults: &Defaults, unused: &mut Vec<String>) -> Result<EdgeGateway> {
    let role = defaults.role;
    let (name, namespace) = names(fields)?;
    let mut labels =
        BTreeMap::from([("istio".into(), format!("{}gateway", role.as_str())), ("app".into(), name.clone())]);
    labels.extend(fields.get::<BTreeMap<String, String>>("label")?.unwrap_or_default());
    let pods = fields.pod_options()?;
    let autoscaling = autoscaling(fields, defaults, pods.replicas.is_some())?;
    let (ports, host_ports) = ports(fields.take("k8s.service.ports"), unused)?;
    let mut service: ServiceSpec = fields.get("k8s.service")?.unwrap_or_default();
    service.ports = Some(ports);
    service.type_.get_or_insert_with(|| defaults.service_type.clone());
    unused.extend(service.selector.take().map(|_| format!("{}.k8s.service.selector", fields.path)));
    let service_annotations = fields.get("k8s.serviceAnnotations")?.unwrap_or_default();
    Ok(EdgeGateway { name, namespace, role, labels, pods, autoscaling, service, service_annotations, host_ports })
}

fn names(fields: &mut Fields) -> Result<(String, Namespace)> {
    let (name, namespace) = (fields.take("name"), fields.take("namespace"));
    let is_valid = |text: &String| text.len() <= NAME_LENGTH_MAX && Namespace::new(text.as_str()).is_ok();
    let hint = format!("use up to {NAME_LENGTH_MAX} characters from a-z, 0-9 and '-'");
    let name = name.parse()?.filter(is_valid).ok_or_else(|| name.refuse("the value is missing or invalid", &hint))?;
    let text = namespace.parse()?.unwrap_or_else(|| ROOT_NAMESPACE.to_owned());
    // The agent reads the Secrets beside a gateway, and these have the keys of the mesh.
    if [SYSTEM_NAMESPACE, "isthmus-hub"].contains(&text.as_str()) {
        return Err(
            namespace.refuse(format!("{text} is reserved for Isthmus"), "omit the field, or choose another value")
        );
    }
    Ok((name, Namespace::new(text).map_err(|error| namespace.refuse(error, "use only a-z, 0-9 and '-'"))?))
}

/// A number of replicas holds unless `hpaSpec` is given too.
fn autoscaling(fields: &mut Fields, defaults: &Defaults, has_replicas: bool) -> Result<Option<Autoscaling>> {
    let (min, max) = (fields.get("k8s.hpaSpec.minReplicas")?, fields.get("k8s.hpaSpec.maxReplicas")?);
    let metrics = fields.get("k8s.hpaSpec.metrics")?;
    let is_given = min.is_some() || max.is_some() || metrics.is_some();
    let range =
        if is_given { defaults.autoscaling.or(Some((1, 5))) } else { defaults.autoscaling.filter(|_| !has_replicas) };
    Ok(range.map(|(default_min, default_max)| {
        let min_replicas = min.unwrap_or(default_min);
        Autoscaling { min_replicas, max_replicas: max.unwrap_or(default_max.max(min_replicas)), metrics }
    }))
}

fn ports(mut listed: Fields, unused: &mut Vec<String>) -> Result<(Vec<ServicePort>, BTreeMap<u16, u16>)> {
    if listed.value.is_null() {
        listed.value = json!([{"name": "http2", "port": 80, "targetPort": 8080}, {"name": "https", "port": 443, "targetPort": 8443}]);
    }
    let (mut ports, mut host_ports) = (Vec::new(), BTreeMap::new());
    for mut fields in listed.elements()? {
        let (target, host_port): (Option<u16>, Option<u16>) = (fields.get("targetPort")?, fields.get("hostPort")?);
        let number: Option<u16> = fields.get("port")?;
        let number =
            number.ok_or_else(|| fields.refuse("the port number is missing", "add a port, such as port: 80"))?;
        let mut target = target.unwrap_or(number);
        if target == ADMIN_PORT {
            unused.push(format!("{}.targetPort", fields.path));
            target = STATUS_PORT;
        }
        if target == MTLS_PORT {
            return Err(fields.refuse(format!("the gateway itself listens on {target}"), "choose another targetPort"));
        }
        fields.value["port"] = number.into();
        let mut port: ServicePort = fields.parse()?.unwrap_or_default();
        port.target_port = Some(IntOrString::Int(target.into()));
        port.name.get_or_insert_with(|| format!("port-{number}"));
        if port.protocol.get_or_insert_with(|| "TCP".to_owned()).as_str() != "TCP" {
            return Err(fields.refuse("a gateway serves TCP only", "omit protocol"));
        }
        host_ports.extend(host_port.map(|host_port| (target, host_port)));
        ports.push(port);
    }
    Ok((ports, host_ports))
}
