use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, duplex, split};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::*;
use crate::hbone::{H2Client, H2Io, Settings};

const ROUND_TRIP: Duration = Duration::from_millis(40);
const UPLOAD: usize = 3 << 20;

/// A link of 1 MB/s behind the large queues of gateways.
#[derive(Clone, Default)]
struct Link {
    stalled: CancellationToken,
    /// Cancelled when the client has dropped its end.
    reset: CancellationToken,
}

impl Link {
    async fn carry(self, mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin) {
        let mut bytes = vec![0; 10_000];
        while let Ok(count @ 1..) = from.read(&mut bytes).await {
            sleep(Duration::from_millis(10)).await;
            if self.reset.is_cancelled() {
                return;
            }
            if !self.stalled.is_cancelled() {
                let _ = to.write_all(&bytes[..count]).await;
            }
        }
        let _ = to.shutdown().await;
    }
}

/// A connection to a server that sends 4 MiB for `download`, and never answers `slow`. It reports the size of each upload.
async fn connect(all: &Arc<WatchedConnections>) -> (H2Client, Link, mpsc::UnboundedReceiver<usize>) {
    let inner = InnerWatch::new(ROUND_TRIP, Arc::clone(all), None, || {});
    connect_watched(Watchdog::new(DoubtTable::default(), Subject::Path(String::new()), Some(inner))).await
}

async fn connect_watched(watchdog: Arc<Watchdog>) -> (H2Client, Link, mpsc::UnboundedReceiver<usize>) {
    let link = Link::default();
    let (client, near) = duplex(16 << 20);
    let (far, server) = duplex(16 << 20);
    let (from_client, to_client) = split(near);
    let (from_server, to_server) = split(far);
    telemetry::spawn(link.clone().carry(from_client, to_server));
    telemetry::spawn(link.clone().carry(from_server, to_client));
    let settings = Settings { round_trip: ROUND_TRIP, ..Settings::default() }.across_clusters();
    let (report, uploads) = mpsc::unbounded_channel();
    let handshake = settings.server_builder(4 << 20).handshake::<_, Bytes>(server);
    telemetry::spawn(async move {
        let mut server = handshake.await.unwrap();
        while let Some(Ok((request, mut respond))) = server.accept().await {
            let report = report.clone();
            telemetry::spawn(async move {
                if request.uri().host() != Some("slow") {
                    let size = if request.uri().host() == Some("download") { 4 << 20 } else { 0 };
                    let mut stream = respond.send_response(http::Response::new(()), false).unwrap();
                    stream.send_data(vec![0; size].into(), true).unwrap();
                }
                let mut body = request.into_body();
                let mut received = 0;
                while let Some(Ok(data)) = body.data().await {
                    received += data.len();
                }
                let _ = report.send(received);
            });
        }
    });
    let settings = Settings { watchdog: Some(watchdog), stream_window: 4 << 20, ..settings };
    let connection = H2Client::handshake(client, &settings).await.unwrap();
    let ended = connection.state.ended.clone();
    let reset = link.reset.clone().drop_guard();
    telemetry::spawn(async move {
        ended.cancelled().await;
        drop(reset);
    });
    sleep(ROUND_TRIP).await;
    (connection, link, uploads)
}

async fn open(connection: &H2Client, host: &str) -> H2Io {
    connection.connect(&format!("{host}:1"), Vec::new()).await.unwrap().io
}

#[tokio::test(start_paused = true)]
async fn one_request_finds_all_stalled_connections_and_a_slow_server_is_no_stall() {
    let all = Arc::default();
    let (used, used_link, _) = connect(&all).await;
    let (idle, idle_link, _) = connect(&all).await;
    let (healthy, ..) = connect(&all).await;
    used_link.stalled.cancel();
    idle_link.stalled.cancel();
    let _flows = [open(&used, "slow").await, open(&healthy, "slow").await];
    sleep(Duration::from_secs(2)).await;
    assert_eq!([&used, &idle, &healthy].map(H2Client::is_usable), [false, false, true]);
    assert!(!used.is_closed(), "its flows outlive a short outage");
    sleep(LONG_SILENCE).await;
    assert!(used.is_closed() && healthy.is_usable());
}

#[tokio::test(start_paused = true)]
async fn a_silent_peer_is_doubted_after_a_request_and_a_ping_and_a_slow_server_never() {
    for is_silent in [true, false] {
        let doubts = DoubtTable::default();
        let (connection, link, _) =
            connect_watched(Watchdog::local(doubts.clone(), Subject::Path(String::new()))).await;
        if is_silent {
            link.stalled.cancel();
        }
        sleep(Duration::from_secs(1)).await;

        let asked_at = Instant::now();
        let _flow = open(&connection, "slow").await;
        let doubted = timeout(Duration::from_secs(60), doubts.until(|| !doubts.is_empty())).await;
        assert_eq!(doubted.ok().map(|()| asked_at.elapsed()), is_silent.then_some(2 * OVERDUE_MIN));
        assert!(connection.is_usable() && connection.is_doubted() == is_silent);

        connection.abort();
        doubts.until(|| doubts.is_empty()).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_cancelled_download_frees_the_link_however_little_was_read() {
    for read in [1, 200_000] {
        let all: Arc<WatchedConnections> = Arc::default();
        let (connection, link, _) = connect(&all).await;
        open(&connection, "download").await.read_exact(&mut vec![0; read]).await.unwrap();
        let freed = async {
            all.retired.notified().await;
            drop(connection);
            link.reset.cancelled().await;
        };
        timeout(Duration::from_secs(1), freed).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_cancelled_message_keeps_its_connection() {
    let (connection, ..) = connect(&Arc::default()).await;
    drop(open(&connection, "slow").await);
    sleep(Duration::from_secs(10)).await;
    assert!(connection.is_usable());
}

#[tokio::test(start_paused = true)]
async fn only_a_cancelled_upload_is_dropped_with_a_cancelled_download() {
    for is_complete in [true, false] {
        let (connection, _link, mut uploads) = connect(&Arc::default()).await;
        let mut upload = open(&connection, "upload").await;
        upload.read_to_end(&mut Vec::new()).await.unwrap();
        open(&connection, "download").await.read_u8().await.unwrap();
        assert_eq!(uploads.recv().await, Some(0));
        upload.write_all(&vec![0; UPLOAD]).await.unwrap();
        if is_complete {
            upload.shutdown().await.unwrap();
        }
        drop(upload);
        drop(connection);
        let received = uploads.recv().await.unwrap();
        assert!(if is_complete { received == UPLOAD } else { received < UPLOAD / 3 }, "{received}");
    }
}
