//! The kubelet's probes while the agent starts.

use std::os::fd::AsFd as _;

use telemetry::{Admin, Readiness, Registry, Shutdown};
use tokio::net::TcpListener;
use tokio_util::sync::DropGuard;

/// Answers probes, alive but not ready, until the guard is dropped. The first join and the first lists can take longer than a
/// liveness probe waits.
pub(crate) fn answer_probes(admin: &TcpListener, registry: Registry) -> std::io::Result<DropGuard> {
    let listener = TcpListener::from_std(admin.as_fd().try_clone_to_owned()?.into())?;
    let (readiness, shutdown) = (Readiness::new(), Shutdown::manual());
    let guard = shutdown.ended().drop_guard();
    telemetry::spawn(async move {
        let _not_ready = readiness.block("mesh membership and the cluster's objects");
        Admin::new(registry, readiness).serve(listener, shutdown).await
    });
    Ok(guard)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    #[tokio::test]
    async fn an_agent_that_starts_is_alive_and_not_ready() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let _starting = answer_probes(&listener, Registry::new("agent")).expect("it answers");
        for (path, status) in [("healthz", "HTTP/1.1 200"), ("readyz", "HTTP/1.1 503")] {
            let address = listener.local_addr().expect("an address");
            let mut stream = tokio::net::TcpStream::connect(address).await.expect("connected");
            let request = format!("GET /{path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\r\n");
            stream.write_all(request.as_bytes()).await.expect("sent");
            let mut answer = String::new();
            stream.read_to_string(&mut answer).await.expect("an answer");
            assert!(answer.starts_with(status), "{answer}");
        }
    }
}
