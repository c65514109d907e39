//! The east-west gateways: pods of the StatefulSet `gateway`, each behind a Service of its own.
//!
//! Other clusters probe and balance gateways themselves, so each needs an address that leads to it alone. A `hostPort` would
//! allow one on each node, and leave conntrack entries of UDP that lead to a pod that is gone; those of a Service are cleared
//! by kube-proxy.

use std::collections::BTreeMap;

use anyhow::Result;
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{PodTemplateSpec, Service, ServicePort};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::agent::set_http_proxy;
use super::drain::{DRAIN_SECONDS, GatewayConfig};
use super::exposed::{ExposedPod, ServiceType};
use super::parts::{config_map, metadata, selector, service_port};
use super::pod::{ADMIN_PORT, CONFIG_DIR, DATA_DIR, ProgramPod, port, probe, proxy_files};
use super::rollout::{PROPAGATION_SECONDS, disruption_budget, placed, replaceable};
use crate::kubernetes::object::Object;
use crate::kubernetes::profile::Profile;
use crate::kubernetes::registration::REACHABLE_PATH;
use crate::kubernetes::settings::{MemberSettings, ServiceOptions};

const NAME: &str = "gateway";
const HBONE: u16 = 15008;
/// Tunnels from other clusters: QUIC, and TCP while UDP is blocked.
const TUNNEL: u16 = 15443;
/// The port of the nodes that leads to `gateway-0`.
const FIRST_NODE_PORT: u16 = 31443;
/// The time, in seconds, after which a gateway that still has no certificate or configuration is restarted.
const START_SECONDS_MAX: i32 = 900;

/// Settings of the east-west gateways.
#[derive(Debug, Clone, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Gateways {
    /// Number of gateways. Each has a dedicated Service.
    #[schemars(range(min = 1, max = 64))]
    pub(crate) replicas: u16,
    /// Whether the gateways have no Services and accept no connections. They dial the clusters that call this one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) outbound_only: bool,
    /// Port of the gateways' load balancers. The default is 15443.
    #[schemars(range(min = 1))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) port: Option<u16>,
    /// Type of the Services through which other clusters reach the gateways.
    pub(crate) service_type: ServiceType,
    /// `host:port` for each gateway. If empty, the agent announces the addresses assigned to the Services.
    pub(crate) addresses: Vec<String>,
    /// Annotations for the gateways' Services, for example for the load balancer controller.
    pub(crate) annotations: BTreeMap<String, String>,
    /// How long flows survive a failure of the link to another cluster, in seconds. The default is 90.
    #[schemars(range(min = 5, max = 120))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) idle_timeout_seconds: Option<u8>,
    /// Clusters with which busy flows may move to lanes between the gateways, or `*` for all near clusters. Each must allow it too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) splice_with: Vec<String>,
    /// Whether busy flows may move to lanes between sidecars and the gateways of this cluster. The default is `true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) sidecar_lanes: Option<bool>,
}

impl Default for Gateways {
    fn default() -> Self {
        Self {
            replicas: 2,
            outbound_only: false,
            port: None,
            service_type: ServiceType::NodePort,
            addresses: Vec::new(),
            annotations: BTreeMap::new(),
            idle_timeout_seconds: None,
            splice_with: Vec::new(),
            sidecar_lanes: None,
        }
    }
}

impl Gateways {
    /// The annotation of a Service whose value the agent announces as the gateway's address.
    pub(crate) const ADDRESS_ANNOTATION: &str = "gateway.isthmus.dev/address";

    /// The annotation of a pod for which the agent expects no Service.
    pub(crate) const OUTBOUND_ONLY_ANNOTATION: &str = "gateway.isthmus.dev/outbound-only";

    /// Ends the name of a gateway's separate Service for TCP.
    pub(crate) const TCP_SUFFIX: &str = "-tcp";

    /// The error for a setting that only a reachable cluster can have.
    pub(crate) fn outbound_only_error() -> anyhow::Error {
        let hint =
            "omit the settings for the gateways' Services, addresses and splicing, or pass --outbound-only=false";
        hint::Hint::error("an outbound-only cluster accepts no connections", hint)
    }

    /// The name of a gateway, its pod and its Service.
    pub(crate) fn name(ordinal: u16) -> String {
        format!("{NAME}-{ordinal}")
    }

    /// The port at which the Service of a gateway is reached from outside.
    pub(crate) fn outside_port(service_type: ServiceType, ordinal: u16) -> u16 {
        match service_type {
            ServiceType::NodePort => FIRST_NODE_PORT + ordinal,
            ServiceType::LoadBalancer => TUNNEL,
        }
    }

    /// How many gateways have a Service.
    pub(crate) fn exposed(&self) -> u16 {
        if self.outbound_only { 0 } else { self.replicas }
    }

    /// The annotations of load balancers; `None` if the gateways have node ports.
    pub(crate) fn load_balancer_annotations(&self) -> Option<&BTreeMap<String, String>> {
        (self.service_type == ServiceType::LoadBalancer).then_some(&self.annotations)
    }

    pub(super) fn objects(&self, image: &str, profile: &Profile, settings: &MemberSettings) -> Result<Vec<Object>> {
        let pods = settings.gateway_pods.over(&settings.workloads.pods);
        let config = GatewayConfig::new(&config(self), settings.config.gateway.clone(), &pods, profile)?;
        let others = vec![
            Object::new(&config_map(NAME, "gateway.yaml", &config.text))?,
            Object::new(&disruption_budget(NAME))?,
            Object::new(&stateful_set(image, &config, self, settings))?,
        ];
        let services = self.services(settings).iter().map(Object::new).collect::<Result<_>>()?;
        Ok([services, others].concat())
    }

