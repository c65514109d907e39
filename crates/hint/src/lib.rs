//! The error type for failures that a user can fix: a message, and a hint that says what to do.
//!
//! This crate prints nothing. `hubctl` looks for a [`Hint`] among the causes of an error and prints both parts. An error that
//! travels as text has its hint at the end, where [`join`] puts it and [`split`] finds it.

mod format;

use std::fmt;

pub use format::{Parts, has_own_line, join, one_line, split, with_default};

/// The hint for a file that a user has named and that cannot be read.
pub const UNREADABLE_FILE: &str = "check the path and the permissions; a relative path starts at the current directory";

/// An error with a hint: `hubctl` prints the message after `error:` and the hint after `hint:`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hint {
    /// What failed, and for which object.
    pub message: String,
    /// What the reader can do about it.
    pub hint: String,
}

impl Hint {
    /// Builds an `anyhow` error with a hint.
    pub fn error(message: impl Into<String>, hint: impl Into<String>) -> anyhow::Error {
        anyhow::Error::new(Self { message: message.into(), hint: hint.into() })
    }

    /// Builds an `anyhow` error from a text that may end with a hint. A text without one gets `default_hint`.
    pub fn from_text(text: &str, default_hint: &str) -> anyhow::Error {
        let Parts { message, hint } = split(text);
        Self::error(message, hint.unwrap_or(default_hint))
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Hint {}
