//! The two ends of a transfer, in each framing that has no length.

use bytes::Bytes;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Appears in no framing.
const PAYLOAD: u8 = 0;
const LAST_CHUNK: &[u8] = b"\r\n0\r\n\r\n";

pub(super) enum End {
    Raw(TcpStream),
    Chunked(TcpStream),
    Http2(h2::SendStream<Bytes>, h2::RecvStream),
}

impl End {
    pub(super) async fn send(&mut self, count: usize) {
        self.try_send(count).await.expect("the transfer is open");
    }

    /// Sends until the transfer breaks.
    pub(super) async fn flood(&mut self) {
        if let Self::Http2(stream, _) = self {
            // It buffers whatever it is given.
            let _ = stream.send_data(vec![PAYLOAD; 32 << 20].into(), false);
            let _ = std::future::poll_fn(|cx| stream.poll_reset(cx)).await;
            return;
        }
        while self.try_send(64 << 10).await.is_some() {}
    }

    async fn try_send(&mut self, count: usize) -> Option<()> {
        let bytes = vec![PAYLOAD; count];
        match self {
            Self::Raw(stream) => stream.write_all(&bytes).await.ok(),
            Self::Chunked(stream) => {
                stream.write_all(&[format!("{count:x}\r\n").as_bytes(), &bytes, b"\r\n"].concat()).await.ok()
            }
            Self::Http2(stream, _) => stream.send_data(bytes.into(), false).ok(),
        }
    }

    /// Returns what must stay open until the receiver has read it.
    pub(super) async fn complete(mut self, count: usize) -> Option<Self> {
        self.send(count).await;
        match &mut self {
            Self::Raw(_) => return None,
            Self::Chunked(_) => self.send(0).await,
            Self::Http2(stream, _) => stream.send_data(Bytes::new(), true).unwrap(),
        }
        Some(self)
    }

    pub(super) fn crash(self) {
        if let Self::Raw(stream) = &self {
            stream.set_zero_linger().unwrap();
        }
    }

    pub(super) async fn read_first(&mut self) {
        match self {
            Self::Raw(stream) | Self::Chunked(stream) => while stream.read_u8().await.unwrap() != PAYLOAD {},
            Self::Http2(_, stream) => drop(stream.data().await.unwrap().unwrap()),
        }
    }

    /// The number of bytes until a normal end; `None` after an error.
    pub(super) async fn read_rest(mut self) -> Option<usize> {
        let mut bytes = Vec::new();
        match &mut self {
            Self::Raw(stream) => drop(stream.read_to_end(&mut bytes).await.ok()?),
            Self::Chunked(stream) => {
                while !bytes.ends_with(LAST_CHUNK) {
                    stream.read_buf(&mut bytes).await.ok().filter(|count| *count > 0)?;
                }
            }
            Self::Http2(_, stream) => {
                while let Some(data) = stream.data().await.transpose().ok()? {
                    let _ = stream.flow_control().release_capacity(data.len());
                    bytes.extend(data);
                }
            }
        }
        Some(bytes.iter().filter(|byte| **byte == PAYLOAD).count())
    }
}
