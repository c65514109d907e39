//! A client that connects to an unknown address and sends late still goes where its ClientHello or `Host` header says.

use std::sync::Arc;
use std::time::Duration;

use mesh::model::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

use crate::world::*;

const HOST: &str = "api.example.com";
const REQUEST: &[u8] = b"GET / HTTP/1.1\r\nhost: api.example.com\r\n\r\n";
const TEST_TIMEOUT: Duration = Duration::from_secs(30);

/// A silent client, the server that it dialled, and the endpoint of a ServiceEntry for [`HOST`].
struct Scene {
    client: TcpStream,
    dialled: Option<TcpListener>,
    endpoint: TcpListener,
    _proxy: Client,
}

impl Scene {
    async fn new(protocol: Protocol, is_dialled_up: bool) -> Self {
        let dialled_ip = address();
        let dialled = is_dialled_up.then_some(TcpListener::bind((dialled_ip, PORT)).await.unwrap());
        let endpoint = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at = endpoint.local_addr().unwrap();
        let mut view = ViewBuilder::cluster("east").endpoints("api", protocol, &[at.ip()], at.port(), None);
        let mut entry = view.0.services.remove(&service("api")).map(Arc::unwrap_or_clone).unwrap();
        let origin = ObjectRef { kind: "ServiceEntry".into(), namespace: "default".into(), name: "api".into() };
        let mut config = ServiceEntryConfig::new(origin, Resolution::Static);
        config.connections.extend((!protocol.is_http()).then_some((PORT, ConnectionMatch::Sni)));
        entry.config = Arc::new(ServiceConfig { entry: Some(config), ..ServiceConfig::default() });
        entry.name = ServiceName::of_service_entry(Namespace::new("default").unwrap(), &HOST.parse().unwrap());
        view.0.service_entries.insert(entry.name.clone(), Arc::new(entry));
        let proxy = Client::start(&World::new(), view);
        let client = TcpStream::connect(proxy.capture_to(dialled_ip.to_string()).await).await.unwrap();
        Self { client, dialled, endpoint, _proxy: proxy }
    }

    async fn assert_reaches_endpoint(&mut self, bytes: &[u8]) {
        self.client.write_all(bytes).await.unwrap();
        assert_eq!(accept(&self.endpoint).await.read_u8().await.unwrap(), bytes[0]);
    }
}

async fn accept(listener: &TcpListener) -> TcpStream {
    timeout(TEST_TIMEOUT, listener.accept()).await.expect("no connection arrived").unwrap().0
}

fn client_hello() -> Vec<u8> {
    let config = rustls::ClientConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into());
    let config = config.with_safe_default_protocol_versions().unwrap();
    let config = config.with_root_certificates(rustls::RootCertStore::empty()).with_no_client_auth();
    let mut bytes = Vec::new();
    rustls::ClientConnection::new(config.into(), HOST.try_into().unwrap()).unwrap().write_tls(&mut bytes).unwrap();
    bytes
}

#[tokio::test]
async fn the_dialled_server_gets_no_connection() {
    for (protocol, bytes) in [(Protocol::Tcp, client_hello()), (Protocol::Http, REQUEST.to_vec())] {
        let mut scene = Scene::new(protocol, true).await;
        sleep(Duration::from_millis(300)).await;
        scene.assert_reaches_endpoint(&bytes).await;
        assert!(scene.dialled.unwrap().into_std().unwrap().accept().is_err(), "{protocol:?}");
    }
}

#[tokio::test]
async fn a_server_that_was_dialled_meanwhile_gets_no_byte() {
    let mut scene = Scene::new(Protocol::Tcp, true).await;
    let mut direct = accept(scene.dialled.as_ref().unwrap()).await;
    scene.assert_reaches_endpoint(&client_hello()).await;
    assert!(direct.read_u8().await.is_err());
}

#[tokio::test]
async fn the_client_stays_connected_if_the_dialled_server_is_unreachable() {
    let mut scene = Scene::new(Protocol::Tcp, false).await;
    assert!(timeout(Duration::from_secs(7), scene.client.read_u8()).await.is_err(), "it was closed");
    scene.assert_reaches_endpoint(&client_hello()).await;
}

#[tokio::test]
async fn another_server_at_the_port_can_still_speak_first() {
    let mut scene = Scene::new(Protocol::Tcp, true).await;
    let mut direct = accept(scene.dialled.as_ref().unwrap()).await;
    direct.write_all(b"!").await.unwrap();
    assert_eq!(scene.client.read_u8().await.unwrap(), b'!');
}
