//! The process: credentials, discovery, listeners, admin.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use admin_api::dns::GetPodResolver;
use discovery::{Client, ClientConfig, Role};
use identity::bootstrap::Credential;
use mesh::request::Zones;
use telemetry::{Admin, Control, Readiness, Registry, Shutdown};
use tokio::net::UdpSocket;

use crate::admin;
use crate::config::{Config, Upstream};
use crate::forward::Forwarder;
use crate::metrics::Metrics;
use crate::pod_resolver;
use crate::serve::serve;
use crate::shim::Shim;

/// How long shutdown waits for the listeners to drain.
const DRAIN: Duration = Duration::from_secs(5);
const RESOLV_CONF: &str = "/etc/resolv.conf";

/// Why the shim does not run.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The credential cannot be used.
    #[error("cannot load the credential")]
    Credential(#[source] identity::bootstrap::BootstrapError),
    /// Discovery cannot start.
    #[error("discovery cannot start")]
    Discovery(#[source] discovery::StartError),
    /// A listener cannot be bound.
    #[error(
        "{what} cannot listen on {address}\nhint: check that the address is local and that no other process uses it"
    )]
    Bind {
        /// `DNS` or `admin`.
        what: &'static str,
        /// The address that could not be bound.
        address: SocketAddr,
        /// The system's error.
        source: io::Error,
    },
}

/// Runs the shim until it is shut down. It starts even if its agent and its upstreams are unreachable.
pub async fn run(config: Config, shutdown: Shutdown) -> Result<(), RunError> {
    let registry = Registry::new("dns");
    let readiness = Readiness::new();
    let waiting = readiness.block("waiting for configuration from the agent");
    let bind = |what, address| move |source| RunError::Bind { what, address, source };
    let address = telemetry::bind_address(config.listen_dns);
    let udp = telemetry::bind_with_retry(address, || UdpSocket::bind(address)).await;
    let udp = udp.map_err(bind("DNS", config.listen_dns))?;
    let tcp = telemetry::listen(config.listen_dns).await.map_err(bind("DNS", config.listen_dns))?;
    let admin = telemetry::listen(config.listen_admin).await.map_err(bind("admin", config.listen_admin))?;

    let credential = Credential::load(&config.credential).map_err(RunError::Credential)?;
    let client_config = ClientConfig {
        role: Role::Dns,
        credential,
        cache_dir: config.cache_dir.clone(),
        dialer: dial::Dialer::unmarked(),
    };
    let client = Client::start(client_config, shutdown.ended(), &registry).map_err(RunError::Discovery)?;
    let upstreams = upstreams(&config);
    tracing::info!(listen = %config.listen_dns, ?upstreams, "answering");
    let metrics = Metrics::register(&registry);
    let forwarder = Forwarder::new(upstreams, config.cache, metrics.clone());
    let kept = forwarder.clone();
    let zones = Zones { cluster: config.serve_cluster_domain };
    let shim = Shim::new(client.view(), zones, forwarder, metrics);

    let answered = Arc::clone(&shim.view);
    let credentials = client.credentials();
    let ended = shutdown.ended();
    telemetry::spawn(async move { ended.run_until_cancelled(answered.follow_gateways(credentials)).await });

    let watched = client.clone();
    telemetry::spawn(async move {
        watched.ready().await;
        drop(waiting);
    });
    let admin_api = admin::routes(Admin::new(registry, readiness), &client, Arc::clone(&shim.view), zones, kept);
    let admin_api = admin_api.document(|GetPodResolver| pod_resolver::check(system_name_servers()));
    let admin_api = Control::start(config.listen_admin, None, &shutdown).announce_on(admin_api);
    let admin_api = admin_api.with_debug_clients(telemetry::DebugClients::own_namespace_and(&config.debug_from));
    let admin_shutdown = shutdown.clone();
    telemetry::spawn(async move {
        if let Err(error) = admin_api.serve(admin, admin_shutdown).await {
            tracing::error!(%error, "the admin listener failed");
        }
    });
    shutdown.spawn(serve(Arc::new(shim), udp, tcp, config.tcp, shutdown.draining()));
    shutdown.finish(DRAIN).await;
    Ok(())
}

/// The servers to forward to, without the shim itself: where the shim is the system's resolver, `resolv.conf` names it.
fn upstreams(config: &Config) -> Vec<SocketAddr> {
    let mut found = Vec::new();
    for upstream in &config.forward {
        match upstream {
            Upstream::Server(address) => found.push(*address),
            Upstream::ResolvConf => found.extend(system_name_servers()),
        }
    }
    found.retain(|address| *address != config.listen_dns);
    found
}

fn system_name_servers() -> Vec<SocketAddr> {
    let text = std::fs::read_to_string(RESOLV_CONF);
    text.inspect_err(|error| tracing::warn!(%error, "{RESOLV_CONF} cannot be read"))
        .map_or(Vec::new(), |text| name_servers(&text))
}

fn name_servers(text: &str) -> Vec<SocketAddr> {
    let servers = text.lines().filter_map(|line| {
        let mut words = line.split_whitespace();
        (words.next() == Some("nameserver")).then(|| words.next())?
    });
    // A zone after '%' belongs to link-local addresses, which need an interface: not supported.
    servers.filter_map(|server| server.parse::<IpAddr>().ok()).map(|ip| SocketAddr::new(ip, 53)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_servers_are_found_in_resolv_conf() {
        let text =
            "# x\nsearch a.b\nnameserver 10.0.0.2\n nameserver\t::1 \nnameserver fe80::1%eth0\noptions ndots:5\n";
        let expected: Vec<SocketAddr> = vec!["10.0.0.2:53".parse().unwrap(), "[::1]:53".parse().unwrap()];
        assert_eq!(name_servers(text), expected);
    }
}
