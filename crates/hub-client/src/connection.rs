//! One node's channel: lazy, kept alive, verified, and closed when the credentials of either side expire.

use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use http_proxy::ProxyRoute;
use hyper_util::rt::TokioIo;
use identity::{Credentials, ExpiringStream, PeerPolicy, TlsError};
use mesh::model::TrustDomain;
use parking_lot::{Mutex, MutexGuard};
use tokio::io::AsyncBufReadExt as _;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tonic::transport::{Channel, Endpoint, Uri};

use crate::HUB_ACCOUNT;
use crate::error::{HubError, Intercepted};

/// The timeout of the TCP handshake: three of the longest supported round trips.
const TCP_TIMEOUT: Duration = Duration::from_secs(6);
/// Another attempt is started next to one that is unanswered for so long: the kernel retransmits after 1, 2, 4 s, so
/// that a node that is back would be found after as long again as it was away.
const TCP_RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// The timeout of the TLS handshake: two of these round trips.
pub(crate) const TLS_TIMEOUT: Duration = Duration::from_secs(5);
/// h2 pings while idle: a node that vanished is noticed within twice this time even by an idle watch.
const KEEP_ALIVE: Duration = Duration::from_secs(5);
pub(crate) const ALPN_H2: &[&[u8]] = &[b"h2"];

/// Since when a channel has its current connection; `None` while it connects.
#[derive(Clone, Default)]
pub(crate) struct ConnectedSince(Arc<Mutex<Option<Instant>>>);

impl ConnectedSince {
    /// Whether it had a connection at that time, and has the same now.
    pub(crate) fn connected_before(&self, time: Instant) -> bool {
        self.lock().is_some_and(|since| since <= time)
    }

    fn set(&self, since: Option<Instant>) {
        *self.lock() = since;
    }

    fn lock(&self) -> MutexGuard<'_, Option<Instant>> {
        self.0.lock()
    }
}

/// A channel to the API of one node. It connects on the first call, and again after every loss. Connecting continues
/// when the call that started it has timed out: a high-latency node takes more than one attempt.
pub(crate) fn channel(
    address: &str,
    credentials: &Credentials,
    hub_trust_domain: &TrustDomain,
) -> Result<(Channel, ConnectedSince), HubError> {
    let peers = PeerPolicy::System { account: HUB_ACCOUNT, trust_domain: Some(hub_trust_domain.clone()) };
    let config = credentials.client_config(peers, ALPN_H2).map_err(HubError::Tls)?;
    let (target, credentials, since) = (address.to_owned(), credentials.clone(), ConnectedSince::default());
    let connected = since.clone();
    let mut has_dialled = false;
    let connector = tower::service_fn(move |_: Uri| {
        let (config, target, credentials) = (config.clone(), target.clone(), credentials.clone());
        let since = connected.clone();
        since.set(None);
        let is_repeated = std::mem::replace(&mut has_dialled, true);
        let dialling = tokio::spawn(async move {
            let tcp = dial(&target).await?;
            let connected = identity::connect_tls_at(Some(&target), config, tcp, TLS_TIMEOUT).await;
            let (mut tls, peer) = connected.map_err(|error| match describe_interception(&target, &error) {
                Some(description) => io::Error::other(Intercepted { description, error }),
                None => io::Error::other(error),
            })?;
            // In TLS 1.3, a rejection of the client arrives after the handshake, and HTTP/2 reports it as any broken
            // connection. Waiting for the hub's first bytes costs a round trip, so the first attempt does not.
            if is_repeated {
                tokio::time::timeout(TLS_TIMEOUT, tls.fill_buf()).await??;
            }
            since.set(Some(Instant::now()));
            Ok::<_, io::Error>(TokioIo::new(ExpiringStream::while_trusted(tls, credentials, peer)))
        });
        async move { dialling.await.map_err(io::Error::other)? }
    });
    Ok((endpoint(address)?.connect_with_connector_lazy(connector), since))
}

/// The h2 settings of every channel to the hub.
pub(crate) fn endpoint(address: &str) -> Result<Endpoint, HubError> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"))
        .map_err(|_| HubError::Address { address: address.to_owned() })?;
    Ok(endpoint
        .http2_keep_alive_interval(KEEP_ALIVE)
        .keep_alive_timeout(KEEP_ALIVE)
        .keep_alive_while_idle(true)
        .tcp_nodelay(true))
}

