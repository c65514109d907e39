//! Sends the reply to the header of a stream.

use api::tunnel::Reply;
use proxy::transport::tunnel;
use tokio::io::AsyncWriteExt;

use crate::tunnel::stream::TunnelIo;

/// Replies and ends the stream.
pub(super) async fn send_reply_and_close(io: &mut TunnelIo, reply: &Reply) {
    if write_reply(io, reply).await.is_ok() {
        let _ = io.shutdown().await;
        io.wait_until_acked().await;
    }
}

pub(super) async fn write_reply(io: &mut TunnelIo, reply: &Reply) -> Result<(), String> {
    let frame = tunnel::to_frame(reply).map_err(|error| error.to_string())?;
    io.write_all(&frame).await.map_err(|error| error.to_string())
}
