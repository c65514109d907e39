//! Enumerations that a newer server may extend.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// An enumeration whose values are written as names.
pub trait Enumeration: Copy + PartialEq + 'static {
    /// The values that this version knows.
    const VALUES: &'static [Self];
    /// The meaning of a missing field, if it has one.
    const WHEN_MISSING: Option<Self> = None;

    /// The name in documents.
    fn name(self) -> &'static str;
}

/// A value of an enumeration, or a name that only a newer version knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Open<T> {
    /// A value that this version knows.
    Known(T),
    /// Any other name.
    Unknown(String),
}

impl<T: Enumeration> Open<T> {
    /// The name in documents.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Known(value) => value.name(),
            Self::Unknown(name) => name,
        }
    }

    /// The value, if this version knows it.
    pub fn known(&self) -> Option<T> {
        match self {
            Self::Known(value) => Some(*value),
            Self::Unknown(_) => None,
        }
    }
}

impl<T: Enumeration> Default for Open<T> {
    fn default() -> Self {
        T::WHEN_MISSING.map_or(Self::Unknown(String::new()), Self::Known)
    }
}

impl<T: Enumeration> From<T> for Open<T> {
    fn from(value: T) -> Self {
        Self::Known(value)
    }
}

impl<T: Enumeration> PartialEq<T> for Open<T> {
    fn eq(&self, other: &T) -> bool {
        self.known() == Some(*other)
    }
}

impl<T: Enumeration> fmt::Display for Open<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl<T: Enumeration> Serialize for Open<T> {
    fn serialize<S: Serializer>(&self, output: S) -> Result<S::Ok, S::Error> {
        output.serialize_str(self.as_str())
    }
}

impl<'de, T: Enumeration> Deserialize<'de> for Open<T> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let name = String::deserialize(input)?;
        let known = T::VALUES.iter().copied().find(|value| value.name() == name);
        Ok(known.map_or(Self::Unknown(name), Self::Known))
    }
}
