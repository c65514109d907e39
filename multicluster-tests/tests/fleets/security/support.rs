//! The fleet of these tests, and what a holder of credentials can try in it.

use std::net::SocketAddr;
use std::time::Duration;

use api::agent::IssueSvidRequest;
use api::agent::certificate_authority_client::CertificateAuthorityClient;
use hyper_util::rt::{TokioExecutor, TokioIo};
use identity::bootstrap::Credential;
use identity::{Credentials, KeyRequest, PeerPolicy, connect_tls};
use multicluster_tests::{Scenario, eventually};
use rustix::process::Signal;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

pub(crate) const FLEET: &str = "
name: security
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web, serviceAccount: web, labels: {app: web}}
      - name: near
        serviceAccount: near
        labels: {app: near}
        export: true
        ports: [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}, {name: udp, port: 7, protocol: udp}]
  - name: west
    gateways: 1
    workloads:
      - name: far
        serviceAccount: far
        labels: {app: far}
        export: true
        ports: [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}, {name: udp, port: 7, protocol: udp}]
";
pub(crate) const NEAR: &str = "near.default.svc.clusterset.local";
pub(crate) const FAR: &str = "far.default.svc.clusterset.local";
pub(crate) const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The mTLS port of a workload's sidecar.
pub(crate) fn sidecar(scenario: &Scenario, workload: &str) -> SocketAddr {
    (scenario.fleet.pod(workload).unwrap().1.ip, 15008).into()
}

pub(crate) async fn status(scenario: &Scenario, from: &str, host: &str) -> u16 {
    scenario.get_from(from, &format!("http://{host}:9080/"), &[]).await.status
}

pub(crate) async fn until(what: &str, holds: impl AsyncFn() -> bool) {
    eventually(what, TEST_TIMEOUT, async || holds().await.then_some(()).ok_or_else(String::new)).await;
}

pub(crate) async fn restart(scenario: &Scenario, process: &str) {
    scenario.fleet.signal(process, Signal::KILL).await.unwrap();
    scenario.fleet.start(process, TEST_TIMEOUT).await.unwrap();
}

/// Whether a listener accepts the credentials: its HTTP/2 SETTINGS come only after the client was verified.
pub(crate) async fn gets_in(address: SocketAddr, alpn: &[u8], credentials: &Credentials) -> bool {
    let config = credentials.client_config(PeerPolicy::AnyKnown, &[alpn]).unwrap();
    let (mut stream, _) = connect_tls(config, TcpStream::connect(address).await.unwrap(), TEST_TIMEOUT).await.unwrap();
    let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
    stream.write_all(preface).await.is_ok() && stream.read_u8().await.is_ok()
}

/// The bootstrap credential of a workload.
pub(crate) fn credential(scenario: &Scenario, workload: &str) -> Credential {
    let (cluster, pod) = scenario.fleet.pod(workload).unwrap();
    Credential::load(&scenario.fleet.layout.pod(cluster.name.as_str(), &pod.name).join("credential.json")).unwrap()
}

/// The identity that the cluster's CA certifies for a credential, or its rejection.
pub(crate) async fn issue(credential: &Credential, stand_in: &str) -> Result<String, String> {
    let anonymous = Credentials::anonymous(credential.bundle().unwrap().into());
    let config = anonymous.client_config_without_client_cert(PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
    let address = &credential.ca_addresses[0];
    let (tls, _) = connect_tls(config, TcpStream::connect(address).await.unwrap(), TEST_TIMEOUT).await.unwrap();
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(tls)).await.unwrap();
    tokio::spawn(connection);
    let service = tower::service_fn(move |request: http::Request<tonic::body::Body>| sender.send_request(request));
    let mut client = CertificateAuthorityClient::with_origin(service, format!("https://{address}").parse().unwrap());
    let key = KeyRequest::generate().unwrap();
    let request = IssueSvidRequest {
        workload: credential.workload.clone(),
        secret: credential.proof.secret().unwrap().reveal().to_owned(),
        csr: key.csr_der().to_vec(),
        stand_in: stand_in.to_owned(),
    };
    let issued = client.issue_svid(request).await.map_err(|status| status.message().to_owned())?;
    Ok(key.complete(issued.into_inner().chain).unwrap().id().to_string())
}
