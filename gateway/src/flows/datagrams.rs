//! Datagrams of UDP flows, on the side channel of their streams (RFC 9221).
//!
//! A UDP flow is a stream of capsules (RFC 9297) that gateways cannot read: TLS of the two sidecars, and datagrams that
//! they have encrypted. A gateway sends each datagram that fits as a QUIC datagram, which waits for no lost packet
//! before it, and the others on the stream. Over TCP all go on the stream. On the wire a datagram begins with the index
//! of its stream (the quarter stream id of RFC 9297, section 2.1).

use std::io;

use bytes::{Buf, Bytes, BytesMut};
use proxy::io::copy::{CopyOutcome, Side};
use proxy::udp::capsule::{Capsule, CapsuleDecoder, DATAGRAM, put_capsule};
use proxy::udp::drop_oldest::DropOldestQueue;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::records::flow_bytes::{ByteCount, FlowBytes};
use crate::records::metrics::{DatagramLabels, Metrics};
use crate::tunnel::quic::side_channel::{FlowDatagrams, SendOutcome};
use crate::tunnel::stream::TunnelIo;

/// Bytes that are read at once.
const CHUNK: usize = 16 * 1024;

/// Relays a UDP flow.
pub(crate) struct DatagramRelay<'a> {
    /// The flow's datagram channel, if the stream runs over QUIC.
    pub(crate) datagrams: Option<FlowDatagrams>,
    /// The first bytes of the local side, which were sent on the stream already.
    pub(crate) already_sent: &'a [u8],
    /// Counted here and not by the stream, because datagrams bypass the stream.
    pub(crate) bytes: FlowBytes,
    pub(crate) metrics: &'a Metrics,
}

impl DatagramRelay<'_> {
    /// Relays one flow between the local side, a sidecar, and the stream to the other gateway, until both have ended.
    pub(crate) async fn run<N>(&self, local: &mut N, tunnel: &mut TunnelIo) -> CopyOutcome
    where
        N: AsyncRead + AsyncWrite + Unpin,
    {
        let FlowBytes { to_tunnel: sent, from_tunnel: received } = &self.bytes;
        let (local_reader, local_writer) = tokio::io::split(local);
        let (tunnel_reader, tunnel_writer) = tokio::io::split(tunnel);
        let (closed_by, error) = {
            let to_tunnel = self.relay_to_tunnel(local_reader, tunnel_writer, sent);
            let side_channel = self.datagrams.as_ref().map(FlowDatagrams::received);
            let from_tunnel = relay_from_tunnel(tunnel_reader, side_channel, local_writer, self.metrics, received);
            tokio::pin!(to_tunnel, from_tunnel);
            tokio::select! {
                ended = to_tunnel.as_mut() => (Side::A, match ended {
                    Ok(()) => from_tunnel.await.err(),
                    Err(error) => Some(error),
                }),
                ended = from_tunnel.as_mut() => (Side::B, match ended {
                    Ok(()) => to_tunnel.await.err(),
                    Err(error) => Some(error),
                }),
            }
        };
        CopyOutcome { a_to_b: sent.get(), b_to_a: received.get(), closed_by, error }
    }

    async fn relay_to_tunnel(
        &self,
        mut local: impl AsyncRead + Unpin,
        mut tunnel: impl AsyncWrite + Unpin,
        byte_count: &ByteCount,
    ) -> io::Result<()> {
        let mut capsules = CapsuleDecoder::default();
        let mut chunk = BytesMut::new();
        let mut whole = BytesMut::new();
        capsules.push(self.already_sent);
        while next_capsule(&mut capsules)?.is_some() {}
        // The beginning of this capsule was sent on the stream: the rest follows it.
        let mut partial_capsule_sent = capsules.incomplete();
        loop {
            chunk.clear();
            chunk.reserve(CHUNK);
            let count = local.read_buf(&mut chunk).await?;
            if count == 0 {
                return tunnel.shutdown().await;
            }
            byte_count.add(count);
            capsules.push(&chunk);
            whole.clear();
            while let Some(Capsule { kind, value }) = next_capsule(&mut capsules)? {
                let side_channel = self.datagrams.as_ref().filter(|_| kind == DATAGRAM && partial_capsule_sent == 0);
                match side_channel.map(|datagrams| datagrams.send(&value)) {
                    Some(SendOutcome::Sent) => {
                        count_datagram(self.metrics, "sent", "datagram");
                        continue;
                    }
                    Some(SendOutcome::Dropped) => {
                        count_datagram(self.metrics, "sent", "dropped");
                        continue;
                    }
                    Some(SendOutcome::UseStream) | None if kind == DATAGRAM => {
                        count_datagram(self.metrics, "sent", "stream")
                    }
                    Some(SendOutcome::UseStream) | None => {}
                }
                put_capsule(kind, &value, &mut whole);
                whole.advance(std::mem::take(&mut partial_capsule_sent).min(whole.len()));
            }
            tunnel.write_all(&whole).await?;
            tunnel.flush().await?;
        }
    }
}

