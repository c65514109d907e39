//! Sessions across clusters stay open while every proxy on their path renews its certificate.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use fleet::call::connect;
use futures_util::{SinkExt, StreamExt};
use multicluster_tests::{Scenario, eventually, metric, require_postgresql, step};
use tokio::time::timeout;

use crate::security::psql::{POSTGRES, open_session, query};
use crate::security::support::{FAR, TEST_TIMEOUT, restart, status, until};

const LEGACY: &str = "legacy.default.svc.clusterset.local";
/// The lifetime of certificates in seconds.
const TTL: u64 = 12;
/// A certificate is renewed after at least 40 % of its lifetime, so after four renewals a connection that depended on the
/// certificates of its handshake has been closed for some seconds.
const RENEWALS: usize = 4;

const SERVE_UNMESHED: &str = "
apiVersion: multicluster.x-k8s.io/v1alpha1
kind: ServiceExport
metadata: {name: legacy, annotations: {isthmus.dev/unmeshed: allow}}
";

fn fleet(database: &str) -> String {
    format!(
        "
name: renewal
mesh: demo
hub: {{nodes: 1}}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {{name: web, serviceAccount: web}}
  - name: west
    gateways: 1
    workloads:
      - {{name: far, export: true, ports: &ports [{{name: http, port: 9080, protocol: http}}]}}
      - {{name: legacy, serviceAccount: legacy, mesh: false, export: true, ports: *ports}}
      - name: db
        export: true
        command: [sh, {POSTGRES}, {database}, '{{host}}', '{{port}}']
        ports: [{{name: tcp, port: 5432, protocol: tcp}}]
"
    )
}

/// Gives every proxy a short-lived certificate, and returns their admin addresses.
async fn shorten_certificates(scenario: &Scenario) -> Vec<SocketAddr> {
    for cluster in ["east", "west"] {
        let path = scenario.fleet.layout.agent(cluster).join("agent.yaml");
        let text = std::fs::read_to_string(&path).unwrap();
        let shorter = match text.trim_end().strip_suffix('}').filter(|_| text.trim_start().starts_with('{')) {
            Some(open) => format!("{open},\"svid_ttl_seconds\":{TTL}}}\n"),
            None => format!("{text}\nsvid_ttl_seconds: {TTL}\n"),
        };
        std::fs::write(&path, shorter).unwrap();
        restart(scenario, &format!("{cluster}/agent")).await;
    }
    let mut admin = Vec::new();
    for proxy in ["west/gateway-1", "east/gateway-1", "west/far-1/sidecar", "west/db-1/sidecar", "east/web-1/sidecar"] {
        restart(scenario, proxy).await;
        admin.push((scenario.fleet.plan().process(proxy).unwrap().address.ip(), 15020).into());
    }
    admin
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_postgresql_session_and_a_websocket_outlive_their_certificates() {
    require_postgresql();
    let database = tempfile::tempdir().unwrap();
    let scenario = Scenario::up(&fleet(&database.path().display().to_string())).await;
    scenario.apply("west", SERVE_UNMESHED).await;
    let proxies = shorten_certificates(&scenario).await;

    step("open");
    let proxy = scenario.proxy("east/web");
    let (_forward, mut session) = open_session(proxy).await;
    let begin = "begin; create temporary table kept as select 'uncommitted'; select * from kept;";
    assert_eq!(query(&mut session, begin).await, "uncommitted");
    let mut sockets = Vec::new();
    for host in [FAR, LEGACY] {
        until(host, async || status(&scenario, "east/web", host).await == 200).await;
        let stream = connect(proxy, host, 9080).await.unwrap();
        sockets.push((host, tokio_tungstenite::client_async(format!("ws://{host}/"), stream).await.unwrap().0));
    }

    step("renew");
    let mut certificates = vec![BTreeSet::new(); proxies.len()];
    eventually("every proxy renews", 2 * TEST_TIMEOUT, async || {
        for (host, socket) in &mut sockets {
            socket.send("x".into()).await.unwrap();
            let echo = timeout(TEST_TIMEOUT, socket.next()).await.unwrap();
            assert!(echo.is_some_and(|echo| echo.is_ok_and(|echo| echo.is_text())), "the WebSocket to {host} ended");
        }
        for (seen, admin) in certificates.iter_mut().zip(&proxies) {
            seen.insert(metric(*admin, "isthmus_svid_not_after_seconds").await);
        }
        let is_done = certificates.iter().all(|seen| seen.len() > RENEWALS);
        is_done.then_some(()).ok_or_else(|| format!("{certificates:?}"))
    })
    .await;
    assert_eq!(query(&mut session, "select * from kept;").await, "uncommitted");
}
