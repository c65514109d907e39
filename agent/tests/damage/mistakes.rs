//! The mistakes that an author makes in one object.

use proptest::prelude::*;
use proptest::sample::Index;
use serde_json::{Value, json};

/// The principal of the template that denies one client.
const DENIED_PRINCIPAL: &str = "cluster.local/ns/shop/sa/web";

/// One mistake, for any object.
#[derive(Debug, Clone)]
pub(crate) enum Mistake {
    MisspelledKey {
        key: Index,
        position: Index,
        typo: Typo,
    },
    WrongType {
        field: Index,
        replacement: Index,
    },
    BrokenLine {
        line: Index,
    },
    /// A broken line in an object whose labels and annotations mention another namespace.
    BrokenLineWithDecoys {
        line: Index,
    },
    /// A missing comma in a List, as `kubectl get -o json` prints it or on one line.
    BrokenList {
        comma: Index,
        is_indented: bool,
    },
    /// A restricting principal is only the name of its service account. Other objects get a broken line.
    BarePrincipal {
        line: Index,
    },
    /// A missing space or wrong indentation in MeshConfig. Other objects get a broken line.
    Slip {
        form: Index,
    },
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Typo {
    Dropped,
    Doubled,
    Replaced,
}

/// An object with a mistake.
pub(crate) struct Damage {
    pub(crate) text: String,
    /// Whether the text no longer says which namespace, or which ConfigMap, it is meant for.
    pub(crate) hides_namespace: bool,
}

pub(crate) fn mistakes() -> impl Strategy<Value = Mistake> {
    let typos = prop_oneof![Just(Typo::Dropped), Just(Typo::Doubled), Just(Typo::Replaced)];
    prop_oneof![
        2 => (any::<[Index; 2]>(), typos).prop_map(|([key, position], typo)| Mistake::MisspelledKey { key, position, typo }),
        2 => any::<[Index; 2]>().prop_map(|[field, replacement]| Mistake::WrongType { field, replacement }),
        1 => any::<Index>().prop_map(|line| Mistake::BrokenLine { line }),
        1 => any::<Index>().prop_map(|line| Mistake::BrokenLineWithDecoys { line }),
        1 => any::<(Index, bool)>().prop_map(|(comma, is_indented)| Mistake::BrokenList { comma, is_indented }),
        1 => any::<Index>().prop_map(|line| Mistake::BarePrincipal { line }),
        1 => any::<Index>().prop_map(|form| Mistake::Slip { form }),
    ]
}

/// The text of an object. MeshConfig is a text within it.
pub(crate) fn yaml(object: &Value) -> String {
    let mut object = object.clone();
    if let Some(fields) = object.pointer_mut("/data/mesh").filter(|fields| fields.is_object()) {
        *fields = serde_saphyr::to_string(&*fields).unwrap().into();
    }
    serde_saphyr::to_string(&object).unwrap()
}

impl Mistake {
    pub(crate) fn apply(&self, intact: &Value) -> Damage {
        let mut object = intact.clone();
        let is_mesh_config = intact["kind"] == "ConfigMap";
        let fields = pointers(intact, "");

        match self {
            Self::MisspelledKey { key, position, typo } => {
                // Any name is a valid label, and a typo of a MeshConfig field that restricts nothing only causes a finding.
                let is_field = |pointer: &&String| !pointer.ends_with("/app") && !pointer.ends_with("/enableAutoMtls");
                let keys =
                    fields.iter().filter(|it| !it.ends_with(|last: char| last.is_ascii_digit())).filter(is_field);
                let (parent, name) = key.get(&Vec::from_iter(keys)).rsplit_once('/').unwrap();

                let members = object.pointer_mut(parent).unwrap().as_object_mut().unwrap();
                let mut value = members.remove(name).unwrap();
                if is_mesh_config {
                    let text = if name == "data" { &mut value["mesh"] } else { &mut value };
                    if matches!(name, "data" | "mesh") {
                        *text = text.to_string().into();
                    }
                }
                members.insert(typo.apply(name, position.index(name.len())), value);
                Damage { text: yaml(&object), hides_namespace: false }
            }
            Self::WrongType { field, replacement } => {
                let is_used = |pointer: &&String| !["/data", "/data/mesh"].contains(&pointer.as_str());
                let pointer = *field.get(&Vec::from_iter(fields.iter().filter(is_used)));
                let value = object.pointer_mut(pointer).unwrap();

                let others = [json!(7.5), json!("x"), json!([[value]]), json!([value]), json!({"x": 1})];
                let differs = |other: &Value| std::mem::discriminant(other) != std::mem::discriminant(value);
                *value = replacement.get(&Vec::from_iter(others.into_iter().filter(differs))).clone();

                let names_place = ["/metadata", "/metadata/namespace"].contains(&pointer.as_str());
                let names_config_map = is_mesh_config && ["/kind", "/metadata/name"].contains(&pointer.as_str());
                Damage { text: yaml(&object), hides_namespace: names_place || names_config_map }
            }
            Self::BrokenLineWithDecoys { line } => {
                let mut metadata =
                    json!({"annotations": {"note": "Blocks namespace blog"}, "labels": {"namespace": "blog"}});
                metadata.as_object_mut().unwrap().extend(intact["metadata"].as_object().unwrap().clone());
                object["metadata"] = metadata;
                Self::BrokenLine { line: *line }.apply(&object)
            }
            Self::BrokenList { comma, is_indented } => {
                let metadata = json!({"name": "audit", "namespace": "blog"});
                let neighbour = json!({
                    "apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy",
                    "metadata": metadata, "spec": {"action": "AUDIT", "rules": [{}]},
                });
                if let Some(fields) = object.pointer_mut("/data/mesh") {
                    *fields = serde_saphyr::to_string(&*fields).unwrap().into();
                }

                let list = json!({"apiVersion": "v1", "items": [neighbour, object], "kind": "List"});
                let mut text = if *is_indented { format!("{list:#}") } else { list.to_string() };
                let commas = Vec::from_iter(text.match_indices(',').map(|(index, _)| index));
                text.remove(*comma.get(&commas));
                Damage { text, hides_namespace: false }
            }
            Self::Slip { form } if is_mesh_config => {
                let mut others = intact["data"]["mesh"].as_object().unwrap().clone();
                others.remove("outboundTrafficPolicy");
                let others = String::from_iter(others.iter().map(|(name, value)| format!("{name}: {value}\n")));

                let slip = form.get(&[
                    "outboundTrafficPolicy:{mode: REGISTRY_ONLY}",
                    "outboundTrafficPolicy: {mode:REGISTRY_ONLY}",
                    "outboundTrafficPolicy:\nmode: REGISTRY_ONLY",
                    "defaultConfig:\n  outboundTrafficPolicy:\n    mode: REGISTRY_ONLY",
                ]);
                object["data"]["mesh"] = format!("{others}{slip}\n").into();
                Damage { text: yaml(&object), hides_namespace: false }
            }
            Self::BarePrincipal { .. } if yaml(intact).contains(DENIED_PRINCIPAL) => {
                Damage { text: yaml(intact).replace(DENIED_PRINCIPAL, "web"), hides_namespace: false }
            }
            Self::BrokenLine { line } | Self::BarePrincipal { line } | Self::Slip { form: line } => {
                let text = yaml(intact);
                let mut lines = Vec::from_iter(text.lines());
                lines.insert(line.index(lines.len() + 1), "]: {[");
                Damage { text: lines.join("\n"), hides_namespace: false }
            }
        }
    }
}

impl Typo {
    fn apply(self, word: &str, position: usize) -> String {
        let before = &word[..position];
        let letter = &word[position..=position];
        let after = &word[position + 1..];
        match self {
            Self::Dropped => format!("{before}{after}"),
            Self::Doubled => format!("{before}{letter}{letter}{after}"),
            Self::Replaced => format!("{before}z{after}"),
        }
    }
}

/// The JSON pointers of everything within a value.
fn pointers(value: &Value, own: &str) -> Vec<String> {
    let children: Vec<(String, &Value)> = match value {
        Value::Object(members) => members.iter().map(|(name, it)| (format!("{own}/{name}"), it)).collect(),
        Value::Array(items) => items.iter().enumerate().map(|(index, it)| (format!("{own}/{index}"), it)).collect(),
        _ => Vec::new(),
    };
    children.into_iter().flat_map(|(pointer, child)| [pointers(child, &pointer), vec![pointer]].concat()).collect()
}
