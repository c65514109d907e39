//! Handshakes with a timeout, which return a stream and the peer's authenticated identity.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustls::{CertificateError, ClientConfig, ServerConfig};
use rustls_pki_types::{CertificateDer, DnsName, ServerName};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use crate::chain::{PeerIdentity, peer_identity};
use crate::peer_error::PeerError;

/// The name that TLS clients must be given when none is sent. No name is ever checked.
pub const DUMMY_SERVER_NAME: &str = "isthmus.invalid";

/// How long a client whose certificate was rejected may take to close its connection.
const ALERT_WAIT: Duration = Duration::from_millis(500);

/// Why there is no TLS connection.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// We do not trust the peer.
    #[error("the peer was rejected")]
    Peer(#[source] PeerError),
    /// The peer does not trust us, or supports other TLS parameters: it sent an alert.
    #[error("the peer aborted the handshake")]
    Refused(#[source] rustls::Error),
    /// Another failure of the handshake on our side; for a server this includes having no SVID yet.
    #[error("the handshake failed")]
    Handshake(#[source] rustls::Error),
    /// The handshake took longer than allowed.
    #[error("the handshake took longer than {0:?}")]
    Timeout(Duration),
    /// The peer supports none of the protocols that the configuration names.
    #[error("the peer negotiated no application protocol")]
    NoProtocol,
    /// The transport failed or ended.
    #[error("the connection failed during the handshake")]
    Transport(#[source] io::Error),
}

impl TlsError {
    /// Whether a client would see this if something on the way decrypted TLS.
    pub fn suggests_interception(&self) -> bool {
        match self {
            Self::Peer(reason) => !matches!(
                reason,
                PeerError::Expired { .. }
                    | PeerError::NotYetValid { .. }
                    | PeerError::Revoked { .. }
                    | PeerError::NotExpected { .. }
            ),
            Self::Refused(_) | Self::Handshake(_) | Self::NoProtocol => true,
            Self::Timeout(_) | Self::Transport(_) => false,
        }
    }
}

/// Accepts a mutual TLS connection.
pub async fn accept_tls<IO: AsyncRead + AsyncWrite + Unpin>(
    config: Arc<ServerConfig>,
    io: IO,
    handshake_timeout: Duration,
) -> Result<(server::TlsStream<IO>, PeerIdentity), TlsError> {
    let stream = accept_tls_without_client_cert(config, io, handshake_timeout).await?;
    let peer = identity_of(stream.get_ref().1.peer_certificates())?;
    Ok((stream, peer))
}

/// Accepts a TLS connection without a client certificate.
pub async fn accept_tls_without_client_cert<IO: AsyncRead + AsyncWrite + Unpin>(
    config: Arc<ServerConfig>,
    io: IO,
    handshake_timeout: Duration,
) -> Result<server::TlsStream<IO>, TlsError> {
    let requires_alpn = !config.alpn_protocols.is_empty();
    let handshake = async {
        let (error, mut io) = match TlsAcceptor::from(config).accept(io).into_fallible().await {
            Ok(stream) => return Ok(stream),
            Err(failure) => failure,
        };

        // The client has finished its handshake, and is writing. A reset would fail it before it reads the alert, which is all
        // that tells it that it was revoked.
        if matches!(error.get_ref().and_then(|it| it.downcast_ref()), Some(rustls::Error::InvalidCertificate(_))) {
            let _late = tokio::time::timeout(ALERT_WAIT, tokio::io::copy(&mut io, &mut tokio::io::sink())).await;
        }
        Err(error)
    };
    let stream = with_handshake_timeout(handshake_timeout, handshake).await?;
    if requires_alpn && stream.get_ref().1.alpn_protocol().is_none() {
        return Err(TlsError::NoProtocol);
    }
    Ok(stream)
}

/// Opens a TLS connection. That the server accepts *us* shows only with its first bytes: TLS 1.3 has the client finish
/// first.
pub async fn connect_tls<IO: AsyncRead + AsyncWrite + Unpin>(
    config: Arc<ClientConfig>,
    io: IO,
    handshake_timeout: Duration,
) -> Result<(client::TlsStream<IO>, PeerIdentity), TlsError> {
    connect_tls_at(None, config, io, handshake_timeout).await
}

/// The server name (SNI) for `host:port`. Only port 443 gets one, because firewalls and shared load balancers expect it there.
fn server_name(address: &str) -> Option<ServerName<'static>> {
    DnsName::try_from(address.strip_suffix(":443")?.to_owned()).ok().map(ServerName::DnsName)
}

/// As [`connect_tls`], for a hub node or a gateway that was dialled at `address`.
pub async fn connect_tls_at<IO: AsyncRead + AsyncWrite + Unpin>(
    address: Option<&str>,
    mut config: Arc<ClientConfig>,
    io: IO,
    handshake_timeout: Duration,
) -> Result<(client::TlsStream<IO>, PeerIdentity), TlsError> {
    let requires_alpn = !config.alpn_protocols.is_empty();
    let name = address.and_then(server_name);
    if name.is_some() {
        Arc::make_mut(&mut config).enable_sni = true;
    }
    let name = name.or_else(|| DUMMY_SERVER_NAME.try_into().ok());
    let name = name.ok_or_else(|| TlsError::Transport(io::ErrorKind::InvalidInput.into()))?;
    let stream = with_handshake_timeout(handshake_timeout, TlsConnector::from(config).connect(name, io)).await?;
    if requires_alpn && stream.get_ref().1.alpn_protocol().is_none() {
        return Err(TlsError::NoProtocol);
    }
    let peer = identity_of(stream.get_ref().1.peer_certificates())?;
    Ok((stream, peer))
}

/// The authenticated peer of a QUIC connection made with a configuration of [`crate::Credentials`].
pub fn quic_peer(connection: &quinn::Connection) -> Result<PeerIdentity, PeerError> {
    let chain = connection.peer_identity().ok_or(PeerError::NoCertificate)?;
    let chain = chain.downcast::<Vec<CertificateDer<'static>>>().map_err(|_| PeerError::NoCertificate)?;
    peer_identity(&chain)
}

fn identity_of(chain: Option<&[CertificateDer<'static>]>) -> Result<PeerIdentity, TlsError> {
    peer_identity(chain.unwrap_or_default()).map_err(TlsError::Peer)
}

async fn with_handshake_timeout<T>(
    limit: Duration,
    handshake: impl Future<Output = io::Result<T>>,
) -> Result<T, TlsError> {
    match tokio::time::timeout(limit, handshake).await {
        Ok(Ok(stream)) => Ok(stream),
        Ok(Err(error)) => Err(to_tls_error(error)),
        Err(_) => Err(TlsError::Timeout(limit)),
    }
}

/// rustls wraps its errors in `io::Error`; the reason is found again by type, never by its text.
fn to_tls_error(error: io::Error) -> TlsError {
    let Some(tls) = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) else {
        return TlsError::Transport(error);
    };
    match tls {
        rustls::Error::InvalidCertificate(CertificateError::Other(other)) => {
            match other.0.downcast_ref::<PeerError>() {
                Some(reason) => TlsError::Peer(reason.clone()),
                None => TlsError::Handshake(tls.clone()),
            }
        }
        rustls::Error::NoCertificatesPresented => TlsError::Peer(PeerError::NoCertificate),
        rustls::Error::AlertReceived(_) => TlsError::Refused(tls.clone()),
        _ => TlsError::Handshake(tls.clone()),
    }
}

#[cfg(test)]
mod tests;
