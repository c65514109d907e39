//! `hubctl demo --console`.

use std::time::Duration;

use multicluster_tests::binaries;
use multicluster_tests::console::Console;
use rustix::process::{Pid, Signal, kill_process};

const WAIT: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread")]
async fn the_demo_serves_the_console_with_traffic_and_cleans_up() {
    let mut command = tokio::process::Command::new(binaries().join("hubctl"));
    // Under cargo, the demo would build the programs again.
    command.args(["demo", "--console", "--ground", "loopback"]).env_remove("CARGO");
    let mut console = Console::start(command).await;
    let pid = console.process.id().expect("a process");
    let wanted = ["grpc", "http", "tcp"];
    let seen = tokio::time::timeout(WAIT, async {
        let mut ticks = tokio::time::interval(Duration::from_millis(500));
        loop {
            ticks.tick().await;
            let traffic = console.document("/api/traffic").await;
            let edges = traffic["edges"].as_array().expect("a list of edges");
            if wanted.iter().all(|protocol| edges.iter().any(|edge| edge["protocol"] == *protocol)) {
                break;
            }
        }
    })
    .await;
    // The demo stops its fleet, so this comes before any assertion.
    let killed = kill_process(Pid::from_raw(pid.cast_signed()).expect("a process"), Signal::TERM);
    let status = console.process.wait().await.expect("an exit status");
    assert!(seen.is_ok(), "the console did not show all of {wanted:?}");
    assert!(status.success(), "{status}, after {killed:?}");
    assert!(!fleet::block::registry().join(format!("fleets/demo-{pid:08x}")).exists());
}
