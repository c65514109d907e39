//! The east-west gateways of the cluster, found by their pods. Other clusters reach each through the Service that has the
//! name of its pod.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use k8s_openapi::api::core::v1::{ContainerPort, Pod, Service};
use kube::ResourceExt as _;
use mesh::CollectTree as _;
use mesh::model::{Labels, SYSTEM_NAMESPACE};

use crate::config::{GatewayConfig, is_host_port};

/// The label of the pods and their Services, and its value.
const NAME_LABEL: (&str, &str) = ("app.kubernetes.io/name", "isthmus-gateway");
/// The annotation of a Service that says where other clusters reach it, `host:port`.
const ADDRESS_ANNOTATION: &str = "gateway.isthmus.dev/address";
/// The annotation of a pod that only dials, and so has no Service.
const OUTBOUND_ONLY_ANNOTATION: &str = "gateway.isthmus.dev/outbound-only";
/// Ends the name of a gateway's second Service, if it has separate load balancers for UDP and TCP.
const TCP_SERVICE_SUFFIX: &str = "-tcp";
/// The port for workloads of the cluster.
const HBONE_PORT: u16 = 15008;
/// The port for gateways of other clusters.
const QUIC_PORT: i32 = 15443;

/// What the cluster needs to know of a gateway's pod.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct GatewayPod {
    state: State,
    address: Option<IpAddr>,
    node: Option<IpAddr>,
    /// The port of its node that leads to it without a Service.
    host_port: Option<u16>,
    is_outbound_only: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// The gateway accepts flows, even if its pod is not ready yet. The pod's readiness may wait until other clusters
    /// reach the gateway, and they dial only announced gateways.
    Ready,
    /// It starts, or it started again.
    NotReady,
    /// It ends the flows that it has and takes no new ones.
    Terminating,
}

pub(super) fn is_gateway(labels: &Labels) -> bool {
    labels.get(NAME_LABEL.0).is_some_and(|name| name == NAME_LABEL.1)
}

/// Whether a Service leads to a gateway. Its status has the address of its load balancer.
pub(super) fn is_gateway_service(service: &Service) -> bool {
    service.metadata.namespace.as_deref() == Some(SYSTEM_NAMESPACE) && is_gateway(service.labels())
}

impl GatewayPod {
    pub(super) fn read(pod: &Pod) -> Self {
        let status = pod.status.as_ref();
        let state = match pod.metadata.deletion_timestamp {
            Some(_) => State::Terminating,
            None if takes_flows(pod) => State::Ready,
            None => State::NotReady,
        };
        let address = status.and_then(|status| status.pod_ip.as_ref()?.parse().ok());
        let node = status.and_then(|status| status.host_ip.as_ref()?.parse().ok());
        let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
        let mut ports = containers.flat_map(|container| container.ports.iter().flatten());
        let host_port =
            ports.find_map(|port: &ContainerPort| port.host_port.filter(|_| port.container_port == QUIC_PORT));
        let is_outbound_only = pod.annotations().get(OUTBOUND_ONLY_ANNOTATION).is_some_and(|it| it == "true");
        Self { state, address, node, host_port: host_port.and_then(port_number), is_outbound_only }
    }

    /// Where other clusters reach it, or why they do not. Empty if they need not.
    fn outside(&self, service: Option<&Service>) -> Result<String, String> {
        if self.is_outbound_only {
            return Ok(String::new());
        }
        if let Some(address) = service.and_then(|service| service.annotations().get(ADDRESS_ANNOTATION)) {
            return match is_host_port(address) {
                true => Ok(address.clone()),
                false => Err(format!(
                    "{ADDRESS_ANNOTATION} of its Service has the invalid address {address:?}\nhint: use the form \
                     host:port"
                )),
            };
        }
        let spec = service.and_then(|service| service.spec.as_ref());
        // UDP and TCP have the same numbers.
        let port = spec.and_then(|spec| spec.ports.as_ref()?.first());
        if spec.is_some_and(|spec| spec.type_.as_deref() == Some("LoadBalancer")) {
            let address = service.zip(port).and_then(|(service, port)| load_balancer(service, port_number(port.port)?));
            let missing =
                "its load balancer has no address yet\nhint: check the events with `kubectl describe service`";
            return address.ok_or_else(|| missing.to_owned());
        }
        let node_port = port.and_then(|port| port_number(port.node_port?));
        match (self.node, node_port.or(self.host_port)) {
            // Its own node: any other would be one more thing that can fail.
            (Some(node), Some(port)) => Ok(SocketAddr::new(node, port).to_string()),
            (None, _) => {
                Err("its pod is not scheduled on a node yet\nhint: check the events with `kubectl describe pod`"
                    .to_owned())
            }
            (_, None) => Err(
                "there is no NodePort or LoadBalancer Service with its name\nhint: `hubctl join-cluster … --gateways \
                 N` creates a Service for each gateway"
                    .to_owned(),
            ),
        }
    }
}

