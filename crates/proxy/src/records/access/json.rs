//! A record as a line of the access log. `Serialize` defines the line; this writes the same bytes without scanning keys and
//! both parties for characters to escape.

use std::cell::{Cell, RefCell};
use std::fmt::Write as _;
use std::net::SocketAddr;

use mesh::model::{Reason, ServiceName};
use serde::Serialize;

use super::record::{Record, Timestamp};

/// Appends a record as JSON.
pub(super) fn write(record: &Record, line: &mut Vec<u8>) -> serde_json::Result<()> {
    let Record {
        time,
        reporter,
        protocol,
        method,
        authority,
        path,
        status,
        grpc_status,
        flags,
        response_code_details,
        downstream_remote_address,
        x_forwarded_for,
        user_agent,
        duration_ms,
        bytes_sent,
        bytes_received,
        request_id,
        trace_id,
        span,
        source,
        destination,
        service,
        route,
        upstream_cluster,
        upstream,
        gateways,
        unmeshed_client,
        unmeshed_server,
        attempts,
        mutual_tls,
        revision,
        reasons,
        audit,
        closed_by,
        has_failed_upload: _,
        retriable,
        error,
        gateway: _,
        http_version: _,
        started: _,
        counted: _,
        tallied: _,
        is_server_unreached: _,
        is_denied_by_gateway: _,
        retried: _,
        telemetry: _,
    } = record;
    let mut line = Line(line);
    line.raw(br#"{"time":""#).time(*time).raw(br#"","reporter":""#).raw(reporter.as_str().as_bytes());
    line.raw(br#"","protocol":""#).raw(protocol.as_bytes()).raw(b"\"");
    line.text_if_any(br#","method":"#, method.as_ref().map_or("", http::Method::as_str))?;
    line.text(br#","authority":"#, authority)?;
    line.text_if_any(br#","path":"#, path)?;
    line.value(br#","status":"#, status)?;
    line.value_if_any(br#","grpc_status":"#, grpc_status.as_ref())?;
    line.text(br#","flags":"#, flags)?;
    line.text_if_any(br#","response_code_details":"#, response_code_details)?;
    if let Some(address) = downstream_remote_address {
        line.raw(br#","downstream_remote_address":""#).address(*address).raw(b"\"");
    }
    line.text_if_any(br#","x_forwarded_for":"#, x_forwarded_for)?;
    line.text_if_any(br#","user_agent":"#, user_agent)?;
    line.value(br#","duration_ms":"#, duration_ms)?;
    line.value(br#","bytes_sent":"#, bytes_sent)?;
    line.value(br#","bytes_received":"#, bytes_received)?;
    line.text_if_any(br#","request_id":"#, request_id)?;
    if let Some(trace_id) = trace_id {
        line.raw(br#","trace_id":""#).raw(&trace_id.hex()).raw(b"\"");
    }
    line.value_if_any(br#","trace_sampled":"#, span.as_ref().map(|_| &true))?;
    line.raw(br#","source":"#).raw(source.json()).raw(br#","destination":"#).raw(destination.json());
    if let Some(service) = service {
        line.service(br#","service":"#, service)?;
    }
    line.text_if_any(br#","route":"#, route)?;
    line.text_if_any(br#","upstream_cluster":"#, upstream_cluster)?;
    line.text_if_any(br#","upstream":"#, upstream)?;
    line.value_if_any(br#","gateways":"#, gateways.as_ref())?;
    line.value_if_any(br#","client":"#, unmeshed_client.as_ref())?;
    line.value_if_any(br#","server":"#, unmeshed_server.as_ref())?;
    line.value(br#","attempts":"#, attempts)?;
    line.value(br#","mutual_tls":"#, mutual_tls)?;
    line.value(br#","revision":"#, revision)?;
    line.reasons(br#","reasons":"#, reasons)?;
    line.value_if_any(br#","audit":"#, audit.then_some(&true))?;
    line.value(br#","closed_by":"#, closed_by)?;
    line.value(br#","retriable":"#, retriable)?;
    line.value_if_any(br#","error":"#, error.as_ref())?;
    line.raw(b"}");
    Ok(())
}

struct Line<'a>(&'a mut Vec<u8>);

impl Line<'_> {
    fn raw(&mut self, bytes: &[u8]) -> &mut Self {
        self.0.extend_from_slice(bytes);
        self
    }

    /// Most lines have the second of the line before.
    fn time(&mut self, time: Timestamp) -> &mut Self {
        thread_local! {
            static LAST: Cell<Option<(u64, [u8; 24])>> = const { Cell::new(None) };
        }
        let second = time.since_epoch().as_secs();
        let mut text = LAST.get().filter(|(known, _)| *known == second).map_or_else(|| time.ascii(), |(_, text)| text);
        LAST.set(Some((second, text)));
        let millis = time.since_epoch().subsec_millis();
        let [.., hundreds, tens, ones, _zone] = &mut text;
        [*hundreds, *tens, *ones] = [100, 10, 1].map(|place| b'0' + (millis / place % 10) as u8);
        self.raw(&text)
    }

    fn service(&mut self, key: &[u8], service: &ServiceName) -> serde_json::Result<()> {
        let (namespace, name) = (service.namespace().as_str(), service.name());
        if needs_escapes(namespace) || needs_escapes(name) {
            return self.value(key, service);
        }
        self.raw(key).raw(b"\"").raw(namespace.as_bytes()).raw(b"/").raw(name.as_bytes()).raw(b"\"");
        Ok(())
    }

    /// `Display` takes about 1,500 instructions, and the clients of a sidecar mostly differ only in their port.
    fn address(&mut self, address: SocketAddr) -> &mut Self {
        thread_local! {
            /// An address with port 0, and its text without that digit.
            static LAST: RefCell<(Option<SocketAddr>, String)> = const { RefCell::new((None, String::new())) };
        }
        let mut host = address;
        host.set_port(0);
        let written = LAST.try_with(|last| {
            let (known, text) = &mut *last.borrow_mut();
            if known.replace(host) != Some(host) {
                text.clear();
                let _infallible = write!(text, "{host}");
                text.pop();
            }
            self.raw(text.as_bytes()).raw(itoa::Buffer::new().format(address.port()).as_bytes());
        });
        // A runtime drops its requests while its thread ends.
        if written.is_ok() { self } else { self.raw(address.to_string().as_bytes()) }
    }

    /// A busy proxy repeats a few decisions, and comparing reasons is much cheaper than serializing them.
    fn reasons(&mut self, key: &[u8], reasons: &[Reason]) -> serde_json::Result<()> {
        /// Reasons that keep changing are copied only for one line in this many.
        const MISSES_PER_COPY: u8 = 16;
        thread_local! {
            static LAST: RefCell<Option<(Vec<Reason>, Vec<u8>)>> = const { RefCell::new(None) };
            static MISSES: Cell<u8> = const { Cell::new(0) };
        }
        let start = self.raw(key).0.len();
        let is_written = LAST.try_with(|last| {
            last.borrow().as_ref().filter(|(known, _)| known == reasons).map(|(_, text)| self.raw(text)).is_some()
        });
        if is_written == Ok(true) {
            return Ok(());
        }
        serde_json::to_writer(&mut *self.0, reasons)?;
        if is_written.is_ok() && MISSES.replace((MISSES.get() + 1) % MISSES_PER_COPY) == 0 {
            LAST.set(Some((reasons.to_vec(), self.0[start..].to_vec())));
        }
        Ok(())
    }

    fn value(&mut self, key: &[u8], value: &(impl Serialize + ?Sized)) -> serde_json::Result<()> {
        serde_json::to_writer(&mut *self.raw(key).0, value)
    }

    fn value_if_any(&mut self, key: &[u8], value: Option<&impl Serialize>) -> serde_json::Result<()> {
        value.map_or(Ok(()), |value| self.value(key, value))
    }

    fn text(&mut self, key: &[u8], text: &str) -> serde_json::Result<()> {
        if needs_escapes(text) {
            return self.value(key, text);
        }
        self.raw(key).raw(b"\"").raw(text.as_bytes()).raw(b"\"");
        Ok(())
    }

    fn text_if_any(&mut self, key: &[u8], text: &str) -> serde_json::Result<()> {
        if text.is_empty() { Ok(()) } else { self.text(key, text) }
    }
}

fn needs_escapes(text: &str) -> bool {
    // Without an early exit the compiler checks many bytes at once.
    text.bytes().fold(false, |found, byte| found | (byte < b' ') | (byte == b'"') | (byte == b'\\'))
}

#[cfg(test)]
mod tests {
    use mesh::model::Labels;
    use proptest::prelude::*;

    use super::super::record::{GatewayPath, Reporter};
    use super::super::workload_metadata::WorkloadMetadata;
    use super::*;

    proptest! {
        #[test]
        fn a_line_is_what_serde_writes(
            texts in prop::array::uniform13(prop_oneof!["", "[a-z]{1,40}", any::<String>(), "[\\x00-\\x7f]{1,4}"]),
            is_set in any::<[bool; 9]>(),
            address in any::<Option<std::net::SocketAddr>>(),
            numbers in any::<[u32; 5]>(),
        ) {
            let [authority, path, forwarded, agent, id, pod, route, cluster, upstream, error, grpc, gateway, details] = texts;
            let reporter = if is_set[0] { Reporter::Source } else { Reporter::Destination };
            let mut record = Record::begin(reporter, "http", authority);
            (record.path, record.x_forwarded_for, record.user_agent, record.request_id) = (path, forwarded, agent, id);
            (record.route, record.upstream_cluster, record.upstream) = (route, cluster, upstream.into());
            (record.downstream_remote_address, record.response_code_details) = (address, details.into());
            record.source = WorkloadMetadata::of_pod(&pod, &Labels::new()).into();
            record.reasons = vec![Reason::AllowedByDefault, Reason::Note { text: pod }];
            record.method = is_set[1].then_some(http::Method::PUT);
            record.service = is_set[2].then(|| "a/b".parse().unwrap());
            record.unmeshed_client = is_set[3].then(|| gateway.as_str().into());
            record.unmeshed_server = is_set[4].then(|| gateway.as_str().into());
            record.gateways = is_set[5].then(|| GatewayPath { gateway, ..GatewayPath::default() }.into());
            (record.error, record.grpc_status) = (is_set[6].then_some(error), is_set[7].then_some(grpc));
            (record.audit, record.mutual_tls, record.retriable) = (is_set[8], is_set[1], is_set[2]);
            [record.duration_ms, record.bytes_sent, record.bytes_received, record.revision, _] = numbers.map(u64::from);
            record.attempts = numbers[4];
            // The second line can have parts of the first.
            for _ in 0..2 {
                let mut line = Vec::new();
                write(&record, &mut line).unwrap();
                prop_assert_eq!(String::from_utf8(line).unwrap(), serde_json::to_string(&record).unwrap());
            }
        }
    }
}
