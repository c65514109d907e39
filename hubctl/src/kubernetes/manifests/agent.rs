//! The agent: control plane and certificate authority of the cluster.

use std::fmt;

use anyhow::Result;
use injection::Revision;
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::{Deployment, DeploymentSpec};
use k8s_openapi::api::core::v1::{
    ConfigMapVolumeSource, EnvVar, EnvVarSource, PodTemplateSpec, Secret, SecretKeySelector, SecretVolumeSource,
    ServicePort, Volume,
};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use mesh::model::{ClusterName, TrustDomain};
use serde::Serialize;

use super::parts::{config_map, metadata, name_label, selector, service, service_port};
use super::pod::{ADMIN_PORT, CONFIG_DIR, DATA_DIR, ProgramPod, mounted, port, scratch};
use super::rollout::{disruption_budget, placed, replaceable, strategy};
use crate::kubernetes::object::Object;
use crate::kubernetes::profile::{PodOptions, Profile};
use crate::kubernetes::settings::{MemberSettings, WEBHOOK_PORT, explain_field};

const NAME: &str = "agent";
const DISCOVERY: u16 = 15010;
const CA: u16 = 15012;
/// Lifetime of certificates in seconds, as in Istio. None is issued while the API server is unavailable, and a proxy may have only
/// half of it left when that begins.
const SVID_TTL: u32 = 24 * 3600;
/// Where the Secret `join` is mounted.
const JOIN_DIR: &str = "/etc/isthmus-join";

/// What the agent joins the mesh with: the values of the line that `token create` printed. The token is redeemed inside the
/// cluster, so the key of the cluster's CA never leaves it.
#[derive(Clone, Serialize)]
pub(crate) struct JoinSecret {
    pub(crate) hub: Vec<String>,
    pub(crate) token: String,
    pub(crate) ca_hash: String,
    pub(crate) trust_domain: Option<TrustDomain>,
}

/// Never prints the token's secret.
impl fmt::Debug for JoinSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JoinSecret").field("hub", &self.hub).finish_non_exhaustive()
    }
}

/// The agents of one revision. All use one service account, and so share state and CA.
pub(super) fn objects(
    cluster: &ClusterName,
    revision: Option<&Revision>,
    image: &str,
    profile: &Profile,
    settings: &MemberSettings,
    outbound_only: bool,
) -> Result<Vec<Object>> {
    let name = injection::agent_name(revision);
    let mut config =
        settings.config.agent.apply_to_text(&config(cluster, webhook_port(settings))).map_err(explain_field)?;
    if let Some(resources) = &profile.sidecar_resources {
        config.push_str(&format!("sidecar_resources: {}\n", serde_json::to_string(resources)?));
    }
    if profile.cni.enabled {
        config.push_str("cni: true\n");
    }
    if outbound_only {
        config.push_str("outbound_only: true\n");
    }
    let lists = [
        ("sidecar_pull_secrets", &settings.workloads.image_pull_secrets),
        ("hub_addresses", &settings.hub_addresses),
        ("relays", &settings.relays),
    ];
    for (key, list) in lists.into_iter().filter(|(_, list)| !list.is_empty()) {
        config.push_str(&format!("{key}: {}\n", serde_json::to_string(list)?));
    }
    // Agents of other revisions never write, and may be too old to know the key.
    if settings.deploys_gateways() && revision.is_none() {
        config.push_str(&match settings.deploys_gateways_everywhere() {
            true => "managed_gateways: true\n".to_owned(),
            false => format!("managed_gateways_in: {}\n", serde_json::to_string(&settings.managed_gateways_in)?),
        });
    }
    if !settings.relay_for.is_empty() && revision.is_none() {
        config.push_str(&format!("relay_for: {}\n", serde_json::to_string(&settings.relay_for)?));
    }
    config.extend(revision.map(|revision| format!("revision: '{revision}'\n")));
    let ports = vec![
        service_port("discovery", DISCOVERY, DISCOVERY, "TCP"),
        service_port("ca", CA, CA, "TCP"),
        // By name, so that it leads to old and new pods while the port changes.
        ServicePort {
            target_port: Some(IntOrString::String("webhook".to_owned())),
            ..service_port("webhook", 443, 0, "TCP")
        },
    ];
    Ok(vec![
        Object::new(&config_map(&name, "agent.yaml", &config))?,
        Object::new(&service(&name, ports))?,
        Object::new(&disruption_budget(&name))?,
        Object::new(&deployment(&name, image, &config, &profile.agent, settings))?,
    ])
}

