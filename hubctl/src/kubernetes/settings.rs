//! How an installation is fitted to its cluster: pull secrets, placement, load balancers. The files of `--values` and
//! the Helm charts have the same keys for it. Pure.

use std::collections::BTreeMap;

use anyhow::Result;
use hint::Hint;
use mesh::model::{Namespace, RELAY_CLIENTS_MAX, RELAYS_MAX};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use settings::hub::Hub;
use settings::{ClusterConfig, InvalidField, Overrides};

use super::exposure;
use super::load_balancers::LoadBalancers;
use super::profile::{DNS_LABEL, PodOptions};

/// The port of the webhooks in the agent's pod. The firewalls of private GKE and EKS clusters let the API server reach it.
pub(crate) const WEBHOOK_PORT: u16 = 10250;
/// The agent's other ports.
const AGENT_PORTS: [u16; 3] = [15010, 15012, 15020];
/// Their pods and Secrets are trusted as parts of the mesh.
pub(crate) const OWN_NAMESPACES: [&str; 3] = [mesh::model::SYSTEM_NAMESPACE, "isthmus-hub", "isthmus-cni"];
const OBJECT_NAME: &str = r"^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$";

/// What every workload of an installation gets.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Workloads {
    /// Names of image pull secrets. Each must exist in every namespace that runs the image, including those with sidecars.
    #[schemars(inner(pattern(OBJECT_NAME)))]
    pub(crate) image_pull_secrets: Vec<String>,
    /// Settings for all pods: `resources`, `nodeSelector`, `tolerations`, `affinity`, `priorityClassName`, `annotations`
    /// and `labels`.
    pub(crate) pods: PodOptions,
    /// Whether OpenShift assigns the user and group IDs of the pods.
    pub(crate) openshift: bool,
}

/// The Services through which other clusters reach the hub nodes or the gateways.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct ServiceOptions {
    /// Annotations of every Service.
    pub(crate) annotations: BTreeMap<String, String>,
    /// Labels of every Service.
    pub(crate) labels: BTreeMap<String, String>,
    /// `loadBalancerClass`. Kubernetes does not allow changing it later.
    pub(crate) load_balancer_class: Option<String>,
    /// The CIDR ranges that may connect to a load balancer.
    pub(crate) load_balancer_source_ranges: Vec<String>,
    /// `Cluster` or `Local`.
    #[schemars(pattern("^(Cluster|Local)$"))]
    pub(crate) external_traffic_policy: Option<String>,
    /// `SingleStack`, `PreferDualStack` or `RequireDualStack`. Node ports default to `PreferDualStack`.
    #[schemars(pattern("^(SingleStack|PreferDualStack|RequireDualStack)$"))]
    pub(crate) ip_family_policy: Option<String>,
    /// Settings for the Service of the first pod, the second pod, and so on, such as reserved addresses.
    pub(crate) per_pod: Vec<PodService>,
}

/// Settings for the Service of one pod.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct PodService {
    /// Additional annotations.
    pub(crate) annotations: BTreeMap<String, String>,
    /// `loadBalancerIP`.
    #[serde(rename = "loadBalancerIP")]
    pub(crate) load_balancer_ip: Option<String>,
}

