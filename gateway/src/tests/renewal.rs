//! Connections that outlive the certificates of their handshake.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use identity::{ClusterCa, Credentials, Svid};
use mesh::model::SpiffeId;
use proxy::hbone::{H2Client, H2Io, Settings};
use proxy::transport::pool::local::{self, LocalKey};
use tokio::io::AsyncReadExt;
use tokio::sync::watch;

use super::middlebox::Middlebox;
use super::transports::{assert_echoes, flow};
use super::world::*;

pub(super) const EAST_GATEWAY: &str = "spiffe://east.demo/ns/isthmus-system/sa/gateway";
pub(super) const WEST_GATEWAY: &str = "spiffe://west.demo/ns/isthmus-system/sa/gateway";
pub(crate) const WEB: &str = "spiffe://east.demo/ns/default/sa/web";

/// Credentials that a test renews.
pub(crate) struct Renewable<'a> {
    ca: &'a ClusterCa,
    id: SpiffeId,
    svid: watch::Sender<Option<Arc<Svid>>>,
    pub(super) credentials: Credentials,
}

impl<'a> Renewable<'a> {
    pub(crate) fn new(trust: &Trust, ca: &'a ClusterCa, name: &str, expiry: SystemTime) -> Self {
        let svid = watch::Sender::new(None);
        let credentials = Credentials::new(svid.subscribe(), watch::channel(Arc::new(trust.bundles())).1);
        let renewable = Self { ca, id: id(name), svid, credentials };
        renewable.renew_until(expiry);
        renewable
    }

    pub(crate) fn renew_until(&self, expiry: SystemTime) {
        let svid = self.ca.issue_with_validity(&self.id, SystemTime::now() - HOUR, expiry).unwrap();
        self.svid.send_replace(Some(Arc::new(svid)));
    }

    /// Connects as a sidecar does.
    pub(crate) async fn connect(&self, address: SocketAddr, server: &str) -> H2Client {
        let key = LocalKey { address, expected: id(server) };
        let dialer = dial::Dialer::unmarked();
        local::connect(dialer, &self.credentials, (&key, server), HOUR, None, Settings::default()).await.unwrap().client
    }
}

/// Waits for the end of a flow, and returns how long after `expiry` that was.
async fn end_after(io: &mut H2Io, expiry: SystemTime) -> Duration {
    assert!(tokio::time::timeout(Duration::from_secs(60), io.read_u8()).await.expect("it is still open").is_err());
    SystemTime::now().duration_since(expiry).expect("it ended too early")
}

/// Everybody renews once. Then everybody but the gateway `lapsing` renews again.
async fn check(transport: &str, lapsing: &str) {
    let (backend, trust) = (echo().await, Trust::new());
    let first = SystemTime::now() + Duration::from_secs(8);
    let second = first + Duration::from_secs(12);
    let identities = [(&trust.east, WEB), (&trust.east, EAST_GATEWAY), (&trust.west, WEST_GATEWAY)]
        .map(|(ca, name)| Renewable::new(&trust, ca, name, first));
    let [web, east, west] = &identities;
    let west = gateway("west.demo", west.credentials.clone(), west_view(), backend).await;
    let middlebox = Middlebox::new(west.quic()).await;
    middlebox.block_udp(transport == "tcp");
    let only_quic = |parts: &mut crate::GatewayComponents, _: &mut _| parts.tunnel.fallback = transport == "tcp";
    let east =
        gateway_with("east.demo", east.credentials.clone(), east_view(&[middlebox.address]), backend, only_quic).await;
    let (mut io, path) = flow(&web.connect(east.hbone(), EAST_GATEWAY).await).await;
    assert!(path.contains(transport), "{path}");
    identities.iter().for_each(|identity| identity.renew_until(second));

    let not_renewed = Renewable::new(&trust, &trust.east, WEB, first + Duration::from_secs(1));
    let (mut control, _) = flow(&not_renewed.connect(east.hbone(), EAST_GATEWAY).await).await;
    end_after(&mut control, first).await;
    assert_echoes(&mut io, b"renewed").await;
    let connections = east.running.context.paths.rows().remove(0).connections;
    let current = connections.iter().find(|connection| connection.id == path).unwrap();
    assert!(current.streams > 0, "a renewed connection was replaced, so old ones would pile up");

    let renewing = identities.iter().filter(|identity| identity.id != id(lapsing));
    renewing.for_each(|identity| identity.renew_until(second + HOUR));
    let late = end_after(&mut io, second - Duration::from_secs(1)).await;
    assert!(late <= Duration::from_secs(6), "{late:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_over_quic_lasts_as_long_as_both_gateways_renew() {
    tokio::join!(Box::pin(check("quic", EAST_GATEWAY)), Box::pin(check("quic", WEST_GATEWAY)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_over_tcp_lasts_as_long_as_both_gateways_renew() {
    tokio::join!(Box::pin(check("tcp", EAST_GATEWAY)), Box::pin(check("tcp", WEST_GATEWAY)));
}
