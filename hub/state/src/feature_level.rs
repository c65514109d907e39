//! Feature levels: which formats and rules the nodes of a hub have agreed to use.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A set of formats and of rules for applying commands. Neither changes once a level is released.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FeatureLevel(u32);

impl FeatureLevel {
    /// Data has no version.
    pub const INITIAL: Self = Self(1);
    /// Every row and message has a version, and the state has a history id.
    pub const VERSIONED: Self = Self(2);
    /// Operators have named credentials with roles.
    pub const CREDENTIALS: Self = Self(3);
    /// Members have instances and scopes, and a drain can be an evacuation or a drill.
    pub const MEMBER_CONTROLS: Self = Self(4);
    /// A restored hub fences nobody for what has happened since its backup, the records of former members are bounded,
    /// members can claim ranges for the addresses of their pods, and clusters and sites can join without a token.
    pub const RECOVERY: Self = Self(5);
    /// New commands and records have [`crate::Tagged`] payloads.
    pub const TAGGED: Self = Self(6);

    /// The highest level of [`mesh::VERSION_MIN`]. A hub raises itself to this level, and can still be downgraded.
    pub const FLOOR: Self = Self::RECOVERY;
    /// The highest level that this build supports.
    pub const LATEST: Self = Self::TAGGED;

    /// The level of this number, which this build need not support.
    pub const fn new(level: u32) -> Self {
        Self(level)
    }

    /// The level as a number.
    pub const fn get(self) -> u32 {
        self.0
    }
}

impl Default for FeatureLevel {
    fn default() -> Self {
        Self::INITIAL
    }
}

impl fmt::Display for FeatureLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The random name of one sequence of revisions. A restore begins a new one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HistoryId(pub [u8; 16]);

/// Displayed in hexadecimal.
impl fmt::Display for HistoryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}
