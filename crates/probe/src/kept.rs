//! HTTP/1.1 connections to one listener that serve many requests in turn. For thousands of probes, connecting would cost
//! more than asking.

use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep};

/// Maximum size of a response, in bytes.
pub(crate) const BODY_MAX: usize = 64 * 1024 * 1024;
/// An unused connection is closed after one to two times this. An admin listener would count it as a slow client after 5 s.
const IDLE_TIME: Duration = Duration::from_secs(1);

/// One permit for each unused connection of the process, which may have as few as 256 descriptors.
static IDLE_CONNECTIONS: Semaphore = Semaphore::const_new(96);

type Sender = SendRequest<Full<Bytes>>;

/// The connections to one listener. There are never more than there were requests at once. Clones share them.
#[derive(Debug, Clone)]
pub struct KeptConnections {
    address: SocketAddr,
    idle: Arc<Mutex<Vec<Idle>>>,
}

#[derive(Debug)]
struct Idle {
    sender: Sender,
    since: Instant,
    _permit: SemaphorePermit<'static>,
}

/// Why a request has no complete response.
#[derive(Debug)]
pub(crate) enum SendError {
    Connect(std::io::Error),
    Unanswered(hyper::Error),
    Truncated(Box<dyn std::error::Error + Send + Sync>),
}

impl KeptConnections {
    /// It does not connect yet. Needs a tokio runtime around it.
    pub fn to(address: SocketAddr) -> Self {
        let idle = Arc::default();
        tokio::spawn(close_unused(Arc::downgrade(&idle)));
        Self { address, idle }
    }

    /// The address of the listener.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Sends a request that may be sent twice: the listener may close a kept connection just as it is used again.
    pub(crate) async fn send(&self, request: Request<Full<Bytes>>) -> Result<Response<Bytes>, SendError> {
        let kept = self.idle.lock().pop().map(|it| it.sender);
        if let Some(mut sender) = kept
            && sender.ready().await.is_ok()
            && let Ok(response) = sender.send_request(request.clone()).await
        {
            return self.finish(sender, response).await;
        }

        let mut sender = self.connect().await?;
        let response = sender.send_request(request).await.map_err(SendError::Unanswered)?;
        self.finish(sender, response).await
    }

    async fn connect(&self) -> Result<Sender, SendError> {
        let stream = TcpStream::connect(self.address).await.map_err(SendError::Connect)?;
        let _ = stream.set_nodelay(true);

        let (sender, connection) = handshake(TokioIo::new(stream)).await.map_err(SendError::Unanswered)?;
        // Errors of the connection also reach the response or its body.
        tokio::spawn(connection);
        Ok(sender)
    }

    /// Reads the body, and keeps the connection if there is room.
    async fn finish(&self, sender: Sender, response: Response<Incoming>) -> Result<Response<Bytes>, SendError> {
        let (head, body) = response.into_parts();
        let body = Limited::new(body, BODY_MAX).collect().await.map_err(SendError::Truncated)?;

        if let Ok(permit) = IDLE_CONNECTIONS.try_acquire() {
            self.idle.lock().push(Idle { sender, since: Instant::now(), _permit: permit });
        }
        Ok(Response::from_parts(head, body.to_bytes()))
    }
}

async fn close_unused(idle: Weak<Mutex<Vec<Idle>>>) {
    loop {
        sleep(IDLE_TIME).await;
        let Some(idle) = idle.upgrade() else { return };
        idle.lock().retain(|it| it.since.elapsed() < IDLE_TIME);
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    async fn read_request(stream: &mut TcpStream) {
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap());
        }
    }

    async fn answer(stream: &mut TcpStream) {
        read_request(stream).await;
        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok").await.unwrap();
    }

    #[tokio::test]
    async fn a_connection_is_used_again_replaced_if_it_breaks_and_closed_when_unused() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let kept = KeptConnections::to(listener.local_addr().unwrap());
        let serve = async {
            let (mut first, _) = listener.accept().await.unwrap();
            answer(&mut first).await;
            answer(&mut first).await;
            read_request(&mut first).await;
            drop(first);

            let (mut second, _) = listener.accept().await.unwrap();
            answer(&mut second).await;
            assert_eq!(second.read(&mut [0]).await.unwrap(), 0);
        };
        let ask = async {
            for _ in 0..3 {
                assert_eq!(kept.send(Request::default()).await.unwrap().body(), "ok");
            }
        };

        tokio::time::timeout(Duration::from_secs(30), async { tokio::join!(serve, ask) }).await.unwrap();
    }

    #[tokio::test]
    async fn a_new_connection_that_breaks_is_reported() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let kept = KeptConnections::to(listener.local_addr().unwrap());
        let serve = async { read_request(&mut listener.accept().await.unwrap().0).await };

        let ((), sent) = tokio::join!(serve, kept.send(Request::default()));

        assert!(matches!(sent, Err(SendError::Unanswered(_))), "{sent:?}");
    }
}
