use std::net::{Ipv4Addr, SocketAddr};
use std::time::SystemTime;

use mesh::model::SpiffeId;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::sync::watch;

use super::*;
use crate::testing::{HOUR, TestCa, bundles, domain, id};
use crate::{Credentials, EndReason, PeerPolicy, TrustBundles, pinned_client_config, root_hash};

const LIMIT: Duration = Duration::from_secs(20);
const ALPN: &[&[u8]] = &[b"test/1"];
const WEB: &str = "spiffe://east.demo/ns/default/sa/web";
const API: &str = "spiffe://west.demo/ns/default/sa/api";

type HandshakeResult<S> = Result<(S, PeerIdentity), TlsError>;

/// The results of a handshake on both sides.
async fn handshake(
    server: Arc<ServerConfig>,
    client: Arc<ClientConfig>,
) -> (HandshakeResult<server::TlsStream<DuplexStream>>, HandshakeResult<client::TlsStream<DuplexStream>>) {
    let (server_io, client_io) = tokio::io::duplex(64 * 1024);
    tokio::join!(accept_tls(server, server_io, LIMIT), connect_tls(client, client_io, LIMIT))
}

/// A handshake of `client` with `server`, both accepting any known peer: the identity that each one saw.
async fn handshake_between(
    server: &Credentials,
    client: &Credentials,
) -> (Result<SpiffeId, TlsError>, Result<SpiffeId, TlsError>) {
    let any = PeerPolicy::AnyKnown;
    let server = server.server_config(any.clone(), ALPN).unwrap();
    let client = client.client_config(any, ALPN).unwrap();
    let (server, client) = handshake(server, client).await;
    (server.map(|(_, peer)| peer.id), client.map(|(_, peer)| peer.id))
}

struct TwoClusters {
    east: TestCa,
    west: TestCa,
    known: TrustBundles,
}

impl TwoClusters {
    fn new() -> Self {
        let (east, west) = (TestCa::new("east.demo"), TestCa::new("west.demo"));
        let known = bundles([&east, &west]);
        Self { east, west, known }
    }

    fn web(&self) -> Credentials {
        self.east.credentials(WEB, &self.known)
    }

    fn api(&self) -> Credentials {
        self.west.credentials(API, &self.known)
    }
}

#[tokio::test]
async fn both_sides_learn_the_identity_of_their_peer() {
    let world = TwoClusters::new();
    let server = world.api().server_config(PeerPolicy::trust_domain(domain("east.demo")), ALPN).unwrap();
    let client = world.web().client_config(PeerPolicy::only(id(API)), ALPN).unwrap();
    let (server, client) = handshake(server, client).await;
    let ((mut server, web), (mut client, api)) = (server.unwrap(), client.unwrap());
    assert_eq!((web.id, api.id), (id(WEB), id(API)));
    assert_eq!(client.get_ref().1.alpn_protocol(), Some(ALPN[0]));
    client.write_all(b"hello").await.unwrap();
    let mut text = [0; 5];
    server.read_exact(&mut text).await.unwrap();
    assert_eq!(&text, b"hello");
}

#[tokio::test]
async fn a_client_without_a_certificate_is_refused() {
    let world = TwoClusters::new();
    let nobody = Credentials::anonymous(world.known.clone());
    let (server, _) = handshake_between(&world.api(), &nobody).await;
    assert!(matches!(server, Err(TlsError::Peer(PeerError::NoCertificate))), "{server:?}");
}

#[tokio::test]
async fn a_server_without_a_certificate_yet_fails_the_handshake_cleanly() {
    let world = TwoClusters::new();
    let (server, client) = handshake_between(&Credentials::anonymous(world.known.clone()), &world.web()).await;
    assert!(matches!(server, Err(TlsError::Handshake(_))), "{server:?}");
    assert!(matches!(client, Err(TlsError::Refused(_))), "{client:?}");
}

