//! What a gateway does to all of its responses (ResponsePolicy).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::model::Derived;

/// All ResponsePolicies of one gateway, merged. Header names are lower case, and values are plain text.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct ResponseRules {
    /// The policies as `ResponsePolicy <namespace>/<name>`, in order of precedence.
    #[serde(default)]
    pub origins: Vec<String>,
    /// Headers that are removed first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remove: Vec<String>,
    /// Headers that are replaced next.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, String>,
    /// Headers that are appended last.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub add: BTreeMap<String, String>,
    /// `None`: bodies pass unchanged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compression: Option<Compression>,
    /// The headers in parsed form, cached on first use.
    #[serde(skip)]
    pub derived: Derived,
}

/// Which responses are compressed, and how.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compression {
    /// In order of preference.
    pub encodings: Vec<ContentEncoding>,
    /// Media types without parameters.
    pub content_types: Vec<String>,
    /// Responses that declare fewer bytes are not compressed.
    pub min_bytes: u64,
}

/// The content types and the minimum size are those of Envoy's compressor filter, without its types for gRPC-Web.
impl Default for Compression {
    fn default() -> Self {
        let content_types = [
            "application/javascript",
            "application/json",
            "application/x-javascript",
            "application/xhtml+xml",
            "application/xml",
            "image/svg+xml",
            "text/css",
            "text/html",
            "text/javascript",
            "text/plain",
            "text/xml",
        ];
        Self {
            encodings: ContentEncoding::ALL.into(),
            content_types: content_types.map(str::to_owned).into(),
            min_bytes: 30,
        }
    }
}

/// A content coding (RFC 9110 §8.4.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ContentEncoding {
    /// RFC 8878.
    Zstd,
    /// RFC 7932.
    #[serde(rename = "br")]
    Brotli,
    /// RFC 1952.
    Gzip,
}

impl ContentEncoding {
    /// All encodings, in the default order of preference.
    pub const ALL: [Self; 3] = [Self::Zstd, Self::Brotli, Self::Gzip];

    /// The name in `Content-Encoding` and in policies.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Zstd => "zstd",
            Self::Brotli => "br",
            Self::Gzip => "gzip",
        }
    }

    /// The inverse of [`Self::as_str`].
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|encoding| encoding.as_str() == name)
    }
}
