//! Connecting to the first of several addresses that answers (RFC 8305, section 5).

use std::net::SocketAddr;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;

/// The head start of each attempt. Over UDP a dead address is only silent, so no attempt is waited for to its end.
const ATTEMPT_DELAY: Duration = Duration::from_millis(250);

/// The first connection that any address gives; the other attempts are dropped. If all fail, the reason of each.
pub(crate) async fn first_to_connect<T, F>(
    addresses: Vec<SocketAddr>,
    connect: impl Fn(SocketAddr) -> F,
) -> Result<T, String>
where
    F: Future<Output = Result<T, String>>,
{
    let several = addresses.len() > 1;
    let attempt = |address| {
        let connecting = connect(address);
        async move { connecting.await.map_err(|error| if several { format!("{address}: {error}") } else { error }) }
    };
    let raced = race(addresses.into_iter().map(attempt), ATTEMPT_DELAY).await;
    raced.map_err(|errors| if errors.is_empty() { "the name has no address".to_owned() } else { errors.join("; ") })
}

/// Begins each attempt when another has failed, or after the `head_start` of the one before it. Returns the first success,
/// or else all errors.
pub(crate) async fn race<T, F: Future<Output = Result<T, String>>>(
    mut untried: impl ExactSizeIterator<Item = F>,
    head_start: Duration,
) -> Result<T, Vec<String>> {
    let mut attempts = FuturesUnordered::new();
    let mut errors = Vec::new();
    loop {
        attempts.extend(untried.next());
        tokio::select! {
            biased;
            ended = attempts.next() => match ended {
                Some(Ok(connection)) => return Ok(connection),
                Some(Err(error)) => errors.push(error),
                None => return Err(errors),
            },
            () = tokio::time::sleep(head_start), if untried.len() > 0 => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{Instant, sleep};

    use super::*;

    const REFUSES: u16 = 1;
    const SILENT: u16 = 2;
    const ANSWERS: u16 = 3;
    const SLOW: u16 = 4;

    /// The port that was connected to, and the milliseconds that it took.
    async fn race(ports: &[u16]) -> (Result<u16, String>, u128) {
        let begun = Instant::now();
        let addresses = ports.iter().map(|port| SocketAddr::from(([192, 0, 2, 1], *port))).collect();
        let connect = |address: SocketAddr| async move {
            match address.port() {
                REFUSES => return Err("refused".to_owned()),
                SILENT => std::future::pending().await,
                SLOW => sleep(Duration::from_secs(1)).await,
                _ => {}
            }
            Ok(address.port())
        };
        (first_to_connect(addresses, connect).await, begun.elapsed().as_millis())
    }

    #[tokio::test(start_paused = true)]
    async fn one_address_that_answers_is_enough() {
        assert_eq!(race(&[ANSWERS, SILENT]).await, (Ok(ANSWERS), 0));
        assert_eq!(race(&[REFUSES, REFUSES, ANSWERS]).await, (Ok(ANSWERS), 0));
        assert_eq!(race(&[SILENT, SILENT, ANSWERS]).await, (Ok(ANSWERS), 500));
        assert_eq!(race(&[SLOW, SILENT, REFUSES]).await, (Ok(SLOW), 1000));
    }

    #[tokio::test(start_paused = true)]
    async fn a_failure_names_every_address() {
        assert_eq!(race(&[REFUSES, REFUSES]).await.0.unwrap_err(), "192.0.2.1:1: refused; 192.0.2.1:1: refused");
        assert_eq!(race(&[REFUSES]).await.0.unwrap_err(), "refused");
        assert_eq!(race(&[]).await.0.unwrap_err(), "the name has no address");
    }
}
