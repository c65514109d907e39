//! Sends one HTTP/1.1 request on a connection that the caller opened.
//!
//! It opens no sockets, because callers differ in how they connect: with a mark, with TLS, in another network namespace,
//! or through a forwarded port. It adds no headers, not even `Host`, and has no timeouts and no limit for bodies. Proxied
//! requests use the pooled client of `crates/proxy` instead.
//!
//! **Invariant:** once the request is written, dropping the future or the response's body closes the connection.

use std::error::Error;

use hyper::body::{Body, Incoming};
use hyper::client::conn::http1::Builder;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};

/// Sends a request, and returns the response with its body unread.
pub async fn send<S, B>(stream: S, request: Request<B>) -> hyper::Result<Response<Incoming>>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    B: Body<Data: Send, Error: Into<Box<dyn Error + Send + Sync>>> + Send + 'static,
{
    send_with(&Builder::new(), stream, request).await
}

/// Like [`send`], with other options than hyper's defaults.
pub async fn send_with<S, B>(options: &Builder, stream: S, request: Request<B>) -> hyper::Result<Response<Incoming>>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    B: Body<Data: Send, Error: Into<Box<dyn Error + Send + Sync>>> + Send + 'static,
{
    let (mut sender, connection) = options.handshake(TokioIo::new(stream)).await?;
    // Errors of the connection also reach the response or its body.
    tokio::spawn(connection);
    sender.send_request(request).await
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use http_body_util::Empty;
    use hyper::body::Bytes;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::time::timeout;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_stalled_server_is_disconnected_when_the_caller_gives_up() {
        for (response, status) in [("", None), ("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf", Some(200))] {
            let (stream, mut server) = tokio::io::duplex(1024);
            let ask = async {
                let response = timeout(Duration::from_secs(1), send(stream, Request::new(Empty::<Bytes>::new()))).await;
                response.ok().map(|response| response.unwrap().status().as_u16())
            };
            let stall = async {
                server.read_u8().await.unwrap();
                server.write_all(response.as_bytes()).await.unwrap();
                timeout(Duration::from_secs(2), server.read_to_end(&mut Vec::new())).await.is_ok()
            };
            assert_eq!(tokio::join!(ask, stall), (status, true), "{response:?}");
        }
    }
}
