//! Writes finished records to the access logs that the workload's settings select.

use std::sync::Arc;

use mesh::model::{AccessLogSettings, LogFormat, LogOutput, View};
use mesh::request::{write_json_entry, write_text_entry};
use telemetry::AccessLog;
use tokio::sync::watch;

use super::istio_keys::istio_line;
use super::json;
use super::record::Record;

/// The sink of a sidecar or an edge gateway. `stdout` is the default log, from which the other files are opened.
pub fn log_sink(stdout: AccessLog, views: watch::Receiver<Arc<View>>) -> impl Fn(&Record) + Send + Sync + 'static {
    let logs = Logs { stdout, views };
    move |record| logs.record(record)
}

struct Logs {
    stdout: AccessLog,
    views: watch::Receiver<Arc<View>>,
}

impl Logs {
    fn record(&self, record: &Record) {
        let Some(logs) = record.telemetry.as_ref().and_then(|telemetry| telemetry.settings.access_logs.as_ref()) else {
            return self.stdout.record_with(|line| self.write_default(record, line));
        };
        for log in logs.iter().filter(|log| log.filter.as_ref().is_none_or(|filter| filter.is_true(record))) {
            let write = |line: &mut Vec<u8>| self.write(log, record, line);
            match &log.output {
                LogOutput::Stdout => self.stdout.record_with(write),
                LogOutput::Stderr => self.stdout.record_to(telemetry::STDERR_PATH, write),
                LogOutput::File(path) => self.stdout.record_to(path, write),
                LogOutput::Collector { .. } => {}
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
