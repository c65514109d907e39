//! How paths are normalized.

use serde::{Deserialize, Serialize};

/// How paths are normalized: MeshConfig `pathNormalization.normalization`, whose DEFAULT is BASE.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PathNormalization {
    /// Not at all.
    None,
    /// RFC 3986 §6.2.2: `%41` is `A` for every unreserved character, `.` and `..` are resolved; and a backslash is a slash, as
    /// for browsers. Double slashes and escaped slashes stay.
    #[default]
    Base,
    /// Base normalization, after which `//` is merged into `/`.
    MergeSlashes,
    /// `%2F` and `%5C` are slashes, then the same.
    DecodeAndMergeSlashes,
}

impl PathNormalization {
    /// Whether it is the default.
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }
}
