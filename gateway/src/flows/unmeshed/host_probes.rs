//! Whether this gateway reaches the exported hosts, for `hubctl check`.
//!
//! A NetworkPolicy or a firewall often blocks this hop, and the other cluster may have no sidecar that could probe it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use admin_api::gateway::HostRow;
use dial::Dialer;
use futures_util::future::join_all;
use mesh::model::{Service, View, may_dial_as_pod};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of probe connections for one service, so that a service with many ports cannot crowd out the others.
const PROBES_PER_SERVICE: usize = 16;
/// Maximum number of probe connections for all services together.
const PROBES_MAX: usize = 512;

/// Opens a connection to each address and port of the exported hosts, and closes it without sending anything.
pub(crate) async fn probe(view: Arc<View>) -> Vec<HostRow> {
    let services = view.services.values().filter(|service| service.is_exported_host());
    let mut probes = Vec::new();
    for service in services {
        probes.extend(addresses(&view, service).into_iter().map(|address| connect(service.name.to_string(), address)));
    }

    probes.truncate(PROBES_MAX);
    join_all(probes).await
}

/// The addresses that flows to a service's host are sent to.
fn addresses(view: &View, service: &Service) -> Vec<SocketAddr> {
    let endpoints = service.endpoints.iter().filter(|endpoint| endpoint.ready);
    let all = endpoints.flat_map(|endpoint| {
        endpoint.ports.values().flat_map(|port| endpoint.addresses().map(|address| SocketAddr::new(address, *port)))
    });
    all.filter(|address| may_dial_as_pod(view, address.ip())).take(PROBES_PER_SERVICE).collect()
}

async fn connect(service: String, address: SocketAddr) -> HostRow {
    let error = match tokio::time::timeout(CONNECT_TIMEOUT, Dialer::unmarked().connect(address)).await {
        Ok(connected) => connected.err().map(|error| error.to_string()),
        Err(_) => Some(format!("no answer within {} s", CONNECT_TIMEOUT.as_secs())),
    };
    HostRow { service, address: address.to_string(), error }
}
