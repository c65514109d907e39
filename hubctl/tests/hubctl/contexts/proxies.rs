//! HTTP proxies and OIDC in kubeconfigs.

use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::sync::mpsc;

use super::*;

const ROUTES: [&str; 6] = ["--context", "kind-east", "routes", "east/web", "-o", "json"];

/// A proxy that leads every tunnel to `server`. Returns its address and the first line of each request.
async fn proxy_to(server: &str) -> (String, mpsc::UnboundedReceiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let server: SocketAddr = server.trim_start_matches("http://").parse().expect("an address");
    let (sender, requests) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (mut client, mut head) = (BufReader::new(client), String::new());
            while !head.ends_with("\r\n\r\n") && client.read_line(&mut head).await.expect("a line") > 0 {}
            sender.send(head.lines().next().unwrap_or_default().to_owned()).expect("the test listens");
            client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await.expect("written");
            let mut server = TcpStream::connect(server).await.expect("connected");
            tokio::spawn(async move { tokio::io::copy_bidirectional(&mut client, &mut server).await });
        }
    });
    (address, requests)
}

fn edit_kubeconfig(home: &Path, edit: impl FnOnce(&mut Value)) {
    let path = home.join("kubeconfig");
    let mut config = serde_json::from_slice(&std::fs::read(&path).expect("read")).expect("JSON");
    edit(&mut config);
    std::fs::write(path, config.to_string()).expect("written");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_is_reached_through_the_proxy_of_the_environment_or_of_the_kubeconfig() {
    let home = tempfile::tempdir().expect("a directory");
    let home = home.path();
    let (proxy, mut requests) = proxy_to(&east().await).await;
    let url = format!("http://{proxy}");
    write_kubeconfig(home, "http://api.invalid:6443");
    let environments = [
        [("HTTPS_PROXY", url.as_str()), ("NO_PROXY", "")],
        [("https_proxy", &proxy), ("NO_PROXY", ",example.com, 10.0.0.0/8,")],
    ];
    for variables in environments {
        let (code, _, stderr) = hubctl_with(home, &variables, &ROUTES).await;
        assert_eq!(code, Some(0), "{variables:?}: {stderr}");
    }
    edit_kubeconfig(home, |config| config["clusters"][0]["cluster"]["proxy-url"] = json!(url));
    let (code, _, stderr) = hubctl(home, &ROUTES).await;
    assert_eq!(code, Some(0), "{stderr}");
    assert_eq!(requests.try_recv().expect("a request"), "CONNECT api.invalid:6443 HTTP/1.1");
}

#[tokio::test(flavor = "multi_thread")]
async fn loopback_and_the_hosts_of_no_proxy_are_reached_directly() {
    let home = tempfile::tempdir().expect("a directory");
    let server = east().await;
    let (proxy, mut requests) = proxy_to(&server).await;
    write_kubeconfig(home.path(), &server);
    for no_proxy in ["127.0.0.1", "127.0.0.0/8", "*", ",localhost,", ""] {
        let variables = [("HTTPS_PROXY", proxy.as_str()), ("NO_PROXY", no_proxy)];
        let (code, _, stderr) = hubctl_with(home.path(), &variables, &ROUTES).await;
        assert_eq!(code, Some(0), "{no_proxy}: {stderr}");
    }
    assert!(requests.try_recv().is_err());
}

#[tokio::test(flavor = "multi_thread")]
async fn an_expired_oidc_token_is_refreshed_at_its_issuer() {
    let home = tempfile::tempdir().expect("a directory");
    write_kubeconfig(home.path(), &east().await);
    let issuer = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let config = json!({
        // The claims are {"exp":1}.
        "id-token": "e30.eyJleHAiOjF9.c2ln", "refresh-token": "refresh", "client-id": "id", "client-secret": "secret",
        "idp-issuer-url": format!("https://{}", issuer.local_addr().expect("an address")),
    });
    let provider = json!({"auth-provider": {"name": "oidc", "config": config}});
    edit_kubeconfig(home.path(), |config| config["users"][0]["user"] = provider);
    tokio::select! {
        biased;
        asked = issuer.accept() => drop(asked.expect("a connection")),
        ended = hubctl(home.path(), &ROUTES) => panic!("the issuer was not asked: {ended:?}"),
    }
}
