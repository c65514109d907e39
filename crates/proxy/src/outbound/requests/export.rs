//! Exports of spans and log records, sent as the proxy's own requests.

use std::sync::Arc;

use crate::outbound::Outbound;
use crate::records::export::Exporter;

impl Outbound {
    /// Sends the batches of an exporter until the process exits. They get mutual TLS and reach other clusters like the
    /// workload's requests, but route rules and the egress hosts of a Sidecar do not apply.
    pub fn export(&self, exporter: Exporter) {
        let client = self.own_calls();
        telemetry::spawn(exporter.run(Arc::new(move |collector, request| {
            let client = client.clone();
            // The exporter's own timeout, which includes the response's body, expires first.
            Box::pin(async move { client.call(&collector.destination, request, 2 * collector.timeout).await })
        })));
    }
}
