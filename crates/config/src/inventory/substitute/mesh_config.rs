//! The substitute for MeshConfig.

use federation_crds::{Kind, Rejected, read_field};
use serde_json::{Map, Value, json};

use super::Draft;
use crate::mesh_config::{self, CONFIG_MAP, ROOT_NAMESPACE};

/// The readable fields apply, and an unreadable field that can restrict gets its strictest value.
pub(super) fn of_config_map(rejected: &Rejected) -> Option<Draft> {
    if rejected.namespace != ROOT_NAMESPACE || rejected.name.as_deref() != Some(CONFIG_MAP.0) {
        return None;
    }

    let data = rejected.object["data"].as_object()?;
    let (_, written) = data.iter().find(|(key, _)| mesh_config::may_be_its_key(key))?;
    let mut members = match data.get(CONFIG_MAP.1).unwrap_or(written) {
        Value::String(text) => of_text(text),
        other => other.as_object().cloned().unwrap_or_default(),
    };

    let mut effect = "applies only its readable fields".to_owned();
    for (name, strictest) in strictest_values() {
        if members.get(name).is_some_and(|value| !mesh_config::is_valid_field(name, value)) {
            effect += &format!(", with {name}: {strictest}");
            members.insert(name.to_owned(), strictest);
        }
    }
    if let Some(root) = members.get("rootNamespace").and_then(Rejected::word).map(str::to_ascii_lowercase) {
        members.insert("rootNamespace".to_owned(), root.into());
    }

    let content = json!({CONFIG_MAP.1: Value::from(members).to_string()});
    Some(Draft { kind: Kind::ConfigMap, content, is_oldest: false, effect })
}

/// Of a text with a syntax error, only the fields that restrict are read.
fn of_text(text: &str) -> Map<String, Value> {
    if let Ok(members) = serde_saphyr::from_str::<Map<String, Value>>(text)
        && !members.contains_key("apiVersion")
    {
        return members;
    }

    let restricting = strictest_values().map(|(name, _)| name);
    let names = restricting.into_iter().chain(["rootNamespace", "trustDomainAliases"]);
    let mut members = Map::from_iter(names.filter_map(|name| Some((name.to_owned(), read_field(text, name)?))));

    // The error may have separated the mode from its field.
    if text.lines().any(|line| line.split('#').next().is_some_and(|code| code.contains("REGISTRY_ONLY"))) {
        members.insert("outboundTrafficPolicy".to_owned(), json!("unreadable"));
    }
    members
}

fn strictest_values() -> [(&'static str, Value); 6] {
    [
        ("outboundTrafficPolicy", json!({"mode": "REGISTRY_ONLY"})),
        ("pathNormalization", json!({"normalization": "DECODE_AND_MERGE_SLASHES"})),
        ("defaultServiceExportTo", json!(["."])),
        ("defaultVirtualServiceExportTo", json!(["."])),
        ("defaultDestinationRuleExportTo", json!(["."])),
        ("serviceEntryVisibility", json!({"applyToSidecars": true, "defaultVisibility": "NONE"})),
    ]
}
