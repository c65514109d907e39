//! The error type for failures that a user can fix: a message, and a hint that says what to do.
//!
//! This crate prints nothing. `hubctl` looks for a [`Hint`] among the causes of an error and prints both parts.

use std::fmt;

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
}

impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Hint {}