#[tokio::test]
async fn peers_that_fail_verification_are_refused_and_notified() {
    let world = TwoClusters::new();
    let now = SystemTime::now();
    let past = now - 3 * HOUR;
    let ca = &world.east.ca;
    let wrong_root = TestCa::new("east.demo").svid(WEB);
    let foreign = ca.issue_with_validity(&id(API), past, now + HOUR).unwrap();
    let expired = ca.issue_with_validity(&id(WEB), past, now - HOUR).unwrap();
    let early = ca.issue_with_validity(&id(WEB), now + HOUR, now + 2 * HOUR).unwrap();
    let unknown = TestCa::new("north.demo").svid("spiffe://north.demo/ns/default/sa/web");
    for (svid, why) in [
        (wrong_root, PeerError::UnknownIssuer { id: id(WEB) }),
        (foreign, PeerError::UnknownIssuer { id: id(API) }),
        (expired, PeerError::Expired { id: id(WEB) }),
        (early, PeerError::NotYetValid { id: id(WEB) }),
        (unknown, PeerError::UnknownTrustDomain { id: id("spiffe://north.demo/ns/default/sa/web") }),
    ] {
        let client = Credentials::fixed(svid.clone(), world.known.clone());
        let (refused, _) = handshake_between(&world.api(), &client).await;
        assert!(matches!(&refused, Err(TlsError::Peer(error)) if *error == why), "{refused:?} instead of {why:?}");

        // The same as a server: the client rejects it, and the server is notified.
        let (notified, refused) = handshake_between(&client, &world.api()).await;
        assert!(matches!(&refused, Err(TlsError::Peer(error)) if *error == why), "{refused:?} instead of {why:?}");
        assert!(matches!(notified, Err(TlsError::Refused(_))), "{notified:?}");
    }
}

#[tokio::test]
async fn an_authenticated_peer_that_is_not_expected_is_refused() {
    let world = TwoClusters::new();
    let gateway = PeerPolicy::System { account: "gateway", trust_domain: Some(domain("east.demo")) };
    let server = world.api().server_config(gateway.clone(), ALPN).unwrap();
    let client = world.web().client_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    let (refused, _) = handshake(server.clone(), client).await;
    let refused = refused.map(|_| ());
    assert!(matches!(refused, Err(TlsError::Peer(PeerError::NotExpected { .. }))), "{refused:?}");

    let system = world.east.credentials("spiffe://east.demo/ns/isthmus-system/sa/gateway", &world.known);
    let client = system.client_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    assert!(handshake(server.clone(), client).await.0.is_ok());
    let other = world.west.credentials("spiffe://west.demo/ns/isthmus-system/sa/gateway", &world.known);
    let client = other.client_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    assert!(handshake(server, client).await.0.is_err());
}

#[tokio::test]
async fn the_next_handshake_sees_a_new_bundle_and_a_new_certificate() {
    let world = TwoClusters::new();
    let (publish_svid, svid) = watch::channel(None);
    let (publish, trusted) = watch::channel(Arc::new(bundles([&world.west])));
    let live = Credentials::new(svid, trusted);
    let server = live.server_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    let web = world.web();
    let client = || web.client_config(PeerPolicy::AnyKnown, ALPN).unwrap();

    assert!(handshake(server.clone(), client()).await.0.is_err(), "there is no certificate yet");
    publish_svid.send_replace(Some(Arc::new(world.west.svid(API))));
    live.ready().await;
    assert!(handshake(server.clone(), client()).await.0.is_err(), "east is not known yet");
    publish.send_replace(Arc::new(world.known.clone()));
    let (accepted, connected) = handshake(server.clone(), client()).await;
    assert_eq!(accepted.unwrap().1.id, id(WEB));
    let first = connected.unwrap().1;

    publish_svid.send_replace(Some(Arc::new(world.west.svid(API))));
    let second = handshake(server.clone(), client()).await.1.unwrap().1;
    assert_ne!(first.fingerprint, second.fingerprint);
    publish.send_replace(Arc::new(bundles([&world.west])));
    assert!(handshake(server, client()).await.0.is_err(), "east was withdrawn");
}

