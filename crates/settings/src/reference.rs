//! The reference of a configuration file, made from the types that parse it.

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde_json::Value;

/// One key of a configuration file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Key {
    /// Its path, such as `listen.admin`; `[]` stands for each element of a list: `ports[].number`.
    pub path: String,
    /// Its type and range, or its values.
    pub values: String,
    /// Its default; `None` if it is required, empty if leaving it out means something else than a value.
    pub default: Option<String>,
    /// What it does.
    pub meaning: String,
}

/// All keys of the file that `T` parses, in the order of its fields.
pub fn reference<T: JsonSchema>() -> Vec<Key> {
    let settings = SchemaSettings::draft2020_12().for_deserialize().with(|settings| settings.inline_subschemas = true);
    keys_of_schema(settings.into_generator().into_root_schema_for::<T>().as_value())
}

/// Like `reference`, but for a JSON schema without references.
pub fn keys_of_schema(schema: &Value) -> Vec<Key> {
    let mut keys = Vec::new();
    add(schema, "", &mut keys);
    keys
}

/// The keys as a table in Markdown.
pub fn table(keys: &[Key]) -> String {
    let mut text = "| key | type or values | default | meaning |\n|---|---|---|---|\n".to_owned();
    for Key { path, values, default, meaning } in keys {
        let default = match default.as_deref() {
            None => "required".to_owned(),
            Some("") => String::new(),
            Some(value) => format!("`{value}`"),
        };
        let row = [format!("`{path}`"), values.clone(), default, meaning.replace('|', "\\|")];
        text.push_str(&format!("| {} |\n", row.join(" | ")));
    }
    text
}

fn add(schema: &Value, prefix: &str, keys: &mut Vec<Key>) {
    let is_required = |name: &str| schema["required"].as_array().is_some_and(|all| all.iter().any(|one| one == name));
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        let (path, content) = (format!("{prefix}{name}"), without_null(field));
        keys.push(Key {
            values: values(content),
            default: (!is_required(name)).then(|| yaml(&field["default"])),
            meaning: meaning(field, content),
            path: path.clone(),
        });
        add(content, &format!("{path}."), keys);
        add(&content["items"], &format!("{path}[]."), keys);
    }
}

/// The schema of an optional field is "the type or null".
fn without_null(schema: &Value) -> &Value {
    let alternatives = schema["anyOf"].as_array().into_iter().flatten();
    alternatives.into_iter().find(|alternative| alternative["type"] != "null").unwrap_or(schema)
}

fn values(schema: &Value) -> String {
    let choices: Vec<String> = choices(schema).map(|(value, _)| format!("`{value}`")).collect();
    if !choices.is_empty() {
        return choices.join(", ");
    }
    let is = |name: &str| schema["type"] == name || schema["type"].as_array().is_some_and(|all| all[0] == name);
    match (schema["minimum"].as_u64().filter(|least| *least > 0), schema["maximum"].as_u64()) {
        (least, Some(most)) => format!("number, {} to {most}", least.unwrap_or(0)),
        (Some(least), None) => format!("number, at least {least}"),
        _ if is("integer") => "number".to_owned(),
        _ if is("boolean") => "`true`, `false`".to_owned(),
        _ if is("array") => format!("list of {}s", values(&schema["items"])),
        _ if is("object") => "section".to_owned(),
        _ => "text".to_owned(),
    }
}

/// The values of an enumeration with their descriptions.
fn choices(schema: &Value) -> impl Iterator<Item = (&str, String)> {
    let variants = schema["oneOf"].as_array().into_iter().flatten();
    variants.filter_map(|variant| Some((variant["const"].as_str()?, description(variant))))
}

fn meaning(field: &Value, content: &Value) -> String {
    let choices: Vec<String> = choices(content).map(|(value, meaning)| format!("`{value}`: {meaning}")).collect();
    if choices.is_empty() { description(field) } else { format!("{}. {}", description(field), choices.join("; ")) }
}

/// A doc comment as the content of a cell.
fn description(schema: &Value) -> String {
    let text = schema["description"].as_str().unwrap_or_default();
    text.split_whitespace().collect::<Vec<_>>().join(" ").trim_end_matches('.').to_owned()
}

/// A default as it is written in the file.
fn yaml(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Array(items) => format!("[{}]", items.iter().map(yaml).collect::<Vec<_>>().join(", ")),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;

    #[derive(Deserialize, JsonSchema)]
    #[expect(dead_code, reason = "only its schema is used")]
    struct Raw {
        /// Where it
        /// listens.
        listen: Listen,
        /// `a|b`.
        #[serde(default)]
        names: Vec<String>,
        #[schemars(range(min = 2), extend("default" = 7))]
        seconds: Option<u64>,
        ports: Option<Vec<Port>>,
        #[serde(default)]
        mode: Mode,
    }

    #[derive(Deserialize, JsonSchema)]
    #[expect(dead_code, reason = "only its schema is used")]
    struct Listen {
        admin: String,
    }

    #[derive(Deserialize, JsonSchema)]
    #[expect(dead_code, reason = "only its schema is used")]
    struct Port {
        #[schemars(range(min = 1))]
        number: u16,
        #[serde(default)]
        udp: bool,
    }

    /// How.
    #[derive(Default, Serialize, Deserialize, JsonSchema)]
    #[serde(rename_all = "kebab-case")]
    enum Mode {
        /// At once.
        #[default]
        RightNow,
        /// Later.
        Later,
    }

    #[test]
    fn every_key_is_listed_with_type_default_and_meaning() {
        let expected = "\
            | key | type or values | default | meaning |\n\
            |---|---|---|---|\n\
            | `listen` | section | required | Where it listens |\n\
            | `listen.admin` | text | required |  |\n\
            | `names` | list of texts | `[]` | `a\\|b` |\n\
            | `seconds` | number, at least 2 | `7` |  |\n\
            | `ports` | list of sections |  |  |\n\
            | `ports[].number` | number, 1 to 65535 | required |  |\n\
            | `ports[].udp` | `true`, `false` | `false` |  |\n\
            | `mode` | `right-now`, `later` | `right-now` | How. `right-now`: At once; `later`: Later |\n";
        assert_eq!(table(&reference::<Raw>()), expected);
    }
}
