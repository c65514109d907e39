//! A subset of the Common Expression Language (CEL), for access log filters and metric labels.
//!
//! An expression is parsed and type-checked once. It has no loops and a bounded size, so its evaluation is bounded too.

mod node;
mod parser;
mod tokens;

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::attribute::{Attribute, ValueType};
use crate::model::regular_expression::{RegularExpression, Usage};

pub(crate) use node::{Arithmetic, Comparison, Function, Node};

/// Maximum length of an expression in bytes.
const LENGTH_MAX: usize = 4096;

/// A valid expression. Clones share it.
#[derive(Clone, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Expression(Arc<(String, Node)>);

/// Why a text is not a supported expression.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ExpressionError(String);

impl Expression {
    /// Parses an expression of any type.
    pub fn new(source: impl Into<String>) -> Result<Self, ExpressionError> {
        let source = source.into();
        if source.len() > LENGTH_MAX {
            return Err(ExpressionError(format!("the expression is longer than {LENGTH_MAX} bytes")));
        }
        let node = tokens::read(&source).and_then(|tokens| parser::parse(&tokens)).map_err(ExpressionError)?;
        Ok(Self(Arc::new((source, node))))
    }

    /// Parses an expression that must be true or false.
    pub fn condition(source: impl Into<String>) -> Result<Self, ExpressionError> {
        let expression = Self::new(source)?;
        match expression.node().value_type() {
            ValueType::Bool => Ok(expression),
            other => Err(ExpressionError(format!("the expression has type {}: expected bool", other.name()))),
        }
    }

    /// Whether a text passes `matches()` a regular expression that would take too long to compile or to match.
    pub fn has_costly_pattern(source: &str) -> bool {
        let Some(Ok(tokens)) = (source.len() <= LENGTH_MAX).then(|| tokens::read(source)) else { return false };
        let calls = tokens.split(|token| matches!(token, tokens::Token::Name("matches"))).skip(1);
        let patterns = calls.filter_map(|arguments| {
            let end = arguments.iter().position(|token| matches!(token, tokens::Token::Symbol(")")))?;
            if let Some(tokens::Token::Text(pattern)) = arguments[..end].last() { Some(pattern) } else { None }
        });
        patterns
            .map(|pattern| RegularExpression::new(pattern, Usage::Find))
            .any(|it| it.is_err_and(|why| why.exceeds_limit()))
    }

    /// Its source text.
    pub fn as_str(&self) -> &str {
        &self.0.0
    }

    /// The attributes that it reads.
    pub fn attributes(&self) -> Vec<&Attribute> {
        self.node().attributes()
    }

    pub(crate) fn node(&self) -> &Node {
        &self.0.1
    }
}

impl PartialEq for Expression {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.as_str() == other.as_str()
    }
}

impl Eq for Expression {}

impl fmt::Debug for Expression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Expression({:?})", self.as_str())
    }
}

impl TryFrom<String> for Expression {
    type Error = ExpressionError;
    fn try_from(source: String) -> Result<Self, ExpressionError> {
        Self::new(source)
    }
}

impl From<Expression> for String {
    fn from(expression: Expression) -> String {
        expression.as_str().to_owned()
    }
}
