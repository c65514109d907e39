//! Connects the lane of a busy flow to the gateway that offered it.

use std::sync::Arc;
use std::time::Instant;

use identity::PeerPolicy;
use mesh::transport::{Grade, TunnelRequest};
use proxy::overload::{Cost, Source};
use proxy::transport::lane::{self, DialLane, LaneToken};

use crate::flows::context::Context;
use crate::paths::Connection;

/// Connects only while the path is near: QUIC does better with loss and with long round trips.
pub(super) fn dial_lane(
    context: &Context,
    connection: &Arc<Connection>,
    request: &TunnelRequest,
    token: LaneToken,
) -> DialLane {
    let connection = Arc::clone(connection);
    let cluster = request.cluster.clone();
    let client = request.source.clone();
    let view = context.view.clone();
    let credentials = context.credentials.clone();
    let shares = context.shares.clone();
    Box::new(move || {
        if connection.grade(Instant::now()) != Grade::Near {
            return None;
        }
        let remote = Arc::clone(view.borrow().clusters.get(&cluster)?);
        let gateway = remote.gateways.iter().find(|gateway| gateway.name == connection.labels().remote_gateway)?;
        // Some load balancers need a separate address for TCP.
        let name = gateway.tcp_address.clone().unwrap_or_else(|| connection.wire.remote_address().to_string());
        let peers = PeerPolicy::System { account: "gateway", trust_domain: Some(remote.trust_domain.clone()) };
        let share = shares.open(Source::Workload(client.clone(), None), Cost::LANE).ok()?;
        let credentials = credentials.clone();
        Some(Box::pin(async move {
            let address = tokio::net::lookup_host(name).await?.next().ok_or(std::io::ErrorKind::NotFound)?;
            // A socket for both IP families reports an IPv4 peer as a mapped address.
            let address = (address.ip().to_canonical(), address.port()).into();
            lane::connect(dial::Dialer::unmarked(), address, credentials, peers, token, share).await
        }))
    })
}
