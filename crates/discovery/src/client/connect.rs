//! How a client reaches its agent: gRPC over TLS that `identity` verifies.

use std::error::Error as _;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use backoff::Backoff;
use dial::Dialer;
use hyper_util::rt::TokioIo;
use identity::{Credentials, ExpiringStream, PeerError};
use tokio::net::TcpStream;
use tokio::sync::Notify;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::ClientConfig;
use tonic::transport::{Channel, Endpoint, Uri};

use crate::keep_alive::{PING_INTERVAL, PING_TIMEOUT, set_tcp_keep_alive};

/// Bound on TCP connect and, separately, on the TLS handshake.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Delays between attempts to reach an agent.
pub(crate) const BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(5));
/// ALPN of gRPC.
pub(crate) const ALPN: &[&[u8]] = &[b"h2"];

/// Why the agent cannot be reached.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConnectError {
    #[error("invalid agent address {address:?}")]
    Address { address: String, source: tonic::transport::Error },
    #[error("the agent at {address} cannot be reached")]
    Transport { address: String, source: tonic::transport::Error },
    #[error("the agent at {address} was rejected: {why}; hint: check the clocks of this machine and of the agent")]
    Clock { address: String, why: String },
}

impl ConnectError {
    /// An agent renews its certificate long before it expires, so one outside its validity points to a wrong clock.
    fn of_transport(address: String, source: tonic::transport::Error) -> Self {
        let rejection =
            std::iter::successors(source.source(), |&cause| cause.source()).find_map(|cause| cause.downcast_ref());
        match rejection {
            Some(why @ (PeerError::Expired { .. } | PeerError::NotYetValid { .. })) => {
                Self::Clock { address, why: why.to_string() }
            }
            _ => Self::Transport { address, source },
        }
    }
}

/// Connects to `ip:port` and verifies the peer by `config`, which was made of `credentials`. The channel breaks when
/// the agent's certificate expires or is no longer trusted. `other_ca` is notified if that certificate is not from the
/// CA that issues as far as the proxy knows.
pub(crate) async fn connect(
    dialer: Dialer,
    address: &str,
    config: Arc<ClientConfig>,
    credentials: &Credentials,
    other_ca: Option<Arc<Notify>>,
) -> Result<Channel, ConnectError> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"))
        .map_err(|source| ConnectError::Address { address: address.to_owned(), source })?
        .connect_timeout(2 * TIMEOUT)
        .http2_keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(PING_TIMEOUT)
        .keep_alive_while_idle(true);
    let (target, credentials) = (address.to_owned(), credentials.clone());
    let connector = tower::service_fn(move |_: Uri| {
        dial(dialer, target.clone(), Arc::clone(&config), credentials.clone(), other_ca.clone())
    });
    endpoint
        .connect_with_connector(connector)
        .await
        .map_err(|source| ConnectError::of_transport(address.to_owned(), source))
}

async fn dial(
    dialer: Dialer,
    address: String,
    config: Arc<ClientConfig>,
    credentials: Credentials,
    other_ca: Option<Arc<Notify>>,
) -> io::Result<TokioIo<ExpiringStream<TlsStream<TcpStream>>>> {
    let tcp = tokio::time::timeout(TIMEOUT, dialer.connect_to(&address)).await??;
    tcp.set_nodelay(true)?;
    set_tcp_keep_alive(&tcp)?;
    let (tls, peer) = identity::connect_tls(config, tcp, TIMEOUT).await.map_err(io::Error::other)?;
    if let Some(other_ca) = other_ca
        && identity::is_from_other_ca(&peer.id, peer.chain(), &credentials.bundles())
    {
        other_ca.notify_waiters();
    }
    Ok(TokioIo::new(ExpiringStream::while_trusted(tls, credentials, peer)))
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use identity::{ClusterCa, PeerPolicy, TrustBundles};
    use mesh::model::{SpiffeId, TrustDomain};
    use tokio::io::AsyncReadExt;
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn a_connection_ends_with_the_certificate_of_the_agent() {
        let (directory, trust_domain) = (tempfile::tempdir().unwrap(), TrustDomain::new("east.demo").unwrap());
        let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain).unwrap();
        let id = |account: &str| SpiffeId::system(trust_domain.clone(), account).unwrap();
        let (now, bundles) = (SystemTime::now(), TrustBundles::from(ca.bundle(1).unwrap()));
        let agent = ca.issue_with_new_key(&id("agent"), Duration::from_secs(6), now).unwrap();
        let agent = Credentials::fixed(agent, bundles.clone());
        let proxy = ca.issue_with_new_key(&id("gateway"), Duration::from_secs(3600), now).unwrap();
        let proxy = Credentials::fixed(proxy, bundles);

        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let serving = agent.server_config(PeerPolicy::AnyKnown, ALPN).unwrap();
        telemetry::spawn(async move {
            let (tcp, _) = listener.accept().await.unwrap();
            let held = identity::accept_tls(serving, tcp, TIMEOUT).await.unwrap();
            std::future::pending::<()>().await;
            drop(held);
        });
        let config = proxy.client_config(PeerPolicy::AnyKnown, ALPN).unwrap();
        let mut connection = dial(Dialer::unmarked(), address, config, proxy, None).await.unwrap().into_inner();
        let read = tokio::time::timeout(Duration::from_secs(11), connection.read_u8()).await;
        assert_eq!(read.expect("it ends in time").unwrap_err().kind(), io::ErrorKind::ConnectionAborted);
    }

    #[tokio::test]
    async fn a_certificate_from_another_time_points_to_the_clocks() {
        let directory = tempfile::tempdir().unwrap();
        let trust_domain = TrustDomain::new("east.demo").unwrap();
        let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain).unwrap();
        let id = SpiffeId::system(trust_domain, "agent").unwrap();
        let hour = Duration::from_secs(3600);
        let now = SystemTime::now();
        for (from, why) in [(now + hour, "is not valid yet"), (now - 2 * hour, "has expired")] {
            let svid = ca.issue_with_validity(&id, from, from + hour).unwrap();
            let credentials = Credentials::fixed(svid, TrustBundles::from(ca.bundle(1).unwrap()));
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap().to_string();
            let serving = credentials.server_config(PeerPolicy::AnyKnown, ALPN).unwrap();
            telemetry::spawn(async move {
                identity::accept_tls(serving, listener.accept().await.unwrap().0, TIMEOUT).await
            });
            let config = credentials.client_config(PeerPolicy::AnyKnown, ALPN).unwrap();
            let error = connect(Dialer::unmarked(), &address, config, &credentials, None).await.unwrap_err();
            assert!(error.to_string().contains(&format!("{why}; hint: check the clocks")), "{error:?}");
        }
    }
}
