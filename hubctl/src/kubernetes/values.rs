//! The values document: every setting of an installation, with the same keys for `hubctl`, Helm, backups and fleets. Pure.
//!
//! **Guarantee:** a command changes only the keys that its files and flags name. `null` returns a key to its default, and a
//! key that the document does not have is an error.

mod hub;
mod keys;
mod member;
#[cfg(test)]
pub(super) mod tests;

use anyhow::{Context as _, Result};
use config::typed_field;
use hint::Hint;
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

pub(crate) use self::hub::HubValues;
use self::keys::KEYS_HINT;
pub(crate) use self::member::{ClusterValues, Part};
use crate::manifests::SourceText;

/// The values of one kind of installation.
pub(crate) trait Document: Serialize + DeserializeOwned + JsonSchema {
    /// Keys that are alternatives. A patch that names one of them removes the others.
    const ALTERNATIVES: &[&[&str]];
    /// Keys that values cannot change, each with a hint.
    const FIXED: &[(&str, &str)];
    /// Keys that only the chart acts on, or that Helm changes without the checks of `hubctl`.
    const OF_HELM: &[&str];

    /// Checks the structs that the document flattens, because serde loses the path of an error in them.
    fn check_flattened(values: &Value) -> Result<()>;
}

/// Who installs with the result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Installer {
    Hubctl,
    Helm,
}

/// A file of `--values`, or the flags of a command, as a JSON merge patch (RFC 7386).
#[derive(Debug, Clone)]
pub(crate) struct Patch {
    /// What errors call it.
    source: String,
    content: Value,
}

impl Patch {
    pub(crate) fn of_file(SourceText { source, text }: &SourceText) -> Result<Self> {
        let content: Value =
            serde_saphyr::from_str_with_options(text, federation_crds::yaml_options()).map_err(|error| {
                Hint::error(format!("{source} is not valid YAML: {}", error.without_snippet()), KEYS_HINT)
            })?;

        let mut content = match content {
            Value::Null => Value::Object(serde_json::Map::new()),
            Value::Object(_) => content,
            _ => return Err(Hint::error(format!("{source} is not a mapping of keys to values"), KEYS_HINT)),
        };
        keys::quote_quantities(&mut content);
        Ok(Self { source: source.clone(), content })
    }

    /// In `content`, a flag that is absent is `null` or an empty list.
    pub(crate) fn of_flags(mut content: Value) -> Self {
        keys::remove_absent(&mut content);
        Self { source: "the options".to_owned(), content }
    }

    /// Whether it has the key at a JSON pointer.
    pub(crate) fn names(&self, pointer: &str) -> bool {
        self.content.pointer(pointer).is_some()
    }

    /// Its text at a JSON pointer.
    pub(crate) fn text(&self, pointer: &str) -> Option<&str> {
        self.content.pointer(pointer)?.as_str()
    }
}

/// Applies the patches, in their order, to the `installed` values. A key that one removes gets its value from `defaults`.
pub(crate) fn merge<T: Document>(defaults: &T, installed: &T, patches: &[Patch], installer: Installer) -> Result<T> {
    let defaults = without_nulls(defaults)?;
    let installed = without_nulls(installed)?;

    let mut values = installed.clone();
    for patch in patches {
        let unusable = || format!("{} cannot be used", patch.source);
        values = apply::<T>(&defaults, values, &patch.content).with_context(unusable)?;
        check_fixed::<T>(&installed, &values, installer).with_context(unusable)?;
    }
    typed(&values)
}

fn apply<T: Document>(defaults: &Value, mut values: Value, patch: &Value) -> Result<Value> {
    keys::check_known::<T>(patch)?;
    for keys in T::ALTERNATIVES.iter().filter(|keys| keys.iter().any(|key| patch.get(key).is_some())) {
        values.as_object_mut().into_iter().for_each(|members| members.retain(|key, _| !keys.contains(&key.as_str())));
    }
    json_patch::merge(&mut values, patch);

    let mut complete = defaults.clone();
    json_patch::merge(&mut complete, &values);

    T::check_flattened(&complete)?;
    let read = without_nulls(&typed::<T>(&complete)?)?;
    keys::check_read(&complete, &read)?;
    Ok(read)
}

fn check_fixed<T: Document>(installed: &Value, values: &Value, installer: Installer) -> Result<()> {
    let helm_hint = "remove the key, or print the values for the chart with --helm-values";
    let of_helm = T::OF_HELM.iter().filter(|_| installer == Installer::Hubctl).map(|key| (*key, helm_hint));

    match T::FIXED.iter().copied().chain(of_helm).find(|(key, _)| installed[key] != values[key]) {
        Some((key, hint)) => Err(Hint::error(format!("values.{key}: it cannot be changed here"), hint)),
        None => Ok(()),
    }
}

fn typed<T: DeserializeOwned>(values: &Value) -> Result<T> {
    typed_field::deserialize("values", values).map_err(|error| Hint::error(error.to_string(), KEYS_HINT))
}

/// The values as a file has them. `null` would remove a key, so what is absent is left out.
pub(crate) fn without_nulls(values: &impl Serialize) -> Result<Value> {
    let mut values = serde_json::to_value(values)?;
    keys::remove_nulls(&mut values);
    Ok(values)
}

/// A file of values.
pub(crate) fn to_yaml(values: &impl Serialize) -> Result<String> {
    Ok(serde_saphyr::to_string(&without_nulls(values)?)?)
}
