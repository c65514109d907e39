//! Descriptors, which have a bucket each: a word, or an object with one member.

use std::borrow::Cow;

use mesh::model::Descriptor as DescriptorKey;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::suggest;

/// A descriptor as it is written.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Descriptor(pub Value);

const WORDS: [&str; 5] = ["path", "method", "host", "identity", "remoteIp"];
const NAMED: [&str; 3] = ["header", "queryParameter", "claim"];

impl Descriptor {
    /// Parses it.
    pub fn read(&self) -> Result<DescriptorKey, String> {
        match &self.0 {
            Value::String(word) => match word.as_str() {
                "path" => Ok(DescriptorKey::Path),
                "method" => Ok(DescriptorKey::Method),
                "host" => Ok(DescriptorKey::Host),
                "identity" => Ok(DescriptorKey::Identity),
                "remoteIp" => Ok(DescriptorKey::RemoteIp),
                named if NAMED.contains(&named) => Err(format!("use {{{named}: name}}")),
                other => Err(format!("unknown value {other:?}: {}", suggest::hint(other, WORDS))),
            },
            Value::Object(members) if members.len() == 1 => {
                let named = members.iter().next().and_then(|(kind, name)| Some((kind.as_str(), name.as_str()?)));
                match named {
                    Some((_, "")) => Err("the name must not be empty".to_owned()),
                    Some(("header", name)) => Ok(DescriptorKey::Header(name.to_ascii_lowercase())),
                    Some(("queryParameter", name)) => Ok(DescriptorKey::QueryParameter(name.to_owned())),
                    Some(("claim", name)) => Ok(DescriptorKey::Claim(name.to_owned())),
                    Some((other, _)) => Err(format!("unknown value {other:?}: {}", suggest::hint(other, NAMED))),
                    None => Err("the name must be a string".to_owned()),
                }
            }
            _ => Err(format!("must be one of {} or an object with one of {}", WORDS.join(", "), NAMED.join(", "))),
        }
    }
}

/// A word or an object: structural schemas cannot say that, so an apiserver takes anything and the validator is strict.
impl JsonSchema for Descriptor {
    fn schema_name() -> Cow<'static, str> {
        "Descriptor".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "path, method, host, identity, remoteIp, {header: name}, {queryParameter: name} or {claim: name}",
            "x-kubernetes-preserve-unknown-fields": true
        })
    }
}
