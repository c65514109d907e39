//! How the engine inside an east-west gateway reaches that gateway's tunnels: through memory, without a socket or TLS.

use tokio::io::DuplexStream;
use tokio::sync::mpsc;

use crate::error::UpstreamError;

/// What each direction holds before its writer waits. Both ends read at once, so this only limits a batch.
const BUFFER_BYTES: usize = 256 << 10;

/// The gateway in whose process an engine runs.
#[derive(Debug, Clone)]
pub struct OwnGateway {
    /// Its name in the view.
    pub name: String,
    /// Takes the gateway's end of each new connection, until the gateway drains.
    pub connections: mpsc::UnboundedSender<DuplexStream>,
}

impl OwnGateway {
    pub(super) fn connect(&self) -> Result<DuplexStream, UpstreamError> {
        let (engine, gateway) = tokio::io::duplex(BUFFER_BYTES);
        let sent = self.connections.send(gateway);
        sent.map(|()| engine).map_err(|_| UpstreamError::connect(format!("the gateway {} is draining", self.name)))
    }
}
