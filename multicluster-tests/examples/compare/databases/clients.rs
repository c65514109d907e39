//! One session of each protocol. A session sends a query, and waits for the whole answer.

use std::error::Error;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};

use fleet::echo::pb::echo_client::EchoClient;
use fleet::echo::pb::{EchoRequest, EchoResponse};
use futures_util::{SinkExt, StreamExt};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_tungstenite::WebSocketStream;
use tonic::Streaming;

use super::servers::ACCOUNTS;

pub(super) type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

/// The bytes of a value or message.
const PAYLOAD: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Protocol {
    /// Selects one row by its key, as `pgbench -S` does.
    Postgres,
    /// Sets one key.
    Redis,
    WebSocket,
    /// Each session is one bidirectional stream, on a connection of its own.
    GrpcStream,
}

/// The direction of a `COPY`, as its server sees it.
#[derive(Clone, Copy)]
pub(super) enum Transfer {
    ToClient,
    FromClient,
}

pub(super) enum Session {
    Postgres(Postgres),
    Redis(TcpStream),
    WebSocket(Box<WebSocketStream<TcpStream>>),
    GrpcStream(mpsc::Sender<EchoRequest>, Box<Streaming<EchoResponse>>),
}

impl Session {
    /// Connects to `address`. HTTP names the server by its `authority`.
    pub(super) async fn open(protocol: Protocol, address: SocketAddr, authority: &str) -> Result<Self> {
        Ok(match protocol {
            Protocol::Postgres => Self::Postgres(Postgres::open(address).await?),
            Protocol::Redis => Self::Redis(connect(address).await?),
            Protocol::WebSocket => {
                let url = format!("ws://{authority}/");
                Self::WebSocket(Box::new(tokio_tungstenite::client_async(url, connect(address).await?).await?.0))
            }
            Protocol::GrpcStream => {
                let endpoint = tonic::transport::Endpoint::try_from(format!("http://{address}"))?;
                let channel = endpoint.origin(format!("http://{authority}").parse()?).connect().await?;
                let (sender, receiver) = mpsc::channel(1);
                let replies = EchoClient::new(channel).bidi_stream(ReceiverStream::new(receiver)).await?;
                Self::GrpcStream(sender, Box::new(replies.into_inner()))
            }
        })
    }

    pub(super) async fn query(&mut self) -> Result<()> {
        let payload = "x".repeat(PAYLOAD);
        match self {
            Self::Postgres(session) => {
                let id = rand::random_range(1..=ACCOUNTS);
                session.send(b'Q', format!("SELECT balance FROM accounts WHERE id = {id}\0").as_bytes()).await?;
                session.read_until(b'Z').await?;
            }
            Self::Redis(stream) => {
                stream.write_all(format!("SET key {payload}\r\n").as_bytes()).await?;
                let mut answer = [0; 5];
                stream.read_exact(&mut answer).await?;
                if &answer != b"+OK\r\n" {
                    return Err(String::from_utf8_lossy(&answer).into());
                }
            }
            Self::WebSocket(socket) => {
                socket.send(payload.into()).await?;
                socket.next().await.ok_or("the WebSocket has ended")??;
            }
            Self::GrpcStream(requests, replies) => {
                requests.send(EchoRequest { message: payload, count: 0 }).await?;
                replies.message().await?.ok_or("the stream has ended")?;
            }
        }
        Ok(())
    }
}

async fn connect(address: SocketAddr) -> Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// A session in version 3 of PostgreSQL's protocol, for a user without a password.
pub(super) struct Postgres(BufReader<TcpStream>);

impl Postgres {
    pub(super) async fn open(address: SocketAddr) -> Result<Self> {
        let mut session = Self(BufReader::new(connect(address).await?));
        session.0.write_all(&with_length(b"\0\x03\0\0user\0app\0database\0postgres\0\0")?).await?;
        session.read_until(b'Z').await?;
        Ok(session)
    }

    /// Selects one value of 1 MB.
    pub(super) async fn select_large(&mut self) -> Result<()> {
        self.send(b'Q', b"SELECT repeat('x', 1000000)\0").await?;
        self.read_until(b'Z').await
    }

    /// Runs a `COPY` that outlasts any measurement, and counts its bytes.
    pub(super) async fn copy(&mut self, transfer: Transfer, bytes: &AtomicU64) -> Result<()> {
        let (statement, began) = match transfer {
            Transfer::ToClient => ("COPY (SELECT repeat('x', 999) FROM accounts a, accounts b) TO STDOUT\0", b'H'),
            Transfer::FromClient => ("COPY imported FROM STDIN WHERE false\0", b'G'),
        };
        self.send(b'Q', statement.as_bytes()).await?;
        self.read_until(began).await?;

        let mut buffer = format!("{}\n", "x".repeat(999)).repeat(64).into_bytes();
        loop {
            let count = match transfer {
                Transfer::ToClient => self.0.read(&mut buffer).await?,
                Transfer::FromClient => self.send(b'd', &buffer).await.map(|()| buffer.len())?,
            };
            if count == 0 {
                return Err("the COPY has ended".into());
            }
            bytes.fetch_add(count as u64, Ordering::Relaxed);
        }
    }

    async fn send(&mut self, kind: u8, body: &[u8]) -> Result<()> {
        Ok(self.0.write_all(&[&[kind][..], &with_length(body)?].concat()).await?)
    }

    /// Reads messages up to one of this kind.
    async fn read_until(&mut self, wanted: u8) -> Result<()> {
        loop {
            let kind = self.0.read_u8().await?;
            let mut body = vec![0; self.0.read_u32().await?.saturating_sub(4) as usize];
            self.0.read_exact(&mut body).await?;
            match kind {
                b'E' => return Err(String::from_utf8_lossy(&body).into()),
                _ if kind == wanted => return Ok(()),
                _ => {}
            }
        }
    }
}

/// The length includes its own four bytes.
fn with_length(body: &[u8]) -> Result<Vec<u8>> {
    Ok([&u32::try_from(body.len() + 4)?.to_be_bytes()[..], body].concat())
}
