//! Writes finished records to the access logs that the workload's settings select.

use std::sync::Arc;

use mesh::model::{AccessLogSettings, LogFormat, LogOutput, View};
use mesh::request::{write_json_entry, write_text_entry};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use telemetry::AccessLog;
use tokio::sync::watch;

use super::istio_keys::istio_line;
use super::record::Record;
use super::{json, otlp};
use crate::records::export::{DropLabels, Exporter, Signal};

/// The access logs of a sidecar or an edge gateway.
pub struct AccessLogs {
    /// The default log, from which other files are opened.
    stdout: AccessLog,
    views: watch::Receiver<Arc<View>>,
    /// Holds the entries for collectors until they are sent.
    pub exporter: Exporter,
}

impl AccessLogs {
    /// The logs of the workload in `views`.
    pub fn new(stdout: AccessLog, views: watch::Receiver<Arc<View>>, registry: &telemetry::Registry) -> Self {
        let exported: Counter =
            registry.make("isthmus_log_records_exported", "Access log entries that a collector accepted");
        let dropped: Family<DropLabels, Counter> =
            registry.make("isthmus_log_records_dropped", "Access log entries that did not reach a collector");
        Self { stdout, views, exporter: Exporter::new(Signal::Logs, exported, dropped) }
    }

    /// Writes a finished record to each log whose filter selects it.
    pub fn record(&self, record: &Record) {
        let Some(logs) = record.telemetry.as_ref().and_then(|telemetry| telemetry.settings.access_logs.as_ref()) else {
            return self.stdout.record_with(|line| self.write_default(record, line));
        };
        for log in logs.iter().filter(|log| log.filter.as_ref().is_none_or(|filter| filter.is_true(record))) {
            let write = |line: &mut Vec<u8>| self.write(log, record, line);
            match &log.output {
                LogOutput::Stdout => self.stdout.record_with(write),
                LogOutput::Stderr => self.stdout.record_to(telemetry::STDERR_PATH, write),
                LogOutput::File(path) => self.stdout.record_to(path, write),
                LogOutput::Collector { collector, log_name, attributes } => {
                    let mut body = Vec::with_capacity(1024);
                    if write(&mut body).is_ok() {
                        // Encoded before the batch is locked, so that workers do not wait for each other.
                        let entry = otlp::log_record(record, &body, attributes);
                        self.exporter.push(collector, &otlp::resource(record, log_name), |batch| batch.extend(entry));
                    }
                }
            }
        }
    }

    fn write(&self, log: &AccessLogSettings, record: &Record, line: &mut Vec<u8>) -> serde_json::Result<()> {
        match &log.format {
            LogFormat::Default => self.write_default(record, line),
            LogFormat::Json(members) => write_json_entry(members, record, log.omit_empty_values, line),
            LogFormat::Text(template) => {
                write_text_entry(template, record, if log.omit_empty_values { "" } else { "-" }, line);
                Ok(())
            }
        }
    }

    /// With the keys that the workload's configuration asks for at this moment.
    fn write_default(&self, record: &Record, line: &mut Vec<u8>) -> serde_json::Result<()> {
        let istio = self.views.borrow().workload.as_ref().is_some_and(|workload| workload.config.istio_access_log);
        if istio { serde_json::to_writer(line, &istio_line(record)) } else { json::write(record, line) }
    }
}

#[cfg(test)]
mod tests;
