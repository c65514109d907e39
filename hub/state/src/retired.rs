//! Fields that nothing reads.
//!
//! Postcard has no tags, so a field keeps its place in the log, in rows and between nodes. This build sends zeros.

use serde::{Deserialize, Serialize};

/// A placeholder for a field that is no longer used. It keeps the field's position and the encoding of `T`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retired<T>(pub T);