#[tokio::test]
async fn nothing_is_resumed_and_no_name_is_sent() {
    let world = TwoClusters::new();
    let server = world.api().server_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    let client = world.web().client_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    for _ in 0..2 {
        let (accepted, connected) = handshake(server.clone(), client.clone()).await;
        let ((mut accepted, _), (mut connected, _)) = (accepted.unwrap(), connected.unwrap());
        // A ticket would arrive with the first bytes.
        accepted.write_all(b"x").await.unwrap();
        connected.read_exact(&mut [0; 1]).await.unwrap();
        let (session, client_session) = (accepted.get_ref().1, connected.get_ref().1);
        assert_eq!(session.server_name(), None);
        assert_eq!(session.protocol_version(), Some(rustls::ProtocolVersion::TLSv1_3));
        assert_eq!(client_session.tls13_tickets_received(), 0);
        for kind in [session.handshake_kind(), client_session.handshake_kind()] {
            assert_eq!(kind, Some(rustls::HandshakeKind::Full));
        }
    }
    assert_eq!(server.max_early_data_size, 0);
    assert!(!client.enable_early_data);
}

#[tokio::test]
async fn a_client_that_names_no_protocol_is_refused() {
    let world = TwoClusters::new();
    let server = world.api().server_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    let client = world.web().client_config(PeerPolicy::AnyKnown, &[]).unwrap();
    let (refused, _) = handshake(server, client).await;
    assert!(matches!(refused.map(|_| ()), Err(TlsError::NoProtocol)));
}

#[tokio::test(start_paused = true)]
async fn an_unresponsive_peer_times_out() {
    let world = TwoClusters::new();
    let server = world.api().server_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    let (local, _remote) = tokio::io::duplex(1024);
    let ended = accept_tls(server, local, Duration::from_secs(5)).await.map(|_| ());
    assert!(matches!(ended, Err(TlsError::Timeout(_))), "{ended:?}");
}

#[tokio::test]
async fn a_root_known_by_its_hash_validates_its_own_server_only() {
    let hub = TestCa::new("hub.demo");
    let name = "spiffe://hub.demo/ns/isthmus-system/sa/hub";
    let server = hub.credentials(name, &bundles([&hub])).server_config_without_client_cert(ALPN).unwrap();
    let policy = PeerPolicy::System { account: "hub", trust_domain: Some(domain("hub.demo")) };
    let connect = async |hash: &str, server: Arc<ServerConfig>| {
        let client = pinned_client_config(hash, policy.clone(), ALPN).unwrap();
        let (server_io, client_io) = tokio::io::duplex(64 * 1024);
        tokio::join!(accept_tls_without_client_cert(server, server_io, LIMIT), connect_tls(client, client_io, LIMIT))
            .1
            .map(|(_, peer)| peer)
    };
    let hash = root_hash(hub.ca.root_der());
    let peer = connect(&hash, server.clone()).await.unwrap();
    assert_eq!(peer.id, id(name));
    assert!(peer.chain().iter().any(|der| root_hash(der) == hash), "the root was not sent");

    let other = TestCa::new("hub.demo");
    assert!(connect(&root_hash(other.ca.root_der()), server).await.is_err());
    // The right root in the chain does not help a certificate of another.
    let known = TrustBundles::from(hub.bundle());
    let forged = Credentials::fixed(other.svid(name), known).server_config_without_client_cert(ALPN).unwrap();
    assert!(connect(&hash, forged).await.is_err());
}

#[tokio::test]
async fn a_connection_must_end_when_the_bundle_validates_its_peer_no_longer() {
    let world = TwoClusters::new();
    let (publish, trusted) = watch::channel(Arc::new(world.known.clone()));
    let live = Credentials::new(watch::channel(None).1, trusted);
    let peer = peer_identity(world.east.svid(WEB).chain()).unwrap();
    let waiting = tokio::spawn(async move { live.wait_for_expiry(&peer).await });
    // A bundle that still holds the root changes nothing for the peer.
    let mut more = world.known.clone();
    more.insert(TestCa::new("north.demo").bundle());
    publish.send_replace(Arc::new(more));
    tokio::task::yield_now().await;
    assert!(!waiting.is_finished());
    publish.send_replace(Arc::new(bundles([&world.west])));
    let reason = tokio::time::timeout(LIMIT, waiting).await.unwrap().unwrap();
    assert_eq!(reason, EndReason::NotTrusted(PeerError::UnknownTrustDomain { id: id(WEB) }));
}

