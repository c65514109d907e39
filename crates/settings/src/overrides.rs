//! An operator's settings for a component whose configuration file an installer writes.

use std::borrow::Cow;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::invalid_field::InvalidField;

const REFERENCE: &str = "docs/reference/configuration.md lists the keys and their values";

/// A process that `hubctl`, Helm and fleets configure.
pub trait Component {
    /// Its configuration file.
    type File: DeserializeOwned + JsonSchema;

    /// A valid file with exactly the keys that an operator cannot override, such as paths and listeners.
    fn reserved() -> Value;

    /// Validates all other keys.
    fn check(file: &Self::File) -> Result<(), InvalidField>;
}

/// Some keys of a component's file, as the operator wrote them. Keys that are not set are never written, so that an older
/// image can read the file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent, bound = "")]
pub struct Overrides<C> {
    keys: Map<String, Value>,
    #[serde(skip)]
    component: PhantomData<C>,
}

impl<C: Component> Overrides<C> {
    /// Whether nothing is set.
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// Sets a key that an installer derives from another option.
    pub fn set(&mut self, key: &str, value: impl Into<Value>) {
        self.keys.insert(key.to_owned(), value.into());
    }

    /// The value of a key, if it is set.
    pub fn get(&self, key: &str) -> Option<&Value> {
        self.keys.get(key)
    }

    /// Rejects what the component would reject, and reserved keys.
    pub fn check(&self) -> Result<(), InvalidField> {
        self.apply(&mut C::reserved())
    }

    /// Puts the settings into a file, and validates the result. Sections are merged, and other values replaced.
    pub fn apply(&self, file: &mut Value) -> Result<(), InvalidField> {
        if self.is_empty() {
            return Ok(());
        }
        let reserved = C::reserved();
        for (key, value) in &self.keys {
            if reserved.get(key).is_some() {
                return Err(InvalidField::new(key, "it cannot be set here", "remove it; see docs/install/settings.md"));
            }
            match (&mut file[key], value) {
                (_, Value::Null) => {
                    return Err(InvalidField::new(key, "it has no value", "set a value, or remove the key"));
                }
                (Value::Object(section), Value::Object(more)) => section.extend(more.clone()),
                (present, _) => present.clone_from(value),
            }
        }
        let typed = serde_path_to_error::deserialize(&*file);
        C::check(
            &typed
                .map_err(|error| InvalidField::new(error.path().to_string(), error.inner().to_string(), REFERENCE))?,
        )
    }

    /// The same for a text in which each key that is not reserved takes one line. Helm's `isthmus.override` gives the same text.
    pub fn apply_to_text(&self, text: &str) -> Result<String, InvalidField> {
        let written: Map<String, Value> =
            serde_saphyr::from_str(text).map_err(|error| InvalidField::new("", error.to_string(), REFERENCE))?;
        // Reserved keys are not taken from the text, where YAML would read a name such as `7` as a number.
        let mut file = C::reserved();
        for (key, value) in written {
            if file.get(&key).is_none() {
                file[key] = value;
            }
        }
        self.apply(&mut file)?;
        file.sort_all_objects();
        let is_replaced = |line: &str| line.split_once(':').is_some_and(|(key, _)| self.keys.contains_key(key));
        let kept = text.split_inclusive('\n').filter(|line| !is_replaced(line)).map(str::to_owned);
        let replaced = file.as_object().into_iter().flatten().filter(|(key, _)| self.keys.contains_key(*key));
        Ok(kept.chain(replaced.map(|(key, value)| format!("{key}: {value}\n"))).collect())
    }
}

/// The schema of the file without its reserved keys.
impl<C: Component> JsonSchema for Overrides<C> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        std::any::type_name::<Self>().into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let reserved = C::reserved();
        let mut schema = C::File::json_schema(generator);
        schema.remove("required");
        if let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) {
            properties.retain(|key, _| reserved.get(key).is_none());
        }
        schema
    }
}
