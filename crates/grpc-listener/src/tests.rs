use std::time::SystemTime;

use identity::{ClusterCa, PeerPolicy, TrustBundles};
use mesh::model::{SpiffeId, TrustDomain};
use tempfile::TempDir;
use tokio::io::AsyncReadExt;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::ClientConfig;
use tokio_stream::StreamExt;
use tonic::transport::server::Connected;

use super::*;

const ALPN: &[&[u8]] = &[b"h2"];
const HOUR: Duration = Duration::from_secs(3600);
const HANDSHAKES: HandshakeLimits = HandshakeLimits { cpu_slots: 8, pending: 8, per_source: 8 };

/// A listener that requires client certificates, and credentials that it accepts.
struct World {
    incoming: Incoming,
    address: SocketAddr,
    refused: Counter,
    shutdown: CancellationToken,
    credentials: Credentials,
    _directory: TempDir,
}

impl World {
    async fn new(per_source: usize) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let trust_domain = TrustDomain::new("east.demo").unwrap();
        let ca = ClusterCa::create(directory.path(), &trust_domain).unwrap();
        let id = SpiffeId::system(trust_domain, "agent").unwrap();
        let svid = ca.issue_with_new_key(&id, HOUR, SystemTime::now()).unwrap();
        let credentials = Credentials::fixed(svid, TrustBundles::from(ca.bundle(1).unwrap()));

        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (refused, shutdown) = (Counter::default(), CancellationToken::new());
        let config = ListenerConfig {
            name: "test",
            tls: credentials.server_config(PeerPolicy::AnyKnown, ALPN).unwrap(),
            client_auth: ClientAuth::Certificate {
                credentials: credentials.clone(),
                untrusted_grace_period: Duration::ZERO,
                revocations: None,
            },
            limits: ConnectionLimits { total: 8, per_source, handshakes: HANDSHAKES },
            refused: Some(refused.clone()),
            shutdown: shutdown.clone(),
        };
        Self { incoming: accept(listener, config), address, refused, shutdown, credentials, _directory: directory }
    }

    async fn connect(&self, config: Arc<ClientConfig>) -> Result<TlsStream<TcpStream>, TlsError> {
        let tcp = TcpStream::connect(self.address).await.unwrap();
        identity::connect_tls(config, tcp, HANDSHAKE_TIMEOUT).await.map(|(stream, _)| stream)
    }

    /// A connection with a certificate, as client and server see it.
    async fn accepted(&mut self) -> (TlsStream<TcpStream>, Connection) {
        let config = self.credentials.client_config(PeerPolicy::AnyKnown, ALPN).unwrap();
        let client = self.connect(config).await.unwrap();
        (client, self.incoming.next().await.unwrap().unwrap())
    }

    /// How many connections were rejected, after the last handshake has ended.
    async fn refused(mut self) -> u64 {
        self.shutdown.cancel();
        assert!(self.incoming.next().await.is_none(), "nobody else was accepted");
        self.refused.get()
    }
}

#[tokio::test]
async fn connections_beyond_the_limit_of_their_source_are_closed_until_another_one_ends() {
    let mut world = World::new(1).await;
    let (_client, first) = world.accepted().await;
    let mut second = TcpStream::connect(world.address).await.unwrap();
    assert_eq!(second.read(&mut [0]).await.unwrap(), 0, "it is closed");
    drop(first);
    let _third = world.accepted().await;
    assert_eq!(world.refused().await, 1);
}

#[tokio::test]
async fn only_clients_with_a_certificate_are_accepted_where_one_is_required() {
    let mut world = World::new(8).await;
    let config = world.credentials.client_config_without_client_cert(PeerPolicy::AnyKnown, ALPN).unwrap();
    // In TLS 1.3 the client finishes first: that it is rejected shows only when it reads.
    let mut anonymous = world.connect(config).await.unwrap();
    let error = anonymous.read_u8().await.unwrap_err();
    assert!(error.to_string().contains("CertificateRequired"), "{error}");

    let (_client, accepted) = world.accepted().await;
    let identity = accepted.connect_info().0.map(|peer| peer.id.clone());
    assert_eq!(identity.as_ref(), world.credentials.svid().as_ref().map(|svid| svid.id()));
    assert_eq!(world.refused().await, 1);
}
