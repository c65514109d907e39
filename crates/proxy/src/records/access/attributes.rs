//! A record as the attributes that filters, log formats and metric labels read.

use std::borrow::Cow;
use std::net::{IpAddr, SocketAddr};

use mesh::model::{AddressPart, Attribute, WorkloadField};
use mesh::request::{AttributeValue as Value, Attributes};

use super::environment;
use super::record::{Record, Reporter};
use super::workload_metadata::{WorkloadMetadata, workload_of};

/// The positions of response flags in Envoy's bit mask.
const FLAG_BITS: [(&str, u8); 15] = [
    ("UH", 1),
    ("UT", 2),
    ("UR", 4),
    ("UF", 5),
    ("UC", 6),
    ("UO", 7),
    ("NR", 8),
    ("DI", 9),
    ("FI", 10),
    ("RL", 11),
    ("UAEX", 12),
    ("DC", 14),
    ("URX", 15),
    ("DPE", 18),
    ("NC", 24),
];

impl Attributes for Record {
    fn attribute(&self, attribute: &Attribute) -> Option<Value<'_>> {
        let kept = self.telemetry.as_deref();
        let is_request = matches!(self.protocol, "http" | "grpc");
        let local = if self.reporter == Reporter::Source { self.reported_source() } else { &self.destination };
        match attribute {
            Attribute::RequestHeader(name) => Some(Value::Text(kept?.request_headers.get(name)?.into())),
            Attribute::ResponseHeader(name) => Some(Value::Text(kept?.response_headers.get(name)?.into())),
            Attribute::Method => text(self.method.as_ref()?.as_str()),
            Attribute::Authority => text(&self.authority).filter(|_| is_request),
            Attribute::Path => text(&self.path),
            Attribute::PathAndQuery => match kept.and_then(|kept| kept.query.as_ref()) {
                Some(query) => text(format!("{}?{query}", self.path)),
                None => text(&self.path),
            },
            Attribute::Query => is_request.then_some(Value::Text(kept?.query.as_deref().unwrap_or_default().into())),
            Attribute::Protocol => text(self.http_protocol()?),
            Attribute::RequestId => text(&self.request_id),
            Attribute::UserAgent => text(&self.user_agent),
            Attribute::ForwardedFor => text(&self.x_forwarded_for),
            Attribute::StartTime => Some(Value::Duration(self.time.since_epoch())),
            Attribute::Duration => Some(Value::Duration(std::time::Duration::from_millis(self.duration_ms))),
            Attribute::BytesReceived => number(self.bytes_received),
            Attribute::BytesSent => number(self.bytes_sent),
            Attribute::Status => number(self.status).filter(|_| is_request),
            Attribute::StatusDetails => text(&*self.response_code_details),
            Attribute::Flags => text(self.flags),
            Attribute::FlagBits => Some(Value::Int(flag_bits(self.flags))),
            Attribute::GrpcStatus => self.grpc_status.as_ref()?.parse().ok().map(Value::Int),
            Attribute::Error => text(self.error.as_ref()?),
            Attribute::Attempts => number(self.attempts),
            Attribute::SourceAddress(part) => {
                let source = self.downstream_remote_address?;
                address(*part, Some(source.ip()), Some(source.port()))
            }
            Attribute::DestinationAddress(part) => address(*part, kept?.downstream.ip, kept?.downstream.port),
            Attribute::ServerName => text(kept?.downstream.server_name.as_ref()?),
            Attribute::MutualTls => Some(Value::Bool(kept?.downstream.mutual_tls)),
            Attribute::PeerIdentity => {
                text(&self.source.identity).filter(|_| kept.is_some_and(|it| it.downstream.mutual_tls))
            }
            Attribute::Upstream => text(&*self.upstream),
            Attribute::UpstreamCluster
                if self.reporter == Reporter::Destination && self.upstream_cluster.is_empty() =>
            {
                text(format!("inbound|{}||", kept?.downstream.port?))
            }
            Attribute::UpstreamCluster => text(&self.upstream_cluster),
            Attribute::Route => text(&self.route),
            Attribute::TraceId => text(self.trace_id?.to_string()),
            Attribute::Source(field) => workload(&self.source, *field),
            Attribute::Destination(field) => workload(&self.destination, *field),
            Attribute::Local(field) => workload(local, *field),
            Attribute::Environment(name) => {
                text(environment::variable(name, kept.and_then(|kept| kept.mesh.as_deref()), &local.workload)?)
            }
        }
    }
}

/// In a record, an empty text means that the value is missing.
fn text<'a>(text: impl Into<Cow<'a, str>>) -> Option<Value<'a>> {
    Some(text.into()).filter(|text| !text.is_empty()).map(Value::Text)
}

fn number(number: impl TryInto<i64>) -> Option<Value<'static>> {
    number.try_into().ok().map(Value::Int)
}

fn address(part: AddressPart, ip: Option<IpAddr>, port: Option<u16>) -> Option<Value<'static>> {
    match part {
        AddressPart::Whole => text(SocketAddr::new(ip?.to_canonical(), port?).to_string()),
        AddressPart::Ip => text(ip?.to_canonical().to_string()),
        AddressPart::Port => number(port?),
    }
}

fn workload(metadata: &WorkloadMetadata, field: WorkloadField) -> Option<Value<'_>> {
    text(match field {
        WorkloadField::Pod => metadata.workload.as_str(),
        WorkloadField::Workload => workload_of(&metadata.workload),
        WorkloadField::Namespace => &metadata.namespace,
        WorkloadField::Cluster => &metadata.cluster,
        WorkloadField::Identity => &metadata.identity,
        WorkloadField::App => &metadata.app,
        WorkloadField::Version => &metadata.version,
        WorkloadField::Service => &metadata.canonical_service,
        WorkloadField::Revision => &metadata.canonical_revision,
    })
}

fn flag_bits(flags: &str) -> i64 {
    let bit = |flag| FLAG_BITS.iter().find(|(name, _)| *name == flag).map(|(_, position)| 1_i64 << position);
    flags.split(',').filter_map(bit).sum()
}
