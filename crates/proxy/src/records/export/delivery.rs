//! Sends one batch until its collector accepts it, rejects it for good, or has failed for too long.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use backoff::Backoff;
use http::{Request, Response};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use mesh::model::Collector;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::response::{self, Accepted, Failure, Reply, Retry};
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::io::stream::BoxFuture;

/// A batch is dropped when an attempt fails this long after the first attempt began.
pub(super) const RETRY_PERIOD: Duration = Duration::from_secs(60);
/// The first delay is between half of this and all of it.
pub(super) const BACKOFF_FIRST: Duration = Duration::from_secs(1);
/// Short enough that exports resume soon after a collector has restarted.
pub(super) const BACKOFF_MAX: Duration = Duration::from_secs(10);
/// The longest delay that a collector can ask for. One wrong header must not stop exports until the proxy restarts.
pub(super) const THROTTLE_MAX: Duration = Duration::from_secs(300);
/// Maximum size of a collector's response.
const RESPONSE_MAX: usize = 64 * 1024;

/// Sends one request to a collector.
pub(crate) type Client = Arc<
    dyn Fn(Arc<Collector>, Request<Body>) -> BoxFuture<'static, Result<Response<Body>, UpstreamError>> + Send + Sync,
>;

/// The time until which nothing is sent to a collector. It holds back new batches as well as retries.
#[derive(Default)]
pub(super) struct Pause(Mutex<Option<Instant>>);

impl Pause {
    /// The end of the pause, or `earliest` if that is later.
    pub(super) fn end(&self, earliest: Instant) -> Instant {
        self.0.lock().map_or(earliest, |end| end.max(earliest))
    }

    fn extend(&self, until: Instant) {
        let mut end = self.0.lock();
        *end = (*end).max(Some(until));
    }

    /// Other exports can extend the pause meanwhile.
    async fn wait(&self) {
        loop {
            let now = Instant::now();
            match self.end(now) {
                end if end > now => tokio::time::sleep_until(end).await,
                _ => return,
            }
        }
    }
}

/// Returns the result of the last attempt. `retrying` gets the error of each attempt that is repeated.
pub(super) async fn with_retries<F: Future<Output = Result<Accepted, Failure>>>(
    pause: &Pause,
    attempt: impl Fn() -> F,
    retrying: impl Fn(&str),
) -> Result<Accepted, Failure> {
    let (began, mut backoff) = (Instant::now(), Backoff::new(BACKOFF_FIRST, BACKOFF_MAX));
    loop {
        let result = attempt().await;
        let Err(Failure { retry: Retry::After(asked), error, .. }) = &result else { return result };
        // The backoff is added, so that the proxies that were all told the same time do not return together.
        let delay = THROTTLE_MAX.min(*asked) + backoff.next_delay(&mut rand::rng());
        pause.extend(Instant::now() + delay);
        if began.elapsed() >= RETRY_PERIOD {
            return result;
        }
        retrying(error);
        pause.wait().await;
    }
}

/// Sends a request once, and reads the response within the collector's timeout.
pub(super) async fn attempt(
    client: &Client,
    collector: &Arc<Collector>,
    request: Result<Request<Body>, http::Error>,
) -> Result<Accepted, Failure> {
    let request = request.map_err(|error| Failure {
        reason: "unreachable",
        error: format!("invalid path or header: {error}"),
        retry: Retry::Never,
    })?;
    let exchange = async {
        let response = client(collector.clone(), request).await;
        let (head, body) = response.map_err(|error| Failure::transient("unreachable", error.message))?.into_parts();
        let (trailers, body, is_interrupted) = match Limited::new(body, RESPONSE_MAX).collect().await {
            Ok(collected) => (collected.trailers().cloned(), collected.to_bytes(), false),
            Err(error) => (None, bytes::Bytes::new(), !error.is::<LengthLimitError>()),
        };
        let reply = Reply { status: head.status, headers: head.headers, body, trailers, is_interrupted };
        response::interpret(&collector.protocol, &reply, SystemTime::now())
    };
    let late = || format!("no response within {} ms", collector.timeout.as_millis());
    tokio::time::timeout(collector.timeout, exchange)
        .await
        .unwrap_or_else(|_| Err(Failure::transient("timeout", late())))
}
