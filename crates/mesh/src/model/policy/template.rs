//! An access log format: text with Envoy's command operators, parsed once.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::attribute::{AddressPart, Attribute, WorkloadField};
use super::expression::Expression;
use super::operator::{FormatSegment, Operator, format_segments};

/// Text with operators such as `%RESPONSE_CODE%`. Any text is valid: an unsupported operator has no value. Clones share it.
#[derive(Clone, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct Template(Arc<(String, Vec<TemplatePart>)>);

#[derive(Debug)]
pub(crate) enum TemplatePart {
    Text(String),
    Field(Field),
}

/// An operator of a template.
#[derive(Debug)]
pub(crate) struct Field {
    pub(crate) source: FieldSource,
    /// Maximum length of the value in characters.
    pub(crate) max_length: Option<usize>,
}

/// Where the value of an operator comes from.
#[derive(Debug)]
pub(crate) enum FieldSource {
    /// The first of these attributes that has a value. A duration is written in milliseconds.
    First(Vec<Attribute>),
    /// The same, up to the first `?`.
    WithoutQuery(Vec<Attribute>),
    /// The HTTP status, and 0 for a connection.
    Status,
    /// The name of the gRPC status, such as `InvalidArgument`.
    GrpcStatusCamel,
    /// The name of the gRPC status, such as `INVALID_ARGUMENT`.
    GrpcStatusSnake,
    /// The start in a `strftime` format; RFC 3339 if the format is empty.
    StartTime(String),
    Expression(Expression),
    /// The operator as it is written.
    Unsupported(String),
}

impl Template {
    /// Parses a format.
    pub fn new(source: impl Into<String>) -> Self {
        let source = source.into();
        let parts = format_segments(&source).into_iter().filter_map(|segment| match segment {
            FormatSegment::Text("") => None,
            FormatSegment::Text(text) => Some(TemplatePart::Text(text.to_owned())),
            FormatSegment::Operator(operator) => {
                let source = source_of(&operator).unwrap_or_else(|| FieldSource::Unsupported(operator.raw.to_owned()));
                Some(TemplatePart::Field(Field { source, max_length: operator.max_length }))
            }
        });
        let parts = parts.collect();
        Self(Arc::new((source, parts)))
    }

    /// Its source text.
    pub fn as_str(&self) -> &str {
        &self.0.0
    }

    /// The operators that never have a value, as they are written.
    pub fn unsupported_operators(&self) -> impl Iterator<Item = &str> {
        self.sources().filter_map(|source| match source {
            FieldSource::Unsupported(operator) => Some(operator.as_str()),
            _ => None,
        })
    }

    /// The attributes that it reads by name.
    pub fn attributes(&self) -> impl Iterator<Item = &Attribute> {
        self.sources().flat_map(|source| match source {
            FieldSource::First(attributes) | FieldSource::WithoutQuery(attributes) => attributes.iter().collect(),
            FieldSource::Expression(expression) => expression.attributes(),
            _ => Vec::new(),
        })
    }

    pub(crate) fn parts(&self) -> &[TemplatePart] {
        &self.0.1
    }

    fn sources(&self) -> impl Iterator<Item = &FieldSource> {
        self.parts().iter().filter_map(|part| match part {
            TemplatePart::Field(field) => Some(&field.source),
            TemplatePart::Text(_) => None,
        })
    }
}