/// The settings of a member cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct MemberSettings {
    #[serde(flatten)]
    pub(crate) workloads: Workloads,
    /// Settings for the DNS shim's pods, with the same keys as `agent`. The shim has two replicas by default.
    pub(crate) dns_pods: PodOptions,
    /// A fixed address for the Service `dns`, to which the cluster's DNS forwards. Set it if you use `helm template`.
    #[serde(rename = "dnsClusterIP")]
    pub(crate) dns_cluster_ip: Option<std::net::IpAddr>,
    /// Settings for the east-west gateways' pods, with the same keys as `pods`.
    pub(crate) gateway_pods: PodOptions,
    /// Settings for the east-west gateways' Services.
    pub(crate) gateway_service: ServiceOptions,
    /// Whether each gateway has one load balancer for UDP and another for TCP. It has no effect on node ports.
    pub(crate) separate_tcp_service: Option<bool>,
    /// Whether the agent deploys pods and a Service for each Gateway of the Gateway API. It can then create Deployments
    /// and read Secrets and ConfigMaps in every namespace. If this and `managedGatewaysIn` are omitted, they stay as installed.
    pub(crate) managed_gateways: bool,
    /// The same with permissions only in these namespaces. It takes precedence over `managedGateways`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<String>", inner(pattern(DNS_LABEL)))]
    pub(crate) managed_gateways_in: Vec<Namespace>,
    /// Deprecated, and without effect in this version. Gateways always read policies as with `istio`, which also
    /// replaces the value `isthmus`.
    #[schemars(pattern("^(istio|isthmus)$"))]
    pub(crate) gateway_policies: Option<String>,
    /// Keys for the configuration files of the components; see docs/install/settings.md.
    #[serde(skip_serializing_if = "ClusterConfig::is_empty")]
    pub(crate) config: ClusterConfig,
    /// The port of the webhooks in the agent's pod. The default is 10250.
    #[schemars(range(min = 1024))]
    pub(crate) webhook_port: Option<u16>,
    /// URL of an HTTP proxy through which the agent reaches the hub. In an outbound-only cluster, the gateways use it too.
    #[schemars(pattern(r"^http://[^\s$]+$"))]
    pub(crate) hub_proxy: Option<String>,
    /// Name of a Secret in `isthmus-system` whose key `url` has that URL, for a proxy with a password.
    #[schemars(pattern(OBJECT_NAME))]
    pub(crate) hub_proxy_secret: Option<String>,
    /// `host:port` of the hub's API, for an agent that cannot reach the hub at the addresses that it knows.
    #[schemars(inner(pattern(r"^[\w.:\[\]-]+:[0-9]+$")))]
    pub(crate) hub_addresses: Vec<String>,
    /// Clusters through which this outbound-only cluster exchanges traffic with other outbound-only clusters.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = RELAYS_MAX), inner(pattern(DNS_LABEL)))]
    pub(crate) relays: Vec<String>,
    /// Outbound-only clusters that may use this cluster as their relay. `*` allows every member.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = RELAY_CLIENTS_MAX), inner(pattern(r"^(\*|[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)$")))]
    pub(crate) relay_for: Vec<String>,
}

/// The settings of the hub.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct HubSettings {
    #[serde(flatten)]
    pub(crate) workloads: Workloads,
    /// Settings for the hub nodes' Services.
    pub(crate) service: ServiceOptions,
    /// Keys for the configuration file of the hub's nodes; see docs/install/settings.md.
    #[serde(skip_serializing_if = "Overrides::is_empty")]
    pub(crate) config: Overrides<Hub>,
}

/// What a platform needs unless the operator chooses otherwise. It is recorded at the first installation and never
/// detected again, because a change could replace a load balancer or the owner of a volume.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct PlatformDefaults {
    pub(crate) openshift: bool,
    /// For all load balancers.
    pub(crate) annotations: BTreeMap<String, String>,
    pub(crate) load_balancer_class: Option<String>,
    /// For those with UDP and TCP.
    pub(crate) mixed_annotations: BTreeMap<String, String>,
    /// The class of those, if only public ones have it.
    pub(crate) public_mixed_class: Option<String>,
    pub(crate) separate_tcp_service: bool,
}

/// Whether an annotation decides if a load balancer is public.
fn chooses_scheme(annotation: &str) -> bool {
    ["-internal", "-scheme", "/load-balancer-type"].iter().any(|end| annotation.ends_with(end))
}

impl ServiceOptions {
    /// A default never makes a load balancer public against the operator's annotation.
    fn add_defaults(&mut self, defaults: &BTreeMap<String, String>, has_scheme: bool) {
        for (key, value) in defaults.iter().filter(|(key, _)| !(has_scheme && chooses_scheme(key))) {
            self.annotations.entry(key.clone()).or_insert_with(|| value.clone());
        }
    }

    /// Asks this platform for internal load balancers, if these options or the `additional` annotations ask another cloud.
    pub(crate) fn keep_internal_on(&mut self, platform: &LoadBalancers, additional: &BTreeMap<String, String>) {
        let mut all = self.annotations.clone();
        all.extend(self.per_pod.iter().map(|pod| &pod.annotations).chain([additional]).flat_map(Clone::clone));
        self.annotations.extend(exposure::translation(&all, platform));
    }

    fn has_scheme(&self) -> bool {
        let of_pods = self.per_pod.iter().flat_map(|pod| pod.annotations.keys());
        self.annotations.keys().chain(of_pods).any(|key| chooses_scheme(key))
    }

    fn check(&self, path: &str) -> Result<()> {
        let choices = [
            ("externalTrafficPolicy", &self.external_traffic_policy, ["Cluster", "Local"].as_slice()),
            ("ipFamilyPolicy", &self.ip_family_policy, &["SingleStack", "PreferDualStack", "RequireDualStack"]),
        ];
        for (key, value, known) in choices {
            if let Some(value) = value.as_deref().filter(|value| !known.contains(value)) {
                return Err(Hint::error(
                    format!("{path}.{key}: invalid value {value:?}"),
                    format!("use {}", known.join(" or ")),
                ));
            }
        }
        Ok(())
    }
}