/// Describes a failed handshake that the proxy for `address` may have caused.
pub(crate) fn describe_interception(address: &str, error: &TlsError) -> Option<String> {
    let route = ProxyRoute::to(address).filter(|_| error.suggests_interception())?;
    let cause = std::error::Error::source(error).unwrap_or(error);
    Some(format!("{cause}; {}", route.interception_hint()))
}

/// Connects to `host:port`, through the proxy that the environment names for it.
pub(crate) async fn dial(address: &str) -> io::Result<TcpStream> {
    dial_through(address, ProxyRoute::to(address)).await
}

/// If the proxy fails or is slow, the hub is dialled directly too. Many machines have a proxy for the internet that does
/// not lead to a hub in their own network.
async fn dial_through(address: &str, proxy: Option<ProxyRoute>) -> io::Result<TcpStream> {
    let Some(proxy) = proxy else { return dial_directly(address).await };
    let timed_out = |_| io::Error::other("the proxy did not connect in time");
    let mut proxied = pin!(async { tokio::time::timeout(TCP_TIMEOUT, proxy.connect()).await.map_err(timed_out)? });
    let mut direct = pin!(dial_directly(address));
    let both = |direct: io::Error, proxied: io::Error| {
        io::Error::new(direct.kind(), format!("a direct connection failed ({direct}), and {proxied}"))
    };
    let outcome = match tokio::time::timeout(TCP_RETRY_INTERVAL, &mut proxied).await {
        Ok(outcome) => outcome,
        Err(_) => tokio::select! {
            outcome = &mut proxied => outcome,
            outcome = &mut direct => return match outcome {
                Ok(tcp) => Ok(tcp),
                Err(direct) => proxied.await.map_err(|proxied| both(direct, proxied)),
            },
        },
    };
    match outcome {
        Ok(tcp) => Ok(tcp),
        Err(proxied) => {
            // The caller may give up before the direct attempt does.
            tracing::warn!(address, error = %proxied, "cannot reach the hub through the proxy; trying directly");
            direct.await.map_err(|direct| both(direct, proxied))
        }
    }
}

/// Every attempt resolves the name again, and begins with another of its addresses: one that
/// swallows packets would otherwise hide those after it.
async fn dial_directly(address: &str) -> io::Result<TcpStream> {
    let mut attempts = JoinSet::new();
    let first = async {
        loop {
            attempts.spawn(attempt(address.to_owned(), attempts.len()));
            if let Ok(Some(attempt)) = tokio::time::timeout(TCP_RETRY_INTERVAL, attempts.join_next()).await {
                return attempt.map_err(io::Error::other)?;
            }
        }
    };
    let tcp = tokio::time::timeout(TCP_TIMEOUT, first)
        .await
        .map_err(|_| io::Error::new(io::ErrorKind::TimedOut, format!("{address} is not responding")))??;
    tcp.set_nodelay(true)?;
    Ok(tcp)
}

/// Tries all addresses of the name in turn, from the `skipped`-th.
async fn attempt(address: String, skipped: usize) -> io::Result<TcpStream> {
    let mut resolved: Vec<SocketAddr> = tokio::net::lookup_host(&address).await?.collect();
    if !resolved.is_empty() {
        let first = skipped % resolved.len();
        resolved.rotate_left(first);
    }
    TcpStream::connect(resolved.as_slice()).await
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt as _;
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn the_proxy_comes_first_and_a_direct_connection_second() {
        let hub = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let [of_hub, of_proxy] = [&hub, &proxy].map(|it| it.local_addr().unwrap().to_string());
        for (response, expected) in
            [("HTTP/1.1 200 OK\r\n\r\n", &of_proxy), ("HTTP/1.1 403 No\r\n\r\n", &of_hub), ("", &of_hub)]
        {
            let answer = async {
                let (mut stream, _) = proxy.accept().await.unwrap();
                stream.write_all(response.as_bytes()).await.unwrap();
                stream
            };
            let route = ProxyRoute::new(&of_proxy, "", "hub.example:7443");
            let (tcp, _open) = tokio::join!(dial_through(&of_hub, route), answer);
            assert_eq!(tcp.unwrap().peer_addr().unwrap().to_string(), *expected);
        }
    }
}