    /// One Service for each gateway, or two where a load balancer has one protocol only.
    pub(super) fn services(&self, settings: &MemberSettings) -> Vec<Service> {
        let is_separate = settings.separate_tcp_service == Some(true) && self.service_type == ServiceType::LoadBalancer;
        let layout: &[(&str, &[&str])] =
            if is_separate { &[("", &["UDP"]), (Self::TCP_SUFFIX, &["TCP"])] } else { &[("", &["UDP", "TCP"])] };
        let of_gateway =
            |ordinal| layout.iter().map(move |part| self.service(ordinal, *part, &settings.gateway_service));
        (0..self.exposed()).flat_map(of_gateway).collect()
    }

    fn service(&self, ordinal: u16, (suffix, protocols): (&str, &[&str]), options: &ServiceOptions) -> Service {
        let port = |protocol: &&str| ServicePort {
            node_port: Some(Self::outside_port(ServiceType::NodePort, ordinal).into()),
            ..service_port(
                &format!("{}-tunnel", protocol.to_lowercase()),
                self.port.unwrap_or(TUNNEL),
                TUNNEL,
                protocol,
            )
        };
        let (name, index) = (Self::name(ordinal), usize::from(ordinal));
        let mut annotations = self.annotations.clone();
        annotations.extend(self.addresses.get(index).map(|it| (Self::ADDRESS_ANNOTATION.to_owned(), it.clone())));
        let metadata = ObjectMeta { annotations: Some(annotations), ..metadata(NAME, &format!("{name}{suffix}")) };
        let pod = ExposedPod { name: &name, index, service_type: self.service_type, options };
        pod.service(metadata, protocols.iter().map(port).collect())
    }
}

/// The name is overridden by that of the pod.
fn config(gateways: &Gateways) -> String {
    // Without a key, an image that does not know it can read the file.
    let keys = [
        gateways.outbound_only.then(|| "outbound_only: true, connections: 1".to_owned()),
        gateways.idle_timeout_seconds.map(|seconds| format!("idle_timeout_seconds: {seconds}")),
        (gateways.sidecar_lanes == Some(false)).then(|| "sidecar_lanes: false".to_owned()),
        (!gateways.splice_with.is_empty()).then(|| format!("splice_with: {}", serde_json::json!(gateways.splice_with))),
    ];
    let keys: Vec<String> = keys.into_iter().flatten().collect();
    let tunnel = if keys.is_empty() { String::new() } else { format!("tunnel: {{{}}}\n", keys.join(", ")) };
    format!(
        "name: gateway
credential: {CONFIG_DIR}/credential.json
cache_dir: {DATA_DIR}
listen:
  hbone: '[::]:{HBONE}'
  quic: '[::]:{TUNNEL}'
  admin: '[::]:{ADMIN_PORT}'
drain_seconds: {DRAIN_SECONDS}
{tunnel}"
    )
}

/// Keeps a new pod unready until other clusters reach it, which holds up rollouts and evictions. The agent announces
/// the gateway when it has passed its startup probe.
fn hold_rollout(template: &mut PodTemplateSpec) {
    for container in &mut template.spec.get_or_insert_default().containers {
        container.startup_probe = Some(probe("/readyz", 1, START_SECONDS_MAX));
        container.readiness_probe = Some(probe(REACHABLE_PATH, 2, 2));
    }
}

fn stateful_set(image: &str, config: &GatewayConfig, gateways: &Gateways, settings: &MemberSettings) -> StatefulSet {
    let pod = ProgramPod {
        component: NAME,
        image,
        config: &config.text,
        arguments: ["--config", &format!("{CONFIG_DIR}/gateway.yaml"), "--name", "$(POD_NAME)"]
            .map(str::to_owned)
            .into(),
        ports: vec![port("hbone", HBONE, "TCP"), port("tunnel-udp", TUNNEL, "UDP"), port("tunnel-tcp", TUNNEL, "TCP")],
        mounted: proxy_files(NAME),
        cpu: "100m",
        memory: "64Mi",
        grace_seconds: config.grace_seconds,
        calls_api_server: false,
    };
    let mut template = pod.template();
    hold_rollout(&mut template);
    if gateways.outbound_only {
        let annotations = template.metadata.get_or_insert_default().annotations.get_or_insert_default();
        annotations.insert(Gateways::OUTBOUND_ONLY_ANNOTATION.to_owned(), "true".to_owned());
        set_http_proxy(&mut template, settings);
    }
    let spec = StatefulSetSpec {
        replicas: Some(gateways.replicas.into()),
        selector: selector(NAME),
        service_name: Some(NAME.to_owned()),
        // A gateway that cannot start must not hold up the others. Updates still replace one at a time.
        pod_management_policy: Some("Parallel".to_owned()),
        min_ready_seconds: Some(PROPAGATION_SECONDS),
        template: placed(replaceable(NAME, template), &settings.workloads, &settings.gateway_pods),
        ..StatefulSetSpec::default()
    };
    StatefulSet { metadata: metadata(NAME, NAME), spec, ..StatefulSet::default() }
}