impl Workloads {
    fn check(&self) -> Result<()> {
        let is_name = |name: &String| name.len() <= 253 && name.split('.').all(|it| Namespace::new(it).is_ok());
        if let Some(name) = self.image_pull_secrets.iter().find(|name| !is_name(name)) {
            return Err(Hint::error(format!("imagePullSecrets: invalid name {name:?}"), "list the names of Secrets"));
        }
        check_quantities("pods", &self.pods)?;
        refuse_replicas("pods", &self.pods)
    }
}

/// Rejects an invalid resource quantity, and reports its path. The API server would reject it without saying which one
/// it is.
fn check_quantities(path: &str, pods: &PodOptions) -> Result<()> {
    let Some(resources) = &pods.resources else { return Ok(()) };
    for (kind, quantities) in [("requests", &resources.requests), ("limits", &resources.limits)] {
        let is_valid = |text: &str| quantity::parse(text.trim().trim_start_matches('+')).is_some();
        if let Some((name, invalid)) = quantities.iter().flatten().find(|(_, it)| !is_valid(&it.0)) {
            let message = format!("{path}.resources.{kind}.{name}: invalid quantity {:?}", invalid.0);
            return Err(Hint::error(message, "use a quantity such as 500m, 1G or 512Mi"));
        }
    }
    Ok(())
}

fn refuse_replicas(path: &str, pods: &PodOptions) -> Result<()> {
    let hint = "use --gateways for the gateways, --voters for the hub, and dnsPods.replicas for the DNS shim";
    pods.replicas.map_or(Ok(()), |_| Err(Hint::error(format!("{path}.replicas: it cannot be set here"), hint)))
}

/// The error of a component's setting, as `hubctl` reports errors.
pub(crate) fn explain_field(invalid: InvalidField) -> anyhow::Error {
    Hint::error(format!("{}: {}", invalid.field, invalid.why), invalid.hint)
}

impl MemberSettings {
    /// Replaces `gatewayPolicies: isthmus`, which `hubctl` of 0.6.0 would apply again in a downgrade. Returns a message
    /// if it did.
    pub(crate) fn tighten_gateway_policies(&mut self) -> Option<&'static str> {
        let value = self.gateway_policies.as_mut().filter(|value| *value == "isthmus")?;
        "istio".clone_into(value);
        Some(
            "gatewayPolicies: isthmus is not supported, so istio replaces it; \
             hint: fix the findings ISM0026 of `hubctl analyze`",
        )
    }

    /// Whether the agent may deploy gateways in some namespace.
    pub(crate) fn deploys_gateways(&self) -> bool {
        self.managed_gateways || !self.managed_gateways_in.is_empty()
    }

    /// Whether it may in every namespace.
    pub(crate) fn deploys_gateways_everywhere(&self) -> bool {
        self.managed_gateways && self.managed_gateways_in.is_empty()
    }

    /// Rejects what the API server would accept, or would reject only after other objects have changed.
    pub(crate) fn check(&self) -> Result<()> {
        self.workloads.check()?;
        self.gateway_service.check("gatewayService")?;
        refuse_replicas("gatewayPods", &self.gateway_pods)?;
        check_quantities("gatewayPods", &self.gateway_pods)?;
        check_quantities("dnsPods", &self.dns_pods)?;

        let invalid = |what: String, hint: &str| Err(Hint::error(what, hint));
        self.config.check().map_err(explain_field)?;
        if let Some(own) = self.managed_gateways_in.iter().find(|it| OWN_NAMESPACES.contains(&it.as_str())) {
            return invalid(
                format!("managedGatewaysIn: gateways cannot be deployed in {own}"),
                "use another namespace",
            );
        }
        if let Some(value) = self.gateway_policies.as_deref().filter(|it| !["istio", "isthmus"].contains(it)) {
            return invalid(format!("gatewayPolicies: invalid value {value:?}"), "remove the key");
        }
        if self.dns_pods.replicas == Some(0) {
            return invalid("dnsPods.replicas: a cluster needs a DNS shim".to_owned(), "use 1 or more");
        }
        if let Some(port) = self.webhook_port.filter(|port| *port < 1024 || AGENT_PORTS.contains(port)) {
            return invalid(format!("webhookPort: the agent cannot use port {port} for it"), "use a port such as 9443");
        }

        let is_url =
            |url: &String| url.starts_with("http://") && !url.contains('$') && url.parse::<http::Uri>().is_ok();
        if self.hub_proxy.as_ref().is_some_and(|url| !is_url(url)) {
            return invalid("hubProxy: invalid URL".to_owned(), "use a URL such as http://proxy.example.com:3128");
        }
        match self.hub_addresses.iter().find(|address| !hub_client::is_host_port(address)) {
            Some(address) => invalid(format!("hubAddresses: invalid address {address:?}"), "use the form host:port"),
            None => Ok(()),
        }
    }

    /// With the defaults of a platform. `annotations` are those of `--gateway-annotation`; `None` for node ports.
    pub(crate) fn with(mut self, defaults: &PlatformDefaults, annotations: Option<&BTreeMap<String, String>>) -> Self {
        self.workloads.openshift |= defaults.openshift;
        let Some(annotations) = annotations else { return self };
        let service = &mut self.gateway_service;
        let has_scheme = service.has_scheme() || annotations.keys().any(|key| chooses_scheme(key));
        let lacks_class = defaults.public_mixed_class.is_some() && has_scheme && service.load_balancer_class.is_none();
        let is_separate = self.separate_tcp_service.unwrap_or(defaults.separate_tcp_service || lacks_class);
        service.add_defaults(&defaults.annotations, has_scheme);
        if !is_separate {
            service.add_defaults(&defaults.mixed_annotations, has_scheme);
        }
        let mixed_class = defaults.public_mixed_class.clone().filter(|_| !is_separate && !has_scheme);
        service.load_balancer_class =
            service.load_balancer_class.take().or(mixed_class).or(defaults.load_balancer_class.clone());
        self.separate_tcp_service = is_separate.then_some(true);
        self
    }
}

