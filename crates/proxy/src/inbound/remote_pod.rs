//! Whether an engine still reaches a pod that it serves over the network, as a gateway does for an unmeshed pod.
//!
//! The engine answers the pings of its clients itself, so they cannot see that this last hop is broken.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Mutex, Notify};
use tokio::time::{sleep, timeout};

/// A connection that takes longer counts as failed.
const SLOW_CONNECT: Duration = Duration::from_secs(1);
/// After this time without a response, a test shows whether the application or the network is slow.
const SLOW_RESPONSE: Duration = Duration::from_millis(500);
/// The pause between two tests.
const TEST_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct RemotePod {
    report: Box<dyn Fn(SocketAddr) + Send + Sync>,
    /// A closed port must not disturb the clients of the others.
    ports: parking_lot::Mutex<BTreeMap<u16, Arc<Port>>>,
}

#[derive(Default)]
struct Port {
    unreached: Notify,
    testing: Arc<Mutex<()>>,
}

impl RemotePod {
    pub(super) fn new(report: impl Fn(SocketAddr) + Send + Sync + 'static) -> Arc<Self> {
        Arc::new(Self { report: Box::new(report), ports: parking_lot::Mutex::default() })
    }

    /// Resolves when the clients of a port should connect again, perhaps through another gateway.
    pub(super) async fn unreached(&self, port: u16) {
        self.port(port).unreached.notified().await;
    }

    fn port(&self, number: u16) -> Arc<Port> {
        Arc::clone(self.ports.lock().entry(number).or_default())
    }

    /// Waits for a connection, and reports the address if it fails or is slow.
    pub(super) async fn watch_connect<T, E>(
        &self,
        address: SocketAddr,
        connecting: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        let mut connecting = pin!(connecting);
        let prompt = timeout(SLOW_CONNECT, &mut connecting).await;
        if !matches!(prompt, Ok(Ok(_))) {
            (self.report)(address);
            self.port(address.port()).unreached.notify_waiters();
        }
        match prompt {
            Ok(connected) => connected,
            Err(_) => connecting.await,
        }
    }

    /// Tries an empty connection to an HTTP port, whose pooled connections would each cost a request to find out.
    pub(super) fn test(self: &Arc<Self>, address: SocketAddr) {
        let Ok(turn) = Arc::clone(&self.port(address.port()).testing).try_lock_owned() else { return };
        let pod = Arc::clone(self);
        telemetry::spawn(async move {
            let connecting = async { timeout(SLOW_CONNECT, dial::Dialer::unmarked().connect(address)).await? };
            drop(pod.watch_connect(address, connecting).await);
            sleep(TEST_INTERVAL).await;
            drop(turn);
        });
    }
}

/// Runs beside a request, and tests the pod if there is one and the response is slow.
pub(super) async fn test_when_slow<T>(pod: Option<&Arc<RemotePod>>, address: SocketAddr) -> T {
    if let Some(pod) = pod {
        // Boxed, because a sidecar never needs it.
        Box::pin(sleep(SLOW_RESPONSE)).await;
        pod.test(address);
    }
    std::future::pending().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_closed_port_does_not_disturb_the_clients_of_another() {
        let pod = RemotePod::new(|_| {});
        let is_told = async |port| timeout(SLOW_CONNECT, pod.unreached(port)).await.is_ok();
        let refused = pod.watch_connect("127.0.0.1:81".parse().unwrap(), async { Err::<(), ()>(()) });
        assert_eq!(tokio::join!(biased; is_told(80), is_told(81), refused), (false, true, Err(())));
    }
}