fn source_of(operator: &Operator<'_>) -> Option<FieldSource> {
    let headers =
        |names: &str, header: fn(&str) -> Option<Attribute>| names.split('?').map(header).collect::<Option<_>>();
    let one = |attribute| FieldSource::First(vec![attribute]);
    Some(match (operator.name, operator.argument) {
        ("REQ" | "REQUEST_HEADER", Some(names)) => FieldSource::First(headers(names, Attribute::request_header)?),
        ("RESP" | "RESPONSE_HEADER", Some(names)) => FieldSource::First(headers(names, Attribute::response_header)?),
        ("REQ_WITHOUT_QUERY", Some(names)) => {
            let without_query = |it| if it == Attribute::PathAndQuery { Attribute::Path } else { it };
            let attributes: Vec<_> = headers(names, Attribute::request_header)?;
            FieldSource::WithoutQuery(attributes.into_iter().map(without_query).collect())
        }
        ("PATH", Some(options)) if options.starts_with("NQ") => one(Attribute::Path),
        ("PATH", _) => one(Attribute::PathAndQuery),
        ("RESPONSE_CODE", None) => FieldSource::Status,
        ("GRPC_STATUS", None | Some("CAMEL_STRING")) => FieldSource::GrpcStatusCamel,
        ("GRPC_STATUS", Some("SNAKE_STRING")) => FieldSource::GrpcStatusSnake,
        ("GRPC_STATUS", Some("NUMBER")) => one(Attribute::GrpcStatus),
        ("START_TIME", format) => FieldSource::StartTime(format.unwrap_or_default().to_owned()),
        ("ENVIRONMENT", Some(name)) if !name.is_empty() && !name.contains(['=', '\0']) => {
            one(Attribute::Environment(name.to_owned()))
        }
        ("CEL", Some(source)) => FieldSource::Expression(Expression::new(source).ok()?),
        (name, None) => one(attribute_of(name)?),
        _ => return None,
    })
}

/// The attribute of an operator without an argument.
fn attribute_of(operator: &str) -> Option<Attribute> {
    Some(match operator {
        "PROTOCOL" => Attribute::Protocol,
        "RESPONSE_FLAGS" => Attribute::Flags,
        "RESPONSE_CODE_DETAILS" => Attribute::StatusDetails,
        "GRPC_STATUS_NUMBER" => Attribute::GrpcStatus,
        "BYTES_RECEIVED" => Attribute::BytesReceived,
        "BYTES_SENT" => Attribute::BytesSent,
        "DURATION" => Attribute::Duration,
        "STREAM_ID" => Attribute::RequestId,
        "TRACE_ID" => Attribute::TraceId,
        "ROUTE_NAME" => Attribute::Route,
        "HOSTNAME" => Attribute::Local(WorkloadField::Pod),
        "REQUESTED_SERVER_NAME" => Attribute::ServerName,
        "UPSTREAM_HOST" | "UPSTREAM_REMOTE_ADDRESS" => Attribute::Upstream,
        "UPSTREAM_CLUSTER" | "UPSTREAM_CLUSTER_RAW" => Attribute::UpstreamCluster,
        "UPSTREAM_TRANSPORT_FAILURE_REASON" => Attribute::Error,
        "UPSTREAM_REQUEST_ATTEMPT_COUNT" => Attribute::Attempts,
        "UPSTREAM_PEER_URI_SAN" => Attribute::Destination(WorkloadField::Identity),
        "DOWNSTREAM_PEER_URI_SAN" => Attribute::PeerIdentity,
        "DOWNSTREAM_LOCAL_URI_SAN" => Attribute::Local(WorkloadField::Identity),
        "DOWNSTREAM_REMOTE_ADDRESS" => Attribute::SourceAddress(AddressPart::Whole),
        "DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT" => Attribute::SourceAddress(AddressPart::Ip),
        "DOWNSTREAM_REMOTE_PORT" => Attribute::SourceAddress(AddressPart::Port),
        "DOWNSTREAM_LOCAL_ADDRESS" => Attribute::DestinationAddress(AddressPart::Whole),
        "DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT" => Attribute::DestinationAddress(AddressPart::Ip),
        "DOWNSTREAM_LOCAL_PORT" => Attribute::DestinationAddress(AddressPart::Port),
        _ => return None,
    })
}

impl PartialEq for Template {
    fn eq(&self, other: &Self) -> bool {
        self.as_str() == other.as_str()
    }
}

impl Eq for Template {}

impl fmt::Debug for Template {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Template({:?})", self.as_str())
    }
}

impl From<String> for Template {
    fn from(source: String) -> Self {
        Self::new(source)
    }
}

impl From<Template> for String {
    fn from(template: Template) -> String {
        template.as_str().to_owned()
    }
}
