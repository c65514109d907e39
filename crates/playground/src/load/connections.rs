//! Keep-alive connections of a load, reused last in, first out.

use std::net::SocketAddr;

use bytes::Bytes;
use fleet::echo::{EchoAnswer, Whoami};
use http::{HeaderValue, Request, Uri, header};
use http_body_util::{BodyExt, Empty};
use hyper::client::conn::http1::SendRequest;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::net::TcpStream;

/// How the requests of a load leave.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Via {
    /// Through the explicit proxy of a sidecar.
    Proxy(SocketAddr),
    /// To the host of the URL, as an application sends them whose connections are captured.
    Direct {
        /// Without it each request resolves the name and opens a connection.
        keep_alive: bool,
    },
}

/// Why a request has no response.
#[derive(Debug, thiserror::Error)]
pub(super) enum SendError {
    /// The name has no address, or nothing accepts there.
    #[error("cannot connect: {0}")]
    Connect(std::io::Error),
    /// The connection broke before or during the response.
    #[error("the connection to the sidecar broke: {0}")]
    Broken(hyper::Error),
    /// The URL cannot be sent.
    #[error("the URL has no host")]
    Url,
}

type Sender = SendRequest<Empty<Bytes>>;

#[derive(Debug)]
pub(super) struct Connections {
    via: Via,
    url: Uri,
    idle: Mutex<Vec<Sender>>,
}

impl Connections {
    pub(super) fn new(via: Via, url: Uri) -> Self {
        Self { via, url, idle: Mutex::new(Vec::new()) }
    }

    /// Sends one request and reads the response; the connection is kept for the next one.
    pub(super) async fn send(&self) -> Result<(u16, Whoami), SendError> {
        let authority = self.url.authority().ok_or(SendError::Url)?;
        let host = HeaderValue::from_str(authority.as_str()).map_err(|_| SendError::Url)?;
        let mut sender = match self.idle() {
            Some(sender) => sender,
            None => self.open().await?,
        };
        let mut request = Request::new(Empty::new());
        *request.uri_mut() = match self.via {
            Via::Proxy(_) => self.url.clone(),
            Via::Direct { .. } => self.url.path_and_query().cloned().map(Uri::from).unwrap_or_default(),
        };
        request.headers_mut().insert(header::HOST, host);
        let response = sender.send_request(request).await.map_err(SendError::Broken)?;
        let status = response.status().as_u16();
        let body = response.into_body().collect().await.map_err(SendError::Broken)?.to_bytes();
        let answer: EchoAnswer = serde_json::from_slice(&body).unwrap_or_default();
        if self.via != (Via::Direct { keep_alive: false }) {
            self.idle.lock().push(sender);
        }
        Ok((status, answer.whoami))
    }

    /// A connection that is still open, the one used last first.
    fn idle(&self) -> Option<Sender> {
        let mut idle = self.idle.lock();
        idle.retain(|sender| !sender.is_closed());
        let ready = idle.iter().rposition(Sender::is_ready)?;
        Some(idle.remove(ready))
    }

    async fn open(&self) -> Result<Sender, SendError> {
        let host = self.url.host().ok_or(SendError::Url)?;
        let stream = match self.via {
            Via::Proxy(proxy) => TcpStream::connect(proxy).await,
            Via::Direct { .. } => TcpStream::connect(format!("{host}:{}", self.url.port_u16().unwrap_or(80))).await,
        };
        let stream = stream.map_err(SendError::Connect)?;
        let _ = stream.set_nodelay(true);
        let handshake = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await;
        let (sender, connection) = handshake.map_err(SendError::Broken)?;
        tokio::spawn(connection);
        Ok(sender)
    }
}
