//! Credentials of proxies outside Kubernetes.

use std::path::PathBuf;

use clap::Args;
use mesh::model::ServiceName;

#[derive(Debug, Args)]
pub(crate) struct Register {
    /// The proxy; east-west gateways and DNS shims are in isthmus-system
    #[arg(value_name = "NAMESPACE/NAME", value_parser = parse_workload)]
    pub(crate) workload: ServiceName,
    /// Of its identity: gateway for an east-west gateway, dns for a DNS shim
    #[arg(long, value_name = "NAME")]
    pub(crate) service_account: String,
    /// Where the proxy reaches the agent
    #[arg(long, value_name = "HOST")]
    pub(crate) agent: String,
    /// Of the agent's listen.ca
    #[arg(long, value_name = "PORT", default_value_t = 15012)]
    pub(crate) ca_port: u16,
    /// Of the agent's listen.discovery
    #[arg(long, value_name = "PORT", default_value_t = 15010)]
    pub(crate) discovery_port: u16,
    /// A label of the workload, by which policies select it
    #[arg(long = "label", value_name = "KEY=VALUE", value_parser = super::kubernetes::parse_pair)]
    pub(crate) labels: Vec<(String, String)>,
    /// The agent's data directory; run this as its owner
    #[arg(long, value_name = "DIR", default_value = "/var/lib/isthmus/agent")]
    pub(crate) data: PathBuf,
}

fn parse_workload(text: &str) -> Result<ServiceName, String> {
    text.parse().map_err(|why| format!("{why}\nhint: write it as default/web-1"))
}
