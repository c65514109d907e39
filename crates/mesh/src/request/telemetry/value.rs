//! The values of attributes and expressions.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use crate::model::Attribute;

/// The facts about one request or connection.
pub trait Attributes {
    /// The value of an attribute; `None` if it is missing, such as the method of a TCP connection.
    fn attribute(&self, attribute: &Attribute) -> Option<AttributeValue<'_>>;
}

/// The value of an attribute or an expression.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum AttributeValue<'a> {
    /// CEL's `bool`.
    Bool(bool),
    /// CEL's `int` and `uint`.
    Int(i64),
    /// CEL's `string`.
    Text(Cow<'a, str>),
    /// CEL's `duration`.
    Duration(Duration),
}

impl<'a> AttributeValue<'a> {
    /// The value as CEL's `string()` converts it.
    pub fn into_text(self) -> Cow<'a, str> {
        match self {
            Self::Text(text) => text,
            other => other.to_string().into(),
        }
    }
}

impl fmt::Display for AttributeValue<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bool(value) => write!(f, "{value}"),
            Self::Int(value) => write!(f, "{value}"),
            Self::Text(text) => f.write_str(text),
            Self::Duration(duration) => write!(f, "{}s", duration.as_secs_f64()),
        }
    }
}
