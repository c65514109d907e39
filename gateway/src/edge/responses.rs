//! Applies a gateway's ResponsePolicies to its responses, as `mesh::request` decides.

mod compressed_body;
mod encoder;

use std::sync::Arc;

use http::{Request, Response};
use http_body::Body as _;
use mesh::model::{ContentEncoding, ResponseRules, View};
use mesh::request::{accepted_encoding, edit_response, mark_compressed};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use proxy::http::body::Body;
use proxy::overload::is_memory_tight;
use telemetry::Registry;
use tokio::sync::Semaphore;

use compressed_body::CompressedBody;
use encoder::Encoder;

/// The most responses that are compressed at once. An encoder is much larger than the memory that a request is charged for
/// (ADR 26), and a client that does not read keeps its encoder.
pub(super) const ENCODERS_MAX: usize = 128;

/// The rules of the gateway, if it has any.
pub(super) fn rules(view: &View) -> Option<&Arc<ResponseRules>> {
    view.workload.as_ref()?.config.responses.as_ref()
}

/// What will be done to the response of one request.
pub(super) struct ResponsePlan {
    rules: Arc<ResponseRules>,
    encoding: Option<ContentEncoding>,
}

impl ResponsePlan {
    /// `None` without a policy. Call it before routes edit the request, so that the client's own headers count.
    pub(super) fn of(view: &View, request: &Request<Body>) -> Option<Self> {
        let rules = rules(view)?.clone();
        Some(Self { encoding: accepted_encoding(&rules, request.method(), request.headers()), rules })
    }
}

/// Edits and compresses the responses of all listeners.
pub(super) struct ResponseEditor {
    encoders: Arc<Semaphore>,
    compressions: Family<CompressionLabels, Counter>,
}

/// Labels of responses that qualify for compression.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct CompressionLabels {
    /// The negotiated encoding: `zstd`, `br` or `gzip`.
    encoding: &'static str,
    /// `compressed`, or `skipped` if all encoders were in use or memory was tight.
    outcome: &'static str,
}

impl ResponseEditor {
    pub(super) fn new(registry: &Registry) -> Self {
        let help = "Responses that qualify for compression under a ResponsePolicy";
        let compressions: Family<CompressionLabels, Counter> = registry.make("isthmus_gateway_compression", help);
        Self { encoders: Arc::new(Semaphore::new(ENCODERS_MAX)), compressions }
    }

    pub(super) fn apply(&self, plan: Option<ResponsePlan>, response: &mut Response<Body>) {
        let Some(plan) = plan else { return };
        let length = if response.body().is_end_stream() { Some(0) } else { response.body().size_hint().exact() };
        let may_compress = edit_response(&plan.rules, response.status(), response.headers_mut(), length);
        if let Some(encoding) = plan.encoding.filter(|_| may_compress) {
            let outcome = if self.compress(encoding, response).is_some() { "compressed" } else { "skipped" };
            self.compressions.get_or_create(&CompressionLabels { encoding: encoding.as_str(), outcome }).inc();
        }
    }

    /// `None`: there is no room for another encoder, and the response is unchanged.
    fn compress(&self, encoding: ContentEncoding, response: &mut Response<Body>) -> Option<()> {
        let slot = self.encoders.clone().try_acquire_owned().ok().filter(|_| !is_memory_tight())?;
        let encoder = Encoder::new(encoding, slot).ok()?;
        mark_compressed(response.headers_mut(), encoding);
        *response.body_mut() = CompressedBody::wrap(std::mem::take(response.body_mut()), encoder);
        Some(())
    }
}
