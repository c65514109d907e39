//! What the clients of all protocols share: the description of a call, its connection and its reply.

use std::net::SocketAddr;
use std::str::FromStr;
use std::time::Duration;

use anyhow::{Context, Result};
use bytes::Bytes;
use hint::Hint;
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri};
use tokio::io::{AsyncRead, AsyncWrite};

/// A connection to a process of the mesh: a socket, or a port that is forwarded.
pub trait Stream: AsyncRead + AsyncWrite + Unpin + Send + 'static {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send + 'static> Stream for S {}

/// The protocol of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallProtocol {
    /// HTTP/1.1, absolute form to the sidecar.
    Http1,
    /// HTTP/2 by prior knowledge inside a CONNECT tunnel.
    Http2,
    /// `isthmus.echo.v1.Echo` over HTTP/2 inside a CONNECT tunnel.
    Grpc,
    /// The body as bytes inside a CONNECT tunnel, half-closed, then everything that the server returns.
    Tcp,
}

impl FromStr for CallProtocol {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        Ok(match text {
            "http1" | "http" => Self::Http1,
            "h2" | "http2" => Self::Http2,
            "grpc" => Self::Grpc,
            "tcp" => Self::Tcp,
            _ => return Err(format!("unknown protocol {text:?}; use http1, h2, grpc or tcp")),
        })
    }
}

/// One call.
#[derive(Debug, Clone)]
pub struct Call {
    /// The sidecar's explicit proxy.
    pub proxy: SocketAddr,
    /// The URL; TCP uses only its host and port.
    pub url: Uri,
    /// HTTP method.
    pub method: Method,
    /// Request headers.
    pub headers: HeaderMap,
    /// Request body; the message of gRPC; the bytes of TCP.
    pub body: Bytes,
    /// The protocol in which the request is sent.
    pub protocol: CallProtocol,
    /// How long the whole call may take.
    pub timeout: Duration,
}

/// The response that a call received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reply {
    /// HTTP status; `None` for TCP.
    pub status: Option<StatusCode>,
    /// gRPC status code and message.
    pub grpc_status: Option<(i32, String)>,
    /// Response headers.
    pub headers: HeaderMap,
    /// The body; one line of JSON per message for gRPC.
    pub body: Bytes,
    /// Response trailers.
    pub trailers: HeaderMap,
}

impl Call {
    /// A GET over HTTP/1.1.
    pub fn get(proxy: SocketAddr, url: &str) -> Result<Self> {
        Ok(Self {
            proxy,
            url: parse_url(url)?,
            method: Method::GET,
            headers: HeaderMap::new(),
            body: Bytes::new(),
            protocol: CallProtocol::Http1,
            timeout: Duration::from_secs(30),
        })
    }

    /// Adds a header given as `name: value`.
    pub fn header(&mut self, text: &str) -> Result<()> {
        let malformed = || Hint::error(format!("invalid header {text:?}"), "use the format `name: value`");
        let (name, value) = text.split_once(':').ok_or_else(malformed)?;
        let name = HeaderName::from_str(name.trim()).map_err(|_| malformed())?;
        self.headers.append(name, HeaderValue::from_bytes(value.trim().as_bytes()).map_err(|_| malformed())?);
        Ok(())
    }

    /// Host and port, with the scheme's port as default.
    pub fn authority(&self) -> Result<(String, u16)> {
        let host = self.url.host().context("the URL has no host")?;
        let default = if self.url.scheme_str() == Some("https") { 443 } else { 80 };
        Ok((host.to_owned(), self.url.port_u16().unwrap_or(default)))
    }
}

/// Parses a URL; `host:port` alone is taken as `http://host:port/`.
pub fn parse_url(text: &str) -> Result<Uri> {
    let full = if text.contains("://") { text.to_owned() } else { format!("http://{text}") };
    let parsed = full.parse::<Uri>().ok().filter(|uri| uri.host().is_some());
    parsed.ok_or_else(|| {
        let hint = "use a URL such as http://reviews.default.svc.clusterset.local:9080/x";
        Hint::error(format!("invalid URL {text:?}"), hint)
    })
}