/// Whether the gateway has passed its readiness probe or its startup probe. Readiness gates do not count.
fn takes_flows(pod: &Pod) -> bool {
    let Some(status) = &pod.status else { return false };
    let mut passed = status.conditions.iter().flatten().filter(|condition| condition.status == "True");
    let is_ready = passed.any(|condition| ["Ready", "ContainersReady"].contains(&condition.type_.as_str()));

    // A container without a startup probe counts as started as soon as it runs.
    let gateway = pod.spec.as_ref().and_then(|spec| spec.containers.first()).filter(|it| it.startup_probe.is_some());
    let mut started = status.container_statuses.iter().flatten().filter(|it| it.started == Some(true));
    is_ready || gateway.is_some_and(|gateway| started.any(|it| it.name == gateway.name))
}

fn port_number(port: i32) -> Option<u16> {
    u16::try_from(port).ok().filter(|port| *port > 0)
}

fn load_balancer(service: &Service, port: u16) -> Option<String> {
    let ingress = service.status.as_ref()?.load_balancer.as_ref()?.ingress.as_ref()?.first()?;
    match ingress.ip.as_ref().and_then(|ip| ip.parse().ok()) {
        Some(ip) => Some(SocketAddr::new(ip, port).to_string()),
        None => Some(format!("{}:{port}", ingress.hostname.as_ref()?)),
    }
}

/// The gateways of the cluster, by the names of their pods, and why others are left out.
///
/// Clients choose among gateways by the health that they see themselves. So a gateway that was ready keeps its place while it
/// starts again, and while none is ready or about to be, the last ones stay: often the next pod has the same address for
/// other clusters, and nobody is told in between that the cluster has no gateway.
pub(super) fn gateways<'a>(
    pods: impl Iterator<Item = (&'a str, &'a GatewayPod)>,
    services: impl Iterator<Item = &'a Service>,
    previous: &[GatewayConfig],
) -> (Vec<GatewayConfig>, Vec<(String, String)>) {
    let services = services.filter(|service| is_gateway_service(service));
    let services: BTreeMap<String, &Service> = services.map(|service| (service.name_any(), service)).collect_tree();
    let (mut gateways, mut refused) = (Vec::new(), Vec::new());
    for (name, pod) in pods.filter(|(_, pod)| pod.state != State::Terminating) {
        let quic = match pod.outside(services.get(name).copied()) {
            Ok(quic) => quic,
            Err(why) => {
                refused.push((name.to_owned(), why));
                continue;
            }
        };
        // The pod that replaces one has its name, and has not been ready yet.
        let known = previous.iter().any(|gateway| gateway.name == name && Some(gateway.hbone.ip()) == pod.address);
        if let Some(address) = pod.address.filter(|_| known || pod.state == State::Ready) {
            let of_tcp = services.get(&format!("{name}{TCP_SERVICE_SUFFIX}")).copied();
            let tcp = of_tcp.and_then(|service| pod.outside(Some(service)).ok()).filter(|tcp| *tcp != quic);
            let hbone = SocketAddr::new(address, HBONE_PORT);
            gateways.push(GatewayConfig { name: name.to_owned(), hbone, quic, tcp });
        }
    }
    if gateways.is_empty() {
        gateways = previous.to_vec();
    }
    (gateways, refused)
}

#[cfg(test)]
mod tests {
    use std::iter::empty;

    use serde_json::{Value, json};

    use super::*;

    fn pod(changes: &Value) -> GatewayPod {
        let mut pod = json!({
            "metadata": {"name": "gateway-1", "namespace": "isthmus-system"},
            "spec": {"containers": [{"name": "gateway", "ports": [
                {"containerPort": 15008, "protocol": "TCP"},
                {"containerPort": 15443, "hostPort": 30443, "protocol": "UDP"},
            ]}]},
            "status": {"podIP": "10.1.0.9", "hostIP": "172.18.0.2", "conditions": [{"type": "Ready", "status": "True"}]},
        });
        merge(&mut pod, changes);
        GatewayPod::read(&serde_json::from_value(pod).expect("a pod"))
    }

    fn merge(value: &mut Value, changes: &Value) {
        match (value, changes) {
            (Value::Object(members), Value::Object(changes)) => {
                changes
                    .iter()
                    .for_each(|(name, change)| merge(members.entry(name.clone()).or_insert(Value::Null), change));
            }
            (value, change) => *value = change.clone(),
        }
    }

    fn found(pod: &GatewayPod, previous: &[GatewayConfig]) -> Vec<GatewayConfig> {
        gateways([("gateway-1", pod)].into_iter(), empty(), previous).0
    }

    fn service(changes: &Value) -> Service {
        let mut service = json!({
            "metadata": {"name": "gateway-1", "namespace": "isthmus-system", "labels": {NAME_LABEL.0: NAME_LABEL.1}},
            "spec": {"type": "NodePort", "ports": [{"port": 15443, "nodePort": 31444, "protocol": "UDP"}]},
        });
        merge(&mut service, changes);
        serde_json::from_value(service).expect("a Service")
    }

