//! Copies the listed fields of a document. Pure.

use serde_json::{Map, Value};

/// A part of an object that is copied. In a list of objects, it is copied from each object.
#[derive(Debug, Clone, Copy)]
pub(super) enum Field {
    /// These members, with everything in them.
    Whole(&'static [&'static str]),
    /// The keys of this member, without their values.
    KeysOf(&'static str),
    /// These fields of a member.
    Within(&'static str, &'static [Field]),
}

/// The listed fields of an object, or of each object in a list. Any other value becomes null.
pub(super) fn copy(value: &Value, fields: &[Field]) -> Value {
    match value {
        Value::Array(items) => items.iter().map(|item| copy(item, fields)).collect(),
        Value::Object(members) => Value::Object(copy_members(members, fields)),
        _ => Value::Null,
    }
}

fn copy_members(members: &Map<String, Value>, fields: &[Field]) -> Map<String, Value> {
    let mut copied = Map::new();
    let mut add = |name: &str, form: &dyn Fn(&Value) -> Value| {
        copied.extend(members.get(name).map(|member| (name.to_owned(), form(member))));
    };

    for field in fields {
        match *field {
            Field::Whole(names) => names.iter().for_each(|name| add(name, &Value::clone)),
            Field::KeysOf(name) => add(name, &keys),
            Field::Within(name, inner) => add(name, &|member| copy(member, inner)),
        }
    }
    copied
}

fn keys(value: &Value) -> Value {
    value.as_object().into_iter().flat_map(Map::keys).map(String::as_str).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::Field::{KeysOf, Whole, Within};
    use super::*;

    #[test]
    fn only_listed_fields_are_copied() {
        const FIELDS: &[Field] = &[Whole(&["name", "absent"]), KeysOf("data"), Within("env", &[Whole(&["name"])])];
        let object = json!({
            "name": "web", "later": "sesame", "data": {"password": "sesame"},
            "env": [{"name": "KEY", "value": "sesame"}, "sesame"],
        });

        assert_eq!(copy(&object, FIELDS), json!({"name": "web", "data": ["password"], "env": [{"name": "KEY"}, null]}));
    }
}
