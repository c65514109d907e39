//! What a sampled request collects in addition to its record.

use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::model::Tracing;
use parking_lot::{Mutex, MutexGuard};

use super::context::SpanContext;

/// Maximum number of failed attempts that a span describes.
const FAILURES_MAX: usize = 16;

/// The span of a sampled request in flight.
#[derive(Debug)]
pub struct OpenSpan {
    pub(super) context: SpanContext,
    /// The configuration when the request started.
    pub(super) tracing: Arc<Tracing>,
    pub(super) proxy: Arc<ProxyDescription>,
    /// `http` or `https`, as the client sees it.
    pub(super) scheme: &'static str,
    /// The custom tags that come from request headers or the environment.
    pub(super) tags: Vec<(String, String)>,
    pub(super) progress: Mutex<Progress>,
}

/// The reporting proxy, as all its spans describe it.
#[derive(Debug)]
pub(super) struct ProxyDescription {
    /// `<app>.<namespace>`.
    pub(super) service_name: String,
    /// The encoded OTLP resource.
    pub(super) resource: Vec<u8>,
    /// Envoy's attributes.
    pub(super) attributes: Vec<(&'static str, String)>,
    /// The attributes that `enableIstioTags` controls.
    pub(super) istio_attributes: Vec<(&'static str, String)>,
}

#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The port that the request is for, once it is routed or admitted.
    pub(super) port: Option<u16>,
    pub(super) failures: Vec<FailedAttempt>,
    /// Of the last attempt, if the server's proxy reported its duration.
    pub(super) transit: Option<Transit>,
}

#[derive(Debug)]
pub(super) struct FailedAttempt {
    pub(super) number: u32,
    pub(super) ended: Instant,
    pub(super) upstream: String,
    pub(super) error: String,
}

/// How the time from sending a request to the head of its response divides.
#[derive(Debug, Clone, Copy)]
pub(super) struct Transit {
    pub(super) between_proxies: Duration,
    pub(super) at_server: Duration,
}

impl OpenSpan {
    pub(crate) fn set_port(&self, port: u16) {
        self.progress().port = Some(port);
    }

    /// A new attempt begins, so the times of the previous one no longer describe the request.
    pub(crate) fn attempt_started(&self) {
        self.progress().transit = None;
    }

    pub(crate) fn attempt_failed(&self, number: u32, upstream: String, error: String) {
        let failures = &mut self.progress().failures;
        if failures.len() < FAILURES_MAX {
            failures.push(FailedAttempt { number, ended: Instant::now(), upstream, error });
        }
    }

    /// The head of a response arrived after `waited`, of which the server's proxy reported `at_server`.
    pub(crate) fn server_timed(&self, waited: Duration, at_server: Duration) {
        let at_server = at_server.min(waited);
        self.progress().transit = Some(Transit { between_proxies: waited - at_server, at_server });
    }

    pub(super) fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock()
    }
}
