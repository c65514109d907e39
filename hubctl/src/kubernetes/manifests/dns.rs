//! The DNS shim, to which sidecars and the cluster's own DNS forward the zone of all clusters.

use anyhow::Result;
use k8s_openapi::api::apps::v1::{Deployment, DeploymentSpec};
use k8s_openapi::api::core::v1::Service;

use super::parts::{self, config_map, metadata, selector, service_port};
use super::pod::{ADMIN_PORT, CONFIG_DIR, DATA_DIR, ProgramPod, port, proxy_files};
use super::rollout::{PROPAGATION_SECONDS, disruption_budget, placed, replaceable};
use crate::kubernetes::object::Object;
use crate::kubernetes::settings::{MemberSettings, explain_field};

/// Name of the DNS shim's Deployment and Service.
const NAME: &str = "dns";
/// Port 53 would need a privilege.
const DNS: u16 = 15053;

pub(super) fn service(settings: &MemberSettings) -> Service {
    let mut service =
        parts::service(NAME, vec![service_port("dns-udp", 53, DNS, "UDP"), service_port("dns-tcp", 53, DNS, "TCP")]);
    service.spec.get_or_insert_default().cluster_ip = settings.dns_cluster_ip.map(|address| address.to_string());
    service
}

pub(super) fn objects(image: &str, settings: &MemberSettings) -> Result<Vec<Object>> {
    let config = settings.config.dns.apply_to_text(&config()).map_err(explain_field)?;
    Ok(vec![
        Object::new(&config_map(NAME, "dns.yaml", &config))?,
        Object::new(&disruption_budget(NAME))?,
        Object::new(&deployment(image, &config, settings))?,
    ])
}

/// It forwards nothing: other names would come back to it from the cluster's DNS. That opens a connection for each query
/// in flight, from few addresses.
fn config() -> String {
    format!(
        "credential: {CONFIG_DIR}/credential.json
cache_dir: {DATA_DIR}
listen:
  dns: '[::]:{DNS}'
  admin: '[::]:{ADMIN_PORT}'
forward: []
tcp: {{max_connections: 2048, max_connections_per_client: 1024}}
"
    )
}

fn deployment(image: &str, config: &str, settings: &MemberSettings) -> Deployment {
    let pod = ProgramPod {
        component: NAME,
        image,
        config,
        arguments: vec!["--config".to_owned(), format!("{CONFIG_DIR}/dns.yaml")],
        ports: vec![port("dns-udp", DNS, "UDP"), port("dns-tcp", DNS, "TCP")],
        mounted: proxy_files(NAME),
        cpu: "20m",
        memory: "32Mi",
        grace_seconds: 10,
        calls_api_server: false,
    };
    let spec = DeploymentSpec {
        // Names must resolve while one node is unavailable.
        replicas: Some(settings.dns_pods.replicas.unwrap_or(2).into()),
        selector: selector(NAME),
        min_ready_seconds: Some(PROPAGATION_SECONDS),
        template: placed(replaceable(NAME, pod.template()), &settings.workloads, &settings.dns_pods),
        ..DeploymentSpec::default()
    };
    Deployment { metadata: metadata(NAME, NAME), spec, ..Deployment::default() }
}
