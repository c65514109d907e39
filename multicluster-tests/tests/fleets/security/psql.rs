//! A `psql` session with the service `db`.

use std::net::SocketAddr;
use std::process::Stdio;

use fleet::forward::Forward;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::process::{Child, Command};
use tokio::time::timeout;

use crate::security::support::{TEST_TIMEOUT, until};

pub(crate) const POSTGRES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/postgres.sh");

pub(crate) async fn open_session(proxy: SocketAddr) -> (Forward, Child) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let target = ("db.default.svc.clusterset.local".to_owned(), 5432);
    let forward = Forward::start(listener, proxy, target, |error| eprintln!("forward: {error}")).unwrap();
    let answers = async || psql(forward.local).args(["--command", "select 1"]).output().await.unwrap().status.success();
    until("PostgreSQL answers", answers).await;
    let session = psql(forward.local).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    (forward, session)
}

fn psql(server: SocketAddr) -> Command {
    let mut psql = Command::new("psql");
    psql.args(["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set", "ON_ERROR_STOP=1"]);
    psql.arg(format!("postgresql://test@{server}/postgres")).kill_on_drop(true);
    psql
}

/// Sends statements whose output is one line.
pub(crate) async fn query(session: &mut Child, statements: &str) -> String {
    session.stdin.as_mut().unwrap().write_all(format!("{statements}\n").as_bytes()).await.unwrap();
    let mut lines = BufReader::new(session.stdout.as_mut().unwrap()).lines();
    timeout(TEST_TIMEOUT, lines.next_line()).await.unwrap().unwrap().unwrap_or_else(|| "the session ended".to_owned())
}