#[tokio::test]
async fn a_connection_must_end_when_its_peers_certificate_expires() {
    let world = TwoClusters::new();
    let now = SystemTime::now();
    let svid = world.east.ca.issue_with_validity(&id(WEB), now - HOUR, now + Duration::from_secs(2)).unwrap();
    let peer = peer_identity(svid.chain()).unwrap();
    let reason = tokio::time::timeout(LIMIT, world.api().wait_for_expiry(&peer)).await.unwrap();
    assert_eq!(reason, EndReason::CertificateExpired);
    let late = SystemTime::now().duration_since(peer.not_after).unwrap();
    assert!(late < Duration::from_secs(4), "{late:?} late");
}

/// A QUIC handshake over loopback: the result on each side.
async fn quic_handshake_between(
    server: &Credentials,
    client: &Credentials,
) -> (Result<SpiffeId, quinn::ConnectionError>, Result<SpiffeId, quinn::ConnectionError>) {
    let here = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    let config = server.quic_server_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    let accepting = quinn::Endpoint::server(quinn::ServerConfig::with_crypto(config), here).unwrap();
    let dialling = quinn::Endpoint::client(here).unwrap();
    let config = client.quic_client_config(PeerPolicy::AnyKnown, ALPN).unwrap();
    let config = quinn::ClientConfig::new(config);
    let connecting = dialling.connect_with(config, accepting.local_addr().unwrap(), DUMMY_SERVER_NAME).unwrap();
    let accept = async {
        let connection = accepting.accept().await.unwrap().await?;
        let id = quic_peer(&connection).unwrap().id;
        let mut stream = connection.open_uni().await?;
        // The client has verified the server before; that the server accepts the client shows only with this stream.
        let _ = stream.write_all(b"x").await;
        let _ = stream.finish();
        connection.closed().await;
        Ok(id)
    };
    let connect = async {
        let connection = connecting.await?;
        let mut stream = connection.accept_uni().await?;
        let _ = stream.read_to_end(1).await;
        let id = quic_peer(&connection).unwrap().id;
        connection.close(0u32.into(), b"done");
        Ok(id)
    };
    tokio::time::timeout(LIMIT, async { tokio::join!(accept, connect) }).await.unwrap()
}

#[tokio::test]
async fn quic_authenticates_both_sides() {
    let world = TwoClusters::new();
    let (server, client) = quic_handshake_between(&world.api(), &world.web()).await;
    assert_eq!((server.unwrap(), client.unwrap()), (id(WEB), id(API)));
}

#[tokio::test]
async fn quic_refuses_the_same_peers_as_tls() {
    let world = TwoClusters::new();
    let now = SystemTime::now();
    let expired = world.east.ca.issue_with_validity(&id(WEB), now - 2 * HOUR, now - HOUR).unwrap();
    let foreign = world.east.ca.issue_with_validity(&id(API), now - HOUR, now + HOUR).unwrap();
    let early = world.east.ca.issue_with_validity(&id(WEB), now + HOUR, now + 2 * HOUR).unwrap();
    let wrong_root = TestCa::new("east.demo").svid(WEB);
    for svid in [expired, foreign, early, wrong_root] {
        let (server, client) =
            quic_handshake_between(&world.api(), &Credentials::fixed(svid, world.known.clone())).await;
        assert!(server.is_err() && client.is_err(), "{server:?} {client:?}");
    }
    let (server, client) = quic_handshake_between(&world.api(), &Credentials::anonymous(world.known.clone())).await;
    assert!(server.is_err() && client.is_err(), "no certificate: {server:?} {client:?}");
    let untrusted = Credentials::fixed(TestCa::new("west.demo").svid(API), world.known.clone());
    let (server, client) = quic_handshake_between(&untrusted, &world.web()).await;
    assert!(server.is_err() && client.is_err(), "wrong server: {server:?} {client:?}");
}

#[test]
fn only_a_host_name_at_port_443_is_sent() {
    assert_eq!(super::server_name("hub.example:443").unwrap().to_str(), "hub.example");
    for address in ["hub.example:15443", "192.0.2.1:443", "[2001:db8::1]:443"] {
        assert_eq!(super::server_name(address), None, "{address}");
    }
}
