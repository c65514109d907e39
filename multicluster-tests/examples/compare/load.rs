//! Load in a closed loop, by the usual tools: as much as the path takes.

use multicluster_tests::Scenario;

/// wrk prefers AES-256. Envoy ignores that preference and the other proxies follow it, so it offers only AES-128.
const ONE_CIPHER: &str = "openssl_conf = main
[main]
ssl_conf = ssl
[ssl]
system_default = tls
[tls]
Ciphersuites = TLS_AES_128_GCM_SHA256
";

/// Runs a command in a workload; its output, whether or not it succeeded.
pub(crate) async fn exec(scenario: &Scenario, workload: &str, command: &[&str]) -> String {
    let output = scenario.hubctl(&[&["fleet", "exec", workload, "--"], command].concat()).await;
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// What a client speaks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Client {
    /// wrk with 64 connections.
    Http1,
    /// The same, with this token in each request.
    Bearer(&'static str),
    /// wrk with 16 connections, each of which ends after one request.
    Reconnecting,
    /// h2load with 4 connections of 16 streams.
    Http2,
    /// Unary gRPC calls.
    Grpc,
    /// h2load with 1,000 HTTP/1.1 requests a second on one connection.
    Paced,
}

/// When a run ends.
#[derive(Clone, Copy)]
pub(crate) enum Extent {
    Seconds(u64),
    /// wrk cannot count, so h2load sends HTTP/1.1 too.
    Requests(u64),
}

impl From<u64> for Extent {
    fn from(seconds: u64) -> Self {
        Self::Seconds(seconds)
    }
}

impl Extent {
    fn option(self) -> String {
        match self {
            Self::Seconds(seconds) => format!("--duration={seconds}"),
            Self::Requests(count) => format!("--requests={count}"),
        }
    }
}

/// The requests of one run.
pub(crate) struct Saturation {
    pub(crate) requests: f64,
    pub(crate) per_second: f64,
    pub(crate) failed: f64,
}

/// Keeps 64 requests in flight, from one thread.
pub(crate) async fn saturate(
    scenario: &Scenario,
    (from, url): (&str, &str),
    client: Client,
    extent: impl Into<Extent>,
) -> Saturation {
    let message = scenario.write_test_file("message", "\0\0\0\0\x02\x08\x01");
    let options: &[&str] = match client {
        Client::Grpc => &["-d", &message, "-H", "content-type: application/grpc", "-H", "te: trailers"],
        Client::Bearer(token) => &["-H", &format!("authorization: Bearer {token}")],
        _ => &[],
    };
    let extent = extent.into();
    let tool = client.tool(extent);
    let extent = extent.option();
    let command = [tool, options, &[&extent, url]].concat();
    read(&command, &exec(scenario, from, &command).await)
}

/// The same from the network of this process, with more options for the client.
pub(crate) async fn saturate_from_here(
    url: &str,
    client: Client,
    options: &[&str],
    extent: impl Into<Extent>,
) -> Saturation {
    let extent = extent.into();
    let tool = client.tool(extent);
    let extent = extent.option();
    let command = [tool, options, &[&extent, url]].concat();
    let openssl = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&openssl, ONE_CIPHER).expect("written");
    let mut process = tokio::process::Command::new(command[0]);
    let output =
        process.args(&command[1..]).env("OPENSSL_CONF", openssl.path()).output().await.expect("the client runs");
    read(&command, &String::from_utf8_lossy(&[output.stdout, output.stderr].concat()))
}

impl Client {
    /// The program and its first options.
    pub(crate) fn tool(self, extent: Extent) -> &'static [&'static str] {
        match (self, extent) {
            (Self::Http1 | Self::Bearer(_), Extent::Seconds(_)) => &["wrk", "-t1", "-c64"],
            (Self::Http1 | Self::Bearer(_), Extent::Requests(_)) => &["h2load", "--h1", "-c64"],
            (Self::Reconnecting, _) => &["wrk", "-t1", "-c16", "-H", "Connection: close"],
            (Self::Http2 | Self::Grpc, _) => &["h2load", "-t1", "-c4", "-m16"],
            (Self::Paced, _) => &["h2load", "--h1", "-c1", "--rps=1000"],
        }
    }
}

fn read(command: &[&str], output: &str) -> Saturation {
    let run = if command[0] == "wrk" { of_wrk(output) } else { of_h2load(output) };
    run.filter(|run| run.requests > 0.0).unwrap_or_else(|| panic!("{command:?}: {output}"))
}

/// The numbers in the first line that has a text.
pub(crate) fn numbers(output: &str, text: &str) -> Vec<f64> {
    let line = output.lines().find(|line| line.contains(text)).unwrap_or_default();
    line.split([' ', ',']).filter_map(|word| word.parse().ok()).collect()
}

fn of_wrk(output: &str) -> Option<Saturation> {
    Some(Saturation {
        requests: *numbers(output, " requests in ").first()?,
        per_second: *numbers(output, "Requests/sec:").first()?,
        failed: ["Non-2xx or 3xx", "Socket errors:"].iter().flat_map(|text| numbers(output, text)).sum(),
    })
}

fn of_h2load(output: &str) -> Option<Saturation> {
    let [_total, _started, _done, requests, failed, ..] = numbers(output, " succeeded, ")[..] else { return None };
    Some(Saturation { requests, per_second: *numbers(output, " req/s, ").first()?, failed })
}

/// A download.
pub(crate) struct Bulk {
    pub(crate) mbit: f64,
    pub(crate) bytes: f64,
}

/// Runs curl for some seconds.
pub(crate) async fn bulk(scenario: &Scenario, client: &str, url: &str, seconds: u64) -> Bulk {
    let (planned, seconds) = (seconds as f64, seconds.to_string());
    let write = "%{size_download} %{time_total} %{http_code}\\n";
    let command = ["curl", "-s", "-o", "/dev/null", "--max-time", &seconds, "-w", write, url];
    let output = exec(scenario, client, &command).await;
    let mut words = output.split_whitespace().map(|word| word.parse::<f64>().unwrap_or(0.0));
    let (bytes, took) = (words.next().unwrap_or(0.0), words.next().unwrap_or(1.0));
    assert!(words.next() == Some(200.0) && took > 0.9 * planned, "the download of {url} failed: {output}");
    Bulk { mbit: bytes * 8.0 / 1e6 / took.max(0.001), bytes }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_of_both_tools_are_counted() {
        let wrk = "  900 requests in 3.01s, 1.2MB read\n  Socket errors: connect 0, read 2, write 0, timeout 1\n  Non-2xx or 3xx responses: 4\nRequests/sec:    299.00\n";
        let h2load = "finished in 3.00s, 299.00 req/s, 1.2MB/s\nrequests: 907 total, 971 started, 907 done, 900 succeeded, 7 failed, 0 errored, 0 timeout\n";
        for run in [of_wrk(wrk), of_h2load(h2load)] {
            assert_eq!(run.map(|run| [run.requests, run.per_second, run.failed]), Some([900.0, 299.0, 7.0]));
        }
        assert!(of_wrk("unable to connect").is_none() && of_h2load("").is_none());
    }
}
