//! TCP connections: bounded in number (in total and per client), in duration and in pipelined queries.

use std::collections::HashMap;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::message::{QueryProgress, Transport};
use crate::shim::Shim;

/// The connection cap of the TCP listener.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConnectionCap {
    /// Maximum concurrent connections.
    pub connections: usize,
    /// Maximum concurrent connections per client address.
    pub per_client: usize,
}

impl Default for ConnectionCap {
    fn default() -> Self {
        Self { connections: settings::dns::TCP_CONNECTIONS, per_client: settings::dns::TCP_CONNECTIONS_PER_CLIENT }
    }
}

/// Idle connections are closed after this time (RFC 7766 recommends seconds).
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for reading one query, so that slow clients do not hold connections.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for writing one response.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum size of a query. Usual ones have some hundred bytes.
const QUESTION_MAX: usize = 4096;
/// Maximum responses queued for a connection, and maximum queries of it that wait for upstreams.
const MAX_PIPELINED: usize = 16;

/// Accepts connections until the task ends.
pub(super) async fn listen(
    shim: Arc<Shim>,
    listener: TcpListener,
    limits: ConnectionCap,
    tasks: TaskTracker,
    ended: CancellationToken,
) {
    let limiter = ConnectionLimiter { taken: Arc::default(), limits };
    loop {
        let (stream, client) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                // Usually file descriptors are exhausted; they become free when other connections close.
                telemetry::warn_accept_failed("dns", &error);
                tokio::time::sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let Some(permit) = limiter.try_acquire(client.ip()) else {
            shim.metrics.refused_connection();
            continue;
        };
        let (shim, ended) = (Arc::clone(&shim), ended.clone());
        tasks.spawn(async move {
            tokio::select! {
                () = serve_connection(shim, stream) => {}
                () = ended.cancelled() => {}
            }
            drop(permit);
        });
    }
}

/// Reads queries and writes each response as soon as it is ready (RFC 7766, section 6.2.1.1).
async fn serve_connection(shim: Arc<Shim>, stream: TcpStream) {
    let (mut reader, writer) = stream.into_split();
    let (answers, queue) = mpsc::channel::<Vec<u8>>(MAX_PIPELINED);
    let writing = write(writer, queue);
    let reading = async {
        let mut waiting = tokio::task::JoinSet::new();
        while let Ok(Some(question)) = read(&mut reader).await {
            let sent = match shim.begin(&question, Transport::Tcp) {
                QueryProgress::Ignored => break,
                QueryProgress::Answered(answer) => answers.send(answer).await,
                QueryProgress::Waiting(question) => {
                    if waiting.len() >= MAX_PIPELINED {
                        let _done = waiting.join_next().await;
                    }
                    let (shim, answers) = (Arc::clone(&shim), answers.clone());
                    waiting.spawn(async move {
                        let answer = shim.finish(*question).await;
                        let _gone = answers.send(answer).await;
                    });
                    Ok(())
                }
            };
            while waiting.try_join_next().is_some() {}
            if sent.is_err() {
                break;
            }
        }
        while waiting.join_next().await.is_some() {}
        drop(answers);
    };
    tokio::pin!(writing);
    tokio::select! {
        () = &mut writing => {}
        () = reading => writing.await,
    }
}

/// The next query; `None` at the end of the stream.
async fn read(reader: &mut OwnedReadHalf) -> io::Result<Option<Vec<u8>>> {
    let mut first = [0; 1];
    if timeout(IDLE_TIMEOUT, reader.read(&mut first)).await?? == 0 {
        return Ok(None);
    }
    let rest = async {
        let length = usize::from(u16::from_be_bytes([first[0], reader.read_u8().await?]));
        if length > QUESTION_MAX {
            return Err(io::Error::from(io::ErrorKind::InvalidData));
        }
        let mut question = vec![0; length];
        reader.read_exact(&mut question).await?;
        Ok(question)
    };
    timeout(READ_TIMEOUT, rest).await?.map(Some)
}

async fn write(mut writer: OwnedWriteHalf, mut queue: mpsc::Receiver<Vec<u8>>) {
    while let Some(answer) = queue.recv().await {
        let Ok(length) = u16::try_from(answer.len()) else { return };
        let mut framed = length.to_be_bytes().to_vec();
        framed.extend_from_slice(&answer);
        match timeout(WRITE_TIMEOUT, writer.write_all(&framed)).await {
            Ok(Ok(())) => {}
            _ => return,
        }
    }
}

/// Counts connections per client address.
struct ConnectionLimiter {
    taken: Arc<Mutex<HashMap<IpAddr, usize>>>,
    limits: ConnectionCap,
}

struct ConnectionPermit {
    taken: Arc<Mutex<HashMap<IpAddr, usize>>>,
    client: IpAddr,
}

impl ConnectionLimiter {
    fn try_acquire(&self, client: IpAddr) -> Option<ConnectionPermit> {
        let mut taken = self.taken.lock();
        let (all, own) = (taken.values().sum::<usize>(), taken.get(&client).copied().unwrap_or(0));
        if all >= self.limits.connections || own >= self.limits.per_client {
            return None;
        }
        *taken.entry(client).or_default() += 1;
        Some(ConnectionPermit { taken: Arc::clone(&self.taken), client })
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        let mut taken = self.taken.lock();
        if let Some(own) = taken.get_mut(&self.client) {
            *own -= 1;
            if *own == 0 {
                taken.remove(&self.client);
            }
        }
    }
}
