//! Waits until processes are ready, with a deadline, and reports what is missing.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use tokio::net::TcpStream;
use tokio::time::Instant;

use crate::http;
use crate::layout::Layout;
use crate::plan::{ProcessPlan, ReadyCheck};
use crate::process::PidRecord;

/// Interval between polls.
pub const POLL_INTERVAL: Duration = Duration::from_millis(40);
/// Timeout of one poll.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Whether a process is ready; `Err` contains what is missing.
pub async fn is_ready(layout: &Layout, process: &ProcessPlan) -> Result<(), String> {
    match &process.ready {
        ReadyCheck::Admin(address) => match http::get(*address, "/readyz", PROBE_TIMEOUT).await {
            Ok((status, _)) if status.is_success() => Ok(()),
            Ok((_, body)) => Err(blockers(&body)),
            Err(error) => Err(error.to_string()),
        },
        ReadyCheck::NamespaceReady => match PidRecord::load(&layout.pid(&process.name)) {
            Some(record) if record.is_namespace_ready() => Ok(()),
            _ => Err("its namespace is not set up".to_owned()),
        },
        ReadyCheck::ControlSocket => match std::os::unix::net::UnixStream::connect(layout.control(&process.name)) {
            Ok(_) => Ok(()),
            Err(error) => Err(format!("its control socket does not accept connections: {error}")),
        },
        ReadyCheck::ListeningPorts(ports) => {
            let listening = PidRecord::load(&layout.pid(&process.name)).map(|record| record.listening());
            match ports.iter().find(|port| !listening.as_ref().is_some_and(|listening| listening.contains(port))) {
                Some(port) => Err(format!("nothing listens on port {port}")),
                None => Ok(()),
            }
        }
        ReadyCheck::AcceptingTcp(addresses) => {
            for address in addresses {
                let connected = tokio::time::timeout(PROBE_TIMEOUT, TcpStream::connect(address)).await;
                if !matches!(connected, Ok(Ok(_))) {
                    return Err(format!("nothing accepts connections on {address}"));
                }
            }
            Ok(())
        }
    }
}

/// The missing conditions in the body of `/readyz`, as text; a body of another form is returned as it is.
fn blockers(body: &[u8]) -> String {
    let parsed: Option<serde_json::Value> = serde_json::from_slice(body).ok();
    let listed = parsed.as_ref().and_then(|value| value["blockers"].as_array());
    let words: Vec<_> = listed.into_iter().flatten().filter_map(|blocker| blocker.as_str()).collect();
    if words.is_empty() { String::from_utf8_lossy(body).trim().to_owned() } else { words.join(", ") }
}

/// Waits until a process is ready. Fails at once if it ends, and at the deadline; both with the end of its log.
pub async fn until_ready(layout: &Layout, process: &ProcessPlan, deadline: Instant) -> Result<()> {
    loop {
        let lacking = match is_ready(layout, process).await {
            Ok(()) => return Ok(()),
            Err(lacking) => lacking,
        };
        let alive = PidRecord::load(&layout.pid(&process.name)).is_some_and(|record| record.is_alive());
        let log = layout.log(&process.name);
        if !alive {
            let message = format!("{} exited during startup{}", process.name, tail(&log));
            return Err(Hint::error(message, format!("its log is {}", log.display())));
        }
        if Instant::now() >= deadline {
            let message = format!("timed out waiting for {} to become ready: {lacking}{}", process.name, tail(&log));
            return Err(Hint::error(message, format!("its log is {}", log.display())));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Waits until all are ready, reporting each as it becomes ready.
pub async fn until_all_ready(layout: &Layout, processes: &[ProcessPlan], deadline: Instant) -> Result<()> {
    let mut waiting = tokio::task::JoinSet::new();
    for process in processes {
        let (layout, process) = (layout.clone(), process.clone());
        waiting.spawn(async move { until_ready(&layout, &process, deadline).await });
    }
    while let Some(done) = waiting.join_next().await {
        done??;
    }
    Ok(())
}

/// The last lines of a log, indented for an error message.
pub fn tail(log: &Path) -> String {
    last_lines(&String::from_utf8_lossy(&std::fs::read(log).unwrap_or_default()))
}

/// Leaves out backtraces, which would hide the message that they follow.
fn last_lines(text: &str) -> String {
    let lines: Vec<&str> = text.lines().rev().filter(|line| !is_stack_frame(line)).take(8).collect();
    lines.iter().rev().map(|line| format!("\n  | {line}")).collect()
}

/// `  12: function`, or its location `      at file:line`.
fn is_stack_frame(line: &str) -> bool {
    let is_numbered = line.trim_start().split_once(": ").is_some_and(|(number, _)| number.parse::<u32>().is_ok());
    line.starts_with(' ') && (is_numbered || line.trim_start().starts_with("at "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backtrace_does_not_hide_the_message() {
        let frames: String =
            (0..40).map(|at| format!("{at:4}: hub::run\n             at ./src/main.rs:7:5\n")).collect();
        let log = format!("thread 'main' panicked\nstack backtrace:\n{frames}");
        assert_eq!(last_lines(&log), "\n  | thread 'main' panicked\n  | stack backtrace:");
    }

    #[test]
    fn missing_conditions_are_reported_as_text() {
        assert_eq!(blockers(br#"{"ready":false,"blockers":["draining","no view"]}"#), "draining, no view");
        assert_eq!(blockers(b"not ready\n"), "not ready");
    }
}
