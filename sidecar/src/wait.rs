//! `isthmus-sidecar wait`: ends when the sidecar beside it is ready.
//!
//! Kubernetes starts the containers of a pod in order, and the next one when the `postStart` hook of the one before has
//! ended. Where there are no native sidecars, this command as a hook lets the application start after its sidecar.

use std::error::Error;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use bytes::Bytes;
use dial::Dialer;
use http::header::{CONNECTION, HOST};
use http::{Request, StatusCode};
use http_body_util::Empty;

/// Pause between two questions.
const PAUSE: Duration = Duration::from_millis(250);
/// How long one answer may take.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// Waits until the sidecar with this admin listener is ready.
pub async fn wait_until_ready(admin: SocketAddr) {
    let address = if admin.ip().is_unspecified() { loopback_of(admin) } else { admin };
    while !matches!(tokio::time::timeout(ANSWER_TIMEOUT, is_ready(address)).await, Ok(Ok(true))) {
        tokio::time::sleep(PAUSE).await;
    }
}

/// A listener on `[::]` accepts IPv4 too, and not every pod has IPv6.
fn loopback_of(admin: SocketAddr) -> SocketAddr {
    SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), admin.port())
}

async fn is_ready(address: SocketAddr) -> Result<bool, Box<dyn Error + Send + Sync>> {
    let stream = Dialer::unmarked().connect(address).await?;
    let request = Request::get("/readyz").header(HOST, "localhost").header(CONNECTION, "close");
    let request = request.body(Empty::<Bytes>::new())?;
    Ok(http1_client::send(stream, request).await?.status() == StatusCode::OK)
}

#[cfg(test)]
mod tests {
    use telemetry::{Admin, Readiness, Registry, Shutdown};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn it_waits_as_long_as_something_blocks() {
        let readiness = Readiness::new();
        let block = readiness.block("first certificate");
        let listener = TcpListener::bind("0.0.0.0:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        telemetry::spawn(Admin::new(Registry::default(), readiness).serve(listener, Shutdown::manual()));
        assert!(!is_ready(loopback_of(address)).await.unwrap());
        let mut waiting = Box::pin(wait_until_ready(address));
        assert!(tokio::time::timeout(Duration::from_millis(10), &mut waiting).await.is_err());
        drop(block);
        tokio::time::timeout(Duration::from_secs(20), waiting).await.unwrap();
    }
}
