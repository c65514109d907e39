//! Applies a gateway's ResponsePolicies to its responses, as `mesh::request` decides.

mod compressed_body;
mod encoder;
mod slots;

use std::net::IpAddr;
use std::sync::Arc;

use http::{Method, Request, Response, StatusCode};
use http_body::Body as _;
use mesh::model::{ContentEncoding, ResponseRules, View};
use mesh::request::{CachedTags, accepted_encoding, edit_response, mark_compressed, remote_ip};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use proxy::http::body::Body;
use proxy::overload::is_memory_tight;
use telemetry::Registry;

use compressed_body::CompressedBody;
use encoder::Encoder;
use slots::EncoderSlots;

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
    is_head: bool,
    cached: CachedTags,
    client: IpAddr,
}

impl ResponsePlan {
    /// `None` without a policy. Call it before routes edit the request, so that the client's own headers count. `hops` is
    /// the number of trusted proxies in front of the gateway.
    pub(super) fn of(view: &View, request: &Request<Body>, peer: IpAddr, hops: u32) -> Option<Self> {
        let rules = rules(view)?.clone();
        Some(Self {
            encoding: accepted_encoding(&rules, request.method(), request.headers()),
            is_head: request.method() == Method::HEAD,
            cached: CachedTags::of(request.headers()),
            client: remote_ip(request.headers(), peer, hops),
            rules,
        })
    }
}

/// Edits and compresses the responses of all listeners.
pub(super) struct ResponseEditor {
    encoders: EncoderSlots,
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
        Self { encoders: EncoderSlots::new(ENCODERS_MAX), compressions }
    }

    pub(super) fn apply(&self, plan: Option<ResponsePlan>, response: &mut Response<Body>) {
        let Some(plan) = plan else { return };
        let length = if response.body().is_end_stream() { Some(0) } else { response.body().size_hint().exact() };
        // The empty body of a response to HEAD says nothing about the body for GET.
        let length = length.filter(|_| !plan.is_head);
        let may_compress = edit_response(&plan.rules, response.status(), response.headers_mut(), length);
        if response.status() == StatusCode::NOT_MODIFIED && plan.encoding.is_some() {
            plan.cached.edit_not_modified(response.headers_mut());
        }
        if let Some(encoding) = plan.encoding.filter(|_| may_compress) {
            let outcome =
                if self.compress(encoding, plan.client, response).is_some() { "compressed" } else { "skipped" };
            self.compressions.get_or_create(&CompressionLabels { encoding: encoding.as_str(), outcome }).inc();
        }
    }

    /// `None`: there is no room for another encoder, and the response is unchanged.
    fn compress(&self, encoding: ContentEncoding, client: IpAddr, response: &mut Response<Body>) -> Option<()> {
        let slot = self.encoders.acquire(client).filter(|_| !is_memory_tight())?;
        let encoder = Encoder::new(encoding, slot).ok()?;
        mark_compressed(response.headers_mut(), encoding);
        *response.body_mut() = CompressedBody::wrap(std::mem::take(response.body_mut()), encoder);
        Some(())
    }
}
