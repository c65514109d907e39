//! Sends a proxy's traffic counts to its agent, on the connection of discovery (ADR 22).
//!
//! A report that fails is dropped: sending it later would distort the rates, and sending it again could count it twice.

use std::sync::Arc;
use std::time::Duration;

use admin_api::live::{EdgeCounts, REPORT_SECONDS};
use api::traffic::ReportRequest;
use api::traffic::traffic_client::TrafficClient;
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior};
use tonic::Code;
use tonic::transport::Channel;

use crate::traffic::{EDGES_PER_REPORT, to_wire};

const INTERVAL: Duration = Duration::from_secs(REPORT_SECONDS);
/// How long the last report may delay the exit of the process.
const LAST_REPORT_TIMEOUT: Duration = Duration::from_millis(250);

/// The connection of the current discovery stream.
pub(super) type CurrentChannel = watch::Receiver<Option<Channel>>;

/// Reports every few seconds until the client is shut down.
#[derive(Clone)]
pub struct TrafficReporter {
    channel: CurrentChannel,
    take: Arc<dyn Fn() -> Vec<EdgeCounts> + Send + Sync>,
}

impl TrafficReporter {
    pub(super) fn start(channel: CurrentChannel, take: impl Fn() -> Vec<EdgeCounts> + Send + Sync + 'static) -> Self {
        let reporter = Self { channel, take: Arc::new(take) };
        tokio::spawn(reporter.clone().run());
        reporter
    }

    /// Reports what happened since the last report, so that the traffic of a short job is not lost.
    pub async fn finish(mut self) {
        let _in_time = tokio::time::timeout(LAST_REPORT_TIMEOUT, self.send((self.take)())).await;
    }

    async fn run(mut self) {
        // Proxies that start together must not report together.
        let mut ticks = tokio::time::interval_at(Instant::now() + INTERVAL.mul_f64(rand::random()), INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let mut is_unsupported = false;
        loop {
            ticks.tick().await;
            let Ok(has_reconnected) = self.channel.has_changed() else { return };
            let edges = (self.take)();
            if is_unsupported && !has_reconnected {
                continue;
            }
            let sent = tokio::time::timeout(INTERVAL, self.send(edges)).await.unwrap_or(Err(Code::DeadlineExceeded));
            is_unsupported = sent == Err(Code::Unimplemented);
            if let Err(code) = sent {
                tracing::debug!(%code, "a traffic report was dropped");
            }
        }
    }

    async fn send(&mut self, edges: Vec<EdgeCounts>) -> Result<(), Code> {
        let mut edges = edges.into_iter().map(to_wire).peekable();
        while edges.peek().is_some() {
            // The stream is replaced briefly whenever the certificate is renewed.
            let channel = self.channel.wait_for(Option::is_some).await.ok().and_then(|channel| channel.clone());
            let report = ReportRequest { edges: edges.by_ref().take(EDGES_PER_REPORT).collect() };
            TrafficClient::new(channel.ok_or(Code::Unavailable)?)
                .report(report)
                .await
                .map_err(|status| status.code())?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use hyper_util::rt::TokioIo;
    use tokio_stream::StreamExt;
    use tonic::service::Routes;
    use tonic::transport::{Endpoint, Server};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_agent_without_the_method_is_asked_once_for_each_connection() {
        let (client, server) = tokio::io::duplex(4096);
        let calls = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&calls);
        let count = tower::util::MapRequestLayer::new(move |request| {
            counted.fetch_add(1, Ordering::Relaxed);
            request
        });
        let incoming = tokio_stream::once(Ok::<_, Infallible>(server)).chain(tokio_stream::pending());
        tokio::spawn(Server::builder().layer(count).add_routes(Routes::default()).serve_with_incoming(incoming));
        let mut client = Some(TokioIo::new(client));
        let connect = tower::service_fn(move |_| std::future::ready(client.take().ok_or("closed")));
        let channel = Endpoint::from_static("http://agent").connect_with_connector(connect).await.unwrap();
        let (connection, current) = watch::channel(Some(channel));

        let _reporter = TrafficReporter::start(current, || vec![EdgeCounts::default()]);
        tokio::time::sleep(10 * INTERVAL).await;
        assert_eq!(calls.load(Ordering::Relaxed), 1);
        connection.send_modify(|_| {});
        tokio::time::sleep(10 * INTERVAL).await;
        assert_eq!(calls.load(Ordering::Relaxed), 2);
    }
}
