//! The end of a connection that opens streams.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use identity::Side;
use mesh::transport::Transport;
use proxy::hbone::H2Client;
use proxy::io::stream::Io;
use proxy::transport::renewal::Renewing;
use quinn::VarInt;

use super::quic::failure;
use super::quic::loss_probing::loss_probe;
use super::settings::TunnelSettings;
use super::stream::{ConnectionFlows, TunnelIo};
use super::tcp::{Counting, SocketBytes, http2_settings};
use crate::records::wire_meter::WireTotals;

/// The authority of CONNECT: the remote gateway itself, which reads the stream's first frame only.
const AUTHORITY: &str = "gateway.isthmus.invalid:15443";

/// A connection over either transport; clones share it.
#[derive(Debug, Clone)]
pub(crate) enum Opener {
    Quic(quinn::Connection),
    Tcp { hbone: H2Client, remote: SocketAddr, bytes: Arc<SocketBytes> },
}

impl Opener {
    /// Starts HTTP/2 on a connection that `remote` has dialled.
    pub(crate) async fn over_accepted(
        stream: Renewing<impl Io>,
        remote: SocketAddr,
        settings: &TunnelSettings,
    ) -> Result<Self, String> {
        let (stream, bytes) = Counting::new(stream.with_http2_side(Side::Client));
        Self::over_tcp(stream, remote, bytes, settings).await
    }

    /// Starts HTTP/2 on a connection to `remote`.
    pub(crate) async fn over_tcp(
        stream: impl Io,
        remote: SocketAddr,
        bytes: Arc<SocketBytes>,
        settings: &TunnelSettings,
    ) -> Result<Self, String> {
        let hbone = H2Client::handshake(stream, &http2_settings(settings)).await;
        Ok(Self::Tcp { hbone: hbone.map_err(|error| error.to_string())?, remote, bytes })
    }

    pub(crate) async fn open(&self, flows: &ConnectionFlows) -> Result<TunnelIo, String> {
        match self {
            Self::Quic(connection) => {
                let (send, recv) = connection.open_bi().await.map_err(|error| error.to_string())?;
                Ok(TunnelIo::quic(send, recv, flows))
            }
            Self::Tcp { hbone, .. } => {
                // The remote gateway answers every CONNECT with 200; the frames inside say whether the flow is accepted.
                let connecting = hbone.connect(AUTHORITY, Vec::new()).await.map_err(|error| error.to_string())?;
                Ok(TunnelIo::tcp(connecting.io, flows))
            }
        }
    }

    pub(crate) fn transport(&self) -> Transport {
        match self {
            Self::Quic(_) => Transport::Quic,
            Self::Tcp { .. } => Transport::Tcp,
        }
    }

    /// For what only QUIC measures.
    pub(crate) fn quic(&self) -> Option<&quinn::Connection> {
        match self {
            Self::Quic(connection) => Some(connection),
            Self::Tcp { .. } => None,
        }
    }

    pub(crate) fn remote_address(&self) -> SocketAddr {
        match self {
            Self::Quic(connection) => connection.remote_address(),
            Self::Tcp { remote, .. } => *remote,
        }
    }

    pub(crate) fn totals(&self) -> WireTotals {
        match self {
            Self::Quic(connection) => (&connection.stats()).into(),
            Self::Tcp { bytes, .. } => bytes.totals(),
        }
    }

    /// When the peer last showed that it hears this end.
    pub(crate) fn answered_at(&self) -> Option<Instant> {
        match self {
            Self::Quic(connection) => loss_probe(connection).map(|it| it.acked_at()),
            Self::Tcp { bytes, .. } => bytes.received_at.get(),
        }
    }

    /// The real RTT, while that of QUIC includes an outage.
    pub(crate) fn corrected_rtt(&self) -> Option<Duration> {
        loss_probe(self.quic()?)?.corrected_rtt()
    }

    /// Whether HTTP/2 takes no more streams. One that was opened while the GOAWAY was under way fails unprocessed.
    pub(crate) fn is_going_away(&self) -> bool {
        matches!(self, Self::Tcp { hbone, .. } if !hbone.is_usable())
    }

    pub(crate) fn is_closed(&self) -> bool {
        match self {
            Self::Quic(connection) => connection.close_reason().is_some(),
            Self::Tcp { hbone, .. } => hbone.is_closed(),
        }
    }

    /// Resolves with the reason when the connection has ended.
    pub(crate) async fn closed(&self) -> String {
        match self {
            Self::Quic(connection) => failure::describe(&connection.closed().await),
            Self::Tcp { hbone, .. } => {
                hbone.closed().await;
                "the TCP connection ended".to_owned()
            }
        }
    }

    /// Closes the connection with all its streams.
    pub(crate) fn close(&self, code: u32, reason: &str) {
        match self {
            Self::Quic(connection) => connection.close(VarInt::from_u32(code), reason.as_bytes()),
            Self::Tcp { hbone, .. } => hbone.abort(),
        }
    }
}
