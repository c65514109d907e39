//! The substitute for MeshConfig.

mod repair;

use federation_crds::{Kind, Rejected, read_field};
use serde_json::{Map, Value, json};

use super::draft::Draft;
use crate::mesh_config::{self, CONFIG_MAP, ROOT_NAMESPACE};

/// The fields that say what policies apply to, and whom they name. They have no strictest value.
const SCOPING_FIELDS: [&str; 4] = ["rootNamespace", "trustDomain", "trustDomainAliases", "discoverySelectors"];

/// An invalid value of each field that has a strictest one.
const UNREADABLE: &str = "unreadable";

/// The readable fields apply, and an unreadable field that can restrict gets its strictest value.
pub(super) fn of_config_map(rejected: &Rejected) -> Option<Draft> {
    if rejected.namespace != ROOT_NAMESPACE || rejected.name.as_deref() != Some(CONFIG_MAP.0) {
        return None;
    }

    let data = rejected.object["data"].as_object()?;
    let (_, written) = data.iter().find(|(key, _)| mesh_config::may_be_its_key(key))?;
    let mut members = match data.get(CONFIG_MAP.1).unwrap_or(written) {
        Value::String(text) => of_text(text),
        other => of_text(&other.to_string()),
    };

    // A field that has lost its indentation is a key of the ConfigMap, or of its data.
    for name in strictest_values().map(|(name, _)| name).into_iter().chain(SCOPING_FIELDS) {
        let beside = data.get(name).or_else(|| rejected.object.get(name));
        members.extend(beside.map(|value| (name.to_owned(), value.clone())));
    }

    let mut effect = "applies only its readable fields".to_owned();
    for (name, strictest) in strictest_values() {
        if members.get(name).is_some_and(|value| !mesh_config::is_valid_field(name, value)) {
            effect += &format!(", with {name}: {strictest}");
            members.insert(name.to_owned(), strictest);
        }
    }
    repair::wrong_types(&mut members);

    let content = json!({CONFIG_MAP.1: Value::from(members).to_string()});
    Some(Draft { kind: Kind::ConfigMap, content, is_oldest: false, effect })
}

/// Of a text with a syntax error, only the fields that restrict are read, and those on which DENY rules depend.
fn of_text(text: &str) -> Map<String, Value> {
    let parsed = serde_saphyr::from_str::<Map<String, Value>>(text).ok().filter(|it| !it.contains_key("apiVersion"));
    let has_syntax_error = parsed.is_none();
    let mut members = parsed.unwrap_or_default();

    let slips = repair::slips(&mut members);
    let has_slip = |name: &str| slips.iter().any(|slip| slip.field() == name);

    // Each foreign trust domain has a `trustDomain` too.
    let read = |name: &str| read_field(text, name, "federatedTrustDomains");
    for (name, _) in strictest_values() {
        let value = if has_syntax_error { read(name) } else { has_slip(name).then(|| json!(UNREADABLE)) };
        members.extend(value.map(|it| (name.to_owned(), if it.is_null() { json!(UNREADABLE) } else { it })));
    }
    for name in SCOPING_FIELDS.into_iter().filter(|name| has_syntax_error || has_slip(name)) {
        members.extend(read(name).map(|value| (name.to_owned(), value)));
    }
    if let Some(hops) = read("numTrustedProxies") {
        repair::trusted_hops(&mut members, &hops);
    }

    // The error may have separated the mode from its field.
    let names_mode = text.lines().any(|line| line.split('#').next().is_some_and(|code| code.contains("REGISTRY_ONLY")));
    if names_mode && (has_syntax_error || !slips.is_empty()) {
        members.insert("outboundTrafficPolicy".to_owned(), json!(UNREADABLE));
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
