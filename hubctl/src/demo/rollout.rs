//! Restarts every gateway in turn below one open TCP connection.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fleet::Fleet;
use probe::call::{Tunnel, connect};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep, timeout};

use super::clock::Clock;
use super::report::RolloutReport;
use super::requests::FROM;

const ECHO_HOST: &str = "reviews.default.svc.clusterset.local";
const ECHO_PORT: u16 = 9100;
const MESSAGE_INTERVAL: Duration = Duration::from_millis(10);
const ECHO_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn run(fleet: &Fleet, clock: Clock) -> Result<RolloutReport> {
    clock.print(&format!("opening one TCP connection from {FROM} to {ECHO_HOST}:{ECHO_PORT}"));
    let mut connection = connect(fleet.meshed_pod(FROM)?.1.proxy(), ECHO_HOST, ECHO_PORT).await?;
    let gateways = fleet.gateway_names();
    let mut report = RolloutReport { restarts: gateways.len(), ..RolloutReport::default() };
    let is_done = AtomicBool::new(false);
    let restart = async {
        for gateway in &gateways {
            clock.print(&format!("restarting {gateway} (SIGTERM)"));
            fleet.terminate(&[gateway]).await?;
            fleet.start_again(&[gateway]).await?;
        }
        is_done.store(true, Ordering::Relaxed);
        anyhow::Ok(())
    };
    let talk = async {
        while !is_done.load(Ordering::Relaxed) {
            sleep(MESSAGE_INTERVAL).await;
            echo(&mut connection, &mut report).await.context("the connection did not survive the restarts")?;
        }
        Ok(())
    };
    tokio::try_join!(restart, talk)?;
    let RolloutReport { restarts, messages, longest_wait_ms } = report;
    clock.print(&format!(
        "the connection survived {restarts} restarts: {messages} messages echoed, longest wait {longest_wait_ms:.0} ms"
    ));
    Ok(report)
}

async fn echo(connection: &mut Tunnel, report: &mut RolloutReport) -> Result<()> {
    let began = Instant::now();
    connection.write_u64(report.messages).await?;
    let echoed = timeout(ECHO_TIMEOUT, connection.read_u64()).await??;
    ensure!(echoed == report.messages, "message {echoed} arrived in place of {}", report.messages);
    report.messages += 1;
    report.longest_wait_ms = report.longest_wait_ms.max(began.elapsed().as_secs_f64() * 1000.0);
    Ok(())
}
