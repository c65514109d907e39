//! Recovers the values of MeshConfig on which DENY rules depend. It uses only what is written, and never guesses a value.

use federation_crds::{Rejected, respell_keys};
use serde_json::{Map, Value, json};

use crate::mesh_config::{self, Meant, Slip, is_valid_field};

/// Moves the value of each misspelled or misplaced key to its field, if that has none. Returns the other slips, whose keys
/// it removes.
pub(super) fn slips(members: &mut Map<String, Value>) -> Vec<Slip> {
    let mut left = Vec::new();

    // A value that has moved can have slips itself.
    loop {
        let found = mesh_config::slips(members);
        if found.is_empty() {
            return left;
        }

        let values = Vec::from_iter(found.iter().map(|slip| slip.take_from(members)));
        for (slip, value) in found.into_iter().zip(values) {
            match (vacant_place(members, &slip.meant), value) {
                (Some(place), Some(value)) if !value.is_null() => *place = value,
                _ => left.push(slip),
            }
        }
    }
}

/// The field that a slip was meant for, if it has no value. Creates the objects around it.
fn vacant_place<'a>(members: &'a mut Map<String, Value>, meant: &Meant) -> Option<&'a mut Value> {
    let Meant::Place([field, inner @ ..]) = meant else { return None };

    let mut place = members.entry(*field).or_insert(Value::Null);
    for key in inner {
        place = (place.is_null() || place.is_object()).then_some(place).map(|outer| &mut outer[key])?;
    }
    place.is_null().then_some(place)
}

/// Reads a list of one as a name, and a single value as a list of one. A list keeps its valid items.
pub(super) fn wrong_types(members: &mut Map<String, Value>) {
    if let Some(root) = members.get("rootNamespace").and_then(Rejected::word).map(str::to_ascii_lowercase) {
        members.insert("rootNamespace".to_owned(), root.into());
    }
    if let Some(domain) = members.get("trustDomain").and_then(Rejected::word).map(str::to_owned) {
        members.insert("trustDomain".to_owned(), domain.into());
    }

    for name in ["trustDomainAliases", "discoverySelectors"] {
        let Some(value) = members.get_mut(name) else { continue };
        let mut items = match value.take() {
            Value::Array(items) => items,
            Value::String(names) => {
                names.split([',', ' ']).filter(|it| !matches!(*it, "" | "-")).map(Value::from).collect()
            }
            single => vec![single],
        };

        for selector in items.iter_mut().filter_map(Value::as_object_mut) {
            respell_keys(&["matchLabels", "matchExpressions"], selector);
        }

        // The parser accepts a list for a selector, and an empty one would select every namespace.
        items.retain(|item| !item.is_array() && is_valid_field(name, &json!([item])));
        *value = items.into();
    }
}

/// Puts a valid value of `numTrustedProxies` in its place.
pub(super) fn trusted_hops(members: &mut Map<String, Value>, written: &Value) {
    let hops = match written.as_array().map(Vec::as_slice) {
        Some([only]) => only,
        _ => written,
    };
    if !is_valid_field("defaultConfig", &json!({"gatewayTopology": {"numTrustedProxies": hops}})) {
        return;
    }

    let config = as_object(members.entry("defaultConfig").or_insert(Value::Null));
    as_object(&mut config["gatewayTopology"])["numTrustedProxies"] = hops.clone();
}

/// Replaces any other value with an empty object.
fn as_object(value: &mut Value) -> &mut Value {
    if !value.is_object() {
        *value = json!({});
    }
    value
}