fn webhook_port(settings: &MemberSettings) -> u16 {
    settings.webhook_port.unwrap_or(WEBHOOK_PORT)
}

fn config(cluster: &ClusterName, webhook_port: u16) -> String {
    format!(
        "cluster: {cluster}
source: {{kubernetes: {{}}}}
data_dir: {DATA_DIR}
join: {JOIN_DIR}/join.json
svid_ttl_seconds: {SVID_TTL}
listen:
  discovery: '[::]:{DISCOVERY}'
  ca: '[::]:{CA}'
  admin: '[::]:{ADMIN_PORT}'
  webhook: '[::]:{webhook_port}'
"
    )
}

pub(super) fn join_secret(join: &JoinSecret) -> Result<Secret> {
    let data = Some([("join.json".to_owned(), ByteString(serde_json::to_vec(join)?))].into());
    Ok(Secret { metadata: metadata(NAME, "join"), data, ..Secret::default() })
}

fn deployment(name: &str, image: &str, config: &str, options: &PodOptions, settings: &MemberSettings) -> Deployment {
    let config_map = ConfigMapVolumeSource { name: name.to_owned(), ..ConfigMapVolumeSource::default() };
    let config_volume = Volume { name: "config".to_owned(), config_map: Some(config_map), ..Volume::default() };
    // Optional, for it can be deleted once the cluster is a member.
    let join = SecretVolumeSource {
        secret_name: Some("join".to_owned()),
        optional: Some(true),
        ..SecretVolumeSource::default()
    };
    let join_volume = Volume { name: "join".to_owned(), secret: Some(join), ..Volume::default() };
    let pod = ProgramPod {
        component: NAME,
        image,
        config,
        arguments: vec!["--config".to_owned(), format!("{CONFIG_DIR}/agent.yaml")],
        ports: vec![
            port("discovery", DISCOVERY, "TCP"),
            port("ca", CA, "TCP"),
            port("webhook", webhook_port(settings), "TCP"),
        ],
        mounted: vec![mounted(config_volume, CONFIG_DIR, true), mounted(join_volume, JOIN_DIR, true), scratch()],
        cpu: "20m",
        memory: "64Mi",
        grace_seconds: 10,
        calls_api_server: true,
    };
    let mut template = pod.template();
    template.metadata.get_or_insert_default().labels.get_or_insert_default().extend(name_label(name));
    set_http_proxy(&mut template, settings);
    add_variable(&mut template, gateway_policies(settings).as_ref());
    let spec = DeploymentSpec {
        // Without an agent no pod with a sidecar can be created.
        replicas: Some(options.replicas.unwrap_or(2).into()),
        selector: selector(name),
        strategy: Some(strategy(1, 0)),
        template: placed(replaceable(name, template), &settings.workloads, options),
        ..DeploymentSpec::default()
    };
    Deployment { metadata: metadata(name, name), spec, ..Deployment::default() }
}

/// Tells a pod of the HTTP proxy, if there is one.
pub(super) fn set_http_proxy(template: &mut PodTemplateSpec, settings: &MemberSettings) {
    add_variable(template, hub_proxy(settings).as_ref());
}

fn add_variable(template: &mut PodTemplateSpec, variable: Option<&EnvVar>) {
    for container in template.spec.iter_mut().flat_map(|pod| &mut pod.containers) {
        container.env.get_or_insert_default().extend(variable.cloned());
    }
}

/// Keeps an agent of 0.6.0 strict, because an installation can keep its image. Newer agents do not need the variable.
fn gateway_policies(settings: &MemberSettings) -> Option<EnvVar> {
    settings.gateway_policies.as_ref()?;
    let value = Some("istio".to_owned());
    Some(EnvVar { name: config::mesh_config::GATEWAY_POLICIES_VARIABLE.to_owned(), value, value_from: None })
}

/// The agent's client of the API server does not read this variable, so only the hub is reached through the proxy.
fn hub_proxy(settings: &MemberSettings) -> Option<EnvVar> {
    let name = "HTTPS_PROXY".to_owned();
    let Some(secret) = settings.hub_proxy_secret.clone() else {
        return Some(EnvVar { name, value: Some(settings.hub_proxy.clone()?), value_from: None });
    };
    let secret_key_ref = Some(SecretKeySelector { name: secret, key: "url".to_owned(), optional: None });
    Some(EnvVar { name, value: None, value_from: Some(EnvVarSource { secret_key_ref, ..EnvVarSource::default() }) })
}