impl HubSettings {
    /// Like [`MemberSettings::check`].
    pub(crate) fn check(&self) -> Result<()> {
        self.workloads.check()?;
        self.config.check().map_err(|it| explain_field(it.below("config")))?;
        self.service.check("service")
    }

    /// With the defaults of a platform.
    pub(crate) fn with(mut self, defaults: &PlatformDefaults, has_load_balancers: bool) -> Self {
        self.workloads.openshift |= defaults.openshift;
        if has_load_balancers {
            let service = &mut self.service;
            service.add_defaults(&defaults.annotations, service.has_scheme());
            service.load_balancer_class = service.load_balancer_class.take().or(defaults.load_balancer_class.clone());
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kubernetes::values::tests::configured;

    fn read(text: &str) -> Result<MemberSettings> {
        let settings = configured(&[text])?.settings;
        settings.check().map(|()| settings)
    }

    #[test]
    fn a_mistake_in_the_values_is_rejected_with_its_key() {
        assert_eq!(read("").unwrap(), MemberSettings::default());
        assert!(read("pods: {resources: {limits: {cpu: 1}}}").unwrap().workloads.pods.resources.is_some());

        for (text, expected) in [
            ("pods: {toleration: [{operator: Exists}]}", "values.pods.toleration: unknown field"),
            ("gatewayPods: {tolerations: [{operater: Exists}]}", "operater: unknown field"),
            ("pods: {replicas: 3}", "pods.replicas"),
            ("pods: {annotations: {prometheus.io/scrape: true}}", "values.pods.annotations.prometheus.io/scrape: "),
            ("pods: {tolerations: [{value: 1}]}", "values.pods.tolerations[0].value: "),
            ("imagePullSecrets: registry", "values.imagePullSecrets: "),
            ("openshift: 1", "values.openshift: "),
            ("dnsPods: {labels: {version: 1}}", "values.dnsPods.labels.version: "),
            ("imagePullSecrets: ['a b']", "imagePullSecrets"),
            ("gatewayService: {externalTrafficPolicy: local}", "gatewayService.externalTrafficPolicy"),
            ("managedGatewaysIn: [isthmus-hub]", "managedGatewaysIn"),
            ("config: {gateways: {drain_seconds: 1}}", "gateways"),
            ("config: {gateway: {tunnel: {connections: 0}}}", "config.gateway.tunnel.connections"),
            ("gatewayPolicies: Istio", "gatewayPolicies"),
            ("gatewayPods: {resources: {limits: {memory: 1GB}}}", "gatewayPods.resources.limits.memory"),
            ("pods: {resources: {requests: {cpu: two}}}", "pods.resources.requests.cpu"),
            ("webhookPort: 15020", "webhookPort"),
            ("hubProxy: proxy:3128", "hubProxy"),
            ("hubAddresses: [hub]", "hubAddresses"),
        ] {
            let error = format!("{:#}", read(text).expect_err(text));
            assert!(error.contains(expected), "{text}: {error}");
        }
    }

    #[test]
    fn gateway_policies_are_stored_as_istio_or_not_at_all() {
        for (written, stored, has_message) in
            [(Some("isthmus"), Some("istio"), true), (Some("istio"), Some("istio"), false), (None, None, false)]
        {
            let document = serde_json::json!({"gatewayPolicies": written});
            let mut settings: MemberSettings = serde_json::from_value(document).unwrap();
            settings.check().unwrap();

            assert_eq!(settings.tighten_gateway_policies().is_some(), has_message);
            assert_eq!(settings.gateway_policies.as_deref(), stored);
        }
    }
}
