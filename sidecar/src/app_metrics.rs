//! Adds the application's metrics to the sidecar's on `/stats/prometheus`.
//!
//! Prometheus has no certificate, so the injector points its annotations to the sidecar and passes the original port and path
//! in an environment variable. Nothing in a scraper's request changes which URL is fetched. Whatever the application does,
//! the scraper gets the sidecar's own metrics in time.

mod fetch;
mod lines;

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use dial::Dialer;
use futures_util::stream;
use http::HeaderMap;
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use mesh::request::parse_value;
use prometheus_client::metrics::counter::Counter;
use serde::Deserialize;
use telemetry::{Admin, Format, MetricsText, Registry};
use tokio::time::{Instant, timeout_at};
use url::Url;

use fetch::{Endpoint, TIMEOUT_HEADER};
use lines::LineMerger;

/// The environment variable: `{"port": 9102, "path": "/metrics"}`.
const VARIABLE: &str = "ISTHMUS_APP_METRICS";
const TIMED_OUT: &str = "the application did not send its metrics in time";

/// Why the application's metrics cannot be merged.
#[derive(Debug, thiserror::Error)]
#[error("{VARIABLE} is invalid: {why}\nhint: the injector sets this variable; inject the pod again")]
pub struct AppMetricsError {
    why: String,
}

/// Where the application serves its metrics.
#[derive(Debug)]
pub(crate) struct Target(Url);

#[derive(Deserialize)]
struct RawTarget {
    port: u16,
    path: String,
}

impl Target {
    /// The target that the injector passed to this process, at the pod's `address`.
    pub(crate) fn from_environment(address: IpAddr, reserved: &BTreeSet<u16>) -> Result<Option<Self>, AppMetricsError> {
        let target = std::env::var_os(VARIABLE).map(|text| Self::parse(&text.to_string_lossy(), address, reserved));
        target.transpose().map_err(|why| AppMetricsError { why })
    }

    fn parse(text: &str, address: IpAddr, reserved: &BTreeSet<u16>) -> Result<Self, String> {
        let RawTarget { port, path } = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if reserved.contains(&port) {
            return Err(format!("port {port} is reserved for the sidecar"));
        }
        // Without the slash, a path could continue the authority.
        if !path.starts_with('/') {
            return Err(format!("the path {path:?} does not start with /"));
        }
        let url = Url::parse(&format!("http://{}{path}", SocketAddr::new(address, port)));
        url.map(Self).map_err(|error| error.to_string())
    }
}

/// Merges the metrics of `target`, if there is one, on the admin listener.
pub(crate) fn serve_on(admin: Admin, target: Option<Target>, registry: &Registry, dialer: Dialer) -> Admin {
    let help = "Scrapes in which the application's metrics were missing or incomplete";
    let failures: Counter = registry.make("isthmus_metrics_merge_failures", help);
    let Some(Target(url)) = target else { return admin };
    let endpoint = Endpoint { url, dialer };
    let merger = Arc::new(Merger { endpoint, registry: registry.clone(), failures, is_failing: false.into() });
    admin.merge_metrics(move |headers, format| Arc::clone(&merger).scrape(headers, format))
}

/// What all scrapes share.
struct Merger {
    endpoint: Endpoint,
    registry: Registry,
    failures: Counter,
    /// Whether the last scrape failed. Only the first failure in a row is logged as a warning.
    is_failing: AtomicBool,
}

impl Merger {
    /// The application chooses the format: the sidecar can write both, and converting would lose exemplars.
    async fn scrape(self: Arc<Self>, headers: HeaderMap, preferred: Format) -> (Format, MetricsText) {
        let deadline = Instant::now() + time_limit(&headers);
        let fetched = timeout_at(deadline, self.endpoint.get(&headers, preferred)).await;
        let (format, body) = match fetched.unwrap_or_else(|_| Err(TIMED_OUT.to_owned())) {
            Ok((format, body)) => (format, Some(body)),
            Err(why) => {
                self.record(Some(&why));
                (preferred, None)
            }
        };
        let own = Box::new(self.registry.chunks(format).fuse());
        let scrape = Scrape { merger: self, own, body, deadline, lines: Some(LineMerger::new(format)) };
        let chunks = stream::unfold(scrape, |mut scrape| async move { Some((scrape.next().await?.into(), scrape)) });
        (format, Box::pin(chunks))
    }

    fn record(&self, failure: Option<&str>) {
        let was_failing = self.is_failing.swap(failure.is_some(), Ordering::Relaxed);
        let Some(why) = failure else { return };
        self.failures.inc();
        if !was_failing {
            tracing::warn!(url = %self.endpoint.url, why, "the application's metrics are missing or incomplete");
        }
    }
}

/// One response, produced as the scraper reads it.
struct Scrape {
    merger: Arc<Merger>,
    own: Box<dyn Iterator<Item = String> + Send>,
    /// `None` once the application has sent everything, or has failed.
    body: Option<Incoming>,
    deadline: Instant,
    /// `None` after the last chunk.
    lines: Option<LineMerger>,
}

impl Scrape {
    async fn next(&mut self) -> Option<String> {
        let lines = self.lines.as_mut()?;
        if let Some(chunk) = self.own.next() {
            return Some(lines.own(&chunk));
        }
        let mut text = String::new();
        if let Some(body) = &mut self.body {
            let outcome = match next_data(body, self.deadline).await {
                Ok(Some(data)) => match lines.push(&data, &mut text) {
                    Ok(()) => return Some(text),
                    failed => failed,
                },
                Ok(None) => lines.finish(&mut text),
                Err(why) => Err(why),
            };
            self.merger.record(outcome.err().as_deref());
        }
        text.push_str(lines.trailer());
        (self.body, self.lines) = (None, None);
        Some(text)
    }
}

async fn next_data(body: &mut Incoming, deadline: Instant) -> Result<Option<Bytes>, String> {
    let frame = timeout_at(deadline, body.frame()).await.map_err(|_| TIMED_OUT)?;
    let frame = frame.transpose().map_err(|error| error.to_string())?;
    Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
}

/// How long the application may take: most of the scraper's timeout, which is 10 s by default.
fn time_limit(headers: &HeaderMap) -> Duration {
    let seconds = headers.get(TIMEOUT_HEADER).and_then(parse_value::<f64>);
    Duration::from_secs_f64(seconds.filter(|seconds| *seconds > 0.0).unwrap_or(10.0).min(120.0) * 0.8)
}

#[cfg(test)]
mod tests;
