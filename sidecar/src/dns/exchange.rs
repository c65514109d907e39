//! One query to one server, over the transport that the client chose. The client itself repeats a truncated query over TCP.

use std::io;
use std::net::SocketAddr;

use dial::Dialer;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Transport {
    Udp,
    Tcp,
}

/// Waits for the response without a time limit. Each query has a socket of its own, and so a random port.
pub(super) async fn exchange(
    dialer: Dialer,
    server: SocketAddr,
    query: &[u8],
    transport: Transport,
) -> io::Result<Vec<u8>> {
    if transport == Transport::Tcp {
        let mut stream = dialer.connect(server).await?;
        write_framed(&mut stream, query).await?;
        return read_framed(&mut stream).await;
    }
    let socket = dialer.connect_udp(server).await?;
    socket.send(query).await?;
    loop {
        // Only the pages that a response fills take memory.
        let mut response = Vec::with_capacity(u16::MAX.into());
        socket.recv_buf(&mut response).await?;
        // The first two bytes are the id.
        if response.get(..2) == query.get(..2) {
            return Ok(response);
        }
    }
}

/// Reads a message that follows its length.
pub(super) async fn read_framed(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut message = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut message).await?;
    Ok(message)
}

pub(super) async fn write_framed(stream: &mut TcpStream, message: &[u8]) -> io::Result<()> {
    let length = u16::try_from(message.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), message].concat()).await
}
