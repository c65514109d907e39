//! An importer and a hub of the released build, and an exporter of this build that exports a host.

use multicluster_tests::{SMALL, Scenario, eventually};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

use crate::mixed::{Build, MixedFleet, TEST_TIMEOUT, holds};

/// Returns the manifests that export `localhost`, with `port` as the target port. That name needs no name server, and
/// gateways on loopback may dial it. MeshConfig cannot list a name without a domain, so the test allows all external
/// hosts instead.
fn export(port: u16) -> String {
    format!(
        "
apiVersion: v1
kind: Service
metadata: {{name: orders}}
spec: {{type: ExternalName, externalName: localhost, ports: [{{name: tcp-orders, port: 80, targetPort: {port}}}]}}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {{name: orders, annotations: {{isthmus.dev/external: allow}}}}
"
    )
}

/// Answers one HTTP request on each connection.
async fn serve(listener: TcpListener) {
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(async move {
            let mut lines = BufReader::new(stream).lines();
            while lines.next_line().await?.is_some_and(|line| !line.is_empty()) {}
            lines.get_mut().write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 6\r\n\r\norders").await
        });
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_released_importer_calls_an_exported_host() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(serve(listener));

    let fleet = MixedFleet { scenario: Scenario::up_with(&Build::Released.binaries(), SMALL).await };
    let config = fleet.scenario.fleet.layout.agent("west").join("agent.yaml");
    let text = std::fs::read_to_string(&config).unwrap();
    std::fs::write(config, text + "\nallow_all_external_hosts: true\n").unwrap();
    for process in ["west/agent", "west/gateway-1"] {
        fleet.replace(process, Build::Current).await;
    }

    fleet.scenario.apply("west", &export(port)).await;
    eventually("east calls the host", TEST_TIMEOUT, async || {
        let outcome = fleet.scenario.get_from("east/web", "http://orders.default.svc.clusterset.local/", &[]).await;
        holds(outcome.body == "orders", &format!("{} {}", outcome.status, outcome.body))
    })
    .await;

    for process in ["hub-1", "east/agent", "east/gateway-1", "east/web-1/sidecar"] {
        assert_eq!(fleet.build_of(process), Build::Released, "{process}");
    }
}
