//! Attaches the workload's telemetry settings to a record, and copies the parts of messages that they read.

use std::sync::Arc;

use http::{HeaderMap, HeaderName};
use mesh::model::{CustomTag, TelemetrySettings, View};

use super::record::{Record, Reporter, cut};
use super::record_telemetry::{Downstream, KeptHeaders, RecordTelemetry};

/// Maximum length in characters of a kept header value or query string, which the peer controls.
const VALUE_MAX: usize = 1024;

impl Record {
    /// Applies the telemetry settings of the view's workload. `downstream` is called only if there are any.
    pub fn set_telemetry(&mut self, view: &View, downstream: impl FnOnce() -> Downstream) {
        let settings = view.telemetry().and_then(|telemetry| match self.reporter {
            Reporter::Source => telemetry.client.as_ref(),
            Reporter::Destination => telemetry.server.as_ref(),
        });
        if let Some(settings) = settings.filter(|settings| reads_records(settings)) {
            self.telemetry = Some(Box::new(RecordTelemetry {
                settings: Arc::clone(settings),
                mesh: view.mesh.clone(),
                downstream: downstream(),
                query: None,
                request_headers: KeptHeaders::default(),
                response_headers: KeptHeaders::default(),
            }));
        }
    }

    /// Sets the port that the client connected to, where it is known only after the record began.
    pub(crate) fn set_downstream_port(&mut self, port: Option<u16>) {
        if let Some(telemetry) = &mut self.telemetry {
            telemetry.downstream.port = port;
        }
    }

    /// Keeps what the settings read of a request as it arrived.
    pub(crate) fn keep_request<B>(&mut self, request: &http::Request<B>) {
        let Some(telemetry) = &mut self.telemetry else { return };
        if telemetry.settings.request_parts().is_some_and(|parts| parts.query) {
            telemetry.query = request.uri().query().map(|query| cut(query, VALUE_MAX).to_owned());
        }
        self.keep_request_headers(request.headers());
    }

    /// Keeps the request headers that the settings read. A later call adds what the proxy has set since.
    pub(crate) fn keep_request_headers(&mut self, headers: &HeaderMap) {
        if let Some(RecordTelemetry { settings, request_headers, .. }) = self.telemetry.as_deref_mut()
            && let Some(parts) = settings.request_parts()
        {
            keep(request_headers, &parts.request_headers, headers);
        }
    }

    /// Keeps the response headers that the settings read.
    pub(crate) fn keep_response_headers(&mut self, headers: &HeaderMap) {
        if let Some(RecordTelemetry { settings, response_headers, .. }) = self.telemetry.as_deref_mut()
            && let Some(parts) = settings.request_parts()
        {
            keep(response_headers, &parts.response_headers, headers);
        }
    }
}

fn keep(kept: &mut KeptHeaders, names: &[HeaderName], headers: &HeaderMap) {
    for (name, value) in names.iter().filter_map(|name| Some((name, headers.get(name)?))) {
        kept.set(name, cut(&String::from_utf8_lossy(value.as_bytes()), VALUE_MAX));
    }
}

/// Tracing without formatters does not, so that an unsampled request allocates nothing.
fn reads_records(settings: &TelemetrySettings) -> bool {
    let mut tags = settings.tracing.iter().flat_map(|tracing| tracing.custom_tags.values());
    settings.access_logs.is_some()
        || !settings.metrics.is_empty()
        || tags.any(|tag| matches!(tag, CustomTag::Formatter(_)))
}
