//! One TCP connection from `east/web` to `reviews` in west, which must stay open.

use std::process::Stdio;
use std::time::{Duration, Instant};

use fleet::kind::exec_command;
use multicluster_tests::{KindScenario, REVIEWS};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::support::SMALL;

/// Returns the fleet file [`SMALL`] with an additional TCP port that echoes.
pub(crate) fn fleet_file() -> String {
    SMALL.replace("ports: [", "ports: [{name: tcp, port: 9000, protocol: tcp}, ")
}

/// A TCP connection to the echo server, on which numbered lines are sent continuously.
pub(crate) struct TcpEcho {
    output: Lines<BufReader<ChildStdout>>,
    received: u64,
    _client: Child,
    _sender: AbortOnDropHandle<()>,
}

impl TcpEcho {
    /// Opens the connection, and returns when the first line has been echoed.
    pub(crate) async fn open(scenario: &KindScenario) -> Self {
        let mut command = exec_command(&scenario.fleet, "east/web").await.expect("the pod runs");
        let url = format!("telnet://{REVIEWS}:9000");
        command.args(["curl", "-sSN", &url]).stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true);
        let mut client = command.spawn().expect("kubectl runs");
        let mut input = client.stdin.take().expect("a pipe");
        let output = BufReader::new(client.stdout.take().expect("a pipe")).lines();

        // Send without waiting for the echoes: after a pause, curl reads its socket again only when it gets more input.
        let sender = AbortOnDropHandle::new(tokio::spawn(async move {
            let mut ticks = tokio::time::interval(Duration::from_millis(50));
            for number in 1..=u64::MAX {
                ticks.tick().await;
                input.write_all(format!("{number}\n").as_bytes()).await.expect("the connection is open");
            }
        }));

        let mut echo = Self { output, received: 0, _client: client, _sender: sender };
        echo.receive().await;
        echo
    }

    /// Checks the echoes while `work` runs, and returns the longest gap between two.
    pub(crate) async fn check_during(&mut self, work: impl Future<Output = impl Sized>) -> Duration {
        let done = CancellationToken::new();
        let mut longest = Duration::ZERO;
        let checking = async {
            while !done.is_cancelled() {
                longest = longest.max(self.receive().await);
            }
        };
        let working = async {
            work.await;
            done.cancel();
        };

        tokio::join!(checking, working);
        longest
    }

    /// Waits for the echo of the next line, checks its number, and returns how long the wait took.
    async fn receive(&mut self) -> Duration {
        let began = Instant::now();
        self.received += 1;
        let echoed = tokio::time::timeout(Duration::from_secs(100), self.output.next_line()).await;
        assert_eq!(echoed.expect("an echo comes").expect("it is text"), Some(self.received.to_string()));
        began.elapsed()
    }
}
