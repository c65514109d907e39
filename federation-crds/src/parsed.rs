//! Fields whose text stands for a value, such as a duration or a CIDR range.

use std::borrow::Cow;
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::error::ValidationError;

/// A value that manifests write as a string. The implementations are in `validate`, with the other rules of each value.
pub trait Syntax: Sized {
    /// Why a text has no value.
    type Error: fmt::Display;

    /// Parses the text of a field.
    fn from_text(text: &str) -> Result<Self, Self::Error>;

    /// Whether validation accepts a text that has no value, because a release did. The compiler must handle the error.
    fn is_tolerated(_text: &str) -> bool {
        false
    }
}

/// A string field and its value. It is serialized, compared and described in schemas as its text.
///
/// Any text deserializes, so that validation can report all errors of an object at once. The text is parsed on first
/// use, so that validation can reject a long text before that. Clones share the result.
#[derive(Clone)]
pub struct Parsed<T: Syntax>(Arc<Field<T>>);

struct Field<T: Syntax> {
    text: String,
    value: OnceLock<Result<T, T::Error>>,
}

impl<T: Syntax> Parsed<T> {
    /// A field with this text.
    pub fn new(text: impl Into<String>) -> Self {
        Self(Arc::new(Field { text: text.into(), value: OnceLock::new() }))
    }

    /// The value, or why the text has none.
    pub fn get(&self) -> Result<&T, &T::Error> {
        self.0.value.get_or_init(|| T::from_text(self)).as_ref()
    }
}

impl<T: Syntax + Clone> Parsed<T> {
    /// A copy of the value, or the message for a finding.
    pub fn read(&self) -> Result<T, String> {
        self.get().cloned().map_err(ToString::to_string)
    }
}

impl<T: Syntax<Error = ValidationError>> Parsed<T> {
    /// The rule that rejects an invalid text.
    pub(crate) fn validate(&self) -> Result<(), ValidationError> {
        match self.get() {
            Err(error) if !T::is_tolerated(self) => Err(error.clone()),
            _ => Ok(()),
        }
    }
}

/// Reads optional fields of validated objects.
pub trait OptionalField<T> {
    /// `None` if the field is absent or invalid. Use [`Parsed::read`] for a condition, whose absence matches more.
    fn value(&self) -> Option<T>;
}

impl<T: Syntax + Copy> OptionalField<T> for Option<Parsed<T>> {
    fn value(&self) -> Option<T> {
        self.as_ref()?.get().ok().copied()
    }
}

/// The texts of a list of strings or of [`Parsed`] fields.
pub fn texts(list: &[impl Deref<Target = str>]) -> Vec<&str> {
    list.iter().map(Deref::deref).collect()
}

impl<T: Syntax> Deref for Parsed<T> {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0.text
    }
}

impl<T: Syntax> Default for Parsed<T> {
    fn default() -> Self {
        Self::new("")
    }
}

impl<T: Syntax> PartialEq for Parsed<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0.text == other.0.text
    }
}

impl<T: Syntax> fmt::Debug for Parsed<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.text.fmt(f)
    }
}

impl<T: Syntax> Serialize for Parsed<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self)
    }
}

impl<'de, T: Syntax> Deserialize<'de> for Parsed<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(Self::new)
    }
}

impl<T: Syntax> JsonSchema for Parsed<T> {
    fn schema_name() -> Cow<'static, str> {
        String::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        String::json_schema(generator)
    }
}
