//! `psql` in a pod, with `sslmode=verify-full`.

use std::net::IpAddr;
use std::process::Stdio;

use multicluster_tests::{Certificates, Scenario, eventually, texts};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

use super::SOON;
use super::site::Database;

/// The query whose result tells the two servers apart.
const SERVER_ADDRESS: &str = "select host(inet_server_addr());\n";

/// A client in a pod, and the name by which it calls the database.
#[derive(Clone, Copy)]
pub(super) struct Client<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) certificates: &'a Certificates,
    /// The client's pod, such as `east/web-1`.
    pub(super) pod: &'a str,
    pub(super) host: &'a str,
}

impl Client<'_> {
    /// Makes one connection, and returns the address of the server that answered.
    pub(super) async fn connect(&self) -> Result<IpAddr, String> {
        let output = self.command().args(["--command", SERVER_ADDRESS]).output().await.unwrap();
        let (stdout, stderr) = texts(&output);
        stdout.trim().parse().map_err(|_| format!("{}: {stderr}", self.pod))
    }

    /// Waits until a new connection reaches a database.
    pub(super) async fn until_reaches(&self, database: &Database) {
        eventually(&format!("{} reaches {} at {}", self.pod, self.host, database.address), SOON, async || {
            let reached = self.connect().await?;
            (reached == database.address).then_some(()).ok_or(format!("it reaches {reached}"))
        })
        .await;
    }

    /// Opens a session that stays open. Without a terminal, `psql` exits instead of connecting again.
    pub(super) async fn open(&self) -> Session {
        let mut child = self.command().stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let input = child.stdin.take().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap()).lines();

        let mut session = Session { _child: child, input, output };
        session.server().await.expect("the session opens");
        session
    }

    fn command(&self) -> Command {
        let roots = self.certificates.file("ca.crt");
        let target = format!("host={} user=test dbname=postgres connect_timeout=10", self.host);
        let enter = self.scenario.fleet.enter(self.pod).unwrap();

        let mut command = Command::new(&enter[0]);
        command.args(&enter[1..]).args(["psql", "--no-psqlrc", "--tuples-only", "--no-align"]);
        command.arg(format!("{target} sslmode=verify-full sslrootcert={roots}")).kill_on_drop(true);
        command
    }
}

/// An open `psql` session. Dropping this value closes the session.
pub(super) struct Session {
    _child: Child,
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
}

impl Session {
    /// Queries the address of the session's server. Returns `None` if the session has broken.
    pub(super) async fn server(&mut self) -> Option<IpAddr> {
        self.input.write_all(SERVER_ADDRESS.as_bytes()).await.ok()?;
        let line = tokio::time::timeout(SOON, self.output.next_line()).await.expect("psql answers or exits");
        line.ok()??.parse().ok()
    }
}
