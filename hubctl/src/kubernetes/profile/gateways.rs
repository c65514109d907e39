//! `components.ingressGateways` and `components.egressGateways`, with Istio's defaults.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use config::mesh_config::ROOT_NAMESPACE;
use k8s_openapi::api::core::v1::{ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use mesh::model::EdgeRole;
use mesh::model::{Namespace, SYSTEM_NAMESPACE};
use serde_json::{Value, json};

use super::fields::Fields;
use super::{Autoscaling, EdgeGateway};

/// It is part of a label's value and of the name of an account.
const NAME_LENGTH_MAX: usize = 47;
/// The gateway's own port for the mutual TLS of the mesh.
const MTLS_PORT: u16 = 15008;
/// Older profiles use it for health checks. Here it also has the metrics, which no Service may expose.
const ADMIN_PORT: u16 = 15020;
/// The ports that no Service may lead to.
pub(super) const OWN_PORTS: [u16; 2] = [MTLS_PORT, ADMIN_PORT];
/// The agent reads the Secrets beside a gateway, and these have the keys of the mesh.
pub(super) const RESERVED_NAMESPACES: [&str; 2] = [SYSTEM_NAMESPACE, "isthmus-hub"];
pub(super) const NAME_HINT: &str = "use up to 47 characters from a-z, 0-9 and '-'";
/// The replicas of an autoscaled gateway, as in Istio.
const DEFAULT_RANGE: Range = Range { min: 1, max: 5 };
/// Serves only the health check.
pub(crate) const STATUS_PORT: u16 = 15021;
/// The hint for a `targetPort` without effect.
pub(super) const TARGET_PORT_HINT: &str = "port 15020 serves debug pages, so this Service port leads to the health check \
     on 15021 instead; scrape metrics from the pods";

/// The gateways that are enabled. What has no effect on them is added to `unused`.
pub(super) fn read(spec: &mut Fields, installed: &[EdgeGateway], unused: &mut Vec<String>) -> Result<Vec<EdgeGateway>> {
    let (mut gateways, mut names) = (Vec::new(), BTreeSet::new());
    for role in [EdgeRole::Ingress, EdgeRole::Egress] {
        let mut values = spec.take(&format!("values.gateways.istio-{}gateway", role.as_str()));
        let defaults = Defaults::read(&mut values, role)?;
        unused.extend(values.leaves());
        for mut fields in spec.take(&format!("components.{}Gateways", role.as_str())).elements()? {
            if fields.get::<bool>("enabled")? == Some(false) {
                continue;
            }
            let gateway = gateway(&mut fields, &defaults, installed, unused)?;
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
    service_type: Option<String>,
    is_autoscaled: Option<bool>,
    min_replicas: Option<u16>,
    max_replicas: Option<u16>,
}

#[derive(Clone, Copy)]
struct Range {
    min: u16,
    max: u16,
}

impl Defaults {
    fn read(values: &mut Fields, role: EdgeRole) -> Result<Self> {
        Ok(Self {
            role,
            min_replicas: values.get("autoscaleMin")?,
            max_replicas: values.get("autoscaleMax")?,
            service_type: values.get("type")?,
            is_autoscaled: values.get("autoscaleEnabled")?,
        })
    }
}

/// A setting comes from the gateway's own fields, or else from `defaults`, or else from the gateway as it is installed.
fn gateway(
    fields: &mut Fields,
    defaults: &Defaults,
    installed: &[EdgeGateway],
    unused: &mut Vec<String>,
) -> Result<EdgeGateway> {
    let role = defaults.role;
    let (name, namespace) = names(fields)?;
    let same = || installed.iter().filter(|it| it.role == role && it.name == name);
    let installed = same().find(|it| it.namespace == namespace).or_else(|| same().next());
    let unless_removed =
        |fields: &Fields, pointer: &str| installed.filter(|_| fields.value.pointer(pointer) != Some(&Value::Null));

    let usual_labels = [("istio".into(), format!("{}gateway", role.as_str())), ("app".into(), name.clone())];
    let mut labels = if installed.is_some() { BTreeMap::new() } else { usual_labels.into() };
    labels.extend(fields.get::<BTreeMap<String, String>>("label")?.unwrap_or_default());

    let scaled = unless_removed(fields, "/k8s/hpaSpec");
    let installed_type = unless_removed(fields, "/k8s/service/type").and_then(|it| it.service.type_.clone());
    let mut pods = fields.pod_options()?;
    let autoscaling = autoscaling(fields, defaults, scaled, pods.replicas.is_some())?;
    pods.replicas = pods.replicas.or(installed.and_then(|it| it.pods.replicas));

    let (ports, host_ports) = ports(fields.take("k8s.service.ports"), unused)?;
    let mut service: ServiceSpec = fields.get("k8s.service")?.unwrap_or_default();
    let usual_type = if role == EdgeRole::Ingress { "LoadBalancer" } else { "ClusterIP" };
    service.ports = Some(ports);
    service.type_ = service.type_.or(defaults.service_type.clone()).or(installed_type).or(Some(usual_type.to_owned()));
    unused.extend(service.selector.take().map(|_| format!("{}.k8s.service.selector", fields.path)));

    let service_annotations = fields.get("k8s.serviceAnnotations")?.unwrap_or_default();
    Ok(EdgeGateway { name, namespace, role, labels, pods, autoscaling, service, service_annotations, host_ports })
}

pub(super) fn is_name(text: &str) -> bool {
    text.len() <= NAME_LENGTH_MAX && Namespace::new(text).is_ok()
}

fn names(fields: &mut Fields) -> Result<(String, Namespace)> {
    let (name, namespace) = (fields.take("name"), fields.take("namespace"));
    let valid = name.parse::<String>()?.filter(|text| is_name(text));
    let name = valid.ok_or_else(|| name.refuse("the value is missing or invalid", NAME_HINT))?;

    let text = namespace.parse()?.unwrap_or_else(|| ROOT_NAMESPACE.to_owned());
    if RESERVED_NAMESPACES.contains(&text.as_str()) {
        return Err(
            namespace.refuse(format!("{text} is reserved for Isthmus"), "omit the field, or choose another value")
        );
    }
    Ok((name, Namespace::new(text).map_err(|error| namespace.refuse(error, "use only a-z, 0-9 and '-'"))?))
}

/// A number of replicas holds unless `hpaSpec` is given too.
fn autoscaling(
    fields: &mut Fields,
    defaults: &Defaults,
    installed: Option<&EdgeGateway>,
    has_replicas: bool,
) -> Result<Option<Autoscaling>> {
    let min: Option<u16> = fields.get("k8s.hpaSpec.minReplicas")?;
    let max: Option<u16> = fields.get("k8s.hpaSpec.maxReplicas")?;
    let metrics = fields.get("k8s.hpaSpec.metrics")?;

    let is_given = min.is_some() || max.is_some() || metrics.is_some();
    let is_usual = defaults.is_autoscaled.or(installed.map(|it| it.autoscaling.is_some())).unwrap_or(true);
    if !is_given && (has_replicas || !is_usual) {
        return Ok(None);
    }

    let earlier = installed.and_then(|it| it.autoscaling.as_ref());
    let range = earlier.map_or(DEFAULT_RANGE, |it| Range { min: it.min_replicas, max: it.max_replicas });
    let min_replicas = min.or(defaults.min_replicas).unwrap_or(range.min);
    let max_replicas = max.unwrap_or(defaults.max_replicas.unwrap_or(range.max).max(min_replicas));
    Ok(Some(Autoscaling { min_replicas, max_replicas, metrics: metrics.or(earlier.and_then(|it| it.metrics.clone())) }))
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