    #[test]
    fn a_gateway_is_announced_while_its_pod_waits_for_the_load_balancer() {
        let held = |probe: Value, started: bool| {
            let ports = json!([{"containerPort": 15443, "hostPort": 30443}]);
            json!({
                "spec": {"containers": [{"name": "gateway", "ports": ports, "startupProbe": probe}]},
                "status": {"conditions": [], "containerStatuses": [{"name": "gateway", "started": started}]},
            })
        };
        let gated = json!([{"type": "Ready", "status": "False"}, {"type": "ContainersReady", "status": "True"}]);
        let cases = [
            (json!({"status": {"conditions": gated}}), 1),
            (held(json!({}), true), 1),
            (held(json!({}), false), 0),
            (held(Value::Null, true), 0),
        ];

        for (changes, announced) in cases {
            assert_eq!(found(&pod(&changes), &[]).len(), announced, "{changes}");
        }
    }

    #[test]
    fn other_clusters_reach_a_gateway_through_its_service() {
        let balanced =
            |ingress| json!({"spec": {"type": "LoadBalancer"}, "status": {"loadBalancer": {"ingress": ingress}}});
        let given = |address| json!({"metadata": {"annotations": {ADDRESS_ANNOTATION: address}}});
        let cases = [
            (json!({}), Ok("172.18.0.2:31444")),
            (balanced(json!([{"ip": "192.0.2.1"}])), Ok("192.0.2.1:15443")),
            (balanced(json!([{"ip": "2001:db8::1"}])), Ok("[2001:db8::1]:15443")),
            (balanced(json!([{"hostname": "a.elb.example"}])), Ok("a.elb.example:15443")),
            (balanced(json!([])), Err("no address yet")),
            (given("east.example.com:443"), Ok("east.example.com:443")),
            (given("east"), Err(ADDRESS_ANNOTATION)),
            (json!({"metadata": {"name": "gateway-0"}}), Err("Service with its name")),
            (json!({"metadata": {"namespace": "shop"}}), Err("Service with its name")),
        ];
        let pod = pod(&json!({"spec": {"containers": []}}));
        for (changes, expected) in cases {
            let service = service(&changes);
            let (found, refused) = gateways([("gateway-1", &pod)].into_iter(), [&service].into_iter(), &[]);
            match expected {
                Ok(quic) => {
                    let hbone = "10.1.0.9:15008".parse().expect("an address");
                    assert_eq!(
                        found,
                        [GatewayConfig { name: "gateway-1".to_owned(), hbone, quic: quic.to_owned(), tcp: None }]
                    );
                }
                Err(part) => {
                    assert_eq!(found, []);
                    assert!(refused[0].1.contains(part) && refused[0].1.contains("hint: "), "{refused:?}");
                }
            }
        }
    }

    #[test]
    fn a_gateway_counts_once_it_is_ready_and_keeps_its_place_when_it_starts_again() {
        let ready = found(&pod(&json!({})), &[]);
        let starting = pod(&json!({"status": {"conditions": []}}));
        assert_eq!(found(&starting, &[]), []);
        assert_eq!(found(&starting, &ready), ready);
    }

    #[test]
    fn a_terminating_gateway_goes_when_another_is_ready() {
        let ready = pod(&json!({}));
        let first = found(&ready, &[]);
        let terminating = pod(&json!({"metadata": {"deletionTimestamp": "2026-01-31T12:00:00Z"}}));
        assert_eq!(found(&terminating, &first), first, "it was the last one");
        assert_eq!(gateways(empty(), empty(), &first).0, first);
        let (both, _) = gateways([("gateway-1", &terminating), ("gateway-2", &ready)].into_iter(), empty(), &first);
        assert_eq!(both.iter().map(|gateway| gateway.name.as_str()).collect::<Vec<_>>(), ["gateway-2"]);
    }

    #[test]
    fn a_new_pod_with_the_name_of_an_old_one_must_become_ready() {
        let ready = pod(&json!({}));
        let new = pod(&json!({"status": {"podIP": "10.1.0.10", "conditions": []}}));
        let pods = [("gateway-0", &ready), ("gateway-1", &new)];
        let (now, _) = gateways(pods.into_iter(), empty(), &found(&ready, &[]));
        assert_eq!(now.iter().map(|gateway| gateway.name.as_str()).collect::<Vec<_>>(), ["gateway-0"]);
    }

    #[test]
    fn a_second_load_balancer_gives_the_address_for_tcp() {
        let balancer = |name: &str, ingress: Value| {
            let status = json!({"loadBalancer": {"ingress": ingress}});
            service(&json!({"metadata": {"name": name}, "spec": {"type": "LoadBalancer"}, "status": status}))
        };
        let (pod, udp) = (pod(&json!({})), balancer("gateway-1", json!([{"hostname": "udp.example"}])));
        for (ingress, expected) in [
            (json!([{"hostname": "tcp.example"}]), Some("tcp.example:15443")),
            (json!([{"hostname": "udp.example"}]), None),
            (json!([]), None),
        ] {
            let services = [&udp, &balancer("gateway-1-tcp", ingress)];
            let found = gateways([("gateway-1", &pod)].into_iter(), services.into_iter(), &[]).0;
            assert_eq!((found[0].quic.as_str(), found[0].tcp.as_deref()), ("udp.example:15443", expected));
        }
    }
}