/// Relays the stream and its side channel to the local side. Datagrams that arrived before the end of the stream go
/// before it.
async fn relay_from_tunnel(
    mut tunnel: impl AsyncRead + Unpin,
    side_channel: Option<&DropOldestQueue>,
    mut local: impl AsyncWrite + Unpin,
    metrics: &Metrics,
    byte_count: &ByteCount,
) -> io::Result<()> {
    let mut capsules = CapsuleDecoder::default();
    let mut chunk = BytesMut::new();
    let mut whole = BytesMut::new();
    let mut ended = false;
    while !ended {
        chunk.clear();
        chunk.reserve(CHUNK);
        whole.clear();
        tokio::select! {
            read = tunnel.read_buf(&mut chunk) => {
                ended = read? == 0;
                capsules.push(&chunk);
                while let Some(Capsule { kind, value }) = next_capsule(&mut capsules)? {
                    if kind == DATAGRAM {
                        count_datagram(metrics, "received", "stream");
                    }
                    put_capsule(kind, &value, &mut whole);
                }
            }
            Some(value) = next_side_channel_datagram(side_channel) => {
                count_datagram(metrics, "received", "datagram");
                put_capsule(DATAGRAM, &value, &mut whole);
            }
        }
        while ended && let Some(value) = side_channel.and_then(DropOldestQueue::try_take) {
            count_datagram(metrics, "received", "datagram");
            put_capsule(DATAGRAM, &value, &mut whole);
        }
        byte_count.add(whole.len());
        local.write_all(&whole).await?;
        local.flush().await?;
    }
    local.shutdown().await
}

fn count_datagram(metrics: &Metrics, direction: &'static str, carried: &'static str) {
    metrics.datagrams.get_or_create(&DatagramLabels { direction, carried }).inc();
}

/// The next datagram of the side channel; pending forever without one.
async fn next_side_channel_datagram(side_channel: Option<&DropOldestQueue>) -> Option<Bytes> {
    match side_channel {
        Some(queue) => queue.take().await,
        None => std::future::pending().await,
    }
}

fn next_capsule(capsules: &mut CapsuleDecoder) -> io::Result<Option<Capsule>> {
    capsules.next_capsule().map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proxy::udp::flow::QUEUE_CAPACITY;

    #[tokio::test]
    async fn datagrams_that_came_before_the_end_go_before_it() {
        let metrics = Metrics::register(&telemetry::Registry::new("gateway"));
        // The end and the datagrams are there at once, and which is read first is random.
        for _ in 0..20 {
            let queue = DropOldestQueue::new(QUEUE_CAPACITY);
            let mut local = Vec::new();
            let mut expected = BytesMut::new();
            for number in 0..5 {
                queue.put(vec![number; 900].into());
                put_capsule(DATAGRAM, &[number; 900], &mut expected);
            }
            let byte_count = ByteCount::new(Default::default());
            relay_from_tunnel(tokio::io::empty(), Some(&queue), &mut local, &metrics, &byte_count).await.unwrap();
            assert_eq!(local, expected);
            assert_eq!(byte_count.get(), expected.len() as u64);
        }
    }
}
