//! The port in a Gateway to the port that its pod binds. Several Services can map one number to different ports of a pod.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use mesh::CollectTree as _;
use mesh::model::{ServiceName, Workload, WorkloadPort};

use super::store::Store;
use crate::gateway_status::{Port, Proxies};
use crate::object::has_labels;

/// The ports on which a gateway process listens for itself.
pub(crate) const RESERVED_PORTS: [u16; 4] = [15000, 15008, 15020, 15021];

/// Istio's label of a Service whose ports the servers of its Gateways do not mean. Knative sets it on its internal Service.
pub(crate) const NO_TRANSLATION_LABEL: &str = "experimental.istio.io/disable-gateway-port-translation";

pub(crate) struct GatewayPorts<'a> {
    pub(super) store: &'a Store,
}

impl GatewayPorts<'_> {
    /// The ports that a pod binds for a listener of the Gateway API.
    pub(crate) fn of_listener(&self, proxies: &Proxies, pod: &Workload, port: Port) -> BTreeSet<Port> {
        let at = |number| Port { number, ..port };
        let Proxies::Existing(services) = proxies else {
            // The Service that the agent creates keeps the number, whatever other Services do.
            let target = behind(pod, port).map(|it| it.number).min_by_key(|number| *number != port.number);
            return [target.map_or(port, at)].into();
        };
        services.iter().filter_map(|name| self.target(name, pod, port)).map(at).collect_tree()
    }

    /// The ports of a pod to which Services map the port of an Istio server, lowest first.
    pub(crate) fn of_server(&self, pod: &Workload, number: u16) -> Vec<u16> {
        let translates = |name: &ServiceName| {
            let labels = self.store.service_object(name).and_then(|it| it.metadata.labels.as_ref());
            labels.is_none_or(|labels| !labels.contains_key(NO_TRANSLATION_LABEL))
        };
        let ports = behind(pod, Port { number, is_udp: false }).filter(|it| it.services.iter().any(translates));
        ports.map(|it| it.number).collect()
    }

    /// `None` if the Service does not lead to the pod at this port, or if that is not known yet.
    fn target(&self, name: &ServiceName, pod: &Workload, port: Port) -> Option<u16> {
        let spec = self.store.service_object(name)?.spec.as_ref()?;
        spec.selector.as_ref().filter(|selector| has_labels(&pod.labels, selector))?;
        let mut ports = spec.ports.iter().flatten().filter(|it| it.port == i32::from(port.number));
        let written = ports.find(|it| (it.protocol.as_deref() == Some("UDP")) == port.is_udp)?;
        // A pod is in no slice while it starts and ends, so the Service itself is the better source.
        match &written.target_port {
            Some(IntOrString::Int(number)) => u16::try_from(*number).ok(),
            Some(IntOrString::String(_)) => self.target_in_slices(name, pod, port),
            None => self.target_in_slices(name, pod, port).or(Some(port.number)),
        }
    }

    fn target_in_slices(&self, name: &ServiceName, pod: &Workload, port: Port) -> Option<u16> {
        let endpoint = self.store.endpoints(name).iter().find(|it| it.name == pod.name);
        let listed = endpoint.and_then(|it| it.ports.get(&port.number));
        let ports = behind(pod, port).filter(|it| it.services.contains(name));
        ports.map(|it| it.number).min_by_key(|number| Some(number) != listed)
    }
}

/// The ports of a pod behind a port of any of its Services.
fn behind(pod: &Workload, port: Port) -> impl Iterator<Item = &WorkloadPort> {
    pod.ports.iter().filter(move |it| it.protocol.is_udp() == port.is_udp && it.service_ports.contains(&port.number))
}
