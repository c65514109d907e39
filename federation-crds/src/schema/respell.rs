//! Corrects misspelled keys, to find out what a rejected object was meant to say.

use serde_json::{Map, Value, json};

use super::only_alternative;
use crate::suggest::nearest;

/// A value that no field accepts. It takes the place of one that cannot be read.
pub(crate) fn unreadable() -> Value {
    json!([[]])
}

/// Renames each unknown key that can only be a typo of one field, at any depth.
pub(crate) fn respell(schema: &Value, value: &mut Value) {
    let schema = resolved(schema);
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| respell(&schema["items"], item)),
        Value::Object(members) => {
            respell_keys(&fields(schema), members);
            for (name, member) in members {
                respell(schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]), member);
            }
        }
        _ => {}
    }
}

/// Renames each key of one object that can only be a typo of one `known` field. A field that is present along with its typo
/// gets a value that no field accepts, because the typo may have been meant to add to it.
pub fn respell_keys(known: &[&str], members: &mut Map<String, Value>) {
    let unknown = Vec::from_iter(members.keys().filter(|name| !known.contains(&name.as_str())).cloned());
    for name in unknown {
        let similar = Vec::from_iter(known.iter().copied().filter(|field| nearest(&name, [*field]).is_some()));
        if let [only] = similar[..]
            && !members.contains_key(only)
            && let Some(value) = members.remove(&name)
        {
            members.insert(only.to_owned(), value);
            continue;
        }

        for field in similar {
            members.entry(field).and_modify(|value| *value = unreadable());
        }
    }
}

/// The names of the fields of an object's schema.
pub(crate) fn fields(schema: &Value) -> Vec<&str> {
    resolved(schema)["properties"].as_object().into_iter().flat_map(Map::keys).map(String::as_str).collect()
}

fn resolved(schema: &Value) -> &Value {
    ["allOf", "anyOf", "oneOf"].iter().find_map(|word| only_alternative(schema, word)).map_or(schema, resolved)
}
