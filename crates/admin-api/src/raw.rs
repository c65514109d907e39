//! JSON with a known type that is kept as it was written.

use std::fmt;
use std::marker::PhantomData;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};

/// JSON that can be read as a `T`, and is written again with all of its fields, including those that `T` lacks.
pub struct Raw<T> {
    json: Value,
    read_as: PhantomData<fn() -> T>,
}

impl<T> Raw<T> {
    /// The JSON of a value.
    pub fn new(value: &T) -> Self
    where
        T: Serialize,
    {
        Self::of_model(value)
    }

    /// JSON that is expected to have the shape of a `T`.
    pub fn from_json(json: Value) -> Self {
        Self { json, read_as: PhantomData }
    }

    /// The JSON of a value of the model, of which `T` describes the fields that clients read. A value that cannot be
    /// written is replaced by the reason.
    pub(crate) fn of_model(value: &impl Serialize) -> Self {
        Self::from_json(serde_json::to_value(value).unwrap_or_else(|error| json!({"error": error.to_string()})))
    }

    /// Parses the JSON.
    pub fn read(&self) -> Result<T, serde_json::Error>
    where
        T: DeserializeOwned,
    {
        T::deserialize(&self.json)
    }

    /// The JSON as it was written.
    pub fn into_json(self) -> Value {
        self.json
    }
}

// These are not derived, because that would require the same traits of `T`.
impl<T> Default for Raw<T> {
    fn default() -> Self {
        Self::from_json(Value::Null)
    }
}

impl<T> Clone for Raw<T> {
    fn clone(&self) -> Self {
        Self::from_json(self.json.clone())
    }
}

impl<T> PartialEq for Raw<T> {
    fn eq(&self, other: &Self) -> bool {
        self.json == other.json
    }
}

impl<T> fmt::Debug for Raw<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.json.fmt(f)
    }
}

impl<T> Serialize for Raw<T> {
    fn serialize<S: Serializer>(&self, output: S) -> Result<S::Ok, S::Error> {
        self.json.serialize(output)
    }
}

impl<'de, T> Deserialize<'de> for Raw<T> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        Value::deserialize(input).map(Self::from_json)
    }
}
