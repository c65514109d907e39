//! The error of a setting.

use std::fmt::Display;
use std::ops::RangeInclusive;

/// A field with an invalid value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {why}\nhint: {hint}")]
pub struct InvalidField {
    /// The full path to the field.
    pub field: String,
    /// What is wrong.
    pub why: String,
    /// What to write instead.
    pub hint: String,
}

impl InvalidField {
    /// `field` is the full path to it, such as `listen.admin`; `why` what is wrong; `hint` what to write instead.
    pub fn new(field: impl Into<String>, why: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { field: field.into(), why: why.into(), hint: hint.into() }
    }

    /// The same error in a document that has the settings under the key `parent`.
    #[must_use]
    pub fn below(self, parent: &str) -> Self {
        Self { field: format!("{parent}.{}", self.field), ..self }
    }
}

pub(crate) fn check_range<N: PartialOrd + Display>(
    field: &str,
    value: N,
    range: RangeInclusive<N>,
) -> Result<(), InvalidField> {
    if range.contains(&value) {
        return Ok(());
    }
    let hint = format!("use {} to {}, or remove the field", range.start(), range.end());
    Err(InvalidField::new(field, format!("{value} is out of range"), hint))
}
