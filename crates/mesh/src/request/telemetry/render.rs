//! Renders access log formats as text and as JSON.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::Write as _;

use super::value::{AttributeValue as Value, Attributes};
use crate::model::{Attribute, Field, FieldSource, JsonTemplate, Template, TemplatePart};
use crate::request::http::strftime::format_time;

/// Envoy's names of gRPC's status codes, by number.
const GRPC_STATUSES: [(&str, &str); 17] = [
    ("OK", "OK"),
    ("Canceled", "CANCELLED"),
    ("Unknown", "UNKNOWN"),
    ("InvalidArgument", "INVALID_ARGUMENT"),
    ("DeadlineExceeded", "DEADLINE_EXCEEDED"),
    ("NotFound", "NOT_FOUND"),
    ("AlreadyExists", "ALREADY_EXISTS"),
    ("PermissionDenied", "PERMISSION_DENIED"),
    ("ResourceExhausted", "RESOURCE_EXHAUSTED"),
    ("FailedPrecondition", "FAILED_PRECONDITION"),
    ("Aborted", "ABORTED"),
    ("OutOfRange", "OUT_OF_RANGE"),
    ("Unimplemented", "UNIMPLEMENTED"),
    ("Internal", "INTERNAL"),
    ("Unavailable", "UNAVAILABLE"),
    ("DataLoss", "DATA_LOSS"),
    ("Unauthenticated", "UNAUTHENTICATED"),
];

impl Template {
    /// The text with its operators replaced by their values, and by `missing` where they have none.
    pub fn render(&self, facts: &dyn Attributes, missing: &str) -> String {
        let mut text = Vec::new();
        write_text_entry(self, facts, missing, &mut text);
        String::from_utf8(text).unwrap_or_default()
    }
}

/// Appends [`Template::render`]. Control characters in values become spaces, so that a client cannot forge a line.
pub fn write_text_entry(template: &Template, facts: &dyn Attributes, missing: &str, line: &mut Vec<u8>) {
    for part in template.parts() {
        match part {
            TemplatePart::Text(text) => line.extend_from_slice(text.as_bytes()),
            TemplatePart::Field(field) => match value_of(field, facts) {
                Some(Value::Text(text)) => {
                    line.extend(text.bytes().map(|byte| if byte.is_ascii_control() { b' ' } else { byte }));
                }
                Some(other) => write!(line, "{other}").unwrap_or_default(),
                None => line.extend_from_slice(missing.as_bytes()),
            },
        }
    }
}

/// Appends a JSON object. A key without a value is null, or left out with `omit_empty`.
pub fn write_json_entry(
    members: &BTreeMap<String, JsonTemplate>,
    facts: &dyn Attributes,
    omit_empty: bool,
    line: &mut Vec<u8>,
) -> serde_json::Result<()> {
    JsonWriter { facts, omit_empty, line }.object(members)
}

struct JsonWriter<'a> {
    facts: &'a dyn Attributes,
    omit_empty: bool,
    line: &'a mut Vec<u8>,
}

impl JsonWriter<'_> {
    fn object(&mut self, members: &BTreeMap<String, JsonTemplate>) -> serde_json::Result<()> {
        self.line.push(b'{');
        let first = self.line.len();
        for (key, template) in members {
            let start = self.line.len();
            if start > first {
                self.line.push(b',');
            }
            serde_json::to_writer(&mut *self.line, key)?;
            self.line.push(b':');
            self.value(template)?;
            if self.omit_empty && self.line.ends_with(b":null") {
                self.line.truncate(start);
            }
        }
        self.line.push(b'}');
        Ok(())
    }

    fn value(&mut self, template: &JsonTemplate) -> serde_json::Result<()> {
        match template {
            JsonTemplate::Text(template) => self.text(template),
            JsonTemplate::Object(members) => self.object(members),
            JsonTemplate::Constant(value) => serde_json::to_writer(&mut *self.line, value),
            JsonTemplate::List(elements) => {
                self.line.push(b'[');
                for (index, element) in elements.iter().enumerate() {
                    if index > 0 {
                        self.line.push(b',');
                    }
                    self.value(element)?;
                }
                self.line.push(b']');
                Ok(())
            }
        }
    }

    fn text(&mut self, template: &Template) -> serde_json::Result<()> {
        let line = &mut *self.line;
        let [TemplatePart::Field(field)] = template.parts() else {
            return serde_json::to_writer(line, &template.render(self.facts, if self.omit_empty { "" } else { "-" }));
        };
        match value_of(field, self.facts) {
            Some(Value::Bool(value)) => serde_json::to_writer(line, &value),
            Some(Value::Int(value)) => serde_json::to_writer(line, &value),
            other => serde_json::to_writer(line, &other.map(Value::into_text)),
        }
    }
}

fn value_of<'a>(field: &'a Field, facts: &'a dyn Attributes) -> Option<Value<'a>> {
    let first = |attributes: &[Attribute]| attributes.iter().find_map(|attribute| facts.attribute(attribute));
    let grpc_status = || match facts.attribute(&Attribute::GrpcStatus)? {
        Value::Int(code) => GRPC_STATUSES.get(usize::try_from(code).ok()?),
        _ => None,
    };
    let value = match &field.source {
        FieldSource::First(attributes) => match first(attributes)? {
            Value::Duration(duration) => Value::Int(duration.as_millis().try_into().ok()?),
            other => other,
        },
        FieldSource::WithoutQuery(attributes) => {
            let text = first(attributes)?.into_text();
            let end = text.find('?');
            Value::Text(cut(text, end))
        }
        FieldSource::Status => facts.attribute(&Attribute::Status).unwrap_or(Value::Int(0)),
        FieldSource::GrpcStatusCamel => Value::Text(grpc_status()?.0.into()),
        FieldSource::GrpcStatusSnake => Value::Text(grpc_status()?.1.into()),
        FieldSource::StartTime(format) => match facts.attribute(&Attribute::StartTime)? {
            Value::Duration(since) => Value::Text(format_time(format, since).into()),
            _ => return None,
        },
        FieldSource::Expression(expression) => expression.evaluate(facts)?,
        FieldSource::Unsupported(_) => return None,
    };
    Some(match (value, field.max_length) {
        (Value::Text(text), Some(length)) => {
            let end = text.char_indices().nth(length).map(|(end, _)| end);
            Value::Text(cut(text, end))
        }
        (value, _) => value,
    })
}

fn cut(text: Cow<'_, str>, end: Option<usize>) -> Cow<'_, str> {
    match (text, end) {
        (text, None) => text,
        (Cow::Borrowed(text), Some(end)) => Cow::Borrowed(&text[..end]),
        (Cow::Owned(text), Some(end)) => Cow::Owned(text[..end].to_owned()),
    }
}
