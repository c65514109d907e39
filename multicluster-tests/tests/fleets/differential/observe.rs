//! Sends one request of the table through a proxy, and collects what each party saw.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::Path;
use std::time::Duration;

use multicluster_tests::Certificates;
use serde_json::{Value, json};
use tokio::process::Command;

use super::{connections, table};

/// By names such as `client.status`, `authorizer.header.cookie` and `application.path`. The values of a repeated header
/// are separated by ` | `. A server that got no request has no entries.
pub(super) type Observations = BTreeMap<String, String>;

/// `files` is the directory that is shared with the servers. They record a request before they respond to it.
pub(super) async fn send(proxy: Ipv4Addr, request: &Value, files: &Path, certificates: &Certificates) -> Observations {
    let responses = json!({"authorizer": request["authorizer"], "application": request["application"]});
    std::fs::write(files.join("responses.json"), responses.to_string()).unwrap();
    std::fs::write(files.join("seen.jsonl"), "").unwrap();
    let response = exchange(proxy, request, certificates).await;
    let mut seen = response.map_or_else(
        |error| Observations::from([("client.status".into(), "none".into()), ("client.body".into(), error)]),
        |response| parse_response(&response),
    );
    for line in std::fs::read_to_string(files.join("seen.jsonl")).unwrap().lines() {
        let of_server: Observations = serde_json::from_str(line).unwrap();
        of_server.into_iter().for_each(|(name, value)| add(&mut seen, name, &value));
    }
    seen
}

async fn exchange(proxy: Ipv4Addr, request: &Value, certificates: &Certificates) -> Result<String, String> {
    if request["connection"].is_string() || request["preamble"].is_string() {
        let sent = tokio::time::timeout(Duration::from_secs(60), connections::send((proxy, 8080).into(), request));
        return sent.await.unwrap_or_else(|late| Err(late.into())).map_err(|error| error.to_string());
    }
    let output = curl(proxy, request, certificates).output().await.expect("curl runs");
    let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}

fn curl(proxy: Ipv4Addr, request: &Value, certificates: &Certificates) -> Command {
    let (scheme, port) = if request["tls"] == true { ("https", 8443) } else { ("http", 8080) };
    let mut curl = Command::new("curl");
    curl.args(["-sS", "--include", "--globoff", "--path-as-is", "--max-time", "60", "--noproxy", "*"]);
    curl.args(["--connect-to", &format!("::{proxy}:{port}"), "-H", "user-agent:", "-H", "accept:"]);
    curl.arg(if request["http2"] == true { "--http2-prior-knowledge" } else { "--http1.1" });
    match request["method"].as_str().unwrap_or("GET") {
        "HEAD" => curl.arg("--head"),
        method => curl.args(["--request", method]),
    };
    if request["tls"] == true {
        for (option, file) in [("--cacert", "ca.crt"), ("--cert", "client.crt"), ("--key", "client.key")] {
            curl.args([option, &certificates.file(file)]);
        }
    }
    curl.args(table::list(request, "headers").iter().flat_map(|header| ["-H", header.as_str().expect("a header")]));
    curl.args(request["body"].as_str().into_iter().flat_map(|body| ["--data-binary", body]));
    curl.arg(format!("{scheme}://shop.test{}", request["path"].as_str().unwrap_or("/")));
    curl
}

fn parse_response(response: &str) -> Observations {
    let (head, body) = response.split_once("\r\n\r\n").expect("a response");
    let status = head.split_whitespace().nth(1).expect("a status");
    let mut seen = Observations::from([("client.status".into(), status.into()), ("client.body".into(), body.into())]);
    for (name, value) in head.lines().skip(1).filter_map(|line| line.split_once(':')) {
        add(&mut seen, format!("client.header.{}", name.to_ascii_lowercase()), value.trim());
    }
    seen
}

fn add(seen: &mut Observations, name: String, value: &str) {
    seen.entry(name).and_modify(|known| *known = format!("{known} | {value}")).or_insert_with(|| value.to_owned());
}
