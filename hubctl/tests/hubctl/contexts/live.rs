//! Live traffic through the API server.

use admin_api::live::{AgentTraffic, Counts, EdgeCounts, EdgeKey, Peer};
use telemetry::{Control, OpenTap};
use tokio::sync::mpsc;

use super::*;

/// The admin and control listeners of a sidecar in `east`, whose tap reports the rate that it was asked for as lost
/// events. It announces port 1: only the API server knows where the pod's port is on this machine.
async fn tapped_sidecar() -> (SocketAddr, SocketAddr, Control) {
    let tap: OpenTap = Box::new(|options| {
        let (lines, receiver) = mpsc::channel(1);
        let line = format!("{}\n", json!({"type": "lost", "pod": "", "count": options.rate}));
        lines.try_send(line.into()).expect("room for a line");
        Ok(receiver)
    });
    let control = Control::start("127.0.0.1:0".parse().expect("an address"), Some(tap), &Shutdown::manual());
    let mut announced = control.address().expect("a listener");
    let listening = announced.address;
    announced.address.set_port(1);
    let mesh = json!({"mesh_id": "demo", "cluster": "east", "trust_domain": "east.demo"});
    let pages = [("/debug/control", json!(announced)), ("/debug/view", json!({"view": {"mesh": mesh}}))];
    (admin("sidecar", &pages).await, listening, control)
}

#[tokio::test(flavor = "multi_thread")]
async fn replicas_of_the_agent_add_up_and_a_tap_goes_through_a_forwarded_port() {
    let destination = Peer { cluster: "east".into(), namespace: "default".into(), workload: "web".into() };
    let edge = EdgeCounts {
        edge: EdgeKey { destination, ..EdgeKey::default() },
        counts: Counts { requests: 30, ..Counts::default() },
    };
    let traffic = json!(AgentTraffic { seconds: 60, edges: vec![edge], truncated: Vec::new() });
    let mesh = json!({"mesh_id": "demo", "cluster": "east", "trust_domain": "east.demo"});
    let agent = admin("agent", &[("/debug/mesh", mesh.clone()), ("/debug/traffic", traffic)]).await;
    let older = admin("agent", &[("/debug/mesh", mesh)]).await;

    let (sidecar, listening, _control) = tapped_sidecar().await;

    let labels = json!({"app.kubernetes.io/part-of": "isthmus", "app.kubernetes.io/name": "isthmus-agent"});
    let mut pods = Vec::from(["a", "b", "c"].map(|name| pod("isthmus-system", name, &labels, "isthmus-agent")));
    pods.push(pod("default", "web-1", &json!({"isthmus.dev/meshed": "true"}), "web"));
    let ports = [
        ("a", ADMIN, agent),
        ("b", ADMIN, agent),
        ("c", ADMIN, older),
        ("web-1", ADMIN, sidecar),
        ("web-1", 1, listening),
    ];
    let server = ApiServer {
        objects: [("/api/v1/pods", pods), ("/api/v1/namespaces", Vec::new())].into(),
        ports: ports.map(|(pod, port, address)| ((pod.to_owned(), port), address)).into(),
        ..ApiServer::default()
    };
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), &server.start().await);
    let run = async |arguments: &[&str]| {
        let (code, stdout, stderr) =
            hubctl(home.path(), &[&["--context", "kind-east", "-o", "json"], arguments].concat()).await;
        (code, serde_json::from_str::<Value>(&stdout).expect(&stderr))
    };

    let (code, summary) = run(&["stat"]).await;
    assert_eq!((code, &summary["rows"][0]["rates"]["requestsPerSecond"]), (Some(1), &json!(1.0)), "{summary}");
    assert_eq!(summary["problems"].as_array().map(Vec::len), Some(1), "{summary}");
    let lost = json!({"type": "lost", "pod": "east/default/web-1", "count": 7});
    assert_eq!(run(&["tap", "east/web-1", "--max-rps", "7"]).await, (Some(0), lost));
}

#[tokio::test(flavor = "multi_thread")]
async fn permissions_in_one_namespace_allow_a_tap_there_and_nowhere_else() {
    let (sidecar, listening, _control) = tapped_sidecar().await;
    let pods = ["shop", "blog", "bank"].map(|name| pod(name, "web-1", &json!({"isthmus.dev/meshed": "true"}), "web"));
    let server = ApiServer {
        objects: [("/api/v1/pods", pods.into())].into(),
        ports: [(("web-1".to_owned(), ADMIN), sidecar), (("web-1".to_owned(), 1), listening)].into(),
        ..ApiServer::default()
    };
    let is_allowed =
        |path: &str| path.starts_with("/api/v1/namespaces/shop/pods") || path == "/api/v1/namespaces/blog/pods";
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), &server.start_allowing(is_allowed).await);
    let tap = async |arguments: &[&str]| {
        hubctl(home.path(), &[&["--context", "kind-east", "-o", "json", "tap"], arguments].concat()).await
    };

    for arguments in [&["-n", "shop"][..], &["east/shop/web"]] {
        let (code, stdout, stderr) = tap(arguments).await;
        assert!(code == Some(0) && stdout.contains("east/shop/web-1"), "{stdout}{stderr}");
    }
    for (namespace, expected) in [("blog", "pods/portforward in namespace blog"), ("bank", "permission to list pods")] {
        let (code, stdout, stderr) = tap(&["-n", namespace]).await;
        assert!(code != Some(0) && !stdout.contains("lost") && stderr.contains(expected), "{stdout}{stderr}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_cannot_be_read_does_not_keep_commands_from_the_others() {
    let (sidecar, listening, _control) = tapped_sidecar().await;
    let pods = vec![pod("shop", "web-1", &json!({"isthmus.dev/meshed": "true"}), "web")];
    let server = ApiServer {
        objects: [("/api/v1/pods", pods)].into(),
        ports: [(("web-1".to_owned(), ADMIN), sidecar), (("web-1".to_owned(), 1), listening)].into(),
        ..ApiServer::default()
    };
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), &server.start().await);
    let run = async |arguments: &[&str]| {
        hubctl(home.path(), &[&["--context", "kind-east", "--context", "gone", "-o", "json"], arguments].concat()).await
    };

    let (code, stdout, stderr) = run(&["tap", "-n", "shop"]).await;
    assert!(code == Some(1) && stdout.contains("east/shop/web-1") && stderr.contains("gone"), "{stdout}{stderr}");
    let (_, stdout, stderr) = run(&["log-level", "east/shop/web"]).await;
    assert!(stdout.contains("shop/web-1") && !stderr.contains("gone"), "{stdout}{stderr}");
    let (code, stdout, stderr) = run(&["log-level", "*/shop/web"]).await;
    assert!(code == Some(1) && stdout.contains("shop/web-1") && stderr.contains("gone"), "{stdout}{stderr}");
    let (code, stdout, stderr) = run(&["log-level", "gone/shop/web"]).await;
    assert!(code != Some(0) && (stdout + &stderr).contains("context gone cannot be read"), "{stderr}");
}
