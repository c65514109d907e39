//! Gets the tokens of shared rate limits from the agent that holds the Lease (ADR 37).
//!
//! The stream has its own connection, so tokens and configuration never wait for each other.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use api::rate_limit::rate_limits_client::RateLimitsClient;
use api::rate_limit::{self as wire, ExchangeRequest, ExchangeResponse};
use backoff::Backoff;
use dial::Dialer;
use identity::{Credentials, PeerPolicy};
use mesh::model::{TrustDomain, View, Workload};
use rate_limit::{Grant, RateLimiter, TokenRequest};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::Streaming;

use super::connect::{ALPN, connect};

/// An agent that takes longer to connect or to answer is replaced.
const AGENT_TIMEOUT: Duration = Duration::from_secs(5);
/// Shorter than for discovery, because limits are local until the proxy is back.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(50), Duration::from_secs(2));
/// After a stream that lasted this long, the next one opens at once.
const STABLE_AFTER: Duration = Duration::from_secs(1);

/// Every failure leads to a new connection, so it is only logged.
type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Serves one limiter.
pub(super) struct TokenClient {
    pub(super) limiter: RateLimiter,
    pub(super) node: String,
    pub(super) addresses: Vec<String>,
    pub(super) trust_domain: TrustDomain,
    pub(super) credentials: Credentials,
    pub(super) dialer: Dialer,
}

struct TokenStream {
    calls: mpsc::UnboundedSender<ExchangeRequest>,
    answers: Streaming<ExchangeResponse>,
}

impl TokenClient {
    /// Connects when the first shared limit is configured, so that no request waits for a handshake.
    pub(super) async fn run(self, views: watch::Receiver<Arc<View>>) {
        if first_shared_limit(views).await.is_some() {
            self.limiter.disconnected();
            self.credentials.ready().await;
            // Most proxies never get here, and their task should be small.
            Box::pin(self.stay_connected()).await;
        }
    }

    async fn stay_connected(&self) {
        let mut backoff = BACKOFF;
        let mut is_reported = false;
        for address in self.addresses.iter().cycle() {
            match timeout(AGENT_TIMEOUT, self.open_to_holder(address)).await.unwrap_or_else(|late| Err(late.into())) {
                Ok(mut stream) => {
                    tracing::info!("rate limits are shared through the agent");
                    is_reported = false;
                    let opened = Instant::now();
                    let Err(error) = self.exchange(&mut stream).await;
                    self.limiter.disconnected();
                    tracing::info!(error, "the stream for shared rate limits ended");
                    if opened.elapsed() >= STABLE_AFTER {
                        backoff.reset();
                        continue;
                    }
                }
                Err(_) if is_reported => {}
                Err(error) => {
                    is_reported = true;
                    tracing::warn!(error, "shared rate limits are counted locally until an agent answers");
                }
            }
            let delay = backoff.next_delay(&mut rand::rng());
            tokio::time::sleep(delay).await;
        }
    }

    async fn open_to_holder(&self, address: &str) -> Result<TokenStream, Failure> {
        let mut address = address.to_owned();
        for _ in 0..2 {
            let mut stream = self.open(&address).await?;
            address = stream.answer().await?.redirect;
            if address.is_empty() {
                return Ok(stream);
            }
        }
        Err("the agents disagree about the holder of the Lease".into())
    }

    async fn open(&self, address: &str) -> Result<TokenStream, Failure> {
        let policy = PeerPolicy::System { account: "agent", trust_domain: Some(self.trust_domain.clone()) };
        let config = self.credentials.client_config(policy, ALPN)?;
        let channel = connect(self.dialer, address, config, &self.credentials, None).await?;
        let (calls, outgoing) = mpsc::unbounded_channel();
        calls.send(ExchangeRequest { node: self.node.clone(), buckets: Vec::new() })?;
        let response = RateLimitsClient::new(channel).exchange(UnboundedReceiverStream::new(outgoing)).await?;
        Ok(TokenStream { calls, answers: response.into_inner() })
    }

    async fn exchange(&self, stream: &mut TokenStream) -> Result<Infallible, Failure> {
        self.limiter.answered(&[]);
        loop {
            let call = tokio::select! {
                call = self.limiter.next_call() => call,
                unasked = stream.answer() => return Err(unasked.err().unwrap_or_else(|| "an answer had no call".into())),
            };
            stream
                .calls
                .send(ExchangeRequest { node: String::new(), buckets: call.into_iter().map(to_wire).collect() })?;
            let answer = timeout(AGENT_TIMEOUT, stream.answer()).await??;
            self.limiter.answered(&Vec::from_iter(answer.grants.into_iter().map(from_wire)));
        }
    }
}

impl TokenStream {
    async fn answer(&mut self) -> Result<ExchangeResponse, Failure> {
        Ok(self.answers.message().await?.ok_or("the agent closed the stream")?)
    }
}

/// Waits for a view with a shared limit; `None` at shutdown.
async fn first_shared_limit(mut views: watch::Receiver<Arc<View>>) -> Option<()> {
    let has_one = |workload: &Workload| workload.config.shared_limits().next().is_some();
    let mut checked = None;
    loop {
        let view = Arc::clone(&views.borrow_and_update());
        // Most changes are about endpoints, and a gateway can have thousands of routes.
        let changed = view.workload.as_ref().filter(|own| checked.as_ref().is_none_or(|it| !Arc::ptr_eq(it, own)));
        if changed.is_some_and(|own| has_one(own)) || view.unmeshed_workloads.values().any(|pod| has_one(&pod.workload))
        {
            return Some(());
        }
        checked = view.workload.clone();
        drop(view);
        views.changed().await.ok()?;
    }
}

fn to_wire(TokenRequest { bucket, wanted, returned }: TokenRequest) -> wire::TokenRequest {
    wire::TokenRequest { limit: bucket.limit, key: bucket.key.into(), wanted, returned }
}

fn from_wire(wire::Grant { known, tokens, left }: wire::Grant) -> Option<Grant> {
    known.then_some(Grant { tokens, left })
}
