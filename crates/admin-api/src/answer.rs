//! The response of a route that can reject its query. The status is 200 in both cases.

use serde::{Deserialize, Serialize};

use crate::raw::Raw;

/// A document, or the reason why there is none.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Answer<T> {
    // This variant is first because a document whose fields all have defaults matches any object.
    /// The query was rejected.
    Failure(Failure),
    /// The query was answered.
    Document(T),
}

/// Why a query has no document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// What is wrong.
    pub error: String,
    /// What to do about it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<String>,
}

impl Failure {
    /// An error with a hint.
    pub fn new(error: impl Into<String>, hint: &str) -> Self {
        Self { error: error.into(), hint: Some(hint.to_owned()) }
    }
}

impl<T> Answer<T> {
    /// The document or the failure.
    pub fn into_result(self) -> Result<T, Failure> {
        match self {
            Self::Document(document) => Ok(document),
            Self::Failure(failure) => Err(failure),
        }
    }
}

impl<T> From<Result<T, Failure>> for Answer<T> {
    fn from(result: Result<T, Failure>) -> Self {
        result.map_or_else(Self::Failure, Self::Document)
    }
}

impl<T> Raw<T> {
    /// The same JSON, for a place that can also hold a failure.
    pub fn into_answer(self) -> Raw<Answer<T>> {
        Raw::from_json(self.into_json())
    }
}
