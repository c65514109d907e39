//! Access log entries as OTLP log records (`envoyOtelAls`).

use std::collections::BTreeMap;

use mesh::model::Template;

use super::record::{Record, Reporter};
use crate::records::export::protobuf::Message;

/// The `Resource` of the proxy that wrote a record.
pub(super) fn resource(record: &Record, log_name: &str) -> Vec<u8> {
    let own = if record.reporter == Reporter::Source { record.reported_source() } else { &record.destination };
    let service = if own.app.is_empty() { &own.canonical_service } else { &own.app };
    let mut resource = Vec::with_capacity(256);
    for (name, value) in [
        ("log_name", log_name),
        ("service.name", &format!("{service}.{}", own.namespace)),
        ("k8s.cluster.name", &own.cluster),
        ("k8s.namespace.name", &own.namespace),
        ("k8s.pod.name", &own.workload),
    ] {
        Message(&mut resource).text_attribute(1, name, value);
    }
    resource
}

/// One element of `ScopeLogs.log_records`.
pub(super) fn log_record(record: &Record, body: &[u8], attributes: &BTreeMap<String, Template>) -> Vec<u8> {
    let mut encoded = Vec::with_capacity(body.len() + 128);
    Message(&mut encoded).nested(2, |log| {
        log.time(1, record.time.since_epoch());
        log.nested(5, |any_value| any_value.bytes(1, body));
        for (name, template) in attributes {
            log.text_attribute(6, name, &template.render(record, "-"));
        }
        if let Some(trace) = record.trace_id {
            log.bytes(9, &trace.bytes());
        }
    });
    encoded
}
