//! Waits for what a killed process still holds for a moment when the next one starts at once: the kernel closes its
//! sockets and files only when its last thread is gone.

use std::fmt::Display;
use std::io;
use std::time::Duration;

use tokio::time::Instant;

/// How long a start waits for the previous process.
pub const BIND_RETRY_TIMEOUT: Duration = Duration::from_secs(5);
/// Delay between bind attempts.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// Opens a listener, a socket or another exclusive resource, with retries while another process holds it, for at most
/// [`BIND_RETRY_TIMEOUT`]. Logs once that it waits. Any other error, and the last one, is returned.
pub async fn bind_with_retry<T, F>(what: impl Display, mut bind: impl FnMut() -> F) -> io::Result<T>
where
    F: Future<Output = io::Result<T>>,
{
    let deadline = Instant::now() + BIND_RETRY_TIMEOUT;
    let mut warned = false;
    loop {
        match bind().await {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse && Instant::now() < deadline => {
                if !warned {
                    tracing::warn!(%what, "another process still holds it; waiting for that process to exit");
                    warned = true;
                }
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            done => return done,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failing(kind: io::ErrorKind, times: u32) -> impl FnMut() -> std::future::Ready<io::Result<u32>> {
        let mut attempts = 0;
        move || {
            attempts += 1;
            std::future::ready(if attempts <= times { Err(kind.into()) } else { Ok(attempts) })
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_an_address_in_use_is_retried() {
        assert_eq!(bind_with_retry("a port", failing(io::ErrorKind::AddrInUse, 20)).await.ok(), Some(21));
        let denied = bind_with_retry("a port", failing(io::ErrorKind::PermissionDenied, 1)).await;
        assert_eq!(denied.map_err(|error| error.kind()), Err(io::ErrorKind::PermissionDenied));
    }

    #[tokio::test(start_paused = true)]
    async fn another_process_is_not_waited_for_forever() {
        let began = Instant::now();
        let held = bind_with_retry("a port", failing(io::ErrorKind::AddrInUse, u32::MAX)).await;
        assert_eq!(held.map_err(|error| error.kind()), Err(io::ErrorKind::AddrInUse));
        assert!((5..6).contains(&began.elapsed().as_secs()), "{:?}", began.elapsed());
    }
}
