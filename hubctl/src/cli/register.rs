//! Credentials of proxies outside Kubernetes.

use std::path::PathBuf;

use clap::Args;
use mesh::model::ServiceName;

#[derive(Debug, Args)]
pub(crate) struct Register {
    /// Namespace and name of the proxy; east-west gateways and DNS shims are in isthmus-system
    #[arg(value_name = "NAMESPACE/NAME", value_parser = parse_workload)]
    pub(crate) workload: ServiceName,
    /// Service account of the proxy's identity: gateway for an east-west gateway, dns for a DNS shim
    #[arg(long, value_name = "NAME")]
    pub(crate) service_account: String,
    /// Host name or IP address at which the proxy reaches the agent
    #[arg(long, value_name = "HOST")]
    pub(crate) agent: String,
    /// Port of the agent's listen.ca
    #[arg(long, value_name = "PORT", default_value_t = 15012)]
    pub(crate) ca_port: u16,
    /// Port of the agent's listen.discovery
    #[arg(long, value_name = "PORT", default_value_t = 15010)]
    pub(crate) discovery_port: u16,
    /// Workload label that policies can select
    #[arg(long = "label", value_name = "KEY=VALUE", value_parser = super::kubernetes::parse_pair)]
    pub(crate) labels: Vec<(String, String)>,
    /// Agent data directory; run the command as the directory's owner
    #[arg(long, value_name = "DIR", default_value = "/var/lib/isthmus/agent")]
    pub(crate) data: PathBuf,
}

fn parse_workload(text: &str) -> Result<ServiceName, String> {
    text.parse().map_err(|why| format!("{why}\nhint: use <namespace>/<name>, such as default/web-1"))
}
