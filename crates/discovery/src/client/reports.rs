//! Sends a proxy's traffic counts to its agent, on the connection of discovery (ADR 22).
//!
//! A report that fails is dropped: sending it later would distort the rates, and sending it again could count it twice.

use std::sync::Arc;
use std::time::Duration;

use admin_api::live::{EdgeCounts, REPORT_SECONDS};
use api::traffic::traffic_client::TrafficClient;
use api::traffic::{Reach, ReportRequest};
use tokio::sync::watch;
use tokio::time::{Instant, Interval, MissedTickBehavior};
use tonic::Code;
use tonic::transport::Channel;

use crate::traffic::{EDGES_PER_REPORT, to_wire};

/// The time between reports, unless the agent asks for a longer one.
const INTERVAL: Duration = Duration::from_secs(REPORT_SECONDS);
const INTERVAL_MAX: Duration = Duration::from_secs(60);
/// How long the last report may delay the exit of the process.
const LAST_REPORT_TIMEOUT: Duration = Duration::from_millis(250);

/// The connection of the current discovery stream.
pub(super) type CurrentChannel = watch::Receiver<Option<Channel>>;

/// The traffic since the previous report, and what an east-west gateway reaches now.
type Report = (Vec<EdgeCounts>, Option<Reach>);

/// Reports every few seconds until the client is shut down.
#[derive(Clone)]
pub struct TrafficReporter {
    channel: CurrentChannel,
    take: Arc<dyn Fn() -> Report + Send + Sync>,
}

impl TrafficReporter {
    pub(super) fn start(channel: CurrentChannel, take: impl Fn() -> Report + Send + Sync + 'static) -> Self {
        let reporter = Self { channel, take: Arc::new(take) };
        telemetry::spawn(reporter.clone().run());
        reporter
    }

    /// Reports what happened since the last report, so that the traffic of a short job is not lost.
    pub async fn finish(mut self) {
        let _in_time = tokio::time::timeout(LAST_REPORT_TIMEOUT, self.send((self.take)())).await;
    }

    async fn run(mut self) {
        // Proxies that start together must not report together.
        let mut ticks = ticks_from(Instant::now() + INTERVAL.mul_f64(rand::random()), INTERVAL);
        loop {
            let due = ticks.tick().await;
            if self.channel.has_changed().is_err() {
                return;
            }

            let report = (self.take)();
            let sent = tokio::time::timeout(INTERVAL, self.send(report)).await.unwrap_or(Err(Code::DeadlineExceeded));
            match sent {
                Ok(Some(interval)) if interval != ticks.period() => ticks = ticks_from(due + interval, interval),
                Ok(_) => {}
                Err(code) => tracing::debug!(%code, "a traffic report was dropped"),
            }
        }
    }

    /// Returns the interval that the agent asks for; `None` if there was nothing to send.
    async fn send(&mut self, (edges, mut reach): Report) -> Result<Option<Duration>, Code> {
        let (mut edges, mut interval) = (edges.into_iter().map(to_wire).peekable(), None);
        while edges.peek().is_some() || reach.is_some() {
            // The stream is replaced briefly whenever the certificate is renewed.
            let channel = self.channel.wait_for(Option::is_some).await.ok().and_then(|channel| channel.clone());
            let report = ReportRequest { edges: edges.by_ref().take(EDGES_PER_REPORT).collect(), reach: reach.take() };
            let response = TrafficClient::new(channel.ok_or(Code::Unavailable)?).report(report).await;
            let seconds = response.map_err(|status| status.code())?.into_inner().interval_seconds;
            interval = Some(Duration::from_secs(seconds.into()).clamp(INTERVAL, INTERVAL_MAX));
        }
        Ok(interval)
    }
}

fn ticks_from(first: Instant, interval: Duration) -> Interval {
    let mut ticks = tokio::time::interval_at(first, interval);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    ticks
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use api::traffic::ReportResponse;
    use api::traffic::traffic_server::{Traffic, TrafficServer};
    use hyper_util::rt::TokioIo;
    use tokio_stream::StreamExt;
    use tonic::service::Routes;
    use tonic::transport::{Endpoint, Server};

    use super::*;

    /// Starts a reporter and an agent with these routes. Returns the reporter's connection and the number of its calls.
    async fn report_to(routes: Routes) -> (watch::Sender<Option<Channel>>, Arc<AtomicUsize>) {
        let (client, server) = tokio::io::duplex(4096);
        let calls = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&calls);
        let count = tower::util::MapRequestLayer::new(move |request| {
            counted.fetch_add(1, Ordering::Relaxed);
            request
        });
        let incoming = tokio_stream::once(Ok::<_, Infallible>(server)).chain(tokio_stream::pending());
        telemetry::spawn(Server::builder().layer(count).add_routes(routes).serve_with_incoming(incoming));
        let mut client = Some(TokioIo::new(client));
        let connect = tower::service_fn(move |_| std::future::ready(client.take().ok_or("closed")));
        let channel = Endpoint::from_static("http://agent").connect_with_connector(connect).await.unwrap();
        let (connection, current) = watch::channel(Some(channel));

        TrafficReporter::start(current, || (vec![EdgeCounts::default()], None));
        (connection, calls)
    }

    struct Asks(u32);

    #[tonic::async_trait]
    impl Traffic for Asks {
        async fn report(&self, _: tonic::Request<ReportRequest>) -> tonic::Result<tonic::Response<ReportResponse>> {
            Ok(tonic::Response::new(ReportResponse { interval_seconds: self.0 }))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_agent_chooses_the_interval_within_limits() {
        for (seconds, expected) in [(0, 24), (15, 8), (u32::MAX, 2)] {
            let (_connection, calls) = report_to(Routes::new(TrafficServer::new(Asks(seconds)))).await;
            tokio::time::sleep(2 * INTERVAL).await;
            let before = calls.load(Ordering::Relaxed);
            tokio::time::sleep(2 * INTERVAL_MAX).await;
            assert!((calls.load(Ordering::Relaxed) - before).abs_diff(expected) <= 1, "{seconds}: {calls:?}");
        }
    }
}
