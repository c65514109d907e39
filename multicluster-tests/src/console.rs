//! A client of `hubctl dashboard`.

use std::process::Stdio;
use std::time::Duration;

use http::{Request, Response};
use http_body_util::{BodyExt as _, Empty};
use hyper::body::{Bytes, Incoming};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader, Lines};
use tokio::net::TcpStream;
use tokio::process::{Child, ChildStdout, Command};

use crate::{Scenario, binaries};

/// Long enough for `hubctl demo` to start its fleet.
const START_TIMEOUT: Duration = Duration::from_secs(180);

/// A running console. Dropping it kills the process.
pub struct Console {
    /// `127.0.0.1:<port>`.
    pub address: String,
    /// The token of the printed address.
    pub token: String,
    /// The process that printed the address.
    pub process: Child,
    _output: Lines<BufReader<ChildStdout>>,
}

impl Scenario {
    /// Starts the console of this fleet.
    pub async fn console(&self) -> Console {
        let mut command = Command::new(binaries().join("hubctl"));
        command.arg("--fleet").arg(self.path()).args(["dashboard", "--no-browser", "--port", "0"]);
        Console::start(command).await
    }
}

impl Console {
    /// Runs a command until it prints the console's address.
    pub async fn start(mut command: Command) -> Self {
        let mut process =
            command.stdin(Stdio::null()).stdout(Stdio::piped()).kill_on_drop(true).spawn().expect("hubctl");
        let mut output = BufReader::new(process.stdout.take().expect("a pipe")).lines();
        loop {
            let line = tokio::time::timeout(START_TIMEOUT, output.next_line()).await.expect("an address in time");
            let line = line.expect("text").expect("hubctl prints the console's address");
            if let Some((address, token)) = line.split_once("http://").and_then(|(_, url)| url.split_once("/?token=")) {
                return Self { address: address.to_owned(), token: token.to_owned(), process, _output: output };
            }
        }
    }

    /// Sends a request with only these headers, and `Host` unless it is among them.
    pub async fn send(&self, method: &str, target: &str, headers: &[(&str, &str)]) -> Response<Incoming> {
        let mut request = Request::builder().method(method).uri(target);
        let host = headers.iter().all(|(name, _)| *name != "host").then_some(("host", self.address.as_str()));
        for (name, value) in headers.iter().copied().chain(host) {
            request = request.header(name, value);
        }
        let stream = TcpStream::connect(&self.address).await.expect("the console listens");
        http1_client::send(stream, request.body(Empty::<Bytes>::new()).expect("a request")).await.expect("a response")
    }

    /// A request with the token.
    pub async fn get(&self, target: &str) -> Response<Incoming> {
        self.send("GET", target, &[("authorization", &format!("Bearer {}", self.token))]).await
    }

    /// A document that must be served with status 200.
    pub async fn document(&self, target: &str) -> Value {
        let (head, body) = self.get(target).await.into_parts();
        let body = body.collect().await.expect("a body").to_bytes();
        assert_eq!(head.status, 200, "{target}: {body:?}");
        serde_json::from_slice(&body).expect("JSON")
    }
}
