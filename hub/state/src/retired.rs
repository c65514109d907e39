//! Fields that only 0.5.0 reads.
//!
//! Postcard has no tags, so a field keeps its place in the log, in rows and between nodes. This build sends zeros.

use serde::{Deserialize, Serialize};

/// The place of a field that has lost its meaning, with the encoding of `T`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retired<T>(pub T);
