//! Finds out without any privilege whether somebody else, the CNI plugin, has applied the ruleset.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use capture_options::Options;
use dial::Dialer;
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep};

use super::chains::VALIDATION_ADDRESS;

/// Delay between connection attempts.
const PAUSE: Duration = Duration::from_millis(200);
/// After this time the log says what it waits for.
const WARNING_TIMEOUT: Duration = Duration::from_secs(5);

/// Waits until a ruleset with [`Options::validation`] is in effect. It takes the sidecar's port, so it runs before that.
pub async fn wait_until_applied(options: &Options) -> io::Result<()> {
    let _listener = TcpListener::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, options.outbound_port))).await?;
    let mut warn_at = Some(Instant::now() + WARNING_TIMEOUT);
    while Dialer::unmarked().connect(VALIDATION_ADDRESS.into()).await.is_err() {
        if warn_at.take_if(|at| *at <= Instant::now()).is_some() {
            tracing::warn!(
                "the pod is waiting because its connections are not captured yet; hint: the node needs a ready \
                 pod of the DaemonSet cni in isthmus-cni"
            );
        }
        sleep(PAUSE).await;
    }
    Ok(())
}
