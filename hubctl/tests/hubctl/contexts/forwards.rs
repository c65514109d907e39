//! `hubctl check` tells a failed port-forward from a broken hop.

use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::api_server::ApiServer;
use super::{ADMIN, hubctl, server_of_east, write_kubeconfig};

/// The exit code, the verdicts by hop, and standard error.
async fn check(server: &str) -> (Option<i32>, Value, String) {
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), server);
    let (code, stdout, stderr) = hubctl(home.path(), &["--context", "kind-east", "check", "-o", "json"]).await;
    let rows: Vec<Value> = serde_json::from_str(&stdout).expect("JSON");
    let verdicts = rows.iter().map(|row| (row["hop"].as_str().expect("a hop"), row["verdict"].clone()));
    (code, verdicts.collect(), stderr)
}

fn pods(server: &mut ApiServer) -> &mut Vec<Value> {
    server.objects.get_mut("/api/v1/pods").expect("pods")
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unanswered_port_forward_is_a_failure_only_if_the_pod_is_not_ready() {
    let (mut server, silent) = (server_of_east().await, TcpListener::bind("127.0.0.1:0").await.expect("a port"));
    for pod in ["web-6b7f-x2x", "agent-2"] {
        server.ports.insert((pod.to_owned(), ADMIN), silent.local_addr().expect("an address"));
    }
    pods(&mut server)[1]["status"]["conditions"][0]["status"] = json!("False");
    let (_, verdicts, stderr) = check(&server.start().await).await;
    assert_eq!([&verdicts["east: sidecar of web-6b7f-x2x"], &verdicts["east: agent-2"]], ["warn", "fail"]);
    assert!(stderr.contains("`kubectl port-forward`"), "{stderr}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_passes_without_one_port_forward_but_not_without_all() {
    let healthy = async || {
        let mut server = server_of_east().await;
        let ready = pods(&mut server)[0]["status"].clone();
        pods(&mut server).iter_mut().for_each(|pod| pod["status"] = ready.clone());
        server.ports.insert(("dns-1".to_owned(), ADMIN), super::admin("dns", &[]).await);
        server
    };
    let (code, verdicts, _) = check(&healthy().await.start_allowing(|path| !path.contains("gateway-1")).await).await;
    assert_eq!((code, verdicts["east: gateway-1"].as_str()), (Some(0), Some("warn")), "{verdicts}");
    let (code, _, stderr) = check(&healthy().await.start_allowing(|path| !path.ends_with("portforward")).await).await;
    assert!(code == Some(1) && stderr.contains("was not checked") && !stderr.contains("hops fail"), "{stderr}");
}
