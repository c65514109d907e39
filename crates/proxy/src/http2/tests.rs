//! A client and a server over an in-memory connection.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use tokio::io::{AsyncWriteExt, BufWriter, DuplexStream, copy_bidirectional_with_sizes, duplex};
use tokio::sync::mpsc;

use super::keep_alive::Liveness;
use super::peer_io::PeerIo;
use super::*;
use crate::io::batch::Corked;

/// Far more than all buffers hold.
const TRANSFER: usize = 48 << 20;

/// Both ends of a path. Like a tunnel, a full one takes more bytes only after a whole window was read.
fn path(window: usize) -> (DuplexStream, DuplexStream) {
    let (near, mut entry) = duplex(window);
    let (far, mut exit) = duplex(window);
    telemetry::spawn(async move { copy_bidirectional_with_sizes(&mut entry, &mut exit, window, window).await });
    (near, far)
}

/// Sends a transfer each way. Both ends ping when `ping_at` bytes have arrived.
async fn exchange_with_pings(window: usize, ping_at: usize) {
    let settings = Settings { stream_window: 64 << 20, ..Settings::default() };
    let transfer = Bytes::from(vec![0; TRANSFER]);
    let (near, far) = path(window);
    let mut client = H2Client::handshake(near, &settings).await.unwrap();
    let server = Server::handshake(Box::new(far), &settings).await.unwrap();
    let (accept, mut accepted) = mpsc::unbounded_channel();
    telemetry::spawn(server.run(std::future::pending::<()>(), move |request, respond, state| {
        accept.send((request, respond, Arc::clone(&state.liveness))).unwrap();
    }));
    let request = Request::post("http://a/").body(()).unwrap();
    let (response, mut upload) = client.requests.send_request(request, false).unwrap();
    let (request, mut respond, server_liveness) = accepted.recv().await.unwrap();
    let mut download = respond.send_response(Response::new(()), false).unwrap();
    let mut downloaded = response.await.unwrap().into_body();
    upload.send_data(transfer.clone(), true).unwrap();
    download.send_data(transfer, true).unwrap();

    let before = receive(&mut downloaded, ping_at).await;
    tokio::join!(client.state.liveness.ping(), server_liveness.ping());
    assert_eq!(before + receive(&mut downloaded, usize::MAX).await, TRANSFER);
    assert_eq!(receive(&mut request.into_body(), usize::MAX).await, TRANSFER);
}

async fn receive(stream: &mut h2::RecvStream, enough: usize) -> usize {
    let mut count = 0;
    while count < enough
        && let Some(data) = stream.data().await
    {
        count += data.unwrap().len();
    }
    count
}

#[tokio::test(start_paused = true)]
async fn ends_that_both_send_bulk_and_ping_do_not_block_each_other() {
    for window in [1 << 20, 4 << 20] {
        for ping_at in [1, 2 << 20, 5 << 20, 9 << 20] {
            let ended = tokio::time::timeout(Duration::from_secs(1), exchange_with_pings(window, ping_at)).await;
            assert!(ended.is_ok(), "a deadlock with a window of {window} bytes and pings after {ping_at}");
        }
    }
}

/// A move to another gateway needs these reads too.
#[tokio::test(start_paused = true)]
async fn ends_that_both_close_with_unsent_bytes_do_not_block_each_other() {
    // With a large buffer, the bytes wait where TLS would keep them.
    for buffer in [1, 1 << 20] {
        let close = async |io: DuplexStream| {
            let io = Box::new(BufWriter::with_capacity(buffer, io));
            let liveness = Liveness::new(None, IsRemoved::default());
            let mut io = Corked::new(PeerIo::new(io, liveness, Duration::from_secs(10)));
            io.write_all(&[0; 10_000]).await.unwrap();
            io.shutdown().await.unwrap();
        };
        let (near, far) = duplex(1000);
        let closed =
            tokio::time::timeout(Duration::from_secs(1), async { tokio::join!(close(near), close(far)) }).await;
        assert!(closed.is_ok(), "a deadlock with a buffer of {buffer} bytes");
    }
}
