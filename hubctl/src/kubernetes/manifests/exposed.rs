//! The Services through which other clusters reach one pod of the hub, or one gateway.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::CollectTree as _;

use super::parts::to_map;
use crate::kubernetes::settings::ServiceOptions;

/// How a voter or a gateway is exposed outside the cluster.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize, clap::ValueEnum, schemars::JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ServiceType {
    /// A NodePort Service for each pod
    NodePort,
    /// A LoadBalancer Service for each pod
    LoadBalancer,
}

/// One pod of a StatefulSet, as it is reached from outside.
pub(super) struct ExposedPod<'a> {
    pub(super) name: &'a str,
    /// Its place among the pods, from 0.
    pub(super) index: usize,
    pub(super) service_type: ServiceType,
    pub(super) options: &'a ServiceOptions,
}

impl ExposedPod<'_> {
    /// The ports have node ports, which load balancers do not keep. Annotations and labels of `metadata` take precedence.
    pub(super) fn service(&self, mut metadata: ObjectMeta, ports: Vec<ServicePort>) -> Service {
        let options = self.options.clone();
        let of_pod = options.per_pod.get(self.index).cloned().unwrap_or_default();
        let annotations = options.annotations.into_iter().chain(metadata.annotations.into_iter().flatten());
        metadata.annotations =
            Some(annotations.chain(of_pod.annotations).collect_tree()).filter(|all: &BTreeMap<_, _>| !all.is_empty());
        metadata.labels = Some(options.labels.into_iter().chain(metadata.labels.into_iter().flatten()).collect_tree());
        let mut spec = ServiceSpec {
            selector: Some(to_map([("statefulset.kubernetes.io/pod-name", self.name)])),
            ports: Some(ports),
            // A gateway that drains is not ready, and its flows of UDP would end with the endpoint. An operator who looks
            // for the hub's leader needs voters that are not ready.
            publish_not_ready_addresses: Some(true),
            external_traffic_policy: options.external_traffic_policy,
            ip_family_policy: options.ip_family_policy,
            ..ServiceSpec::default()
        };
        match self.service_type {
            ServiceType::NodePort => {
                spec.type_ = Some("NodePort".to_owned());
                // Not for load balancers, because some clouds reject those with both families.
                spec.ip_family_policy.get_or_insert_with(|| "PreferDualStack".to_owned());
            }
            ServiceType::LoadBalancer => {
                spec.type_ = Some("LoadBalancer".to_owned());
                spec.ports.iter_mut().flatten().for_each(|port| port.node_port = None);
                spec.load_balancer_class = options.load_balancer_class;
                spec.load_balancer_source_ranges =
                    Some(options.load_balancer_source_ranges).filter(|it| !it.is_empty());
                spec.load_balancer_ip = of_pod.load_balancer_ip;
            }
        }
        Service { metadata, spec: Some(spec), ..Service::default() }
    }
}
